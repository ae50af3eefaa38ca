// Removes duplicates from requests. Otherwise a small request that repeats a large topic or group could produce a
// response of several gigabytes. This is safe because clients look up response entries by name, not by position.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { MapPaced } from './paced-handler.ts'

/** Collects the distinct partitions of a request by topic, merging repeated entries for the same topic. */
export async function partitionsByTopic<T>(
  entries: readonly T[],
  split: (entry: T) => readonly [topic: string, partitions: readonly number[]],
  mapPaced: MapPaced
): Promise<ReadonlyMap<string, Set<number>>> {
  const topics = new Map<string, Set<number>>()
  await mapPaced(entries, (entry) => {
    const [topic, partitions] = split(entry)
    const seen = getOrCreate(topics, topic, () => new Set<number>())
    return mapPaced(partitions, (partition) => seen.add(partition))
  })
  return topics
}

/** Returns the values that occur more than once. */
export function repeatedIn<T>(values: readonly T[]): ReadonlySet<T> {
  const seen = new Set<T>()
  return new Set(values.filter((value) => seen.size === seen.add(value).size))
}
