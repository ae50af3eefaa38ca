// A new cluster of either kind, for a match that starts and stops all of its nodes.
//
// Its files stay in `parent` until the whole comparison is over. For minutes after thousands of files were deleted,
// ext4 without a journal makes new ones at a third of its speed: the cluster that came second would pay for the first.

import { mkdtempSync } from 'node:fs'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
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

export function withOwnKafka(classpath: string, parent: string): WithOwnCluster {
  return async (use) => {
    // The heap of Kafka's own start script: half of it is too little for 10,000 partitions.
    const cluster = new KafkaCluster(classpath, mkdtempSync(`${parent}/kafka-`), PORT, { heapMib: 1_024 })
    try {
      await cluster.start()
      return await use({
        bootstrap: cluster.bootstrap,
        pids: () => cluster.pids,
        stop: (signal) => cluster.stop(signal),
        start: async () => {
          await Promise.all(cluster.nodes.map((node) => cluster.startNode(node)))
        }
      })
    } finally {
      await cluster.stop('SIGKILL')
      await cluster.close()
    }
  }
}

export function withOwnWeir(parent: string): WithOwnCluster {
  return async (use) => {
    const data = mkdtempSync(`${parent}/weir-`)
    const cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free', data })
    try {
      return await use({
        bootstrap: cluster.kafkaBootstrap.join(),
        pids: () => pidsOf(cluster),
        stop: (signal) => stopAll(cluster, signal),
        start: () => startAll(cluster)
      })
    } finally {
      cluster.killAll()
      await cluster.close()
    }
  }
}
