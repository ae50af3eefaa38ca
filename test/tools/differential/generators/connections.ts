// Generates request sequences that test API versions, features, broker and quorum information, and authentication.

import {
  apiVersions,
  describeCluster,
  describeQuorum,
  metadata,
  saslAuthenticate,
  saslHandshake,
  updateFeatures
} from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import type { Connection, Conversation, Generator } from '../conversation.ts'
import { UNAUTHENTICATED, passwordOf } from '../users.ts'
import { TopicFixture } from './topic-fixture.ts'

export const CLUSTER: Generator = {
  name: 'cluster',
  weight: 0.5,
  async run(c) {
    const { dice } = c
    const fixture = new TopicFixture(c)
    await c.repeat(5, 10, [
      [2, () => sendApiVersions(c, fixture.caller())],
      [2, () => sendUpdateFeatures(c, fixture.caller())],
      [
        1,
        () =>
          fixture.caller().send(describeCluster, {
            includeClusterAuthorizedOperations: dice.chance(0.5),
            endpointType: dice.mostly(1, [0, 2, 3], 0.3),
            includeFencedBrokers: dice.chance(0.3)
          })
      ],
      [
        1,
        () =>
          fixture.caller().send(describeQuorum, {
            topics: [
              {
                topicName: dice.mostly('__cluster_metadata', [c.name('a')]),
                partitions: [{ partitionIndex: dice.mostly(0, [1]) }]
              }
            ]
          })
      ]
    ])
  }
}

export const AUTHENTICATION: Generator = {
  name: 'authentication',
  weight: 0.5,
  async run(c) {
    await c.repeat(3, 6, [[1, () => authenticate(c)]])
  }
}

function sendApiVersions({ dice }: Conversation, connection: Connection) {
  return connection.trySend(apiVersions, {
    clientSoftwareName: dice.mostly('differential', ['', 'two words'], 0.1),
    clientSoftwareVersion: dice.mostly('1.0', ['', '-'], 0.1)
  })
}

/** All conversations share the cluster's features, so a valid downgrade is only validated. */
function sendUpdateFeatures(c: Conversation, connection: Connection) {
  const { dice } = c
  const version = c.version(updateFeatures)
  const update = () => ({
    feature: dice.mostly('transaction.version', ['unknown.version', ''], 0.2),
    maxVersionLevel: dice.mostly(2, [-1, 1, 3], 0.4),
    allowDowngrade: false,
    upgradeType: dice.mostly(1, [0, 2, 3, 4], 0.4)
  })
  const featureUpdates = Array.from({ length: dice.mostly(1, [0, 2], 0.3) }, update)
  const isDowngrade = featureUpdates.some(({ maxVersionLevel }) => maxVersionLevel === 1)
  return connection.send(updateFeatures, { featureUpdates, validateOnly: isDowngrade || dice.chance(0.3) }, version)
}

/**
 * Runs the SASL authentication steps, randomly omitting, repeating or corrupting some. Stops when the connection
 * closes.
 */
async function authenticate(c: Conversation): Promise<void> {
  const { dice } = c
  const connection = c.connect(UNAUTHENTICATED)
  const user = () => dice.mostly('alice', ['bob', 'stranger'], 0.2)
  const token = (name = user()) =>
    dice.mostly(
      `\0${name}\0${passwordOf(name)}`,
      [
        `\0${name}\0wrong`,
        `${name}\0${name}\0${passwordOf(name)}`,
        `admin\0${name}\0${passwordOf(name)}`,
        `\0${name}\0`,
        name,
        ''
      ],
      0.3
    )
  const steps = {
    versions: () => sendApiVersions(c, connection),
    handshake: () => connection.trySend(saslHandshake, { mechanism: dice.mostly('PLAIN', ['GSSAPI', 'plain', '']) }, 1),
    token: () => connection.trySend(saslAuthenticate, { authBytes: Buffer.from(token()) }),
    use: () => connection.trySend(metadata, { topics: [] }, c.version(metadata, 1))
  }
  // After SaslHandshake v0, tokens are sent without a request header, so no Kafka request can follow.
  if (dice.chance(0.15)) {
    await connection.trySend(saslHandshake, { mechanism: dice.pick(['PLAIN', 'SCRAM-SHA-512', 'GSSAPI']) }, 0)
    return
  }
  for (const usual of [steps.versions, steps.handshake, steps.token, steps.use]) {
    if ((await dice.mostly<() => Promise<unknown>>(usual, Object.values(steps), 0.12)()) === undefined) return
  }
}
