// Starts the two compared ways of copying topics from Kafka into Weir.

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import type { Weir } from '../../../../src/client/index.ts'
import { isRunning, killChild, startChild } from '../../../system/interop/child-processes.ts'
import type { KafkaClients } from '../peers/kafka/clients.ts'

export interface MirrorBench {
  readonly dir: string
  /** The address of the Kafka source. */
  readonly source: string
  readonly clients: KafkaClients
  readonly cluster: LocalCluster
  readonly weir: Weir
}

export interface Copier {
  /** The processes that it needs besides the two clusters. */
  readonly pids: readonly number[]
  stop(): Promise<void>
}

export async function startMirror(
  { source, weir: { admin } }: MirrorBench,
  topics: readonly string[]
): Promise<Copier> {
  await admin.createMirror({
    name: 'bench',
    source: { bootstrap: [source] },
    topics: { include: topics },
    replicationFactor: 3
  })
  return { pids: [], stop: () => admin.pauseMirror('bench') }
}

/** MirrorMaker is tuned for throughput: it gets large batches and socket buffers, and compresses as the source does. */
export function startMirrorMaker(
  { cluster, dir, source }: MirrorBench,
  classpath: string,
  topics: readonly string[],
  compression: string
): Copier {
  const file = join(dir, 'mm2.properties')
  const properties = {
    clusters: 'kafka,weir',
    'kafka.bootstrap.servers': source,
    'weir.bootstrap.servers': cluster.kafkaBootstrap.join(),
    'kafka->weir.enabled': true,
    topics: topics.join(),
    'tasks.max': 2,
    'replication.factor': 3,
    'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'offset-syncs.topic.location': 'target',
    'emit.heartbeats.enabled': false,
    'sync.topic.acls.enabled': false,
    'kafka.consumer.max.poll.records': 5_000,
    'kafka.consumer.receive.buffer.bytes': -1,
    'weir.producer.send.buffer.bytes': -1,
    'weir.producer.batch.size': 262_144,
    'weir.producer.compression.type': compression
  }
  writeFileSync(
    file,
    Object.entries(properties)
      .map((entry) => `${entry.join('=')}\n`)
      .join('')
  )
  const flags = ['-Xms1g', '-Xmx1g', '-XX:+UseParallelGC', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error']
  const child = startChild('java', [...flags, '-cp', classpath, 'org.apache.kafka.connect.mirror.MirrorMaker', file], {
    stdio: ['ignore', 'ignore', 'inherit']
  })
  return {
    pids: [child.pid!],
    stop: async () => {
      if (!isRunning(child)) return
      killChild(child)
      await once(child, 'exit')
    }
  }
}
