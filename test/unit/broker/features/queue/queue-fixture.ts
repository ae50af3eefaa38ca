// The fixture of the tests that use share groups over the Kafka port. It provides one cluster per `describe`, and a new
// topic and group for each test.

import { afterEach } from 'mocha'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import type { NewTopic } from '../../../../../src/client/types.ts'
import { findCoordinator } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import {
  describeShareGroupOffsets,
  shareGroupHeartbeat
} from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import type { ClusterOptions } from '../../../../../src/testing/cluster.ts'
import { useCluster, type ClusterFixture } from '../../../../support/cluster-fixture.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'
import { ShareMember } from '../../../../support/share-member.ts'

type Settings = Readonly<Record<string, string>>

export const LOCK_MS = 'share.record.lock.duration.ms'
/** A time that no test waits for. */
export const HOUR_MS = '3600000'
const LOCK_LIMITS = {
  'group.share.min.record.lock.duration.ms': '1000',
  'group.share.max.record.lock.duration.ms': HOUR_MS
}

export interface QueueFixture {
  readonly base: ClusterFixture
  /** Creates a topic with one partition and a share group of the same name, which starts at the earliest offset. */
  create(settings?: Settings, topic?: Partial<NewTopic>): Promise<TestQueue>
}

export function useQueues(options: ClusterOptions): QueueFixture {
  const base = useCluster({ controllers: 1, ...options, controllerConfig: LOCK_LIMITS })
  const clients: KafkaClient[] = []
  let count = 0
  afterEach(() => {
    for (const client of clients.splice(0)) client.close()
  })
  return {
    base,
    create: async (settings = {}, topic = {}) => {
      const queue = new TestQueue(base, `q${++count}`, clients)
      // A broker that knows the topic then also knows the settings.
      await queue.configure({ 'share.auto.offset.reset': 'earliest', [LOCK_MS]: HOUR_MS, ...settings })
      await queue.createTopic(topic)
      await queue.createGroup()
      return queue
    }
  }
}

export class TestQueue {
  /** The name of both the topic and the group. */
  readonly name: string
  topicId = ''
  readonly #base: ClusterFixture
  readonly #clients: KafkaClient[]

  constructor(base: ClusterFixture, name: string, clients: KafkaClient[]) {
    this.#base = base
    this.name = name
    this.#clients = clients
  }

  configure(set: Settings): Promise<void> {
    return this.#base.weir.admin.alterConfigs({ scope: 'group', name: this.name }, { set })
  }

  async createTopic(topic: Partial<NewTopic> = {}): Promise<void> {
    const { cluster, weir } = this.#base
    const shape = topic.assignment === undefined && { partitions: 1, replicationFactor: cluster.brokers.length }
    await weir.admin.createTopic({ ...shape, ...topic, name: this.name })
    this.topicId = (await weir.admin.waitForTopic(this.name, 60_000)).topicId
  }

  async recreateTopic(topic: Partial<NewTopic> = {}): Promise<void> {
    await this.#base.weir.admin.deleteTopic(this.name)
    await this.createTopic(topic)
  }

  /** Joins the group. As in Kafka, partition leaders do not check whether a fetch comes from a member. */
  createGroup(): Promise<void> {
    return this.#askCoordinator(async (client) => {
      const { errorCode } = await client.send(shareGroupHeartbeat, 1, {
        groupId: this.name,
        memberId: 'founder',
        memberEpoch: 0,
        rackId: null,
        subscribedTopicNames: [this.name]
      })
      return errorCode === 0 ? undefined : errorName(errorCode)
    })
  }

  /** Waits until the coordinator has stored `expected` as the lowest unfinished offset of partition 0. */
  untilStartOffset(expected: number): Promise<void> {
    return this.#askCoordinator(async (client) => {
      const { groups } = await client.send(describeShareGroupOffsets, 1, {
        groups: [{ groupId: this.name, topics: [{ topicName: this.name, partitions: [0] }] }]
      })
      const offset = groups[0]?.topics[0]?.partitions[0]?.startOffset
      return offset === expected ? undefined : `the start offset is ${offset}, expected ${expected}`
    })
  }

  /** Appends the values as one batch. */
  async write(values: readonly string[], partition = 0): Promise<void> {
    await using producer = this.#base.weir.producer({ lingerMs: 60_000 })
    await Promise.all([
      ...values.map((value) => producer.send({ topic: this.name, partition, value })),
      producer.flush()
    ])
  }

  /** Connects a member to a broker. The default is the leader of partition 0. */
  async member(of: { readonly broker?: number; readonly memberId?: string } = {}): Promise<ShareMember> {
    const client = await this.#connect(of.broker ?? (await this.#base.cluster.leaderOf(this.name, 0)))
    return new ShareMember(client, this.name, this.topicId, of.memberId)
  }

  /** Returns the id of the group's coordinator. */
  async coordinator(): Promise<number> {
    const client = await this.#connect(this.#base.cluster.brokers.find(({ state }) => state === 'running')!.id)
    let id = -1
    await until(async () => {
      const { errorCode, nodeId } = await client.send(findCoordinator, 3, { key: this.name, keyType: 0 })
      id = nodeId
      return errorCode === 0 && this.#base.cluster.broker(id).state === 'running' ? undefined : errorName(errorCode)
    })
    client.close()
    return id
  }

  #askCoordinator(ask: (client: KafkaClient) => Promise<string | undefined>): Promise<void> {
    return until(async () => {
      const client = await this.#connect(await this.coordinator())
      return ask(client).finally(() => client.close())
    }, 60_000)
  }

  async #connect(broker: number): Promise<KafkaClient> {
    const client = await KafkaClient.connect(this.#base.cluster.broker(broker).kafkaAddress)
    this.#clients.push(client)
    return client
  }
}

/** Returns the strings '0', '1', … */
export function numbers(count: number): string[] {
  return Array.from({ length: count }, (_, index) => String(index))
}
