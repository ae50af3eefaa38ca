// Generates short request sequences for the parts of share groups that involve waiting: a fetch that waits for records,
// a lock that expires, a dead letter and a new partition. It also fetches for ids that belong to no share group.

import { offsetCommit } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { fetch } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { shareFetch } from '../../../../src/lib/kafka/messages/share-fetch-messages.ts'
import { createPartitions } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import { AcknowledgeTypeCode } from '../../../../src/lib/kafka/share-protocol.ts'
import type { Conversation, Generator } from '../conversation.ts'
import { NO_MEMBER } from './group-fixture.ts'
import { createTopic, ONE_SEGMENT, type CreatedTopic } from './setup.ts'
import { inPartition, LONG_WAIT_MS, ScriptedShareSession } from './share-session.ts'
import { configureGroup, joinAll, produceBatch } from './share-setup.ts'

const { ACCEPT, REJECT, RELEASE } = AcknowledgeTypeCode

export const SHARE_LOCKS: Generator = {
  name: 'share-locks',
  weight: 0.7,
  async run(c) {
    const topic = await createTopic(c, c.name('a'), 1, ONE_SEGMENT)
    await produceBatch(c, topic.name, 0, 1)
    await c.dice.pick([waitForRecords, expireLock, writeDeadLetter, addPartition, fetchWithoutGroup])(c, topic)
  }
}

function topicsOf({ topicId }: CreatedTopic, type?: number) {
  const batches = type === undefined ? [] : [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [type] }]
  return inPartition({ topicId, partitionIndex: 0 }, batches)
}

/** Returns the sessions of two members, of which the first holds the topic's record. */
async function startGroup(c: Conversation, topic: CreatedTopic, settings: Readonly<Record<string, string>> = {}) {
  const groupId = c.name('group')
  await configureGroup(c, groupId, { 'share.auto.offset.reset': 'earliest', ...settings })
  await joinAll(c, groupId, 'm0', [topic])
  const [holder, other] = ['m0', 'm1'].map((id) => new ScriptedShareSession(c.connect('admin'), groupId, id))
  await holder!.fetch({ topics: topicsOf(topic), maxWaitMs: LONG_WAIT_MS })
  return { holder: holder!, other: other! }
}

async function waitForRecords(c: Conversation, topic: CreatedTopic): Promise<void> {
  const { holder, other } = await startGroup(c, topic)
  const request = other.fetchRequest({ topics: topicsOf(topic), maxWaitMs: LONG_WAIT_MS })
  const pending = await other.connection.start(shareFetch, request)
  await c.dice.pick<() => Promise<unknown>>([
    () => produceBatch(c, topic.name, 0, 2),
    () => holder.acknowledge({ topics: topicsOf(topic, RELEASE) }),
    () => holder.connection.close()
  ])()
  await pending.response()
}

async function expireLock(c: Conversation, topic: CreatedTopic): Promise<void> {
  const { holder, other } = await startGroup(c, topic, { 'share.record.lock.duration.ms': '1000' })
  await other.fetch({ topics: topicsOf(topic), maxWaitMs: LONG_WAIT_MS })
  await holder.acknowledge({ topics: topicsOf(topic, c.dice.pick([ACCEPT, RELEASE, REJECT])) })
}

async function writeDeadLetter(c: Conversation, topic: CreatedTopic): Promise<void> {
  const { name, topicId } = await createTopic(c, c.name('dead'), 1, { 'errors.deadletterqueue.group.enable': 'true' })
  const { holder } = await startGroup(c, topic, {
    'share.delivery.count.limit': '2',
    'errors.deadletterqueue.topic.name': name,
    'errors.deadletterqueue.copy.record.enable': String(c.dice.chance(0.5))
  })
  const type = c.dice.pick([REJECT, RELEASE])
  await holder.acknowledge({ topics: topicsOf(topic, type) })
  if (type === RELEASE) {
    await holder.fetch({ maxWaitMs: LONG_WAIT_MS })
    await holder.acknowledge({ topics: topicsOf(topic, type) })
  }
  await c.admin.send(fetch, {
    maxWaitMs: LONG_WAIT_MS,
    minBytes: 1,
    topics: [{ topic: name, topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }] }]
  })
}

/** A new partition is read from its start, even if the group starts at the latest offset in new topics. */
async function addPartition(c: Conversation, topic: CreatedTopic): Promise<void> {
  const { other } = await startGroup(c, topic)
  const groupId = c.name('group')
  await configureGroup(c, groupId, { 'share.auto.offset.reset': 'latest' })
  await c.admin.send(createPartitions, {
    topics: [{ name: topic.name, count: 3, assignments: null }],
    timeoutMs: 30_000,
    validateOnly: false
  })
  for (const index of [1, 2]) await produceBatch(c, topic.name, index, 2)
  await joinAll(c, groupId, 'm0', [{ ...topic, partitions: 3 }])
  for (const partitionIndex of c.dice.some([1, 2], 2)) {
    await other.fetch({ topics: inPartition({ ...topic, partitionIndex }), maxWaitMs: LONG_WAIT_MS })
  }
}

async function fetchWithoutGroup(c: Conversation, topic: CreatedTopic): Promise<void> {
  const groupId = c.name('group')
  await configureGroup(c, groupId, { 'share.auto.offset.reset': 'earliest' })
  if (c.dice.chance(0.5)) {
    const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }]
    await c.admin.send(offsetCommit, { groupId, ...NO_MEMBER, topics: [{ ...topic, partitions }] })
  }
  await new ScriptedShareSession(c.admin, groupId, 'm0').fetch({ topics: topicsOf(topic), maxWaitMs: LONG_WAIT_MS })
}
