// The segments of a partition log, ordered by offset. The last segment is active and receives appends; the others are
// sealed. Removed segments stay open for a while so that in-flight reads can finish.
//
// Modifications other than `roll` must not run concurrently. Every modification except `replace` updates the list in
// memory before it changes the files.

import { assert } from '../../../src/lib/base/assert.ts'
import { DiskError, type Disk, type Logger, type Timers } from '../../../src/lib/ports.ts'
import { LOG_SUFFIX, parseOffsetFileName, replacementFileName } from '../../../src/lib/storage/file-names.ts'
import { STALE } from './pooled-file.ts'
import { RetiredSegments } from './retired-segments.ts'
import type { Segment } from './segment.ts'

export interface SegmentListDependencies {
  readonly dir: string
  readonly disk: Disk
  readonly timers: Timers
  readonly logger: Logger
}

export class SegmentList {
  readonly #deps: SegmentListDependencies
  readonly #segments: Segment[]
  #retired: RetiredSegments | undefined
  #isUnconfirmed: boolean

  /**
   * `segments` must not be empty. `isUnconfirmed` is true if the segments were loaded from a summary and their files
   * have not been checked yet.
   */
  constructor(deps: SegmentListDependencies, segments: readonly Segment[], isUnconfirmed = false) {
    this.#deps = deps
    this.#segments = [...segments]
    this.#isUnconfirmed = isUnconfirmed
  }

  get all(): readonly Segment[] {
    return this.#segments
  }
  get active(): Segment {
    return this.#segments[this.#segments.length - 1]!
  }
  get sizeBytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.sizeBytes, 0)
  }
  get isEmpty(): boolean {
    return this.#segments.length === 1 && this.active.sizeBytes === 0
  }
  get isUnconfirmed(): boolean {
    return this.#isUnconfirmed
  }
  get hasRetired(): boolean {
    return this.#retired?.isEmpty === false
  }

  /**
   * Returns the segment that contains `offset`. If the offset is in a gap, returns the segment that contains the first
   * batch after the gap.
   */
  find(offset: number): Segment {
    let low = 0
    let high = this.#segments.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (this.#segments[middle]!.baseOffset <= offset) low = middle
      else high = middle - 1
    }
    while (low + 1 < this.#segments.length && this.#segments[low]!.nextOffset <= offset) low++
    return this.#segments[low]!
  }

  /** Estimates the size of the batches from `offset` onward without I/O, assuming equal records within a segment. */
  estimateBytesFrom(offset: number): number {
    let bytes = 0
    for (const { baseOffset, nextOffset, sizeBytes } of this.#segments) {
      if (offset >= nextOffset) continue
      bytes +=
        offset <= baseOffset ? sizeBytes : Math.ceil((sizeBytes * (nextOffset - offset)) / (nextOffset - baseOffset))
    }
    return bytes
  }

  /** Makes the empty segment `next` the active one. */
  roll(next: Segment): void {
    this.#segments.push(next)
  }

  /** Returns the log end offset that a truncation to `offset` would produce. Throws DiskError. */
  endBefore(offset: number): number {
    return this.#segments.findLast(({ baseOffset }) => baseOffset <= offset)!.endBefore(offset)
  }

  /** See `Segment.prepareTruncation`. */
  prepareTruncation(offset: number): Promise<void> | undefined {
    return this.#segments.findLast(({ baseOffset }) => baseOffset <= offset)?.prepareTruncation(offset)
  }

  /** Truncates the log to `end`, an offset returned by `endBefore`. The change is not synced. */
  async truncateTo(end: number): Promise<void> {
    assert(end >= this.#segments[0]!.baseOffset, 'a truncation must keep the first segment')
    const dropped = this.#segments.splice(this.#segments.findLastIndex(({ baseOffset }) => baseOffset <= end) + 1)
    // Delete the last segment first, so that a crash leaves a prefix of the log.
    for (const segment of dropped.toReversed()) await segment.remove()
    await this.active.truncateTo(end)
  }

  /** Replaces all segments with the empty segment `first`. The change is not synced. */
  async restart(first: Segment): Promise<void> {
    assert(first.sizeBytes === 0, 'a log must restart with an empty segment')
    for (const segment of this.#segments.splice(0, Infinity, first)) if (segment !== first) await segment.remove()
  }

  /** Removes the first `count` segments, which must exclude the active one. Files are deleted after `deleteDelayMs`. */
  async retire(count: number, deleteDelayMs: number): Promise<void> {
    assert(count < this.#segments.length, 'the active segment must not be removed')
    await this.#retire(this.#segments.splice(0, count), deleteDelayMs)
  }

  #retire(segments: readonly Segment[], deleteDelayMs: number): Promise<void> {
    this.#retired ??= new RetiredSegments(this.#deps)
    return this.#retired.retire(segments, deleteDelayMs)
  }

  /** Returns true if the segments in `sealed` appear consecutively in this list and none of them is active. */
  includes(sealed: readonly Segment[]): boolean {
    const first = this.#segments.indexOf(sealed[0]!)
    return (
      first >= 0 &&
      first + sealed.length < this.#segments.length &&
      sealed.every((segment, index) => this.#segments[first + index] === segment)
    )
  }

  /**
   * Atomically replaces the segments `old` with `cleaned`, and takes ownership of `cleaned`. After a crash, the log
   * contains either all of the old segments or the new segment (see segment-replacement.ts).
   *
   * `includes(old)` must be true. The files of `cleaned` must be durable and have the suffix `.cleaned`. The new
   * segment must span the same offsets as `old`, because recovery treats a gap between segments as corruption. Rejects
   * with DiskError, after which the log must be recovered.
   */
  async replace(old: readonly Segment[], cleaned: Segment, deleteDelayMs: number): Promise<void> {
    const { disk, dir } = this.#deps
    const end = old.at(-1)!.nextOffset
    assert(
      this.includes(old) && cleaned.baseOffset === old[0]!.baseOffset && cleaned.nextOffset === end,
      () => `the new segment must span the offsets from ${old[0]!.baseOffset} to ${end}`
    )
    assert(
      old.every(({ mayBeReplaced }) => mayBeReplaced) && old[0]!.replacement?.endOffset === end,
      'the layout must announce a replacement before it is committed'
    )
    try {
      await cleaned.renameLog(replacementFileName(cleaned.baseOffset, end))
      // Once the rename is durable, recovery will finish the replacement after a crash.
      await disk.syncDir(dir)
    } catch (error) {
      await cleaned.close()
      throw error
    }
    this.#segments.splice(this.#segments.indexOf(old[0]!), old.length, cleaned)
    await this.#retire(old, deleteDelayMs)
    await cleaned.renameToFinalNames()
    await disk.syncDir(dir)
  }

  /**
   * Verifies that the segment files still exist. Rejects with DiskError, whose code is ENOENT if the directory was
   * deleted, or `STALE` if the files have changed. `sweep` removes the unexpected files of an unconfirmed log.
   */
  async checkFiles(sweep?: (names: readonly string[]) => Promise<void>): Promise<void> {
    const { dir, disk } = this.#deps
    const paths = this.#segments.map((segment) => segment.files()[0]!)
    const names = new Set(await disk.list(dir))
    if (this.#isUnconfirmed) {
      for (const segment of [...this.#segments]) await segment.confirmFiles()
      if (sweep === undefined) this.#rejectUnknownSegments(names)
      else await sweep([...names])
      this.#isUnconfirmed = false
    }
    const missing = paths.find((path) => !names.has(path.slice(dir.length + 1)))
    if (missing !== undefined) throw new DiskError(STALE, missing, `${missing} was deleted while the log was in use`)
  }

  #rejectUnknownSegments(names: ReadonlySet<string>): void {
    const bases = new Set(this.#segments.map(({ baseOffset }) => baseOffset))
    for (const name of names) {
      const file = parseOffsetFileName(name)
      if (file?.suffix !== LOG_SUFFIX || bases.has(file.offset)) continue
      throw new DiskError(
        STALE,
        this.#deps.dir,
        `found ${this.#deps.dir}/${name}, which did not exist at the last shutdown`
      )
    }
  }

  /** Deletes the files of retired segments immediately. */
  async removeRetired(): Promise<void> {
    await this.#retired?.removeNow()
  }

  /** Closes all files without syncing them. */
  async close(): Promise<void> {
    await this.#retired?.close()
    for (const segment of this.#segments) {
      try {
        await segment.close()
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
      }
    }
  }
}
