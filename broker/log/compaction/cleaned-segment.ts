// Writes the new segment that replaces existing segments after compaction or a repair.

import { assert } from '../../../src/lib/base/assert.ts'
import { DiskError, type Disk } from '../../../src/lib/ports.ts'
import {
  CLEANED_SUFFIX,
  GAP_INDEX_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  TIME_INDEX_SUFFIX
} from '../../../src/lib/storage/file-names.ts'
import { FilePool } from '../segment/file-pool.ts'
import { Segment } from '../segment/segment.ts'

/** The size of the write buffer. Batches are buffered because even a tiny write costs a few microseconds. */
const BUFFER_BYTES = 256 * 1024
/** The file is synced after this many bytes, because one large fsync at the end would delay other logs' fsyncs. */
const SYNC_BYTES = 16 * 1024 * 1024

export interface CleanedSegmentOptions {
  readonly dir: string
  /** The base offsets of the segments to replace. */
  readonly segments: readonly number[]
  /** The base offset of the first segment after the replaced ones. */
  readonly endOffset: number
  readonly indexIntervalBytes: number
  /** Whether to write a gap index. */
  readonly listsGaps: boolean
  /** Writing fails with ENOSPC if the volume has less free space than this. */
  readonly minFreeBytes: number
}

export class CleanedSegment {
  readonly #disk: Disk
  readonly #options: CleanedSegmentOptions
  readonly #segment: Segment
  readonly #buffer = new Uint8Array(BUFFER_BYTES)
  #buffered = 0
  /** The number of bytes appended to the segment that `write` has not yet reported in its return value. */
  #written = 0
  /** The number of bytes written since the last fsync. */
  #unsynced = 0

  private constructor(disk: Disk, options: CleanedSegmentOptions) {
    this.#disk = disk
    this.#options = options
    this.#segment = Segment.createNow({
      files: new FilePool(disk),
      dir: options.dir,
      baseOffset: options.segments[0]!,
      suffix: CLEANED_SUFFIX,
      hasNoGapIndex: true,
      indexIntervalBytes: options.indexIntervalBytes,
      protection: { isEnabled: options.listsGaps },
      preallocates: false
    })
  }

  /** Creates the segment files. Rejects with DiskError, whose code is ENOSPC if the volume is low on space. */
  static async create(disk: Disk, options: CleanedSegmentOptions): Promise<CleanedSegment> {
    // A crash or a failed deletion may have left files with the same names.
    await removeFiles(disk, options)
    await checkSpace(disk, options)
    return new CleanedSegment(disk, options)
  }

  /** Appends a copy of one or more complete batches. Throws DiskError. */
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

  /**
   * Must be called periodically. Once enough unsynced data has accumulated, this method syncs the file and checks the
   * free space. Resolves with the number of bytes written since the previous call. Rejects with the same errors as
   * `create`.
   */
  async write(): Promise<number> {
    if (this.#unsynced >= SYNC_BYTES) {
      this.#unsynced = 0
      await this.#segment.sync()
      await checkSpace(this.#disk, this.#options)
    }
    const written = this.#written
    this.#written = 0
    return written
  }

  /** Makes the files durable and closes them. */
  async finish(): Promise<void> {
    this.#flush()
    assert(
      this.#segment.nextOffset === this.#options.endOffset,
      () => `the cleaned segment ends at offset ${this.#segment.nextOffset}, expected ${this.#options.endOffset}`
    )
    await this.#segment.seal()
    await this.#segment.close()
  }

  /** Closes and removes the files. */
  async remove(): Promise<void> {
    await this.#segment.close()
    await removeFiles(this.#disk, this.#options)
  }
}

async function removeFiles(disk: Disk, { dir, segments }: CleanedSegmentOptions): Promise<void> {
  for (const suffix of [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX, GAP_INDEX_SUFFIX] as const) {
    await disk.remove(`${dir}/${offsetFileName(segments[0]!, suffix)}${CLEANED_SUFFIX}`)
  }
}

async function checkSpace(disk: Disk, { dir, minFreeBytes }: CleanedSegmentOptions): Promise<void> {
  const { totalBytes, usableBytes } = await disk.space(dir)
  if (totalBytes === 0 || usableBytes >= minFreeBytes) return
  throw new DiskError(
    'ENOSPC',
    dir,
    `the volume of ${dir} has ${usableBytes} bytes free, but compaction ` +
      `requires at least ${minFreeBytes} (log.min.free.bytes)`
  )
}
