// Implements `weir bench fetch`, which reads a whole topic with the SDK consumer or over raw fetch streams.

import { deferred } from '../../lib/base/async.ts'
import { WeirError, weirError } from '../../lib/base/error-code.ts'
import type { Consumer } from '../../client/types.ts'
import type { Peer } from '../../lib/ports.ts'
import { faultOf } from '../../lib/rpc/status-codec.ts'
import { batchesIn } from '../../lib/records/record.ts'
import { recordCount } from '../../lib/records/batch.ts'
import type { FetchStreamResponse } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { Meter, type Rates } from './meter.ts'
import { startCpuMeasurement, type CpuCost, type NodeMetrics } from './node-metrics.ts'
import { rawFill } from './raw-produce.ts'
import { leaderAddresses, withTopic, type BenchTopic } from './topic.ts'
import type { BenchContext, Load } from './context.ts'

const POLL_MS = 500
const CREDIT_BYTES = 16 * 1024 * 1024
const FORM_BATCHES = 1

export interface FetchReport extends Rates {
  readonly path: 'sdk' | 'raw'
  readonly topic: string
  readonly cpuSecondsPerGb: CpuCost
  readonly nodes: readonly NodeMetrics[]
}

/**
 * Reads the topic for the fetch benchmark. Stops after `load.records` records, after `load.durationMs`, or at the end
 * of the topic, whichever comes first.
 */
export type FetchPath = (context: BenchContext, load: Load, topic: BenchTopic) => Promise<FetchReport>

/** Runs the fetch benchmark. A temporary topic is filled with records first. */
export function benchFetch(context: BenchContext, load: Load, path: FetchPath): Promise<FetchReport> {
  return withTopic(context, load, async (topic) => {
    if (topic.isTemporary) await rawFill({ ...context, onProgress: () => undefined }, load, topic)
    return path(context, load, topic)
  })
}

/** Reads with the SDK consumer's `poll`, and sums the lengths of all keys and values. */
export const fetchBySdk: FetchPath = (context, load, topic) =>
  measureConsumer(context, load, topic, async (consumer, count) => {
    for (let shouldRead = true; shouldRead && !consumer.finished;) {
      const records = await consumer.poll(POLL_MS)
      let bytes = 0
      for (const { key, value } of records) bytes += (key?.length ?? 0) + (value?.length ?? 0)
      shouldRead = count(records.length, bytes)
    }
  })

/** Like `fetchBySdk`, but reads with `batches`. */
export const fetchBatchesBySdk: FetchPath = (context, load, topic) =>
  measureConsumer(context, load, topic, async (consumer, count) => {
    // The loop has no timeout of its own, so a timer stops it if no records arrive.
    const check = () => {
      if (count(0, 0)) timer = context.timers.after(POLL_MS, check)
      else void consumer.close()
    }
    let timer = context.timers.after(POLL_MS, check)
    try {
      for await (const batch of consumer.batches()) {
        let bytes = 0
        for (let index = 0; index < batch.length; index++) {
          bytes += (batch.key(index)?.length ?? 0) + (batch.value(index)?.length ?? 0)
        }
        if (!count(batch.length, bytes)) break
      }
    } finally {
      context.timers.cancel(timer)
    }
  })

/** Runs `read`, which reports its progress to `count` and must stop when `count` returns false. */
async function measureConsumer(
  context: BenchContext,
  load: Load,
  topic: BenchTopic,
  read: (consumer: Consumer, count: (records: number, bytes: number) => boolean) => Promise<void>
): Promise<FetchReport> {
  const total = await recordsIn(context, load, topic)
  const endCost = await startCpuMeasurement(context)
  const consumer = context.weir.consumer({ topics: [topic.name], from: 'start', until: 'end' })
  const meter = new Meter(context.clock, { records: total, durationMs: load.durationMs })
  const shouldRead = () => meter.records < total && shouldContinue(context, load, meter)
  const count = (records: number, bytes: number) => {
    meter.count(records, bytes)
    meter.tick()
    context.onProgress(meter.records)
    return shouldRead()
  }
  try {
    if (shouldRead()) await read(consumer, count)
  } finally {
    await consumer.close()
  }
  const rates = meter.rates()
  return { path: 'sdk', topic: topic.name, ...rates, ...(await costIn(endCost, rates.bytes)) }
}

/**
 * Measures the brokers' maximum fetch throughput. Decodes only batch headers, so the reported bytes are the sizes of
 * whole batches instead of the sizes of record values.
 */
export const fetchRaw: FetchPath = async (context, load, topic) => {
  const { admin } = context.weir
  const [starts, ends, led, total] = await Promise.all([
    admin.offsets(topic.name, 'start'),
    admin.offsets(topic.name, 'end'),
    leaderAddresses(context, topic.name),
    recordsIn(context, load, topic)
  ])
  const startOf = new Map(starts.map(({ partition, offset }) => [partition, offset]))
  const endOf = new Map(ends.map(({ partition, offset }) => [partition, offset]))
  const endCost = await startCpuMeasurement(context)
  const meter = new Meter(context.clock, { records: total, durationMs: load.durationMs })
  const peers: Peer[] = []
  try {
    await Promise.all(
      [...led].map(async ([address, partitions]) => {
        const peer = context.network.dial(address)
        peers.push(peer)
        const assigned = partitions.filter((partition) => endOf.get(partition)! > startOf.get(partition)!)
        if (assigned.length === 0) return
        await new RawReader({ context, load, meter, topic, peer, assigned, startOf, endOf }).done
      })
    )
  } finally {
    for (const peer of peers) peer.close()
  }
  const rates = meter.rates()
  return { path: 'raw', topic: topic.name, ...rates, ...(await costIn(endCost, rates.bytes)) }
}

async function recordsIn(context: BenchContext, load: Load, { name }: BenchTopic): Promise<number> {
  const [starts, ends] = await Promise.all([
    context.weir.admin.offsets(name, 'start'),
    context.weir.admin.offsets(name, 'end')
  ])
  const available = ends.reduce((sum, { offset }, index) => sum + offset - starts[index]!.offset, 0)
  return Math.min(available, load.topic === undefined ? Infinity : load.records)
}

function shouldContinue(context: BenchContext, load: Load, meter: Meter): boolean {
  return !context.signal.aborted && meter.elapsedMs < load.durationMs
}

async function costIn(
  endCost: Awaited<ReturnType<typeof startCpuMeasurement>>,
  bytes: number
): Promise<{
  readonly cpuSecondsPerGb: CpuCost
  readonly nodes: readonly NodeMetrics[]
}> {
  const { cost, nodes } = await endCost(bytes)
  return { cpuSecondsPerGb: cost, nodes }
}

interface RawReaderOptions {
  readonly context: BenchContext
  readonly load: Load
  readonly meter: Meter
  readonly topic: BenchTopic
  readonly peer: Peer
  readonly assigned: readonly number[]
  readonly startOf: ReadonlyMap<number, number>
  readonly endOf: ReadonlyMap<number, number>
}

/** Reads partitions from one broker over a single stream, up to the end offset of each partition. */
class RawReader {
  readonly #options: RawReaderOptions
  readonly #done = deferred<void>()
  readonly #open: Set<number>
  #pendingCreditBytes = 0

  constructor(options: RawReaderOptions) {
    this.#options = options
    this.#open = new Set(options.assigned)
    const { peer, topic } = options
    const stream = peer.open(methods.data.fetchStream)
    stream.handle({
      message: (response) => {
        this.#pendingCreditBytes += this.#handleResponse(response)
        if (this.#open.size === 0 || !shouldContinue(options.context, options.load, options.meter)) {
          this.#done.resolve()
          stream.destroy('benchmark finished')
        } else if (this.#pendingCreditBytes >= CREDIT_BYTES / 4) {
          stream.send({ creditBytes: this.#pendingCreditBytes })
          this.#pendingCreditBytes = 0
        }
      },
      close: (error) => {
        this.#done.reject(
          weirError(
            'NETWORK_EXCEPTION',
            `fetch stream from ${peer.address} closed: ` + (error?.message ?? 'closed by the broker')
          )
        )
      }
    })
    stream.send({ open: { form: FORM_BATCHES, creditBytes: CREDIT_BYTES } })
    for (const partition of options.assigned) {
      stream.send({
        subscribe: {
          subscription: partition + 1,
          partition: {
            topic: topic.name,
            partition,
            offset: options.startOf.get(partition)!,
            leaderEpoch: -1,
            maxBytes: 0
          }
        }
      })
    }
  }

  get done(): Promise<void> {
    return this.#done.promise
  }

  /** Counts the records in a fetch response. Returns the total size of the response's batches in bytes. */
  #handleResponse({ partitions }: FetchStreamResponse): number {
    const { meter, endOf, context } = this.#options
    let bytes = 0
    for (const { partition, status, batches, nextOffset } of partitions) {
      const fault = faultOf(status)
      if (fault !== undefined) this.#done.reject(new WeirError(fault))
      let records = 0
      for (const at of batchesIn(batches)) records += recordCount(batches, at)
      bytes += batches.length
      meter.count(records, batches.length)
      if (nextOffset >= endOf.get(partition)!) this.#open.delete(partition)
    }
    meter.tick()
    context.onProgress(meter.records)
    return bytes
  }
}
