// A new cluster of either kind, for a match that starts and stops all of its nodes.

import { LocalCluster } from '../../../../src/cli/local-cluster.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { pidsOf, startAll, stopAll } from '../../stage.ts'
import { KafkaCluster } from './kafka-cluster.ts'

const PORT = 19_492

export interface OwnCluster {
  readonly bootstrap: string
  /** Of all nodes; the first three are brokers 1 to 3. */
  pids(): readonly number[]
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void>
  start(): Promise<void>
}

/** Kills the cluster when `use` has settled. */
export type WithOwnCluster = <T>(use: (cluster: OwnCluster) => Promise<T>) => Promise<T>

export function withOwnKafka(classpath: string): WithOwnCluster {
  return async (use) => {
    const dir = makeTempDir('kafka')
    // The heap of Kafka's own start script: half of it is too little for 10,000 partitions.
    const cluster = new KafkaCluster(classpath, dir.path, PORT, { heapMib: 1_024 })
    try {
      await cluster.start()
      return await use({
        bootstrap: cluster.bootstrap, pids: () => cluster.pids, stop: (signal) => cluster.stop(signal),
        start: async () => { await Promise.all(cluster.nodes.map((node) => cluster.startNode(node))) } })
    } finally {
      await cluster.stop('SIGKILL')
      await cluster.close()
      dir.remove()
    }
  }
}

export const withOwnWeir: WithOwnCluster = async (use) => {
  const cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free' })
  try {
    return await use({
      bootstrap: cluster.kafkaBootstrap.join(), pids: () => pidsOf(cluster), stop: (signal) => stopAll(cluster, signal),
      start: () => startAll(cluster) })
  } finally {
    cluster.killAll()
    await cluster.close()
  }
}
