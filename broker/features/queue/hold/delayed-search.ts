// Finds the delayed jobs of a partition that no queue reads yet. It reads only the records that are about to be removed,
// and holds whatever it has not read.

import { noop, withTimeout, yieldToEventLoop, type Semaphore } from '../../../../src/lib/base/async.ts'
import { DUE_TIME_HEADER } from '../../../../src/lib/base/due-time.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { NodeClock } from '../../../../src/lib/ports.ts'
import { batchBytes } from '../../../../src/lib/records/batch.ts'
import { batchesIn, RecordWalker } from '../../../../src/lib/records/record.ts'
import { RECORD_REMOVAL, type Hold } from '../../../log/cleanup/hold.ts'
import type { HostedLog } from '../../../log/hosted-log.ts'
import { offsetAfterUnrepairable, readFault } from '../../../replica/fetch/read-fault.ts'
import { hasRecords } from '../batch-reader.ts'
import { fromLetter } from '../dead/letter-format.ts'
import { openRecords, type DecodeDependencies } from '../decoded-batch.ts'
import { readDueTime } from '../schedule/scanner.ts'
import { ignoreFault } from './queue-table.ts'

export interface DelayedSearchDependencies extends Pick<DecodeDependencies, 'recompress'> {
  readonly clock: NodeClock
  readonly boundary: ErrorBoundary
  /** Limits the concurrent reads of all searches. */
  readonly reads: Semaphore
  /** False once this broker no longer leads the partition. */
  isActive(): boolean
  /** Limits the search to some offsets. */
  isSelected?(offset: number): boolean
  onFound(): void
}

/** The jobs in [`first`, `end`) have all been due for `ABANDONED_AFTER_MS`. */
export interface AbandonedJobs {
  readonly first: number
  readonly end: number
  readonly jobs: number
}

const ABANDONED_AFTER_MS = 30 * 86_400_000
/** After this time, a search continues in the background. */
const WAIT_MS = 1_000
const STEP_BYTES = 512 * 1024
const HEADER_KEY = Buffer.from(DUE_TIME_HEADER)

/** An instance serves at most one leader epoch. */
export class DelayedSearch {
  readonly #deps: DelayedSearchDependencies
  readonly #hosted: HostedLog
  /** The only jobs before this offset are those in `abandoned`. */
  #offset = 0
  #end = 0
  /** The time at which the job at `#offset` is due. Undefined if that record has not been read. */
  #dueMs: number | undefined
  #running: Promise<void> | undefined
  abandoned: AbandonedJobs | undefined

  constructor(deps: DelayedSearchDependencies, hosted: HostedLog) {
    this.#deps = deps
    this.#hosted = hosted
  }

  /** `jobsEnd` is the offset from which the log is known to have no jobs. */
  holds(jobsEnd: number): readonly Hold[] {
    const hold = (name: string, offset: number): Hold => ({ kind: 'delayed-job', name, offset, blocks: RECORD_REMOVAL })
    const holds = this.abandoned === undefined ? [] : [hold('abandoned', this.abandoned.first)]
    if (this.#offset < jobsEnd) holds.push(hold(this.#dueMs === undefined ? 'unsearched' : '', this.#offset))
    return holds
  }

  /** Searches up to `end`, and forgets the jobs before `start`. */
  async advance(start: number, end: number): Promise<void> {
    const { boundary } = this.#deps
    this.#end = Math.max(this.#end, end)
    this.#running ??= this.#run(start)
      .catch((error: unknown) => boundary.fail(error))
      .finally(() => (this.#running = undefined))
    await withTimeout(boundary, this.#running, WAIT_MS, () => new Error()).catch(noop)
  }

  async #run(start: number): Promise<void> {
    if (start > (this.abandoned?.first ?? this.#offset)) {
      this.#offset = start
      this.abandoned = this.#dueMs = undefined
    }
    if (this.#dueMs !== undefined && this.#isAbandoned(this.#dueMs)) this.#dueMs = undefined
    for (let previous = -1; previous < this.#offset && this.#offset < this.#end && this.#dueMs === undefined;) {
      previous = this.#offset
      await this.#deps.reads.run(() => this.#step())
    }
    this.#end = 0
  }

  #isAbandoned(dueMs: number): boolean {
    return (this.#deps.clock.agreedMs() ?? 0) - dueMs >= ABANDONED_AFTER_MS
  }

  async #step(): Promise<void> {
    const { log, partition, topic } = this.#hosted
    await yieldToEventLoop(this.#deps.boundary)
    if (!log.isOpen || !this.#deps.isActive()) return
    const offset = Math.max(this.#offset, log.logStartOffset)
    try {
      const request = { offset, endOffset: log.highWatermark, maxBytes: STEP_BYTES, atLeastOneBatch: true }
      const { bytes, nextOffset } = await log.read(request)
      await this.#searchBatches(Buffer.from(bytes))
      if (this.#dueMs === undefined) this.#offset = nextOffset
    } catch (error) {
      if (readFault(topic, partition, error) === undefined) throw error
      // Only records that no replica can repair are passed. Any other fault pauses the search.
      this.#offset = offsetAfterUnrepairable(error) ?? this.#offset
    }
  }

  async #searchBatches(batches: Uint8Array): Promise<void> {
    const { boundary: timers, recompress } = this.#deps
    let searchedBytes = 0
    for (const at of batchesIn(batches)) {
      const batch = batches.subarray(at, at + batchBytes(batches, at))
      const records = hasRecords(batch) ? await openRecords({ recompress, timers }, batch) : undefined
      if (records === undefined) continue
      const { buffer, byteOffset, length } = records.bytes
      // A search of the bytes is much faster than walking the records.
      if (Buffer.from(buffer, byteOffset, length).includes(HEADER_KEY)) this.#searchRecords(batch)
      if (this.#dueMs !== undefined) return
      if ((searchedBytes += length) < STEP_BYTES) continue
      searchedBytes = 0
      await yieldToEventLoop(timers)
    }
  }

  #searchRecords(batch: Uint8Array): void {
    try {
      for (const walker = new RecordWalker(batch, 0); this.#dueMs === undefined && walker.next();) {
        const { offset, timestamp } = walker
        const dueMs = offset < this.#offset ? 0 : readDueTime(walker)
        // A dead letter keeps the due time of its job, but is not a job.
        if (dueMs !== 0 && fromLetter(walker).headers.topic === undefined)
          this.#addJob(offset, Math.max(dueMs ?? 0, timestamp))
      }
    } catch (error) {
      ignoreFault(error)
    }
  }

  #addJob(offset: number, dueMs: number): void {
    this.#deps.onFound()
    if (this.#deps.isSelected?.(offset) === false) return
    this.#offset = offset
    if (this.#isAbandoned(dueMs)) {
      const { first = offset, jobs = 0 } = this.abandoned ?? {}
      this.abandoned = { first, end: ++this.#offset, jobs: jobs + 1 }
    } else {
      this.#dueMs = dueMs
    }
  }
}
