// Delivers the records of a consumer's partitions in arrival order, and implements seek and pause. Fetching is
// delegated to `ConsumerFetcher`.

import { deferred } from '../../lib/base/async.ts'
import { ErrorCode, fault, weirError, WeirError } from '../../lib/base/error-code.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import { ChunkQueue, type FetchedChunk } from './chunk-queue.ts'
import type { ChunkSource } from './chunk-source.ts'
import { ConsumerFetcher } from './consumer-fetcher.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { ConsumerSettings, TakeLimits } from './consumer-settings.ts'
import type { FetchedPartition } from './fetched-partition.ts'
import type { FetchedRecord } from './fetched-record.ts'
import { Lifetime } from '../lifetime.ts'
import { nearestOffset, resolvePositions } from './offset-lookup.ts'
import type { Isolation } from '../../lib/rpc/messages.ts'
import type { Position } from '../types.ts'

const NO_BYTES = new Uint8Array(0)

export class RecordReader {
  readonly lifetime: Lifetime
  readonly #cluster: ClusterClient
  readonly #fetcher: ConsumerFetcher
  readonly #isolation: Isolation
  readonly #maxBufferedBytes: number
  readonly #chunks: ChunkQueue
  readonly #partitions = new Map<string, Map<number, FetchedPartition>>()
  readonly #stopWatching: () => void
  /** Wakes up waiting reads when records may be available or reading has stopped. It is replaced after each use. */
  #wakeUp = deferred<void>()
  /** The fatal error that stopped the consumer, if any. */
  #failure: WeirError | undefined
  #bufferedBytes = 0
  #isChunkSource = false

  constructor(
    cluster: ClusterClient,
    settings: Pick<ConsumerSettings, 'isolation' | 'maxBufferedBytes' | 'raw'>,
    signal: AbortSignal | undefined,
    topicChanged: (topic: string) => void
  ) {
    this.#cluster = cluster
    this.#isolation = settings.isolation
    this.#maxBufferedBytes = settings.maxBufferedBytes
    this.lifetime = new Lifetime(cluster.ports.clock, cluster.ports.timers)
    this.#fetcher = new ConsumerFetcher(cluster, this.lifetime, settings, {
      fetched: (partition, bytes, nextOffset, source) => {
        this.#bufferedBytes += bytes.length
        this.#chunks.push({ partition, generation: partition.generation, bytes, nextOffset, source })
        this.wake()
      },
      stopped: (partition, error) => {
        void this.#onFetchStopped(partition, error)
      },
      topicChanged
    })
    this.#chunks = new ChunkQueue(settings.raw, {
      released: ({ source, bytes }) => {
        this.#bufferedBytes -= bytes.length
        if (source !== undefined) this.#fetcher.release(source, bytes.length)
      },
      finished: (partition) => {
        this.#fetcher.update(partition)
      },
      failed: (partition, error) => {
        this.#failPartition(partition, error)
      }
    })
    this.#stopWatching = cluster.lifetime.onEnd((error) => {
      this.#failure = error
      this.end()
    })
    this.#watchSignal(signal)
  }

  // ---- partitions -------------------------------------------------------------------------------------------

  get partitions(): FetchedPartition[] {
    return [...this.#partitions.values()].flatMap((partitions) => [...partitions.values()])
  }

  partitionsOf(topic: string): FetchedPartition[] {
    return [...(this.#partitions.get(topic)?.values() ?? [])]
  }

  find(topic: string, partition: number): FetchedPartition | undefined {
    return this.#partitions.get(topic)?.get(partition)
  }

  isAssigned(partition: FetchedPartition): boolean {
    return this.find(partition.topic, partition.partition) === partition
  }

  assign(partition: FetchedPartition): void {
    const { topic } = partition
    getOrCreate(this.#partitions, topic, () => new Map<number, FetchedPartition>()).set(partition.partition, partition)
    this.#fetcher.add(partition)
  }

  /** Removes a partition and discards its prefetched records. */
  unassign(partition: FetchedPartition): void {
    this.#partitions.get(partition.topic)?.delete(partition.partition)
    partition.generation++
    this.#fetcher.remove(partition)
    this.#chunks.purge()
    this.wake()
  }

  pause(partition: FetchedPartition): void {
    this.#stopFetching(partition)
    this.#chunks.purge()
  }

  #stopFetching(partition: FetchedPartition): void {
    if (partition.paused) return
    partition.paused = true
    partition.generation++
    partition.fetchOffset = partition.position
    this.#fetcher.update(partition)
  }

  resume(partition: FetchedPartition): void {
    partition.paused = false
    this.#fetcher.update(partition)
  }

  async seek(partition: FetchedPartition, position: Position): Promise<void> {
    const { topic, topicId, partition: index } = partition
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    const [resolved] = await this.lifetime.within(
      resolvePositions(
        this.#cluster,
        [{ topic, topicId, partition: index, position, isolation: this.#isolation }],
        deadlineMs
      )
    )
    this.moveTo(partition, resolved!.offset)
  }

  moveTo(partition: FetchedPartition, offset: number): void {
    partition.moveTo(offset)
    this.#fetcher.unsubscribe(partition)
    this.#fetcher.update(partition)
    this.#chunks.purge()
    this.wake()
  }

  // ---- delivery ---------------------------------------------------------------------------------------------

  next(only?: FetchedPartition): FetchedRecord | undefined {
    return this.lifetime.endError === undefined && this.#failure === undefined ? this.#chunks.take(only) : undefined
  }

  /**
   * Takes the records that are available now. Also stops at `maxBufferedBytes` of decompressed records, because flow
   * control counts only compressed bytes.
   */
  take({ isSinglePartition, maxRecords }: TakeLimits): FetchedRecord[] {
    const first = this.next()
    if (first === undefined) return []
    const records = [first]
    const only = isSinglePartition ? first.source : undefined
    for (let bytes = first.sizeBytes; records.length < maxRecords && bytes < this.#maxBufferedBytes;) {
      const record = this.next(only)
      if (record === undefined) break
      records.push(record)
      bytes += record.sizeBytes
    }
    return records
  }

  /** Switches to delivering chunks. Offset resets and partition errors are then reported in order with them. */
  chunks(isFinished: () => boolean): ChunkSource {
    this.#isChunkSource = true
    let suspended: FetchedPartition[] = []
    return {
      peek: () => {
        const chunk = this.#chunks.peek()
        const error = this.#failure ?? chunk?.error
        if (error !== undefined) throw error
        return chunk
      },
      advance: (chunk, offset) => this.#chunks.advance(chunk, offset),
      wait: (deadlineMs) => this.waitForRecords(deadlineMs),
      wake: () => this.wake(),
      bufferedBytes: () => this.#bufferedBytes,
      suspend: () => {
        // Unlike records, an event could not be fetched again.
        const kept = this.#chunks.partitionsWithEvents()
        suspended = this.partitions.filter((partition) => partition.paused || !kept.has(partition))
        for (const partition of suspended) this.#stopFetching(partition)
        this.#chunks.purge()
      },
      resume: () => {
        for (const partition of suspended.splice(0)) this.resume(partition)
      },
      isFinished
    }
  }

  get isChunkSource(): boolean {
    return this.#isChunkSource
  }

  /** Queues an event after the partition's fetched records. Only a `ChunkSource` delivers events. */
  report(partition: FetchedPartition, event: Pick<FetchedChunk, 'error' | 'movedFrom'>): void {
    if (!this.#isChunkSource) return
    const { fetchOffset: nextOffset, generation } = partition
    this.#chunks.push({ partition, generation, bytes: NO_BYTES, nextOffset, ...event })
    this.wake()
  }

  /** True if no more records will be delivered. Throws if the consumer or a partition has a non-retriable error. */
  get isClosed(): boolean {
    if (this.#failure !== undefined) throw this.#failure
    if (this.lifetime.endError !== undefined) return true
    for (const { error } of this.partitions) if (error !== undefined) throw error
    return false
  }

  /** Resolves when records may be available, or at the deadline. */
  waitForRecords(deadlineMs: number | undefined): Promise<void> {
    const { promise } = this.#wakeUp
    if (deadlineMs === undefined) return promise
    return new Promise((resolve) => {
      const cancel = this.lifetime.after(deadlineMs - this.#cluster.nowMs, resolve)
      void promise.then(() => {
        cancel()
        resolve()
      })
    })
  }

  wake(): void {
    const waiting = this.#wakeUp
    this.#wakeUp = deferred<void>()
    waiting.resolve()
  }

  // ---- shutdown ---------------------------------------------------------------------------------------------

  /** Fails the consumer. All further reads throw the first error passed to this method. */
  fail(error: unknown): void {
    this.#failure ??=
      error instanceof WeirError ? error : new WeirError(fault('UNKNOWN_SERVER_ERROR', String(error)), error)
    this.wake()
  }

  get failure(): WeirError | undefined {
    return this.#failure
  }

  end(): void {
    if (this.lifetime.endError !== undefined) return
    this.#stopWatching()
    this.lifetime.end('consumer')
    this.#fetcher.close()
    for (const partition of this.partitions) partition.generation++
    this.#chunks.purge()
    this.wake()
  }

  #watchSignal(signal: AbortSignal | undefined): void {
    if (signal === undefined) return
    const abort = () => {
      this.#failure = weirError(
        'INVALID_REQUEST',
        `the consumer was aborted: ${String(signal.reason)}`,
        'create a new consumer'
      )
      this.end()
    }
    if (signal.aborted) return abort()
    signal.addEventListener('abort', abort, { once: true })
    this.lifetime.onEnd(() => {
      signal.removeEventListener('abort', abort)
    })
  }

  // ---- partition errors -------------------------------------------------------------------------------------

  async #onFetchStopped(partition: FetchedPartition, error: WeirError): Promise<void> {
    const { fetchOffset, generation, resetTo } = partition
    if (error.code !== ErrorCode.OFFSET_OUT_OF_RANGE || resetTo === undefined) {
      return this.#failPartition(partition, error)
    }
    // During the lookup, the application may call `seek`, or a new leader may resume serving the partition.
    const isUnchanged = () => partition.generation === generation && partition.fetchOffset === fetchOffset
    try {
      const offset = await this.lifetime.within(this.#offsetAfterReset(partition, resetTo))
      if (isUnchanged()) this.#resumeAt(partition, offset)
    } catch (failure) {
      // UNKNOWN_TOPIC_ID is ignored, because the consumer removes the partitions of a deleted topic itself.
      if (!isUnchanged() || (failure as Partial<WeirError>).code === ErrorCode.UNKNOWN_TOPIC_ID) return
      this.#failPartition(partition, failure instanceof WeirError ? failure : error)
    }
  }

  async #offsetAfterReset(fetched: FetchedPartition, resetTo: Position | 'nearest'): Promise<number> {
    const { fetchOffset, partition, topic, topicId } = fetched
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    const nearest = await nearestOffset(this.#cluster, { topic, topicId, partition }, fetchOffset, deadlineMs)
    // The offset is in range after all, so the error came from a stale leader.
    if (nearest === fetchOffset) return nearest
    if (resetTo === 'nearest') return nearest > fetchOffset ? nearest : Math.min(nearest, fetched.position)
    const query = { topic, topicId, partition, position: resetTo, isolation: this.#isolation }
    const { offset } = (await resolvePositions(this.#cluster, [query], deadlineMs))[0]!
    // A stale leader may have deleted records that its successor still has. Do not go back and deliver records again.
    return nearest > fetchOffset ? Math.max(offset, fetchOffset) : offset
  }

  /**
   * Resumes fetching at `offset`. When skipping forward, records that were already fetched are still delivered first.
   */
  #resumeAt(partition: FetchedPartition, offset: number): void {
    const { fetchOffset, position, until } = partition
    if (offset < fetchOffset || (offset >= until && !this.#isChunkSource)) {
      this.moveTo(partition, offset)
      return this.report(partition, { movedFrom: position })
    }
    partition.fetchOffset = Math.min(offset, until)
    if (offset > fetchOffset) this.report(partition, { movedFrom: fetchOffset })
    this.#fetcher.update(partition)
  }

  #failPartition(partition: FetchedPartition, error: WeirError): void {
    partition.error = error
    this.report(partition, { error })
    this.#fetcher.update(partition)
    this.wake()
  }
}
