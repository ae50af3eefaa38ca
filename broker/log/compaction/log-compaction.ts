// The compaction of one partition log: which part of it is compacted, and the passes that go on from there. The work on
// files is done by a `SegmentCleaning`, while appends, reads, flushes and retention go on. A truncation aborts a pass.

import type { Clock, Logger } from '../../../src/ports.ts'
import { CLEANED_SUFFIX } from '../../../src/storage/file-names.ts'
import type { LogOffsets } from '../directory/checkpoints.ts'
import { cleanableRange, groupSegments, type CleanableRange } from './cleanable.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { LogConfig } from '../log-config.ts'
import { removeOldSnapshots } from '../producer/producer-snapshots.ts'
import type { ProducerState } from '../producer/producer-state.ts'
import type { SegmentCleaning } from './segment-cleaner.ts'
import type { SegmentList, SegmentListDependencies } from '../segment/segment-list.ts'
import { Segment } from '../segment/segment.ts'

export interface LogCompactionDependencies extends SegmentListDependencies {
  readonly topic: string
  readonly partition: number
  readonly clock: Clock
  readonly logger: Logger
  readonly files: FilePool
  /** The offsets, segments or configuration of the log have changed. */
  onChange(): void
  /** Makes the offsets durable that `onChange` has announced. Rejects with DiskError. */
  saveCheckpoints(): Promise<void>
}

/** What compaction sees of the log. */
interface CompactedLog {
  config(): LogConfig
  /** What lies behind it may still be truncated, or be lost in a crash. */
  stableEnd(): number
  /** No read may return a cached batch before `offset` any more. */
  evictBefore(offset: number): void
  /** Runs `act` between flushes, truncations and retention; not at all when the log is closed or offline. */
  runExclusive(act: () => Promise<void>): Promise<void>
}

export interface PassLimits {
  readonly mapBytesMax: number
  readonly ioBytesPerSecond: number
  readonly minFreeBytes: number
}

export interface CompactionProgress {
  /** Before it only the last record of each key is left. */
  readonly compactedOffset: number
  /** Size of what the next pass will compact. */
  readonly dirtyBytes: number
  readonly running: boolean
  /** Why the last pass failed; empty when it did not. */
  readonly failure: string
}

export interface PassResult {
  readonly firstOffset: number
  /** Everything before it is compacted now. */
  readonly endOffset: number
  /** Size of the segments before `endOffset`. */
  readonly bytesBefore: number
  readonly bytesAfter: number
}

/** When each segment was first looked at, monotonic ms. */
const firstSeenMs = new WeakMap<Segment, number>()

function noLimit(): number {
  return Infinity
}

export class LogCompaction {
  readonly #deps: LogCompactionDependencies
  readonly #log: CompactedLog
  readonly #segments: SegmentList
  readonly #producers: ProducerState
  #cleanedOffset: number
  #purgedOffset: number
  #pass: AbortController | undefined
  #failure = ''
  /** The offset from which a follower may still need tombstones and markers. The partition sets this. */
  purgeLimit: () => number = noLimit

  constructor(
    deps: LogCompactionDependencies,
    log: CompactedLog,
    segments: SegmentList,
    producers: ProducerState,
    offsets: Pick<LogOffsets, 'cleanedOffset' | 'purgedOffset'>
  ) {
    this.#deps = deps
    this.#log = log
    this.#segments = segments
    this.#producers = producers
    this.#cleanedOffset = offsets.cleanedOffset
    this.#purgedOffset = offsets.purgedOffset
    this.configChanged()
  }

  /** Everything before it is compacted; -1 as long as the topic never was. */
  get cleanedOffset(): number {
    return this.#cleanedOffset
  }
  /**
   * Tombstones and markers before it may have been purged, here or on the replica that this log was copied from; -1 as
   * long as the topic was never compacted. A replica whose log ends earlier cannot continue from this one.
   */
  get purgedOffset(): number {
    return this.#purgedOffset
  }
  /** True while a pass is under way. */
  get isRunning(): boolean {
    return this.#pass !== undefined
  }

  /** False when no pass can become due unless the log changes. */
  get hasWork(): boolean {
    const { compaction } = this.#log.config()
    if (compaction === undefined) return this.isRunning
    const { active, all } = this.#segments
    return (
      this.isRunning ||
      (all.length > 1 && this.#cleanedOffset < active.baseOffset) ||
      (active.sizeBytes > 0 && compaction.maxLagMs < Number.MAX_SAFE_INTEGER)
    )
  }

  /** Undefined when the topic is not compacted. */
  get progress(): CompactionProgress | undefined {
    const { range } = this
    return range === undefined
      ? undefined
      : {
          compactedOffset: range.firstOffset,
          dirtyBytes: range.dirtyBytes,
          running: this.isRunning,
          failure: this.#failure
        }
  }

  /** What the next pass would work on; undefined when the topic is not compacted. */
  get range(): CleanableRange | undefined {
    const { compaction } = this.#log.config()
    if (compaction === undefined) return undefined
    const sealed = this.#segments.all.slice(0, -1).map((segment) => ({
      baseOffset: segment.baseOffset,
      sizeBytes: segment.sizeBytes,
      oldestAgeMs: this.#ageOf(segment, segment.firstTimestamp ?? segment.newestMs),
      newestAgeMs: this.#ageOf(segment, segment.newestMs)
    }))
    return cleanableRange(
      sealed,
      {
        activeBase: this.#segments.active.baseOffset,
        cleanedOffset: this.#cleanedOffset,
        stableEnd: this.#log.stableEnd()
      },
      compaction
    )
  }

  /** True when the active segment has a record that should have been compacted. */
  get isActiveOverdue(): boolean {
    const { compaction } = this.#log.config()
    const { active } = this.#segments
    return (
      compaction !== undefined &&
      active.sizeBytes > 0 &&
      this.#ageOf(active, active.firstTimestamp ?? active.newestMs) > compaction.maxLagMs
    )
  }

  /** Clocks of producers and of this machine may be wrong: a segment is at least as old as the time it was seen. */
  #ageOf(segment: Segment, timestamp: number): number {
    const nowMs = this.#deps.clock.monotonicMs()
    const seenMs = firstSeenMs.get(segment) ?? nowMs
    firstSeenMs.set(segment, seenMs)
    return Math.max(timestamp < 0 ? 0 : this.#deps.clock.wallMs() - timestamp, nowMs - seenMs)
  }

  /** The log has another configuration. */
  configChanged(): void {
    if (this.#log.config().compaction === undefined) return this.abort()
    // Its leader may be compacted, which leaves gaps in this log, too.
    this.#cleanedOffset = Math.max(this.#cleanedOffset, 0)
    this.#purgedOffset = Math.max(this.#purgedOffset, 0)
  }

  /** Sets `purgedOffset` in this turn. It is durable when the call resolves. Rejects with DiskError. */
  savePurgedOffset(offset: number): Promise<void> {
    this.#purgedOffset = offset
    this.#deps.onChange()
    return this.#deps.saveCheckpoints()
  }

  /**
   * Makes the next pass compact the records from `offset` on again. Call it before a repair copies them from a replica
   * that may still have older values: their tombstones would be purged without them. Rejects with DiskError.
   */
  async markDirtyFrom(offset: number): Promise<void> {
    if (offset >= this.#cleanedOffset) return
    this.truncatedTo(offset)
    this.#deps.onChange()
    await this.#deps.saveCheckpoints()
  }

  /** For a new leader. After an unclean election its log may end before the offset that it took over from another. */
  capPurgedOffset(logEndOffset: number): void {
    this.#purgedOffset = Math.min(this.#purgedOffset, logEndOffset)
  }

  /** Ends the pass under way; `run` resolves soon. */
  abort(): void {
    this.#pass?.abort()
  }

  /** The log now ends at `offset`. Call it before anything else is appended. */
  truncatedTo(offset: number): void {
    this.abort()
    this.#cleanedOffset = Math.min(this.#cleanedOffset, offset)
  }

  /**
   * Compacts the cleanable range, or as much of it as the keys fit into memory. Resolves with undefined when the pass
   * was aborted, or had nothing to do. Rejects with DiskError when it failed: the log is then as before, or partly
   * compacted.
   */
  async run(cleaning: SegmentCleaning, limits: PassLimits): Promise<PassResult | undefined> {
    const { range } = this
    if (range === undefined || range.dirtyBytes === 0 || this.isRunning) return undefined
    const pass = new AbortController()
    this.#pass = pass
    try {
      const result = await this.#run(range, cleaning, limits, pass.signal)
      this.#failure = ''
      return result
    } catch (error) {
      if (pass.signal.aborted) return undefined
      this.#failure = error instanceof Error ? error.message : String(error)
      throw error
    } finally {
      this.#pass = undefined
    }
  }

  async #run(
    range: CleanableRange,
    cleaning: SegmentCleaning,
    limits: PassLimits,
    signal: AbortSignal
  ): Promise<PassResult> {
    const { dir } = this.#deps
    const { firstOffset } = range
    const sealed = this.#segments.all.filter(({ baseOffset }) => baseOffset < range.endOffset)
    const endOffset = await cleaning.readKeys(
      {
        dir,
        firstOffset,
        endOffset: range.endOffset,
        ...limits,
        aborted: this.#producers.aborted.within(firstOffset, range.endOffset),
        segments: sealed.filter(({ nextOffset }) => nextOffset > firstOffset).map(({ baseOffset }) => baseOffset)
      },
      signal
    )
    const before = sealed.filter(({ baseOffset }) => baseOffset < endOffset)
    let bytesAfter = 0
    for (const group of groupSegments(before, this.#log.config())) {
      bytesAfter += await this.#rewrite(group, cleaning, limits, signal)
    }
    await this.#log.runExclusive(async () => {
      signal.throwIfAborted()
      this.#cleanedOffset = endOffset
      this.#deps.onChange()
      // Retention, which removes the others, may never remove a segment of this log.
      await removeOldSnapshots(this.#deps, endOffset)
    })
    signal.throwIfAborted()
    const bytesBefore = before.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    return { firstOffset, endOffset, bytesBefore, bytesAfter }
  }

  /** Resolves with the size of the segment that takes the place of the group. */
  async #rewrite(
    group: readonly Segment[],
    cleaning: SegmentCleaning,
    limits: PassLimits,
    signal: AbortSignal
  ): Promise<number> {
    const { clock, dir } = this.#deps
    const { compaction, indexIntervalBytes } = this.#log.config()
    const endOffset = group.at(-1)!.nextOffset
    const { aborted, lastOffsets, markerEpochs } = this.#producers
    const { abortMarkers, purgedOffset } = await cleaning.rewrite(
      {
        dir,
        segments: group.map((segment) => segment.baseOffset),
        endOffset,
        indexIntervalBytes,
        ...limits,
        aborted: aborted.within(0, endOffset),
        producerEnds: lastOffsets.filter((offset) => offset < endOffset),
        markerEpochs,
        purgeLimit: this.purgeLimit(),
        deleteRetentionMs: compaction?.deleteRetentionMs ?? 0,
        nowMs: clock.wallMs()
      },
      signal
    )
    // A follower that needs what was purged may have subscribed meanwhile. Later ones see the new offset.
    if (purgedOffset > this.purgeLimit()) this.abort()
    if (purgedOffset > 0 && !signal.aborted) await this.savePurgedOffset(Math.max(this.#purgedOffset, purgedOffset))
    const sizeBytes = await this.replace(
      group,
      () => !signal.aborted,
      () => aborted.compacted(this.#deps, group[0]!.baseOffset, endOffset, abortMarkers)
    )
    // Retention took only part of the group. The rest is not compacted, so the pass must not count it as such.
    if (this.#segments.all.includes(group.at(-1)!)) this.abort()
    signal.throwIfAborted()
    return sizeBytes
  }

  /** Runs `act` in the place of a pass, since both write files of the same names. Does nothing during a pass. */
  async insteadOfPass(act: () => Promise<void>): Promise<void> {
    if (this.isRunning) return this.abort()
    this.#pass = new AbortController()
    try {
      await act()
    } finally {
      this.#pass = undefined
    }
  }

  /** Puts a `CleanedSegment` in the place of the group if it `isWanted`, else removes it. Resolves with its size. */
  async replace(group: readonly Segment[], isWanted: () => boolean, onReplaced?: () => Promise<void>): Promise<number> {
    const { dir, files } = this.#deps
    const { fileDeleteDelayMs, indexIntervalBytes } = this.#log.config()
    const cleaned = await Segment.open({
      files,
      dir,
      baseOffset: group[0]!.baseOffset,
      suffix: CLEANED_SUFFIX,
      indexIntervalBytes,
      preallocates: false
    })
    let isReplaced = false
    await this.#log.runExclusive(async () => {
      // Retention may have removed some of the old segments meanwhile.
      if (!isWanted() || !this.#segments.includes(group)) return
      await cleaned.inheritWriteTime(group, this.#deps.clock.wallMs())
      isReplaced = true
      this.#log.evictBefore(cleaned.nextOffset)
      await this.#segments.replace(group, cleaned, fileDeleteDelayMs)
      await onReplaced?.()
    })
    if (!isReplaced) await cleaned.remove()
    return cleaned.sizeBytes
  }
}
