// Determines which committed offsets have expired. An offset never expires while a member subscribes to its topic
// (KAFKA-13636). Otherwise the retention period starts at the commit time or when the group became empty, whichever is
// later.

import type { Group } from '../group.ts'
import type { StoredOffset } from './committed-offsets.ts'

export function expiredOffsets(
  group: Group,
  offsets: readonly StoredOffset[],
  {
    nowMs,
    retentionMs
  }: {
    readonly nowMs: number
    readonly retentionMs: number
  }
): readonly StoredOffset[] {
  const hasMembers = group.state !== 'Empty' && group.state !== 'Dead'
  // During a rebalance the subscriptions are not final, so nothing expires.
  if (hasMembers && group.state !== 'Stable') return []
  const subscribed = group.subscribedTopics()
  return offsets.filter(({ committed: { commitTimestamp, expireTimestamp }, topic }) => {
    if (hasMembers && (subscribed?.has(topic) ?? true)) return false
    if (expireTimestamp >= 0) return nowMs >= expireTimestamp
    return nowMs - Math.max(commitTimestamp, group.emptySinceMs ?? 0) >= retentionMs
  })
}
