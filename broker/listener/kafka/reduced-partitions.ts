// A coordinator processes a request in one turn of the event loop, so that it is atomic. Before that, a long list of
// partitions is reduced to those that can have different outcomes: at most the partitions that exist.

import { getOrCreate } from '../../../src/base/maps.ts'
import type { MapPaced } from './paced-handler.ts'

const UNREDUCED_MAX = 1_000
/** Unknown or forbidden topics that the coordinator gets by name: more than the audit log has lines for. */
const FAILED_TOPICS_MAX = 1_000
/** No topic has a name this long. Comparing whole names of 32 KiB for each partition would hold the event loop. */
const NAME_CHARACTERS_MAX = 250

export interface Reduced<T> {
  /** What the coordinator gets. */
  readonly partitions: readonly T[]
  /** The index in `partitions` of the entry whose outcome holds for an entry of the request. */
  indexOf(index: number): number
  /** By index in `partitions`, the code of each entry that stands for unknown or forbidden ones. */
  readonly errors?: ReadonlyMap<number, number>
}

/**
 * The last entry of a partition stands for its earlier ones. `errorOf` returns a code for a partition that is unknown
 * or forbidden. One entry stands for all of a topic with the same code, and one for all further topics: it has an index
 * that no partition can have, so that it fails even if its topic is created or permitted in the meantime.
 */
export async function reducePartitions<T extends { readonly topic: string; readonly partition: number }>(
  all: readonly T[],
  errorOf: (entry: T) => number | undefined,
  mapPaced: MapPaced
): Promise<Reduced<T>> {
  if (all.length <= UNREDUCED_MAX) return { partitions: all, indexOf: (index) => index }
  const partitions: T[] = []
  const [byTopic, byError] = [new Map<string, Map<number, number>>(), new Map<string, number>()]
  const errors = new Map<number, number>()
  const indexes = await mapPaced(all, (entry) => {
    const error = errorOf(entry)
    if (error !== undefined) {
      const name = byError.size < FAILED_TOPICS_MAX ? entry.topic.slice(0, NAME_CHARACTERS_MAX) : ''
      return getOrCreate(byError, `${error} ${name}`, () => {
        errors.set(partitions.length, error)
        return partitions.push({ ...entry, partition: -1 }) - 1
      })
    }
    const ofTopic = getOrCreate(byTopic, entry.topic, () => new Map<number, number>())
    const index = getOrCreate(ofTopic, entry.partition, () => partitions.length)
    partitions[index] = entry
    return index
  })
  return { partitions, errors, indexOf: (index) => indexes[index]! }
}
