// The log of one partition. Appends go into the page cache on the caller's turn; the flusher makes them durable later.
//
//   logStartOffset <= highWatermark <= logEndOffset,  flushedOffset <= logEndOffset
//
// Its segments are in segment-list.ts, reads in log-reader.ts, syncs in durability.ts, compaction in log-compaction.ts,
// scrub and repair in log-repair.ts, errors in log-state.ts.

import { assert } from '../../src/base/assert.ts'
import { noop, SerialQueue } from '../../src/base/async.ts'
import { ok, refuse, refuseWith, type Result } from '../../src/base/error-code.ts'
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
import type { Damage } from './segment/corruption.ts'
import { Durability, type DurabilityDependencies } from './durability.ts'
import { EpochFile } from './epoch-file.ts'
import { FlushSchedule } from './flush-schedule.ts'
import type { Flusher } from './flusher.ts'
import type { FreeSpace } from './directory/free-space.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import { LogCompaction, type LogCompactionDependencies } from './compaction/log-compaction.ts'
import type { LogConfig } from './log-config.ts'
import { LogHealing } from './repair/log-repair.ts'
import { largestTimestampOf, LogReader, type LogReaderDependencies } from './log-reader.ts'
import { LogState } from './log-state.ts'
import { removeOldSnapshots, removeSnapshots } from './producer/producer-snapshots.ts'
import type { AbortedTransactions } from './producer/aborted-transactions.ts'
import type { OpenTransactions } from './producer/open-transactions.ts'
import type { ActiveProducer, ProducerState, ProducerView } from './producer/producer-state.ts'
import { reloadProducers } from './producer/producer-recovery.ts'
import { segmentPlace, type LoadedLog } from './recovery.ts'
import { checkReplicated } from './replicated-batches.ts'
import { segmentsToDelete } from './retention.ts'
import { SegmentList } from './segment/segment-list.ts'
import type { SegmentRead, SegmentReadRequest } from './segment/segment-reader.ts'
import { mustRoll } from './segment/segment-roll.ts'
import { Segment } from './segment/segment.ts'
import { TailCache, type TailBudget } from './tail-cache.ts'

/** After so many bytes a checkpoint saves the producers, too: recovery reads the batches after their snapshot. */
const SNAPSHOT_BYTES = 16 * 1024 * 1024

export interface PartitionLogDependencies
  extends DurabilityDependencies,
    LogCompactionDependencies,
    LogReaderDependencies {
  readonly metrics: Metrics
  readonly flusher: Flusher
  readonly tailBudget: TailBudget
  readonly space: Pick<FreeSpace, 'isFull' | 'takesReplicas' | 'written' | 'refusal' | 'reservedBytes'>
}

/** `logAppendTimeMs` -1 unless the topic stamps appends. A duplicate gets what the first append got. */
export type AppendResult = Result<{
  readonly baseOffset: number
  readonly lastOffset: number
  readonly logAppendTimeMs: number
}>

/** Whole batches; the first may begin before the asked offset. `bytes` are shared: copy what you keep or change. */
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
  /** Runs flushes, truncations, retention and the closing one at a time. Appends and reads come in between. */
  readonly #exclusive = new SerialQueue()
  #config: LogConfig
  #logStartOffset: number
  #logEndOffset: number
  #highWatermark: number
  #bytesSinceSnapshot = 0
  #isTruncating = false
  #closing: Promise<boolean> | undefined
  /** Called when `flushedOffset` has risen. The partition sets this and the next three. */
  onFlushed: (() => void) | undefined
  /** Called when `logStartOffset` has risen. */
  onStartMoved: (() => void) | undefined
  /** Called when `savedLogStart` has risen. */
  onStartSaved: (() => void) | undefined
  onOffline: (() => void) | undefined

  /** `loaded`: the result of `loadLog`, all of it durable. */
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
    this.#durability = new Durability(deps, this.#state, this.#segments, loaded)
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
        runExclusive: (act) => this.#runExclusive(act)
      },
      this.#segments,
      this.#producers,
      loaded
    )
    this.#logStartOffset = loaded.logStartOffset
    this.#logEndOffset = this.#segments.active.nextOffset
    this.#highWatermark = Math.min(Math.max(loaded.highWatermark, this.#logStartOffset), this.#logEndOffset)
  }

  get logStartOffset(): number {
    return this.#logStartOffset
  }
  /** After any crash the log starts here or later. */
  get savedLogStart(): number {
    return this.#durability.savedLogStart
  }
  get logEndOffset(): number {
    return this.#logEndOffset
  }
  /** Everything before it is on disk. */
  get flushedOffset(): number {
    return this.#durability.flushedOffset
  }
  get flushSchedule(): Pick<FlushSchedule, 'ackableEnd' | 'isOverMessageLimit'> {
    return this.#flushSchedule
  }
  /** Everything before it is on disk with its leader epochs: recovery need not read it. */
  get recoveryPoint(): number {
    return Math.min(this.flushedOffset, this.#epochFile.savedEnd)
  }
  get highWatermark(): number {
    return this.#highWatermark
  }
  /**
   * Every transaction with a record before it is over, and in `aborted` if it was aborted. It lies in [logStartOffset,
   * highWatermark]. While a truncation reloads the transactions, no record is stable: compaction and readers wait.
   */
  get lastStableOffset(): number {
    if (this.#isTruncating) return this.#logStartOffset
    return Math.max(this.#producers.stableBefore(this.#highWatermark), this.#logStartOffset)
  }
  /** Leader epoch of the last batch or of the current leadership; -1 with an empty history. */
  get lastLeaderEpoch(): number {
    return this.#epochs.latest?.epoch ?? -1
  }
  get offline(): boolean {
    return this.#state.isOffline
  }
  /** False when it is offline or closed. */
  get isOpen(): boolean {
    return this.#state.isOpen
  }
  /** True when the log is offline because some of its files are missing. */
  get isLost(): boolean {
    return this.#state.isLost
  }
  /** False while the disk is too full for batches from the leader. */
  get takesReplicas(): boolean {
    return this.#deps.space.takesReplicas
  }
  get sizeBytes(): number {
    return this.#segments.sizeBytes
  }
  /** Number of segments. */
  get segments(): number {
    return this.#segments.all.length
  }
  /** False while what is known of them lacks damaged batches. */
  get knowsProducers(): boolean {
    return this.#producers.isComplete
  }
  get activeProducers(): readonly ActiveProducer[] {
    return this.#producers.active
  }
  /** For readers of committed records, and whoever wants to know what they wait for. */
  get transactions(): Pick<OpenTransactions, 'has' | 'firstOffset'> {
    return this.#producers.transactions
  }
  get aborted(): Pick<AbortedTransactions, 'within' | 'generation'> {
    return this.#producers.aborted
  }
  /** Undefined when the producer has not written here, or long ago. */
  producer(id: number): ProducerView | undefined {
    return this.#producers.find(id)
  }

  setConfig(config: LogConfig): void {
    this.#config = config
    this.compaction.configChanged()
    this.#deps.onChange()
    if (this.#state.isOpen) this.#flushSchedule.setConfig(config)
  }

  setHighWatermark(offset: number): void {
    assert(
      offset >= this.#highWatermark && offset <= this.#logEndOffset,
      () => `high watermark ${offset} lies in [${this.#highWatermark}, ${this.#logEndOffset}]`
    )
    this.#highWatermark = offset
    this.#tail.committed(offset)
    this.#deps.onChange()
  }

  // ---- append ---------------------------------------------------------------------------------------------

  /**
   * Appends one batch that `validateProduceBatch` has passed, as leader. Base offset, leader epoch and (LogAppendTime)
   * timestamps are patched in place. The log keeps no reference to the bytes.
   */
  append(batch: Uint8Array, leaderEpoch: number): AppendResult {
    if (!this.#state.isOpen) return this.#state.refusal()
    // A retry of a damaged batch would not be recognized. Without a good copy there is nothing to wait for.
    if (!this.knowsProducers && !this.damage.some(({ hasNoCopy }) => hasNoCopy)) {
      return refuse('KAFKA_STORAGE_ERROR', 'the newest records of this partition are being repaired', 'retry')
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
      return refuse(
        'RECORD_LIST_TOO_LARGE',
        `batch of ${batch.length} bytes is larger than segment.bytes=${this.#config.segmentBytes}`,
        'send smaller batches or raise segment.bytes'
      )
    }
    const full = this.#deps.space.refusal()
    if (full !== undefined) {
      this.refusedForNow(batch)
      return refuseWith(full)
    }
    const first = this.#logEndOffset
    setBaseOffset(batch, 0, first)
    setLeaderEpoch(batch, 0, leaderEpoch)
    const logAppendTimeMs = stamped ? this.#deps.clock.wallMs() : -1
    if (stamped) setLogAppendTime(batch, 0, logAppendTimeMs)
    try {
      this.#write(batch, 0, batch.length)
      this.#tail.append(batch, first, this.#logEndOffset)
    } catch (error) {
      this.#state.failWrite(error)
      return this.#state.refusal()
    }
    this.#flushSchedule.appended()
    return ok({ baseOffset: first, lastOffset: first + lastOffsetDelta(batch, 0), logAppendTimeMs })
  }

  /** A batch for `append` was refused for now. Its producer will send it again, before the batches that follow it. */
  refusedForNow(batch: Uint8Array): void {
    this.#producers.awaitFirst(batch, 0, this.#deps.clock.wallMs())
  }

  /**
   * Appends batches from the leader with their offsets and epochs. All are checked before any is written. When the log
   * begins within a batch of the leader, which deleted the records before, it gets the whole batch.
   */
  appendReplicated(bytes: Uint8Array): Result<undefined> {
    if (!this.#state.isOpen) return this.#state.refusal()
    const refused = checkReplicated(bytes, this.#logEndOffset, this.#segments.isEmpty)
    if (refused !== undefined) return refused
    // The cache is for followers and consumers, which read from the leader.
    this.#tail.clear()
    try {
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) this.#write(bytes, at, batchBytes(bytes, at))
    } catch (error) {
      this.#state.fail(error)
      return this.#state.refusal()
    }
    if (bytes.length > 0) this.#flushSchedule.appended()
    return ok(undefined)
  }

  #write(bytes: Uint8Array, at: number, length: number): void {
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
    active.append(bytes, at, length)
    active.written(nowMs)
    this.#deps.space.written(active.fileBytes - fileBytes)
    this.#producers.update(bytes, at, nowMs)
    this.#logEndOffset = next
    this.#bytesSinceSnapshot += length
  }

  /**
   * Seals the active segment and starts a new one at the log end offset: recovery relies on segments without gaps
   * between them. The flusher syncs the sealed one.
   */
  #roll(): void {
    const sealed = this.#segments.active
    sealed.sealIndexes()
    this.#segments.roll(this.#createSegment(this.#logEndOffset))
    this.#durability.sealed(sealed)
    this.#bytesSinceSnapshot = 0
    this.#deps.flusher.request(this)
  }

  #createSegment(offset: number): Segment {
    return Segment.createNow(segmentPlace(this.#deps, this.#config, offset))
  }

  // ---- durability -----------------------------------------------------------------------------------------

  /** For the flusher. Everything appended before the call is durable when it resolves, unless the log went offline. */
  async flushNow(): Promise<void> {
    if (this.#state.isClosed) return
    await this.#exclusive.run(() =>
      this.#durability.flush(this.#logEndOffset, () => {
        this.#flushed()
      })
    )
  }

  /** Resolves with true once the records before `offset` are durable, or false when the log was closed or truncated. */
  async flushTo(offset: number): Promise<boolean> {
    await this.#runExclusive(async () => {
      if (this.flushedOffset < offset)
        await this.#durability.flush(this.#logEndOffset, () => {
          this.#flushed()
        })
    })
    return this.flushedOffset >= offset
  }

  #flushed(): void {
    this.#flushSchedule.offsetsChanged()
    this.#deps.onChange()
    this.onFlushed?.()
  }

  /** True when `prepareCheckpoint` has something to do. */
  get needsPreparation(): boolean {
    return this.isOpen && (this.#epochFile.isStale || this.#isSnapshotDue)
  }
  get #isSnapshotDue(): boolean {
    return this.#bytesSinceSnapshot >= SNAPSHOT_BYTES && this.#config.flushMode === 'sync'
  }

  /** Saves what spares recovery the batches that are flushed: leader epochs, now and then producers and indexes. */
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
    return this.#durability.flushWithProducers(this.#logEndOffset, () => {
      this.#flushed()
    })
  }

  /** Takes the log offline when somebody has deleted its directory or one of its segments. */
  checkFiles(): Promise<void> {
    return this.#runExclusive(() => this.#segments.checkFiles())
  }

  // ---- leader epochs --------------------------------------------------------------------------------------

  /** Starts a leader epoch at the log end offset. It need not be durable: a restarted broker leads in a later one. */
  beginEpoch(epoch: number): void {
    if (this.#state.isOpen) this.#epochs.assign(epoch, this.#logEndOffset)
    this.compaction.capPurgedOffset(this.#logEndOffset)
  }

  /** The leader epoch of the record at `offset`; -1 when it is not known. */
  epochAt(offset: number): number {
    return this.#epochs.epochAt(offset)
  }

  /** Where `epoch`, or the largest smaller one there is, ends in this log; undefined when it cannot be known. */
  endOffsetFor(epoch: number): { readonly epoch: number; readonly endOffset: number } | undefined {
    return this.#epochs.endOffsetFor(epoch, this.#logEndOffset)
  }

  // ---- truncate -------------------------------------------------------------------------------------------

  /** Removes every batch with a record at or after `offset`. For followers, with no append under way. */
  truncateTo(offset: number): Promise<void> {
    return this.#runExclusive(async () => {
      if (offset < this.#logEndOffset) await this.#truncate(offset)
      // An epoch that starts at the end and has no records may contradict the leader's history.
      else this.#epochs.truncateFromEnd(this.#logEndOffset)
      await this.#saveEpochs()
    })
  }

  async #truncate(offset: number): Promise<void> {
    assert(offset >= this.#logStartOffset, () => `truncation to ${offset} below log start ${this.#logStartOffset}`)
    // Finds damage at the cut, where `endBefore` would believe a wrong header or fail.
    const probe = this.#reader.read({ offset, endOffset: Infinity, maxBytes: 0, atLeastOneBatch: false }, false)
    if (probe instanceof Promise) await probe.catch(noop)
    const end = this.#segments.endBefore(offset)
    this.#tail.truncateTo(end)
    this.#logEndOffset = end
    this.#flushSchedule.offsetsChanged()
    // A removed batch may have begun before the log start.
    this.#logStartOffset = Math.min(this.#logStartOffset, end)
    this.#highWatermark = Math.min(this.#highWatermark, end)
    this.#isTruncating = true
    this.compaction.truncatedTo(end)
    await this.#durability.lowerTo(end)
    // Durably, before other batches take the offsets of the removed ones.
    const snapshots = await removeSnapshots(this.#deps, (at) => at > end)
    await this.#producers.aborted.truncateTo(this.#deps, end)
    await this.#deps.disk.syncDir(this.#deps.dir)
    await this.#segments.truncateTo(end)
    this.#durability.segmentsRemoved()
    if (this.#epochs.truncateFromEnd(end)) this.#epochFile.changed()
    const { highWatermark, logStartOffset } = this
    await reloadProducers(
      this.#deps,
      { segments: this.#segments.all, snapshots, logStartOffset, highWatermark },
      this.#producers
    )
    this.#isTruncating = false
    if (this.damage.length > 0) this.#deps.onDamage()
    this.#deps.flusher.request(this)
  }

  /** Removes everything and starts again at `offset`, which is after the log end: the leader's log starts there. */
  truncateFullyAndStartAt(offset: number): Promise<void> {
    return this.#runExclusive(() => {
      assert(offset > this.#logEndOffset, () => `new start ${offset} is after log end ${this.#logEndOffset}`)
      return this.#restartAt(offset)
    })
  }

  /**
   * Removes everything, so that a follower can copy the log of a leader that has this purged offset. The log keeps its
   * end offset if that of the leader starts there.
   */
  clearForCopy(purgedOffset: number, leaderLogStart = -1): Promise<void> {
    return this.#runExclusive(async () => {
      const start = leaderLogStart === this.#logEndOffset ? leaderLogStart : this.#logStartOffset
      if (start < this.#logEndOffset) await this.#truncate(start)
      await this.#restartAt(start)
      await this.compaction.savePurgedOffset(purgedOffset)
    })
  }

  /** `offset` is the log end offset or later. */
  async #restartAt(offset: number): Promise<void> {
    // Epochs first: without a file recovery reads them from whatever batches a crash leaves.
    this.#epochs.clear()
    this.#epochFile.changed()
    await this.#saveEpochs()
    // Snapshots before segments: one that a crash leaves may have a transaction whose marker never arrives.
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
    this.#durability.segmentsRemoved()
    await this.#producers.aborted.truncateTo(this.#deps, 0)
    await this.#deps.disk.syncDir(this.#deps.dir)
    this.#durability.restartedAt(offset)
    this.#deps.onChange()
  }

  /** Runs `act` between flushes, unless the log is closed or offline. */
  #runExclusive(act: () => Promise<void>): Promise<void> {
    return this.#exclusive.run(async () => {
      if (!this.#state.isClosed) await this.#state.attempt(act)
    })
  }

  // ---- read -----------------------------------------------------------------------------------------------

  /**
   * Returns at once what is in memory or a small read away, else a promise. A file that cannot be read takes the log
   * offline. The result is empty then, as it is when the log is offline or closed. Batches from a file are checked:
   * a read ends before damaged ones, and rejects with DamageError when it begins there.
   */
  read(wanted: ReadRequest): LogRead | Promise<LogRead> {
    return this.#reader.read(wanted)
  }

  /** The first record with this or a later timestamp. Rejects with DamageError or DiskError. */
  async offsetForTimestamp(timestamp: number): Promise<
    | {
        readonly offset: number
        readonly timestamp: number
        readonly leaderEpoch: number
      }
    | undefined
  > {
    const found = await this.#reader.offsetForTimestamp(timestamp)
    return found === undefined ? undefined : { ...found, leaderEpoch: this.#epochs.epochAt(found.offset) }
  }

  /** The first record with the largest timestamp from the log start offset on. */
  async offsetOfMaxTimestamp(): ReturnType<PartitionLog['offsetForTimestamp']> {
    const find = (timestamp: number) => (timestamp < 0 ? undefined : this.offsetForTimestamp(timestamp))
    // The largest timestamp of a segment may be that of a deleted record.
    return (await find(largestTimestampOf(this.#segments.all))) ?? find(await this.#reader.largestTimestampSinceStart())
  }

  // ---- damage ---------------------------------------------------------------------------------------------

  /** The damaged records that reads and recovery have found, ordered by offset. */
  get damage(): readonly Damage[] {
    return this.#segments.all.flatMap(({ damage }) => damage.filter(({ to }) => to.offset > this.#logStartOffset))
  }

  /** For one call; it is made anew each time, since few logs need it at any moment. */
  get healing(): LogHealing {
    const { dir, files, space } = this.#deps
    return new LogHealing({
      files,
      epochs: this.#epochs,
      state: this.#state,
      segments: this.#segments,
      reader: this.#reader,
      producers: this.#producers,
      compaction: this.compaction,
      logStartOffset: this.#logStartOffset,
      place: { dir, indexIntervalBytes: this.#config.indexIntervalBytes, minFreeBytes: space.reservedBytes },
      runExclusive: (act) => this.#runExclusive(act),
      roll: () => {
        this.#roll()
      },
      flush: () => this.flushNow()
    })
  }

  // ---- retention ------------------------------------------------------------------------------------------

  /**
   * Raises the log start offset. Retention removes the files later. A crash may bring the records back until
   * `saveLogStart` has resolved.
   */
  deleteRecordsBefore(offset: number): void {
    if (offset <= this.#logStartOffset) return
    assert(offset <= this.#logEndOffset, () => `log start ${offset} lies within the log (${this.#logEndOffset})`)
    this.#logStartOffset = offset
    this.#highWatermark = Math.max(this.#highWatermark, offset)
    if (this.#epochs.truncateFromStart(offset)) this.#epochFile.changed()
    this.#deps.onChange()
    this.onStartMoved?.()
  }

  /** `savedLogStart` is the log start offset of now when it resolves, unless the checkpoint cannot be written. */
  async saveLogStart(): Promise<void> {
    const offset = this.#logStartOffset
    if (await this.#durability.saveLogStart(offset)) this.logStartSaved(offset)
  }

  /** For the owner of the checkpoints: the one on disk has this log start offset. */
  logStartSaved(offset: number): void {
    if (this.#durability.logStartSaved(Math.min(offset, this.#logStartOffset))) this.onStartSaved?.()
  }

  /**
   * Retires old segments by age, size and log start offset. Their files are removed after `file.delete.delay.ms`, or
   * at once when the volume is full.
   */
  applyRetention(): Promise<void> {
    return this.#runExclusive(async () => {
      const nowMs = this.#deps.clock.wallMs()
      this.#producers.expire(nowMs - this.#config.producerIdExpirationMs)
      for (const segment of this.#segments.all) if (segment.needsWriteTime) await segment.loadWriteTime(nowMs)
      const count = segmentsToDelete({
        segments: this.#segments.all,
        retentionMs: this.#config.retentionMs,
        retentionBytes: this.#config.retentionBytes,
        highWatermark: this.#highWatermark,
        logStartOffset: this.#logStartOffset,
        nowMs
      })
      if (count > 0) await this.#retire(count)
      if (this.#deps.space.isFull) await this.#segments.removeRetired()
    })
  }

  /** When `applyRetention` may next have work unless the log changes, by the wall clock; Infinity for never. */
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
   * Seals the active segment when its first record has waited for longer than max.compaction.lag.ms, since only sealed
   * ones are compacted. Appends do the same: this is for a log that gets none.
   */
  sealOverdue(): void {
    if (!this.#state.isOpen || !this.compaction.isActiveOverdue) return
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
    await removeOldSnapshots(this.#deps, start)
    await this.#producers.aborted.deleteBefore(this.#deps, start)
    await this.#segments.retire(count, this.#config.fileDeleteDelayMs)
    this.#durability.segmentsRemoved()
  }

  // ---- close ----------------------------------------------------------------------------------------------

  /**
   * Makes everything durable and closes the files. The log refuses appends from the call on. Resolves with false when
   * the log is offline and the next start has to recover it.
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

  /** True to the files after a clean `close`. Undefined when the next start has to look at them. */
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

  /** Closes the files as they are, for a log whose directory is about to be removed. */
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
