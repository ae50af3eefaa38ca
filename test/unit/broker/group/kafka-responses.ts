// Runs the scripted request sequences ("conversations") against a broker. Also reads and writes the file of Kafka's
// recorded responses.

import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'

import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeGroups, findCoordinator } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { createTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { until } from '../../../support/ledger.ts'
import { repoPath } from '../../../support/paths.ts'
import { CLASSIC } from './classic-conversations.ts'
import { CONSUMER } from './consumer-conversations.ts'
import { Recorder, type Conversation, type TopicNames, type Versions } from './conversation-recorder.ts'
import { TRANSACTIONS } from './transaction-conversations.ts'

const FILE = repoPath('test/unit/broker/group/kafka-responses.txt')
const PARTITIONS = 3

/** The broker settings that the conversations require. */
export const SETTINGS = {
  'group.min.session.timeout.ms': '1000',
  'group.max.size': '4',
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '5',
  'transaction.state.log.num.partitions': '5',
  'auto.create.topics.enable': 'false'
}

/**
 * The settings for the real Kafka broker. They make Kafka compute consumer protocol assignments synchronously and
 * without delay. They also make Kafka abort timed-out transactions promptly.
 */
export const KAFKA_SETTINGS = {
  ...SETTINGS,
  'group.consumer.assignment.interval.ms': '0',
  'group.consumer.assignor.offload.enable': 'false',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '200'
}

export interface ConversationRun {
  readonly title: string
  readonly conversation: Conversation
  readonly versions: Versions
}

export const ALL: readonly ConversationRun[] = [...CLASSIC, ...CONSUMER, ...TRANSACTIONS].flatMap((conversation) =>
  (['oldest', 'newest'] as const)
    .filter((versions) => (conversation.only ?? versions) === versions)
    .map((versions) => ({ title: `${conversation.title}, ${versions} versions`, conversation, versions }))
)

/** Creates the test topics and the offsets topic, and resolves when all coordinators are available. */
export async function prepare(address: string): Promise<readonly TopicNames[]> {
  const client = await KafkaClient.connect(address)
  try {
    const names = ['talk', 'other']
    await client.send(createTopics, createTopics.last, {
      timeoutMs: 10_000,
      topics: names.map((name) => ({
        name,
        numPartitions: PARTITIONS,
        replicationFactor: 1,
        assignments: [],
        configs: []
      }))
    })
    // Use enough group ids to reach every partition of the offsets topic.
    const groups = Array.from({ length: 50 }, (_, index) => `any-${index}`)
    await until(async () => {
      await client.send(findCoordinator, findCoordinator.last, { keyType: 0, coordinatorKeys: groups })
      const found = await client.send(describeGroups, describeGroups.first, { groups })
      const code = found.groups.find(({ errorCode }) => errorCode !== 0)?.errorCode
      return code === undefined ? undefined : `a coordinator responds with error ${code}`
    })
    const { topics } = await client.send(metadata, 12, { topics: names.map((name) => ({ name })) })
    return names.map((name) => ({ name, topicId: topics.find((topic) => topic.name === name)!.topicId }))
  } finally {
    client.close()
  }
}

export async function responsesOf(
  address: string,
  topics: readonly TopicNames[],
  { conversation, versions }: ConversationRun
): Promise<readonly string[]> {
  using recorder = new Recorder({ address, topics, versions, group: `group-${randomBytes(6).toString('hex')}` })
  try {
    await conversation.play(recorder)
  } catch (error) {
    throw new Error(`after\n${recorder.lines.join('\n')}`, { cause: error })
  }
  return recorder.lines
}

/** Returns Kafka's recorded responses, keyed by conversation title. */
export function readResponses(): ReadonlyMap<string, readonly string[]> {
  return new Map(
    readFileSync(FILE, 'utf8')
      .trim()
      .split('\n\n')
      .map((paragraph) => {
        const [title, ...lines] = paragraph.split('\n')
        return [title!, lines]
      })
  )
}

export function writeResponses(responses: ReadonlyMap<string, readonly string[]>): void {
  writeFileSync(FILE, [...responses].map(([title, lines]) => `${[title, ...lines].join('\n')}\n`).join('\n'))
}
