// Implements `weir bench latency`, which sends records at a fixed rate. To avoid coordinated omission, latency is
// measured from the scheduled send time of each record, even if the record was sent late.

import { sleep } from '../../lib/base/async.ts'
import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import type { ConsumedRecord, Consumer, Producer } from '../../client/types.ts'
import { Latencies, type Percentiles } from './latencies.ts'
import { scrapeNodeMetrics, type NodeMetrics } from './node-metrics.ts'
import { withTopic, type BenchTopic } from './topic.ts'
import { randomValues } from './random-values.ts'
import type { BenchContext, Load } from './context.ts'

const POLL_MS = 100
const START_TIMEOUT_MS = 10_000
const START_POLL_MS = 5
/** How long to wait after the last acknowledgment for the consumer to receive the remaining records. */
const DRAIN_MS = 2_000
/** The warm-up period is not measured, because it includes connection setup and JIT compilation. */
const WARM_UP_MS = 1_000

export interface LatencyReport {
  readonly topic: string
  readonly rate: number
  readonly records: number
  readonly ms: number
  /** The latency from the scheduled send time of a record to its acknowledgment. */
  readonly produceMs: Percentiles
  /** The time between when a record is scheduled to be sent and when a consumer in this process receives it. */
  readonly consumeMs: Percentiles
  readonly nodes: readonly NodeMetrics[]
}

/**
 * Runs the latency benchmark, which sends `rate` records per second until `load.durationMs` or `load.records` is
 * reached. If a send fails, rejects with that error.
 */
export function benchLatency(context: BenchContext, load: Load, rate: number): Promise<LatencyReport> {
  return withTopic(context, load, async (topic) => {
    const consumer = context.weir.consumer({ topics: [topic.name], from: 'end' })
    const producer = context.weir.producer({
      acks: load.acks,
      compression: load.compression,
      batchBytes: load.batchBytes,
      lingerMs: load.lingerMs
    })
    try {
      await waitForStartOffsets(context, consumer, topic)
      await scrapeNodeMetrics(context)
      return await new FixedRateRun(context, load, topic, rate).run(producer, consumer)
    } finally {
      await consumer.close()
      await producer.close()
    }
  })
}

/** Resolves when the consumer has fetched its start offsets, so that it receives every record sent afterwards. */
async function waitForStartOffsets(context: BenchContext, consumer: Consumer, topic: BenchTopic): Promise<void> {
  const deadlineMs = context.clock.monotonicMs() + START_TIMEOUT_MS
  while (consumer.position(topic.name, topic.partitions - 1) === undefined) {
    if (context.clock.monotonicMs() > deadlineMs) {
      throw weirError('REQUEST_TIMED_OUT', `the consumer of ${topic.name} did not start within ${START_TIMEOUT_MS} ms`)
    }
    await consumer.poll(0)
    await sleep(context.timers, START_POLL_MS)
  }
}

class FixedRateRun {
  readonly #context: BenchContext
  readonly #load: Load
  readonly #topic: BenchTopic
  readonly #rate: number
  readonly #values: readonly Uint8Array[]
  /** Identifies this benchmark run. Every record carries this id in its `bench` header. */
  readonly #runId: string
  readonly #produce = new Latencies()
  readonly #consume = new Latencies()
  #startMs = 0
  #acknowledged = 0
  #received = 0
  #failure: WeirError | undefined

  constructor(context: BenchContext, load: Load, topic: BenchTopic, rate: number) {
    this.#context = context
    this.#load = load
    this.#topic = topic
    this.#rate = rate
    this.#runId = context.random.id()
    this.#values = randomValues(context.random, load.recordBytes)
  }

  async run(producer: Producer, consumer: Consumer): Promise<LatencyReport> {
    const sending = { over: false }
    this.#startMs = this.#context.clock.monotonicMs()
    const received = this.#receive(consumer, sending)
    const sent = await this.#send(producer)
    await producer.flush()
    const ms = Math.round(this.#context.clock.monotonicMs() - this.#startMs)
    sending.over = true
    await received
    if (this.#failure !== undefined) throw this.#failure
    return {
      topic: this.#topic.name,
      rate: this.#rate,
      records: sent,
      ms,
      produceMs: this.#produce.percentiles(),
      consumeMs: this.#consume.percentiles(),
      nodes: await scrapeNodeMetrics(this.#context)
    }
  }

  /** Returns the scheduled send time of a record, relative to the start of the run. */
  #delayMs(number: number): number {
    return (number * 1000) / this.#rate
  }
  #dueMs(number: number): number {
    return this.#startMs + this.#delayMs(number)
  }

  async #send(producer: Producer): Promise<number> {
    const { clock, timers, signal } = this.#context
    const total = Math.min(this.#load.records, Math.ceil((this.#load.durationMs * this.#rate) / 1000))
    let number = 0
    while (number < total && this.#failure === undefined && !signal.aborted) {
      const nowMs = clock.monotonicMs()
      for (; number < total && this.#dueMs(number) <= nowMs; number++) this.#sendOne(producer, number)
      this.#context.onProgress(this.#acknowledged)
      if (number < total) await sleep(timers, Math.max(0, this.#dueMs(number) - clock.monotonicMs()))
    }
    return number
  }

  #sendOne(producer: Producer, number: number): void {
    const { clock } = this.#context
    const value = this.#values[number % this.#values.length]!
    const headers = { bench: `${this.#runId} ${number}` }
    producer.send({ topic: this.#topic.name, value, headers }).then(
      () => {
        this.#acknowledged++
        this.#recordLatency(this.#produce, number, clock.monotonicMs())
      },
      (error: WeirError) => {
        this.#failure ??= error
      }
    )
  }

  #recordLatency(latencies: Latencies, number: number, nowMs: number): void {
    if (this.#delayMs(number) >= WARM_UP_MS) latencies.add(nowMs - this.#dueMs(number))
  }

  async #receive(consumer: Consumer, sending: { readonly over: boolean }): Promise<void> {
    let deadlineMs = Infinity
    while (!(sending.over && this.#received >= this.#acknowledged)) {
      for (const record of await consumer.poll(POLL_MS)) this.#handleRecord(record)
      const nowMs = this.#context.clock.monotonicMs()
      if (sending.over && deadlineMs === Infinity) deadlineMs = nowMs + DRAIN_MS
      if (nowMs > deadlineMs) return
    }
  }

  #handleRecord({ headers }: ConsumedRecord): void {
    const mark = headers.find(({ key }) => key === 'bench')?.value
    const [runId, number] = mark === null || mark === undefined ? [] : Buffer.from(mark).toString().split(' ')
    if (runId !== this.#runId) return
    this.#received++
    this.#recordLatency(this.#consume, Number(number), this.#context.clock.monotonicMs())
  }
}
