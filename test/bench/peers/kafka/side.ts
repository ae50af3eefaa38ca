// One of the two compared clusters: its topics, its processes, and which of them to kill.

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../../src/client/index.ts'
import { repoPath } from '../../../support/paths.ts'
import { cpuSeconds } from '../../process-figures.ts'
import { pidsOf } from '../../stage.ts'
import type { KafkaClients } from './clients.ts'
import type { KafkaCluster } from './kafka-cluster.ts'
import { withOwnKafka, withOwnWeir, type WithOwnCluster } from './own-cluster.ts'

/** Holds the files of one comparison. */
export const DIR = repoPath('.cache/bench-kafka')

export type Durability = 'page cache' | 'fsync'
export type Prey = 'leader' | 'follower' | 'leader and controller'

export interface TopicShape {
  readonly partitions: number
  readonly replicas: number
  readonly durability: Durability
}

/** What is to die, all at once. */
export interface Victims {
  kill(): void
  revive(): Promise<void>
}

export interface Side {
  readonly name: 'Kafka' | 'Weir'
  /** For Kafka clients. */
  readonly bootstrap: string
  /** For our own client library; undefined where it cannot go. */
  readonly grpc: readonly string[] | undefined
  /** The same with TLS, and the settings that clients need for it. */
  withTls<T>(run: (side: Side, settings: readonly string[]) => Promise<T>): Promise<T>
  readonly withOwnCluster: WithOwnCluster
  /** Of every node. */
  pids(): readonly number[]
  createTopic(name: string, shape: TopicShape): Promise<void>
  deleteTopic(name: string): Promise<void>
  /** As partition 0 of the topic has it now. */
  victims(topic: string, prey: Prey): Promise<Victims>
}

/** `ca`: the authority of the certificates, a PEM file. */
export function kafkaSide(cluster: KafkaCluster, clients: KafkaClients, ca: string): Side {
  const { bootstrap } = cluster
  return {
    name: 'Kafka',
    bootstrap,
    grpc: undefined,
    pids: () => cluster.pids,
    withOwnCluster: withOwnKafka(cluster.classpath, DIR),
    withTls(run) {
      return run({ ...this, bootstrap: cluster.tlsBootstrap }, [
        'security.protocol=SSL',
        'ssl.truststore.type=PEM',
        `ssl.truststore.location=${ca}`
      ])
    },
    createTopic: async (name, { partitions, replicas, durability }) => {
      await clients.client(
        'create',
        bootstrap,
        name,
        String(partitions),
        String(replicas),
        `min.insync.replicas=${Math.min(replicas, 2)}`,
        ...(durability === 'fsync' ? ['flush.messages=1'] : [])
      )
    },
    deleteTopic: async (name) => {
      await clients.client('delete', bootstrap, name)
    },
    victims: async (topic, prey) => {
      const { leader, controller } = await clients.client('leaders', bootstrap, topic)
      const ids =
        prey === 'follower'
          ? [1, 2, 3].filter((id) => id !== leader && id !== controller).slice(0, 1)
          : prey === 'leader'
            ? [leader]
            : [...new Set([leader, controller])]
      const nodes = cluster.nodes.filter(({ id }) => ids.includes(id))
      return {
        kill: () => {
          for (const node of nodes) node.process?.kill('SIGKILL')
        },
        revive: async () => {
          await Promise.all(nodes.map((node) => cluster.startNode(node)))
        }
      }
    }
  }
}

export function weirSide(cluster: LocalCluster, weir: Weir): Side {
  const { admin } = weir
  return {
    name: 'Weir',
    bootstrap: cluster.kafkaBootstrap.join(),
    grpc: cluster.bootstrap,
    pids: () => pidsOf(cluster),
    withTls: (run) => onSecureCluster(run),
    withOwnCluster: withOwnWeir(DIR),
    createTopic: async (name, { partitions, replicas, durability }) => {
      await admin.createTopic({
        name,
        partitions,
        replicationFactor: replicas,
        configs: {
          'min.insync.replicas': String(Math.min(replicas, 2)),
          'flush.mode': durability === 'fsync' ? 'sync' : 'replicated'
        }
      })
      await admin.waitForTopic(name, 30_000)
    },
    deleteTopic: (name) => admin.deleteTopic(name),
    victims: async (topic, prey) => {
      const { leader } = (await admin.describeTopic(topic)).partitions[0]!
      const { leaderId } = await admin.describeQuorum()
      const broker = cluster.brokers.find(({ id }) => (prey === 'follower' ? id !== leader : id === leader))!
      const nodes = prey === 'leader and controller' ? [broker, cluster.controllers[leaderId - 1]!] : [broker]
      return {
        kill: () => {
          for (const node of nodes) {
            node.expectExit()
            node.kill('SIGKILL')
          }
        },
        revive: async () => {
          for (const node of nodes) {
            await node.start()
            await node.ready()
          }
        }
      }
    }
  }
}

/** A second cluster, as `weir up --secure` makes it. */
async function onSecureCluster<T>(run: (side: Side, settings: readonly string[]) => Promise<T>): Promise<T> {
  const cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free', logLevel: 'warn', secure: true })
  const file = readClientFile(cluster.clientFile!)
  const weir = await connect(file)
  try {
    return await run(weirSide(cluster, weir), [
      'security.protocol=SSL',
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${file.tls!.ca}`,
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${file.tls!.cert}`
    ])
  } finally {
    await weir.close()
    await cluster.close()
  }
}

/** CPU seconds of all its nodes so far. */
export function cpuOf(side: Side): number {
  return side.pids().reduce((sum, pid) => sum + (cpuSeconds(pid) ?? 0), 0)
}
