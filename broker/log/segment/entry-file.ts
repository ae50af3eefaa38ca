// The file format of a segment's offset, time and gap indexes. Each entry is a pair of numbers, and both numbers
// increase from one entry to the next. Lookups search the file on disk, so memory use does not grow with the log. New
// entries are buffered and written in groups.

import { assert } from '../../../src/lib/base/assert.ts'
import { DiskError } from '../../../src/lib/ports.ts'
import { preload } from './cold-reads.ts'
import { STALE, type PooledFile } from './pooled-file.ts'

const WRITE_ENTRIES = 64
/** Entries stay in memory while the last page of the file is being loaded, but only this many. */
const PENDING_MAX = 16 * 1024
const CHECK_ENTRIES = 16 * 1024
/** The number of entries that a search reads at once. */
const BLOCK_ENTRIES = 256
/** A scratch buffer shared by all files, for synchronous reads and writes only. An entry is at most 16 bytes. */
const block = new Uint8Array(BLOCK_ENTRIES * 16)

export type IndexEntry = readonly [number, number]

const BEFORE_ALL: IndexEntry = [-1, -1]

function isIncreasing(before: IndexEntry, entry: IndexEntry): boolean {
  return entry[0] > before[0] && entry[1] > before[1]
}

export interface EntryFormat {
  readonly entryBytes: number
  /** Decodes an entry. Never throws; a number that cannot be decoded is returned as NaN. */
  read(bytes: Uint8Array, entry: number): IndexEntry
  write(into: Uint8Array, first: number, second: number): void
}

export class EntryFile {
  readonly file: PooledFile
  readonly #format: EntryFormat
  /** The number of entries already written to the file. */
  #written: number
  #pending: IndexEntry[] | undefined
  #last: IndexEntry | undefined
  /**
   * The last entry appended by this process. The ordering assertion ignores entries read from the file, because those
   * may be corrupt.
   */
  #appended = BEFORE_ALL
  #isLoading = false

  constructor(file: PooledFile, format: EntryFormat) {
    this.file = file
    this.#format = format
    this.#written = Math.floor(file.size() / format.entryBytes)
  }

  get count(): number {
    return this.#written + (this.#pending?.length ?? 0)
  }
  get sizeBytes(): number {
    return this.count * this.#format.entryBytes
  }
  /** The last entry. Like all methods of this class, it can throw DiskError. */
  get last(): IndexEntry | undefined {
    return (this.#last ??= this.at(this.count - 1))
  }

  /** Interrupts the current lookup, on behalf of a writer, unless `last` is available without waiting for the disk. */
  requireLast(): void {
    if (this.#last !== undefined || this.count === 0) return
    this.file.requireWritable((this.#written - 1) * this.#format.entryBytes)
    this.#last = this.at(this.count - 1)
  }

  at(entry: number): IndexEntry | undefined {
    if (entry < 0) return undefined
    if (entry >= this.#written) return this.#pending?.[entry - this.#written]
    this.#readBlock(entry, 1)
    return this.#format.read(block, 0)
  }

  #readBlock(first: number, count: number): void {
    const { entryBytes } = this.#format
    if (this.file.readNow(block.subarray(0, count * entryBytes), first * entryBytes) === count * entryBytes) return
    throw new DiskError(STALE, this.file.path, `${this.file.path} has fewer than ${first + count} entries`)
  }

  /** Returns at least one and at most `countMax` entries, starting with the existing entry `first`. */
  slice(first: number, countMax: number): readonly IndexEntry[] {
    const length = Math.min(countMax, BLOCK_ENTRIES, this.#written - first)
    if (length <= 0) return [this.at(first)!]
    this.#readBlock(first, length)
    return Array.from({ length }, (_unset, entry) => this.#format.read(block, entry))
  }

  /**
   * Returns the number of leading entries that satisfy `holds`. This is a binary search, so all entries that satisfy
   * `holds` must come before all entries that do not.
   */
  countWhile(holds: (entry: IndexEntry) => boolean): number {
    const { last } = this
    if (last === undefined || holds(last)) return this.count
    let low = 0
    let high = this.count
    let blockFrom = -1
    while (low < high) {
      if (blockFrom < 0 && high <= this.#written && high - low <= BLOCK_ENTRIES) {
        this.#readBlock(low, high - low)
        blockFrom = low
      }
      const middle = (low + high) >>> 1
      if (holds(blockFrom < 0 ? this.at(middle)! : this.#format.read(block, middle - blockFrom))) low = middle + 1
      else high = middle
    }
    return low
  }

  append(entry: IndexEntry): void {
    assert(
      isIncreasing(this.#appended, entry),
      () => `index entry ${entry.join()} must be greater than the previous entry ${this.#appended.join()}`
    )
    this.#appended = entry
    this.#last = entry
    this.#pending ??= []
    const count = this.#pending.push(entry)
    if (count >= PENDING_MAX || (count >= WRITE_ENTRIES && this.#canWriteNow())) this.writePending()
  }

  /** Starts a load if the write would wait for the disk. */
  #canWriteNow(): boolean {
    if (this.#isLoading) return false
    const loading = preload(() => this.requireWritable())
    if (loading === undefined) return true
    this.#isLoading = true
    void loading.finally(() => (this.#isLoading = false))
    return false
  }

  /** Interrupts the current lookup unless the next entries can be written without waiting for the disk. */
  requireWritable(): void {
    this.file.requireWritable(this.#written * this.#format.entryBytes)
  }

  writePending(): void {
    const pending = this.#pending ?? []
    if (pending.length === 0) return
    const { entryBytes } = this.#format
    const bytes = pending.length <= BLOCK_ENTRIES ? block : new Uint8Array(pending.length * entryBytes)
    for (const [index, entry] of pending.entries()) {
      this.#format.write(bytes.subarray(index * entryBytes), entry[0], entry[1])
    }
    this.file.writeNow([bytes.subarray(0, pending.length * entryBytes)], this.#written * entryBytes)
    this.#written += pending.length
    this.#pending = undefined
  }

  /**
   * Truncates the file to its first `count` entries. The truncation is visible to searches immediately, and is durable
   * when the promise resolves.
   */
  async truncate(count: number): Promise<void> {
    this.#last = undefined
    this.#appended = BEFORE_ALL
    this.#written = Math.min(this.#written, count)
    this.#pending?.splice(count - this.#written)
    const sizeBytes = this.#written * this.#format.entryBytes
    if (this.file.size() === sizeBytes) return
    await this.file.truncate(sizeBytes)
    await this.file.sync()
  }

  /**
   * Validates the file. `rising` is the number of entries at the start of the file that are in ascending order. `fault`
   * describes the first problem found, if any.
   */
  async check(): Promise<{ readonly rising: number; readonly fault: string | undefined }> {
    const { entryBytes } = this.#format
    const { path } = this.file
    const size = this.file.size()
    const count = this.#written
    let before = BEFORE_ALL
    for (let first = 0; first < count; first += CHECK_ENTRIES) {
      const bytes = Buffer.allocUnsafe(Math.min(CHECK_ENTRIES, count - first) * entryBytes)
      const got = await this.file.read(bytes, first * entryBytes).catch((error: unknown) => {
        if (!(error instanceof DiskError) || error.code !== 'EIO') throw error
      })
      if (got === undefined) return { rising: first, fault: `${path} is unreadable` }
      if (got < bytes.length) return { rising: first, fault: `${path} is shorter than the expected ${size} bytes` }
      for (let index = 0; index * entryBytes < got; index++) {
        const entry = this.#format.read(bytes, index)
        if (!isIncreasing(before, entry)) {
          const problem = entry.some(Number.isNaN)
            ? 'fails its checksum or exceeds 2^53'
            : 'is not greater than the previous entry'
          return { rising: first + index, fault: `entry ${first + index} of ${path} ${problem}` }
        }
        before = entry
      }
    }
    const isWhole = size % entryBytes === 0
    return {
      rising: count,
      fault: isWhole ? undefined : `${path} has ${size} bytes, which is not a multiple of ${entryBytes}`
    }
  }

  /** Makes all entries durable. */
  async sync(): Promise<void> {
    const loading = this.#pending === undefined ? this.file.prepareSync() : preload(() => this.requireWritable())
    if (loading !== undefined) await loading
    this.writePending()
    if (this.#written > 0) await this.file.sync()
  }
}
