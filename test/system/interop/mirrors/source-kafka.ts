// Runs the Kafka cluster from which a test migrates. Applications use its plaintext listener.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { Application } from '../application.ts'
import { run, tailOf } from '../external-program.ts'
import { CONTROLLER_DISTANCE, freePort } from '../real-kafka.ts'
import { within } from '../within.ts'
import { SCRAM_ARGUMENTS, secureListener } from './source-security.ts'

const HOST = '127.0.0.1'
const CLUSTER_ID = 'bWlncmF0aW9uLXNvdXJjZQ'
const START_MS = 180_000
const STARTS_MAX = 5

export interface SourceKind {
  readonly brokers: number
  /** Without ZooKeeper, the first broker is also the controller. */
  readonly hasZooKeeper?: boolean
  /** Adds SASL_SSL and SSL listeners and an authorizer. Requires a single broker. */
  readonly isSecure?: boolean
  readonly settings?: Readonly<Record<string, string>>
}

export function writeProperties(file: string, settings: Readonly<Record<string, string | number>>): string {
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`)
  writeFileSync(file, lines.join(''))
  return file
}

export class SourceKafka {
  readonly kind: SourceKind
  readonly dir: string
  readonly #classpath: string
  /** The port of each broker, and then those of the secure listeners. */
  readonly #ports: number[] = []
  readonly #processes = new Map<number | 'zookeeper', Application>()

  constructor(classpath: string, dir: string, kind: SourceKind) {
    this.#classpath = classpath
    this.dir = dir
    this.kind = kind
  }

  get bootstrap(): string {
    return this.#ids.map((id) => this.#addressOf(id)).join()
  }

  get secureAddress(): string {
    return this.#addressOf(this.kind.brokers)
  }

  get certificateAddress(): string {
    return this.#addressOf(this.kind.brokers + 1)
  }

  async start(): Promise<void> {
    while (this.#ports.length < this.kind.brokers + 2) {
      const port = await freePort()
      if (this.#ports.every((taken) => Math.abs(taken - port) > CONTROLLER_DISTANCE)) this.#ports.push(port)
    }
    if (this.kind.hasZooKeeper) this.#startZooKeeper()
    await Promise.all(this.#ids.map((id) => this.#configure(id)))
    await Promise.all(this.#ids.map((id) => this.#startBroker(id)))
  }

  /** Kills the last broker, runs `whileDown`, and restarts the broker. */
  async crash(whileDown: () => Promise<unknown>): Promise<void> {
    const id = this.kind.brokers - 1
    await this.#processes.get(id)!.kill()
    await whileDown()
    await this.#startBroker(id)
  }

  async kill(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((one) => one.kill()))
  }

  get #ids(): number[] {
    return Array.from({ length: this.kind.brokers }, (_, id) => id)
  }

  get #controllerPort(): number {
    return this.#ports[0]! + CONTROLLER_DISTANCE
  }

  #addressOf(id: number): string {
    return `${HOST}:${this.#ports[id]}`
  }

  #fileOf(id: number): string {
    return join(this.dir, `broker-${id}.properties`)
  }

  #startZooKeeper(): void {
    const file = writeProperties(join(this.dir, 'zookeeper.properties'), {
      dataDir: join(this.dir, 'zookeeper'),
      clientPortAddress: HOST,
      clientPort: this.#controllerPort,
      tickTime: 500,
      'admin.enableServer': 'false'
    })
    const main = 'org.apache.zookeeper.server.ZooKeeperServerMain'
    this.#processes.set('zookeeper', Application.java(this.#classpath, main, [file]))
  }

  async #configure(id: number): Promise<void> {
    const { brokers, hasZooKeeper, isSecure } = this.kind
    const controller = `${HOST}:${this.#controllerPort}`
    const secure = isSecure ? `,SASL_SSL://${this.secureAddress},SSL://${this.certificateAddress}` : ''
    const listeners = `PLAINTEXT://${this.#addressOf(id)}${secure}`
    const zooKeeper = { 'broker.id': id, 'zookeeper.connect': controller, 'zookeeper.session.timeout.ms': 6_000 }
    const kraft = {
      'node.id': id,
      'process.roles': id === 0 ? 'broker,controller' : 'broker',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `0@${controller}`,
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL',
      'share.coordinator.state.topic.num.partitions': 2,
      'share.coordinator.state.topic.replication.factor': brokers,
      'share.coordinator.state.topic.min.isr': 1,
      'broker.heartbeat.interval.ms': 500,
      'broker.session.timeout.ms': 5_000,
      ...(id === 0 && { listeners: `${listeners},CONTROLLER://${controller}` })
    }
    const file = writeProperties(this.#fileOf(id), {
      listeners,
      'log.dirs': join(this.dir, `data-${id}`),
      'auto.create.topics.enable': 'false',
      'log.retention.hours': 24_000,
      'log.cleaner.backoff.ms': 200,
      'log.cleaner.dedupe.buffer.size': 2 ** 21,
      'default.replication.factor': brokers,
      'group.initial.rebalance.delay.ms': 0,
      'offsets.topic.num.partitions': 2,
      'offsets.topic.replication.factor': brokers,
      'transaction.abort.timed.out.transaction.cleanup.interval.ms': 1_000,
      'transaction.state.log.num.partitions': 2,
      'transaction.state.log.replication.factor': brokers,
      'transaction.state.log.min.isr': 1,
      ...(hasZooKeeper ? zooKeeper : kraft),
      ...(isSecure && (await secureListener(this.dir))),
      ...this.kind.settings
    })
    if (hasZooKeeper) return
    const java = ['-XX:TieredStopAtLevel=1', '-cp', this.#classpath, 'kafka.tools.StorageTool']
    const format = ['format', '-t', CLUSTER_ID, '-c', file, ...(isSecure ? SCRAM_ARGUMENTS : [])]
    const formatted = await run('java', [...java, ...format], { timeoutMs: START_MS })
    if (formatted.code !== 0) throw new Error(`failed to format Kafka broker ${id}:\n${tailOf(formatted)}`)
  }

  /** Starts the broker again if it exits, as it does while ZooKeeper still has the session of its killed process. */
  async #startBroker(id: number): Promise<void> {
    let starts = 0
    await within(START_MS, async () => {
      const broker = this.#processes.get(id)
      if (broker?.isRunning) return (await this.#seesAllBrokers(id).catch(() => false)) ? undefined : broker.state
      if (++starts > STARTS_MAX) throw new Error(`Kafka broker ${id} does not start; ${broker?.state}`)
      this.#processes.set(id, Application.java(this.#classpath, 'kafka.Kafka', [this.#fileOf(id)]))
      return 'starting'
    })
  }

  async #seesAllBrokers(id: number): Promise<boolean> {
    const client = await KafkaClient.connect(this.#addressOf(id))
    try {
      return (await client.send(metadata, 4, { topics: [] })).brokers.length === this.kind.brokers
    } finally {
      client.close()
    }
  }
}
