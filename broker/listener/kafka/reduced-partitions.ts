// Shrinks a long partition list before it is passed to a coordinator, which processes each request atomically in one
// event loop iteration. Entries that would have the same outcome are merged, so the list is bounded by the number of
// existing partitions rather than by the size of the request.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { MapPaced } from './paced-handler.ts'

const UNREDUCED_MAX = 1_000
/**
 * The maximum number of unknown or unauthorized topics whose names are passed to the coordinator. The audit log is
 * rate-limited, so it could not record more names anyway.
 */
const FAILED_TOPICS_MAX = 1_000
/**
 * Topic names are truncated to this length. All valid names are shorter. An invalid name can be 32 KiB long, and
 * comparing such a name for every partition would block the event loop.
 */
const NAME_CHARACTERS_MAX = 250

export interface ReducedPartitions<T> {
  /** The reduced list to pass to the coordinator. */
  readonly partitions: readonly T[]
  /** Converts an index in the original request to the corresponding index in `partitions`. */
  indexOf(index: number): number
  /**
   * Unknown and unauthorized partitions are replaced by placeholders in `partitions`. This map holds the error code for
   * each placeholder's index.
   */
  readonly errors?: ReadonlyMap<number, number>
}

/**
 * Shortens a long partition list by merging duplicates and partitions that have errors. For a duplicate partition, only
 * the last entry is kept.
 *
 * `errorOf` returns an error code for an unknown or unauthorized partition. These partitions are replaced by one
 * placeholder per topic and error code. After `FAILED_TOPICS_MAX` topics, all further topics share one placeholder per
 * error code. A placeholder uses partition number -1, so it can never match a real partition, even if the topic is
 * created or access is granted later.
 */
export async function reducePartitions<T extends { readonly topic: string; readonly partition: number }>(
  all: readonly T[],
  errorOf: (entry: T) => number | undefined,
  mapPaced: MapPaced
): Promise<ReducedPartitions<T>> {
  if (all.length <= UNREDUCED_MAX) return { partitions: all, indexOf: (index) => index }
  const partitions: T[] = []
  const byTopic = new Map<string, Map<number, number>>()
  const byError = new Map<string, number>()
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
