// Derives the views of the group page from the description of a group.

import type { GroupDescription, TopicPartition } from '../../../client/types.ts'
import type { GroupMemberRow, GroupOverview, GroupPartitionRow } from '../../api/groups.ts'

/** The number of topics that a row of a list names. */
export const TOPICS_SHOWN = 3
const RANGES_SHOWN = 16

export function overviewOf({ members, partitions, rebalances, ...group }: GroupDescription): GroupOverview {
  const lags = new Map(members.flatMap(({ topics }) => topics.map((topic) => [topic, 0])))
  for (const { records, topic } of partitions) lags.set(topic, (lags.get(topic) ?? 0) + Math.max(records, 0))
  return {
    ...group,
    members: members.length,
    partitions: partitions.length,
    unavailablePartitions: partitions.filter(({ error }) => error !== undefined).length,
    lag: [...lags.values()].reduce((sum, lag) => sum + lag, 0),
    behindMs: partitions.reduce((most, { behindMs }) => Math.max(most, behindMs), 0),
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
    lag: known(one.records),
    behindMs: one.records > 0 ? known(one.behindMs) : undefined,
    member: members.get(one.memberId),
    error: one.error?.message
  }))
}

export function memberRows(group: GroupDescription): readonly GroupMemberRow[] {
  const lags = new Map<string, number>()
  for (const { memberId, records } of group.partitions)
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
