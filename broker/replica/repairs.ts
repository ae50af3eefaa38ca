// Repairs corrupt records by fetching them from other replicas, one range at a time. This module also tracks the ranges
// that are still corrupt. Readers and metrics use that information, and the controller uses it to move leadership to an
// intact replica.

import { WeirError } from '../../src/base/error-code.ts'
import { DiskError, type Clock, type Logger, type Metrics, type Timer, type Timers } from '../../src/ports.ts'
import type { DamagedRange, ReadCopyRequest, ReadCopyResponse } from '../../src/rpc/messages.ts'
import { CorruptRangeError, type CorruptRange } from '../log/segment/corruption.ts'
import type { HostedLog } from '../log/hosted-log.ts'
import type { CopyRequest } from '../log/repair/segment-repair.ts'

const RETRY_MS = 1_000
/** How long to keep retrying an unresponsive replica before readers are told that there is no intact copy. */
const UNRESPONSIVE_TIMEOUT_MS = 30_000
/** The maximum number of corrupt ranges that one heartbeat reports. */
const REPORTED_MAX = 100
/** The maximum number of corrupt ranges that one heartbeat reports for a single log. */
const REPORTED_PER_LOG_MAX = 10
const CORRUPT_RECORDS_GAUGE = 'weir_log_damaged_records'

export interface RepairsDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly metrics: Metrics
  /** Returns the other brokers that host a replica of the partition. */
  peersOf(topicId: string, partition: number): readonly number[]
  /** Reads a range from another broker. Rejects with a WeirError if that broker or its replica is unavailable. */
  readCopy(brokerId: number, request: ReadCopyRequest): Promise<ReadCopyResponse>
}

export class Repairs {
  readonly #deps: RepairsDependencies
  /** The corrupt ranges of each log, and the monotonic time at which each was found. */
  readonly #corruptRanges = new Map<HostedLog, Map<CorruptRange, number>>()
  /** Set while a repair round is scheduled or running. */
  #timer: Timer | undefined
  #closed = false

  constructor(deps: RepairsDependencies) {
    this.#deps = deps
  }

  /** The corrupt ranges to report in the next heartbeat. */
  get ranges(): readonly DamagedRange[] {
    return [...this.#corruptRanges]
      .flatMap(([hosted, known]) =>
        [...known.keys()]
          .slice(0, REPORTED_PER_LOG_MAX)
          .map((corrupt) => ({ ...rangeOf(hosted, corrupt), noGoodCopy: corrupt.hasNoCopy === true }))
      )
      .slice(0, REPORTED_MAX)
  }

  /** Called when corruption is found in a log. Schedules a repair round. */
  add(hosted: HostedLog): void {
    this.#update(hosted)
    this.#scheduleRound(0)
  }

  close(): void {
    this.#closed = true
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
  }

  #update(hosted: HostedLog): void {
    const { clock, logger, metrics } = this.#deps
    const known = this.#corruptRanges.get(hosted) ?? new Map<CorruptRange, number>()
    const present = new Set(hosted.log.isOpen ? hosted.log.corruptRanges : [])
    for (const corrupt of known.keys()) {
      if (present.has(corrupt)) continue
      known.delete(corrupt)
      metrics.gauge(CORRUPT_RECORDS_GAUGE, undefined, labelsOf(hosted, corrupt))
    }
    for (const corrupt of present) {
      metrics.gauge(CORRUPT_RECORDS_GAUGE, corrupt.to.offset - corrupt.from.offset, labelsOf(hosted, corrupt))
      if (known.has(corrupt)) continue
      known.set(corrupt, clock.monotonicMs())
      metrics.count('weir_log_damage_found_total')
      logger.error('found corrupt records on disk', { ...rangeOf(hosted, corrupt), reason: corrupt.reason })
    }
    if (known.size > 0) this.#corruptRanges.set(hosted, known)
    else if (this.#corruptRanges.delete(hosted)) hosted.log.repairer.finish()
  }

  #scheduleRound(delayMs: number): void {
    if (this.#closed || this.#corruptRanges.size === 0) return
    this.#timer ??= this.#deps.timers.after(delayMs, () => {
      void this.#round()
    })
  }

  async #round(): Promise<void> {
    for (const [hosted, known] of this.#corruptRanges) {
      this.#update(hosted)
      for (const [corrupt, foundMs] of known) {
        if (this.#closed) return
        await this.#repair(hosted, corrupt, foundMs)
        this.#update(hosted)
      }
    }
    this.#timer = undefined
    this.#scheduleRound(RETRY_MS)
  }

  async #repair(hosted: HostedLog, corrupt: CorruptRange, foundMs: number): Promise<void> {
    const { clock, logger, metrics } = this.#deps
    const range = rangeOf(hosted, corrupt)
    const unresponsive = new Set<number>()
    try {
      await hosted.log.repairer.repair(corrupt, (request) => this.#fetch(hosted, request, unresponsive))
      if (hosted.log.corruptRanges.includes(corrupt)) return
      metrics.count('weir_log_damage_repaired_total')
      logger.warn('repaired corrupt records', { ...range, afterMs: Math.round(clock.monotonicMs() - foundMs) })
    } catch (error) {
      if (error instanceof DiskError) {
        return logger.warn('failed to repair corrupt records, retrying', {
          ...range,
          code: error.code,
          reason: error.message
        })
      }
      if (!(error instanceof CorruptRangeError)) throw error
      const isRetryPending = unresponsive.size > 0 && clock.monotonicMs() - foundMs < UNRESPONSIVE_TIMEOUT_MS
      if (error.range !== corrupt || corrupt.hasNoCopy === true || isRetryPending) return
      corrupt.hasNoCopy = true
      logger.error('no replica has an intact copy of the corrupt records', {
        ...range,
        unanswered: [...unresponsive].join()
      })
    }
  }

  /** See `FetchCopy`. Brokers that fail to respond are added to `unresponsive` and skipped on later calls. */
  async #fetch({ partition, topicId }: HostedLog, request: CopyRequest, unresponsive: Set<number>) {
    for (const brokerId of this.#deps.peersOf(topicId, partition)) {
      if (unresponsive.has(brokerId) || this.#closed) continue
      try {
        const copy = await this.#deps.readCopy(brokerId, { topicId, partition, ...request })
        if (copy.found && (copy.compactionChecked || request.minCleanedOffset === 0)) return copy.batches
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        unresponsive.add(brokerId)
      }
    }
    return undefined
  }
}

function rangeOf({ partition, topic }: HostedLog, { from, to }: CorruptRange): Omit<DamagedRange, 'noGoodCopy'> {
  return { topic, partition, firstOffset: from.offset, lastOffset: to.offset - 1 }
}

function labelsOf({ partition, topic }: HostedLog, { from, to }: CorruptRange): Readonly<Record<string, string>> {
  return { topic, partition: String(partition), offsets: `${from.offset}-${to.offset - 1}` }
}
