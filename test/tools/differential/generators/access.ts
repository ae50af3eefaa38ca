// Generates request sequences that change and list ACLs, passwords and quotas, and check that ACLs are enforced.

import {
  alterClientQuotas,
  alterUserScramCredentials,
  createAcls,
  deleteAcls,
  describeAcls,
  describeClientQuotas,
  describeUserScramCredentials
} from '../../../../src/lib/kafka/messages/access-messages.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from '../../../../src/lib/metadata/acl.ts'
import type { Conversation, Generator } from '../conversation.ts'
import { TopicFixture } from './topic-fixture.ts'

const ANY = 1
const MATCH = 2

export const ACLS: Generator = {
  name: 'acls',
  weight: 1,
  async run(c) {
    const fixture = await TopicFixture.create(c)
    const users = [c.connect('alice'), c.connect('bob')]
    await c.repeat(8, 20, [
      [4, () => fixture.caller().send(createAcls, { creations: c.dice.times(1, 4, () => randomAcl(c)) })],
      [3, () => fixture.caller().send(describeAcls, randomFilter(c))],
      [2, () => fixture.caller().send(deleteAcls, { filters: c.dice.times(1, 2, () => randomFilter(c)) })],
      [
        3,
        () =>
          c.dice.pick(users).send(
            metadata,
            {
              topics: fixture.names.map((name) => ({ name })),
              allowAutoTopicCreation: false,
              includeTopicAuthorizedOperations: true
            },
            c.version(metadata, 8)
          )
      ]
    ])
  }
}

/** Returns an ACL that either refers to a resource of this conversation or is invalid. */
function randomAcl(c: Conversation) {
  const { dice } = c
  const { TOPIC, GROUP, TRANSACTIONAL_ID, CLUSTER } = RESOURCE_TYPES
  return {
    resourceType: dice.mostly(TOPIC, [GROUP, GROUP, TRANSACTIONAL_ID, CLUSTER], 0.2),
    resourceName: dice.mostly(c.name(dice.pick(['a', 'b', ''])), [''], 0.03),
    resourcePatternType: dice.pick(Object.values(PATTERN_TYPES)),
    principal: dice.mostly('User:alice', ['User:bob', 'User:bob', 'Group:alice', 'alice', ''], 0.4),
    host: dice.mostly('*', ['127.0.0.1', '192.0.2.1'], 0.3),
    operation: dice.pick(Object.values(OPERATIONS).filter((operation) => operation < OPERATIONS.CREATE_TOKENS)),
    permissionType: dice.mostly(PERMISSIONS.ALLOW, [PERMISSIONS.DENY], 0.3)
  }
}

function randomFilter(c: Conversation) {
  const { dice } = c
  const acl = randomAcl(c)
  return {
    resourceTypeFilter: dice.pick([ANY, acl.resourceType]),
    resourceNameFilter: c.name(dice.pick(['a', 'b', ''])),
    patternTypeFilter: dice.pick([ANY, MATCH, acl.resourcePatternType]),
    principalFilter: dice.mostly<string | null>(null, [acl.principal], 0.3),
    hostFilter: dice.mostly<string | null>(null, [acl.host]),
    operation: dice.mostly(ANY, [acl.operation]),
    permissionType: dice.mostly(ANY, [acl.permissionType])
  }
}

export const CREDENTIALS: Generator = {
  name: 'credentials',
  weight: 0.4,
  async run(c) {
    const { dice } = c
    const fixture = new TopicFixture(c)
    const name = () => dice.mostly(c.name(dice.pick(['u', 'v', 'w'])), [''], 0.05)
    const mechanism = () => dice.mostly(dice.int(1, 2), [0, 3], 0.05)
    const upsertion = () => {
      const used = mechanism()
      return {
        name: name(),
        mechanism: used,
        iterations: dice.mostly(4096, [8192, 16_384, 4095, 16_385, -1], 0.3),
        salt: Buffer.from('salt'),
        saltedPassword: Buffer.alloc(used === 1 ? 32 : 64, 'p')
      }
    }
    await c.repeat(6, 14, [
      [
        1,
        () =>
          fixture.caller().send(alterUserScramCredentials, {
            deletions: dice.times(0, 1, () => ({ name: name(), mechanism: mechanism() })),
            upsertions: dice.times(0, 2, upsertion)
          })
      ],
      [
        1,
        () =>
          fixture.caller().send(describeUserScramCredentials, {
            users: dice.times(0, 3, () => ({ name: name() }))
          })
      ],
      // Kafka does not respond to this request if the caller is unauthorized, so send it as the super user.
      [0.2, () => c.admin.send(describeUserScramCredentials, { users: null })]
    ])
  }
}

export const QUOTAS: Generator = {
  name: 'quotas',
  weight: 0.4,
  async run(c) {
    const { dice } = c
    const fixture = new TopicFixture(c)
    const name = () => c.name(dice.pick(['u', 'v']))
    const types = () =>
      dice.mostly(dice.some(['user', 'client-id']), [['user', 'user'], ['group'], ['user', 'ip']], 0.1)
    // Each quota entity includes at least one name that is unique to this test case, so that no quota applies to a real
    // connection.
    const entity = () =>
      types().map((entityType, _, [first]) => ({
        entityType,
        entityName: entityType !== first && dice.chance(0.3) ? null : name()
      }))
    const operation = () => ({
      key: dice.mostly(dice.pick(['producer_byte_rate', 'consumer_byte_rate']), [
        'request_percentage',
        'controller_mutation_rate',
        'connection_creation_rate',
        'unknown'
      ]),
      value: dice.mostly(1_000_000, [1, 0.5, 1000.5, 0, -1], 0.3),
      remove: dice.chance(0.2)
    })
    await c.repeat(6, 14, [
      [
        1,
        () =>
          fixture.caller().send(alterClientQuotas, {
            validateOnly: dice.chance(0.15),
            entries: dice.times(1, 2, () => ({ entity: entity(), ops: dice.times(1, 2, operation) }))
          })
      ],
      [
        1,
        () =>
          fixture.caller().send(describeClientQuotas, {
            strict: dice.chance(0.4),
            components: dice.mostly(types(), [[]]).map((entityType) => {
              const matchType = dice.mostly(dice.int(0, 2), [3], 0.03)
              return { entityType, matchType, match: (matchType === 0) === dice.chance(0.95) ? name() : null }
            })
          })
      ]
    ])
  }
}
