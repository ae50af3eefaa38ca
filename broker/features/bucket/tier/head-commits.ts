// Sends the new heads of a broker's partitions to the controller, in batches.

import { deferred, SerialQueue, sleep, type Deferred } from '../../../../src/lib/base/async.ts'
import { weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { HeadProposal } from '../../../../src/lib/metadata/remote.ts'
import type { CommitTiersRequest, TierProposal } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { TierContext } from './tier-context.ts'

const PROPOSALS_PER_CALL = 500
const TIMEOUT_MS = 5_000
const POLL_MS = 10
const NO_CHANGES = { proposals: [], sweptTopicIds: [], orphanedTopicIds: [] }

interface Batch {
  readonly archiveId: string
  readonly proposals: HeadProposal[]
  readonly faults: Deferred<readonly (Fault | undefined)[]>
}

export class HeadCommits {
  readonly #context: TierContext
  readonly #calls = new SerialQueue()
  /** The batch that still accepts proposals. A partition has at most one proposal at a time. */
  #open: Batch | undefined

  constructor(context: TierContext) {
    this.#context = context
  }

  /** Resolves with the controller's verdict once the broker's metadata has it. After a rejection, it is unknown. */
  async commit(archiveId: string, proposal: HeadProposal): Promise<Fault | undefined> {
    const open = this.#open
    const batch =
      open?.archiveId === archiveId && open.proposals.length < PROPOSALS_PER_CALL ? open : this.#startBatch(archiveId)
    const index = batch.proposals.push(proposal) - 1
    return (await batch.faults.promise)[index]
  }

  async removePurged(archiveId: string, topicId: string): Promise<void> {
    await this.#send(archiveId, { sweptTopicIds: [topicId] })
  }

  async reportOrphaned(archiveId: string, topicId: string): Promise<void> {
    await this.#send(archiveId, { orphanedTopicIds: [topicId] })
  }

  #startBatch(archiveId: string): Batch {
    const batch: Batch = (this.#open = { archiveId, proposals: [], faults: deferred() })
    const send = async () => {
      await sleep(this.#context.timers, POLL_MS)
      if (this.#open === batch) this.#open = undefined
      return this.#send(archiveId, { proposals: batch.proposals.map(wireProposal) })
    }
    this.#calls.run(send).then(batch.faults.resolve, batch.faults.reject)
    return batch
  }

  async #send(archiveId: string, changes: Partial<CommitTiersRequest>): Promise<(Fault | undefined)[]> {
    const { archives, brokerId, clock, link, timers } = this.#context
    // The uploads may have gone to an empty directory in place of a mounted one.
    await archives.verify(archiveId)
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS
    const request = { brokerId, brokerEpoch: this.#context.brokerEpoch(), archiveId, ...NO_CHANGES, ...changes }
    const response = await link.call(methods.brokerLink.commitTiers, request, TIMEOUT_MS, { isIdempotent: true })
    while (this.#context.image().offset < response.metadataOffset) {
      if (clock.monotonicMs() >= deadlineMs) {
        throw weirError('REQUEST_TIMED_OUT', `this broker's metadata did not catch up within ${TIMEOUT_MS} ms`)
      }
      await sleep(timers, POLL_MS)
    }
    return response.statuses.map(faultOf)
  }
}

function wireProposal({ head: { basis, root, ...head }, ...proposal }: HeadProposal): TierProposal {
  const ofBasis = basis && { basisEndOffset: basis.endOffset, basisLastEpoch: basis.lastEpoch }
  return {
    ...proposal,
    ...head,
    ...ofBasis,
    rootKey: root?.key ?? '',
    rootBytes: root?.bytes ?? 0,
    rootCrc: root?.crc ?? 0
  }
}
