// Removes records from the start of a partition log. See retention.ts for the policy. In a tiered log, the policy
// only moves the local log start, and the leader's tier calls `deleteRecordsBefore`.

import { assert } from '../../src/base/assert.ts'
import { CleanupHolds } from './cleanup-holds.ts'
import type { LogCore } from './log-core.ts'
import { removeOldSnapshots } from './producer/producer-snapshots.ts'
import { mirrorStartSnapshot } from './producer/start-snapshot.ts'
import {
  additionalDeletion,
  NO_LIMITS,
  segmentsToDelete,
  type Deletion,
  type RetentionInput,
  type RetentionLimits
} from './retention.ts'
import type { LogTier } from './tier/log-tier.ts'
import { predictExpiry, type Expiry } from './tier/tiered-expiry.ts'

export class LogRetention {
  readonly holds: CleanupHolds
  readonly #core: LogCore
  readonly #tier: LogTier
  /** True if the last check has left expired segments. */
  #isPostponed = false
  #wasPinned = false

  constructor(core: LogCore, tier: LogTier) {
    this.#tier = tier
    this.#core = core
    this.holds = new CleanupHolds(core)
  }

  /** It is -1 if records do not expire. */
  get retentionMs(): number {
    return this.#core.config.retentionMs
  }
  get isCompacted(): boolean {
    return this.#core.config.compaction !== undefined
  }

  /** It stays true after tiering is turned off, until the tier has been emptied. */
  get isTiered(): boolean {
    return this.#core.config.localRetention !== undefined || this.#tier.endOffset >= 0
  }

  /** True if the last check has kept uploaded segments that are past the local retention. */
  get hasExpiredCopies(): boolean {
    return this.isTiered && this.#isPostponed
  }

  /** The offset up to which `apply` would delete. Undefined if a limit makes no difference at this time. */
  get expiredOffset(): number | undefined {
    const { logStartOffset, segments } = this.#core
    const end = this.#endOf(segmentsToDelete(this.input))
    return end > logStartOffset || segments.all.some((one) => one.needsWriteTime) ? end : undefined
  }

  /**
   * Advances the log start offset. Retention deletes the files later. Until `saveLogStart` resolves, the records may
   * reappear after a crash.
   */
  deleteRecordsBefore(offset: number): void {
    const core = this.#core
    if (offset <= core.logStartOffset) return
    assert(
      offset <= core.logEndOffset,
      () => `log start offset ${offset} must not exceed the log end offset ${core.logEndOffset}`
    )
    core.advanceLogStart(offset)
  }

  /**
   * Removes old segments based on age, size and the log start offset. Their files are deleted after
   * `file.delete.delay.ms`, or immediately if disk space is low. Only then are records from `limit` on deleted,
   * and never those of a tiered log.
   */
  apply(limit = Infinity): Promise<void> {
    const core = this.#core
    return core.runExclusive(async () => {
      if (this.isTiered && limit > 0) await this.#tier.store()
      const nowMs = core.deps.clock.wallMs()
      core.producers.expire(nowMs - core.config.producerIdExpirationMs)
      for (const segment of core.segments.all) if (segment.needsWriteTime) await segment.loadWriteTime(nowMs)
      const count = this.#withoutPinned(this.#countDeletable(this.#inputAt(nowMs), limit))
      if (count > 0) await this.#retire(count)
      this.#sealForUpload(nowMs)
      if (core.deps.space.isFull) await core.segments.removeRetired()
    })
  }

  /** Returns what `apply` would delete now with `limits`, and keeps with the current limits. */
  preview(limits: RetentionLimits): Deletion {
    return additionalDeletion(this.#inputAt(this.#core.deps.clock.wallMs()), limits)
  }

  /** See `predictExpiry`. `limits` override the configured ones. */
  predict(limits: Partial<RetentionLimits> = {}): Promise<Expiry> {
    const { input } = this
    const { retentionBytes = input.retentionBytes, retentionMs = input.retentionMs } = limits
    return predictExpiry(this.#core, { ...input, retentionBytes, retentionMs })
  }

  /** The local segments, and the limits of the whole log. */
  get input(): RetentionInput {
    return this.#inputAt(this.#core.deps.clock.wallMs())
  }

  #inputAt(nowMs: number): RetentionInput {
    const core = this.#core
    return {
      segments: core.segments.all,
      retentionMs: core.config.retentionMs,
      retentionBytes: core.config.retentionBytes,
      highWatermark: core.highWatermark,
      logStartOffset: core.localStartOffset,
      nowMs
    }
  }

  /**
   * The wall clock time at which the next segment or producer id expires, assuming that the log does not change.
   * `apply` should be called at that time. The value is Infinity if nothing will expire.
   */
  get expiryMs(): number {
    const core = this.#core
    if (core.segments.hasRetired || this.#isPostponed || this.#wasPinned) return 0
    const { localRetention, producerIdExpirationMs } = core.config
    const { retentionMs } = localRetention ?? core.config
    const { newestMs } = core.segments.all[0]!
    return Math.min(
      retentionMs < 0 || newestMs < 0 ? Infinity : newestMs + retentionMs,
      core.producers.oldestSeenMs + producerIdExpirationMs
    )
  }

  /**
   * Rolls the active segment if its first record is older than max.compaction.lag.ms, because only sealed segments are
   * compacted. Appends also trigger this roll, so the method matters only for idle logs.
   */
  sealOverdue(): void {
    const core = this.#core
    // During a truncation, the log end offset is below the end of the segments, so a new one would be out of order.
    if (!core.state.isOpen || core.isTruncating || !core.compaction.isActiveOverdue) return
    try {
      core.roll()
    } catch (error) {
      core.state.fail(error)
    }
  }

  /** Advances the log start offset past the flushed segments that `apply` would remove, and changes no file. */
  advanceStart(limit = Infinity): Promise<void> {
    const core = this.#core
    return core.runExclusive(() => {
      const { all } = core.segments
      const count = all.some(({ needsWriteTime }) => needsWriteTime) ? 0 : this.#countDeletable(this.input, limit)
      const start = this.#endOf(count)
      if (start <= core.flushedOffset) this.#moveStart(start)
      return Promise.resolve()
    })
  }

  /** Only sealed segments are uploaded, so an idle log would otherwise keep records past its local retention. */
  #sealForUpload(nowMs: number): void {
    const core = this.#core
    const [{ localRetention }, { all }] = [core.config, core.segments]
    if (localRetention === undefined || all.length > 1 || !core.state.isOpen) return
    if (segmentsToDelete({ ...this.#inputAt(nowMs), ...localRetention }) > 0) core.roll()
  }

  #moveStart(start: number): void {
    const { highWatermark } = this.#core
    assert(start <= highWatermark, () => `retention must stop at the high watermark ${highWatermark}, not at ${start}`)
    if (this.isTiered) this.#tier.advanceLocalStart(start)
    else this.deleteRecordsBefore(start)
  }

  #endOf(segmentCount: number): number {
    return this.#core.segments.all[segmentCount]?.baseOffset ?? this.#core.logEndOffset
  }

  #withoutPinned(deletable: number): number {
    const { deps, pin } = this.#core
    const keptOffset = pin === undefined || deps.space.isFull ? Infinity : pin.keptOffset
    let count = deletable
    while (count > 0 && this.#endOf(count) > keptOffset) count--
    this.#wasPinned = count < deletable
    return count
  }

  /** Counts the segments before `end` that are past the local retention. */
  #countCopies(input: RetentionInput, end: number): number {
    const { localRetention = NO_LIMITS } = this.#core.config
    const highWatermark = Math.max(Math.min(input.highWatermark, end), input.logStartOffset)
    return segmentsToDelete({ ...input, ...localRetention, highWatermark })
  }

  #countDeletable(input: RetentionInput, limit: number): number {
    if (this.isTiered) {
      const replaceable = this.#countCopies(input, Math.min(limit, this.#tier.replaceableEnd))
      this.#isPostponed = replaceable < this.#countCopies(input, this.#tier.uploadedEnd)
      return replaceable
    }
    const count = segmentsToDelete(input)
    const end = this.#endOf(count)
    const { logger, partition, space, topic } = this.#core.deps
    const allowed = Math.max(limit, input.logStartOffset)
    this.#isPostponed = allowed < end && !space.isFull
    if (allowed < end && space.isFull) {
      const fields = { topic, partition, fromOffset: allowed, beforeOffset: end }
      logger.warn('low disk space, deleting expired records that may include scheduled jobs', fields)
    }
    return this.#isPostponed ? segmentsToDelete({ ...input, highWatermark: allowed }) : count
  }

  async #retire(count: number): Promise<void> {
    const core = this.#core
    if (count === core.segments.all.length) core.roll()
    const start = core.segments.all[count]!.baseOffset
    this.#moveStart(start)
    core.deps.logger.info('segments deleted by retention', {
      topic: core.deps.topic,
      partition: core.deps.partition,
      segments: count,
      logStartOffset: core.logStartOffset,
      ...(this.isTiered && { localLogStartOffset: core.localStartOffset })
    })
    await core.confirmFiles()
    const unsavedSnapshot = await core.durability.prepareRetirement(start)
    // Recovery takes a missing first segment for a lost one, unless the stored log start offset explains it.
    if (!(await core.durability.saveStartBeforeRetirement(start))) return core.deps.onChange()
    if (unsavedSnapshot === undefined) await mirrorStartSnapshot(core, start)
    await removeOldSnapshots(core.deps, start)
    assert(
      start <= core.localStartOffset && start === core.segments.all[count]!.baseOffset,
      () =>
        `retention must delete only segments before the local log start ${core.localStartOffset}, not up to ${start}`
    )
    // Remove the segments durably first. If a crash left them without their transaction indexes, aborted records would
    // become visible.
    await core.segments.retire(count, core.config.fileDeleteDelayMs)
    await core.producers.aborted.deleteBefore(core.deps, start)
    core.durability.segmentsRemoved()
    if (unsavedSnapshot === undefined) return
    await core.segments.removeRetired()
    await core.durability.saveStartSnapshot(start, unsavedSnapshot)
    await mirrorStartSnapshot(core, start)
  }
}
