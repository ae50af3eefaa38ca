// Limits duplicate names in a request. A gRPC response has one entry for each requested name, so a small request with
// many duplicates could otherwise produce a response of several gigabytes.

import { weirError } from '../base/error-code.ts'
import { StringSet } from '../base/string-map.ts'
import type { TopicPartition } from '../base/topic-partition.ts'
import { topicByName, type MetadataImage } from './image.ts'

const REPEATED_PARTITIONS_MAX = 100_000
const REPEATED_IDS_MAX = 10
const REPEATED_METADATA_CHARS_MAX = 1_000_000

/** Throws INVALID_REQUEST if the duplicates in `names` would add too many partitions to the response. */
export function checkRepeatedTopics(image: MetadataImage, names: readonly string[]): void {
  const check = repeatedTopicChecker(image)
  for (const name of names) check(name)
}

/** Like `checkRepeatedTopics`, but returns a function that checks one name at a time, so that the caller can yield. */
export function repeatedTopicChecker(image: MetadataImage): (name: string) => void {
  const seen = new Set<string>()
  let partitions = 0
  return (name) => {
    const topic = topicByName(image, name)
    if (topic === undefined) return
    if (seen.has(name)) partitions += topic.partitions.length
    else seen.add(name)
    if (partitions <= REPEATED_PARTITIONS_MAX) return
    throw weirError(
      'INVALID_REQUEST',
      `the request contains duplicate topic names, so the response would repeat at least ${partitions} partitions, ` +
        `but the limit is ${REPEATED_PARTITIONS_MAX}`,
      'list each topic only once'
    )
  }
}

/** Throws INVALID_REQUEST if `ids` contains too many duplicate group ids or transactional ids. */
export function checkRepeatedIds(ids: readonly string[]): void {
  const duplicates = ids.length - new StringSet(ids).size
  if (duplicates <= REPEATED_IDS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request has ${duplicates} duplicate ids, but the limit is ${REPEATED_IDS_MAX}`,
    'list each id only once'
  )
}

/** Throws INVALID_REQUEST if the duplicates in `offsets` would add too much metadata to the response. */
export function checkRepeatedOffsets(offsets: readonly (TopicPartition & { readonly metadata: string })[]): void {
  const seen = new Set<string>()
  let characters = 0
  for (const { metadata, partition, topic } of offsets) {
    if (metadata === '') continue
    const key = `${topic}-${partition}`
    if (seen.has(key)) characters += metadata.length
    else seen.add(key)
  }
  if (characters <= REPEATED_METADATA_CHARS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request contains duplicate partitions, so the response would repeat ${characters} characters of metadata, ` +
      `but the limit is ${REPEATED_METADATA_CHARS_MAX}`,
    'list each partition only once'
  )
}
