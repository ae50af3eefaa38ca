// Encodes a whole image, as Raft snapshots hold it, and decodes it.
//
// A snapshot holds its version (1 byte), the hash of the image (16 hex digits), and the records of the image. If the
// decoded image has another hash, the snapshot is refused. Each deleted topic name has a hash of its own.

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { MetadataCodecError, decodeRecord, encodeRecords, joinRecords, splitRecords } from './codec.ts'
import { placeholderTopicId } from './deleted-topic-names.ts'
import { MetadataDelta } from './delta.ts'
import { EMPTY_IMAGE, imageHash, recordsOf, type MetadataImage } from './image.ts'

const VERSION = 0
const HASH_LENGTH = 16

export function encodeSnapshot(image: MetadataImage): Uint8Array {
  const to = new ByteWriter(4096)
  to.int8(VERSION)
  to.utf8(imageHash(image))
  to.bytes(joinRecords(encodeRecords(recordsOf(image))))
  return to.finish()
}

/** `offset` is the metadata offset at which the snapshot was taken. Throws MetadataCodecError. */
export function decodeSnapshot(bytes: Uint8Array, offset: number): MetadataImage {
  const from = new ByteReader(bytes)
  const version = from.uint8()
  const hash = from.utf8(HASH_LENGTH)
  if (from.fault !== undefined) throw new MetadataCodecError('MALFORMED', `metadata snapshot: ${from.fault}`)
  if (version !== VERSION) {
    throw new MetadataCodecError(
      'UNKNOWN_VERSION',
      `metadata snapshot of version ${version}, this release reads ${VERSION}`
    )
  }
  const delta = new MetadataDelta(EMPTY_IMAGE)
  const removedIds: string[] = []
  for (const encoded of splitRecords(bytes.subarray(from.position))) {
    const record = decodeRecord(encoded)
    delta.replay(record)
    if (record.kind === 'removeTopic') removedIds.push(record.topicId)
  }
  const image = delta.apply(offset)
  if ([...image.deletedTopicNames].map(placeholderTopicId).join() !== removedIds.join()) {
    throw new MetadataCodecError('MALFORMED', `metadata snapshot at ${offset}: a deleted topic name is corrupt`)
  }
  if (imageHash(image) !== hash) {
    throw new MetadataCodecError('MALFORMED', `metadata snapshot at ${offset}: hash ${imageHash(image)}, not ${hash}`)
  }
  return image
}
