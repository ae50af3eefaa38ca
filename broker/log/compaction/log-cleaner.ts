// Schedules log compaction. Logs are compacted one at a time, starting with the highest dirty ratio. A failed
// compaction is retried with exponential backoff.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import { BackgroundTask } from '../../../src/lib/base/background-task.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import { backoffMs } from '../../../src/lib/base/retry.ts'
import { DiskError, type Clock, type Logger, type Metrics, type Random, type Timers } from '../../../src/lib/ports.ts'
import type { HostedLog } from '../hosted-log.ts'
import type { PassLimits, PassResult } from './log-compaction.ts'
import type { PartitionLog } from '../partition-log.ts'
import type { SegmentCleaning } from './segment-cleaner.ts'
import { STALE } from '../segment/pooled-file.ts'

const BACKOFF_MAX_MS = 600_000
const FAILING = 'weir_log_cleaner_failing'

export interface LogCleanerDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly cleaning: SegmentCleaning
  /** The interval between checks for logs to compact (log.cleaner.backoff.ms). */
  intervalMs(): number
  /** Returns the logs that may need compaction. */
  logs(): Iterable<HostedLog>
  /** Schedules a scrub of the log to locate corruption that a compaction pass encountered. */
  scrub(hosted: HostedLog): void
  limits(): PassLimits
}

interface CompactionFailure extends HostedLog {
  readonly attempts: number
  readonly retryMs: number
}

export class LogCleaner {
  readonly #deps: LogCleanerDependencies
  readonly #failures = new Map<PartitionLog, CompactionFailure>()
  readonly #rounds: BackgroundTask
  readonly #passes = new SerialQueue()
  /** The logs whose pass waits for a refresh of their holds, which can outlast a round. */
  readonly #waiting = new Set<PartitionLog>()
  #pass: { readonly log: PartitionLog; readonly ioBytesPerSecond: number } | undefined
  #closed = false

  constructor(deps: LogCleanerDependencies) {
    this.#deps = deps
    this.#rounds = new BackgroundTask(
      deps.timers,
      () => deps.intervalMs(),
      () => this.#cleanAll()
    ).start()
  }

  /** Must be called when the interval or the rate limit has changed. */
  reschedule(): void {
    this.#rounds.reschedule()
    // A pass keeps its rate limit, and can take hours. Abort it, so that the next round repeats it at the new rate.
    if (this.#pass?.ioBytesPerSecond !== this.#deps.limits().ioBytesPerSecond) this.#pass?.log.compaction.abort()
  }

  /** Aborts the running compaction pass. Once the promise resolves, the cleaner performs no more writes. */
  async close(): Promise<void> {
    this.#closed = true
    this.#rounds.stop()
    for (const { log } of this.#deps.logs()) log.compaction.abort()
    await this.#rounds.idle()
    await this.#endCleaning()
  }

  async #cleanAll(): Promise<void> {
    this.#pruneFailures()
    for (const { log } of this.#deps.logs()) log.retention.sealOverdue()
    /** Logs whose pass was aborted or held back. They are skipped until the next round. */
    const aborted = new Set<PartitionLog>()
    for (let due = this.#listDue(aborted); due.length > 0 && !this.#closed;) {
      const hosted = due.shift()!
      const { log } = hosted
      if (!log.isOpen) continue
      const checked = log.cleanup.refresh('compaction', log.compaction.range?.endOffset ?? 0)
      // A slow hold source must not delay the compaction of other logs.
      const end = await Promise.race([checked, new Promise<void>((resolve) => this.#deps.timers.soon(resolve))])
      if (end === undefined) void this.#cleanLater(hosted, checked)
      if (end === undefined || !(await this.#passes.run(() => this.#clean(hosted, end)))) aborted.add(log)
      else due = this.#listDue(aborted)
    }
    await this.#endCleaning()
  }

  async #cleanLater(hosted: HostedLog, checked: Promise<number>): Promise<void> {
    this.#waiting.add(hosted.log)
    const end = await checked
    await this.#passes.run(() => this.#clean(hosted, end))
    this.#waiting.delete(hosted.log)
  }

  #endCleaning(): Promise<void> {
    return this.#passes.run(() => Promise.resolve(this.#deps.cleaning.end()))
  }

  /** The dirtiest log is first. Held logs are due in every round, so a new list after each would take quadratic time. */
  #listDue(except: ReadonlySet<PartitionLog>): HostedLog[] {
    const due: { readonly hosted: HostedLog; readonly ratio: number }[] = []
    for (const hosted of this.#deps.logs()) {
      const { log } = hosted
      const range = log.offline || except.has(log) || this.#waiting.has(log) ? undefined : log.compaction.range
      const isBackingOff = (this.#failures.get(log)?.retryMs ?? 0) > this.#deps.clock.monotonicMs()
      if (range?.isDue !== true || isBackingOff || log.corruptRanges.length > 0) continue
      due.push({ hosted, ratio: range.dirtyRatio })
    }
    return due.sort((a, b) => b.ratio - a.ratio).map(({ hosted }) => hosted)
  }

  /** Runs one compaction pass on a log. Resolves with false if the pass was aborted or held back. */
  async #clean(hosted: HostedLog, maxEnd: number): Promise<boolean> {
    if (this.#closed || !hosted.log.isOpen || hosted.log.compaction.releasedRange(maxEnd)?.isDue !== true) return false
    const startMs = this.#deps.clock.monotonicMs()
    const limits = this.#deps.limits()
    this.#pass = { log: hosted.log, ioBytesPerSecond: limits.ioBytesPerSecond }
    try {
      const result = await hosted.log.compaction.run(this.#deps.cleaning, limits, maxEnd)
      if (result === undefined) return false
      this.#recordSuccess(hosted, result, this.#deps.clock.monotonicMs() - startMs)
    } catch (error) {
      this.#recordFailure(hosted, error)
    } finally {
      this.#pass = undefined
    }
    return true
  }

  #recordSuccess({ log, partition, topic }: HostedLog, result: PassResult, durationMs: number): void {
    const { logger, metrics } = this.#deps
    if (this.#failures.delete(log)) metrics.gauge(FAILING, undefined, { topic, partition: String(partition) })
    metrics.count('weir_log_compacted_bytes_total', result.bytesBefore)
    logger.info('log compacted', { topic, partition, ...result, durationMs: Math.round(durationMs) })
  }

  #recordFailure(hosted: HostedLog, error: unknown): void {
    const { clock, logger, metrics, random } = this.#deps
    const { log, partition, topic } = hosted
    const attempts = (this.#failures.get(log)?.attempts ?? 0) + 1
    const pauseMs = backoffMs({ firstMs: this.#deps.intervalMs(), maxMs: BACKOFF_MAX_MS }, attempts, random)
    this.#failures.set(log, { ...hosted, attempts, retryMs: clock.monotonicMs() + pauseMs })
    metrics.gauge(FAILING, 1, { topic, partition: String(partition) })
    const fields = { topic, partition, attempts, retryInMs: Math.round(pauseMs) }
    if (error instanceof DiskError) {
      if (['EBADMSG', 'EIO', STALE].includes(error.code)) this.#deps.scrub(hosted)
      logger.warn('log compaction failed, retrying later', {
        ...fields,
        code: error.code,
        path: error.path,
        reason: error.message
      })
    } else {
      logger.error('unexpected error during log compaction', {
        ...fields,
        error: isError(error) ? (error.stack ?? error.message) : String(error)
      })
    }
  }

  /** Clears the failure state of logs that were deleted or reopened. */
  #pruneFailures(): void {
    const open = new Set(Array.from(this.#deps.logs(), ({ log }) => log))
    for (const { log, partition, topic } of this.#failures.values()) {
      if (open.has(log)) continue
      this.#failures.delete(log)
      this.#deps.metrics.gauge(FAILING, undefined, { topic, partition: String(partition) })
    }
  }
}
