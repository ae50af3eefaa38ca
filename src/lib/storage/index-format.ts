// The entry formats of a segment's two index files. Both store offsets relative to the segment's base offset.

import { readInt64, readUint32, writeInt32, writeInt64 } from '../base/int64.ts'

/** Relative offsets are signed 32-bit integers in Kafka's files. */
export const RELATIVE_OFFSET_MAX = 0x7fffffff
export const OFFSET_ENTRY_BYTES = 8
export const TIME_ENTRY_BYTES = 12

/** An entry of the .index file: the last offset of a batch, and the batch's start position in the .log file. */
export interface OffsetIndexEntry {
  readonly relativeOffset: number
  readonly position: number
}

export function writeOffsetEntry(into: Uint8Array, relativeOffset: number, position: number): void {
  writeInt32(into, relativeOffset, 0)
  writeInt32(into, position, 4)
}

export function readOffsetEntry(bytes: Uint8Array, entry: number): OffsetIndexEntry {
  const at = entry * OFFSET_ENTRY_BYTES
  return { relativeOffset: readUint32(bytes, at), position: readUint32(bytes, at + 4) }
}

/**
 * An entry of the .timeindex file. It holds the largest timestamp so far, and the last offset of the batch with that
 * timestamp.
 */
export interface TimeIndexEntry {
  readonly timestamp: number
  readonly relativeOffset: number
}

export function writeTimeEntry(into: Uint8Array, timestamp: number, relativeOffset: number): void {
  writeInt64(into, timestamp, 0)
  writeInt32(into, relativeOffset, 8)
}

/** Reads a time index entry. Throws RangeError if the timestamp is outside ±(2^53−1). */
export function readTimeEntry(bytes: Uint8Array, entry: number): TimeIndexEntry {
  const at = entry * TIME_ENTRY_BYTES
  return { timestamp: readInt64(bytes, at), relativeOffset: readUint32(bytes, at + 8) }
}
