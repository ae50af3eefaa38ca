// Tracks the names of recently deleted topics. A topic that reuses one of these names must start at a leader epoch
// above any that clients may have cached for the name.
//
// The names have no record kind of their own; they are derived from `removeTopic` records. Snapshots and full images
// encode each name as a topic that is created and immediately removed. These two records have no effect when an older
// release replays them.

import { hashOf } from './hash.ts'
import type { MetadataRecord } from './records.ts'

/** The names of deleted topics, oldest first. */
export type DeletedTopicNames = ReadonlySet<string>

const NAMES_MAX = 10_000

/**
 * A wildcard entry that matches every topic name. It is used when it is unknown which topics were deleted, and is
 * evicted like any other entry.
 */
export const ANY_NAME = '*'

export function withDeletedNames(names: DeletedTopicNames, deleted: readonly string[]): DeletedTopicNames {
  if (deleted.length === 0) return names
  const next = new Set(names)
  for (const name of deleted) {
    // Re-insert the name, so that it becomes the newest entry even if it was already in the set.
    next.delete(name)
    next.add(name)
  }
  for (const oldest of next) {
    if (next.size <= NAMES_MAX) break
    next.delete(oldest)
  }
  return next
}

export function mayHaveExisted(names: DeletedTopicNames, name: string): boolean {
  return names.has(name) || names.has(ANY_NAME)
}

export function* deletedNameRecords(names: DeletedTopicNames): Generator<MetadataRecord> {
  for (const name of names) {
    const topicId = placeholderTopicId(name)
    yield { kind: 'topic', topicId, name }
    yield { kind: 'removeTopic', topicId }
  }
}

/**
 * Returns the placeholder topic id that encodes a deleted name in a snapshot. The id is a hash of the name, so it also
 * serves as a checksum. It is shorter than a real topic id.
 */
export function placeholderTopicId(name: string): string {
  return hashOf([Buffer.from(name)])
}
