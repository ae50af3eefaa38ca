// Defines the benchmarks that measure latency under a light load.

import { LOWER, type Benchmark, type Metric, type Run } from './benchmark.ts'
import type { KafkaClients } from './clients.ts'
import { DIR, type TopicShape } from './compared-cluster.ts'
import { SUSTAINED, warmUpRunningLoad, withLoad, type Load, type Target } from './load.ts'
import { reduced, shortened } from './options.ts'
import { withTopic } from './topics.ts'

/** At 500 records/s, a p99 then rests on 300 records. */
export const LATENCY_SECONDS = 60
const TRIPS = 60_000
/** Sends the same requests as the timed load, but often enough for the JIT compilers to finish. */
const WARM_UP: Load = { producers: 2, bytes: 1024, waitsForEach: true, settings: ['linger.ms=0'] }

export function latencyMetric(key: string, most?: number): Metric {
  return { key, unit: `ms, ${key}`, ratio: most === undefined ? LOWER : { most } }
}

export function latencyBenchmarks(clients: KafkaClients): Record<string, Benchmark> {
  const endToEnd = (title: string, shape: TopicShape): Benchmark => ({
    title: `End-to-end latency, one record at a time: ${title}`,
    metrics: ['average', 'p50', 'p99'].map((key) => latencyMetric(key, 1)),
    run: (side) =>
      withTopic(side, shape, async (topic) => ({
        values: await clients.client('trip', side.bootstrap, topic, String(reduced(TRIPS)), '1024')
      }))
  })
  return {
    latency: {
      title: 'Produce latency at 500 records/s, linger.ms=0',
      metrics: [latencyMetric('p50', 1), latencyMetric('p99', 0.5), latencyMetric('p999')],
      run: (side) =>
        withTopic(side, { partitions: 6 }, async (topic) => {
          const trace = await withTopic(side, { partitions: 6 }, (other) => {
            const target = { clients, side, topic: other }
            return withLoad(target, WARM_UP, () => warmUpRunningLoad(target, WARM_UP, SUSTAINED.windowSeconds))
          })
          const pace = { perSecond: 500, seconds: LATENCY_SECONDS, options: ['linger.ms=0'] }
          return { ...(await producePaced({ clients, side, topic }, pace)), trace }
        })
    },
    'end-to-end': endToEnd('only Weir fsyncs', { partitions: 1 }),
    'end-to-end-cached': endToEnd('neither fsyncs', { partitions: 1, durability: 'page cache' })
  }
}

interface Pace {
  readonly perSecond: number
  readonly seconds: number
  /** The options of `pace` in Client.java, as KEY=VALUE. */
  readonly options?: readonly string[]
}

/** Produces records at a fixed rate, and then counts the lost and duplicated ones. Rejects if a send fails. */
export async function producePaced(
  { clients, side, topic }: Target,
  { perSecond, seconds, options = [] }: Pace
): Promise<Run> {
  const file = `${DIR}/acknowledged`
  const numbers = [perSecond, shortened(seconds), 1024].map(String)
  const paced = await clients.client('pace', side.bootstrap, topic, ...numbers, file, ...options)
  const { acknowledged, sent } = paced
  if (acknowledged !== sent) throw new Error(`only ${acknowledged} of ${sent} records were acknowledged`)
  return { values: { ...paced, ...(await clients.client('check', side.bootstrap, topic, file)) } }
}
