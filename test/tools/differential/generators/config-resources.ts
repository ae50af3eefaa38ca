// Generates request sequences for the configuration of groups and broker loggers, and for listing resources.

import {
  alterConfigs,
  describeConfigs,
  incrementalAlterConfigs,
  listConfigResources
} from '../../../../src/lib/kafka/messages/config-messages.ts'
import type { Connection, Conversation, Generator } from '../conversation.ts'
import { grant } from './setup.ts'

const TOPIC = 2
const BROKER = 4
const LOGGER = 8
const CLIENT_METRICS = 16
const GROUP = 32
const SET = 0
const DELETE = 1
const APPEND = 2
const SUBTRACT = 3

const GROUP_VALUES: Readonly<Record<string, readonly (string | null)[]>> = {
  'consumer.session.timeout.ms': ['45000', '50000', '60000', '44999', '60001', 'long', null],
  'consumer.heartbeat.interval.ms': ['5000', '10000', '15000', '4999', '15001', '']
}
const GROUP_NAMES = Object.keys(GROUP_VALUES)

export const CONFIG_RESOURCES: Generator = {
  name: 'config-resources',
  weight: 0.7,
  async run(c) {
    const { dice } = c
    const groups = [c.name('g'), c.name('h')]
    const restricted = (['alice', 'auditor', 'operator'] as const).map((user) => c.connect(user))
    const caller = () => dice.mostly(c.admin, restricted, 0.3)
    const group = () => dice.mostly(dice.pick(groups), [''], 0.1)
    const rights = dice.some(['READ', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'] as const, 0, 2)
    await grant(
      c,
      'alice',
      rights.map((operation) => ['GROUP', groups[0]!, operation] as const)
    )
    // All sequences share the broker, so they all set the same level, and only validate other levels.
    await c.admin.send(incrementalAlterConfigs, {
      validateOnly: false,
      resources: [
        { resourceType: LOGGER, resourceName: '1', configs: [{ name: 'root', value: 'ERROR', configOperation: SET }] }
      ]
    })
    await c.repeat(8, 16, [
      [4, () => alterGroup(c, caller(), group())],
      [3, () => describe(c, caller(), GROUP, group(), dice.some(GROUP_NAMES, 1, 2))],
      [1, () => describe(c, caller(), LOGGER, brokerName(c), [dice.mostly('root', ['unknown'])])],
      [2, () => validateLogger(c, caller())],
      [2, () => list(c, caller())]
    ])
  }
}

function brokerName({ dice }: Conversation): string {
  return dice.mostly('1', ['', 'one', '2'], 0.3)
}

function describe(
  c: Conversation,
  caller: Connection,
  resourceType: number,
  resourceName: string,
  keys: readonly string[]
) {
  return caller.send(describeConfigs, {
    includeSynonyms: c.dice.chance(0.5),
    resources: [{ resourceType, resourceName, configurationKeys: keys }]
  })
}

function alterGroup({ dice }: Conversation, caller: Connection, resourceName: string) {
  const configs = dice.some(GROUP_NAMES, 0, 2).map((name) => ({
    name: dice.mostly(name, [`${name}.unknown`], 0.1),
    value: dice.pick(GROUP_VALUES[name]!),
    configOperation: dice.mostly(SET, [DELETE, DELETE, APPEND, SUBTRACT], 0.3)
  }))
  const request = { validateOnly: dice.chance(0.15), resources: [{ resourceType: GROUP, resourceName, configs }] }
  if (dice.chance(0.7)) return caller.send(incrementalAlterConfigs, request)
  return caller.send(alterConfigs, {
    ...request,
    resources: [{ resourceType: GROUP, resourceName, configs: configs.map(({ name, value }) => ({ name, value })) }]
  })
}

function validateLogger(c: Conversation, caller: Connection) {
  const { dice } = c
  const resource = { resourceType: LOGGER, resourceName: brokerName(c) }
  const setting = { name: dice.mostly('root', ['unknown']), value: dice.pick(['TRACE', 'INFO', 'FATAL', 'info', null]) }
  if (dice.chance(0.15)) {
    return caller.send(alterConfigs, { validateOnly: true, resources: [{ ...resource, configs: [setting] }] })
  }
  const configOperation = dice.mostly(SET, [DELETE, APPEND, SUBTRACT], 0.3)
  return caller.send(incrementalAlterConfigs, {
    validateOnly: true,
    resources: [{ ...resource, configs: [{ ...setting, configOperation }] }]
  })
}

function list(c: Conversation, caller: Connection) {
  const version = c.version(listConfigResources, 0, 1)
  const resourceTypes = version === 0 ? [] : c.dice.some([TOPIC, BROKER, LOGGER, CLIENT_METRICS, GROUP, GROUP, 3], 0, 2)
  return caller.send(listConfigResources, { resourceTypes }, version)
}
