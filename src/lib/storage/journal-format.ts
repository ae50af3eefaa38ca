// The format of a broker's write-ahead journal. All integers are big-endian.
//
// A journal file is a series of frames. Each frame starts at a multiple of `BLOCK_BYTES`, and is padded with zeros.
//
//   Frame: CRC-32C of the rest of the frame, frame length (int32), journal id (32 ASCII characters), sequence number
//          (int64), then the entries until the end of the frame
//   Entry: partition directory name (int16 length, ASCII), segment base offset (int64), position in the segment file
//          (int64), length (int32), then that many bytes of the segment file
//   State: CRC-32C of the rest of the file, version (int16), journal id (string), first sequence number (int64), index
//          of the file that holds it (int8), then pairs of partition directory name (string) and sequence number (int64)

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { readClampedInt64, readInt32, writeInt16, writeInt32, writeInt64 } from '../base/int64.ts'
import { CRC_BYTES, isSealed, seal } from '../records/crc32c.ts'
import { parsePartitionDir } from './file-names.ts'

/** The alignment of frames. Direct I/O requires it, and it keeps a torn write from damaging an earlier frame. */
export const BLOCK_BYTES = 4096
export const FRAME_BYTES_MAX = 8 * 1024 * 1024

const VERSION = 1
const ID_AT = 8
const ID_BYTES = 32
const SEQUENCE_AT = ID_AT + ID_BYTES
export const FRAME_HEADER_BYTES = SEQUENCE_AT + 8
const ENTRY_FIELD_BYTES = 2 + 8 + 8 + 4
const POSITION_MAX = 2 ** 32

/** Says which entries of the journal files are live, that is, must be replayed after a crash. */
export interface JournalState {
  /** A random id. It tells this journal's frames from those of earlier journals, and from records that mimic a frame. */
  readonly id: string
  /** Frames with a lower sequence number are obsolete. */
  readonly firstSequence: number
  /** The index of the journal file that holds the frame `firstSequence`. */
  readonly firstFile: number
  /** For each partition directory, the sequence number below which its entries are obsolete. */
  readonly fences: ReadonlyMap<string, number>
}

/** A place in a segment file. */
export interface EntryTarget {
  /** The name of the partition directory. */
  readonly name: string
  readonly baseOffset: number
  readonly position: number
}

export interface JournalEntry extends EntryTarget {
  readonly bytes: Uint8Array
}

export interface FrameHeader {
  readonly sequence: number
  /** The length of the frame without its padding. */
  readonly length: number
}

export function roundUpToBlock(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
}

export function entryHeaderBytes(name: string): number {
  return ENTRY_FIELD_BYTES + name.length
}

/** Writes the header of an entry with `length` bytes of data at index `at`. */
export function writeEntryHeader(frame: Uint8Array, at: number, target: EntryTarget, length: number): void {
  const { baseOffset, name, position } = target
  writeInt16(frame, name.length, at)
  writeAscii(frame, name, at + 2)
  const fieldsAt = at + 2 + name.length
  writeInt64(frame, baseOffset, fieldsAt)
  writeInt64(frame, position, fieldsAt + 8)
  writeInt32(frame, length, fieldsAt + 16)
}

/** Fills in the header of `frame`, which ends with its last entry. */
export function sealFrame(frame: Uint8Array, id: string, sequence: number): void {
  writeInt32(frame, frame.length, CRC_BYTES)
  writeAscii(frame, id, ID_AT)
  writeInt64(frame, sequence, SEQUENCE_AT)
  seal(frame, 0)
}

function writeAscii(into: Uint8Array, text: string, at: number): void {
  for (let index = 0; index < text.length; index++) into[at + index] = text.charCodeAt(index)
}

/** Returns the header at index `at` if it looks like the header of a live frame. The checksum is not verified. */
export function readFrameHeader(bytes: Uint8Array, at: number, state: JournalState): FrameHeader | undefined {
  if (at + FRAME_HEADER_BYTES > bytes.length) return undefined
  for (let index = 0; index < ID_BYTES; index++) {
    if (bytes[at + ID_AT + index] !== state.id.charCodeAt(index)) return undefined
  }
  const length = readInt32(bytes, at + CRC_BYTES)
  const sequence = readClampedInt64(bytes, at + SEQUENCE_AT)
  const isLive = length >= FRAME_HEADER_BYTES && length <= FRAME_BYTES_MAX && sequence >= state.firstSequence
  return isLive ? { length, sequence } : undefined
}

/** Returns the entries of a whole frame, or undefined if it is torn or corrupt. The entries share its buffer. */
export function readEntries(frame: Uint8Array): JournalEntry[] | undefined {
  if (!isSealed(frame, 0)) return undefined
  const reader = new ByteReader(frame, FRAME_HEADER_BYTES)
  const entries: JournalEntry[] = []
  while (reader.remaining > 0) {
    const name = reader.utf8(reader.int16())
    const baseOffset = reader.int64()
    const position = reader.int64()
    const bytes = reader.bytes(reader.int32())
    const isTarget =
      parsePartitionDir(name) !== undefined && baseOffset >= 0 && position >= 0 && position < POSITION_MAX
    if (reader.fault !== undefined || !isTarget) return undefined
    entries.push({ name, baseOffset, position, bytes })
  }
  return entries
}

export function encodeJournalState({ fences, firstFile, firstSequence, id }: JournalState): Uint8Array {
  const writer = new ByteWriter()
  writer.int32(0)
  writer.int16(VERSION)
  writer.string(id)
  writer.int64(firstSequence)
  writer.int8(firstFile)
  for (const [name, sequence] of fences) {
    writer.string(name)
    writer.int64(sequence)
  }
  return seal(writer.finish(), 0)
}

/** Returns the state, or an error message if the file is invalid. */
export function decodeJournalState(bytes: Uint8Array): JournalState | string {
  const reader = new ByteReader(bytes)
  reader.skip(CRC_BYTES)
  if (reader.fault === undefined && !isSealed(bytes, 0)) return 'checksum mismatch'
  const version = reader.int16()
  if (version !== VERSION) return `unsupported version ${version}, expected ${VERSION}`
  const id = reader.string()
  const firstSequence = reader.int64()
  const firstFile = reader.int8()
  const fences = new Map<string, number>()
  while (reader.remaining > 0 && reader.fault === undefined) fences.set(reader.string(), reader.int64())
  if (firstFile !== 0 && firstFile !== 1) return `invalid file index ${firstFile}, expected 0 or 1`
  return reader.fault ?? { id, firstSequence, firstFile, fences }
}

/**
 * Returns the newer of up to two copies of the state. `heads` are the first bytes of the journal files, which decide
 * between the states of different journals. Within one journal, entries only ever become obsolete.
 */
export function newestJournalState(
  [a, b]: readonly JournalState[],
  heads: readonly Uint8Array[]
): JournalState | undefined {
  if (a === undefined || b === undefined) return a
  if (a.id !== b.id) {
    return heads.some((head) => readFrameHeader(head, 0, { ...b, firstSequence: 0 }) !== undefined) ? b : a
  }
  if (a.firstSequence !== b.firstSequence) return a.firstSequence > b.firstSequence ? a : b
  return [...b.fences].some(([name, sequence]) => sequence > (a.fences.get(name) ?? 0)) ? b : a
}
