// Set operations on partitions in the format of consumer group records: one non-empty partition list per topic.

import type { TopicPartitions } from '../group-records.ts'

export type Partitions = readonly TopicPartitions[]

export type PartitionFilter = (topicId: string, partition: number) => boolean

/** Returns the partitions in `all` that match `filter`. */
export function filterPartitions(all: Partitions, filter: PartitionFilter): Partitions {
  return all.flatMap(({ partitions, topicId }) => {
    const kept = partitions.filter((partition) => filter(topicId, partition))
    return kept.length === 0 ? [] : [{ topicId, partitions: kept }]
  })
}

/** Returns a constant-time membership test for the partitions in `all`. */
export function includedIn(all: Partitions): PartitionFilter {
  const byTopic = new Map(all.map(({ partitions, topicId }) => [topicId, new Set(partitions)]))
  return (topicId, partition) => byTopic.get(topicId)?.has(partition) === true
}

export function intersection(one: Partitions, other: Partitions): Partitions {
  return filterPartitions(one, includedIn(other))
}

export function difference(one: Partitions, other: Partitions): Partitions {
  const isInOther = includedIn(other)
  return filterPartitions(one, (topicId, partition) => !isInOther(topicId, partition))
}

/** Returns the union of two partition sets, which must be disjoint. */
export function union(one: Partitions, other: Partitions): Partitions {
  if (other.length === 0) return one
  const byTopic = new Map(one.map(({ partitions, topicId }) => [topicId, partitions]))
  for (const { partitions, topicId } of other) {
    byTopic.set(
      topicId,
      [...(byTopic.get(topicId) ?? []), ...partitions].sort((a, b) => a - b)
    )
  }
  return [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions }))
}

export function countOf(all: Partitions): number {
  return all.reduce((sum, { partitions }) => sum + partitions.length, 0)
}

export function isSubset(one: Partitions, other: Partitions): boolean {
  return difference(one, other).length === 0
}

/** Returns true if both sets have the same partitions. Neither set may contain duplicates. */
export function samePartitions(one: Partitions, other: Partitions): boolean {
  return one === other || (countOf(one) === countOf(other) && isSubset(one, other))
}
