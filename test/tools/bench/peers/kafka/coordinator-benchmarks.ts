// Defines the benchmarks of offset commits and transactions.

import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { fsyncPair, HIGHER, type Benchmark, type Metric } from './benchmark.ts'
import type { KafkaClients } from './clients.ts'
import { BRIEF, measureRunningLoad, withLoad, type Load } from './load.ts'
import { withTopic } from './topics.ts'

export function coordinatorBenchmarks(clients: KafkaClients): Record<string, Benchmark> {
  const warm = new Set<string>()
  const pair = (title: string, load: Load, onlyWeir: Metric['ratio'], both: Metric['ratio']) => {
    const [stateTopic, unit] =
      load.groups === undefined ? [TRANSACTIONS_TOPIC, 'transactions/s'] : [OFFSETS_TOPIC, 'commits/s']
    const metrics = (ratio: Metric['ratio']) => [{ key: 'perSecond', unit, ratio }]
    return fsyncPair(title, [metrics(onlyWeir), metrics(both)], (side, durability) =>
      withTopic(side, { partitions: 6, durability }, (topic) => {
        const target = { clients, side, topic }
        // No earlier benchmark has warmed up the coordinator.
        const coordinator = `${side.name} ${stateTopic}`
        const timing = warm.has(coordinator) ? BRIEF : { ...BRIEF, windowSeconds: 4 }
        warm.add(coordinator)
        // The state topic exists only after the load has started.
        return withLoad(target, load, () =>
          side.withStateDurability(stateTopic, durability, () => measureRunningLoad(target, load, timing))
        )
      })
    )
  }
  const commits = pair('Synchronous offset commits by 16 groups', { groups: 16 }, { least: 1 }, { least: 2 })
  const many = pair(
    'Transactions of 10 records, 100 producers, commit interval 100 ms',
    { transactionalProducers: 100, commitIntervalMs: 100 },
    { least: 1.5 },
    { least: 4 }
  )
  const single = pair(
    'Transactions of 10 records, 1 producer, commit interval 10 ms',
    { transactionalProducers: 1, commitIntervalMs: 10 },
    { least: 1.5 },
    HIGHER
  )
  return {
    commits: commits.onlyWeir,
    'commits-fsync': commits.both,
    'transactions-many': many.onlyWeir,
    'transactions-many-fsync': many.both,
    transactions: single.onlyWeir,
    'transactions-fsync': single.both
  }
}
