// Repairs corrupt records by fetching them from other replicas, one range at a time. This module also tracks the ranges
// that are still corrupt. Readers and metrics use that information, and the controller uses it to move leadership to an
// intact replica.
//
// The bucket is the last source for the uploaded records of a tiered log.
// If no replica has a copy that fits, as when the logs were compacted differently, a follower replaces its whole log.

import { WeirError, weirError } from '../../../src/lib/base/error-code.ts'
import { DiskError, type Clock, type Logger, type Metrics, type Timer, type Timers } from '../../../src/lib/ports.ts'
import type { DamagedRange, ReadCopyRequest, ReadCopyResponse } from '../../../src/lib/rpc/messages.ts'
import { batchBytes, lastOffset } from '../../../src/lib/records/batch.ts'
import { CorruptRangeError, type CorruptRange } from '../../log/segment/corruption.ts'
import type { HostedLog } from '../../log/hosted-log.ts'
import type { ReplicaReadRequest } from '../../log/repair/segment-repair.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'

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
  /** Returns the leader of the partition, or undefined if it has none or this broker leads it. */
  otherLeaderOf(topicId: string, partition: number): number | undefined
  /** Reads a range from another broker. Rejects with a WeirError if that broker or its replica is unavailable. */
  readReplica(brokerId: number, request: ReadCopyRequest): Promise<ReadCopyResponse>
}

export class Repairs {
  readonly #deps: RepairsDependencies
  /** The corrupt ranges of each log, and the monotonic time at which each was found. */
  readonly #corruptRanges = new Map<HostedLog, Map<CorruptRange, number>>()
  /** The logs whose only corrupt records are deleted ones. They are neither reported nor copied. */
  readonly #toRewrite = new Set<HostedLog>()
  /** The offset at which the leader's log was last found to be unreadable. */
  readonly #leaderFaults = new WeakMap<HostedLog, number>()
  /** The logs that repair rounds skip. See `takeOver`. */
  readonly #takenOver = new Set<HostedLog['log']>()
  #latestRepair: Promise<void> | undefined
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
          .map((corrupt) => ({ ...rangeOf(hosted, corrupt), noGoodCopy: corrupt.hasNoIntactReplica === true }))
      )
      .slice(0, REPORTED_MAX)
  }

  /** Called when corruption is found in a log. Schedules a repair round. */
  add(hosted: HostedLog): void {
    this.#update(hosted)
    this.#scheduleRound(0)
  }

  /** Tries once more to repair `log`, and then runs `act` while no round repairs it. Rejects if another call is active. */
  async takeOver<T>(log: HostedLog['log'], act: () => Promise<T>): Promise<T> {
    if (this.#takenOver.has(log)) {
      throw weirError('KAFKA_STORAGE_ERROR', 'an earlier request is still working on these corrupt records', 'retry')
    }
    this.#takenOver.add(log)
    const hosted = [...this.#corruptRanges.keys()].find((one) => one.log === log)
    try {
      await this.#latestRepair
      for (const [corrupt, foundMs] of (hosted && this.#corruptRanges.get(hosted)) ?? []) {
        await this.#repair(hosted!, corrupt, foundMs)
      }
      return await act()
    } finally {
      this.#takenOver.delete(log)
      if (hosted !== undefined) this.add(hosted)
    }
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
    if (known.size === 0 && hosted.log.isOpen && hosted.log.repairer.deletedCorruptRange) this.#toRewrite.add(hosted)
    else this.#toRewrite.delete(hosted)
    if (known.size > 0) this.#corruptRanges.set(hosted, known)
    else if (!this.#takenOver.has(hosted.log) && this.#corruptRanges.delete(hosted)) hosted.log.repairer.finish()
  }

  #scheduleRound(delayMs: number): void {
    if (this.#closed || this.#corruptRanges.size + this.#toRewrite.size === 0) return
    this.#timer ??= this.#deps.timers.after(delayMs, () => {
      void this.#round()
    })
  }

  async #round(): Promise<void> {
    for (const [hosted, known] of this.#corruptRanges) {
      this.#update(hosted)
      for (const [corrupt, foundMs] of known) {
        if (this.#closed) return
        if (this.#takenOver.has(hosted.log)) break
        this.#latestRepair = this.#repair(hosted, corrupt, foundMs)
        await this.#latestRepair
        this.#update(hosted)
      }
    }
    for (const hosted of this.#toRewrite) {
      if (this.#closed) return
      if (this.#takenOver.has(hosted.log)) continue
      this.#latestRepair = this.#dropDeleted(hosted)
      await this.#latestRepair
      this.#update(hosted)
    }
    this.#timer = undefined
    this.#scheduleRound(RETRY_MS)
  }

  /** Rewrites a segment without its corrupt, deleted records. */
  async #dropDeleted({ log, partition, topic }: HostedLog): Promise<void> {
    const range = log.isOpen ? log.repairer.deletedCorruptRange : undefined
    try {
      if (range !== undefined) await log.repairer.repair(range, () => Promise.resolve(undefined))
    } catch (error) {
      // The rewrite has found corrupt records that are still needed, and their repair comes first.
      if (error instanceof CorruptRangeError) return
      if (!(error instanceof DiskError)) throw error
      this.#deps.logger.warn('failed to repair corrupt records, retrying', {
        topic,
        partition,
        code: error.code,
        reason: error.message
      })
    }
  }

  async #repair(hosted: HostedLog, corrupt: CorruptRange, foundMs: number): Promise<void> {
    const { clock, logger, metrics } = this.#deps
    const range = rangeOf(hosted, corrupt)
    const unresponsive = new Set<number>()
    const bucket = { isUnavailable: false }
    const fetchUploaded = ({ endOffset, offset }: ReplicaReadRequest) =>
      hosted.log.tier.readForRepair(offset, endOffset).catch((error: unknown) => {
        if (!(error instanceof RemoteReadError)) throw error
        bucket.isUnavailable = true
        return undefined
      })
    try {
      await hosted.log.repairer.repair(
        corrupt,
        async (request) => (await this.#fetch(hosted, request, unresponsive)) ?? fetchUploaded(request)
      )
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
      // A rewrite can run into more corruption, which the next round includes.
      if (this.#corruptRanges.get(hosted)?.has(error.range) !== true) return
      if (await this.#replaceLog(hosted, corrupt, unresponsive)) return
      // Readers must not be told to skip records that the bucket has.
      if (bucket.isUnavailable) return
      const isRetryPending = unresponsive.size > 0 && clock.monotonicMs() - foundMs < UNRESPONSIVE_TIMEOUT_MS
      if (error.range !== corrupt || corrupt.hasNoIntactReplica === true || isRetryPending) return
      corrupt.hasNoIntactReplica = true
      logger.error('no replica has an intact copy of the corrupt records', {
        ...range,
        unanswered: [...unresponsive].join()
      })
    }
  }

  /**
   * Discards the log if the leader can replace it, and resolves with true in that case. All of the leader's copy is read
   * first, because this log may hold the last intact copy of some other range.
   */
  async #replaceLog(hosted: HostedLog, corrupt: CorruptRange, unresponsive: Set<number>): Promise<boolean> {
    const { log, partition, topicId } = hosted
    const leader = this.#deps.otherLeaderOf(topicId, partition)
    if (leader === undefined) return false
    // The high watermark may be stale, so the leader must have the whole log. A diverging tail is soon truncated.
    const endOffset = log.logEndOffset
    const request = { endOffset, leaderEpoch: log.epochs.epochAt(endOffset - 1), minCleanedOffset: 0 }
    const read = (offset: number) =>
      this.#fetch(hosted, { ...request, offset: Math.max(offset, log.localLogStartOffset) }, unresponsive, [leader])
    // Start where a failure is most likely, so that a retry does not read the whole log again.
    if ((await read(this.#leaderFaults.get(hosted) ?? corrupt.from.offset)) === undefined) return false
    for (let offset = log.localLogStartOffset; offset < endOffset;) {
      const bytes = await read(offset)
      if (bytes === undefined) {
        this.#leaderFaults.set(hosted, offset)
        return false
      }
      offset = endOffset
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) offset = lastOffset(bytes, at) + 1
    }
    if (this.#deps.otherLeaderOf(topicId, partition) !== leader || !log.corruptRanges.includes(corrupt)) return false
    log.repairer.discard(`no replica has a copy that fits, so the log is copied from broker ${leader}`)
    return true
  }

  /** See `FetchFromReplica`. Brokers that fail to respond are added to `unresponsive` and skipped on later calls. */
  async #fetch(
    { partition, topicId }: HostedLog,
    request: ReplicaReadRequest,
    unresponsive: Set<number>,
    peers = this.#deps.peersOf(topicId, partition)
  ) {
    for (const brokerId of peers) {
      if (unresponsive.has(brokerId) || this.#closed) continue
      try {
        const response = await this.#deps.readReplica(brokerId, { topicId, partition, ...request })
        if (response.found && (response.compactionChecked || request.minCleanedOffset === 0)) return response.batches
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
