// Incrementally reads the batches in a partition directory on a simulated disk. The scan restarts from the beginning if
// existing bytes have changed.

import { baseOffset, batchBytes, lastOffset } from '../../../src/records/batch.ts'
import { isPreallocation } from '../../../src/records/preallocation.ts'
import { allocate } from '../slab.ts'
import type { DiskView, FileView } from './observed-cluster.ts'

const HEADER_BYTES = 61
/**
 * A scratch buffer shared by all scanners. A callback may run another scanner, which overwrites the buffer. This is
 * safe because a scanner finishes reading the buffer before it invokes a callback.
 */
const header = allocate(HEADER_BYTES)

export interface BatchView {
  readonly bytes: Uint8Array
  readonly base: number
  readonly next: number
}

export class LogScanner {
  readonly #disk: DiskView
  readonly #dir: string
  readonly #durableOnly: boolean
  #file: FileView | undefined
  #name = ''
  #path = ''
  #changes = -1
  #position = 0
  /** The offset after the last batch that was read. */
  next = 0

  constructor(disk: DiskView, dir: string, durableOnly: boolean) {
    this.#disk = disk
    this.#dir = dir
    this.#durableOnly = durableOnly
  }

  /** Reads all complete batches that end at or before `limit`. */
  advance(limit: number, visit?: (batch: BatchView) => void): void {
    if (this.isStale) this.#restart()
    while (this.next < limit && this.#file !== undefined) {
      this.#walkFile(limit, visit)
      if (this.next >= limit || !this.#nextFile()) return
    }
  }

  /** The number of unread bytes in the current file, or 0 if only preallocated space remains. */
  get rest(): number {
    const rest = new Uint8Array((this.#file?.size ?? 0) - this.#position)
    this.#file?.read(rest, this.#position)
    return isPreallocation(rest, this.#position + rest.length) ? 0 : rest.length
  }

  /** True if bytes that were already read may have changed, in which case `advance` restarts the scan. */
  get isStale(): boolean {
    return (
      this.#file === undefined || this.#file.changes !== this.#changes || this.#disk.peek(this.#path) !== this.#file
    )
  }

  #restart(): void {
    this.#file = undefined
    this.next = 0
    const first = this.#names().at(0)
    if (first !== undefined) this.#enter(first)
  }

  #names(): readonly string[] {
    return this.#disk.names(this.#dir).filter((name) => name.endsWith('.log'))
  }

  #enter(name: string): void {
    this.#name = name
    this.#path = `${this.#dir}/${name}`
    this.#file = this.#disk.peek(this.#path)
    this.#changes = this.#file?.changes ?? -1
    this.#position = 0
    const base = Number(name.slice(0, -'.log'.length))
    if (this.#durableOnly && !this.#disk.isNameDurable(this.#path)) {
      this.#file = undefined
      return
    }
    this.next = Math.max(this.next, base)
  }

  #nextFile(): boolean {
    const names = this.#names()
    const follower = names[names.indexOf(this.#name) + 1]
    if (follower === undefined || Number(follower.slice(0, -'.log'.length)) !== this.next) return false
    this.#enter(follower)
    return this.#file !== undefined
  }

  #walkFile(limit: number, visit?: (batch: BatchView) => void): void {
    const file = this.#file!
    const end = this.#durableOnly ? file.durableSize : file.size
    // Stop at `limit` without reading the next batch header. That header may be partially written, and the batch
    // checksum does not cover the base offset.
    while (this.next < limit && this.#position + HEADER_BYTES <= end) {
      file.read(header, this.#position)
      const size = batchBytes(header)
      if (size < HEADER_BYTES || this.#position + size > end) return
      const next = lastOffset(header) + 1
      if (next > limit) return
      if (visit !== undefined) {
        const bytes = allocate(size)
        file.read(bytes, this.#position)
        visit({ bytes, base: baseOffset(header), next })
      }
      this.#position += size
      this.next = next
    }
  }
}
