// Indexes a long list of partitions. Building and hashing a string key for each of 100,000 partitions would block the
// event loop for over 100 ms, so the index has one map per topic.

import { getOrCreate } from './maps.ts'

export type PartitionIndex<T> = ReadonlyMap<string, ReadonlyMap<number, T>>

/** Indexes `items` by topic name or id, then by partition. The last item for a partition replaces earlier ones. */
export function indexPartitions<T extends { readonly partition: number }>(
  items: readonly T[],
  topicOf: (item: T) => string
): PartitionIndex<T> {
  const index = new Map<string, Map<number, T>>()
  for (const item of items) getOrCreate(index, topicOf(item), () => new Map()).set(item.partition, item)
  return index
}

export function indexedItems<T>(index: PartitionIndex<T>): T[] {
  const items: T[] = []
  for (const ofTopic of index.values()) for (const item of ofTopic.values()) items.push(item)
  return items
}
