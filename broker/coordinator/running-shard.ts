// Runs one shard on the leader of its partition: replays the partition's log, then appends records for the shard.
//
// A record is appended and then replayed synchronously, so the shard's state is never ahead of its log. Responses to
// clients are delayed until the records are replicated.

import { assert } from '../../src/lib/base/assert.ts'
import { deferred, noop, sleep } from '../../src/lib/base/async.ts'
import {
  err,
  errFrom,
  ErrorCode,
  fault,
  ok,
  WeirError,
  type Fault,
  type Result
} from '../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import { awaitParked } from '../../src/lib/base/timed-wait.ts'
import { yieldToEventLoop } from '../../src/lib/base/async.ts'
import { Priority } from '../../src/lib/base/scheduler.ts'
import { ErrorBoundary, INTERNAL_ERROR, type BoundaryDependencies } from '../../src/lib/error-boundary.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { NodeClock, Logger, Metrics, Random } from '../../src/lib/ports.ts'
import {
  baseOffset,
  isControl,
  isTransactional,
  lastOffsetDelta,
  producerEpoch,
  producerId
} from '../../src/lib/records/batch.ts'
import { BatchBuilder } from '../../src/lib/records/builder.ts'
import { isLossPadding } from '../../src/lib/records/padding.ts'
import { batchesIn, markerAt, recordsOf, RecordWalker } from '../../src/lib/records/record.ts'
import { LatestRecords, recordAt, type KeyedRecord } from './latest-records.ts'
import type { CoordinatorLog, RecordCodec, Shard, ShardContext, ShardWrite } from './shard.ts'
import type { ShardHandle } from './shard-calls.ts'
import { ShardTimers } from './shard-timers.ts'

export interface CoordinatorRuntimeDependencies<R, S extends Shard<R>> extends BoundaryDependencies {
  /** The name of the internal topic. */
  readonly topic: string
  readonly brokerId: number
  readonly codec: RecordCodec<R>
  /** Set if records are rarely overwritten, so that replaying all of them is faster than finding the latest ones. */
  readonly hasFewOverwrites?: true
  readonly clock: NodeClock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  /** The maximum time to wait for a write to be replicated, in ms. */
  readonly writeTimeoutMs: number
  image(): MetadataImage
  newShard(context: ShardContext<R>): S
}

const NOT_COORDINATOR = fault(
  'NOT_COORDINATOR',
  'this broker is no longer the coordinator',
  'rediscover the coordinator and retry'
)
export const LOADING = fault('COORDINATOR_LOAD_IN_PROGRESS', 'the coordinator is still loading its log', 'retry')
/** The delay before a failed log read is retried. */
const READ_RETRY_MS = 1_000
/** The maximum number of records replayed per event loop iteration. Replaying them takes a few milliseconds. */
const SLICE_RECORDS = 500
/** The approximate number of records scanned for duplicate keys per event loop iteration. */
const SLICE_SCANNED_RECORDS = 2_000

export class RunningShard<R, S extends Shard<R>> implements ShardHandle<S> {
  readonly #deps: CoordinatorRuntimeDependencies<R, S>
  /** Resolves when this shard may load its next slice of records. */
  readonly #nextSlice: () => Promise<void>
  readonly #partition: CoordinatorLog
  readonly #boundary: ErrorBoundary
  readonly #timers: ShardTimers
  /** One callback for each request in progress. Calling it fails the request with NOT_COORDINATOR. */
  readonly #requests = new Set<() => void>()
  readonly #shard: S
  #state: 'loading' | 'serving' | 'stopped' = 'loading'

  /** `onFailure` is called at most once, after an unexpected error has stopped the shard. */
  constructor(deps: CoordinatorRuntimeDependencies<R, S>, partition: CoordinatorLog, onFailure: () => void) {
    this.#deps = deps
    this.#nextSlice = () => yieldToEventLoop(deps.timers, Priority.shardLoad + partition.index)
    this.#partition = partition
    this.#boundary = new ErrorBoundary(deps, { coordinator: `${deps.topic}-${partition.index}` }, () => {
      const wasStopped = this.#state === 'stopped'
      this.stop()
      // A failed shard may have lost track of its pending requests, so fail them here.
      for (const end of this.#requests) end()
      this.#requests.clear()
      if (!wasStopped) onFailure()
    })
    this.#timers = new ShardTimers(this.#boundary)
    const { clock, random, metrics } = deps
    const logger = deps.logger.with({ topic: deps.topic, partition: partition.index })
    this.#shard = deps.newShard({
      partition: partition.index,
      leaderEpoch: partition.leaderEpoch,
      clock,
      timers: this.#timers,
      random,
      logger,
      metrics,
      image: () => deps.image(),
      batchBytesMax: () => partition.batchBytesMax,
      spawn: (task) => {
        this.#boundary.spawn(task)
      },
      write: (records, producer) => this.#write(records, producer),
      awaitReplication: () => this.#awaitReplication(),
      readBarrier: () => this.#readBarrier()
    })
  }

  get isServing(): boolean {
    return this.#state === 'serving'
  }

  /** Replays the whole log, then starts serving requests. `readBytes` returns the size of the next read. */
  start(readBytes: () => number): void {
    this.#boundary.spawn(this.#load(readBytes))
  }

  stop(): void {
    const wasServing = this.isServing
    this.#state = 'stopped'
    this.#timers.close()
    if (wasServing)
      this.#boundary.run(() => {
        this.#shard.stop()
      })
  }

  call<T>(use: (shard: S) => T, onError: (reason: Fault) => T): T {
    if (!this.isServing) return onError(NOT_COORDINATOR)
    try {
      return use(this.#shard)
    } catch (error) {
      this.#boundary.fail(error)
      return onError(INTERNAL_ERROR)
    }
  }

  async callAsync<T>(use: (shard: S) => Promise<T>, onError: (reason: Fault) => T): Promise<T> {
    if (!this.isServing) return onError(NOT_COORDINATOR)
    const { promise, reject, resolve } = deferred<T>()
    const end = () => {
      resolve(onError(NOT_COORDINATOR))
    }
    this.#requests.add(end)
    try {
      use(this.#shard).then(resolve, reject)
      return await promise
    } catch (error) {
      this.#boundary.fail(error)
      return onError(INTERNAL_ERROR)
    } finally {
      this.#requests.delete(end)
    }
  }

  // ---- load -------------------------------------------------------------------------------------------------

  async #load(readBytes: () => number): Promise<void> {
    const { clock, logger, topic } = this.#deps
    const { index, leaderEpoch, logStartOffset } = this.#partition
    const startMs = clock.monotonicMs()
    let offset = logStartOffset
    if (this.#shard.resume !== undefined) offset = (await this.#shard.resume()) ?? offset
    let records = 0
    let isReported = false
    while (this.#state === 'loading' && offset < this.#partition.logEndOffset) {
      const { bytes, nextOffset } = await this.#partition.read(offset, readBytes())
      if (nextOffset > offset) {
        records += await (this.#deps.hasFewOverwrites ? this.#replayEach(bytes) : this.#replayAll(bytes))
        offset = nextOffset
        continue
      }
      if (!isReported) logger.error('failed to read coordinator log, retrying', { topic, partition: index, offset })
      isReported = true
      await sleep(this.#timers, READ_RETRY_MS)
    }
    if (this.#state !== 'loading') return
    this.#state = 'serving'
    this.#shard.start()
    logger.debug('loaded coordinator partition', {
      topic,
      partition: index,
      leaderEpoch,
      records,
      ms: Math.round(clock.monotonicMs() - startMs)
    })
  }

  /**
   * Replays the batches in `read`, skipping overwritten records. Resolves with the count of all records, including the
   * skipped ones.
   */
  async #replayAll(read: Uint8Array): Promise<number> {
    // Use a plain Uint8Array: each record needs two views, and Buffer views are slower to create.
    const bytes = new Uint8Array(read.buffer, read.byteOffset, read.length)
    let latest = new LatestRecords()
    let count = 0
    let sliceEnd = 0
    for (const at of batchesIn(bytes)) {
      if (count >= sliceEnd) {
        await this.#nextSlice()
        sliceEnd = count + SLICE_SCANNED_RECORDS
      }
      try {
        if (isTransactional(bytes, at) || isLossPadding(bytes, at)) {
          // Replay the collected records first. Transactional batches, markers and losses must be applied in log order.
          await this.#replayLatest(latest)
          latest = new LatestRecords()
          if (isLossPadding(bytes, at)) this.#shard.replayLoss?.(lastOffsetDelta(bytes, at) + 1)
          else count += this.#replayTransaction(bytes, at)
        } else if (!isControl(bytes, at)) count += latest.add(bytes, at)
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        this.#reportUnreadable(baseOffset(bytes, at), error)
      }
    }
    await this.#replayLatest(latest)
    return count
  }

  /** Like `#replayAll`, but skips nothing. The topic must not have transactions. A malformed batch fails the shard. */
  async #replayEach(read: Uint8Array): Promise<number> {
    const bytes = new Uint8Array(read.buffer, read.byteOffset, read.length)
    let count = 0
    for (const at of batchesIn(bytes)) {
      if (isControl(bytes, at)) continue
      for (const walker = new RecordWalker(bytes, at); walker.next();) {
        if (count++ % SLICE_RECORDS === 0) await this.#nextSlice()
        if (this.#state !== 'loading') return count
        const decoded = this.#decode(recordAt(walker))
        if (decoded !== undefined) this.#shard.replay(decoded, walker.offset)
      }
    }
    return count
  }

  async #replayLatest(latest: LatestRecords): Promise<void> {
    let replayed = 0
    for (const record of latest) {
      if (replayed++ % SLICE_RECORDS === 0) await this.#nextSlice()
      if (this.#state !== 'loading') return
      const decoded = this.#decode(record)
      if (decoded !== undefined) this.#shard.replay(decoded, record.offset)
    }
  }

  /** Replays a transactional batch or a transaction marker, and returns the number of data records in it. */
  #replayTransaction(bytes: Uint8Array, at: number): number {
    if (this.#state !== 'loading') return 0
    const id = producerId(bytes, at)
    const marker = isControl(bytes, at) ? markerAt(bytes, at) : undefined
    if (marker !== undefined) this.#shard.endTransaction?.(id, marker.type === 'COMMIT')
    if (isControl(bytes, at)) return 0
    const producer = { producerId: id, producerEpoch: producerEpoch(bytes, at) }
    let count = 0
    for (const record of recordsOf(bytes, at)) {
      count++
      const decoded = this.#decode(record)
      if (decoded !== undefined) this.#shard.replayInTransaction?.(producer, decoded, record.offset)
    }
    return count
  }

  #decode({ offset, key, value }: KeyedRecord): R | undefined {
    const decoded: Result<R | undefined> =
      key === null ? err('INVALID_RECORD', 'coordinator record has no key') : this.#deps.codec.decode(key, value)
    if (decoded.ok) return decoded.value
    this.#reportUnreadable(offset, decoded.fault)
    return undefined
  }

  /** Applies a transaction marker that was just appended to the partition. */
  endTransaction(producer: number, isCommitted: boolean): void {
    // The call is ignored while the shard is loading, because the shard will read the marker from the log.
    this.call((shard) => {
      shard.endTransaction?.(producer, isCommitted)
    }, noop)
  }

  /** Logs a corrupt record or batch. Only its own contents are lost, and loading continues. */
  #reportUnreadable(offset: number, { message }: { readonly message: string }): void {
    this.#deps.logger.error('skipping corrupt coordinator records', {
      topic: this.#deps.topic,
      partition: this.#partition.index,
      offset,
      reason: message
    })
  }

  // ---- write ------------------------------------------------------------------------------------------------

  #write(records: readonly R[], producer?: ProducerIdAndEpoch): ShardWrite {
    if (this.#state !== 'serving') return failedWrite(NOT_COORDINATOR)
    if (records.length === 0) return { isAppended: false, replication: this.#awaitReplication() }
    const timestamp = this.#deps.clock.wallMs()
    const { batchBytesMax } = this.#partition
    // Copy each record at once. Thousands of live buffers would make garbage collection slow.
    const builder = new BatchBuilder()
    let bytes = 0
    for (const record of records) {
      const { key, value } = this.#deps.codec.encode(record)
      builder.append({ key, value, headers: [], timestamp })
      bytes += key.length + (value?.length ?? 0)
      // Stop encoding, because the batch is already too large to append. If every key contains a long group id,
      // encoding the remaining records could use gigabytes of memory.
      if (bytes > batchBytesMax) break
    }
    const batch = builder.build(producer === undefined ? {} : { ...producer, transactional: true })
    const appended = this.#partition.append(batch)
    if (!appended.ok) return failedWrite(asCoordinatorFault(appended.fault))
    assert(builder.count === records.length, 'the partition unexpectedly accepted a batch larger than batchBytesMax')
    for (const [index, record] of records.entries()) {
      const offset = appended.value - records.length + index
      if (producer === undefined) this.#shard.replay(record, offset)
      else this.#shard.replayInTransaction?.(producer, record, offset)
    }
    return { isAppended: true, replication: this.#awaitReplicas(appended.value) }
  }

  #awaitReplication(): Promise<Result<undefined>> {
    if (this.#state !== 'serving') return Promise.resolve(errFrom(NOT_COORDINATOR))
    return this.#awaitReplicas(this.#partition.logEndOffset)
  }

  async #readBarrier(): Promise<Result<undefined>> {
    const [replicated, isLeader] = await Promise.all([
      this.#awaitReplicas(this.#partition.logEndOffset),
      this.#confirmLeadership()
    ])
    return replicated.ok ? isLeader : replicated
  }

  #confirmLeadership(): Promise<Result<undefined>> {
    return new Promise((resolve) => {
      const { timers, topic, writeTimeoutMs } = this.#deps
      const timer = timers.after(writeTimeoutMs, () => {
        resolve(
          err(
            'COORDINATOR_NOT_AVAILABLE',
            `the replicas of ${topic}-${this.#partition.index} did not confirm this broker's leadership ` +
              `within offsets.commit.timeout.ms=${writeTimeoutMs}`,
            'retry'
          )
        )
      })
      this.#boundary.spawn(
        this.#partition.confirmLeadership().then((isLeader) => {
          timers.cancel(timer)
          resolve(isLeader ? ok(undefined) : errFrom(NOT_COORDINATOR))
        })
      )
    })
  }

  #awaitReplicas(endOffset: number): Promise<Result<undefined>> {
    const { timers, topic, writeTimeoutMs } = this.#deps
    return awaitParked(timers, writeTimeoutMs, (wake) => this.#partition.awaitReplicas(endOffset, wake), {
      woken: (code) => (code === 0 ? ok(undefined) : errFrom(NOT_COORDINATOR)),
      timedOut: () =>
        err(
          'COORDINATOR_NOT_AVAILABLE',
          `the replicas of ${topic}-${this.#partition.index} did not acknowledge the write ` +
            `within offsets.commit.timeout.ms=${writeTimeoutMs}`,
          'retry'
        ),
      queueFull: () =>
        err('COORDINATOR_NOT_AVAILABLE', 'too many requests are waiting for replication (max.parked.requests)', 'retry')
    })
  }
}

function failedWrite(reason: Fault): ShardWrite {
  return { isAppended: false, replication: Promise.resolve(errFrom(reason)) }
}

/** Maps an append error to a coordinator error, after which clients rediscover the coordinator and retry. */
function asCoordinatorFault(appendError: Fault): Fault {
  const { code, message } = appendError
  if (code === ErrorCode.RECORD_LIST_TOO_LARGE || code === ErrorCode.MESSAGE_TOO_LARGE) return appendError
  const isLost = code === ErrorCode.NOT_LEADER_OR_FOLLOWER || code === ErrorCode.KAFKA_STORAGE_ERROR
  return fault(isLost ? 'NOT_COORDINATOR' : 'COORDINATOR_NOT_AVAILABLE', message, 'retry')
}
