// The standalone consumer, which reads whole topics or individual partitions without a consumer group.

import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import { checkMaxWait, checkSeekPosition } from '../arguments/arguments.ts'
import {
  batchLimits,
  consumerSettings,
  POLL_LIMITS,
  type PartitionAssignment,
  type ConsumerSettings,
  type TakeLimits
} from './consumer-settings.ts'
import type { ChunkSource } from './chunk-source.ts'
import { FetchedPartition } from './fetched-partition.ts'
import { recordDecoder, type DecodeRecord, type FetchedRecord } from './fetched-record.ts'
import { LazyBatch } from './lazy-batch.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { TopicView } from '../cluster/cluster-view.ts'
import { nearestOffset, resolvePositions } from './offset-lookup.ts'
import { RecordReader } from './record-reader.ts'
import { StartLookup, type ResolvedStart } from './start-lookup.ts'
import type { BatchOptions, ConsumedBatch, ConsumedRecord, Consumer, ConsumerOptions, Position } from '../types.ts'

/** A partition whose start offset is not known yet. */
interface PendingPartition extends PartitionAssignment {
  paused: boolean
}

export class WeirConsumer implements Consumer {
  readonly #cluster: ClusterClient
  readonly #decode: DecodeRecord
  readonly #settings: ConsumerSettings
  readonly #reader: RecordReader
  readonly #lookup: StartLookup<PendingPartition>
  readonly #ready: Promise<void>
  #started = false

  /** In `settings`, unlike in `options`, a listed partition may belong to one of the topics, and overrides its start. */
  constructor(cluster: ClusterClient, options: ConsumerOptions, settings?: ConsumerSettings) {
    this.#decode = recordDecoder(options)
    this.#cluster = cluster
    this.#settings = settings ?? consumerSettings(options)
    this.#reader = new RecordReader(cluster, this.#settings, options.signal, (topic) => {
      this.#onTopicChanged(topic)
    })
    this.#lookup = new StartLookup(cluster, this.#reader.lifetime, this.#settings, {
      found: (starts) => {
        this.#assignResolved(starts)
      },
      failed: (error) => {
        this.#reader.fail(error)
      }
    })
    this.#ready = this.#start().catch((error: unknown) => {
      this.#reader.fail(error)
    })
  }

  get finished(): boolean {
    return (
      this.#started &&
      this.#settings.until !== undefined &&
      this.#lookup.isEmpty &&
      this.#reader.partitions.every(({ finished }) => finished)
    )
  }

  async poll(maxWaitMs: number): Promise<readonly ConsumedRecord[]> {
    const deadlineMs = this.#cluster.nowMs + checkMaxWait(maxWaitMs)
    return (await this.#take(POLL_LIMITS, deadlineMs)).map(this.#decode)
  }

  /**
   * Like `poll`, but calls `visit` for each record, and decodes only the fields that `visit` reads. The CLI uses this
   * method. Stops early if `visit` returns false. Resolves with the number of records visited.
   */
  async pollEach(maxWaitMs: number, visit: (record: ConsumedRecord) => boolean): Promise<number> {
    const deadlineMs = this.#cluster.nowMs + maxWaitMs
    for (;;) {
      let count = 0
      for (let bytes = 0; count < POLL_LIMITS.maxRecords && bytes < this.#settings.maxBufferedBytes;) {
        const record = this.#reader.next()
        if (record === undefined) break
        count++
        bytes += record.sizeBytes
        if (!visit(record)) break
      }
      if (count > 0 || this.#isDone() || this.#cluster.nowMs >= deadlineMs) return count
      await this.#reader.waitForRecords(deadlineMs)
    }
  }

  async *[Symbol.asyncIterator](): AsyncIterator<ConsumedRecord> {
    for (;;) {
      const record = this.#reader.next()
      if (record !== undefined) yield this.#decode(record)
      else if (this.#isDone()) return
      else await this.#reader.waitForRecords(undefined)
    }
  }

  batches(options: BatchOptions = {}): AsyncIterableIterator<ConsumedBatch> {
    return this.#iterateBatches(batchLimits(options))
  }

  async *#iterateBatches(limits: TakeLimits): AsyncIterableIterator<ConsumedBatch> {
    for (;;) {
      const records = await this.#take(limits, undefined)
      if (records.length === 0) return
      yield new LazyBatch(records, this.#decode)
    }
  }

  /** Replaces the other ways of reading. Call it right after the constructor. */
  chunks(): ChunkSource {
    return this.#reader.chunks(() => this.finished)
  }

  /** Waits for records and takes them. Resolves with none at the deadline, or if no more records will be delivered. */
  async #take(limits: TakeLimits, deadlineMs: number | undefined): Promise<readonly FetchedRecord[]> {
    for (;;) {
      const records = this.#reader.take(limits)
      if (records.length > 0 || this.#isDone() || this.#cluster.nowMs >= (deadlineMs ?? Infinity)) return records
      await this.#reader.waitForRecords(deadlineMs)
    }
  }

  async seek(topic: string, partition: number, position: Position): Promise<void> {
    checkSeekPosition(position)
    await this.#reader.lifetime.within(this.#ready)
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    while (this.#reader.failure === undefined && this.#lookup.find(topic, partition) !== undefined) {
      this.#reader.lifetime.throwIfEnded()
      if (this.#cluster.nowMs >= deadlineMs) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `no leader of ${topic}-${partition} responded within timeoutMs=${this.#cluster.timeoutMs}`,
          'run `weir partition list --unhealthy` to see which replicas are missing'
        )
      }
      await this.#reader.waitForRecords(deadlineMs)
    }
    if (this.#reader.failure !== undefined) throw this.#reader.failure
    await this.#reader.seek(this.#getAssigned(topic, partition), position)
  }

  pause(topic: string, partition: number): void {
    const pending = this.#lookup.find(topic, partition)
    if (pending === undefined) this.#reader.pause(this.#getAssigned(topic, partition))
    else pending.paused = true
  }

  resume(topic: string, partition: number): void {
    const pending = this.#lookup.find(topic, partition)
    if (pending === undefined) this.#reader.resume(this.#getAssigned(topic, partition))
    else pending.paused = false
  }

  position(topic: string, partition: number): number | undefined {
    return this.#reader.find(topic, partition)?.position
  }

  highWatermark(topic: string, partition: number): number | undefined {
    return this.#reader.find(topic, partition)?.highWatermark
  }

  close(): Promise<void> {
    this.#reader.end()
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Calls `run` once when the consumer is closed for any reason. */
  onEnd(run: () => void): void {
    this.#reader.lifetime.onEnd(run)
  }

  /** Returns true if no more records will be delivered. Throws if a non-retriable error has occurred. */
  #isDone(): boolean {
    return this.#reader.isClosed || this.finished
  }

  #getAssigned(topic: string, partition: number): FetchedPartition {
    const found = this.#reader.find(topic, partition)
    if (found !== undefined) return found
    throw weirError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `${topic}-${partition} is not assigned to this consumer`,
      this.#started ? 'add the partition to `partitions`' : 'wait for the first `poll`'
    )
  }

  // ---- partitions -------------------------------------------------------------------------------------------

  async #start(): Promise<void> {
    const { lifetime } = this.#reader
    const { partitions: explicit, topics } = this.#settings
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    const cached = topics.filter((topic) => this.#cluster.topic(topic) !== undefined)
    await lifetime.within(this.#checkExplicitPartitions(deadlineMs))
    const views = await lifetime.within(Promise.all(topics.map((topic) => this.#cluster.trackTopic(topic, deadlineMs))))
    const listed = new Set(explicit.map(({ partition, topic }) => `${topic}-${partition}`))
    const others = this.#assignmentsOf(views).filter(({ partition, topic }) => !listed.has(`${topic}-${partition}`))
    this.#lookUp([...explicit, ...others], deadlineMs)
    // Refresh the cached metadata, which may lack new partitions. Do this after starting the offset lookup above. If
    // the lookup were delayed, a consumer that starts at 'end' could miss a record sent just after the consumer was
    // created.
    const latest = await lifetime.within(
      Promise.all(cached.map((topic) => this.#cluster.refreshTopic(topic, deadlineMs)))
    )
    this.#lookUp(
      this.#assignmentsOf(latest).filter(({ partition, topic }) => !this.#has(topic, partition)),
      deadlineMs
    )
    this.#started = true
    for (const topic of new Set([...topics, ...explicit.map((entry) => entry.topic)])) this.#onTopicChanged(topic)
    this.#reader.wake()
  }

  async #checkExplicitPartitions(deadlineMs: number): Promise<void> {
    for (const { partition, topic } of this.#settings.partitions) {
      if (this.#cluster.partition(topic, partition) !== undefined && Number.isInteger(partition)) continue
      const missing = checkPartition(await this.#cluster.refreshTopic(topic, deadlineMs, partition), partition)
      if (missing !== undefined) throw missing
    }
    if (this.#reader.isChunkSource && this.#settings.until !== undefined) await this.#checkExplicitOffsets(deadlineMs)
  }

  /** An offset beyond `until` is never fetched, so no leader would report that it is out of range. */
  async #checkExplicitOffsets(deadlineMs: number): Promise<void> {
    const { partitions } = this.#settings
    const queries = partitions.map(({ partition, topic }) => ({ topic, partition, position: 'end' as const }))
    for (const [index, { offset: end }] of (await resolvePositions(this.#cluster, queries, deadlineMs)).entries()) {
      const { from, partition, topic } = partitions[index]!
      if (typeof from !== 'number' || from <= end) continue
      const { topicId } = this.#cluster.topic(topic)!
      // This lookup rules out a stale leader.
      if ((await nearestOffset(this.#cluster, { topic, topicId, partition }, from, deadlineMs)) === from) continue
      throw weirError(
        'OFFSET_OUT_OF_RANGE',
        `offset ${from} is beyond the end of ${topic}-${partition}, which is ${end}`
      )
    }
  }

  #assignmentsOf(views: readonly TopicView[]): readonly PartitionAssignment[] {
    const { from, resetTo } = this.#settings
    return views.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition, from, resetTo }))
    )
  }

  /**
   * Starts the offset lookup. If `until` is set, retries stop at `deadlineMs`. Otherwise they continue indefinitely.
   */
  #lookUp(assignments: readonly PartitionAssignment[], deadlineMs: number): void {
    this.#lookup.add(
      assignments.map((entry) => ({ ...entry, paused: false })),
      this.#settings.until === undefined ? Infinity : deadlineMs
    )
  }

  #has(topic: string, partition: number): boolean {
    return (this.#reader.find(topic, partition) ?? this.#lookup.find(topic, partition)) !== undefined
  }

  #assignResolved(starts: readonly ResolvedStart<PendingPartition>[]): void {
    for (const { end, request, start, topicId } of starts) {
      if (!this.#lookup.remove(request)) continue
      const partition = new FetchedPartition({ ...request, topicId }, start, end, request.resetTo)
      partition.paused = request.paused
      this.#assign(partition)
    }
    for (const topic of new Set(starts.map(({ request }) => request.topic))) this.#onTopicChanged(topic)
    this.#reader.wake()
  }

  #assign(partition: FetchedPartition): void {
    this.#reader.assign(partition)
    // A subscriber needs this offset to resume, because the end will have moved by then.
    const isFromEnd = this.#settings.from === 'end' && partition.resetTo !== undefined
    if (isFromEnd) this.#reader.report(partition, { movedFrom: partition.position })
  }

  /** Handles a re-created topic, and assigns any added partitions if the whole topic is being consumed. */
  #onTopicChanged(topic: string): void {
    const view = this.#cluster.topic(topic)
    if (!this.#started || view === undefined) return
    for (const partition of this.#reader.partitionsOf(topic)) {
      if (partition.topicId !== view.topicId) this.#replace(partition, view)
    }
    const isWhole = this.#settings.topics.includes(topic)
    for (const pending of this.#lookup.pending) {
      const missing = pending.topic === topic ? checkPartition(view, pending.partition) : undefined
      if (missing !== undefined && this.#lookup.remove(pending) && !isWhole) this.#reader.fail(missing)
    }
    if (this.#settings.until !== undefined || !isWhole) return
    for (const { partition } of view.partitions) {
      if (this.#has(topic, partition)) continue
      this.#assign(new FetchedPartition({ topic, topicId: view.topicId, partition }, 0, Infinity, 'start'))
    }
  }

  /** Replaces a partition of a deleted topic with the same partition of the re-created topic, starting at offset 0. */
  #replace(deleted: FetchedPartition, view: TopicView): void {
    const { partition, topic } = deleted
    const { from, partitions, until } = this.#settings
    if (until !== undefined) {
      if (deleted.fetchOffset >= deleted.until) return
      return this.#reader.fail(
        weirError(
          'UNKNOWN_TOPIC_ID',
          `topic ${topic} was deleted and re-created before the consumer reached its \`until\` position`,
          'create a new consumer'
        )
      )
    }
    this.#reader.unassign(deleted)
    const explicit = partitions.find((entry) => entry.topic === topic && entry.partition === partition)
    const missing = checkPartition(view, partition)
    if (missing !== undefined) return explicit === undefined ? undefined : this.#reader.fail(missing)
    const replacement = new FetchedPartition({ topic, topicId: view.topicId, partition }, 0, Infinity, 'start')
    replacement.paused = deleted.paused
    // An application that starts at a numeric offset probably stores offsets itself. Fail the partition, so that the
    // application learns that its stored offsets are no longer valid.
    if (typeof (explicit?.from ?? from) === 'number') {
      replacement.error = weirError(
        'OFFSET_OUT_OF_RANGE',
        `topic ${topic} was deleted and re-created, so offset ` +
          `${deleted.position} of partition ${partition} no longer exists`,
        'seek to a position in the re-created topic'
      )
    }
    this.#reader.assign(replacement)
  }
}

function checkPartition({ name, partitions: { length } }: TopicView, partition: number): WeirError | undefined {
  return Number.isInteger(partition) && partition >= 0 && partition < length
    ? undefined
    : weirError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `partition ${partition} does not exist: topic ${name} has partitions 0 to ${length - 1}`
      )
}
