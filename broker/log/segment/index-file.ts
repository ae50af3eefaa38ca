// The two sparse indexes of a segment: offset to file position, and timestamp to offset. No checksum covers them, so
// whoever uses an entry compares it with its batch. Methods throw DiskError.

import { assert } from '../../../src/base/assert.ts'
import {
  OFFSET_ENTRY_BYTES,
  readOffsetEntry,
  readTimeEntry,
  RELATIVE_OFFSET_MAX,
  TIME_ENTRY_BYTES,
  writeOffsetEntry,
  writeTimeEntry
} from '../../../src/storage/index-format.ts'
import { EntryFile, type Entry, type EntryFormat } from './entry-file.ts'
import type { PooledFile } from './file-pool.ts'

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
      if (error instanceof RangeError) return [NaN, NaN]
      throw error
    }
  }
}

/** Last offset of some batches and the position in the .log file at which each of them begins. */
export class OffsetIndex {
  readonly entries: EntryFile
  readonly #baseOffset: number

  constructor(file: PooledFile, baseOffset: number) {
    this.entries = new EntryFile(file, OFFSETS)
    this.#baseOffset = baseOffset
  }

  /** The last entry, or (base offset, 0). */
  get last(): OffsetPosition {
    return this.#named(this.entries.last)
  }

  #named([relative, position]: Entry = [0, 0]): OffsetPosition {
    return { offset: this.#baseOffset + relative, position }
  }

  #countBefore(offset: number): number {
    return this.entries.countWhile(([relative]) => this.#baseOffset + relative < offset)
  }

  /** The last entry with an offset not above `offset`, or the one so many `steps` before it; else (base offset, 0). */
  lookup(offset: number, steps = 0): OffsetPosition {
    return this.#named(this.entries.at(this.#countBefore(offset + 1) - 1 - steps))
  }

  /** The position of the first entry with an offset of at least `offset`; undefined when there is none. */
  positionAtOrAfter(offset: number): number | undefined {
    return this.entries.at(this.#countBefore(offset))?.[1]
  }

  /** Offset and position must be above those of earlier calls. */
  append(offset: number, position: number): void {
    const relative = offset - this.#baseOffset
    assert(
      relative <= RELATIVE_OFFSET_MAX && position <= POSITION_MAX,
      () => `offset ${offset} and position ${position} fit an entry`
    )
    this.entries.append([relative, position])
  }

  /** Drops entries with an offset of at least `offset`; lookups see it at once. */
  async truncateTo(offset: number): Promise<void> {
    await this.entries.keep(this.#countBefore(offset))
  }

  /** What is wrong with the last entry, against the length of the .log file. */
  endFault(logSizeBytes: number): string | undefined {
    const { file, last } = this.entries
    return last === undefined || (last[0] <= RELATIVE_OFFSET_MAX && last[1] < logSizeBytes)
      ? undefined
      : `the last entry of ${file.path} points beyond the segment (position ${last[1]} of ${logSizeBytes} bytes)`
  }
}

/** (timestamp, offset): no record up to `offset` is later than `timestamp`, and that batch holds one as late. */
export class TimeIndex {
  readonly entries: EntryFile
  readonly #baseOffset: number

  constructor(file: PooledFile, baseOffset: number) {
    this.entries = new EntryFile(file, TIMES)
    this.#baseOffset = baseOffset
  }

  /** The last entry, or (-1, base offset). */
  get last(): TimestampOffset {
    return this.#named(this.entries.last)
  }

  #named([timestamp, relative]: Entry = [-1, 0]): TimestampOffset {
    return { timestamp, offset: this.#baseOffset + relative }
  }

  /** The last entry with a timestamp not above `timestamp`, or (-1, base offset). */
  lookup(timestamp: number): TimestampOffset {
    return this.#named(this.entries.at(this.entries.countWhile(([time]) => time <= timestamp) - 1))
  }

  /** Adds an entry when `timestamp` is above the last one's; otherwise the last one says as much already. */
  append(timestamp: number, offset: number): void {
    if (timestamp <= this.last.timestamp) return
    const relative = offset - this.#baseOffset
    assert(relative <= RELATIVE_OFFSET_MAX, () => `offset ${offset} fits an entry`)
    this.entries.append([timestamp, relative])
  }

  /** Drops entries with an offset of at least `offset`; lookups see it at once. */
  async truncateTo(offset: number): Promise<void> {
    await this.entries.keep(this.entries.countWhile(([, relative]) => this.#baseOffset + relative < offset))
  }

  /** What is wrong with the last entry, against the offset after the segment's last record. */
  endFault(nextOffset: number): string | undefined {
    const { offset } = this.last
    return this.entries.count === 0 || offset < nextOffset
      ? undefined
      : `the last entry of ${this.entries.file.path} points at offset ${offset}, the segment ends at ${nextOffset}`
  }
}
