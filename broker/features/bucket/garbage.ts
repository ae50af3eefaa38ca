// Deletes the objects that the sweepers have selected, after asserting invariants 1 and 8 of
// docs/internals/remote-storage.md. The assertions compare only keys and bounds, so no content of a bucket can fail them.

import { parseMarkerKey, sequenceOfBackupKey } from '../../../src/lib/archive/backup/keys.ts'
import { originalKey } from '../../../src/lib/archive/duplicates.ts'
import { archiveIdOf, parseTierKey, probePrefix, tierPrefix } from '../../../src/lib/archive/keys.ts'
import { assert } from '../../../src/lib/base/assert.ts'
import { isPurged } from '../../../src/lib/metadata/deleted-topics.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { WritableArchive } from './archives.ts'

/** Deletes tier objects, backup objects or markers that were written for a sequence of at most `sequenceMax`. */
export function deleteExpired(archive: WritableArchive, sequenceMax: number, keys: readonly string[]): Promise<void> {
  for (const key of keys.map(originalKey)) {
    const sequence = sequenceOfBackupKey(key) ?? (parseTierKey(key) ?? parseMarkerKey(key))?.sequence ?? Infinity
    assert(archiveIdOf(key) === archive.id, () => `deleted object ${key} must be in archive ${archive.id}`)
    assert(sequence <= sequenceMax, () => `deleted object ${key} must have a sequence of at most ${sequenceMax}`)
  }
  return archive.bucket.delete(keys)
}

/** Deletes tier objects of any sequence, which is safe only if their topic cannot return. */
export function deletePurged(
  archive: WritableArchive,
  image: MetadataImage,
  topicId: string,
  keys: readonly string[]
): Promise<void> {
  assert(image.remote.purgedTiers.has(topicId), 'a whole tier is deleted only after a committed purge')
  assert(isPurged(image, topicId), 'a topic that exists or can be undeleted must keep its tier')
  const prefix = tierPrefix(archive.id, topicId)
  for (const key of keys) assert(key.startsWith(prefix), () => `deleted object ${key} must be under ${prefix}`)
  return archive.bucket.delete(keys)
}

export function deleteProbes({ bucket, id }: WritableArchive, keys: readonly string[]): Promise<void> {
  for (const key of keys) assert(key.startsWith(probePrefix(id)), () => `deleted object ${key} must be a probe`)
  return bucket.delete(keys)
}
