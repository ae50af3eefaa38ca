// A file of pairs of numbers that both rise: what the two indexes of a segment have in common. It is searched on disk,
// so that memory does not grow with the log. New entries wait in memory until there are enough for one write.

import { assert } from '../../../src/base/assert.ts'
import type { PooledFile } from './file-pool.ts'

const PENDING_MAX = 64
const CHECK_ENTRIES = 16 * 1024
/** A search reads so many entries at once. */
const BLOCK_ENTRIES = 256
/** Shared by all files, for reads and writes that end in the turn they begin in. No entry has more than 16 bytes. */
const block = new Uint8Array(BLOCK_ENTRIES * 16)

export type Entry = readonly [number, number]

const BEFORE_ALL: Entry = [-1, -1]

function rises(before: Entry, entry: Entry): boolean {
  return entry[0] > before[0] && entry[1] > before[1]
}

export interface EntryFormat {
  readonly entryBytes: number
  /** Never throws: a number that cannot be read is NaN. */
  read(bytes: Uint8Array, entry: number): Entry
  write(into: Uint8Array, first: number, second: number): void
}

export class EntryFile {
  readonly file: PooledFile
  readonly #format: EntryFormat
  /** Number of entries in the file. */
  #written: number
  #pending: Entry[] | undefined
  #last: Entry | undefined
  /** The last entry if this process has added it. One from the file may be damaged, which is no bug. */
  #appended = BEFORE_ALL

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
  /** Throws DiskError, as all methods do. */
  get last(): Entry | undefined {
    return (this.#last ??= this.at(this.count - 1))
  }

  at(entry: number): Entry | undefined {
    if (entry < 0) return undefined
    if (entry >= this.#written) return this.#pending?.[entry - this.#written]
    this.#readBlock(entry, 1)
    return this.#format.read(block, 0)
  }

  #readBlock(first: number, count: number): void {
    const { entryBytes } = this.#format
    this.file.readNow(block.subarray(0, count * entryBytes), first * entryBytes)
  }

  /** The number of leading entries for which `holds`; `holds` must be true up to some entry and false from there. */
  countWhile(holds: (entry: Entry) => boolean): number {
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

  append(entry: Entry): void {
    assert(rises(this.#appended, entry), () => `entry ${entry.join()} rises above ${this.#appended.join()}`)
    this.#appended = entry
    this.#last = entry
    this.#pending ??= []
    if (this.#pending.push(entry) >= PENDING_MAX) this.#writePending()
  }

  #writePending(): void {
    const pending = this.#pending ?? []
    if (pending.length === 0) return
    const { entryBytes } = this.#format
    for (const [index, entry] of pending.entries()) this.#format.write(block.subarray(index * entryBytes), ...entry)
    this.file.writeNow([block.subarray(0, pending.length * entryBytes)], this.#written * entryBytes)
    this.#written += pending.length
    this.#pending = undefined
  }

  /** Drops all but the first `count` entries. Searches see it at once; no crash brings them back once it resolves. */
  async keep(count: number): Promise<void> {
    this.#last = undefined
    this.#appended = BEFORE_ALL
    this.#written = Math.min(this.#written, count)
    this.#pending?.splice(count - this.#written)
    const sizeBytes = this.#written * this.#format.entryBytes
    if (this.file.size() === sizeBytes) return
    await this.file.truncate(sizeBytes)
    await this.file.sync()
  }

  /** Reads the file: how many of its first entries rise, and what is wrong with the rest. */
  async check(): Promise<{ readonly rising: number; readonly fault: string | undefined }> {
    const { entryBytes } = this.#format
    const { path } = this.file
    const size = this.file.size()
    const count = this.#written
    let before = BEFORE_ALL
    for (let first = 0; first < count; first += CHECK_ENTRIES) {
      const bytes = Buffer.allocUnsafe(Math.min(CHECK_ENTRIES, count - first) * entryBytes)
      const got = await this.file.read(bytes, first * entryBytes)
      if (got < bytes.length) return { rising: first, fault: `${path} ends before its ${size} bytes` }
      for (let index = 0; index * entryBytes < got; index++) {
        const entry = this.#format.read(bytes, index)
        if (!rises(before, entry)) {
          const problem = entry.some(Number.isNaN) ? 'is beyond 2^53' : 'does not rise above the one before it'
          return { rising: first + index, fault: `entry ${first + index} of ${path} ${problem}` }
        }
        before = entry
      }
    }
    const isWhole = size % entryBytes === 0
    return { rising: count, fault: isWhole ? undefined : `${path} has ${size} bytes, no multiple of ${entryBytes}` }
  }

  /** Makes all entries durable. */
  async sync(): Promise<void> {
    this.#writePending()
    if (this.#written > 0) await this.file.sync()
  }
}
