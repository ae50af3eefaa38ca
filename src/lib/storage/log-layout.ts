// The formats that protect the base offsets and leader epochs of batches, which Kafka's batch checksum does not cover.
// All integers are big-endian.
//
//   Layout (part of a replica's state record): log start offset (int64), number of epochs (int32), pairs of epoch
//       (int32) and start offset (int64), then `SEALED_FIELDS` (int64 each) for every sealed segment
//   Segment list (precedes the layout from feature level 4 on): the byte 0xff, number of segments (uvarint), then for
//       each its base offset (varlong), flags (int8), and with `REPLACEMENT_FLAG`, an end offset and a size (varlongs)
//   Epoch journal entry: CRC-32C of the rest of the entry, sequence number (int64), offset (int64), epoch (int32),
//       partition directory name (int16 length, ASCII)
//   Gap index entry: CRC-32C of the rest of the entry, then the end offset of one batch and the base offset of the next
//       (int32 each, relative to the segment)

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { readInt32, writeInt32 } from '../base/int64.ts'
import { CRC_BYTES, isSealed, seal } from '../records/crc32c.ts'
import type { EpochStart } from './checkpoint-format.ts'

/** No log start offset begins with this byte. */
const LIST_TAG = 0xff
const GAPS_FLAG = 1
const REPLACEMENT_FLAG = 2
const SEALED_FIELDS = ['baseOffset', 'sizeBytes', 'indexBytes', 'largestTimestamp'] as const
const EPOCH_HEADER_BYTES = CRC_BYTES + 8 + 8 + 4 + 2
export const GAP_ENTRY_BYTES = CRC_BYTES + 4 + 4

export type SealedSegment = Readonly<Record<(typeof SEALED_FIELDS)[number], number>>

export interface ListedSegment {
  readonly baseOffset: number
  /** False if the segment is known to have no gap index. */
  readonly mayHaveGaps: boolean
  /** The segment that is about to replace this one and all others before `endOffset`. */
  readonly replacement: { readonly endOffset: number; readonly sizeBytes: number } | undefined
}

/** What a checkpoint knows about the batches of a log. */
export interface LogLayout {
  /** `epochs` covers the batches from this offset to the recovery point. */
  readonly startOffset: number
  readonly epochs: readonly EpochStart[]
  readonly sealed: readonly SealedSegment[]
  /** Every segment that starts at or before the recovery point. Undefined below feature level 4. */
  readonly segments?: readonly ListedSegment[] | undefined
}

export function encodeLayout({ epochs, sealed, segments, startOffset }: LogLayout): Uint8Array {
  const listBytes = segments === undefined ? 0 : 4 + 8 * segments.length
  const writer = new ByteWriter(12 + 12 * epochs.length + 8 * SEALED_FIELDS.length * sealed.length + listBytes)
  if (segments !== undefined) writeSegments(writer, segments)
  writer.int64(startOffset)
  writer.int32(epochs.length)
  for (const start of epochs) {
    writer.int32(start.epoch)
    writer.int64(start.startOffset)
  }
  for (const segment of sealed) for (const field of SEALED_FIELDS) writer.int64(segment[field])
  return writer.finish()
}

/** Returns undefined if `bytes` is empty or malformed. */
export function decodeLayout(bytes: Uint8Array): LogLayout | undefined {
  const reader = new ByteReader(bytes)
  const segments = bytes[0] === LIST_TAG ? readSegments(reader) : undefined
  const startOffset = reader.int64()
  const length = reader.count(reader.int32(), 1)
  const epochs = Array.from({ length }, () => ({ epoch: reader.int32(), startOffset: reader.int64() }))
  const sealed: SealedSegment[] = []
  while (reader.remaining > 0 && reader.fault === undefined) {
    sealed.push(Object.fromEntries(SEALED_FIELDS.map((field) => [field, reader.int64()])) as SealedSegment)
  }
  return reader.fault === undefined ? { startOffset, epochs, sealed, ...(segments && { segments }) } : undefined
}

/** Decodes only `LogLayout.segments`. */
export function decodeSegmentList(layout: Uint8Array | undefined): LogLayout['segments'] {
  if (layout?.[0] !== LIST_TAG) return undefined
  const reader = new ByteReader(layout)
  const segments = readSegments(reader)
  return reader.fault === undefined ? segments : undefined
}

function writeSegments(writer: ByteWriter, segments: readonly ListedSegment[]): void {
  writer.int8(LIST_TAG - 0x100)
  writer.uvarint(segments.length)
  for (const { baseOffset, mayHaveGaps, replacement } of segments) {
    writer.varlong(baseOffset)
    writer.int8((mayHaveGaps ? GAPS_FLAG : 0) | (replacement === undefined ? 0 : REPLACEMENT_FLAG))
    if (replacement === undefined) continue
    writer.varlong(replacement.endOffset)
    writer.varlong(replacement.sizeBytes)
  }
}

function readSegments(reader: ByteReader): ListedSegment[] {
  reader.int8()
  return Array.from({ length: reader.count(reader.uvarint(), 1) }, () => {
    const baseOffset = reader.varlong()
    const flags = reader.int8()
    const replacement =
      (flags & REPLACEMENT_FLAG) === 0 ? undefined : { endOffset: reader.varlong(), sizeBytes: reader.varlong() }
    return { baseOffset, mayHaveGaps: (flags & GAPS_FLAG) !== 0, replacement }
  })
}

export interface EpochEntry extends EpochStart {
  /** The name of the partition directory. */
  readonly name: string
  /** Orders the entries of all files. A copy of an entry keeps its number. */
  readonly sequence: number
}

/**
 * The name of the entry whose offset is the number of the oldest valid file. An older file may have been deleted, like
 * the entries that superseded its own, and come back with a copy of the data directory.
 */
export const FIRST_FILE = '.'

/** Returns the entries of the valid files in the order of their writes. `entries` must be ordered by file number. */
export function validEpochEntries(entries: readonly (EpochEntry & { readonly number: number })[]): EpochEntry[] {
  const first = entries.findLast(({ name }) => name === FIRST_FILE)?.startOffset ?? 0
  return entries.filter(({ number }) => number >= first).sort((a, b) => a.sequence - b.sequence)
}

export function encodeEpochEntry({ epoch, name, sequence, startOffset }: EpochEntry): Uint8Array {
  const writer = new ByteWriter(EPOCH_HEADER_BYTES + name.length)
  writer.int32(0)
  writer.int64(sequence)
  writer.int64(startOffset)
  writer.int32(epoch)
  writer.int16(name.length)
  writer.bytes(Buffer.from(name, 'latin1'))
  return seal(writer.finish(), 0)
}

/** Yields the valid entries of an epoch journal file. An invalid entry does not hide the later ones. */
export function* decodeEpochEntries(bytes: Uint8Array): Iterable<EpochEntry> {
  for (let at = 0; at + EPOCH_HEADER_BYTES < bytes.length;) {
    // A directory name has at most 255 characters.
    const end = at + EPOCH_HEADER_BYTES + bytes[at + EPOCH_HEADER_BYTES - 1]!
    if (end > bytes.length || !isSealed(bytes, at, bytes.subarray(at + CRC_BYTES, end))) {
      at++
      continue
    }
    const reader = new ByteReader(bytes, at + CRC_BYTES)
    yield {
      sequence: reader.int64(),
      startOffset: reader.int64(),
      epoch: reader.int32(),
      name: reader.utf8(reader.int16())
    }
    at = end
  }
}

export function writeGapEntry(into: Uint8Array, from: number, to: number): void {
  writeInt32(into, from, CRC_BYTES)
  writeInt32(into, to, CRC_BYTES + 4)
  seal(into, 0, into.subarray(CRC_BYTES, GAP_ENTRY_BYTES))
}

/** Returns the two relative offsets of an entry, or undefined if its checksum does not match. */
export function readGapEntry(bytes: Uint8Array, entry: number): readonly [from: number, to: number] | undefined {
  const at = entry * GAP_ENTRY_BYTES
  if (!isSealed(bytes, at, bytes.subarray(at + CRC_BYTES, at + GAP_ENTRY_BYTES))) return undefined
  return [readInt32(bytes, at + CRC_BYTES), readInt32(bytes, at + CRC_BYTES + 4)]
}
