// The fixture for scenario tests of tiering, backups and restores: a simulated cluster with a bucket, and without topics
// or random faults.

import type { Weir } from '../../../../../src/client/types.ts'
import { ClusterCheckers } from '../../checkers/cluster-checkers.ts'
import { unreadableSpans } from '../../checkers/restore-damage.ts'
import { SimCluster, type SimClusterOptions } from '../../cluster.ts'
import { KafkaClient } from '../../kafka-client.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import type { SimNode } from '../../sim-node.ts'
import type { SimObjectStore } from '../../sim-object-store.ts'
import { World } from '../../world.ts'

export const BUCKET_URL = 's3://bucket/sim'

const BROKER_CONFIG = {
  'remote.storage.url': BUCKET_URL,
  'remote.storage.timeout.ms': '2000',
  'log.retention.check.interval.ms': '500',
  'replica.lag.time.max.ms': '2000',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'group.initial.rebalance.delay.ms': '0'
}

export interface BucketCluster {
  readonly cluster: SimCluster
  readonly weir: Weir
}

/** By default, the nodes of the first cluster are c1 and b1 to b3. */
export interface BucketScenario extends BucketCluster {
  readonly world: World
  readonly store: SimObjectStore
  /** Starts another empty cluster, by default with the same bucket. The names of its nodes begin with `prefix`. */
  readonly addCluster: (prefix: string, options?: BucketClusterOptions) => Promise<BucketCluster>
  /** Connects to the Kafka listener of a broker of any cluster. */
  readonly kafka: (broker: SimNode) => Promise<KafkaClient>
  /** Waits for a condition, and throws after `withinMs` of virtual time (default: one minute). */
  readonly until: (holds: () => boolean | Promise<boolean>, withinMs?: number) => Promise<void>
}

export interface BucketClusterOptions extends SimClusterOptions {
  /** Set to false in a test whose faults exceed the fault model, such as the loss of all disks, and say why. */
  readonly isChecked?: boolean
}

/** Starts a cluster, and runs `act` with all checkers. The name of a compacted topic begins with `COMPACTED_TOPIC`. */
export function bucketScenario(
  options: BucketClusterOptions & { readonly seed?: number },
  act: (scenario: BucketScenario) => Promise<void>
): Promise<void> {
  const world = new World(options.seed ?? 1)
  const checkers = new Map<SimCluster, ClusterCheckers>()
  const until: BucketScenario['until'] = async (holds, withinMs = 60_000) => {
    if (await world.until(holds, withinMs, 100)) return
    throw new Error(`timed out after ${withinMs} ms waiting for ${String(holds)}`)
  }
  const start = async (own: BucketClusterOptions): Promise<BucketCluster> => {
    const brokerConfig = { ...BROKER_CONFIG, ...own.brokerConfig }
    const cluster = new SimCluster(world, { controllers: 1, ...own, brokerConfig })
    // A low limit on open files lets a broker accept only a few Kafka connections.
    for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
    if (own.isChecked !== false) checkers.set(cluster, new ClusterCheckers(cluster))
    cluster.start()
    await until(() => cluster.isFullyUp)
    return { cluster, weir: await cluster.connect() }
  }
  return world.run(async () => {
    const first = await start(options)
    const { network } = first.cluster
    await act({
      ...first,
      world,
      store: network.objectStore,
      addCluster: (prefix, own) => start({ ...own, beside: { network, prefix } }),
      kafka: ({ kafkaAddress }) =>
        KafkaClient.connect(network, { host: 'kafka', lifetime: new ProcessLifetime('kafka') }, kafkaAddress),
      until
    })
    for (const [{ image }, one] of checkers) {
      if (image !== undefined) one.replication.losses.unreadable = await unreadableSpans(image, network.objectStore)
      one.checkAtEnd()
    }
  })
}
