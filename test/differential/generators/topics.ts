// Conversations that create, grow, describe, reassign and delete topics.

import { describeLogDirs, describeTopicPartitions, metadata } from '../../../src/kafka/messages/cluster-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders,
  listPartitionReassignments
} from '../../../src/kafka/messages/topic-messages.ts'
import { NO_UUID } from '../../../src/kafka/schema.ts'
import type { Generator } from '../conversation.ts'
import { Scene, TIMEOUT_MS } from './scene.ts'
import { someSettings } from './topic-settings.ts'

export const TOPICS: Generator = {
  name: 'topics',
  weight: 2,
  async run(c) {
    const scene = await Scene.create(c)
    await c.repeat(8, 20, [
      [4, () => create(scene)],
      [3, () => remove(scene)],
      [2, () => grow(scene)],
      [4, () => describe(scene)],
      [2, () => describePartitions(scene)],
      [1, () => scene.recreate()],
      [1, () => elect(scene)],
      [1, () => reassign(scene)],
      [1, () => listReassignments(scene)],
      [1, () => describeDirectories(scene)]
    ])
  }
}

/** Returns a replica list, which is sometimes invalid. The only broker has id 1. */
function replicas({ c }: Scene): number[] {
  return c.dice.mostly([1], [[], [2], [1, 1], [1, 2], [-1]], 0.25)
}

async function create(scene: Scene): Promise<void> {
  const {
    c,
    c: { dice }
  } = scene
  const names = scene.seldomRepeated(
    dice.times(1, 2, () =>
      dice.mostly(
        scene.name(),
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
      brokerIds: replicas(scene)
    }))
    return { name, numPartitions: dice.mostly(-1, [1]), replicationFactor: dice.mostly(-1, [1]), assignments, configs }
  })
  const response = await scene.caller().send(createTopics, { topics, validateOnly: dice.chance(0.15) })
  for (const { name, topicId, numPartitions } of response.topics) {
    if (topicId !== NO_UUID) scene.topics.push({ name, topicId, partitions: numPartitions })
  }
}

function remove(scene: Scene) {
  const names = scene.someNames(2)
  const topics = names.map((name) =>
    scene.c.dice.weighted([
      [8, { name, topicId: NO_UUID }],
      [8, { name: null, topicId: scene.idOf(name) }],
      [1, { name, topicId: scene.idOf(name) }],
      [1, { name: null, topicId: NO_UUID }]
    ])
  )
  const version = scene.c.version(deleteTopics)
  return scene
    .caller()
    .send(deleteTopics, { ...(version < 6 ? { topicNames: names } : { topics }), timeoutMs: TIMEOUT_MS }, version)
}

function grow(scene: Scene) {
  const { dice } = scene.c
  return scene.caller().send(createPartitions, {
    timeoutMs: TIMEOUT_MS,
    validateOnly: dice.chance(0.15),
    topics: scene.someNames(2).map((name) => ({
      name,
      count: dice.mostly(dice.int(2, 5), [0, -1, 1]),
      assignments: dice.chance(0.3) ? dice.times(0, 2, () => ({ brokerIds: replicas(scene) })) : null
    }))
  })
}

function describe(scene: Scene) {
  const {
    c,
    c: { dice }
  } = scene
  const version = c.version(metadata)
  const byId = version >= 12 && dice.chance(0.4)
  const named = scene.someNames().map((name) => (byId ? { name: null, topicId: scene.idOf(name) } : { name }))
  return scene.caller().send(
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

function describePartitions(scene: Scene) {
  const { dice } = scene.c
  // Do not paginate a listing of all topics, because the pages would depend on other conversations' topics.
  if (dice.chance(0.1)) return scene.caller().send(describeTopicPartitions, { topics: [] })
  // Kafka fails with an internal error on an empty name.
  const names = scene.someNames().map((name) => (name === '' ? '.' : name))
  return scene.caller().send(describeTopicPartitions, {
    topics: names.map((name) => ({ name })),
    responsePartitionLimit: dice.mostly(2000, [0, 1, 2, 3], 0.6),
    cursor: dice.chance(0.3)
      ? { topicName: dice.mostly(dice.pick(names), scene.names), partitionIndex: scene.partition() }
      : null
  })
}

function elect(scene: Scene) {
  const { c } = scene
  const version = c.version(electLeaders)
  const named = scene.someNames(2).map((topic) => ({ topic, partitions: scene.somePartitions() }))
  return scene.caller().send(
    electLeaders,
    {
      electionType: version === 0 ? 0 : c.dice.int(0, 1),
      topicPartitions: c.dice.mostly(named, [[], null])
    },
    version
  )
}

function reassign(scene: Scene) {
  return scene.caller().send(alterPartitionReassignments, {
    topics: scene.someNames(2).map((name) => ({
      name,
      partitions: scene
        .somePartitions()
        .map((partitionIndex) => ({ partitionIndex, replicas: scene.c.dice.chance(0.2) ? null : replicas(scene) }))
    }))
  })
}

function listReassignments(scene: Scene) {
  const named = scene.someNames(2).map((name) => ({ name, partitionIndexes: scene.somePartitions() }))
  return scene.caller().send(listPartitionReassignments, { topics: scene.c.dice.mostly(named, [null]) })
}

function describeDirectories(scene: Scene) {
  const named = scene.someNames(2).map((topic) => ({ topic, partitions: scene.somePartitions() }))
  return scene.caller().send(describeLogDirs, { topics: scene.c.dice.mostly(named, [[], null], 0.3) })
}
