// Reports the state of a broker's replicas and coordinators each time its metrics are scraped.

import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { countStalled } from '../listener/grpc/node-service.ts'
import { BlockingTransactions } from '../replica/status/blocking-transactions.ts'
import type { ReplicaManager } from '../replica/replica-manager.ts'
import { TopicTraffic } from '../replica/status/topic-traffic.ts'
import type { Coordinators } from './coordinators.ts'

export function sampleBrokerMetrics(
  config: BrokerConfig,
  { clock, metrics }: Ports,
  replicas: ReplicaManager,
  { runtimes, transactions }: Coordinators
): void {
  const traffic = new TopicTraffic()
  const blocking = new BlockingTransactions()
  metrics.onScrape((samples) => {
    const partitions = replicas.partitions()
    traffic.report(samples, partitions)
    const stalled = countStalled({ brokerId: config['node.id'], coordinators: runtimes, replicas })
    samples.add('weir_partitions_stalled', stalled.stalledPartitions)
    samples.add('weir_coordinators_unavailable', stalled.unavailableCoordinators)
    const { count, oldestStartMs } = transactions.summarizeOpen()
    samples.add('weir_transactions_open', count)
    samples.add('weir_transaction_oldest_open_ms', Math.max(clock.wallMs() - oldestStartMs, 0))
    samples.add('weir_transaction_blocking_ms', Math.round(blocking.longestMs(partitions, clock.monotonicMs())))
    samples.add('weir_transaction_max_timeout_ms', config['transaction.max.timeout.ms'])
  })
}
