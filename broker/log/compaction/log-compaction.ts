// Tracks how far one partition log has been compacted and runs its compaction passes. The file I/O is delegated to a
// `SegmentCleaning`. Appends, reads, flushes and retention continue during a pass, but a truncation aborts it.

import { assert } from '../../../src/lib/base/assert.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import { DiskError, type NodeClock, type Logger } from '../../../src/lib/ports.ts'
import { CLEANED_SUFFIX } from '../../../src/lib/storage/file-names.ts'
import type { LogOffsets } from '../../../src/lib/storage/replica-state.ts'
import type { Removal } from '../cleanup/hold.ts'
import { firstHeld, type CleanupPlan } from '../cleanup/plan.ts'
import { cleanableRange, groupSegments, type CleanableRange } from './cleanable.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { LogConfig } from '../log-config.ts'
import { removeOldSnapshots } from '../producer/producer-snapshots.ts'
import type { ProducerState } from '../producer/producer-state.ts'
import type { SegmentCleaning, SourceLog } from './segment-cleaner.ts'
import type { SegmentList, SegmentListDependencies } from '../segment/segment-list.ts'
import { Segment } from '../segment/segment.ts'
import type { EpochJournal } from '../epoch-journal.ts'
import type { DurabilityDependencies } from '../durability.ts'
import { CorruptRangeError } from '../segment/corruption.ts'

export interface LogCompactionDependencies
  extends SegmentListDependencies,
    Pick<DurabilityDependencies, 'saveReplicaState'> {
  readonly topic: string
  readonly partition: number
  readonly clock: NodeClock
  readonly logger: Logger
  readonly files: FilePool
  readonly epochJournal: EpochJournal
  /** Called when the offsets, segments or configuration of the log have changed. */
  onChange(): void
  /** Writes the offsets reported through `onChange` to the checkpoint files. Rejects with DiskError. */
  saveCheckpoints(): Promise<void>
  /** See `LoadDependencies.listsSegments`. */
  listsSegments(): boolean
}

/** See `LogCleanup`. */
export interface CompactionPlanner {
  readonly plan: CleanupPlan
  refresh(cleanup: 'compaction', end: number): Promise<number>
  prepareRemoval(removal: Removal): Promise<boolean>
}

/** The operations that compaction needs from the partition log. */
interface CompactedLog {
  config(): LogConfig
  source(): SourceLog
  cleanup(): CompactionPlanner
  /** Returns the first offset whose record could still be removed by a truncation or lost in a crash. */
  stableEnd(): number
  /** Evicts the batches before `offset` from the tail cache. */
  evictBefore(offset: number): void
  /**
   * Runs `act` under the lock shared by flushes, truncations and retention. Does nothing if the log is closed or
   * offline.
   */
  runExclusive(act: () => Promise<void>): Promise<void>
  /** Saves the leader epochs, which hold back the recovery point until then. Call it within `runExclusive`. */
  saveEpochsIfSpace(): Promise<Error | undefined>
  /** See `LogCore.confirmFiles`. Call it within `runExclusive`. */
  confirmFiles(): Promise<void>
  /** See `Durability.flushSealed`. Call it within `runExclusive`. */
  flushSealed(): Promise<void>
  /** See `Durability.releaseJournal`. Call it within `runExclusive`. */
  releaseJournal(): Promise<void>
}

export interface PassLimits {
  readonly mapBytesMax: number
  readonly ioBytesPerSecond: number
  readonly minFreeBytes: number
}

export interface CompactionProgress {
  /** Before this offset, only the latest record of each key remains. */
  readonly compactedOffset: number
  /** The number of bytes that the next pass will compact. */
  readonly dirtyBytes: number
  readonly running: boolean
  /** The error message of the last pass, or an empty string if that pass did not fail. */
  readonly failure: string
}

export interface PassResult {
  readonly firstOffset: number
  /** All records before this offset are now compacted. */
  readonly endOffset: number
  /** The total size of the segments before `endOffset` when the pass started. */
  readonly bytesBefore: number
  readonly bytesAfter: number
}

/** The shortest pause before a pass that is due only because of aborted transactions. */
const RELIEF_PAUSE_MIN_MS = 60_000

/** The monotonic time at which the age of each segment was first checked. */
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
  /** The monotonic time at which the last pass finished. */
  #lastPassMs = -Infinity
  #cleaning: Promise<void> | undefined
  /** See `LogCleanup.swapInProgress`. */
  swapInProgress: Promise<void> | undefined
  /** Like `swapInProgress`, but it stays set. While it is the same, no further record has been compacted. */
  lastSwap: Promise<void> | undefined
  /**
   * Returns the lowest offset at which a follower may still need tombstones and transaction markers. The `Partition`
   * sets this function.
   */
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

  /** The log has been compacted up to this offset. The value is -1 if compaction was never enabled for the topic. */
  get cleanedOffset(): number {
    return this.#cleanedOffset
  }
  /**
   * Tombstones and transaction markers before this offset may have been purged by compaction. A follower
   * inherits the value when it copies the leader's log. A replica whose log ends before this offset cannot resume
   * replicating from this log. The value is -1 if compaction was never enabled for the topic.
   */
  get purgedOffset(): number {
    return this.#purgedOffset
  }
  /** The records that the tombstones and abort markers before this offset apply to are no longer in the log. */
  get appliedOffset(): number {
    return Math.max(this.#cleanedOffset, this.#purgedOffset, 0)
  }
  get isEnabled(): boolean {
    return this.#log.config().compaction !== undefined
  }
  /** True while a compaction pass is running. */
  get isRunning(): boolean {
    return this.#pass !== undefined
  }

  /** Defined while a pass has files of its own open. It resolves, soon after an abort, once they are closed. */
  get openFiles(): Promise<void> | undefined {
    return this.#cleaning ?? this.swapInProgress
  }

  /** True if a compaction pass is running, or if the records already in the log may need a pass later. */
  get hasWork(): boolean {
    const { compaction, holds = [] } = this.#log.config()
    if (compaction === undefined || firstHeld(holds, 'compaction') === 0) return this.isRunning
    const { active, all } = this.#segments
    return (
      this.isRunning ||
      (all.length > 1 && this.#cleanedOffset < active.baseOffset) ||
      (active.sizeBytes > 0 && (compaction.maxLagMs < Number.MAX_SAFE_INTEGER || !this.#producers.aborted.isEmpty))
    )
  }

  /**
   * True if the log rejects new transactions because of its aborted ones, and a pass may remove some of their markers.
   * Rejected writes would never fill a segment or raise the dirty ratio, so any dirty record then makes a pass due.
   */
  get #needsRelief(): boolean {
    const { compaction } = this.#log.config()
    if (compaction === undefined || this.#producers.aborted.isEmpty) return false
    const pauseMs = Math.max(compaction.deleteRetentionMs, RELIEF_PAUSE_MIN_MS)
    return this.#deps.clock.monotonicMs() - this.#lastPassMs >= pauseMs && this.#producers.aborted.isAtLimit
  }

  /** True if only the lack of a dirty record prevents the pass that would make room for new transactions. */
  get needsWrite(): boolean {
    const { active } = this.#segments
    return active.sizeBytes === 0 && this.#cleanedOffset >= active.baseOffset && this.#needsRelief
  }

  /** The compaction progress, or undefined if the topic is not compacted. */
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

  /** The range that the next pass would compact without holds, or undefined if the topic is not compacted. */
  get range(): CleanableRange | undefined {
    return this.#rangeBefore(Infinity)
  }

  /** The part of `range` before `maxEnd` that no hold covers. */
  releasedRange(maxEnd = Infinity): CleanableRange | undefined {
    // A pass purges tombstones, and stores when the others expire.
    const releasedEnd = this.#deps.clock.agreedMs() === undefined ? 0 : this.#log.cleanup().plan.compactionEnd
    return this.#rangeBefore(Math.min(maxEnd, releasedEnd))
  }

  #rangeBefore(maxEnd: number): CleanableRange | undefined {
    const { compaction } = this.#log.config()
    if (compaction === undefined) return undefined
    const sealed = this.#segments.all.slice(0, -1).map((segment) => ({
      baseOffset: segment.baseOffset,
      sizeBytes: segment.sizeBytes,
      oldestAgeMs: this.#ageOf(segment, segment.firstTimestamp ?? segment.newestMs),
      newestAgeMs: this.#ageOf(segment, segment.newestMs)
    }))
    const range = cleanableRange(
      sealed,
      {
        activeBase: this.#segments.active.baseOffset,
        cleanedOffset: this.#cleanedOffset,
        stableEnd: Math.min(this.#log.stableEnd(), maxEnd)
      },
      compaction
    )
    return range.dirtyBytes > 0 && !range.isDue && this.#needsRelief ? { ...range, isDue: true } : range
  }

  /** True if the active segment contains a record older than max.compaction.lag.ms, or the log needs relief. */
  get isActiveOverdue(): boolean {
    const { compaction } = this.#log.config()
    const { active } = this.#segments
    return (
      compaction !== undefined &&
      active.sizeBytes > 0 &&
      (this.#ageOf(active, active.firstTimestamp ?? active.newestMs) > compaction.maxLagMs || this.#needsRelief)
    )
  }

  /**
   * Returns the greater of two durations: the age of `timestamp`, and the time since this method first saw the segment.
   * The second duration ensures that a wrong clock on a producer or on this machine cannot postpone compaction forever.
   */
  #ageOf(segment: Segment, timestamp: number): number {
    const nowMs = this.#deps.clock.monotonicMs()
    const seenMs = firstSeenMs.get(segment) ?? nowMs
    firstSeenMs.set(segment, seenMs)
    return Math.max(timestamp < 0 ? 0 : this.#deps.clock.wallMs() - timestamp, nowMs - seenMs)
  }

  /** Must be called when the configuration of the log has changed. */
  configChanged(): void {
    if (this.#log.config().compaction === undefined) return this.abort()
    // Mark the log as compacted right away. The leader's log may already be compacted, and replicating it leaves offset
    // gaps in this log too.
    this.#cleanedOffset = Math.max(this.#cleanedOffset, 0)
    this.#purgedOffset = Math.max(this.#purgedOffset, 0)
  }

  /** Adopts the leader's `purgedOffset` for an empty log, and resolves once it is durable. Rejects with DiskError. */
  inheritPurgedOffset(offset: number): Promise<void> {
    return this.#savePurgedOffset(offset)
  }

  /** Sets the purged offset synchronously and resolves once the new value is durable. Rejects with DiskError. */
  #savePurgedOffset(offset: number): Promise<void> {
    this.#purgedOffset = offset
    this.#deps.onChange()
    return this.#deps.saveCheckpoints()
  }

  /**
   * Marks the records from `offset` onward as dirty, so that they are compacted again. Call this before a repair copies
   * those records from another replica. The copy may contain values that this log has already removed. Without another
   * compaction, those values would outlive their tombstones. Rejects with DiskError on an I/O failure.
   */
  async markDirtyFrom(offset: number): Promise<void> {
    if (offset >= this.#cleanedOffset) return
    this.truncatedTo(offset)
    this.#deps.onChange()
    await this.#deps.saveCheckpoints()
  }

  /**
   * Caps `purgedOffset` at the log end offset when this replica becomes the leader. After an unclean election, the log
   * may end before the purged offset inherited from the previous leader.
   */
  capPurgedOffset(logEndOffset: number): void {
    this.#purgedOffset = Math.min(this.#purgedOffset, logEndOffset)
  }

  /** Aborts the running pass, if any. The promise returned by `run` resolves shortly afterwards. */
  abort(): void {
    this.#pass?.abort()
  }

  /** Must be called when the log is truncated to `offset`, before any further append. */
  truncatedTo(offset: number): void {
    this.abort()
    this.#cleanedOffset = Math.min(this.#cleanedOffset, offset)
  }

  /**
   * Compacts the cleanable range, or the part of it whose keys fit in the offset map. Resolves with undefined if the
   * pass was aborted or there was nothing to compact. Rejects with DiskError on failure, leaving the log unchanged or
   * partly compacted. The records from `maxEnd` on are not compacted.
   */
  async run(cleaning: SegmentCleaning, limits: PassLimits, maxEnd = Infinity): Promise<PassResult | undefined> {
    const range = this.releasedRange(maxEnd)
    if (range === undefined || range.dirtyBytes === 0 || this.isRunning) return undefined
    const pass = new AbortController()
    this.#pass = pass
    try {
      const result = await this.#run(range, cleaning, limits, pass.signal)
      this.#failure = ''
      this.#lastPassMs = this.#deps.clock.monotonicMs()
      return result
    } catch (error) {
      if (pass.signal.aborted) return undefined
      this.#failure = isError(error) ? error.message : String(error)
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
    const { firstOffset } = range
    const sealed = this.#segments.all.filter(({ baseOffset }) => baseOffset < range.endOffset)
    const [corrupt] = sealed.flatMap(({ corruptRanges }) => corruptRanges)
    if (corrupt !== undefined) throw new DiskError('EBADMSG', this.#deps.dir, new CorruptRangeError(corrupt).message)
    const reading = cleaning.readKeys(
      {
        ...this.#log.source(),
        firstOffset,
        endOffset: range.endOffset,
        ...limits,
        aborted: this.#producers.aborted.within(firstOffset, range.endOffset),
        segments: sealed.filter(({ nextOffset }) => nextOffset > firstOffset).map(({ baseOffset }) => baseOffset)
      },
      signal
    )
    const endOffset = await this.#track(reading)
    assert(endOffset <= range.endOffset, () => `compaction must stop at offset ${range.endOffset}, not at ${endOffset}`)
    const before = sealed.filter(({ baseOffset }) => baseOffset < endOffset)
    await this.allowReplacement(before)
    let bytesAfter = 0
    for (const group of groupSegments(before, this.#log.config())) {
      bytesAfter += await this.#rewrite(group, endOffset, cleaning, limits, signal)
    }
    await this.#log.runExclusive(async () => {
      signal.throwIfAborted()
      this.#cleanedOffset = endOffset
      this.#deps.onChange()
      // Old producer snapshots are normally deleted by retention, which may never run on a compacted log.
      await removeOldSnapshots(this.#deps, endOffset, this.#segments.all[0]!.baseOffset)
    })
    signal.throwIfAborted()
    const bytesBefore = before.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    return { firstOffset, endOffset, bytesBefore, bytesAfter }
  }

  #track<T>(cleaning: Promise<T>): Promise<T> {
    const forget = () => (this.#cleaning = undefined)
    this.#cleaning = cleaning.then(forget, forget)
    return cleaning
  }

  get #heldPurgeLimit(): number {
    const { holds } = this.#log.cleanup().plan
    return holds.reduce((limit, { purgeLimit = Infinity }) => Math.min(limit, purgeLimit), this.purgeLimit())
  }

  /** Rewrites a group of segments as one segment, and resolves with the size of the new segment. */
  async #rewrite(
    group: readonly Segment[],
    passEnd: number,
    cleaning: SegmentCleaning,
    limits: PassLimits,
    signal: AbortSignal
  ): Promise<number> {
    const { clock } = this.#deps
    const { compaction, indexIntervalBytes } = this.#log.config()
    const endOffset = group.at(-1)!.nextOffset
    const { aborted, evictedRanges, lastOffsets, markerEpochs } = this.#producers
    signal.throwIfAborted()
    const rewriting = cleaning.rewrite(
      {
        ...this.#log.source(),
        segments: group.map((segment) => segment.baseOffset),
        endOffset,
        indexIntervalBytes,
        ...limits,
        aborted: aborted.within(0, endOffset),
        producerEnds: lastOffsets.filter((offset) => offset < endOffset),
        evictedRanges: [...evictedRanges],
        markerEpochs,
        purgeLimit: this.#heldPurgeLimit,
        deleteRetentionMs: compaction?.deleteRetentionMs ?? 0,
        nowMs: clock.wallMs()
      },
      signal
    )
    const { abortMarkers, purgedOffset, removed, removedCommitted, unreadableOffset } = await this.#track(rewriting)
    if (unreadableOffset !== undefined) {
      const { logger, partition, topic } = this.#deps
      logger.warn('compaction keeps an unreadable batch and all later tombstones', {
        topic,
        partition,
        offset: unreadableOffset
      })
    }
    assert(purgedOffset <= endOffset, () => `compaction must not purge beyond offset ${endOffset}: ${purgedOffset}`)
    const cleanup = this.#log.cleanup()
    const neededEnd = Math.max(passEnd, endOffset)
    // The planned end can also fall without a hold, because a rewritten segment may count as new.
    const isHeld = () => firstHeld(cleanup.plan.holds, 'compaction') < neededEnd
    // A source holds everything once its knowledge is outdated, so a long pass would otherwise never finish.
    if (isHeld() && !signal.aborted) await cleanup.refresh('compaction', neededEnd)
    if (removed.length > 0 && !signal.aborted) {
      const removal: Removal = { by: 'compaction', ranges: removed, committedRanges: removedCommitted }
      if (isHeld() || !(await cleanup.prepareRemoval(removal))) this.abort()
    }
    // A follower may have subscribed during the rewrite. Abort if that follower still needs the purged records. A
    // follower that subscribes later sees the new `purgedOffset`.
    if (purgedOffset > this.#heldPurgeLimit || isHeld()) this.abort()
    if (purgedOffset > 0 && !signal.aborted) await this.#savePurgedOffset(Math.max(this.#purgedOffset, purgedOffset))
    const { generation } = aborted
    const swap = this.replace(
      group,
      () => !signal.aborted && !isHeld(),
      () => aborted.compacted(this.#deps, group[0]!.baseOffset, endOffset, abortMarkers)
    )
    this.lastSwap = this.swapInProgress = swap.then(noop, noop)
    const sizeBytes = await swap.finally(() => (this.swapInProgress = undefined))
    if (aborted.generation !== generation) {
      // Until the state has the new checksum, recovery would rebuild the transaction indexes.
      this.#deps.onChange()
      await this.#deps.saveReplicaState()
    }
    // If the last source segment is still in the log, the replacement did not happen, for example because retention
    // deleted some of the source segments. Abort so that the remaining segments are not recorded as compacted.
    if (this.#segments.all.includes(group.at(-1)!)) this.abort()
    signal.throwIfAborted()
    return sizeBytes
  }

  /**
   * Runs `act` and prevents compaction passes in the meantime, because `act` and a pass would write to the same files.
   * If a pass is already running, aborts the pass and does not run `act`.
   */
  async runInsteadOfPass(act: () => Promise<void>): Promise<void> {
    if (this.isRunning) return this.abort()
    this.#pass = new AbortController()
    try {
      if (this.#segments.isUnconfirmed) await this.#log.runExclusive(() => this.#log.confirmFiles())
      await act()
    } finally {
      this.#pass = undefined
    }
  }

  /**
   * Must resolve before `replace`, so that recovery no longer expects the current files. It also moves the stored
   * recovery point and producer snapshot past `segments`, which must be flushed. An interrupted replacement loses the
   * gap index, and an unlisted gap after the recovery point would count as a torn write. Rejects with DiskError.
   */
  async allowReplacement(segments: readonly Segment[]): Promise<void> {
    let outOfSpace: Error | undefined
    await this.#log.runExclusive(async () => {
      await this.#log.confirmFiles()
      outOfSpace = await this.#log.saveEpochsIfSpace()
    })
    if (outOfSpace !== undefined) throw outOfSpace
    for (const segment of segments) segment.mayBeReplaced = true
    this.#deps.onChange()
    await this.#deps.saveReplicaState()
  }

  /**
   * Replaces `group` with the files written by a `CleanedSegment`, or deletes those files if `isStillValid` returns
   * false. Resolves with the size of the cleaned segment.
   */
  async replace(
    group: readonly Segment[],
    isStillValid: () => boolean,
    onReplaced?: () => Promise<void>
  ): Promise<number> {
    const { dir, files } = this.#deps
    const { fileDeleteDelayMs, indexIntervalBytes } = this.#log.config()
    const cleaned = await Segment.open({
      files,
      dir,
      baseOffset: group[0]!.baseOffset,
      suffix: CLEANED_SUFFIX,
      indexIntervalBytes,
      protection: this.#deps.epochJournal,
      preallocates: false
    })
    if (cleaned.needsRecovery !== undefined) {
      await cleaned.remove()
      throw new DiskError('EBADMSG', dir, `the rewritten segment is invalid: ${cleaned.needsRecovery}`)
    }
    await this.#announceReplacement(group[0]!, cleaned)
    let isReplaced = false
    await this.#log.runExclusive(async () => {
      await this.#log.flushSealed()
      await this.#log.releaseJournal()
      // Retention may have deleted some of the old segments in the meantime.
      if (!isStillValid() || !this.#segments.includes(group)) return
      await cleaned.inheritWriteTime(group, this.#deps.clock.wallMs())
      // A hold may have appeared while the write time was set.
      if (!isStillValid()) return
      isReplaced = true
      this.#log.evictBefore(cleaned.nextOffset)
      await this.#segments.replace(group, cleaned, fileDeleteDelayMs)
      cleaned.replacement = undefined
      await onReplaced?.()
      this.#deps.onChange()
    })
    if (!isReplaced) await this.#cancelReplacement(group[0]!, cleaned)
    return cleaned.sizeBytes
  }

  /** Recovery applies only the .swap file that the layout announces, because any other may be an old one. */
  async #announceReplacement(first: Segment, cleaned: Segment): Promise<void> {
    first.replacement = cleaned.replacement = { endOffset: cleaned.nextOffset, sizeBytes: cleaned.sizeBytes }
    if (!this.#deps.listsSegments()) return
    this.#deps.onChange()
    try {
      await this.#deps.saveReplicaState()
    } catch (error) {
      await this.#cancelReplacement(first, cleaned)
      throw error
    }
  }

  #cancelReplacement(first: Segment, cleaned: Segment): Promise<void> {
    first.replacement = undefined
    return cleaned.remove()
  }
}
