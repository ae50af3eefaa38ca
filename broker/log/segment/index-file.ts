// The two sparse indexes of a segment, which map offsets to file positions and timestamps to offsets. The indexes have
// no checksums, so callers must verify an entry against the batch that it points to. Methods throw DiskError.

import { assert } from '../../../src/lib/base/assert.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import {
  OFFSET_ENTRY_BYTES,
  readOffsetEntry,
  readTimeEntry,
  RELATIVE_OFFSET_MAX,
  TIME_ENTRY_BYTES,
  writeOffsetEntry,
  writeTimeEntry
} from '../../../src/lib/storage/index-format.ts'
import { EntryFile, type IndexEntry, type EntryFormat } from './entry-file.ts'
import type { PooledFile } from './pooled-file.ts'

const POSITION_MAX = 0xffffffff

export interface OffsetPosition {
  readonly offset: number
  readonly position: number
}
export interface TimestampOffset {
  readonly timestamp: number
  readonly offset: number
}

const OFFSETS: EntryFormat = {
  entryBytes: OFFSET_ENTRY_BYTES,
  write: writeOffsetEntry,
  read: (bytes, entry) => {
    const { relativeOffset, position } = readOffsetEntry(bytes, entry)
    return [relativeOffset, position]
  }
}

const TIMES: EntryFormat = {
  entryBytes: TIME_ENTRY_BYTES,
  write: writeTimeEntry,
  read: (bytes, entry) => {
    try {
      const { timestamp, relativeOffset } = readTimeEntry(bytes, entry)
      return [timestamp, relativeOffset]
    } catch (error) {
      if (isError(error, RangeError)) return [NaN, NaN]
      throw error
    }
  }
}

/** A sparse index from the last offset of a batch to the position at which the batch starts in the .log file. */
export class OffsetIndex {
  readonly entries: EntryFile
  readonly #baseOffset: number

  constructor(file: PooledFile, baseOffset: number) {
    this.entries = new EntryFile(file, OFFSETS)
    this.#baseOffset = baseOffset
  }

  /** The last entry, or (base offset, 0) if the index is empty. */
  get last(): OffsetPosition {
    return this.#toAbsolute(this.entries.last)
  }

  #toAbsolute([relative, position]: IndexEntry = [0, 0]): OffsetPosition {
    return { offset: this.#baseOffset + relative, position }
  }

  #countBefore(offset: number): number {
    return this.entries.countWhile(([relative]) => this.#baseOffset + relative < offset)
  }

  /**
   * Returns the last entry at or before `offset`. A positive `steps` selects an entry that many places earlier. Returns
   * (base offset, 0) if there is no such entry.
   */
  lookup(offset: number, steps = 0): OffsetPosition {
    return this.#toAbsolute(this.entries.at(this.#countBefore(offset + 1) - 1 - steps))
  }

  /** Like `lookup`, but starts at the last entry that is before both limits. */
  lastBefore({ offset, position }: OffsetPosition, steps: number): OffsetPosition {
    const count = this.entries.countWhile((entry) => this.#baseOffset + entry[0] < offset && entry[1] < position)
    return this.#toAbsolute(this.entries.at(count - 1 - steps))
  }

  /** Returns the position of the first entry at or after `offset`, or undefined if there is none. */
  positionAtOrAfter(offset: number): number | undefined {
    return this.entries.at(this.#countBefore(offset))?.[1]
  }

  /** Appends an entry. Both `offset` and `position` must be greater than those of the previous entry. */
  append(offset: number, position: number): void {
    const relative = offset - this.#baseOffset
    assert(
      relative <= RELATIVE_OFFSET_MAX && position <= POSITION_MAX,
      () => `offset ${offset} and position ${position} must fit in an index entry`
    )
    this.entries.append([relative, position])
  }

  /** Removes the entries at or after `offset`. Lookups see the change immediately. */
  async truncateTo(offset: number): Promise<void> {
    await this.entries.truncate(this.#countBefore(offset))
  }

  /** Interrupts the current lookup unless `truncateTo` can start without waiting for the disk. */
  requireTruncatable(offset: number): void {
    this.#countBefore(offset)
    this.entries.requireWritable()
  }

  /** Returns an error message if the last entry points past the end of the .log file. */
  endFault(logSizeBytes: number): string | undefined {
    const { file, last } = this.entries
    return last === undefined || (last[0] <= RELATIVE_OFFSET_MAX && last[1] < logSizeBytes)
      ? undefined
      : `the last entry of ${file.path} points beyond the segment (position ${last[1]} of ${logSizeBytes} bytes)`
  }
}

/**
 * A sparse index of (timestamp, offset) entries. `timestamp` is the largest timestamp of all records up to `offset`.
 * The record with that timestamp is in the batch that ends at `offset`.
 */
export class TimeIndex {
  readonly entries: EntryFile
  readonly #baseOffset: number

  constructor(file: PooledFile, baseOffset: number) {
    this.entries = new EntryFile(file, TIMES)
    this.#baseOffset = baseOffset
  }

  /** The last entry, or (-1, base offset) if the index is empty. */
  get last(): TimestampOffset {
    return this.#toAbsolute(this.entries.last)
  }

  #toAbsolute([timestamp, relative]: IndexEntry = [-1, 0]): TimestampOffset {
    return { timestamp, offset: this.#baseOffset + relative }
  }

  /** Returns the last entry at or before `timestamp`, or (-1, base offset) if there is none. */
  lookup(timestamp: number): TimestampOffset {
    return this.#toAbsolute(this.entries.at(this.entries.countWhile(([time]) => time <= timestamp) - 1))
  }

  /** Appends an entry, unless `timestamp` is no greater than that of the last entry. */
  append(timestamp: number, offset: number): void {
    if (timestamp <= this.last.timestamp) return
    const relative = offset - this.#baseOffset
    assert(relative <= RELATIVE_OFFSET_MAX, () => `offset ${offset} must fit in an index entry`)
    this.entries.append([timestamp, relative])
  }

  /** Removes the entries at or after `offset`. Lookups see the change immediately. */
  async truncateTo(offset: number): Promise<void> {
    await this.entries.truncate(this.#countBefore(offset))
  }

  /** Interrupts the current lookup unless `truncateTo` can start without waiting for the disk. */
  requireTruncatable(offset: number): void {
    this.#countBefore(offset)
    this.entries.requireWritable()
  }

  #countBefore(offset: number): number {
    return this.entries.countWhile(([, relative]) => this.#baseOffset + relative < offset)
  }

  /** Returns an error message if the last entry points at or past `nextOffset`, the end offset of the segment. */
  endFault(nextOffset: number): string | undefined {
    const { offset } = this.last
    return this.entries.count === 0 || offset < nextOffset
      ? undefined
      : `the last entry of ${this.entries.file.path} points at offset ${offset}, but the segment ends at ${nextOffset}`
  }
}
