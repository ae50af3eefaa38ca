// Searches for delayed jobs among the records whose append may not have marked their topic: those that a mirror has
// copied, and those from before feature level 3 or a recovery of the metadata. They are read just before their cleanup.

import { noop, SerialQueue, withTimeout, yieldToEventLoop } from '../../../src/base/async.ts'
import { DUE_TIME_HEADER } from '../../../src/base/due-time.ts'
import { WeirError } from '../../../src/base/error-code.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../src/error-boundary.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { firstLocalEpoch } from '../../../src/metadata/mirror.ts'
import type { Ports } from '../../../src/ports.ts'
import { batchBytes } from '../../../src/records/batch.ts'
import { batchesIn, RecordWalker } from '../../../src/records/record.ts'
import type { Cleanup } from '../../log/cleanup-holds.ts'
import type { HostedLog } from '../../log/hosted-log.ts'
import { offsetAfterCorruption, readFault } from '../../replica/fetch/read-fault.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import { hasRecords } from '../batch-reader.ts'
import { openRecords } from '../decoded-batch.ts'
import { firstKeptOffset, keptLimits } from './kept-segments.ts'
import { readDueTime } from './scanner.ts'

export interface UncheckedRecordsDependencies extends BoundaryDependencies, Pick<Ports, 'clock' | 'logger'> {
  readonly replicas: Pick<ReplicaManager, 'jobTopics' | 'partition' | 'recompress'>
  image(): MetadataImage
  /** group.share.delayed.retention.bytes */
  keptBytesMax(): number
}

interface Search {
  /** No record before this offset is a delayed job. */
  offset: number
  end: number
  running?: Promise<void> | undefined
  /** The records before `offset` have been beyond the limits of `firstKeptOffset` since `sinceMs`. */
  excess?: { readonly offset: number; readonly sinceMs: number }
}

const GRACE_MS = 60_000
const STEP_BYTES = 512 * 1024
const HEADER_KEY = Buffer.from(DUE_TIME_HEADER)

export class UncheckedRecords {
  readonly #deps: UncheckedRecordsDependencies
  readonly #boundary: ErrorBoundary
  readonly #searches = { compaction: new WeakMap<object, Search>(), retention: new WeakMap<object, Search>() }
  /** The logs take turns, with one read at a time. */
  readonly #steps = new SerialQueue()

  constructor(deps: UncheckedRecordsDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'searching for delayed jobs' })
  }

  /**
   * Resolves with the offset up to which a cleanup of an unmarked topic may go. After `waitMs`, the search continues in
   * the background. It marks the topic if it finds a job.
   */
  async limit(hosted: HostedLog, cleanup: Cleanup, end: number, waitMs: number): Promise<number> {
    const { log, partition, topicId } = hosted
    const [start, uncheckedEnd] = [log.retention.holds.startOf(cleanup), this.#uncheckedEnd(hosted)]
    if (start >= uncheckedEnd) return Infinity
    // A follower adopts its leader's log start offset.
    if (cleanup === 'retention' && this.#deps.replicas.partition(topicId, partition)?.leader === undefined) return 0
    // The log overrides the result with a warning.
    if (cleanup === 'retention' && log.health.isDiskFull) return 0
    const search: Search = this.#searches[cleanup].get(log) ?? { offset: 0, end: 0 }
    this.#searches[cleanup].set(log, search)
    search.offset = Math.max(search.offset, start)
    search.end = Math.min(end, uncheckedEnd)
    if (!log.retention.isTiered) this.#skipExcess(hosted, cleanup, end, search)
    search.running ??= this.#run(hosted, search)
      .catch((error: unknown) => this.#boundary.fail(error))
      .finally(() => (search.running = undefined))
    if (waitMs > 0) await withTimeout(this.#boundary, search.running, waitMs, () => new Error()).catch(noop)
    return search.offset >= uncheckedEnd ? end : search.offset
  }

  /** Keeps a search that is slower than the producers from filling the disk. */
  #skipExcess({ log, partition, topic }: HostedLog, cleanup: Cleanup, end: number, search: Search): void {
    const [{ excess }, nowMs, bytesMax] = [search, this.#deps.clock.monotonicMs(), this.#deps.keptBytesMax()]
    const offset = Math.min(firstKeptOffset(log.retention, cleanup, end, bytesMax), search.end)
    const unsearchedRecords = Math.min(excess?.offset ?? 0, offset) - search.offset
    if (excess !== undefined && unsearchedRecords > 0) {
      if (nowMs - excess.sinceMs < GRACE_MS) return
      const fields = { topic, partition, cleanup, unsearchedRecords, limits: keptLimits(bytesMax) }
      this.#deps.logger.warn('log cleanup timed out searching older records for delayed jobs', fields)
      search.offset += unsearchedRecords
    }
    search.excess = { offset, sinceMs: nowMs }
  }

  #isUnmarked(topicId: string): boolean {
    const { jobTopics } = this.#deps.replicas
    return jobTopics?.needsMark(topicId) === true && !jobTopics.hasJobs(topicId)
  }

  #uncheckedEnd({ log, partition, topicId }: HostedLog): number {
    if (!this.#isUnmarked(topicId)) return 0
    const topic = this.#deps.image().topics.get(topicId)!
    // The current leader has checked what was produced to it, even before the upgrade was finalized.
    const produced = Math.min(topic.firstCheckedEpochs?.[partition] ?? 0, topic.partitions[partition]?.leaderEpoch ?? 0)
    const first = Math.max(produced, firstLocalEpoch(topic, partition))
    return first === 0 ? 0 : (log.epochs.entries.find(({ epoch }) => epoch >= first)?.startOffset ?? log.logEndOffset)
  }

  async #run(hosted: HostedLog, search: Search): Promise<void> {
    for (let previous = -1; previous < search.offset && search.offset < search.end; ) {
      previous = search.offset
      const next = await this.#steps.run(() => this.#step(hosted, search))
      search.offset = Math.max(search.offset, next)
    }
  }

  /** Resolves with the offset up to which there is no job. */
  async #step({ log, partition, topic, topicId }: HostedLog, search: Search): Promise<number> {
    await yieldToEventLoop(this.#boundary)
    const offset = Math.max(search.offset, log.logStartOffset)
    if (!log.isOpen || !this.#isUnmarked(topicId)) return offset
    try {
      const request = { offset, endOffset: log.highWatermark, maxBytes: STEP_BYTES, atLeastOneBatch: true }
      const { bytes, nextOffset } = await log.read(request)
      if (!(await this.#containsJob(Buffer.from(bytes)))) return nextOffset
      this.#deps.replicas.jobTopics!.markEventually(topicId)
      return offset
    } catch (error) {
      if (readFault(topic, partition, error) === undefined) throw error
      // Retention must be able to delete records that cannot be repaired. A fault of the bucket only pauses the search.
      return offsetAfterCorruption(error) ?? offset
    }
  }

  async #containsJob(batches: Uint8Array): Promise<boolean> {
    const { replicas, timers } = this.#deps
    let searchedBytes = 0
    for (const at of batchesIn(batches)) {
      const batch = batches.subarray(at, at + batchBytes(batches, at))
      const records = hasRecords(batch)
        ? await openRecords({ recompress: replicas.recompress, timers }, batch)
        : undefined
      if (records === undefined) continue
      const { buffer, byteOffset, length } = records.bytes
      // A search of the bytes is much faster than walking the records.
      if (Buffer.from(buffer, byteOffset, length).includes(HEADER_KEY) && hasDueTime(batch)) return true
      if ((searchedBytes += length) < STEP_BYTES) continue
      searchedBytes = 0
      await yieldToEventLoop(timers)
    }
    return false
  }
}

function hasDueTime(batch: Uint8Array): boolean {
  try {
    for (const walker = new RecordWalker(batch, 0); walker.next(); ) if (readDueTime(walker) !== 0) return true
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
  }
  return false
}
