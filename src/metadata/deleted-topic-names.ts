// The names of the most recently deleted topics. A topic that is created under one of them must begin above the leader
// epochs that clients may remember for that name.
//
// The names have no record of their own: they follow from the records that remove topics. Snapshots and images list
// each as a topic that is created and removed at once, which earlier releases replay without any effect.

import { hashOf } from './hash.ts'
import type { MetadataRecord } from './records.ts'

/** Oldest first. */
export type DeletedTopicNames = ReadonlySet<string>

const NAMES_MAX = 10_000

/** Stands for every name, when the deletions are unknown. No topic has this name. It is evicted like any other. */
export const ANY_NAME = '*'

export function withDeletedNames(names: DeletedTopicNames, deleted: readonly string[]): DeletedTopicNames {
  if (deleted.length === 0) return names
  const next = new Set(names)
  for (const name of deleted) {
    // A name that is deleted again moves to the end.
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

/** The id in the records of a deleted name, which also serves as their checksum. Real topic ids are longer. */
export function placeholderTopicId(name: string): string {
  return hashOf([Buffer.from(name)])
}
