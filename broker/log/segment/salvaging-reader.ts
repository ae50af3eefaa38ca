// Reads a .log file around its unreadable sectors. Such a sector is returned as filler bytes, which fail the validation
// of its batches. A read error thus becomes a corrupt range, exactly like a checksum mismatch.

import { DiskError, type DiskFile } from '../../../src/lib/ports.ts'
import { uninterrupted } from './cold-reads.ts'
import type { PooledFile } from './pooled-file.ts'

const SECTOR_BYTES = 512
const SECTOR_RETRIES = 2
/** Zeros would look like preallocated space, and 0xff like a batch without a leader epoch. */
const FILLER = 0x55

export type ReadableFile = Pick<DiskFile, 'size' | 'read' | 'readNow'>

export class SalvagingReader implements ReadableFile {
  readonly #file: PooledFile
  /** The position after the last sector that could not be read, or 0 if all reads have succeeded. */
  unreadableEnd = 0

  constructor(file: PooledFile) {
    this.#file = file
  }

  size(): number {
    return this.#file.size()
  }

  async read(into: Uint8Array, position: number, retries = SECTOR_RETRIES): Promise<number> {
    try {
      return await this.#file.read(into, position)
    } catch (error) {
      const half = this.#split(error, into, position)
      if (half === 0) return retries === 0 ? this.#fill(into, position) : this.read(into, position, retries - 1)
      const got = await this.read(into.subarray(0, half), position)
      return got < half ? got : got + (await this.read(into.subarray(half), position + half))
    }
  }

  readNow(into: Uint8Array, position: number, isRetry = false): number {
    try {
      return this.#file.readNow(into, position)
    } catch (error) {
      const half = this.#split(error, into, position)
      // An unreadable page is never cached, and each repetition of the lookup would repeat the failed reads.
      return uninterrupted(() => {
        if (half === 0) return isRetry ? this.#fill(into, position) : this.readNow(into, position, true)
        const got = this.readNow(into.subarray(0, half), position)
        return got < half ? got : got + this.readNow(into.subarray(half), position + half)
      })
    }
  }

  /** Returns the length of the first half of a failed read, or 0 for a single sector. Rethrows any other error. */
  #split(error: unknown, { length }: Uint8Array, position: number): number {
    if (!(error instanceof DiskError) || error.code !== 'EIO') throw error
    // A read may first have to open the file or write its buffer. If that is what failed, it throws again here.
    this.#file.confirm()
    this.#file.writeOut()
    const first = Math.floor(position / SECTOR_BYTES)
    const last = Math.floor((position + length - 1) / SECTOR_BYTES)
    return last <= first ? 0 : Math.ceil((first + last) / 2) * SECTOR_BYTES - position
  }

  #fill(into: Uint8Array, position: number): number {
    const length = Math.max(Math.min(into.length, this.size() - position), 0)
    into.fill(FILLER, 0, length)
    if (length > 0) this.unreadableEnd = Math.max(this.unreadableEnd, position + length)
    return length
  }
}
