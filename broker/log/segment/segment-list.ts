// The segments of a partition log, ordered by offset: the last one is active and takes the appends, the others are
// sealed. Segments that leave the list stay open for a while, so that reads under way finish.
//
// Apart from `roll`, changes must not overlap. The list changes before the files do, except in `replace`.

import { assert } from '../../../src/base/assert.ts'
import { DiskError, type Disk, type Logger, type Timers } from '../../../src/ports.ts'
import { LOG_SUFFIX, parseOffsetFileName, replacementFileName } from '../../../src/storage/file-names.ts'
import { STALE } from './file-pool.ts'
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

  /** `segments`: at least one. `isUnconfirmed`: they come from a summary, and nobody has looked at their files. */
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
  get hasRetired(): boolean {
    return this.#retired?.isEmpty === false
  }

  /** The segment with the batch that contains `offset`, or with the first batch after it. */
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

  /** Makes the empty segment `next` the active one. */
  roll(next: Segment): void {
    this.#segments.push(next)
  }

  /** Where the log would end after `truncateTo(offset)`. Throws DiskError. */
  endBefore(offset: number): number {
    return this.#segments.findLast(({ baseOffset }) => baseOffset <= offset)!.endBefore(offset)
  }

  /** Removes everything from `end` on, which `endBefore` returned. Resolves before it is durable. */
  async truncateTo(end: number): Promise<void> {
    const dropped = this.#segments.splice(this.#segments.findLastIndex(({ baseOffset }) => baseOffset <= end) + 1)
    // Last segment first: after a crash the rest is a prefix of the log.
    for (const segment of dropped.toReversed()) await segment.remove()
    await this.active.truncateTo(end)
  }

  /** Removes all other segments and continues with the empty segment `first`. Resolves before it is durable. */
  async restart(first: Segment): Promise<void> {
    for (const segment of this.#segments.splice(0, Infinity, first)) if (segment !== first) await segment.remove()
  }

  /** Retires the first `count` segments, not the active one. Their files are removed after `deleteDelayMs`. */
  async retire(count: number, deleteDelayMs: number): Promise<void> {
    assert(count < this.#segments.length, 'the active segment stays')
    await this.#retire(this.#segments.splice(0, count), deleteDelayMs)
  }

  #retire(segments: readonly Segment[], deleteDelayMs: number): Promise<void> {
    this.#retired ??= new RetiredSegments(this.#deps)
    return this.#retired.retire(segments, deleteDelayMs)
  }

  /** True when `sealed` are segments of this list, one after the other, and the active one is not among them. */
  includes(sealed: readonly Segment[]): boolean {
    const first = this.#segments.indexOf(sealed[0]!)
    return (
      first >= 0 &&
      first + sealed.length < this.#segments.length &&
      sealed.every((segment, index) => this.#segments[first + index] === segment)
    )
  }

  /**
   * Puts `cleaned` in the place of `old`, which `includes` has confirmed. After a crash either all of `old` are there
   * or `cleaned` is (see segment-replacement.ts). Its files are durable and have the suffix `.cleaned`. It begins and
   * ends where `old` do: recovery takes a gap between two segments for damage. The list owns `cleaned` from now on.
   * Rejects with DiskError: the log must then be recovered.
   */
  async replace(old: readonly Segment[], cleaned: Segment, deleteDelayMs: number): Promise<void> {
    const { disk, dir } = this.#deps
    const end = old.at(-1)!.nextOffset
    assert(
      this.includes(old) && cleaned.baseOffset === old[0]!.baseOffset && cleaned.nextOffset === end,
      () => `the new segment has the offsets from ${old[0]!.baseOffset} to ${end}`
    )
    try {
      await cleaned.renameLog(replacementFileName(cleaned.baseOffset, end))
      // From here on a start after a crash finishes the replacement.
      await disk.syncDir(dir)
    } catch (error) {
      await cleaned.close()
      throw error
    }
    this.#segments.splice(this.#segments.indexOf(old[0]!), old.length, cleaned)
    await this.#retire(old, deleteDelayMs)
    await cleaned.takeName()
    await disk.syncDir(dir)
  }

  /**
   * Rejects with DiskError: ENOENT when somebody has deleted the directory or one of the .log files, `STALE` when the
   * files were changed while no process had them.
   */
  async checkFiles(): Promise<void> {
    const { dir, disk } = this.#deps
    const paths = this.#segments.map((segment) => segment.files()[0]!)
    const names = new Set(await disk.list(dir))
    if (this.#isUnconfirmed) this.#confirm(names)
    const gone = paths.find((path) => !names.has(path.slice(dir.length + 1)))
    if (gone !== undefined) throw new DiskError('ENOENT', gone, `${gone} was deleted while the log was in use`)
  }

  #confirm(names: ReadonlySet<string>): void {
    const bases = new Set(this.#segments.map(({ baseOffset }) => baseOffset))
    for (const name of names) {
      const file = parseOffsetFileName(name)
      if (file?.suffix !== LOG_SUFFIX || bases.has(file.offset)) continue
      throw new DiskError(STALE, this.#deps.dir, `${this.#deps.dir}/${name} was not there at the last stop`)
    }
    for (const segment of this.#segments) segment.confirmFiles()
    this.#isUnconfirmed = false
  }

  /** Removes the files of retired segments now. */
  async removeRetired(): Promise<void> {
    await this.#retired?.removeNow()
  }

  /** Closes all files as they are. */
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
