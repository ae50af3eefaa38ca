// Encodes a metadata image as the data of a Raft snapshot, and decodes it.
//
// A snapshot consists of its version (1 byte), the hash of the image (16 hex digits), and the records of the image. The
// snapshot is rejected if the decoded image has a different hash. The hash does not cover the names of deleted topics,
// so each of those names has its own checksum.
//
// The entries of the metadata history precede the records of the image. Only the checksum of the file covers them.

import { noop } from '../base/async.ts'
import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { MetadataCodecError, decodeRecord, encodeRecords, joinRecords, splitRecords } from './codec.ts'
import { placeholderTopicId } from './deleted-topic-names.ts'
import { MetadataDelta } from './delta.ts'
import { EMPTY_IMAGE, imageHash, recordsOf, type MetadataImage } from './image.ts'
import type { HistoryRecord } from './records.ts'

const VERSION = 0
const HASH_LENGTH = 16
export const SNAPSHOT_HEADER_BYTES = 1 + HASH_LENGTH
const HISTORY_RECORDS_PER_PART = 64

/** `keepAlive` is called once per entry of the history. */
export function encodeSnapshot(
  image: MetadataImage,
  history: readonly HistoryRecord[] = [],
  keepAlive = noop
): Uint8Array {
  const header = new ByteWriter()
  header.int8(VERSION)
  header.utf8(imageHash(image))
  const parts = [header.finish()]
  // Encoding megabytes at once would spend most of its time growing buffers.
  for (let at = 0; at < history.length; at += HISTORY_RECORDS_PER_PART) {
    const records = history.slice(at, at + HISTORY_RECORDS_PER_PART)
    for (const _ of records) keepAlive()
    parts.push(joinRecords(encodeRecords(records)))
  }
  parts.push(joinRecords(encodeRecords(recordsOf(image))))
  const to = new ByteWriter(parts.reduce((sum, { length }) => sum + length, 0))
  for (const part of parts) to.bytes(part)
  return to.finish()
}

/** Decodes a snapshot that was taken at metadata offset `offset`. Throws MetadataCodecError if it is unreadable. */
export function decodeSnapshot(bytes: Uint8Array, offset: number): MetadataImage {
  return decodeSnapshotWithHistory(bytes, offset).image
}

export function decodeSnapshotWithHistory(
  bytes: Uint8Array,
  offset: number
): { readonly image: MetadataImage; readonly history: readonly HistoryRecord[] } {
  const from = new ByteReader(bytes)
  const version = from.uint8()
  const hash = from.utf8(HASH_LENGTH)
  if (from.fault !== undefined) throw new MetadataCodecError('MALFORMED', `malformed metadata snapshot: ${from.fault}`)
  if (version !== VERSION) {
    throw new MetadataCodecError(
      'UNKNOWN_VERSION',
      `metadata snapshot has version ${version}, but this release supports only version ${VERSION}`
    )
  }
  const delta = new MetadataDelta(EMPTY_IMAGE)
  const removedIds: string[] = []
  const history: HistoryRecord[] = []
  for (const encoded of splitRecords(bytes.subarray(from.position))) {
    const record = decodeRecord(encoded)
    delta.replay(record)
    if (record.kind === 'removeTopic') removedIds.push(record.topicId)
    if (record.kind === 'history') history.push(record)
  }
  const image = delta.apply(offset)
  if ([...image.deletedTopicNames].map(placeholderTopicId).join() !== removedIds.join()) {
    throw new MetadataCodecError(
      'MALFORMED',
      `metadata snapshot at offset ${offset} is corrupt: the name of a deleted topic is invalid`
    )
  }
  if (imageHash(image) !== hash) {
    throw new MetadataCodecError(
      'MALFORMED',
      `metadata snapshot at offset ${offset} has hash ${imageHash(image)}, expected ${hash}`
    )
  }
  return { image, history }
}
