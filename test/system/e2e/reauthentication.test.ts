// Tests that an expired session does not close an idle connection, and that resetting a password causes no rebalance.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { expect } from 'chai'
import { Kafka, logLevel } from 'kafkajs'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { within } from '../interop/within.ts'
import {
  AUDIENCE,
  identityProvider,
  ISSUER,
  type IdentityProvider
} from '../../unit/src/lib/authentication/identity-provider.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { setKafkaPassword } from '../../support/kafka-password.ts'
import { scratch } from '../../support/scratch.ts'

const PASSWORD = 'the same password'
const TOPIC = 't'
const WAIT_MS = 20_000
/** The time after which a session has certainly expired: the 2 s token lifetime plus the broker's check interval. */
const EXPIRED_MS = 3_500

describe('re-authentication', () => {
  const newDir = scratch('reauthentication')
  let cluster: LocalCluster
  let weir: Weir
  let ca: string
  let provider: IdentityProvider

  before(async () => {
    provider = await identityProvider()
    const settings = {
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256,OAUTHBEARER',
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE,
      'sasl.oauthbearer.jwks.endpoint.url': provider.publish(join(newDir(), 'keys.json'))
    }
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      data: newDir(),
      secure: true,
      logLevel: 'error',
      controllerConfig: settings,
      brokerConfig: { ...settings, 'group.connection.loss.grace.ms': '1' }
    })
    const file = readClientFile(cluster.clientFile!)
    ca = file.tls!.ca!
    weir = await connect(file)
    await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 1 })
    await weir.admin.setUser('alice', PASSWORD)
    await weir.admin.addAcls(
      ['TOPIC', 'GROUP'].map((resourceType) => ({
        principal: 'User:alice',
        operation: 'READ',
        resourceType,
        resourceName: '*'
      }))
    )
  })
  after(async () => {
    await weir.close()
    await cluster.close()
  })

  async function authenticate(client: KafkaClient, expires: string): Promise<number> {
    await client.send(saslHandshake, 1, { mechanism: 'OAUTHBEARER' })
    const authBytes = Buffer.from(`n,,\u0001auth=Bearer ${await provider.token({ sub: 'alice' }, expires)}\u0001\u0001`)
    return (await client.send(saslAuthenticate, 1, { authBytes })).errorCode
  }

  const outcomeOfRequest = (client: KafkaClient) =>
    client.send(metadata, 1, { topics: [] }).then(
      () => 'served',
      () => 'closed'
    )

  it('is allowed, and required, on a connection whose session expired while it was idle', async () => {
    const pem = readFileSync(readClientFile(cluster.clientFile!).tls!.cert!)
    const clients = await Promise.all(
      [{}, {}, { cert: pem, key: pem }].map((tls) =>
        KafkaClient.connect(cluster.kafkaBootstrap[0]!, { ca: readFileSync(ca), ...tls })
      )
    )
    for (const client of clients) expect(await authenticate(client, '2s')).to.equal(0)
    await sleep(EXPIRED_MS)
    expect(await Promise.race([authenticate(clients[0]!, '1h'), clients[0]!.closed.then(() => 'closed')])).to.equal(0)
    expect(await Promise.all(clients.map(outcomeOfRequest))).to.deep.equal(['served', 'closed', 'closed'])
    for (const client of clients) client.close()
  })

  /** `received` collects the values that the only member of `group` has read. */
  async function expectMemberSurvivesPasswordReset(group: string, received: readonly string[]): Promise<void> {
    const roundTrip = async (value: string) => {
      await weir.producer().send({ topic: TOPIC, value })
      await within(WAIT_MS, () => Promise.resolve(received.includes(value) ? undefined : `${value} was not read`))
    }
    await roundTrip(`${group} before`)
    await setKafkaPassword(cluster.kafkaBootstrap[0]!, readClientFile(cluster.clientFile!).tls!, 'alice', PASSWORD)
    await sleep(EXPIRED_MS)
    await roundTrip(`${group} after`)
    expect((await weir.admin.describeGroup(group)).rebalances.map(({ cause }) => cause)).to.deep.equal(['joined'])
  }

  it('keeps a kafkajs member in its group when its password is set to the same value', async () => {
    const consumer = new Kafka({
      brokers: cluster.kafkaBootstrap,
      logLevel: logLevel.NOTHING,
      ssl: { ca: readFileSync(ca) },
      sasl: { mechanism: 'scram-sha-256', username: 'alice', password: PASSWORD }
    }).consumer({ groupId: 'kafkajs' })
    const received: string[] = []
    await consumer.subscribe({ topics: [TOPIC], fromBeginning: true })
    await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void received.push(String(message.value))) })
    try {
      await expectMemberSurvivesPasswordReset('kafkajs', received)
    } finally {
      await consumer.disconnect()
    }
  })

  it('keeps an SDK member in its group when its password is set to the same value', async () => {
    const alice = await connect({ bootstrap: cluster.bootstrap, tls: { ca }, user: 'alice', password: PASSWORD })
    const consumer = alice.consumer({ topics: [TOPIC], group: 'sdk' })
    const received: string[] = []
    const reading = (async () => {
      for await (const { value } of consumer) received.push(Buffer.from(value!).toString())
    })()
    try {
      await expectMemberSurvivesPasswordReset('sdk', received)
    } finally {
      await consumer.close()
      await reading
      await alice.close()
    }
  })
})
