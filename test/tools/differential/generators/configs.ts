// Generates request sequences that read and change topic configuration. Changes to the broker configuration are
// validated but not applied, because all sequences share the same broker.

import {
  alterConfigs,
  describeConfigs,
  incrementalAlterConfigs
} from '../../../../src/lib/kafka/messages/config-messages.ts'
import { createTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import type { Generator } from '../conversation.ts'
import { TopicFixture } from './topic-fixture.ts'
import { SETTING_NAMES, someSettings } from './topic-settings.ts'

const TOPIC = 2
const BROKER = 4
const SET = 0
const DELETE = 1
const APPEND = 2
const SUBTRACT = 3

export const CONFIGS: Generator = {
  name: 'configs',
  weight: 1.5,
  async run(c) {
    const fixture = await TopicFixture.create(c)
    await c.repeat(8, 16, [
      [4, () => describe(fixture)],
      [2, () => replace(fixture)],
      [4, () => increment(fixture)],
      [2, () => validate(fixture)],
      [0.5, () => fixture.recreate()],
      [1, () => describeBroker(fixture)],
      [2, () => validateForBroker(fixture)]
    ])
  }
}

function resources(fixture: TopicFixture) {
  return fixture.someNames(2).map((resourceName) => ({ resourceType: TOPIC, resourceName }))
}

function describe(fixture: TopicFixture) {
  const { dice } = fixture.c
  return fixture.caller().send(describeConfigs, {
    includeSynonyms: dice.chance(0.3),
    includeDocumentation: dice.chance(0.2),
    resources: resources(fixture).map((resource) => ({
      ...resource,
      configurationKeys: dice.chance(0.7) ? null : dice.some(SETTING_NAMES, 0, 3)
    }))
  })
}

function replace(fixture: TopicFixture) {
  const { dice } = fixture.c
  return fixture.caller().send(alterConfigs, {
    validateOnly: dice.chance(0.15),
    resources: resources(fixture).map((resource) => ({ ...resource, configs: someSettings(dice, 0, 2) }))
  })
}

function increment(fixture: TopicFixture) {
  const { dice } = fixture.c
  return fixture.caller().send(incrementalAlterConfigs, {
    validateOnly: dice.chance(0.15),
    resources: resources(fixture).map((resource) => ({
      ...resource,
      configs: someSettings(dice, 1, 2).map((setting) => {
        const isList = /policy|replicas$/.test(setting.name)
        return { ...setting, configOperation: dice.mostly(SET, [DELETE, DELETE, APPEND, SUBTRACT], isList ? 0.7 : 0.2) }
      })
    }))
  })
}

function validate({ c }: TopicFixture) {
  return c.admin.send(createTopics, {
    validateOnly: true,
    topics: c.dice.times(1, 3, (index) => ({
      name: c.name(`new-${index}`),
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: someSettings(c.dice, 1, 1)
    }))
  })
}

/** Describes the broker settings that clients and tools read. Most other settings are implementation-specific. */
function describeBroker(fixture: TopicFixture) {
  const { dice } = fixture.c
  const configurationKeys = dice.some(['message.max.bytes', 'log.cleanup.policy', 'log.segment.bytes', 'unknown'])
  return fixture.caller().send(describeConfigs, {
    includeSynonyms: dice.chance(0.5),
    resources: [{ resourceType: BROKER, resourceName: dice.mostly('1', ['', 'one', '2'], 0.4), configurationKeys }]
  })
}

function validateForBroker(fixture: TopicFixture) {
  const { dice } = fixture.c
  const [name, value] = dice.pick([
    ['log.cleanup.policy', 'compact'],
    ['log.cleanup.policy', 'never'],
    ['log.retention.ms', '3600000'],
    ['log.segment.bytes', '1'],
    ['message.max.bytes', '2000000'],
    ['message.max.bytes', 'many'],
    ['min.insync.replicas', '2'],
    ['node.id', '5']
  ])
  // Kafka does not allow the cluster's min.insync.replicas to be deleted.
  const configOperation = name === 'min.insync.replicas' ? SET : dice.mostly(SET, [DELETE, APPEND], 0.3)
  return fixture.caller().send(incrementalAlterConfigs, {
    validateOnly: true,
    resources: [
      { resourceType: BROKER, resourceName: dice.pick(['1', '', 'one']), configs: [{ name, value, configOperation }] }
    ]
  })
}
