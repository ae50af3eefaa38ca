// Removes repetitions from a request. Otherwise a few bytes that name a large topic or group many times could ask for a
// response of gigabytes. Clients look up the entries of these responses by name, not by position.

import { getOrCreate } from '../../../src/base/maps.ts'
import type { MapPaced } from './paced-handler.ts'

/** The partitions that a request names, by topic, however many entries a topic has. */
export async function partitionsByTopic<T>(
  entries: readonly T[],
  split: (entry: T) => readonly [topic: string, partitions: readonly number[]],
  mapPaced: MapPaced
): Promise<ReadonlyMap<string, Set<number>>> {
  const topics = new Map<string, Set<number>>()
  await mapPaced(entries, (entry) => {
    const [topic, partitions] = split(entry)
    const known = getOrCreate(topics, topic, () => new Set<number>())
    return mapPaced(partitions, (partition) => known.add(partition))
  })
  return topics
}

/** The values that occur more than once. */
export function repeatedIn<T>(values: readonly T[]): ReadonlySet<T> {
  const seen = new Set<T>()
  return new Set(values.filter((value) => seen.size === seen.add(value).size))
}
