// Implements `weir bench produce --raw`, which measures the brokers' maximum throughput. It bypasses the SDK and sends
// prebuilt batches to the leaders, with a fixed number of requests in flight.

import { deferred, type Deferred } from '../../lib/base/async.ts'
import { WeirError, weirError } from '../../lib/base/error-code.ts'
import type { MessageStream, Peer } from '../../lib/ports.ts'
import { buildBatch } from '../../lib/records/builder.ts'
import { codecByName } from '../../lib/records/compression.ts'
import type { ProduceRequest, ProduceResponse } from '../../lib/rpc/messages.ts'
import { faultOf } from '../../lib/rpc/status-codec.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { Latencies } from './latencies.ts'
import { Meter } from './meter.ts'
import { startCpuMeasurement } from './node-metrics.ts'
import type { ProduceReport } from './produce.ts'
import { leaderAddresses, withTopic, type BenchTopic } from './topic.ts'
import { randomValues } from './random-values.ts'
import type { BenchContext, Load } from './context.ts'

/**
 * The maximum number of requests in flight per stream, which is the same as in the SDK. Each request has one batch for
 * each partition that the broker leads.
 */
const IN_FLIGHT = 5
const RECORD_OVERHEAD_BYTES = 12
const BATCH_OVERHEAD_BYTES = 61
const ACKS = { all: -1, 1: 1, 0: 0 } as const
const REQUEST_TIMEOUT_MS = 30_000

export function benchRawProduce(context: BenchContext, load: Load): Promise<ProduceReport> {
  return withTopic(context, load, (topic) => rawFill(context, load, topic))
}

/** Fills `topic` with prebuilt batches. Rejects with the WeirError of the first batch that is rejected. */
export async function rawFill(context: BenchContext, load: Load, topic: BenchTopic): Promise<ProduceReport> {
  const led = await leaderAddresses(context, topic.name)
  const endCost = await startCpuMeasurement(context)
  const run = new RawProduceRun(context, load)
  const peers: Peer[] = []
  try {
    await Promise.all(
      [...led].map(([address, partitions]) => {
        const peer = context.network.dial(address)
        peers.push(peer)
        return new RawSender(run, peer, topic.name, partitions).done
      })
    )
  } finally {
    for (const peer of peers) peer.close()
  }
  run.meter.tick()
  const rates = run.meter.rates()
  const { cost, nodes } = await endCost(rates.bytes)
  return {
    path: 'raw',
    topic: topic.name,
    ...rates,
    latencyMs: run.latencies.percentiles(),
    cpuSecondsPerGb: cost,
    nodes
  }
}

/** State shared by the senders of one run. */
class RawProduceRun {
  readonly context: BenchContext
  readonly load: Load
  readonly meter: Meter
  readonly latencies = new Latencies()
  readonly batch: Uint8Array
  readonly recordsOfBatch: number
  #recordsSent = 0

  constructor(context: BenchContext, load: Load) {
    this.context = context
    this.load = load
    this.recordsOfBatch = Math.max(
      1,
      Math.floor((load.batchBytes - BATCH_OVERHEAD_BYTES) / (load.recordBytes + RECORD_OVERHEAD_BYTES))
    )
    const values = randomValues(context.random, load.recordBytes)
    const timestamp = context.clock.wallMs()
    this.batch = buildBatch(
      Array.from({ length: this.recordsOfBatch }, (_, index) => ({
        key: null,
        value: values[index % values.length]!,
        headers: [],
        timestamp
      })),
      { codec: codecByName(load.compression) }
    )
    this.meter = new Meter(context.clock, load)
  }

  /**
   * Increases the count of sent records by `batches` times the number of records per batch. If the benchmark should
   * stop sending, adds nothing and returns false.
   */
  tryReserve(batches: number): boolean {
    if (
      this.context.signal.aborted ||
      this.#recordsSent >= this.load.records ||
      this.meter.elapsedMs >= this.load.durationMs
    )
      return false
    this.#recordsSent += batches * this.recordsOfBatch
    return true
  }

  acknowledged(batches: number, sentMs: number): void {
    const records = batches * this.recordsOfBatch
    this.meter.count(records, records * this.load.recordBytes)
    this.meter.tick()
    this.latencies.add(this.context.clock.monotonicMs() - sentMs)
    this.context.onProgress(this.meter.records)
  }
}

/** Sends produce requests to one broker over a single stream. */
class RawSender {
  readonly #run: RawProduceRun
  readonly #done: Deferred<void> = deferred<void>()
  readonly #stream: MessageStream<ProduceRequest, ProduceResponse>
  readonly #request: ProduceRequest
  readonly #sentMs: number[] = []
  #ended = false

  constructor(run: RawProduceRun, peer: Peer, topic: string, partitions: readonly number[]) {
    this.#run = run
    this.#request = {
      acks: ACKS[run.load.acks],
      timeoutMs: REQUEST_TIMEOUT_MS,
      partitions: partitions.map((partition) => ({ topic, partition, batch: run.batch, leaderEpoch: -1 }))
    }
    this.#stream = peer.open(methods.data.produceStream)
    this.#stream.handle({
      message: (response) => {
        this.#handleResponse(response)
      },
      end: () => {
        this.#end()
      },
      close: (error) => {
        if (error === undefined || this.#ended) this.#done.resolve()
        else
          this.#done.reject(
            weirError('NETWORK_EXCEPTION', `produce stream to ${peer.address} closed: ${error.message}`)
          )
      }
    })
    for (let count = 0; count < IN_FLIGHT; count++) this.#next()
  }

  get done(): Promise<void> {
    return this.#done.promise
  }

  #next(): void {
    if (this.#run.tryReserve(this.#request.partitions.length)) {
      this.#sentMs.push(this.#run.context.clock.monotonicMs())
      this.#stream.send(this.#request)
    } else if (this.#sentMs.length === 0) this.#end()
  }

  #handleResponse({ partitions }: ProduceResponse): void {
    const sentMs = this.#sentMs.shift()
    for (const { status } of partitions) {
      const fault = faultOf(status)
      if (fault === undefined) continue
      this.#done.reject(new WeirError(fault))
      this.#stream.destroy('a batch was rejected')
      return
    }
    this.#run.acknowledged(this.#request.partitions.length, sentMs ?? 0)
    this.#next()
  }

  #end(): void {
    if (this.#ended) return
    this.#ended = true
    this.#stream.end()
  }
}
