// The cluster that the clients connect to. By default a Weir cluster is started. BOOTSTRAP=host:port selects an
// existing cluster instead, such as a real Kafka.

import { Kafka, logLevel, Partitioners, type Admin, type Message, type PartitionOffset, type Producer } from 'kafkajs'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeProducers, fetch, listOffsets } from '../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { isControl, isTransactional, lastOffset, producerId } from '../../../src/lib/records/batch.ts'
import { batchesIn, recordsOf } from '../../../src/lib/records/record.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { within } from './within.ts'

const REPLICAS = 3
const CREATE_MS = 10_000
const COORDINATOR_MS = 60_000
/** How long to wait for an open transaction to complete. Longer than the clients' default transaction timeout. */
const OPEN_TRANSACTION_MS = 90_000
/**
 * Shortens the consumer protocol's session timeout, which is a broker setting. This speeds up the checks that kill a
 * member and wait for its session to expire.
 */
const BROKER_CONFIG = { 'group.consumer.session.timeout.ms': '20000' }
/** The position of the low byte of a batch's attributes. `CODEC_BITS` masks the codec in that byte. */
const ATTRIBUTES_AT = 22
const CODEC_BITS = 0b111

export class ClusterUnderTest implements AsyncDisposable {
  /** The bootstrap addresses for Kafka clients. */
  readonly bootstrap: string
  /** The replication factor for new topics: the number of brokers, up to 3. */
  readonly replicas: number
  readonly #ours: Cluster | undefined
  readonly #admin: KafkaClient
  readonly #groups: Admin
  readonly #producer: Producer
  #written = 0

  private constructor(bootstrap: string, replicas: number, admin: KafkaClient, ours: Cluster | undefined) {
    this.bootstrap = bootstrap
    this.replicas = replicas
    this.#admin = admin
    this.#ours = ours
    const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING })
    this.#groups = kafka.admin()
    this.#producer = kafka.producer({
      allowAutoTopicCreation: false,
      createPartitioner: Partitioners.DefaultPartitioner
    })
  }

  static async open(given = process.env['BOOTSTRAP'] ?? ''): Promise<ClusterUnderTest> {
    const ours = given === '' ? await startCluster({ brokerConfig: BROKER_CONFIG }) : undefined
    try {
      const bootstrap = ours?.kafkaBootstrap.join(',') ?? given
      const admin = await KafkaClient.connect(bootstrap.split(',')[0]!)
      const { brokers } = await admin.send(metadata, 1, { topics: [] })
      const opened = new ClusterUnderTest(bootstrap, Math.min(REPLICAS, brokers.length), admin, ours)
      await Promise.all([opened.#groups.connect(), opened.#producer.connect()])
      return opened
    } catch (error) {
      await ours?.close()
      throw error
    }
  }

  /** Returns the bootstrap addresses for a protocol, or undefined if the cluster does not support it. */
  addressesFor(protocol: 'kafka' | 'grpc'): string | undefined {
    return protocol === 'kafka' ? this.bootstrap : this.#ours?.bootstrap.join(',')
  }

  /**
   * Creates a topic and waits until its leaders serve requests, because Kafka responds to CreateTopics before they do.
   */
  async createTopic(name: string, partitions = 1): Promise<void> {
    const made = await this.#admin.send(createTopics, 4, {
      timeoutMs: CREATE_MS,
      topics: [{ name, numPartitions: partitions, replicationFactor: this.replicas, assignments: [], configs: [] }]
    })
    if (made.topics[0]?.errorCode !== ErrorCode.NONE) throw new Error(`${name}: ${made.topics[0]?.errorMessage}`)
    for (let partition = 0; partition < partitions; partition++) await until(() => this.#whyNotServed(name, partition))
  }

  /** Writes `count` records to each partition, and returns their values, which are unique. */
  async write(topic: string, partitions: number, count: number): Promise<string[]> {
    const messages: Message[] = []
    for (let partition = 0; partition < partitions; partition++) {
      for (let number = 0; number < count; number++) {
        messages.push({ partition, value: `${partition}: ${this.#written++}` })
      }
    }
    await this.#producer.send({ topic, messages })
    return messages.map(({ value }) => String(value))
  }

  /** Writes one batch. */
  async writeTo(topic: string, partition: number, values: readonly string[]): Promise<void> {
    await this.#producer.send({ topic, messages: values.map((value) => ({ partition, value })) })
  }

  /** Returns a group's committed offset for partition 0, or -1 if there is none. */
  async committed(groupId: string, topic: string): Promise<number> {
    return (await this.committedOffsets(groupId, topic))[0] ?? -1
  }

  /** Returns a group's committed offsets, by partition number. */
  async committedOffsets(groupId: string, topic: string): Promise<Readonly<Record<number, number>>> {
    let partitions: readonly PartitionOffset[] = []
    // kafkajs does not retry while the coordinator moves or loads.
    await within(COORDINATOR_MS, () =>
      this.#groups.fetchOffsets({ groupId, topics: [topic] }).then(([offsets]) => {
        partitions = offsets?.partitions ?? []
        return undefined
      }, String)
    )
    return Object.fromEntries(partitions.map(({ partition, offset }) => [partition, Number(offset)]))
  }

  /** Reads partition 0 with `read_committed` isolation until it has no open transaction. Values are base64-encoded. */
  async committedRecords(topic: string): Promise<readonly { readonly value: string }[]> {
    const client = (await this.#connectToLeader(topic, 0))!
    const found: { readonly value: string }[] = []
    const deadlineMs = performance.now() + OPEN_TRANSACTION_MS
    try {
      for (let offset = 0; ;) {
        const { responses } = await client.send(fetch, 4, {
          maxWaitMs: 100,
          minBytes: 1,
          isolationLevel: 1,
          topics: [{ topic, partitions: [{ partition: 0, fetchOffset: offset, partitionMaxBytes: 1 << 20 }] }]
        })
        const { abortedTransactions, highWatermark, lastStableOffset, records } = responses[0]!.partitions[0]!
        const aborted = [...(abortedTransactions ?? [])].sort((a, b) => a.firstOffset - b.firstOffset)
        /**
         * The ids of the producers that have an aborted transaction spanning the current offset. Their records are
         * skipped up to the abort marker.
         */
        const aborting = new Set<number>()
        const bytes = Buffer.from(records ?? [])
        for (const at of batchesIn(bytes)) {
          while ((aborted[0]?.firstOffset ?? Infinity) <= lastOffset(bytes, at)) {
            aborting.add(aborted.shift()!.producerId)
          }
          if (isControl(bytes, at)) aborting.delete(producerId(bytes, at))
          else if (!isTransactional(bytes, at) || !aborting.has(producerId(bytes, at))) {
            for (const { value } of recordsOf(bytes, at)) found.push({ value: Buffer.from(value!).toString('base64') })
          }
          offset = lastOffset(bytes, at) + 1
        }
        if (bytes.length === 0 && lastStableOffset === highWatermark) return found
        if (performance.now() > deadlineMs) {
          throw new Error(
            `${topic} has an open transaction at offset ${lastStableOffset} after ${OPEN_TRANSACTION_MS} ms`
          )
        }
      }
    } finally {
      client.close()
    }
  }

  /** Returns the number of producer ids that have written to partition 0. */
  async producersOf(name: string): Promise<number> {
    const client = (await this.#connectToLeader(name, 0))!
    try {
      const { topics } = await client.send(describeProducers, 0, { topics: [{ name, partitionIndexes: [0] }] })
      return topics[0]!.partitions[0]!.activeProducers.length
    } finally {
      client.close()
    }
  }

  /** Returns the codec id of the first stored batch in partition 0. */
  async codecOf(topic: string): Promise<number> {
    const client = await this.#connectToLeader(topic, 0)
    try {
      const { responses } = await client!.send(fetch, 4, {
        maxWaitMs: 1_000,
        minBytes: 1,
        topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }]
      })
      return responses[0]!.partitions[0]!.records![ATTRIBUTES_AT]! & CODEC_BITS
    } finally {
      client?.close()
    }
  }

  async #connectToLeader(name: string, partition: number): Promise<KafkaClient | undefined> {
    const found = await this.#admin.send(metadata, 1, { topics: [{ name }] })
    const leader = found.topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === partition)?.leaderId
    const broker = found.brokers.find(({ nodeId }) => nodeId === leader)
    return broker === undefined ? undefined : KafkaClient.connect(`${broker.host}:${broker.port}`)
  }

  async #whyNotServed(name: string, partition: number): Promise<string | undefined> {
    const client = await this.#connectToLeader(name, partition)
    if (client === undefined) return `${name}-${partition} has no leader`
    try {
      const listed = await client.send(listOffsets, 1, {
        replicaId: -1,
        topics: [{ name, partitions: [{ partitionIndex: partition, timestamp: -1 }] }]
      })
      const code = listed.topics[0]?.partitions[0]?.errorCode
      return code === ErrorCode.NONE ? undefined : `the leader of ${name}-${partition} returned error ${code}`
    } finally {
      client.close()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#admin.close()
    try {
      await Promise.all([this.#groups.disconnect(), this.#producer.disconnect()])
    } finally {
      await this.#ours?.close()
    }
  }
}
