// Sends ISR proposals to the active controller. One request is in flight at a time, and carries all queued proposals.
// `PartitionLeader` ensures that each partition has at most one pending proposal.

import { sleep } from '../../../src/lib/base/async.ts'
import { ErrorCode, errorName, WeirError } from '../../../src/lib/base/error-code.ts'
import type { AlterPartition, AlterPartitionResult } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { withChange } from '../../../src/lib/metadata/image.ts'
import { isReassigning } from '../../../src/lib/metadata/reassignment.ts'
import { NetworkError, type Logger, type Timers } from '../../../src/lib/ports.ts'
import type { ControllerLink } from '../../cluster/controller-link.ts'
import type { Partition } from '../partition.ts'

const REQUEST_TIMEOUT_MS = 1_000
const RETRY_MS = 50
/** The maximum number of partitions per request. */
const BATCH_MAX = 1_000

/**
 * If an ISR proposal fails with one of these errors, it is not retried. It stays pending until newer metadata arrives
 * (KIP-497).
 */
const WAIT_FOR_METADATA: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.INVALID_UPDATE_VERSION,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.NEW_LEADER_ELECTED
])

export interface IsrUpdatesDependencies {
  readonly brokerId: number
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  /** Returns this broker's epoch, or -1 if it is not registered. */
  brokerEpoch(): number
  /** Returns the epoch of the given broker from the metadata, or -1 if the broker is unknown. */
  brokerEpochOf(brokerId: number): number
}

interface PendingIsrChange {
  readonly partition: Partition
  readonly isr: readonly number[]
  /**
   * The members of `isr` with their broker epochs at the time of the proposal (KIP-903). A retry must not use newer
   * epochs, because a follower that has restarted since may have lost the records that it acknowledged.
   */
  readonly newIsr: AlterPartition['newIsr']
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly clearsEligible: boolean
  readonly renewsEpoch: boolean
  readonly isRetry: boolean
}

export class IsrUpdates {
  readonly #deps: IsrUpdatesDependencies
  readonly #waiting = new Map<Partition, PendingIsrChange>()
  #sending = false
  #closed = false

  constructor(deps: IsrUpdatesDependencies) {
    this.#deps = deps
  }

  propose(partition: Partition, isr: readonly number[]): void {
    this.#waiting.set(partition, {
      partition,
      isr,
      newIsr: isr.map((brokerId) => ({ brokerId, brokerEpoch: this.#brokerEpochFor(partition, brokerId) })),
      leaderEpoch: partition.leaderEpoch,
      partitionEpoch: partition.image.partitionEpoch,
      clearsEligible: partition.leader?.mustClearEligible(isr) === true,
      renewsEpoch: partition.leader?.isRenewingEpoch === true,
      isRetry: false
    })
    if (this.#sending || this.#closed) return
    this.#sending = true
    this.#deps.timers.soon(() => {
      void this.#send()
    })
  }

  close(): void {
    this.#closed = true
    this.#waiting.clear()
  }

  async #send(): Promise<void> {
    while (this.#waiting.size > 0 && !this.#closed) {
      const batch: PendingIsrChange[] = []
      for (const [partition, proposal] of this.#waiting) {
        this.#waiting.delete(partition)
        if (isCurrent(proposal) && batch.push(proposal) === BATCH_MAX) break
      }
      const retries = batch.length > 0 ? await this.#request(batch) : []
      if (retries.length === 0) continue
      await sleep(this.#deps.timers, RETRY_MS)
      for (const proposal of retries) {
        if (!isCurrent(proposal) || this.#waiting.has(proposal.partition)) continue
        this.#waiting.set(proposal.partition, asRetry(proposal))
      }
    }
    this.#sending = false
  }

  /**
   * Sends a batch of ISR proposals to the controller, and returns the ones that must be retried. The controller may
   * already have accepted those proposals, so they still count toward the maximal ISR.
   */
  async #request(batch: readonly PendingIsrChange[]): Promise<readonly PendingIsrChange[]> {
    const { brokerId, link } = this.#deps
    const request = { brokerId, brokerEpoch: this.#deps.brokerEpoch(), partitions: batch.map(toWire) }
    try {
      const response = await link.call(methods.brokerLink.alterPartitions, request, REQUEST_TIMEOUT_MS, {
        retryRequest: () => ({ ...request, partitions: batch.map(asRetry).map(toWire) })
      })
      const whole = response.status?.code ?? 0
      if (whole !== 0) return batch
      return batch.filter((proposal, index) => this.#handleResult(proposal, response.partitions[index]))
    } catch (error) {
      if (!(error instanceof NetworkError) && !(error instanceof WeirError)) throw error
      return batch
    }
  }

  /** Handles the result of one proposal. Returns true if the proposal must be retried. */
  #handleResult(proposal: PendingIsrChange, result: AlterPartitionResult | undefined): boolean {
    if (!isCurrent(proposal)) return false
    const code = result?.status?.code ?? 0
    if (result !== undefined && code === 0) {
      if (proposal.renewsEpoch) {
        // Any change arrives with the metadata. A controller of release 0.3 ignores the request and may change nothing.
        proposal.partition.leader?.forgetRedirects()
        if (result.partitionEpoch === proposal.partitionEpoch) proposal.partition.leader?.onIsrRejected()
        return false
      }
      // The result omits the replica set, so wait for the metadata update if the replica set may have changed. The new
      // ISR may have completed a reassignment, and the result of a retry may include any number of later changes.
      if (isReassigning(proposal.partition.image) || result.partitionEpoch > proposal.partitionEpoch + 1) return false
      const { eligible, isr, partitionEpoch } = result
      proposal.partition.update(
        withChange(proposal.partition.image, { isr, eligible, partitionEpoch, leaderRecovering: false })
      )
      return false
    }
    this.#deps.logger.info('controller rejected ISR proposal', {
      topic: proposal.partition.topic,
      partition: proposal.partition.index,
      isr: proposal.isr.join(','),
      code: errorName(code)
    })
    if (code === ErrorCode.INELIGIBLE_REPLICA) {
      proposal.partition.leader?.onIsrRejected()
      return false
    }
    return !WAIT_FOR_METADATA.has(code)
  }

  /**
   * Returns the broker epoch in which a follower sent its acknowledgements. The controller uses this epoch to reject a
   * follower that restarted after sending them.
   */
  #brokerEpochFor(partition: Partition, brokerId: number): number {
    if (brokerId === this.#deps.brokerId) return this.#deps.brokerEpoch()
    const acknowledged = partition.leader?.followers.get(brokerId)?.brokerEpoch ?? -1
    return acknowledged >= 0 ? acknowledged : this.#deps.brokerEpochOf(brokerId)
  }
}

function asRetry(proposal: PendingIsrChange): PendingIsrChange {
  return { ...proposal, isRetry: true }
}

function toWire({ isr: _isr, partition, ...change }: PendingIsrChange): AlterPartition {
  return { topicId: partition.topicId, partition: partition.index, ...change }
}

/**
 * Returns false if the partition has changed since the proposal was made. The controller's response to such a proposal
 * is ignored.
 */
function isCurrent(proposal: PendingIsrChange): boolean {
  const { partition } = proposal
  return (
    partition.leader?.proposedIsr === proposal.isr &&
    partition.leaderEpoch === proposal.leaderEpoch &&
    partition.image.partitionEpoch === proposal.partitionEpoch
  )
}
