// Remembers how far the deleted queues of one shard had finished their jobs. Otherwise, their delayed jobs would be held
// again as if no queue had read them. There is at most one record for each partition, until its topic is purged.

import { encodeDeliveryState, startOffsetOf, stateStartingAt } from './delivery-state.ts'
import type { ShareRecord } from './share-records.ts'
import { stateOf, UNOPENED, type StoredStates } from './stored-states.ts'

/** The group id of these states, which no client can use. It needs `FEATURE_LEVELS.queueHolds`. */
export const DELETED_QUEUES = ''

/** Yields `tombstones`, each after the record that copies its position from `states` to `deleted`. */
export function* keepPositions(
  tombstones: Iterable<ShareRecord>,
  states: StoredStates,
  deleted: StoredStates,
  isDelayEnabled: boolean
): Generator<ShareRecord> {
  for (const tombstone of tombstones) {
    if (tombstone.kind === 'shareState') {
      const { partition, topicId } = tombstone
      const last = stateOf(states.get(topicId, partition))
      // Without a leader epoch, the position comes from a reset, and may be beyond the end of the log.
      const hasRunJobs = last !== undefined && last.leaderEpoch >= 0 && (last.isWorkerQueue === true || isDelayEnabled)
      if (hasRunJobs && startOffsetOf(last) > (deleted.positionOf(topicId, partition) ?? 0)) {
        const kept = { ...stateStartingAt(startOffsetOf(last)), leaderEpoch: last.leaderEpoch, isWorkerQueue: true }
        yield deleted.record(topicId, partition, { ...UNOPENED, state: encodeDeliveryState(kept, 1) })
      }
    }
    yield tombstone
  }
}
