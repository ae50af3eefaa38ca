// Derives the views of the group page from the description of a group.

import { lacksCommit } from '../../../../lib/base/consumer-lag.ts'
import type { GroupDescription, TopicPartition } from '../../../../client/types.ts'
import type { GroupMemberRow, GroupOverview, GroupPartitionRow } from '../../api/groups.ts'

/** The number of topics that a row of a list names. */
export const TOPICS_SHOWN = 3
const RANGES_SHOWN = 16

export function overviewOf({ members, partitions, rebalances, ...group }: GroupDescription): GroupOverview {
  const lags = new Map(members.flatMap(({ topics }) => topics.map((topic) => [topic, 0])))
  const counted = partitions.filter((one) => !lacksCommit(one))
  for (const { records, topic } of counted) lags.set(topic, (lags.get(topic) ?? 0) + Math.max(records, 0))
  return {
    ...group,
    members: members.length,
    partitions: partitions.length,
    unavailablePartitions: partitions.filter(({ error }) => error !== undefined).length,
    uncommittedPartitions: partitions.length - counted.length,
    lag: [...lags.values()].reduce((sum, lag) => sum + lag, 0),
    behindMs: counted.reduce((most, { behindMs }) => Math.max(most, behindMs), 0),
    topics: [...lags.keys()].sort().map((topic) => ({ topic, lag: lags.get(topic)! })),
    rebalances: rebalances.toReversed()
  }
}

export function partitionRows(group: GroupDescription): readonly (GroupPartitionRow & { readonly index: number })[] {
  const members = new Map(group.members.map(({ clientId, host, memberId }) => [memberId, { clientId, host, memberId }]))
  const known = (value: number) => (value < 0 ? undefined : value)
  return group.partitions.map((one, index) => ({
    index,
    topic: one.topic,
    partition: one.partition,
    offset: known(one.offset),
    logStartOffset: known(one.logStartOffset),
    highWatermark: known(one.highWatermark),
    lag: lacksCommit(one) ? undefined : known(one.records),
    behindMs: one.records > 0 && !lacksCommit(one) ? known(one.behindMs) : undefined,
    member: members.get(one.memberId),
    error: one.error?.message
  }))
}

export function memberRows(group: GroupDescription): readonly GroupMemberRow[] {
  const lags = new Map<string, number>()
  const uncommitted = new Set(group.partitions.filter(lacksCommit).map(({ memberId }) => memberId))
  for (const { memberId, records } of group.partitions.filter((one) => !lacksCommit(one)))
    lags.set(memberId, (lags.get(memberId) ?? 0) + Math.max(records, 0))
  return group.members.map(({ clientId, host, instanceId, memberId, partitions }) => {
    const topics = [...new Set(partitions.map(({ topic }) => topic))].sort()
    return {
      memberId,
      instanceId,
      clientId,
      host,
      partitions: partitions.length,
      lag: lags.get(memberId) ?? 0,
      ...(uncommitted.has(memberId) && { lacksCommit: true }),
      topicCount: topics.length,
      assignment: topics.slice(0, TOPICS_SHOWN).map((topic) => ({
        topic,
        partitions: rangesText(partitions.filter((one) => one.topic === topic))
      }))
    }
  })
}

function rangesText(partitions: readonly TopicPartition[]): string {
  const ranges: [first: number, last: number][] = []
  for (const { partition } of partitions.toSorted((a, b) => a.partition - b.partition)) {
    const last = ranges.at(-1)
    if (last?.[1] === partition - 1) last[1] = partition
    else ranges.push([partition, partition])
  }
  const shown = ranges.slice(0, RANGES_SHOWN).map(([first, last]) => (first === last ? first : `${first}–${last}`))
  return shown.join(', ') + (ranges.length > RANGES_SHOWN ? ', …' : '')
}
