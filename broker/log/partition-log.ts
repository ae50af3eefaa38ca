// The log of one partition. Appends are synchronous, and the flusher makes them durable later.
//
//   logStartOffset <= highWatermark <= logEndOffset,  flushedOffset <= logEndOffset
//
// See segment-list.ts for segments, log-reader.ts for reads, durability.ts for fsyncs, log-compaction.ts for
// compaction, log-repair.ts for scrubbing and repair, and log-state.ts for error handling.

import { assert } from '../../src/base/assert.ts'
import { noop, SerialQueue } from '../../src/base/async.ts'
import { err, errFrom, ok, type Result } from '../../src/base/error-code.ts'
import type { Metrics } from '../../src/ports.ts'
import {
  batchBytes,
  lastOffset,
  lastOffsetDelta,
  maxTimestamp,
  offsetWithin,
  partitionLeaderEpoch,
  setBaseOffset,
  setLeaderEpoch,
  setLogAppendTime
} from '../../src/records/batch.ts'
import { encodeAborted } from '../../src/storage/aborted-index.ts'
import type { LogSummary } from '../../src/storage/log-summaries.ts'
import type { CorruptRange } from './segment/corruption.ts'
import { beginClear, endClear } from './clear-marker.ts'
import type { LogOffsets } from './directory/checkpoints.ts'
import { Durability, type DurabilityDependencies } from './durability.ts'
import { EpochFile } from './epoch-file.ts'
import { FlushSchedule } from './flush-schedule.ts'
import type { FreeSpace } from './directory/free-space.ts'
import type { JournalCursor } from './journal/journal-cursor.ts'
import type { JournalFlusher } from './journal/journal-flusher.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import { LogCompaction, type LogCompactionDependencies } from './compaction/log-compaction.ts'
import type { LogConfig } from './log-config.ts'
import { LogRepairer } from './repair/log-repair.ts'
import { largestTimestampOf, LogReader, type LogReaderDependencies } from './log-reader.ts'
import { LogState } from './log-state.ts'
import { removeOldSnapshots, removeSnapshots } from './producer/producer-snapshots.ts'
import type { AbortedTransactions } from './producer/aborted-transactions.ts'
import type { OpenTransactions } from './producer/open-transactions.ts'
import type { ActiveProducer, ProducerState, ProducerView } from './producer/producer-state.ts'
import { reloadProducers } from './producer/producer-recovery.ts'
import { segmentOptions, type LoadedLog } from './recovery.ts'
import { checkReplicated } from './replicated-batches.ts'
import {
  additionalDeletion,
  segmentsToDelete,
  type Deletion,
  type RetentionInput,
  type RetentionLimits
} from './retention.ts'
import { SegmentList } from './segment/segment-list.ts'
import type { SegmentRead, SegmentReadRequest } from './segment/segment-reader.ts'
import { mustRoll } from './segment/segment-roll.ts'
import { Segment, type WriteMode } from './segment/segment.ts'
import { TailCache, type TailBudget } from './tail-cache.ts'
import { truncateDurably } from './truncation-marker.ts'

/**
 * After this many appended bytes, a checkpoint also writes a producer snapshot. This bounds recovery time, because
 * recovery replays all batches after the latest snapshot.
 */
const SNAPSHOT_BYTES = 16 * 1024 * 1024

type CheckpointOffsets = Pick<LogOffsets, 'recoveryPoint' | 'highWatermark' | 'cleanedOffset'>

export interface PartitionLogDependencies
  extends DurabilityDependencies,
    LogCompactionDependencies,
    LogReaderDependencies {
  readonly metrics: Metrics
  readonly flusher: Pick<JournalFlusher, 'request'>
  readonly tailBudget: TailBudget
  readonly space: Pick<FreeSpace, 'isFull' | 'admitAppend' | 'recordWrite' | 'lowSpaceFault' | 'reservedBytes'>
}

/**
 * The result of an append. `logAppendTimeMs` is -1 unless the topic uses LogAppendTime. A duplicate batch gets the same
 * result as the original append.
 */
export type AppendResult = Result<{
  readonly baseOffset: number
  readonly lastOffset: number
  readonly logAppendTimeMs: number
}>

/**
 * Complete batches, the first of which may start before the requested offset. `bytes` is shared, so copy any part that
 * you keep or modify.
 */
export type LogRead = SegmentRead
export type ReadRequest = SegmentReadRequest

export class PartitionLog {
  readonly #deps: PartitionLogDependencies
  readonly #state: LogState
  readonly #segments: SegmentList
  readonly #durability: Durability
  readonly #flushSchedule: FlushSchedule
  readonly #reader: LogReader
  readonly #epochs: LeaderEpochs
  readonly #epochFile: EpochFile
  readonly #producers: ProducerState
  readonly #tail: TailCache
  readonly compaction: LogCompaction
  /** Serializes flushes, truncations, retention and closing. Appends and reads can interleave with them. */
  readonly #exclusive = new SerialQueue()
  #config: LogConfig
  #logStartOffset: number
  #logEndOffset: number
  #highWatermark: number
  /** The last time that the high watermark advanced or was at the log end offset, on the monotonic clock. */
  #commitProgressMs: number
  /** True if the latest write in this leader epoch was rejected for lack of disk space. */
  #wasDiskFull = false
  #writableAgainMs = -Infinity
  #bytesSinceSnapshot = 0
  #isTruncating = false
  /** Set from the start of a clear until its marker is durable. See `checkpointOffsets`. */
  #offsetsBeforeClear: CheckpointOffsets | undefined
  #closing: Promise<boolean> | undefined
  /** Called when `flushedOffset` advances. Like the other callbacks of this class, it is set by the `Partition`. */
  onFlushed: (() => void) | undefined
  /** Called when `logStartOffset` advances. */
  onStartMoved: (() => void) | undefined
  /** Called when `savedLogStart` advances. */
  onStartSaved: (() => void) | undefined
  onOffline: (() => void) | undefined

  /** `loaded` is the result of `loadLog`. All of its batches must be durable. */
  constructor(deps: PartitionLogDependencies, config: LogConfig, loaded: LoadedLog) {
    this.#deps = deps
    this.#config = config
    this.#tail = new TailCache(deps.tailBudget)
    this.#state = new LogState(deps, () => {
      this.#tail.clear()
      this.compaction.abort()
      this.onOffline?.()
    })
    this.#segments = new SegmentList(deps, loaded.segments, loaded.isUnconfirmed)
    this.#epochs = loaded.epochs
    this.#epochFile = new EpochFile(deps, loaded.epochs)
    this.#producers = loaded.producers
    const onFlushed = () => {
      this.#flushed()
    }
    this.#durability = new Durability(
      deps,
      { log: this, state: this.#state, segments: this.#segments, onFlushed },
      loaded
    )
    this.#flushSchedule = new FlushSchedule(deps.timers, this, config, () => {
      deps.flusher.request(this)
    })
    this.#reader = new LogReader(deps, this, this.#state, this.#segments, this.#tail)
    this.compaction = new LogCompaction(
      deps,
      {
        config: () => this.#config,
        stableEnd: () => Math.min(this.lastStableOffset, this.flushedOffset),
        evictBefore: (offset) => {
          this.#tail.dropBefore(offset)
        },
        runExclusive: (act) => this.#runExclusive(act),
        flushSealed: () => this.#durability.flushSealed(this.#logEndOffset),
        releaseJournal: () => this.#durability.releaseJournal(this.#logEndOffset)
      },
      this.#segments,
      this.#producers,
      loaded
    )
    this.#logStartOffset = loaded.logStartOffset
    this.#logEndOffset = this.#segments.active.nextOffset
    this.#highWatermark = Math.min(Math.max(loaded.highWatermark, this.#logStartOffset), this.#logEndOffset)
    this.#commitProgressMs = deps.clock.monotonicMs()
  }

  get logStartOffset(): number {
    return this.#logStartOffset
  }
  /** The checkpointed log start offset. After a crash, the log starts at or after this offset. */
  get savedLogStart(): number {
    return this.#durability.savedLogStart
  }
  get logEndOffset(): number {
    return this.#logEndOffset
  }
  /** All records before this offset are durable. */
  get flushedOffset(): number {
    return this.#durability.flushedOffset
  }
  get flushSchedule(): Pick<FlushSchedule, 'ackableEnd' | 'isOverMessageLimit'> {
    return this.#flushSchedule
  }
  /** All records and leader epochs before this offset are durable, so recovery does not need to scan them. */
  get recoveryPoint(): number {
    return Math.min(this.flushedOffset, this.#epochFile.savedEnd)
  }
  /**
   * The offsets from which to recover the log's files. Until the marker of a clear is durable, the files are unchanged,
   * and lower offsets would make recovery treat compacted records as uncompacted.
   */
  get checkpointOffsets(): CheckpointOffsets {
    const { compaction, highWatermark, recoveryPoint } = this
    return this.#offsetsBeforeClear ?? { recoveryPoint, highWatermark, cleanedOffset: compaction.cleanedOffset }
  }
  get highWatermark(): number {
    return this.#highWatermark
  }
  /**
   * The last stable offset, in [logStartOffset, highWatermark]. Every transaction with a record before this offset has
   * completed, and the aborted ones are listed in `aborted`. While a truncation reloads the transaction state, the last
   * stable offset equals the log start offset, which makes compaction and read_committed consumers wait.
   */
  get lastStableOffset(): number {
    if (this.#isTruncating) return this.#logStartOffset
    return Math.max(this.#producers.stableBefore(this.#highWatermark), this.#logStartOffset)
  }
  /**
   * The latest leader epoch in the log, or -1 if there is none. On a leader, this epoch may not have any batches yet.
   */
  get lastLeaderEpoch(): number {
    return this.#epochs.latest?.epoch ?? -1
  }
  get offline(): boolean {
    return this.#state.isOffline
  }
  /** False if the log is offline or closed. */
  get isOpen(): boolean {
    return this.#state.isOpen
  }
  /** True when the log is offline because some of its files are missing. */
  get isLost(): boolean {
    return this.#state.isLost
  }
  /** Returns false if there is too little disk space to append `bytes` from the leader. */
  admitReplicated(bytes: number): boolean {
    return this.#deps.space.admitAppend(bytes)
  }
  get sizeBytes(): number {
    return this.#segments.sizeBytes
  }
  /** The number of segments. */
  get segments(): number {
    return this.#segments.all.length
  }
  /** False if the producer state was rebuilt without some batches because they are corrupt. */
  get hasCompleteProducerState(): boolean {
    return this.#producers.isComplete
  }
  get activeProducers(): readonly ActiveProducer[] {
    return this.#producers.active
  }
  /** The open transactions, which hold back the last stable offset. */
  get transactions(): Pick<OpenTransactions, 'has' | 'firstOffset'> {
    return this.#producers.transactions
  }
  get aborted(): Pick<AbortedTransactions, 'within' | 'generation'> {
    return this.#producers.aborted
  }
  /** Returns the state of a producer, or undefined if it has never written to this log or its state has expired. */
  producer(id: number): ProducerView | undefined {
    return this.#producers.find(id)
  }

  /** See `SegmentList.estimateBytesFrom`. */
  estimateBytesFrom(offset: number): number {
    return this.#segments.estimateBytesFrom(offset)
  }

  setConfig(config: LogConfig): void {
    this.#config = config
    this.compaction.configChanged()
    this.#deps.onChange()
    if (this.#state.isOpen) this.#flushSchedule.setConfig(config)
  }

  /**
   * How long the high watermark has been stuck below the log end offset, or 0 if all records are committed. A change of
   * leader does not reset this time.
   */
  get stalledMs(): number {
    return this.#highWatermark >= this.#logEndOffset ? 0 : this.#deps.clock.monotonicMs() - this.#commitProgressMs
  }

  setHighWatermark(offset: number): void {
    assert(
      offset >= this.#highWatermark && offset <= this.#logEndOffset,
      () => `high watermark ${offset} must be within [${this.#highWatermark}, ${this.#logEndOffset}]`
    )
    if (offset > this.#highWatermark) this.#commitProgressMs = this.#deps.clock.monotonicMs()
    this.#highWatermark = offset
    this.#tail.committed(offset)
    this.#deps.onChange()
  }

  // ---- append ---------------------------------------------------------------------------------------------

  /**
   * Appends one batch as the leader. The batch must have passed `validateProduceBatch`. Its base offset, leader epoch
   * and (with LogAppendTime) timestamp are updated in place. The log keeps no reference to `batch`. Set
   * `awaitsCommit` to false if the batch is acknowledged at once (acks=1), so that it survives a crash of the process.
   */
  append(batch: Uint8Array, leaderEpoch: number, awaitsCommit = true): AppendResult {
    if (!this.#state.isOpen) return this.#state.rejectAppend()
    // Corrupt batches may have been skipped when the producer state was rebuilt. A producer's retry of such a batch
    // would not be detected as a duplicate, so appends are rejected until the repair has finished. However, if no
    // replica has a valid copy to repair from, appends are allowed.
    if (!this.hasCompleteProducerState && !this.corruptRanges.some(({ hasNoCopy }) => hasNoCopy)) {
      return err(
        'KAFKA_STORAGE_ERROR',
        'corrupt records at the end of this partition are being repaired',
        'retry later'
      )
    }
    const stamped = this.#config.messageTimestampType === 'LogAppendTime'
    const checked = this.#producers.check(batch, 0, this.#deps.clock.wallMs())
    if (!checked.ok) return checked
    const duplicate = checked.value
    if (duplicate !== undefined) {
      return ok({
        baseOffset: duplicate.baseOffset,
        lastOffset: duplicate.lastOffset,
        logAppendTimeMs: stamped ? duplicate.timestamp : -1
      })
    }
    if (batch.length > this.#config.segmentBytes) {
      return err(
        'RECORD_LIST_TOO_LARGE',
        `batch of ${batch.length} bytes is larger than segment.bytes=${this.#config.segmentBytes}`,
        'send smaller batches or raise segment.bytes'
      )
    }
    const full = this.#deps.space.lowSpaceFault(batch.length)
    if (full !== undefined) {
      this.#wasDiskFull = true
      this.expectRetry(batch)
      return errFrom(full)
    }
    if (this.#wasDiskFull) this.markWritableAgain()
    const first = this.#logEndOffset
    setBaseOffset(batch, 0, first)
    setLeaderEpoch(batch, 0, leaderEpoch)
    const logAppendTimeMs = stamped ? this.#deps.clock.wallMs() : -1
    if (stamped) setLogAppendTime(batch, 0, logAppendTimeMs)
    try {
      this.#write(batch, 0, batch.length, this.#writeMode(awaitsCommit))
      this.#tail.append(batch, first, this.#logEndOffset)
    } catch (error) {
      this.#state.failWrite(error)
      return this.#state.rejectAppend()
    }
    this.#flushSchedule.appended()
    return ok({ baseOffset: first, lastOffset: first + lastOffsetDelta(batch, 0), logAppendTimeMs })
  }

  /**
   * Notes that `batch` was rejected with a retriable error, so that later batches of the same producer are not
   * accepted before its retry.
   */
  expectRetry(batch: Uint8Array): void {
    this.#producers.expectRetry(batch, 0, this.#deps.clock.wallMs())
  }

  /**
   * Appends batches from the leader, preserving their offsets and epochs. All batches are validated before any is
   * written. If this log is empty, the first batch may begin before the log start offset, because the leader can delete
   * records up to the middle of a batch. That batch is still appended in full.
   */
  appendReplicated(bytes: Uint8Array): Result<undefined> {
    if (!this.#state.isOpen) return this.#state.rejectAppend()
    const rejected = checkReplicated(bytes, this.#logEndOffset, this.#segments.isEmpty)
    if (rejected !== undefined) return rejected
    // The tail cache is only useful on the leader, which serves the followers and consumers.
    this.#tail.clear()
    const mode = this.#writeMode(true)
    try {
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at))
        this.#write(bytes, at, batchBytes(bytes, at), mode)
    } catch (error) {
      this.#state.fail(error)
      return this.#state.rejectAppend()
    }
    if (bytes.length > 0) this.#flushSchedule.appended()
    return ok(undefined)
  }

  #writeMode(awaitsCommit: boolean): WriteMode {
    if (!this.#deps.journal.isActive) return 'synced'
    return awaitsCommit && this.#config.flushMode === 'sync' ? 'write-behind' : 'journaled'
  }

  #write(bytes: Uint8Array, at: number, length: number, mode: WriteMode): void {
    const first = offsetWithin(bytes, at, this.#logEndOffset)
    const next = lastOffset(bytes, at) + 1
    const nowMs = this.#deps.clock.wallMs()
    const batch = { sizeBytes: length, maxTimestamp: maxTimestamp(bytes, at), lastOffset: next - 1, nowMs }
    if (mustRoll(this.#segments.active, batch, this.#config, this.#deps)) this.#roll()
    const beginsEpoch =
      this.#epochs.assign(partitionLeaderEpoch(bytes, at), first) ||
      this.#epochs.latest?.startOffset === this.#logEndOffset
    if (beginsEpoch) this.#epochFile.changed(this.#logEndOffset)
    const { active } = this.#segments
    const { fileBytes } = active
    active.append(bytes, at, length, mode)
    active.recordWriteTime(nowMs)
    this.#deps.space.recordWrite(active.fileBytes - fileBytes)
    this.#producers.update(bytes, at, nowMs)
    if (this.#highWatermark >= this.#logEndOffset) this.#commitProgressMs = this.#deps.clock.monotonicMs()
    this.#logEndOffset = next
    this.#bytesSinceSnapshot += length
  }

  /**
   * Seals the active segment and starts a new one at the log end offset, because recovery requires that there are no
   * offset gaps between segments. The flusher later syncs the sealed segment.
   */
  #roll(): void {
    const sealed = this.#segments.active
    // Compaction reads sealed segments through descriptors of its own.
    sealed.file.writeOut()
    sealed.sealIndexes()
    this.#segments.roll(this.#createSegment(this.#logEndOffset))
    this.#durability.sealed(sealed)
    this.#bytesSinceSnapshot = 0
    this.#deps.flusher.request(this)
  }

  #createSegment(offset: number): Segment {
    return Segment.createNow(segmentOptions(this.#deps, this.#config, offset))
  }

  // ---- durability -----------------------------------------------------------------------------------------

  get journalCursor(): JournalCursor {
    return this.#durability.journalCursor
  }

  /** Syncs the segment files. Resolves once all earlier appends are durable or the log has gone offline. */
  async flushNow(): Promise<void> {
    if (this.#state.isClosed) return
    await this.#exclusive.run(() => this.#durability.flush(this.#logEndOffset))
  }

  /** See `JournaledLog.syncSegments`. */
  async syncSegments(): Promise<boolean> {
    if (this.#closing !== undefined) return this.#closing
    await this.flushNow()
    if (!this.offline) return true
    await this.#exclusive.idle()
    return false
  }

  /**
   * Resolves with true once the records before `offset` are durable, or with false if the log was closed or truncated.
   */
  async flushTo(offset: number): Promise<boolean> {
    await this.#runExclusive(async () => {
      if (this.flushedOffset < offset) await this.#durability.flush(this.#logEndOffset)
    })
    return this.flushedOffset >= offset
  }

  #flushed(): void {
    this.#flushSchedule.offsetsChanged()
    this.#deps.onChange()
    this.onFlushed?.()
  }

  /** True if `prepareCheckpoint` has work to do. */
  get needsPreparation(): boolean {
    return this.isOpen && (this.#epochFile.isStale || this.#isSnapshotDue)
  }
  get #isSnapshotDue(): boolean {
    return this.#bytesSinceSnapshot >= SNAPSHOT_BYTES && this.#config.flushMode === 'sync'
  }

  /**
   * Writes the leader epochs and, periodically, the producer snapshot and indexes, so that recovery can skip the
   * flushed batches.
   */
  prepareCheckpoint(): Promise<void> {
    return this.#runExclusive(async () => {
      await this.#saveEpochs()
      if (!this.#isSnapshotDue) return
      await this.#flushWithProducers()
      await this.#state.attempt(() => this.#segments.active.syncIndexes())
    })
  }

  async #saveEpochs(): Promise<void> {
    await this.#epochFile.save(this.#logEndOffset)
    this.#deps.onChange()
  }

  #flushWithProducers(): Promise<void> {
    this.#bytesSinceSnapshot = 0
    return this.#durability.flushWithProducers(this.#logEndOffset)
  }

  /** Takes the log offline if its directory or one of its segments was deleted externally. */
  checkFiles(): Promise<void> {
    return this.#runExclusive(() => this.#segments.checkFiles())
  }

  // ---- leader epochs --------------------------------------------------------------------------------------

  /**
   * Starts a leader epoch at the log end offset. The new epoch does not need to be written to disk yet, because a
   * restarted broker can only become leader in a later epoch.
   */
  beginEpoch(epoch: number): void {
    this.#wasDiskFull = false
    if (this.#state.isOpen) this.#epochs.assign(epoch, this.#logEndOffset)
    this.compaction.capPurgedOffset(this.#logEndOffset)
  }

  /** Returns the leader epoch of the record at `offset`, or -1 if it is unknown. */
  epochAt(offset: number): number {
    return this.#epochs.epochAt(offset)
  }

  /**
   * Returns the end offset of `epoch`. If the log does not have that epoch, the largest epoch below it is used instead.
   * Returns undefined if the end offset is unknown.
   */
  endOffsetFor(epoch: number): { readonly epoch: number; readonly endOffset: number } | undefined {
    return this.#epochs.endOffsetFor(epoch, this.#logEndOffset)
  }

  // ---- truncate -------------------------------------------------------------------------------------------

  /** Removes every batch with a record at or after `offset`. Used by followers; no append may run concurrently. */
  truncateTo(offset: number): Promise<void> {
    return this.#runExclusive(async () => {
      if (offset < this.#logEndOffset) await this.#truncate(offset)
      // If the latest leader epoch has no batches, remove it, because it could conflict with the leader's epochs.
      else this.#epochs.truncateFromEnd(this.#logEndOffset)
      await this.#saveEpochs()
    })
  }

  /** See `Durability.lowerTo` for `prepare`. */
  async #truncate(offset: number, prepare?: () => Promise<void>): Promise<void> {
    assert(
      offset >= this.#logStartOffset,
      () => `cannot truncate to offset ${offset}, which is below the log start offset ${this.#logStartOffset}`
    )
    await this.#durability.releaseJournal(this.#logEndOffset)
    // Read the batch at the truncation point, so that any corruption there is detected first. Otherwise a corrupt
    // header could make `endBefore` fail or return a wrong offset.
    const probe = this.#reader.read({ offset, endOffset: Infinity, maxBytes: 0, atLeastOneBatch: false }, false)
    if (probe instanceof Promise) await probe.catch(noop)
    const end = this.#segments.endBefore(offset)
    this.#tail.truncateTo(end)
    this.#logEndOffset = end
    this.#flushSchedule.offsetsChanged()
    // A removed batch may have started before the log start offset.
    this.#logStartOffset = Math.min(this.#logStartOffset, end)
    this.#highWatermark = Math.min(this.#highWatermark, end)
    this.#isTruncating = true
    this.compaction.truncatedTo(end)
    await this.#durability.lowerTo(end, prepare)
    // Durably remove the producer snapshots and aborted transaction entries for the truncated offsets, before new
    // batches reuse those offsets.
    const snapshots = await removeSnapshots(this.#deps, (at) => at > end)
    await this.#producers.aborted.truncateTo(this.#deps, end)
    await this.#deps.disk.syncDir(this.#deps.dir)
    await truncateDurably(this.#deps, this.#segments, end)
    this.#durability.segmentsRemoved()
    if (this.#epochs.truncateFromEnd(end)) this.#epochFile.changed()
    const { highWatermark, logStartOffset } = this
    await reloadProducers(
      this.#deps,
      { segments: this.#segments.all, snapshots, logStartOffset, highWatermark },
      this.#producers
    )
    this.#isTruncating = false
    if (this.corruptRanges.length > 0) this.#deps.onCorruption()
    this.#deps.flusher.request(this)
  }

  /** Empties the log and restarts it at `offset`, the leader's log start offset, which must be after the log end. */
  truncateFullyAndStartAt(offset: number): Promise<void> {
    return this.#runExclusive(() => {
      assert(
        offset > this.#logEndOffset,
        () => `new log start offset ${offset} must be greater than the log end offset ${this.#logEndOffset}`
      )
      return this.#restartAt(offset)
    })
  }

  /**
   * Empties the log so that a follower can copy the leader's log from scratch, and saves the leader's `purgedOffset`.
   * The log start offset normally stays the same. If the leader's log starts exactly where this log ends, the log start
   * offset moves to `leaderLogStart`. After a crash, the log is either unchanged or empty.
   */
  clearForCopy(purgedOffset: number, leaderLogStart = -1): Promise<void> {
    return this.#runExclusive(async () => {
      const start = leaderLogStart === this.#logEndOffset ? leaderLogStart : this.#logStartOffset
      const hasRecords = start < this.#logEndOffset
      if (hasRecords) {
        this.#offsetsBeforeClear = this.checkpointOffsets
        await this.#truncate(start, async () => {
          await beginClear(this.#deps, start)
          this.#offsetsBeforeClear = undefined
        })
      }
      await this.#restartAt(start)
      if (hasRecords) await endClear(this.#deps, start)
      await this.compaction.inheritPurgedOffset(purgedOffset)
    })
  }

  /** Empties the log and restarts it at `offset`, which must be at or after the log end offset. */
  async #restartAt(offset: number): Promise<void> {
    await this.#durability.releaseJournal(this.#logEndOffset)
    // Clear the epochs first. After a crash, recovery rebuilds them from whichever batches remain.
    this.#epochs.clear()
    this.#epochFile.changed()
    await this.#saveEpochs()
    // Delete the snapshots first and the segments afterwards. Otherwise a crash could leave a snapshot with an open
    // transaction whose marker never arrives.
    await removeSnapshots(this.#deps, () => true)
    this.#tail.clear()
    const { active } = this.#segments
    const first = active.baseOffset === offset ? active : this.#createSegment(offset)
    this.#logStartOffset = offset
    this.#logEndOffset = offset
    this.#highWatermark = offset
    this.compaction.truncatedTo(0)
    this.#producers.clear()
    await this.#segments.restart(first)
    // A reused segment may have just been truncated. If a power loss brought its records back, the leader would treat
    // them as the start of the new copy, although it may have purged their tombstones and markers.
    if (first === active) await first.sync()
    this.#durability.segmentsRemoved()
    await this.#producers.aborted.truncateTo(this.#deps, 0)
    await this.#deps.disk.syncDir(this.#deps.dir)
    this.#durability.restartedAt(offset)
    this.#deps.onChange()
  }

  /** True if the log is empty and knows no producer of the batches before its start, as is the case after a reset. */
  get needsProducers(): boolean {
    return this.#logEndOffset > 0 && this.#segments.isEmpty && this.#producers.count === 0
  }

  /** See `ProducerState.snapshotBefore`. */
  producersBefore(offset: number): Uint8Array | undefined {
    return this.#producers.snapshotBefore(offset)
  }

  /**
   * Loads and saves the leader's `producersBefore` the log end offset, so that this replica can detect retries of
   * batches that were deleted before it could copy them. `needsProducers` must be true.
   */
  adoptProducers(snapshot: Uint8Array): Promise<void> {
    return this.#runExclusive(async () => {
      const { clock, logger, partition, topic } = this.#deps
      const reason = this.#producers.load(snapshot, clock.wallMs())
      if (reason === undefined) await this.#durability.saveStartSnapshot(this.#logEndOffset, snapshot)
      else logger.error('ignoring an invalid producer snapshot from the leader', { topic, partition, reason })
      this.#deps.onChange()
    })
  }

  /**
   * Runs `act` under the lock shared by flushes, truncations and retention. Does nothing if the log is closed or
   * offline.
   */
  #runExclusive(act: () => Promise<void>): Promise<void> {
    return this.#exclusive.run(async () => {
      if (!this.#state.isClosed) await this.#state.attempt(act)
    })
  }

  // ---- read -----------------------------------------------------------------------------------------------

  /**
   * Reads complete batches. Returns synchronously for cached data and small file reads, and returns a promise
   * otherwise. An I/O error takes the log offline. The result is empty if the log is offline or closed. Batches read
   * from a file are validated: a read stops before a corrupt range, and rejects with CorruptRangeError if it starts in
   * one.
   */
  read(request: ReadRequest): LogRead | Promise<LogRead> {
    return this.#reader.read(request)
  }

  /** Finds the first record with a timestamp at or after `timestamp`. Rejects with CorruptRangeError or DiskError. */
  async offsetForTimestamp(timestamp: number): Promise<
    | {
        readonly offset: number
        readonly timestamp: number
        readonly leaderEpoch: number
      }
    | undefined
  > {
    const found = await this.#reader.offsetForTimestamp(timestamp)
    if (found === undefined) return undefined
    // The record may have been deleted during the search.
    if (found.offset < this.logStartOffset) return this.offsetForTimestamp(timestamp)
    return { ...found, leaderEpoch: this.#epochs.epochAt(found.offset) }
  }

  /**
   * Finds the first record that has the largest timestamp, ignoring records before the log start offset. As in Kafka,
   * this is the first record if no record has a timestamp.
   */
  async offsetOfMaxTimestamp(): ReturnType<PartitionLog['offsetForTimestamp']> {
    const start = this.logStartOffset
    if (start >= this.logEndOffset) return undefined
    // The largest timestamp of a segment may belong to a deleted record.
    const found =
      (await this.offsetForTimestamp(largestTimestampOf(this.#segments.all))) ??
      (await this.offsetForTimestamp(await this.#reader.largestTimestampSinceStart()))
    return found === undefined && this.logStartOffset > start ? this.offsetOfMaxTimestamp() : found
  }

  // ---- corruption -----------------------------------------------------------------------------------------

  /** The corrupt ranges found so far by reads and recovery, ordered by offset. */
  get corruptRanges(): readonly CorruptRange[] {
    return this.#segments.all.flatMap(({ corruptRanges }) =>
      corruptRanges.filter(({ to }) => to.offset > this.#logStartOffset)
    )
  }

  /**
   * Returns a helper for a single scrub or repair call. It is created on demand because most logs are not being
   * scrubbed or repaired at any given time.
   */
  get repairer(): LogRepairer {
    const { dir, files, space } = this.#deps
    return new LogRepairer({
      files,
      epochs: this.#epochs,
      state: this.#state,
      segments: this.#segments,
      reader: this.#reader,
      producers: this.#producers,
      compaction: this.compaction,
      logStartOffset: this.#logStartOffset,
      segmentOptions: { dir, indexIntervalBytes: this.#config.indexIntervalBytes, minFreeBytes: space.reservedBytes },
      runExclusive: (act) => this.#runExclusive(act),
      roll: () => {
        this.#roll()
      },
      flush: () => this.flushNow()
    })
  }

  // ---- retention ------------------------------------------------------------------------------------------

  /**
   * Advances the log start offset. Retention deletes the files later. Until `saveLogStart` resolves, the records may
   * reappear after a crash.
   */
  deleteRecordsBefore(offset: number): void {
    if (offset <= this.#logStartOffset) return
    assert(
      offset <= this.#logEndOffset,
      () => `log start offset ${offset} must not exceed the log end offset ${this.#logEndOffset}`
    )
    this.#logStartOffset = offset
    this.#highWatermark = Math.max(this.#highWatermark, offset)
    if (this.#epochs.truncateFromStart(offset)) this.#epochFile.changed()
    this.#deps.onChange()
    this.onStartMoved?.()
  }

  /** Checkpoints the current log start offset. `savedLogStart` stays unchanged if the checkpoint cannot be written. */
  async saveLogStart(): Promise<void> {
    const offset = this.#logStartOffset
    if (await this.#durability.saveLogStart(offset)) this.logStartSaved(offset)
  }

  /** Called by the log manager after it has saved `offset` to the checkpoint file as the log start offset. */
  logStartSaved(offset: number): void {
    if (this.#durability.logStartSaved(Math.min(offset, this.#logStartOffset))) this.onStartSaved?.()
  }

  /**
   * Removes old segments based on age, size and the log start offset. Their files are deleted after
   * `file.delete.delay.ms`, or immediately if disk space is low.
   */
  applyRetention(): Promise<void> {
    return this.#runExclusive(async () => {
      const nowMs = this.#deps.clock.wallMs()
      this.#producers.expire(nowMs - this.#config.producerIdExpirationMs)
      for (const segment of this.#segments.all) if (segment.needsWriteTime) await segment.loadWriteTime(nowMs)
      const count = segmentsToDelete(this.#retentionInput(nowMs))
      if (count > 0) await this.#retire(count)
      if (this.#deps.space.isFull) await this.#segments.removeRetired()
    })
  }

  /** Returns what `applyRetention` would delete now with `limits`, and keeps with the current limits. */
  previewRetention(limits: RetentionLimits): Deletion {
    return additionalDeletion(this.#retentionInput(this.#deps.clock.wallMs()), limits)
  }

  /** The segments and limits from which `applyRetention` would decide now. */
  get retention(): RetentionInput {
    return this.#retentionInput(this.#deps.clock.wallMs())
  }

  /** True if the volume has less than log.min.free.bytes free. */
  get isDiskFull(): boolean {
    return this.#deps.space.isFull
  }

  /** The monotonic time at which the log last resumed accepting writes after a full disk or a failure, or -Infinity. */
  get writableAgainMs(): number {
    return this.#writableAgainMs
  }

  markWritableAgain(): void {
    this.#wasDiskFull = false
    this.#writableAgainMs = this.#deps.clock.monotonicMs()
  }

  #retentionInput(nowMs: number): RetentionInput {
    return {
      segments: this.#segments.all,
      retentionMs: this.#config.retentionMs,
      retentionBytes: this.#config.retentionBytes,
      highWatermark: this.#highWatermark,
      logStartOffset: this.#logStartOffset,
      nowMs
    }
  }

  /**
   * The wall clock time at which the next segment or producer id expires, assuming that the log does not change.
   * `applyRetention` should be called at that time. The value is Infinity if nothing will expire.
   */
  get expiryMs(): number {
    if (this.#segments.hasRetired) return 0
    const { producerIdExpirationMs, retentionMs } = this.#config
    const { newestMs } = this.#segments.all[0]!
    return Math.min(
      retentionMs < 0 || newestMs < 0 ? Infinity : newestMs + retentionMs,
      this.#producers.oldestSeenMs + producerIdExpirationMs
    )
  }

  /**
   * Rolls the active segment if its first record is older than max.compaction.lag.ms, because only sealed segments are
   * compacted. Appends also trigger this roll, so the method matters only for idle logs.
   */
  sealOverdue(): void {
    // During a truncation, the log end offset is below the end of the segments, so a new one would be out of order.
    if (!this.#state.isOpen || this.#isTruncating || !this.compaction.isActiveOverdue) return
    try {
      this.#roll()
    } catch (error) {
      this.#state.fail(error)
    }
  }

  async #retire(count: number): Promise<void> {
    if (count === this.#segments.all.length) this.#roll()
    const start = this.#segments.all[count]!.baseOffset
    this.deleteRecordsBefore(start)
    this.#deps.logger.info('segments deleted by retention', {
      topic: this.#deps.topic,
      partition: this.#deps.partition,
      segments: count,
      logStartOffset: this.#logStartOffset
    })
    const unsavedSnapshot = await this.#durability.prepareRetirement(start)
    await removeOldSnapshots(this.#deps, start)
    // Remove the segments durably first. If a crash left them without their transaction indexes, aborted records would
    // become visible.
    await this.#segments.retire(count, this.#config.fileDeleteDelayMs)
    await this.#producers.aborted.deleteBefore(this.#deps, start)
    this.#durability.segmentsRemoved()
    if (unsavedSnapshot === undefined) return
    await this.#segments.removeRetired()
    await this.#durability.saveStartSnapshot(start, unsavedSnapshot)
  }

  // ---- close ----------------------------------------------------------------------------------------------

  /**
   * Flushes the log and closes its files. Appends are rejected as soon as this is called. Resolves with false if the
   * log is offline and needs recovery at the next startup.
   */
  close(): Promise<boolean> {
    return this.#close(async () => {
      await this.#flushWithProducers()
      await this.#state.attempt(async () => {
        await this.#saveEpochs()
        await this.#segments.active.seal()
        await this.#segments.removeRetired()
      })
      return !this.#state.isOffline
    })
  }

  /**
   * A summary that lets the next startup load this log without reading its files. The summary is valid only after a
   * clean `close`. It is undefined if the next startup must read the files.
   */
  get summary(): Omit<LogSummary, 'topicId'> | undefined {
    return !this.#producers.isComplete
      ? undefined
      : {
          segments: this.#segments.all.map(({ summary }) => summary),
          epochs: this.#epochs.entries,
          producers: this.#producers.snapshot(),
          aborted: encodeAborted(this.#producers.aborted.within(0, Infinity))
        }
  }

  /** Closes the files without flushing. Used when the directory is about to be deleted or recovered. */
  async abandon(): Promise<void> {
    await this.#close(() => Promise.resolve(false))
  }

  #close(finish: () => Promise<boolean>): Promise<boolean> {
    this.#state.close()
    this.#flushSchedule.cancelTimer()
    this.compaction.abort()
    this.#closing ??= this.#exclusive.run(async () => {
      const isClean = await finish()
      this.#tail.clear()
      await this.#segments.close()
      return isClean
    })
    return this.#closing
  }
}
