// Defines the benchmarks in which the members of a share group work through the backlog of one partition.

import { Backlog } from './backlog.ts'
import type { Benchmark, Trace } from './benchmark.ts'
import type { KafkaClients } from './clients.ts'
import { withCompilerShare, type ComparedCluster } from './compared-cluster.ts'
import { BRIEF } from './load.ts'
import { IS_SMOKE, shortened } from './options.ts'
import { warmUp } from './warm-up.ts'

const CONSUMER_COUNTS = [1, 8, 64]
const BACKLOG_RECORDS = IS_SMOKE ? 500_000 : 3_000_000
/** The topic in which Kafka stores delivery states. */
const STATE_TOPIC = '__share_group_state'
const WINDOW_SECONDS = 3

export function shareBenchmarks(clients: KafkaClients): Record<string, Benchmark> {
  /** Every run reads the same backlog with a new group. */
  const backlog = new Backlog(clients, { partitions: 1, records: BACKLOG_RECORDS, load: { bytes: 100 } })
  const rateOf = async (side: ComparedCluster, consumers: number, seconds = BRIEF.seconds) => {
    const { topic } = await backlog.on(side)
    const numbers = [consumers, shortened(seconds), BACKLOG_RECORDS].map(String)
    return (await clients.client('share', side.bootstrap, topic, ...numbers))['acceptedPerSecond']!
  }
  const warm = new Set<ComparedCluster>()
  const warmUpOnce = async (side: ComparedCluster): Promise<{ readonly trace?: Trace }> => {
    if (IS_SMOKE || warm.has(side)) return {}
    warm.add(side)
    let warmUpSeconds = 0
    const isSteady = await warmUp(async () => {
      warmUpSeconds += WINDOW_SECONDS
      const [rate, compilerShare] = await withCompilerShare(side, () => rateOf(side, 8, WINDOW_SECONDS))
      return { seconds: WINDOW_SECONDS, rate, compilerShare }
    })
    return { trace: { warmUpSeconds, isSteady } }
  }
  const benchmarkOf = (consumers: number): Benchmark => ({
    title: `Share group with ${consumers} ${consumers === 1 ? 'consumer' : 'consumers'} on one partition`,
    metrics: [
      { key: 'cached', unit: 'records accepted/s, only Weir fsyncs', ratio: { least: 1 } },
      { key: 'synced', unit: 'records accepted/s, both fsync', ratio: { least: 2 } }
    ],
    fixture: backlog,
    run: async (side) => {
      const warmed = await warmUpOnce(side)
      const cached = await rateOf(side, consumers)
      // Weir always flushes delivery states, so its only result is compared with both of Kafka's.
      const synced =
        side.system === 'Weir'
          ? cached
          : await side.withStateDurability(STATE_TOPIC, 'fsync', () => rateOf(side, consumers))
      return { ...warmed, values: { cached, synced } }
    }
  })
  return Object.fromEntries(CONSUMER_COUNTS.map((consumers) => [`share-${consumers}`, benchmarkOf(consumers)]))
}
