// Conversations that create, grow, describe, reassign and delete topics.

import {
  describeLogDirs,
  describeTopicPartitions,
  metadata
} from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders,
  listPartitionReassignments,
  unregisterBroker
} from '../../../../src/lib/kafka/messages/topic-messages.ts'
import { NO_UUID } from '../../../../src/lib/kafka/schema.ts'
import type { Generator } from '../conversation.ts'
import { TopicFixture, TIMEOUT_MS } from './topic-fixture.ts'
import { someSettings } from './topic-settings.ts'

export const TOPICS: Generator = {
  name: 'topics',
  weight: 2,
  async run(c) {
    const fixture = await TopicFixture.create(c)
    await c.repeat(8, 20, [
      [4, () => create(fixture)],
      [3, () => remove(fixture)],
      [2, () => grow(fixture)],
      [4, () => describe(fixture)],
      [2, () => describePartitions(fixture)],
      [1, () => fixture.recreate()],
      [1, () => elect(fixture)],
      [1, () => reassign(fixture)],
      [1, () => listReassignments(fixture)],
      [1, () => unregister(fixture)],
      [1, () => describeDirectories(fixture)]
    ])
  }
}

/** Returns a replica list, which is sometimes invalid. The only broker has id 1. */
function replicas({ c }: TopicFixture): number[] {
  return c.dice.mostly([1], [[], [2], [1, 1], [1, 2], [-1]], 0.25)
}

async function create(fixture: TopicFixture): Promise<void> {
  const {
    c,
    c: { dice }
  } = fixture
  const names = fixture.withRareDuplicates(
    dice.times(1, 2, () =>
      dice.mostly(
        fixture.name(),
        ['d', 'e', 'f.g', 'f_g'].map((name) => c.name(name)),
        0.6
      )
    )
  )
  const topics = names.map((name) => {
    const configs = dice.chance(0.2) ? someSettings(dice, 1, 2) : []
    if (dice.chance(0.8)) {
      const numPartitions = dice.mostly(dice.int(1, 3), [-1, 0, -2])
      return { name, numPartitions, replicationFactor: dice.mostly(1, [-1, 0, 2, -2]), assignments: [], configs }
    }
    const assignments = dice.times(1, 2, (index) => ({
      partitionIndex: dice.mostly(index, [0, 2, -1], 0.1),
      brokerIds: replicas(fixture)
    }))
    return { name, numPartitions: dice.mostly(-1, [1]), replicationFactor: dice.mostly(-1, [1]), assignments, configs }
  })
  const response = await fixture.caller().send(createTopics, { topics, validateOnly: dice.chance(0.15) })
  for (const { name, topicId, numPartitions } of response.topics) {
    if (topicId !== NO_UUID) fixture.topics.push({ name, topicId, partitions: numPartitions })
  }
}

function remove(fixture: TopicFixture) {
  const names = fixture.someNames(2)
  const topics = names.map((name) =>
    fixture.c.dice.weighted([
      [8, { name, topicId: NO_UUID }],
      [8, { name: null, topicId: fixture.idOf(name) }],
      [1, { name, topicId: fixture.idOf(name) }],
      [1, { name: null, topicId: NO_UUID }]
    ])
  )
  const version = fixture.c.version(deleteTopics)
  return fixture
    .caller()
    .send(deleteTopics, { ...(version < 6 ? { topicNames: names } : { topics }), timeoutMs: TIMEOUT_MS }, version)
}

function grow(fixture: TopicFixture) {
  const { dice } = fixture.c
  return fixture.caller().send(createPartitions, {
    timeoutMs: TIMEOUT_MS,
    validateOnly: dice.chance(0.15),
    topics: fixture.someNames(2).map((name) => ({
      name,
      count: dice.mostly(dice.int(2, 5), [0, -1, 1]),
      assignments: dice.chance(0.3) ? dice.times(0, 2, () => ({ brokerIds: replicas(fixture) })) : null
    }))
  })
}

function describe(fixture: TopicFixture) {
  const {
    c,
    c: { dice }
  } = fixture
  const version = c.version(metadata)
  const byId = version >= 12 && dice.chance(0.4)
  const named = fixture.someNames().map((name) => (byId ? { name: null, topicId: fixture.idOf(name) } : { name }))
  return fixture.caller().send(
    metadata,
    {
      topics: dice.mostly(named, version === 0 ? [[]] : [[], null]),
      allowAutoTopicCreation: version < 4 || dice.chance(0.3),
      includeClusterAuthorizedOperations: dice.chance(0.5),
      includeTopicAuthorizedOperations: dice.chance(0.5)
    },
    version
  )
}

function describePartitions(fixture: TopicFixture) {
  const { dice } = fixture.c
  // Do not paginate a listing of all topics, because the pages would depend on other conversations' topics.
  if (dice.chance(0.1)) return fixture.caller().send(describeTopicPartitions, { topics: [] })
  // Avoid empty topic names, because they cause an internal error in Kafka.
  const names = fixture.someNames().map((name) => (name === '' ? '.' : name))
  return fixture.caller().send(describeTopicPartitions, {
    topics: names.map((name) => ({ name })),
    responsePartitionLimit: dice.mostly(2000, [0, 1, 2, 3], 0.6),
    cursor: dice.chance(0.3)
      ? { topicName: dice.mostly(dice.pick(names), fixture.names), partitionIndex: fixture.partition() }
      : null
  })
}

function elect(fixture: TopicFixture) {
  const { c } = fixture
  const version = c.version(electLeaders)
  const named = fixture.someNames(2).map((topic) => ({ topic, partitions: fixture.somePartitions() }))
  return fixture.caller().send(
    electLeaders,
    {
      electionType: version === 0 ? 0 : c.dice.int(0, 1),
      topicPartitions: c.dice.mostly(named, [[], null])
    },
    version
  )
}

function reassign(fixture: TopicFixture) {
  return fixture.caller().send(alterPartitionReassignments, {
    allowReplicationFactorChange: fixture.c.dice.chance(0.5),
    topics: fixture.someNames(2).map((name) => ({
      name,
      partitions: fixture
        .somePartitions()
        .map((partitionIndex) => ({ partitionIndex, replicas: fixture.c.dice.chance(0.2) ? null : replicas(fixture) }))
    }))
  })
}

function listReassignments(fixture: TopicFixture) {
  const named = fixture.someNames(2).map((name) => ({ name, partitionIndexes: fixture.somePartitions() }))
  return fixture.caller().send(listPartitionReassignments, { topics: fixture.c.dice.mostly(named, [null]) })
}

/** Names only unknown brokers, because Kafka would unregister the broker that serves the other conversations. */
function unregister(fixture: TopicFixture) {
  return fixture.caller().send(unregisterBroker, { brokerId: fixture.c.dice.mostly(99, [-1, 2 ** 31 - 1]) })
}

function describeDirectories(fixture: TopicFixture) {
  const named = fixture.someNames(2).map((topic) => ({ topic, partitions: fixture.somePartitions() }))
  return fixture.caller().send(describeLogDirs, { topics: fixture.c.dice.mostly(named, [[], null], 0.3) })
}
