// Which committed offsets are too old to be kept. Those of a group with members stay as long as its members read the
// topic (KAFKA-13636); otherwise the time runs from when the last member left, or from the commit if that was later.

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
  // While members join, nobody knows yet what they will read.
  if (hasMembers && group.state !== 'Stable') return []
  const subscribed = group.subscribedTopics()
  return offsets.filter(({ committed: { commitTimestamp, expireTimestamp }, topic }) => {
    if (hasMembers && (subscribed?.has(topic) ?? true)) return false
    if (expireTimestamp >= 0) return nowMs >= expireTimestamp
    return nowMs - Math.max(commitTimestamp, group.emptySinceMs ?? 0) >= retentionMs
  })
}
