// Defines the benchmarks with the loads of a typical production cluster: small JSON events that are compressed, sent by
// many producers or read many times.

import { Backlog } from './backlog.ts'
import { cpuMetric, type Benchmark, type Metric } from './benchmark.ts'
import type { KafkaClients } from './clients.ts'
import { measureLoad, SUSTAINED, type Load } from './load.ts'
import { reduced } from './options.ts'
import { rollingTopic, withTopic } from './topics.ts'

const PARTITIONS = 24
const BUFFER = 'buffer.memory=8388608'
const WAITING: Load = { waitsForEach: true, settings: [BUFFER, 'linger.ms=0'] }

/** Warms up a new cluster with many small requests, because JIT compilers count calls and not bytes. */
export function firstWarmUp(clients: KafkaClients): Benchmark {
  return {
    title: 'First warm-up',
    metrics: [],
    run: (side) =>
      withTopic(side, rollingTopic(PARTITIONS), (topic) =>
        measureLoad({ clients, side, topic }, { ...WAITING, producers: 10, consumers: 2 }, { ...SUSTAINED, seconds: 1 })
      )
  }
}

function goals(rateLeast: number, cpuMost: number): Metric[] {
  return [{ key: 'perSecond', unit: 'records/s', ratio: { least: rateLeast } }, cpuMetric(cpuMost)]
}

export function everydayBenchmarks(clients: KafkaClients): Record<string, Benchmark> {
  const live = (title: string, metrics: readonly Metric[], load: Load): Benchmark => ({
    title,
    metrics,
    run: (side) =>
      withTopic(side, rollingTopic(PARTITIONS), (topic) => measureLoad({ clients, side, topic }, load, SUSTAINED))
  })
  const compressed = (codec: string, metrics: readonly Metric[]) =>
    live(`Produce with ${codec}`, metrics, { producers: 1, settings: [BUFFER, `compression.type=${codec}`] })
  const backlog = new Backlog(clients, { partitions: PARTITIONS, records: reduced(1_500_000), load: {} })
  return {
    gzip: compressed('gzip', goals(1.3, 0.6)),
    lz4: compressed('lz4', goals(1.5, 0.6)),
    zstd: compressed('zstd', goals(1.2, 0.7)),
    replay: {
      title: '4 consumers replay a backlog',
      metrics: goals(1, 1),
      fixture: backlog,
      run: async (side) => measureLoad(await backlog.on(side), { consumers: 4 }, SUSTAINED)
    },
    // These loads come last, because they depend most on Kafka's JIT compiler.
    fanout: live('One producer, 8 live consumers', goals(1.5, 0.6), { producers: 1, consumers: 8, settings: [BUFFER] }),
    'waiting-producers': live('100 producers that wait for each record', goals(2, 0.4), { ...WAITING, producers: 100 })
  }
}
