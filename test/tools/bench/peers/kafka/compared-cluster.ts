// A common interface to the compared clusters, for managing topics, listing processes and killing nodes.

import { LocalCluster } from '../../../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../../../src/client/index.ts'
import { repoPath } from '../../../../support/paths.ts'
import { compilerSeconds, cpuSeconds, rssMib } from '../../process-usage.ts'
import { pidsOf } from '../../harness.ts'
import type { KafkaClients } from './clients.ts'
import type { KafkaCluster } from './kafka-cluster.ts'
import { withOwnKafka, withOwnWeir, type WithOwnCluster } from './own-cluster.ts'
import type { SdkTarget } from './sdk.ts'

/** The working directory of a comparison. */
export const DIR = repoPath('.cache/bench-kafka')

/** All brokers of both systems share this key and certificate, which `secureNodes` writes to `DIR`. */
export const CERTIFICATE = `${DIR}/broker-1.pem`
const CA = `${DIR}/ca.pem`
const TLS_CLIENT = ['security.protocol=SSL', 'ssl.truststore.type=PEM', `ssl.truststore.location=${CA}`]

export type Durability = 'page cache' | 'fsync'
export type NodeRole = 'leader' | 'follower' | 'leader and controller'

export interface TopicShape {
  readonly partitions: number
  /** Default: 3. */
  readonly replicas?: number
  /** Default: that of the system, which is `fsync` for Weir and `page cache` for Kafka. */
  readonly durability?: Durability
  readonly configs?: Readonly<Record<string, string>>
  /** Whether Kafka's active controller leads the only partition. Weir's controllers are separate processes. */
  readonly isLedByController?: boolean
}

export interface ComparedCluster {
  readonly system: 'Kafka' | 'Weir'
  /** The name in reports. `baseline` is another build of Weir. */
  readonly name: 'Kafka' | 'Weir' | 'baseline'
  /** The bootstrap servers for Kafka clients. */
  readonly bootstrap: string
  /** Undefined for Kafka. */
  readonly sdk: SdkTarget | undefined
  /** Calls `run` with a TLS variant of this cluster and the client properties needed to connect to it. */
  withTls<T>(run: (side: ComparedCluster, settings: readonly string[]) => Promise<T>): Promise<T>
  readonly withOwnCluster: WithOwnCluster
  /** Returns the pids of all nodes. The first three belong to the brokers. */
  pids(): readonly number[]
  createTopic(name: string, shape: TopicShape): Promise<void>
  deleteTopic(name: string): Promise<void>
  /** The data directories of the brokers. */
  readonly dataDirs: readonly string[]
  /** Sets the durability of an internal topic during `run`. Weir always fsyncs these topics. */
  withStateDurability<T>(topic: string, durability: Durability, run: () => Promise<T>): Promise<T>
  /** Returns the pids of the nodes that have the given role for partition 0 of the topic, for the caller to kill. */
  killTargets(topic: string, role: NodeRole): Promise<readonly number[]>
  restartDeadNodes(): Promise<void>
}

export function kafkaSide(cluster: KafkaCluster, clients: KafkaClients): ComparedCluster {
  const { bootstrap } = cluster
  return {
    system: 'Kafka',
    name: 'Kafka',
    bootstrap,
    sdk: undefined,
    pids: () => cluster.pids,
    dataDirs: cluster.nodes.map(({ dir }) => `${dir}/data`),
    withStateDurability: async (topic, durability, run) => {
      if (durability === 'page cache') return run()
      await clients.client('alter', bootstrap, topic, 'flush.messages=1')
      try {
        return await run()
      } finally {
        await clients.client('alter', bootstrap, topic, 'flush.messages=')
      }
    },
    withOwnCluster: withOwnKafka(cluster.classpath, DIR),
    withTls(run) {
      return run({ ...this, bootstrap: cluster.tlsBootstrap }, TLS_CLIENT)
    },
    createTopic: async (name, { partitions, replicas = 3, durability, configs = {}, isLedByController }) => {
      await clients.client(
        'create',
        bootstrap,
        name,
        String(partitions),
        String(replicas),
        `min.insync.replicas=${Math.min(replicas, 2)}`,
        ...(durability === 'fsync' ? ['flush.messages=1'] : []),
        ...(isLedByController === undefined ? [] : [`isLedByController=${isLedByController}`]),
        ...Object.entries(configs).map((entry) => entry.join('='))
      )
      await clients.client('await', bootstrap, name)
    },
    deleteTopic: async (name) => {
      await clients.client('delete', bootstrap, name)
    },
    killTargets: async (topic, role) => {
      const { leader, controller } = await clients.client('leaders', bootstrap, topic)
      // Killing two of the three combined nodes would leave Kafka without a quorum.
      if (role === 'leader and controller' && leader !== controller) throw new Error('the active controller has moved')
      const node = cluster.nodes.find(({ id }) =>
        role === 'follower' ? id !== leader && id !== controller : id === leader
      )!
      return [node.process!.pid!]
    },
    restartDeadNodes: async () => {
      await Promise.all(
        cluster.nodes.filter((node) => node.process === undefined).map((node) => cluster.startNode(node))
      )
    }
  }
}

/** `release` is the directory of the build that the cluster runs, unless it runs this build. */
export function weirSide(cluster: LocalCluster, weir: Weir, release?: string): ComparedCluster {
  const { admin } = weir
  return {
    system: 'Weir',
    name: release === undefined ? 'Weir' : 'baseline',
    bootstrap: cluster.kafkaBootstrap.join(),
    sdk: { bootstrap: cluster.bootstrap, release },
    pids: () => pidsOf(cluster),
    dataDirs: cluster.brokers.map(({ dir }) => dir),
    withStateDurability: (_topic, _durability, run) => run(),
    withTls: (run) => onSecureCluster(release, run),
    withOwnCluster: withOwnWeir(DIR, release),
    createTopic: async (name, { partitions, replicas = 3, durability = 'fsync', configs }) => {
      await admin.createTopic({
        name,
        partitions,
        replicationFactor: replicas,
        configs: {
          ...configs,
          'min.insync.replicas': String(Math.min(replicas, 2)),
          'flush.mode': durability === 'fsync' ? 'sync' : 'replicated'
        }
      })
      await admin.waitForTopic(name, 120_000)
    },
    deleteTopic: (name) => admin.deleteTopic(name, { purge: true }),
    killTargets: async (topic, role) => {
      const { leader } = (await admin.describeTopic(topic)).partitions[0]!
      const { leaderId } = await admin.describeQuorum()
      const broker = cluster.brokers.find(({ id }) => (role === 'follower' ? id !== leader : id === leader))!
      const nodes = role === 'leader and controller' ? [broker, cluster.controllers[leaderId - 1]!] : [broker]
      for (const node of nodes) node.expectExit()
      return nodes.map(({ pid }) => pid)
    },
    restartDeadNodes: async () => {
      const dead = [...cluster.controllers, ...cluster.brokers].filter(({ alive }) => !alive)
      for (const node of dead) await node.start()
      for (const node of dead) await node.ready()
    }
  }
}

/** Calls `run` with a second, temporary cluster. Like Kafka's, it encrypts only the connections of clients. */
async function onSecureCluster<T>(
  release: string | undefined,
  run: (side: ComparedCluster, settings: readonly string[]) => Promise<T>
): Promise<T> {
  const cluster = await LocalCluster.start({
    controllers: 3,
    brokers: 3,
    port: 'free',
    logLevel: 'warn',
    brokerConfig: { 'tls.mode': 'accepted', 'tls.cert.file': CERTIFICATE, 'tls.ca.file': CA },
    temporaryRoot: DIR,
    ...(release !== undefined && { release })
  })
  const weir = await connect({ bootstrap: cluster.bootstrap })
  try {
    return await run(weirSide(cluster, weir, release), TLS_CLIENT)
  } finally {
    await weir.close()
    cluster.killAll()
    await cluster.close()
  }
}

/** Returns the total CPU seconds that the cluster's nodes have used so far. */
export function cpuOf(side: ComparedCluster): number {
  return side.pids().reduce((sum, pid) => sum + (cpuSeconds(pid) ?? 0), 0)
}

/** Returns the result of `run`, and the share of the nodes' CPU time during it that their JIT compilers used. */
export async function withCompilerShare<T>(side: ComparedCluster, run: () => Promise<T>): Promise<[T, number]> {
  const compiling = () => side.pids().reduce((sum, pid) => sum + compilerSeconds(pid), 0)
  const compilingBefore = compiling()
  const cpuBefore = cpuOf(side)
  const result = await run()
  return [result, (compiling() - compilingBefore) / (cpuOf(side) - cpuBefore || 1)]
}

/** Returns the highest RSS of any broker. */
export function brokerRssMib(cluster: Pick<ComparedCluster, 'pids'>): number {
  const brokers = cluster.pids().slice(0, 3)
  return Math.max(...brokers.map((pid) => rssMib(pid) ?? NaN))
}
