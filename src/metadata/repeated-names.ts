// Limits duplicate names in a request. A gRPC response has one entry for each requested name, so a small request with
// many duplicates could otherwise produce a response of several gigabytes.

import { weirError } from '../base/error-code.ts'
import { topicByName, type MetadataImage } from './image.ts'

const REPEATED_PARTITIONS_MAX = 100_000
const REPEATED_IDS_MAX = 10

/** Throws INVALID_REQUEST if the duplicates in `names` would add too many partitions to the response. */
export function checkRepeatedTopics(image: MetadataImage, names: readonly string[]): void {
  const partitions = repetitions(names.filter((name) => image.topicIdByName.has(name))).reduce(
    (sum, name) => sum + (topicByName(image, name)?.partitions.length ?? 0),
    0
  )
  if (partitions <= REPEATED_PARTITIONS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request contains duplicate topic names, so the response would repeat ${partitions} partitions, ` +
      `but the limit is ${REPEATED_PARTITIONS_MAX}`,
    'list each topic only once'
  )
}

/** Throws INVALID_REQUEST if `ids` contains too many duplicate group ids or transactional ids. */
export function checkRepeatedIds(ids: readonly string[]): void {
  const { length } = repetitions(ids)
  if (length <= REPEATED_IDS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request has ${length} duplicate ids, the limit is ${REPEATED_IDS_MAX}`,
    'list each id only once'
  )
}

/** Returns the entries of `names` that repeat an earlier entry. */
function repetitions(names: readonly string[]): readonly string[] {
  const seen = new Set<string>()
  return names.filter((name) => seen.size === seen.add(name).size)
}
