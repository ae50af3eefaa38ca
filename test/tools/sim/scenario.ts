// The fixture for scenario tests. It provides a simulated cluster whose only faults are those that the test injects.

import type { Weir } from '../../../src/client/types.ts'
import { ClusterCheckers } from './checkers/cluster-checkers.ts'
import { SimCluster } from './cluster.ts'
import type { SimNode } from './sim-node.ts'
import { World } from './world.ts'

export interface Scenario {
  readonly world: World
  readonly cluster: SimCluster
  readonly weir: Weir
  readonly leader: () => SimNode
}

/** Starts a cluster with a single-partition topic `t`, and runs `act` with all checkers enabled. */
export async function scenario(
  seed: number,
  minIsr: number,
  act: (scenario: Scenario) => Promise<void>,
  lagMaxMs = 500,
  controllerConfig: Readonly<Record<string, string>> = {}
): Promise<void> {
  const world = new World(seed)
  await world.run(async () => {
    const cluster = new SimCluster(world, {
      brokerConfig: { 'replica.lag.time.max.ms': String(lagMaxMs) },
      controllerConfig
    })
    const checkers = new ClusterCheckers(cluster)
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 't', partitions: 1, configs: { 'min.insync.replicas': String(minIsr) } })
    await weir.admin.waitForTopic('t', 10_000)
    const leader = () => {
      const [topic] = cluster.image?.topics.values() ?? []
      return cluster.node(`b${topic?.partitions[0]?.leader ?? 0}`)
    }
    await act({ world, cluster, weir, leader })
    checkers.checkAtEnd()
  })
}
