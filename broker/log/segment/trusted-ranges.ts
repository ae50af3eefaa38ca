// Tracks the bytes of an open .log file that may be sent without verification: this process wrote or verified them, and
// they have stayed in the page cache since. A page that was evicted and read back comes from the disk again, so every
// operation that may read from the disk first checks the ranges that it could bring back.

import type { FilePages } from '../../../src/lib/ports.ts'

const RANGES_MAX = 32
/** The kernel reads whole pages, which are at most this large. */
const PAGE_BYTES_MAX = 64 * 1024
/** How far the kernel may read ahead. It is twice the largest common value of read_ahead_kb. */
const READAHEAD_BYTES = 16 * 1024 * 1024
/** Only large reads benefit from trust, but every read pays for its checks. It ends after this many small reads in a row. */
export const SMALL_READS_MAX = 256

interface ByteRange {
  readonly from: number
  to: number
}

export class TrustedRanges {
  readonly pages: FilePages
  readonly #file: { size(): number }
  /** Ranges that neither overlap nor touch, least recently added first. */
  #ranges: ByteRange[] = []
  #outsideAccesses: number
  #revocations = 0
  #smallReads = 0

  constructor(pages: FilePages, file: { size(): number }) {
    this.pages = pages
    this.#file = file
    this.#outsideAccesses = pages.outsideAccesses()
  }

  add(from: number, to: number): void {
    if (from >= to) return
    const last = this.#ranges.at(-1)
    if (this.#ranges.length === 1 && last!.to === from) {
      last!.to = to
      return
    }
    const merged = { from, to }
    this.#ranges = this.#ranges.filter((range) => {
      if (range.to < from || range.from > to) return true
      merged.from = Math.min(merged.from, range.from)
      merged.to = Math.max(merged.to, range.to)
      return false
    })
    this.#ranges.push(merged)
    while (this.#ranges.length > RANGES_MAX) this.#ranges.shift()
  }

  /** Call this before a read. The result adds the verified range, unless the file may have changed in between. */
  beginVerification(): (from: number, to: number) => void {
    this.#beforeLargeRead()
    const revocations = this.#revocations
    return (from, to) => {
      if (revocations === this.#revocations) this.add(from, to)
    }
  }

  clear(): void {
    this.#ranges = []
    this.#revocations++
  }

  /** Returns the end of the trusted bytes that start at `position`. The caller must also check `isCached`. */
  endFrom(position: number): number {
    this.#beforeLargeRead()
    return this.#endFrom(position)
  }

  /** Ignores bytes after the end of the file, which includes those that are still in a write-behind buffer. */
  isCached(from: number, to: number): boolean {
    const end = Math.min(to, this.#file.size())
    return from >= end || this.pages.isCached(from, end)
  }

  beforeRead(position: number, length: number): void {
    if (this.#ranges.length === 0) return
    if (++this.#smallReads > SMALL_READS_MAX) return this.clear()
    const end = Math.min(position + length, this.#file.size())
    if (this.#endFrom(position) >= end && this.isCached(position, end)) return
    this.#dropEvicted(position - PAGE_BYTES_MAX, end + READAHEAD_BYTES)
  }

  /** A write to a part of an evicted page reads the rest of that page. */
  beforeWrite(position: number): void {
    if (position > 0 && !this.isCached(position - 1, position)) this.#dropEvicted(position - PAGE_BYTES_MAX, position)
  }

  #endFrom(position: number): number {
    return this.#ranges.find(({ from, to }) => from <= position && position < to)?.to ?? position
  }

  #dropEvicted(from: number, to: number): void {
    this.#ranges = this.#ranges.flatMap((range) =>
      this.isCached(Math.max(range.from, from), Math.min(range.to, to))
        ? range
        : [
            { from: range.from, to: from },
            { from: to, to: range.to }
          ].filter((rest) => rest.from < rest.to)
    )
  }

  #beforeLargeRead(): void {
    this.#smallReads = 0
    const accesses = this.pages.outsideAccesses()
    if (accesses !== this.#outsideAccesses) this.clear()
    this.#outsideAccesses = accesses
  }
}
