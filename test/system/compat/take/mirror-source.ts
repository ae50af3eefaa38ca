// Starts the cluster from which the mirrors of a sample copy.

import { startCluster, type Cluster } from '../../../../src/testing/cluster.ts'

const TOPIC = 'mirrored'

/** The cluster has the topic `mirrored`, and a group that has committed an offset in it. */
export async function startMirrorSource(): Promise<Cluster> {
  const topics = [{ name: TOPIC, partitions: 1, configs: { 'retention.ms': '-1' } }]
  const cluster = await startCluster({ controllers: 1, brokers: 1, topics })
  try {
    await using weir = await cluster.connect()
    await using producer = weir.producer()
    for (const value of ['first', 'second']) await producer.send({ topic: TOPIC, value })
    await weir.admin.resetGroup('migrated', 'end', { partitions: [{ topic: TOPIC }], execute: true })
    return cluster
  } catch (error) {
    await cluster.close()
    throw error
  }
}
