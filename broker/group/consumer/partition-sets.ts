// Sets of partitions, as the records of consumer groups have them: lists by topic, without empty ones.

import type { TopicPartitions } from '../group-records.ts'

export type Partitions = readonly TopicPartitions[]

export type PartitionFilter = (topicId: string, partition: number) => boolean

/** Those of `all` that `filter` takes. */
export function filterPartitions(all: Partitions, filter: PartitionFilter): Partitions {
  return all.flatMap(({ partitions, topicId }) => {
    const kept = partitions.filter((partition) => filter(topicId, partition))
    return kept.length === 0 ? [] : [{ topicId, partitions: kept }]
  })
}

/** A quick test of whether a partition is in `all`. */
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

/** `one` and `other` have no partition in common. */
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

/** Neither names a partition twice. */
export function samePartitions(one: Partitions, other: Partitions): boolean {
  return one === other || (countOf(one) === countOf(other) && isSubset(one, other))
}
