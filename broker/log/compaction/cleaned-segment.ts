// Writes the segment that compaction or a repair puts in place of others.

import { assert } from '../../../src/base/assert.ts'
import { DiskError, type Disk } from '../../../src/ports.ts'
import {
  CLEANED_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  TIME_INDEX_SUFFIX
} from '../../../src/storage/file-names.ts'
import { FilePool } from '../segment/file-pool.ts'
import { Segment } from '../segment/segment.ts'

/** Batches are written together: a write costs a few microseconds, however small. */
const BUFFER_BYTES = 256 * 1024
/** One sync of the whole segment would hold up those of the other logs. */
const SYNC_BYTES = 16 * 1024 * 1024

export interface CleanedSegmentPlace {
  readonly dir: string
  /** Base offsets of the segments in whose place it comes. */
  readonly segments: readonly number[]
  /** Base offset of the segment after them. */
  readonly endOffset: number
  readonly indexIntervalBytes: number
  /** Space that it must leave on the volume. */
  readonly minFreeBytes: number
}

export class CleanedSegment {
  readonly #disk: Disk
  readonly #place: CleanedSegmentPlace
  readonly #segment: Segment
  readonly #buffer = new Uint8Array(BUFFER_BYTES)
  #buffered = 0
  /** Counts since the last call of `write`, and since the last sync. */
  #written = 0
  #unsynced = 0

  private constructor(disk: Disk, place: CleanedSegmentPlace) {
    this.#disk = disk
    this.#place = place
    this.#segment = Segment.createNow({
      files: new FilePool(disk),
      dir: place.dir,
      baseOffset: place.segments[0]!,
      suffix: CLEANED_SUFFIX,
      indexIntervalBytes: place.indexIntervalBytes,
      preallocates: false
    })
  }

  /** Rejects with DiskError, ENOSPC when the volume has too little space. */
  static async create(disk: Disk, place: CleanedSegmentPlace): Promise<CleanedSegment> {
    // A crash or a failed removal may have left files of these names.
    await removeFiles(disk, place)
    await checkSpace(disk, place)
    return new CleanedSegment(disk, place)
  }

  /** Adds whole batches. Their bytes are copied. Throws DiskError. */
  add(batch: Uint8Array): void {
    if (this.#buffered + batch.length > BUFFER_BYTES) this.#flush()
    if (batch.length > BUFFER_BYTES) {
      this.#append(batch)
      return
    }
    this.#buffer.set(batch, this.#buffered)
    this.#buffered += batch.length
  }

  #flush(): void {
    this.#append(this.#buffer.subarray(0, this.#buffered))
    this.#buffered = 0
  }

  #append(batches: Uint8Array): void {
    this.#segment.appendAll(batches)
    this.#written += batches.length
    this.#unsynced += batches.length
  }

  /** Call it now and then. Resolves with the bytes written since the last call. Rejects as `create` does. */
  async write(): Promise<number> {
    if (this.#unsynced >= SYNC_BYTES) {
      this.#unsynced = 0
      await this.#segment.sync()
      await checkSpace(this.#disk, this.#place)
    }
    const written = this.#written
    this.#written = 0
    return written
  }

  /** Makes the files durable and closes them. */
  async finish(): Promise<void> {
    this.#flush()
    assert(
      this.#segment.nextOffset === this.#place.endOffset,
      () => `the cleaned segment ends at ${this.#segment.nextOffset}, the next one begins at ${this.#place.endOffset}`
    )
    await this.#segment.seal()
    await this.#segment.close()
  }

  /** Closes and removes the files. */
  async remove(): Promise<void> {
    await this.#segment.close()
    await removeFiles(this.#disk, this.#place)
  }
}

async function removeFiles(disk: Disk, { dir, segments }: CleanedSegmentPlace): Promise<void> {
  for (const suffix of [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX] as const) {
    await disk.remove(`${dir}/${offsetFileName(segments[0]!, suffix)}${CLEANED_SUFFIX}`)
  }
}

async function checkSpace(disk: Disk, { dir, minFreeBytes }: CleanedSegmentPlace): Promise<void> {
  const { usableBytes } = await disk.space(dir)
  if (usableBytes >= minFreeBytes) return
  throw new DiskError(
    'ENOSPC',
    dir,
    `the volume of ${dir} has ${usableBytes} bytes free, compaction leaves ${minFreeBytes} (log.min.free.bytes)`
  )
}
