// Replaces the states of one copied queue on its coordinator. The manager opens and writes a state as a partition leader
// does, so each change is atomic, and a leader that has loaded the earlier state is fenced.

import { fault, throwIf, valueOf, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { partitionOfId } from '../../../../src/lib/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { ShareStateResult } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { CopyRound } from '../../../group/offsets/copy-requests.ts'
import { recordBytesOf, SHARE_BATCH_BYTES } from '../../../group/share/share-records.ts'
import { NO_STATE, type SharePage, type ShareStateUpdate } from '../../../group/share/share-requests.ts'
import { exportState, newOwner, splitPages, type PartitionId } from '../../queue/exports.ts'
import { COORDINATOR_CALLER, type LocalCoordinators } from './snapshots.ts'

export interface StateChange extends PartitionId {
  /** The digest of the stored state to which `pages` apply. */
  readonly baseDigest: number
  readonly state: Uint8Array
  /** A page without content is deleted. */
  readonly pages: readonly SharePage[]
}

/** The response to an opening has the stored state. */
const PARTITIONS_PER_REQUEST = 50
const OVERTAKEN = fault('FENCED_STATE_EPOCH', 'the state has changed in this cluster', 'retry')

/** Rejects with a WeirError, after which each partition has either its earlier state or the new one. */
export async function storeStates(
  deps: LocalCoordinators & { readonly random: Random },
  round: CopyRound,
  group: string,
  changes: readonly StateChange[]
): Promise<void> {
  const send = async (partitions: readonly ShareStateUpdate[]): Promise<readonly ShareStateResult[]> => {
    const shards = coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.partitions ?? []
    const { leader = -1, leaderEpoch = -1 } = shards[partitionOfId(group, shards.length)] ?? {}
    if (leader < 0) throw weirError('NOT_COORDINATOR', 'the group has no coordinator in this cluster', 'retry')
    const request = { ...round, group, coordinatorEpoch: leaderEpoch, partitions }
    const response = await deps.brokerCalls.call(leader, methods.replica.copyShareStates, request, COORDINATOR_CALLER)
    for (const { status } of response.partitions) throwIf(faultOf(status))
    return response.partitions
  }
  const blank = { owner: newOwner(deps.random), leaderEpoch: 0, loadedPages: 0, isStaged: false, state: NO_STATE }
  const updateOf = ({ partition, topicId }: StateChange, sequence: number): ShareStateUpdate => {
    return { ...blank, topicId, partition, sequence, baseSequence: Math.max(sequence - 1, 0), pages: [] }
  }
  for (let at = 0; at < changes.length; at += PARTITIONS_PER_REQUEST) {
    const some = changes.slice(at, at + PARTITIONS_PER_REQUEST)
    const opened = await send(some.map((change) => updateOf(change, 0)))
    if (some.some(({ baseDigest }, index) => valueOf(exportState(opened[index]!.state)).digest !== baseDigest))
      throw new WeirError(OVERTAKEN)
    let batch = [] as ShareStateUpdate[]
    let bytes = 0
    for (const change of some) {
      const parts = change.pages.length === 0 ? [[]] : splitPages(change.pages, group)
      for (const [index, pages] of parts.entries()) {
        const state = index === parts.length - 1 ? change.state : NO_STATE
        // The parts of one change go in separate requests.
        if (index > 0 || bytes >= SHARE_BATCH_BYTES) {
          await send(batch)
          ;[batch, bytes] = [[], 0]
        }
        batch.push({ ...updateOf(change, index + 1), state, pages, isStaged: parts.length > 1 })
        bytes += pages.reduce((sum, { content }) => sum + recordBytesOf('', content.length), state.length)
      }
    }
    await send(batch)
  }
}
