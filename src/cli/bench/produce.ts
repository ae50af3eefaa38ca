// Implements `weir bench produce`, which sends records with the SDK producer as fast as they are acknowledged.

import { deferred, type Deferred } from '../../lib/base/async.ts'
import type { WeirError } from '../../lib/base/error-code.ts'
import type { Delivery, Producer } from '../../client/types.ts'
import { Latencies, type Percentiles } from './latencies.ts'
import { Meter, type Rates } from './meter.ts'
import { startCpuMeasurement, type CpuCost, type NodeMetrics } from './node-metrics.ts'
import { withTopic, type BenchTopic } from './topic.ts'
import { randomValues } from './random-values.ts'
import type { BenchContext, Load } from './context.ts'

/** The overhead per record that the producer counts toward its buffer limit, in addition to the value size. */
const OVERHEAD_BYTES = 200
const BUFFER_BYTES = 32 * 1024 * 1024
/** The number of records sent per event loop iteration. */
const BURST = 256
/** Latency is measured for one in this many records. */
const SAMPLE_EVERY = 32

export interface ProduceReport extends Rates {
  readonly path: 'sdk' | 'raw'
  readonly topic: string
  readonly latencyMs: Percentiles
  readonly cpuSecondsPerGb: CpuCost
  readonly nodes: readonly NodeMetrics[]
}

/** Runs the produce benchmark. Rejects with the WeirError of the first record that fails. */
export function benchProduce(context: BenchContext, load: Load): Promise<ProduceReport> {
  return withTopic(context, load, async (topic) => {
    const producer = context.weir.producer({
      acks: load.acks,
      compression: load.compression,
      batchBytes: load.batchBytes,
      lingerMs: load.lingerMs,
      maxBufferedBytes: BUFFER_BYTES
    })
    try {
      const endCost = await startCpuMeasurement(context)
      const { rates, latencyMs } = await new LoadGenerator(context, load, topic, producer).run()
      const { cost, nodes } = await endCost(rates.bytes)
      return { path: 'sdk', topic: topic.name, ...rates, latencyMs, cpuSecondsPerGb: cost, nodes }
    } finally {
      await producer.close()
    }
  })
}

class LoadGenerator {
  readonly #context: BenchContext
  readonly #load: Load
  readonly #topic: BenchTopic
  readonly #producer: Producer
  readonly #meter: Meter
  readonly #latencies = new Latencies()
  readonly #inFlightMax: number
  readonly #onAck = () => {
    this.#countAck()
  }
  readonly #onError = (error: WeirError) => {
    this.#fail(error)
  }
  #sent = 0
  #capacity: Deferred<void> | undefined
  #failure: WeirError | undefined

  constructor(context: BenchContext, load: Load, topic: BenchTopic, producer: Producer) {
    this.#context = context
    this.#load = load
    this.#topic = topic
    this.#producer = producer
    this.#meter = new Meter(context.clock, load)
    this.#inFlightMax = Math.max(2 * BURST, Math.floor(BUFFER_BYTES / (load.recordBytes + OVERHEAD_BYTES)))
  }

  async run(): Promise<{ readonly rates: Rates; readonly latencyMs: Percentiles }> {
    const values = randomValues(this.#context.random, this.#load.recordBytes)
    while (this.#sent < this.#load.records && !this.#isFinished()) {
      const until = Math.min(this.#sent + BURST, this.#load.records)
      for (; this.#sent < until; this.#sent++) this.#send(values[this.#sent % values.length]!)
      await (this.#sent - this.#meter.records < this.#inFlightMax ? this.#nextTick() : this.#untilCapacity())
      this.#meter.tick()
      this.#context.onProgress(this.#meter.records)
    }
    await this.#producer.flush()
    this.#meter.tick()
    if (this.#failure !== undefined) throw this.#failure
    return { rates: this.#meter.rates(), latencyMs: this.#latencies.percentiles() }
  }

  #isFinished(): boolean {
    return this.#failure !== undefined || this.#context.signal.aborted || this.#meter.elapsedMs >= this.#load.durationMs
  }

  #send(value: Uint8Array): void {
    const sent: Promise<Delivery> = this.#producer.send({ topic: this.#topic.name, value })
    if (this.#sent % SAMPLE_EVERY !== 0) {
      void sent.then(this.#onAck, this.#onError)
      return
    }
    const { clock } = this.#context
    const sentMs = clock.monotonicMs()
    void sent.then(() => {
      this.#latencies.add(clock.monotonicMs() - sentMs)
      this.#countAck()
    }, this.#onError)
  }

  #countAck(): void {
    this.#meter.count(1, this.#load.recordBytes)
    if (this.#capacity !== undefined && this.#sent - this.#meter.records < this.#inFlightMax - BURST) this.#wake()
  }

  #fail(error: WeirError): void {
    this.#failure ??= error
    this.#wake()
  }

  #nextTick(): Promise<void> {
    return new Promise((resolve) => {
      this.#context.timers.soon(resolve)
    })
  }

  #untilCapacity(): Promise<void> {
    this.#capacity ??= deferred<void>()
    return this.#capacity.promise
  }

  #wake(): void {
    this.#capacity?.resolve()
    this.#capacity = undefined
  }
}
