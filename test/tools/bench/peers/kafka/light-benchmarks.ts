// Defines the benchmarks that use LightClient.java, which leaves nearly all CPU time to the servers. Each of them also
// measures the limit that the disk or the loopback interface sets.

import { syncedWriteMbPerSecond } from '../../machine.ts'
import { Backlog } from './backlog.ts'
import { cpuMetric, HIGHER, type Benchmark, type Metric } from './benchmark.ts'
import type { KafkaClients } from './clients.ts'
import { DIR, type ComparedCluster, type TopicShape } from './compared-cluster.ts'
import { LARGE_BATCHES, measureLoad, SUSTAINED, type Load } from './load.ts'
import { withReno } from './network.ts'
import { reduced, shortened } from './options.ts'
import { flushPageCache, withTopic } from './topics.ts'

const MIB = 2 ** 20
const PARTITIONS = 6
/** Every broker has a replica of every partition, and all of them share one disk. */
const BROKERS = 3
const SEGMENT_BYTES = String(128 * MIB)
const LIMIT_SECONDS = 5
const LIGHT: Load = { isLight: true, bytes: 1024 }
const METRICS: readonly Metric[] = [{ key: 'mibPerSecond', unit: 'MiB/s', ratio: HIGHER }, cpuMetric()]

/** Both clusters need this setting, because the default of five minutes would let `light-produce` fill the disk. */
export const FREQUENT_RETENTION = { 'log.retention.check.interval.ms': '2000' }

/** The replicas occupy at most 4.5 GiB, plus what was written since the last retention check. */
const BOUNDED_TOPIC: TopicShape = {
  partitions: PARTITIONS,
  configs: { 'segment.bytes': SEGMENT_BYTES, 'retention.bytes': SEGMENT_BYTES, 'file.delete.delay.ms': '0' }
}

export function lightBenchmarks(clients: KafkaClients): Record<string, Benchmark> {
  const backlog = new Backlog(clients, {
    partitions: PARTITIONS,
    records: reduced(500_000),
    load: { bytes: 1024, settings: LARGE_BATCHES }
  })
  const fetch = {
    title: 'Fetch from the page cache without decoding records',
    metrics: METRICS,
    fixture: backlog,
    run: async (side: ComparedCluster) => measureLoad(await backlog.on(side), { ...LIGHT, consumers: 1 }, SUSTAINED),
    limit: async () => {
      const seconds = String(shortened(LIMIT_SECONDS))
      const { bytesPerSecond } = await clients.client('loopback', `${DIR}/loopback`, String(BROKERS), seconds)
      return bytesPerSecond! / MIB
    }
  }
  return {
    'light-produce': {
      title: 'Produce prebuilt requests, RF 3, 128 KiB batches: only Weir fsyncs',
      metrics: METRICS,
      run: (side) =>
        withTopic(side, BOUNDED_TOPIC, (topic) =>
          measureLoad({ clients, side, topic }, { ...LIGHT, producers: 1 }, SUSTAINED)
        ),
      limit: async () => {
        await flushPageCache()
        return ((await syncedWriteMbPerSecond(DIR, shortened(LIMIT_SECONDS))) * 1e6) / MIB / BROKERS
      }
    },
    'light-fetch': fetch,
    'light-fetch-reno': {
      ...fetch,
      title: `${fetch.title}, with Reno as the TCP congestion control`,
      isOptional: true,
      run: (side) => withReno(() => fetch.run(side)),
      limit: () => withReno(fetch.limit)
    }
  }
}
