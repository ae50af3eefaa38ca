// The fixture for scenario tests of mirrors: two simulated clusters on one network, without topics or random faults.

import type { Weir } from '../../../../../src/client/types.ts'
import { ClusterCheckers } from '../../checkers/cluster-checkers.ts'
import { SimCluster, type SimClusterOptions } from '../../cluster.ts'
import { KafkaClient } from '../../kafka-client.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import type { SimNode } from '../../sim-node.ts'
import { World } from '../../world.ts'
import { loadRegistryClient } from '../../../../../broker/features/mirror/schemas/source-registry.ts'

// A mirror loads its registry client on first use, which would take real time.
await loadRegistryClient()

const BROKER_CONFIG = {
  'replica.lag.time.max.ms': '2000',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'group.initial.rebalance.delay.ms': '0'
}

export interface MirrorSide {
  readonly cluster: SimCluster
  readonly weir: Weir
}

export interface MirrorScenario {
  readonly world: World
  /** Its nodes are c1 and b1 to b3. */
  readonly source: MirrorSide
  /** Its nodes are mc1 and mb1 to mb3. */
  readonly target: MirrorSide
  /** The Kafka addresses of the source's brokers. */
  readonly from: readonly string[]
  /** Connects to the Kafka listener of a broker of either cluster. */
  readonly kafka: (broker: SimNode) => Promise<KafkaClient>
  /** Cuts all links between the clusters. Returns a function that restores them. */
  readonly separate: () => () => void
  /** Waits for a condition, and throws after `withinMs` of virtual time (default: one minute). */
  readonly until: (holds: () => boolean | Promise<boolean>, withinMs?: number) => Promise<void>
}

export interface MirrorScenarioOptions {
  readonly seed?: number
  readonly source?: SimClusterOptions
  readonly target?: SimClusterOptions
}

/** Starts both clusters, and runs `act` with all checkers. The name of a compacted topic begins with `COMPACTED_TOPIC`. */
export function mirrorScenario(
  options: MirrorScenarioOptions,
  act: (scenario: MirrorScenario) => Promise<void>
): Promise<void> {
  const world = new World(options.seed ?? 1)
  const until: MirrorScenario['until'] = async (holds, withinMs = 60_000) => {
    if (await world.until(holds, withinMs, 100)) return
    throw new Error(`timed out after ${withinMs} ms waiting for ${String(holds)}`)
  }
  return world.run(async () => {
    const source = createCluster(world, { ...options.source })
    const { network } = source
    const target = createCluster(world, { ...options.target, beside: { network, prefix: 'm' } })
    const checkers = [source, target].map((cluster) => new ClusterCheckers(cluster))
    source.start()
    target.start()
    await until(() => source.isFullyUp && target.isFullyUp)
    await act({
      world,
      source: { cluster: source, weir: await source.connect() },
      target: { cluster: target, weir: await target.connect() },
      from: source.brokers.map(({ kafkaAddress }) => kafkaAddress),
      kafka: ({ kafkaAddress }) =>
        KafkaClient.connect(network, { host: 'kafka', lifetime: new ProcessLifetime('kafka') }, kafkaAddress),
      separate: () => source.split([...source.machines.keys()], [...target.machines.keys()]),
      until
    })
    for (const one of checkers) one.checkAtEnd()
  })
}

function createCluster(world: World, options: SimClusterOptions): SimCluster {
  const brokerConfig = { ...BROKER_CONFIG, ...options.brokerConfig }
  const cluster = new SimCluster(world, { controllers: 1, ...options, brokerConfig })
  // A low limit on open files lets a broker accept only a few Kafka connections.
  for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
  return cluster
}
