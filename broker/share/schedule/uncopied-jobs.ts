// Keeps delayed jobs in the log while no queue can copy them, above all before the first worker has started. The records
// after such a job stay too, so their size and age are limited.

import { yieldToEventLoop } from '../../../src/base/async.ts'
import { DELAY_MS_MAX } from '../../../src/base/due-time.ts'
import { NODE } from '../../../src/base/principal.ts'
import type { Ports } from '../../../src/ports.ts'
import type { Cleanup } from '../../log/cleanup-holds.ts'
import { readPartition, type ReadDependencies } from '../../replica/fetch/partition-read.ts'
import type { Partition } from '../../replica/partition.ts'
import { BatchCache, BatchReader } from '../batch-reader.ts'
import { firstKeptOffset, firstKeptTieredOffset, keptLimits } from './kept-segments.ts'
import { scan } from './scanner.ts'

export interface UncopiedJobsDependencies
  extends ReadDependencies,
    Pick<Ports, 'clock' | 'logger' | 'metrics' | 'timers'> {
  /** group.share.delayed.retention.bytes */
  keptBytesMax(): number
}

/** A longer search continues at the next check, because the other logs wait for it. */
const SEARCH_MS = 1_000

/** An instance serves one kind of cleanup in one leader epoch. */
export class UncopiedJobs {
  readonly #deps: UncopiedJobsDependencies
  readonly #partition: Partition
  readonly #cleanup: Cleanup
  /** No job before this offset is kept. */
  #offset = 0
  /** The offset of the job that the search has last stopped at. */
  #found = -1
  #isSearching = false

  constructor(deps: UncopiedJobsDependencies, partition: Partition, cleanup: Cleanup) {
    this.#deps = deps
    this.#partition = partition
    this.#cleanup = cleanup
  }

  get isHolding(): boolean {
    return this.#found === this.#offset
  }

  /** Resolves with the first offset in [`from`, `end`) that must stay, or with `end`. */
  async hold(from: number, end: number): Promise<number> {
    if (!this.#isSearching) {
      const start = this.#partition.log.retention.holds.startOf(this.#cleanup)
      this.#offset = Math.max(this.#offset, start, Math.min(from, end))
      this.#isSearching = true
      await this.#advance(end).finally(() => (this.#isSearching = false))
    }
    return Math.min(this.#offset, end)
  }

  async #advance(end: number): Promise<void> {
    const { logger, metrics } = this.#deps
    const { health, localLogStartOffset, retention } = this.#partition.log
    const bytesMax = this.#deps.keptBytesMax()
    const needsSpace = health.isDiskFull && this.#cleanup === 'retention' && end > localLogStartOffset
    let keptFrom = needsSpace ? end : firstKeptOffset(retention, this.#cleanup, end, bytesMax)
    if (retention.isTiered && !needsSpace) keptFrom = await firstKeptTieredOffset(this.#deps.timers, retention, end)
    if (this.#offset >= end || (this.isHolding && this.#offset >= keptFrom)) return
    const jobs = await this.#search(keptFrom, end)
    const fields = { topic: this.#partition.topic, partition: this.#partition.index, cleanup: this.#cleanup }
    if (jobs > 0 || this.#offset < keptFrom) {
      metrics.count('weir_queue_jobs_deleted_total', jobs)
      logger.warn('no longer keeping delayed jobs that no queue has read', {
        ...fields,
        jobs,
        unsearchedRecords: Math.max(keptFrom - this.#offset, 0),
        limits: needsSpace ? 'log.min.free.bytes' : keptLimits(bytesMax)
      })
    }
    if (this.isHolding && this.#found >= keptFrom)
      logger.warn('postponing log cleanup until a queue reads a delayed job', { ...fields, offset: this.#found })
    this.#offset = Math.max(this.#offset, keptFrom)
  }

  /** Moves the offset toward the first job from `keptFrom` on, and resolves with the number of jobs that it passes. */
  async #search(keptFrom: number, end: number): Promise<number> {
    const [{ clock, timers }, reader] = [this.#deps, this.#createReader()]
    const delay = { topic: this.#partition.topic, maxMs: DELAY_MS_MAX, nowMs: Infinity }
    const deadlineMs = clock.monotonicMs() + SEARCH_MS
    let passed = 0
    while (this.#offset < end && clock.monotonicMs() < deadlineMs) {
      const { nextOffset, records } = await scan(reader, this.#offset, end - 1, { readsKeys: false, delay })
      for (const { dueMs, offset } of records) {
        if (dueMs === 0) continue
        if (offset >= keptFrom) {
          this.#offset = this.#found = offset
          return passed
        }
        passed++
      }
      if (nextOffset === this.#offset) break
      this.#offset = Math.min(nextOffset, end)
      reader.evictBefore(this.#offset)
      await yieldToEventLoop(timers)
    }
    return passed
  }

  #createReader(): BatchReader {
    const [deps, { index: partition, leaderEpoch, topic, topicId }] = [this.#deps, this.#partition]
    const isolation = 'uncommitted'
    return new BatchReader(
      { timers: deps.timers, recompress: deps.replicas.recompress, batchCache: new BatchCache() },
      {
        isolation: () => isolation,
        isInLog: () => true,
        hasRedriven: () => false,
        read: async (offset, maxBytes) =>
          readPartition(
            deps,
            { topic, topicId, partition, leaderEpoch, offset },
            { reader: NODE, scope: 'leader', isolation, maxBytes, atLeastOneBatch: true, borrows: false }
          )
      }
    )
  }
}
