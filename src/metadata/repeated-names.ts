// Limits how often a request may name the same thing. A gRPC response has one entry for each name in its request, so a
// few bytes of repeated names could ask for gigabytes.

import { weirError } from '../base/error-code.ts'
import { topicByName, type MetadataImage } from './image.ts'

const REPEATED_PARTITIONS_MAX = 100_000
const REPEATED_IDS_MAX = 10

/** Throws INVALID_REQUEST when the repetitions among `names` add too many partitions to the response. */
export function checkRepeatedTopics(image: MetadataImage, names: readonly string[]): void {
  const partitions = repetitions(names.filter((name) => image.topicIdByName.has(name))).reduce(
    (sum, name) => sum + (topicByName(image, name)?.partitions.length ?? 0),
    0
  )
  if (partitions <= REPEATED_PARTITIONS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request repeats topics with ${partitions} partitions: at most ${REPEATED_PARTITIONS_MAX}`,
    'name each topic once'
  )
}

/** The same for the ids of groups or transactions. */
export function checkRepeatedIds(ids: readonly string[]): void {
  const { length } = repetitions(ids)
  if (length <= REPEATED_IDS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request repeats ${length} ids: at most ${REPEATED_IDS_MAX}`,
    'name each id once'
  )
}

/** Every occurrence of a name after its first. */
function repetitions(names: readonly string[]): readonly string[] {
  const seen = new Set<string>()
  return names.filter((name) => seen.size === seen.add(name).size)
}
