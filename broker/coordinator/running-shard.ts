// One shard on the broker that leads its partition: reads the partition's log, then writes to it for the shard.
//
// A record is appended before the shard replays it, in one turn, so the shard never knows more than its log does.
// Whoever is answered waits until the replicas have the records as well.

import { assert } from '../../src/base/assert.ts'
import { deferred, noop, sleep } from '../../src/base/async.ts'
import {
  ErrorCode,
  fault,
  ok,
  refuse,
  refuseWith,
  WeirError,
  type Fault,
  type Result
} from '../../src/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import { awaitParked } from '../../src/base/timed-wait.ts'
import { ErrorBoundary, INTERNAL_ERROR, type BoundaryDependencies } from '../../src/error-boundary.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { Clock, Logger, Metrics, Random } from '../../src/ports.ts'
import { baseOffset, isControl, isTransactional, producerId } from '../../src/records/batch.ts'
import { buildBatch } from '../../src/records/builder.ts'
import { batchesIn, markerAt, recordsOf } from '../../src/records/record.ts'
import { LatestRecords, type KeyedRecord } from './latest-records.ts'
import type { CoordinatorLog, RecordCodec, Shard, ShardContext, ShardWrite } from './shard.ts'
import type { ShardHandle } from './shard-calls.ts'
import { ShardTimers } from './shard-timers.ts'
import type { LoadScheduler } from './load-scheduler.ts'

export interface CoordinatorRuntimeDependencies<R, S extends Shard<R>> extends BoundaryDependencies {
  /** The internal topic. */
  readonly topic: string
  readonly brokerId: number
  readonly codec: RecordCodec<R>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  /** Longest wait for the replicas of one write, ms. */
  readonly writeTimeoutMs: number
  image(): MetadataImage
  newShard(context: ShardContext<R>): S
}

const NOT_COORDINATOR = fault('NOT_COORDINATOR', 'this broker is no longer the coordinator', 'look for it again')
export const LOADING = fault('COORDINATOR_LOAD_IN_PROGRESS', 'the coordinator still reads its log', 'retry')
/** Time until a log that could not be read is tried again. */
const READ_RETRY_MS = 1_000
/** Replayed in one turn, at most: a few milliseconds. */
const SLICE_RECORDS = 500
/** Looked at in one turn, more or less, to find those that are replayed. */
const SLICE_SCANNED_RECORDS = 2_000

export class RunningShard<R, S extends Shard<R>> implements ShardHandle<S> {
  readonly #deps: CoordinatorRuntimeDependencies<R, S>
  /** Resolves when this shard may replay some records. */
  readonly #nextSlice: () => Promise<void>
  readonly #partition: CoordinatorLog
  readonly #boundary: ErrorBoundary
  readonly #timers: ShardTimers
  /** Ends each request in progress. */
  readonly #requests = new Set<() => void>()
  readonly #shard: S
  #state: 'loading' | 'serving' | 'stopped' = 'loading'

  /** `onFailure` is called at most once, after an unexpected error has stopped the shard. */
  constructor(
    deps: CoordinatorRuntimeDependencies<R, S>,
    scheduler: LoadScheduler,
    partition: CoordinatorLog,
    onFailure: () => void
  ) {
    this.#deps = deps
    this.#nextSlice = scheduler.register()
    this.#partition = partition
    this.#boundary = new ErrorBoundary(deps, { coordinator: `${deps.topic}-${partition.index}` }, () => {
      const wasStopped = this.#state === 'stopped'
      this.stop()
      // The shard may have lost track of requests that wait.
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

  /** Replays the whole log, then lets the shard serve. */
  start(): void {
    this.#boundary.spawn(this.#load())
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

  async #load(): Promise<void> {
    const { clock, logger, topic } = this.#deps
    const { index, leaderEpoch, logStartOffset } = this.#partition
    const startMs = clock.monotonicMs()
    let offset = logStartOffset
    let records = 0
    let isReported = false
    while (this.#state === 'loading' && offset < this.#partition.logEndOffset) {
      const { bytes, nextOffset } = await this.#partition.read(offset)
      if (nextOffset > offset) {
        records += await this.#replayAll(bytes)
        offset = nextOffset
        continue
      }
      if (!isReported) logger.error('the log of a coordinator cannot be read', { topic, partition: index, offset })
      isReported = true
      await sleep(this.#timers, READ_RETRY_MS)
    }
    if (this.#state !== 'loading') return
    this.#state = 'serving'
    this.#shard.start()
    logger.debug('coordinator serves', {
      topic,
      partition: index,
      leaderEpoch,
      records,
      ms: Math.round(clock.monotonicMs() - startMs)
    })
  }

  /** Replays the records in `read` that count, and resolves with the number of all. */
  async #replayAll(read: Uint8Array): Promise<number> {
    // Views of a Buffer are slower to make, and each record has two.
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
        if (isTransactional(bytes, at)) {
          // A marker decides about records before it, and later ones replace those.
          await this.#replayLatest(latest)
          latest = new LatestRecords()
          count += this.#replayTransaction(bytes, at)
        } else if (!isControl(bytes, at)) count += latest.add(bytes, at)
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        this.#reportUnreadable(baseOffset(bytes, at), error)
      }
    }
    await this.#replayLatest(latest)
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

  /** Returns the number of records. */
  #replayTransaction(bytes: Uint8Array, at: number): number {
    if (this.#state !== 'loading') return 0
    const id = producerId(bytes, at)
    const marker = isControl(bytes, at) ? markerAt(bytes, at) : undefined
    if (marker !== undefined) this.#shard.endTransaction?.(id, marker.type === 'COMMIT')
    if (isControl(bytes, at)) return 0
    let count = 0
    for (const record of recordsOf(bytes, at)) {
      count++
      const decoded = this.#decode(record)
      if (decoded !== undefined) this.#shard.replayInTransaction?.(id, decoded, record.offset)
    }
    return count
  }

  #decode({ offset, key, value }: KeyedRecord): R | undefined {
    const decoded: Result<R | undefined> =
      key === null ? refuse('INVALID_RECORD', 'a record without a key') : this.#deps.codec.decode(key, value)
    if (decoded.ok) return decoded.value
    this.#reportUnreadable(offset, decoded.fault)
    return undefined
  }

  /** A marker was appended to the partition. */
  endTransaction(producer: number, isCommitted: boolean): void {
    // While it loads it will find the marker in the log.
    this.call((shard) => {
      shard.endTransaction?.(producer, isCommitted)
    }, noop)
  }

  /** Only what is written there is lost: the other groups go on. */
  #reportUnreadable(offset: number, { message }: { readonly message: string }): void {
    this.#deps.logger.error('records of a coordinator cannot be read, and are left out', {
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
    const encoded = []
    let bytes = 0
    for (const record of records) {
      const { key, value } = this.#deps.codec.encode(record)
      encoded.push({ key, value, headers: [], timestamp })
      bytes += key.length + (value?.length ?? 0)
      // The append rejects the batch already. The rest, each with a long group id in its key, may be gigabytes.
      if (bytes > batchBytesMax) break
    }
    const batch = buildBatch(encoded, producer === undefined ? {} : { ...producer, transactional: true })
    const appended = this.#partition.append(batch)
    if (!appended.ok) return failedWrite(asCoordinatorFault(appended.fault))
    assert(encoded.length === records.length, 'a partition rejects a batch above its limit')
    for (const [index, record] of records.entries()) {
      const offset = appended.value - records.length + index
      if (producer === undefined) this.#shard.replay(record, offset)
      else this.#shard.replayInTransaction?.(producer.producerId, record, offset)
    }
    return { isAppended: true, replication: this.#awaitReplicas(appended.value) }
  }

  #awaitReplication(): Promise<Result<undefined>> {
    if (this.#state !== 'serving') return Promise.resolve(refuseWith(NOT_COORDINATOR))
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
          refuse(
            'COORDINATOR_NOT_AVAILABLE',
            `the replicas of ${topic}-${this.#partition.index} did not say ` +
              `within offsets.commit.timeout.ms=${writeTimeoutMs} who leads it`,
            'retry'
          )
        )
      })
      this.#boundary.spawn(
        this.#partition.confirmLeadership().then((isLeader) => {
          timers.cancel(timer)
          resolve(isLeader ? ok(undefined) : refuseWith(NOT_COORDINATOR))
        })
      )
    })
  }

  #awaitReplicas(endOffset: number): Promise<Result<undefined>> {
    const { timers, topic, writeTimeoutMs } = this.#deps
    return awaitParked(timers, writeTimeoutMs, (wake) => this.#partition.awaitReplicas(endOffset, wake), {
      woken: (code) => (code === 0 ? ok(undefined) : refuseWith(NOT_COORDINATOR)),
      timedOut: () =>
        refuse(
          'COORDINATOR_NOT_AVAILABLE',
          `the replicas of ${topic}-${this.#partition.index} did not confirm ` +
            `within offsets.commit.timeout.ms=${writeTimeoutMs}`,
          'retry'
        ),
      queueFull: () =>
        refuse('COORDINATOR_NOT_AVAILABLE', 'too many requests wait for replicas (max.parked.requests)', 'retry')
    })
  }
}

function failedWrite(error: Fault): ShardWrite {
  return { isAppended: false, replication: Promise.resolve(refuseWith(error)) }
}

/** Clients look for the coordinator again after these, and then retry. */
function asCoordinatorFault(refused: Fault): Fault {
  const { code, message } = refused
  if (code === ErrorCode.RECORD_LIST_TOO_LARGE || code === ErrorCode.MESSAGE_TOO_LARGE) return refused
  const isLost = code === ErrorCode.NOT_LEADER_OR_FOLLOWER || code === ErrorCode.KAFKA_STORAGE_ERROR
  return fault(isLost ? 'NOT_COORDINATOR' : 'COORDINATOR_NOT_AVAILABLE', message, 'retry')
}
