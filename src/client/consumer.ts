// A consumer on its own: reads whole topics, or the partitions that it is given.

import { weirError } from '../base/error-code.ts'
import { consumerSettings, type Assignment, type ConsumerSettings } from './consumer-settings.ts'
import { FetchedPartition } from './fetched-partition.ts'
import { resolvePositions } from './offsets.ts'
import type { ClusterClient } from './cluster-client.ts'
import { RecordReader } from './record-reader.ts'
import type { ConsumedRecord, Consumer, ConsumerOptions, Position } from './types.ts'

/** Most records that one `poll` returns. */
export const POLL_RECORDS_MAX = 10_000

export class WeirConsumer implements Consumer {
  readonly #cluster: ClusterClient
  readonly #settings: ConsumerSettings
  readonly #reader: RecordReader
  readonly #ready: Promise<void>
  #started = false

  constructor(cluster: ClusterClient, options: ConsumerOptions) {
    this.#cluster = cluster
    this.#settings = consumerSettings(options)
    this.#reader = new RecordReader(
      cluster, this.#settings, options.signal, (topic) => { this.#topicChanged(topic) })
    this.#ready = this.#start().catch((error: unknown) => { this.#reader.fail(error) })
  }

  get finished(): boolean {
    return this.#started && this.#settings.until !== undefined
      && this.#reader.partitions.every(({ finished }) => finished)
  }

  async poll(maxWaitMs: number): Promise<readonly ConsumedRecord[]> {
    const records: ConsumedRecord[] = []
    await this.#atHand(maxWaitMs, () => {
      const next = this.#reader.next()
      if (next !== undefined) records.push(next.record)
      return next !== undefined
    })
    return records
  }

  /**
   * As `poll`, but calls `visit` with each record, which is valid during the call only: for the command line, which
   * prints very many. Ends early when `visit` returns false. Resolves with the number of calls.
   */
  pollEach(maxWaitMs: number, visit: (record: ConsumedRecord) => boolean): Promise<number> {
    let goesOn = true
    return this.#atHand(maxWaitMs, () => {
      const next = goesOn ? this.#reader.nextInPlace() : undefined
      if (next !== undefined) goesOn = visit(next)
      return next !== undefined
    })
  }

  /** Calls `take` until it returns false; when that was the first call, again once something has arrived. */
  async #atHand(maxWaitMs: number, take: () => boolean): Promise<number> {
    const deadlineMs = this.#cluster.nowMs + maxWaitMs
    for (;;) {
      let count = 0
      while (count < POLL_RECORDS_MAX && take()) count++
      if (count > 0 || this.#over() || this.#cluster.nowMs >= deadlineMs) return count
      await this.#reader.arrival(deadlineMs)
    }
  }

  async* [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord> {
    for (;;) {
      const next = this.#reader.next()
      if (next !== undefined) yield next.record
      else if (this.#over()) return
      else await this.#reader.arrival(undefined)
    }
  }

  async seek(topic: string, partition: number, position: Position): Promise<void> {
    await this.#reader.lifetime.within(this.#ready)
    if (this.#reader.failure !== undefined) throw this.#reader.failure
    await this.#reader.seek(this.#known(topic, partition), position)
  }

  pause(topic: string, partition: number): void { this.#reader.pause(this.#known(topic, partition)) }

  resume(topic: string, partition: number): void { this.#reader.resume(this.#known(topic, partition)) }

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

  [Symbol.asyncDispose](): Promise<void> { return this.close() }

  /** Calls `run` once when it is closed, for whatever reason. */
  onEnd(run: () => void): void { this.#reader.lifetime.onEnd(run) }

  /** True when no more records will come. Throws an error that no retry cures. */
  #over(): boolean { return this.#reader.isOver || this.finished }

  #known(topic: string, partition: number): FetchedPartition {
    const found = this.#reader.find(topic, partition)
    if (found !== undefined) return found
    throw weirError('UNKNOWN_TOPIC_OR_PARTITION', `${topic}-${partition} is not assigned to this consumer`,
      this.#started ? 'name it in `partitions`' : 'wait for the first `poll`')
  }

  // ---- partitions -------------------------------------------------------------------------------------------

  async #start(): Promise<void> {
    const { lifetime } = this.#reader
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    const assigned = await lifetime.within(this.#assignments(deadlineMs))
    const { isolation, until } = this.#settings
    const places = (position: (one: Assignment) => Position) => lifetime.within(resolvePositions(this.#cluster,
      assigned.map((one) => ({ topic: one.topic, partition: one.partition, position: position(one), isolation })),
      deadlineMs))
    // Resolve the ends first: records written meanwhile can then move only the starts, never an end.
    const ends = until === undefined ? undefined : await places(() => until)
    const starts = await places(({ from }) => from)
    for (const [index, { topic, partition, resetTo }] of assigned.entries()) {
      const end = ends?.[index]!.offset ?? Infinity
      this.#reader.assign(new FetchedPartition(topic, partition, starts[index]!.offset, end, resetTo))
    }
    this.#started = true
    this.#reader.wake()
  }

  async #assignments(deadlineMs: number): Promise<readonly Assignment[]> {
    const { topics, partitions: named, from, resetTo } = this.#settings
    const assigned: Assignment[] = []
    for (const one of named) {
      if (this.#cluster.partition(one.topic, one.partition) === undefined) {
        await this.#cluster.followLatest(one.topic, deadlineMs, one.partition)
      }
      const { length } = (await this.#cluster.follow(one.topic, deadlineMs)).partitions
      if (!Number.isInteger(one.partition) || one.partition < 0 || one.partition >= length) {
        throw weirError('UNKNOWN_TOPIC_OR_PARTITION',
          `topic ${one.topic} has partitions 0 to ${length - 1}, not ${one.partition}`)
      }
      assigned.push(one)
    }
    // All at once, so that they share one refresh.
    const views = await Promise.all(topics.map((topic) => this.#cluster.followLatest(topic, deadlineMs)))
    for (const { name: topic, partitions } of views) {
      for (const { partition } of partitions) assigned.push({ topic, partition, from, resetTo })
    }
    return assigned
  }

  /** Assigns the new partitions of a topic that is consumed as a whole, from their first record on. */
  #topicChanged(topic: string): void {
    if (!this.#started || this.#settings.until !== undefined || !this.#settings.topics.includes(topic)) return
    for (const { partition } of this.#cluster.topic(topic)?.partitions ?? []) {
      if (this.#reader.find(topic, partition) !== undefined) continue
      this.#reader.assign(new FetchedPartition(topic, partition, 0, Infinity, 'start'))
    }
  }
}
