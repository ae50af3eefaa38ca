// One share group's delivery state in a partition that this broker leads. It connects the record states to the log, the
// timers, the coordinator and the dead-letter topic. An instance lives for at most one leader epoch.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import { errFrom, errorName, fault, ok, throwIf, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { supports } from '../../../src/lib/base/features.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { backoffMs } from '../../../src/lib/base/retry.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../../../src/lib/error-boundary.ts'
import type { LogFields, Logger, Ports, Timer } from '../../../src/lib/ports.ts'
import { PageKind } from '../../group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../../group/share/share-settings.ts'
import { readPartition, type FetchOutcome, type ReadDependencies } from '../../replica/fetch/partition-read.ts'
import type { Partition } from '../../replica/partition.ts'
import type { Watcher } from '../../replica/watchers.ts'
import { AcquisitionBuilder } from './acquisition.ts'
import { BatchReader, type BatchCache } from './batch-reader.ts'
import type { DeadJobs } from './dead/dead-jobs.ts'
import { DeadRecords } from './dead/dead-records.ts'
import type { DeadLetterDependencies } from './dead/letter-writer.ts'
import { fillInRedriven } from './dead/redriven-read.ts'
import type { DecodeDependencies } from './decoded-batch.ts'
import { delayLimitsOf } from '../../replica/produce/delay-limit.ts'
import type { LoadedHolds } from './hold/loaded-holds.ts'
import { loadStates } from './initial-state.ts'
import type { RecordJobLoss } from './job-loss-recorder.ts'
import { CanceledJobs } from './jobs/canceled-jobs.ts'
import type { JobView } from './jobs/job-view.ts'
import { LossReporter } from './loss-reporter.ts'
import { PartitionLocks, type Holder } from './partition-locks.ts'
import type { RecordStates } from './record-states.ts'
import { Schedule, type ScheduleDependencies, type ScheduledPartition } from './schedule/schedule.ts'
import type {
  Acknowledgement,
  AcquireLimits,
  Acquisition,
  Claim,
  ConsumerEnd,
  LockEpoch,
  PartitionId,
  Reclaimed,
  SharePartitionStatus
} from './share-types.ts'
import type { SendUpdate } from './state-client.ts'
import { stateLossesOf } from './state-losses.ts'
import { StateWriter } from './state-writer.ts'
import { UnreadableJobs } from './unreadable-jobs.ts'
import type { JobTopicMarker } from './hold/job-topic-marker.ts'

export interface SharePartitionDependencies
  extends ReadDependencies,
    DeadLetterDependencies,
    DecodeDependencies,
    ScheduleDependencies,
    Pick<Ports, 'timers' | 'random' | 'logger' | 'metrics'> {
  readonly jobTopics: JobTopicMarker
  readonly sendUpdate: SendUpdate
  readonly recordJobLoss: RecordJobLoss
  readonly batchCache: BatchCache
  readonly loadedHolds: LoadedHolds
  settingsOf(groupId: string, isWorkerQueue?: boolean): ShareGroupSettings
  nextTick(): Promise<void>
  /** Returns true if a warning of this kind may be logged now. */
  mayWarn(kind: string): boolean
}

const NOTHING: Acquisition = {
  parts: [],
  bytes: 0,
  ranges: [],
  count: 0,
  hasMore: false,
  confirmed: Promise.resolve(true)
}
const LOADING = fault('COORDINATOR_NOT_AVAILABLE', 'the delivery state is still loading', 'retry')
/** Timers cannot be longer than about 24 days, but a delay can. */
const TIMER_MS_MAX = 3_600_000

export class SharePartition {
  readonly id: PartitionId
  readonly #deps: SharePartitionDependencies
  readonly #groupId: string
  readonly #partition: Partition
  readonly #leaderEpoch: number
  readonly #logger: Logger
  readonly #boundary: ErrorBoundary
  readonly #writer: StateWriter
  readonly #dead: DeadRecords
  readonly #canceled = new CanceledJobs((page) => this.#writer.pages.markChanged(PageKind.canceled, page))
  readonly #locks: PartitionLocks
  readonly #losses: LossReporter
  readonly #reader: BatchReader
  readonly #schedule: Schedule<Holder>
  readonly #unreadable: UnreadableJobs
  readonly #watcher: Watcher
  readonly #acquisitions = new SerialQueue()
  readonly #holders = new Set<Holder>()
  /** The holders that have found no records, and have not been notified since. */
  readonly #waiting = new Set<Holder>()
  /** The callbacks of `whenLoaded`. */
  readonly #loading = new Set<() => void>()
  #willNotify = false
  /** Undefined while the state is loading. */
  #states: RecordStates<Holder> | undefined
  #deadline: { readonly timer: Timer; readonly atMs: number } | undefined
  #closedBy: Fault | undefined
  #closedAtMs = Infinity

  /** This broker must lead `partition`. `protocol` selects where a group without a stored position starts. */
  constructor(deps: SharePartitionDependencies, groupId: string, partition: Partition, protocol: Holder['protocol']) {
    const { index, leaderEpoch, topic, topicId } = partition
    const context = { group: groupId, topic, partition: index }
    this.id = { topicId, partition: index }
    this.#deps = deps
    this.#groupId = groupId
    this.#partition = partition
    this.#leaderEpoch = leaderEpoch
    this.#logger = deps.logger.with(context)
    this.#boundary = new ErrorBoundary(deps, context, () => this.close(INTERNAL_ERROR))
    this.#writer = new StateWriter({
      ...this.id,
      groupId,
      leaderEpoch,
      boundary: this.#boundary,
      random: deps.random,
      send: deps.sendUpdate,
      nextTick: () => deps.nextTick(),
      featureLevel: () => deps.image().featureLevel,
      state: () => this.#states!.toStored(leaderEpoch, this.#wallToMonotonicMs),
      onFenced: (reason) => this.close(reason)
    })
    this.#writer.pages.register(PageKind.canceled, this.#canceled)
    this.#dead = new DeadRecords(deps, {
      ...this.id,
      groupId,
      topic,
      boundary: this.#boundary,
      writer: this.#writer,
      settings: () => this.#settings,
      states: () => this.#loaded,
      logStartOffset: () => partition.log.logStartOffset,
      lastSwap: () => partition.log.compaction.lastSwap,
      canStoreRedriveSteps: () => supports(deps.image(), 'redriveSteps'),
      localLogStartOffset: () => partition.log.localLogStartOffset,
      schedule: () => this.#schedule,
      reader: () => this.#reader,
      read: (offset) => this.#read(offset, 1, 'uncommitted'),
      onChanged: () => this.#afterChange(true),
      warn: (message, fields) => this.#warn(message, fields)
    })
    this.#locks = new PartitionLocks(deps, {
      id: this.id,
      boundary: this.#boundary,
      states: () => this.#loaded,
      settings: () => this.#settings,
      canStoreLocks: () => this.#writer.pages.isEnabled,
      isAttached: (holder) => this.#holders.has(holder),
      onChanged: () => this.#afterChange(true)
    })
    this.#losses = this.#createLossReporter()
    this.#reader = new BatchReader(deps, {
      isolation: () => this.#settings.isolation,
      hasRedriven: () => this.#dead.jobs.redriven.size > 0,
      isInLog: (offset) => offset >= partition.log.logStartOffset,
      read: (offset, maxBytes, defers) => this.#read(offset, maxBytes, this.#settings.isolation, defers)
    })
    const scheduled: ScheduledPartition = {
      partition,
      boundary: this.#boundary,
      writer: this.#writer,
      reader: this.#reader,
      settings: () => this.#settings,
      readableEnd: () => this.#readableEnd(),
      delayLimits: () => delayLimitsOf(deps.image(), partition, this.#settings),
      isRevived: (offset) => this.#dead.jobs.redriven.has(offset),
      hasRedriven: () => this.#dead.jobs.redriven.size > 0,
      canStoreUnscanned: () => supports(deps.image(), 'unscannedRanges'),
      exclusively: (task) => this.#acquisitions.run(task),
      onChanged: (mustStore) => this.#afterChange(mustStore),
      onDeleted: (records) => this.#reportDeleted(records),
      warn: (message, fields) => this.#warn(message, fields)
    }
    this.#schedule = new Schedule(deps, scheduled)
    this.#unreadable = new UnreadableJobs({
      partition,
      boundary: this.#boundary,
      maySetAside: () => this.#states!.isWorkerQueue || this.#settings.isDelayEnabled,
      isUnfinished: (offset) => offset >= this.#states!.endOffset || this.#schedule.jobs.find(offset) !== undefined,
      probe: (offset) => this.#read(offset, 1, 'uncommitted'),
      onChanged: (offsets) => this.#schedule.setAside(offsets),
      resume: () => {
        this.#afterChange(false)
        this.#boundary.spawn(this.#schedule.resume())
      }
    })
    this.#watcher = {
      highWatermarkMoved: () => {
        if (this.#loaded !== undefined) this.#schedule.noteArrivals()
        this.#notify()
      },
      logStartMoved: () => this.#boundary.soon(() => this.#afterChange(false)),
      lost: (code) => this.close(fault(errorName(code), `this broker no longer leads ${topic}-${index}`))
    }
    partition.watchers.add(this.#watcher)
    this.#boundary.spawn(this.#load(protocol))
  }

  #createLossReporter(): LossReporter {
    return new LossReporter({
      boundary: this.#boundary,
      states: () => this.#loaded,
      recordsLosses: () => {
        const isMirrored = this.#partition.leader?.copies?.isMirrored === true
        // The state of a copied queue lags behind the source, which has finished the jobs that it deletes.
        if (isMirrored && this.#writer.isCopy) return false
        if (this.#states!.isWorkerQueue || this.#writer.isForWorkers) return true
        return (this.#settings.isHoldEnabled || this.#settings.isDelayEnabled) && !isMirrored
      },
      // A copy that a reset has replaced would report jobs that the queue no longer has.
      record: async (loss) =>
        !(await this.#writer.confirm()) && this.#deps.recordJobLoss({ ...loss, ...this.id, group: this.#groupId }),
      onChanged: () => this.#writer.markChanged()
    })
  }

  get isClosed(): boolean {
    return this.#closedBy !== undefined
  }

  /** Returns the error that prevented loading, if it occurred after `sinceMs` and in the current leader epoch. */
  loadFault(partition: Partition, sinceMs: number): Fault | undefined {
    const isCurrent = partition === this.#partition && partition.leaderEpoch === this.#leaderEpoch
    return isCurrent && this.#states === undefined && this.#closedAtMs > sinceMs ? this.#closedBy : undefined
  }

  /** True if unloading would lose nothing and affect nobody. */
  get isUnused(): boolean {
    const isIdle = this.#locks.isIdle && this.#writer.isIdle && this.#schedule.isIdle
    return this.#holders.size === 0 && isIdle && this.#dead.isIdle && this.#losses.isIdle
  }

  get status(): SharePartitionStatus | undefined {
    const states = this.#loaded
    if (states === undefined) return undefined
    const deadLetterFault = states.hasDead ? this.#dead.fault : undefined
    const { counts, limitFault } = this.#schedule
    return {
      ...counts,
      startOffset: states.startOffset,
      deadLetterFault,
      limitFault,
      unreadable: this.#unreadable.description
    }
  }

  get view(): Result<JobView> {
    if (this.#loaded === undefined) return errFrom(this.#closedBy ?? LOADING)
    return ok({
      clock: this.#deps.clock,
      timers: this.#boundary,
      partition: this.#partition,
      settings: this.#settings,
      states: this.#loaded,
      schedule: this.#schedule,
      locks: this.#locks,
      dead: this.#dead.jobs,
      canceled: this.#canceled,
      reader: this.#reader,
      writer: this.#writer,
      readableEnd: () => this.#readableEnd(),
      canRecordCanceled: () => supports(this.#deps.image(), 'jobIds'),
      checkOpen: () => throwIf(this.#closedBy),
      exclusively: (task) => this.#acquisitions.run(task),
      onChanged: () => this.#afterChange(true)
    })
  }

  get readyCount(): number {
    return this.#loaded === undefined ? 0 : this.#schedule.readyCount
  }

  get #loaded(): RecordStates<Holder> | undefined {
    return this.isClosed ? undefined : this.#states
  }
  get #settings(): ShareGroupSettings {
    return this.#deps.settingsOf(this.#groupId, this.#states?.isWorkerQueue)
  }
  get #wallToMonotonicMs(): number {
    return this.#deps.clock.monotonicMs() - this.#deps.clock.wallMs()
  }

  // ---- lifecycle --------------------------------------------------------------------------------------------

  async #load(protocol: Holder['protocol']): Promise<void> {
    const stored = await this.#writer.open()
    if (stored === undefined) return
    const { autoOffsetReset, isHoldEnabled } = this.#deps.settingsOf(this.#groupId, protocol === 'grpc')
    const states = await loadStates<Holder>(stored, {
      partition: this.#partition,
      reset: autoOffsetReset,
      stateLosses: stateLossesOf(this.#deps.image(), this.#groupId),
      mayHaveHeld: isHoldEnabled && this.#deps.jobTopics.hasJobs(this.id.topicId),
      pages: this.#writer.pages,
      paged: { parked: this.#schedule.parkedCount, dead: this.#dead.jobs.indexed },
      clock: this.#deps.clock,
      timers: this.#boundary,
      logger: this.#logger,
      isClosed: () => this.isClosed
    })
    if (this.isClosed) return
    if (!states.ok) return this.close(states.fault)
    this.#states = states.value
    const hadDelays = this.#settings.isDelayEnabled
    this.#states.isWorkerQueue ||= protocol === 'grpc'
    for (const holder of this.#holders) this.attach(holder)
    // A queue without a hold needs the mark too, so that its losses are recorded.
    if (this.#states.isWorkerQueue) this.#deps.jobTopics.markEventually(this.id.topicId)
    this.#schedule.start(states.value, hadDelays)
    this.#dead.start(states.value)
    // After a reset or an unclean election, these offsets are delivered again.
    this.#canceled.deleteFrom(states.value.endOffset)
    this.#locks.resume()
    this.#afterChange(true)
    this.#endLoading()
  }

  #endLoading(): void {
    for (const resume of this.#loading) resume()
    this.#loading.clear()
  }

  /** Resolves when the state has been loaded, when loading has failed, or after `timeoutMs`. */
  whenLoaded(timeoutMs: number): Promise<void> {
    if (this.#states !== undefined || this.isClosed) return Promise.resolve()
    return new Promise((resolve) => {
      const resume = () => {
        this.#boundary.cancel(timer)
        this.#loading.delete(resume)
        resolve()
      }
      const timer = this.#boundary.after(timeoutMs, resume)
      this.#loading.add(resume)
    })
  }

  close(reason: Fault): void {
    if (this.isClosed) return
    this.#closedBy = reason
    this.#deps.loadedHolds.set(this.#partition, this.#groupId, Infinity)
    this.#closedAtMs = this.#deps.clock.monotonicMs()
    this.#partition.watchers.remove(this.#watcher)
    if (this.#deadline !== undefined) this.#boundary.cancel(this.#deadline.timer)
    this.#locks.close()
    this.#losses.close()
    this.#dead.jobs.close()
    this.#schedule.close()
    this.#reader.close()
    this.#unreadable.close()
    this.#writer.close(reason)
    this.#endLoading()
    for (const holder of this.#holders) holder.onClosed(this.id)
    this.#holders.clear()
    this.#notify()
  }

  /**
   * Checks in the background that the state has not been reset or deleted. Without this, a partition that has no records
   * left to deliver would never find out.
   */
  verify(): void {
    if (this.#loaded === undefined) return
    this.#boundary.spawn(this.#writer.confirm())
    // The group's settings may have changed.
    this.#afterChange(false)
    this.#reader.evictIdle()
    this.#dead.sweep()
    this.#canceled.deletePagesBefore(this.#partition.log.logStartOffset)
  }

  // ---- consumers --------------------------------------------------------------------------------------------

  attach(holder: Holder): void {
    this.#holders.add(holder)
    this.#writer.isCopy = false
    if (holder.protocol !== 'grpc') this.#writer.isForWorkers = false
    else this.useWorkerDefaults()
  }

  useWorkerDefaults(): void {
    if (this.#states?.isWorkerQueue !== false) return
    this.#states.isWorkerQueue = true
    this.#writer.markChanged()
  }

  /** Notifies the holders whose last acquisition was empty. */
  wake(): void {
    this.#notify()
  }

  stopNotifying(holder: Holder): void {
    this.#waiting.delete(holder)
  }

  detach(holder: Holder, end: ConsumerEnd): void {
    this.#holders.delete(holder)
    this.#waiting.delete(holder)
    this.#locks.detach(holder, end)
    this.#notify()
  }

  /** See `ShareConsumer.reclaim`. */
  reclaim(holder: Holder, epoch: LockEpoch, claims: readonly Claim[]): Reclaimed | undefined {
    this.#waiting.add(holder)
    if (this.#loaded === undefined) return undefined
    const locks = this.#locks.reclaim(holder, epoch, claims)
    const confirmed = claims.length === 0 ? NOTHING.confirmed : this.#writer.confirm().then((error) => !error)
    return { locks, confirmed }
  }

  acquire(holder: Holder, limits: AcquireLimits): Promise<Result<Acquisition>> {
    return this.#acquisitions.run(() =>
      this.#acquire(holder, limits).catch((error: unknown) => {
        this.#boundary.fail(error)
        return errFrom(INTERNAL_ERROR)
      })
    )
  }

  async #acquire(holder: Holder, limits: AcquireLimits): Promise<Result<Acquisition>> {
    // Wait from now on, so that no change during a read is missed. The holder goes to the end of the line.
    this.#waiting.delete(holder)
    if (this.#holders.has(holder) || this.isClosed) this.#waiting.add(holder)
    if (this.isClosed) this.#notify()
    const states = this.#loaded
    if (states === undefined || !this.#holders.has(holder)) return ok(NOTHING)
    const { deliveryCountLimit, maxRecordLocks } = this.#settings
    const isolatesReleased = holder.protocol === 'kafka' && deliveryCountLimit > 2
    const lock = this.#locks.create(holder)
    if (lock === undefined) return ok(NOTHING)
    const source = {
      states,
      reader: this.#reader,
      extractsRecords: holder.protocol === 'grpc',
      deliverableEnd: () => this.#schedule.deliverableEnd,
      isActive: () => this.#holders.has(holder)
    }
    const unfinishedMax = maxRecordLocks + this.#dead.held + states.startedAside
    const rules = { holder, unfinishedMax, deliveryCountLimit, isolatesReleased }
    this.#deleteBeforeLogStart(states)
    await this.#schedule.prepare(rules, limits.maxRecords)
    const builder = new AcquisitionBuilder(source, rules, lock, limits)
    await builder.run()
    const { bytes, count, hasSkipped, parts, ranges } = builder
    if (hasSkipped) this.#afterChange(true)
    if (!source.isActive()) return ok(NOTHING)
    const error = builder.fault ?? this.#schedule.readFault
    const hasMore = builder.hasMore || (count > 0 && this.#schedule.hasMore)
    this.#schedule.wake()
    // The log start offset has moved during the read, and the notification about it will follow.
    const isDeleted = error !== undefined && errorName(error.code) === 'OFFSET_OUT_OF_RANGE'
    if (count === 0) {
      const reported = hasMore || isDeleted ? undefined : (error ?? this.#unreadable.warningFor(holder))
      return reported === undefined ? ok({ ...NOTHING, hasMore }) : errFrom(reported)
    }
    if (hasMore) this.#waiting.delete(holder)
    this.#partition.fetchedBytes += bytes
    if (lock.stored !== undefined) this.#writer.markChanged()
    return ok({
      parts,
      bytes,
      ranges,
      count,
      hasMore: hasMore || error !== undefined,
      isIsolated: builder.isIsolated,
      isOrdered: this.#settings.ordering === 'key',
      lock: lock.stored,
      // A deposed leader must not deliver records, because they may have been accepted through its successor.
      confirmed: this.#writer.confirm().then((failure) => this.#locks.start(lock, failure === undefined))
    })
  }

  acknowledge(holder: Holder, acks: readonly Acknowledgement[]): Promise<Fault | undefined> {
    const states = this.#loaded
    const settings = this.#settings
    const nowMs = this.#deps.clock.monotonicMs()
    const renewals = acks.filter(({ type }) => type === 'renew').length
    if (states === undefined) return Promise.resolve(notHeld())
    if (renewals > 0 && !settings.canRenew) {
      return Promise.resolve(fault('INVALID_RECORD_STATE', 'the group has share.renew.acknowledge.enable=false'))
    }
    // A redriven job outlives its record, so an acknowledgement without its lock must not pass as one of a deleted record.
    const deletedBefore = this.#dead.jobs.redriven.size > 0 ? 0 : this.#partition.log.logStartOffset
    const error = states.checkHeld(holder, acks, deletedBefore)
    if (error !== undefined) return Promise.resolve(error)
    const { deliveryCountLimit, lockDurationMs, retryBackoffMaxMs: maxMs } = settings
    const firstMs = this.#deps.settingsOf(this.#groupId, holder.protocol === 'grpc').retryBackoffMs
    const { metrics, random } = this.#deps
    const { accepted, failed } = states.acknowledge(
      acks,
      { holder, memberId: holder.memberId, expiresAtMs: nowMs + lockDurationMs },
      {
        deliveryCountLimit,
        backoffMs: (failures) => backoffMs({ firstMs, maxMs }, failures - 1, random)
      },
      nowMs
    )
    metrics.count('weir_queue_jobs_accepted_total', accepted)
    metrics.count('weir_queue_attempts_failed_total', failed)
    this.#afterChange(renewals < acks.length)
    return this.#writer.confirm()
  }

  /** The reads that precede `changeDeadJobs`. */
  get deadJobs(): Pick<DeadJobs, 'prepareRedrive' | 'readDueTimes'> {
    return this.#dead.jobs
  }

  /** Runs `change` between acquisitions. It is durable once `stored` resolves without an error. */
  changeDeadJobs<T>(
    change: (jobs: DeadJobs) => T
  ): Promise<Result<{ outcome: T; stored: Promise<Fault | undefined> }>> {
    return this.#acquisitions.run(() =>
      Promise.resolve(
        this.#loaded === undefined
          ? errFrom(this.#closedBy ?? LOADING)
          : ok({ outcome: change(this.#dead.jobs), stored: this.#writer.confirm() })
      )
    )
  }

  #notify(): void {
    if (this.#willNotify || this.#waiting.size === 0) return
    this.#willNotify = true
    this.#boundary.soon(() => {
      this.#willNotify = false
      const waiting = [...this.#waiting]
      this.#waiting.clear()
      for (const holder of waiting) holder.onReady(this.id)
    })
  }

  // ---- changes ----------------------------------------------------------------------------------------------

  /** Does everything that follows from a change to the record states. */
  #afterChange(mustStore: boolean): void {
    const states = this.#loaded
    if (states === undefined) return
    if (mustStore) this.#writer.markChanged()
    this.#deleteBeforeLogStart(states)
    this.#schedule.settle()
    if (states.hasDead) {
      this.#dead.finish(states)
      // A discarded record frees its key.
      this.#schedule.settle()
    }
    this.#reader.evictBefore(states.startOffset)
    this.#updateHold()
    this.#scheduleDeadline(states)
    this.#notify()
  }

  #updateHold(): void {
    const offset = this.#settings.isHoldEnabled ? this.#schedule.firstInLog : Infinity
    if (!this.#deps.loadedHolds.set(this.#partition, this.#groupId, offset)) return
    this.#deps.jobTopics.markEventually(this.id.topicId)
    // A compaction that is already swapping segments ignores the new hold. Acquisitions wait for it, because a job that
    // started now could lose its record.
    const swap = this.#partition.log.cleanup.swapInProgress
    if (swap !== undefined) this.#boundary.spawn(this.#acquisitions.run(() => swap))
  }

  #deleteBeforeLogStart(states: RecordStates<Holder>): void {
    this.#reportDeleted(states.deleteBefore(this.#partition.log.logStartOffset, this.#dead.jobs.withoutRedriven))
    this.#losses.wake()
  }

  #reportDeleted(records: number): void {
    const { logStartOffset } = this.#partition.log
    if (records === 0) return
    this.#writer.markChanged()
    this.#deps.metrics.count('weir_queue_jobs_deleted_total', records)
    this.#warn('unprocessed records of a queue were deleted from the log', { records, logStartOffset })
  }

  #scheduleDeadline({ nextDeadlineMs: atMs }: RecordStates<Holder>): void {
    if (atMs >= (this.#deadline?.atMs ?? Infinity)) return
    // The consumers have been notified, and an acquisition ends the wait when it is the job's turn.
    if (atMs <= this.#deps.clock.monotonicMs() && this.#writer.pages.isEnabled) return
    if (this.#deadline !== undefined) this.#boundary.cancel(this.#deadline.timer)
    const delayMs = Math.min(Math.max(atMs - this.#deps.clock.monotonicMs(), 1), TIMER_MS_MAX)
    this.#deadline = { atMs, timer: this.#boundary.after(delayMs, () => this.#onDeadline()) }
  }

  #onDeadline(): void {
    const nowMs = this.#deps.clock.monotonicMs()
    this.#deadline = undefined
    if (!this.#writer.pages.isEnabled) this.#loaded?.endBackoffs(nowMs)
    this.#afterChange(false)
  }

  // ---- log --------------------------------------------------------------------------------------------------

  #readableEnd(): number {
    const { log } = this.#partition
    return this.#settings.isolation === 'committed' ? log.lastStableOffset : log.highWatermark
  }

  async #read(
    offset: number,
    maxBytes: number,
    isolation: ShareGroupSettings['isolation'],
    defersDownload = false
  ): Promise<FetchOutcome | undefined> {
    const { jobs } = this.#dead
    let outcome = await readPartition(
      this.#deps,
      { topic: this.#partition.topic, leaderEpoch: this.#leaderEpoch, offset, ...this.id },
      { reader: NODE, scope: 'leader', isolation, maxBytes, atLeastOneBatch: true, borrows: false, defersDownload }
    )
    if (outcome.download !== undefined) {
      this.#unreadable.noteDownload(offset, outcome.download)
      return undefined
    }
    if (jobs.redriven.size > 0) outcome = await fillInRedriven(this.#deps.letters, jobs, offset, outcome)
    if (defersDownload) this.#unreadable.noteFailure(offset, outcome)
    return this.isClosed ? undefined : outcome
  }

  #warn(message: string, fields: LogFields): void {
    if (this.#deps.mayWarn(message)) this.#logger.warn(message, fields)
  }
}

export function notHeld(): Fault {
  return fault('INVALID_RECORD_STATE', 'this member holds no records in the partition; its locks may have been lost')
}
