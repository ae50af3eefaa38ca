// Tests how each listener determines a client's principal and host, and what happens when it cannot verify them.

import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile } from '../../../src/client/index.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { AUDIENCE, identityProvider, ISSUER } from '../../unit/src/lib/authentication/identity-provider.ts'
import { customCertificate } from '../../support/custom-certificate.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { scratch } from '../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../support/secure-cluster.ts'

const DOMAIN = 'DC=com,DC=example,CN=Users'
const RULES = 'ssl.principal.mapping.rules'
const TOPICS = {
  alice: 'User:alice',
  bob: 'User:bob',
  anonymous: 'User:ANONYMOUS',
  'full-name': 'User:OU=Billing,O=Example'
}

describe('the identity of a client', function () {
  const newDir = scratch('identity')
  let dir: string
  let secure: SecureCluster

  beforeEach(async () => {
    dir = newDir()
    secure = await secureCluster(dir)
    await secure.restart()
    await using weir = await secure.asAdmin()
    for (const [name, principal] of Object.entries(TOPICS)) {
      await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 1 })
      await weir.admin.addAcls([{ principal, operation: 'ALL', resourceType: 'TOPIC', resourceName: name }])
    }
  })
  afterEach(() => secure.cluster.close())

  function kafkaClient(cert?: string): Promise<KafkaClient> {
    const pem = cert === undefined ? {} : { cert: readFileSync(cert), key: readFileSync(cert) }
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(secure.cluster.kafkaBootstrap[0]!)!
    return KafkaClient.connect(secure.cluster.kafkaBootstrap[0]!, {
      ca: readFileSync(secure.ca),
      host,
      port: Number(port),
      ...pem
    })
  }

  const nameOf = (error: unknown) => (error as Error).name

  /**
   * Authenticates with a certificate and lists the topics twice. Returns the result of a forwarded gRPC call and the
   * result of a Kafka Metadata request.
   */
  async function visibleTo(cert: string): Promise<readonly string[]> {
    const tls = { ca: secure.ca, cert }
    const grpc = await connect({ bootstrap: secure.cluster.bootstrap, tls })
      .then(async (client) => {
        await using weir = client
        return (await weir.admin.listTopics()).map(({ name }) => name).join()
      })
      .catch(nameOf)
    const client = await kafkaClient(cert)
    const kafka = await client.send(metadata, 4, { topics: null, allowAutoTopicCreation: false }).then(
      ({ topics }) => topics.map(({ name }) => name).join(),
      () => 'closed'
    )
    client.close()
    return [grpc, kafka]
  }

  it('is the most specific common name of its certificate', async () => {
    for (const user of ['alice', 'bob']) {
      expect(await visibleTo(await customCertificate(dir, `${DOMAIN},CN=${user}`))).to.deep.equal([user, user])
    }
    const cert = await customCertificate(dir, `${DOMAIN},CN=alice`)
    await using weir = await connect({ bootstrap: secure.cluster.bootstrap, tls: { ca: secure.ca, cert } })
    await weir.producer().send({ topic: 'alice', value: 'over a direct connection' })
  })

  it('is not ANONYMOUS for a certificate without a common name', async () => {
    expect(await visibleTo(await customCertificate(dir, 'O=Example,OU=Billing'))).to.deep.equal([
      'SASL_AUTHENTICATION_FAILED',
      'closed'
    ])
  })

  it(`follows ${RULES}, which node certificates do not have to match`, async () => {
    await secure.restart({ [RULES]: 'RULE:^CN=(.*?),CN=Users,DC=example,DC=com$/$1/L, RULE:^(OU=.*)$/$1/' })
    expect(await visibleTo(await customCertificate(dir, `${DOMAIN},CN=ALICE`))).to.deep.equal(['alice', 'alice'])
    expect(await visibleTo(await customCertificate(dir, 'O=Example,OU=Billing'))).to.deep.equal([
      'full-name',
      'full-name'
    ])
    expect(await visibleTo(await customCertificate(dir, 'CN=bob'))).to.deep.equal([
      'SASL_AUTHENTICATION_FAILED',
      'closed'
    ])
    expect(await secure.restart({ [RULES]: 'RULE:^CN=(.*)' }).catch(String)).to.include(RULES)
  })

  for (const [listen, advertised, denied] of [
    ['[::1]', '[::1]', '0:0:0:0:0:0:0:1'],
    ['[::1]', '[::1]', '[::1]'],
    ['[::ffff:127.0.0.1]', '127.0.0.1', '127.0.0.1']
  ] as const) {
    it(`matches ACL host ${denied} on all listeners at ${listen} and in forwarded calls`, async function () {
      if (
        !Object.values(networkInterfaces())
          .flat()
          .some((one) => one?.address === '::1')
      )
        this.skip()
      const broker = secure.cluster.broker(1)
      const at = (host: string, address: string) => `${host}:${address.split(':').at(-1)}`
      broker.address = at(advertised, broker.address)
      broker.kafkaAddress = at(advertised, broker.kafkaAddress)
      await secure.restart(
        {},
        {
          listen: at(listen, broker.address),
          advertised: broker.address,
          'kafka.listen': at(listen, broker.kafkaAddress),
          'kafka.advertised': broker.kafkaAddress
        }
      )
      const cert = await customCertificate(dir, 'CN=alice')
      await using alice = await connect({ bootstrap: secure.cluster.bootstrap, tls: { ca: secure.ca, cert } })
      const producer = alice.producer()
      const send = () => producer.send({ topic: 'alice', value: 'v' }).then(() => 'sent', nameOf)
      expect([await send(), ...(await visibleTo(cert))]).to.deep.equal(['sent', 'alice', 'alice'])
      await using weir = await secure.asAdmin()
      await weir.admin.addAcls([
        {
          principal: 'User:alice',
          host: denied,
          permission: 'DENY',
          operation: 'ALL',
          resourceType: 'TOPIC',
          resourceName: 'alice'
        }
      ])
      // Metadata is applied in order, so a broker that knows this later topic also knows the ACL.
      await weir.admin.createTopic({ name: 'later', partitions: 1, replicationFactor: 1 })
      await weir.producer().send({ topic: 'later', value: 'v' })
      expect([await send(), ...(await visibleTo(cert))]).to.deep.equal(['TOPIC_AUTHORIZATION_FAILED', '', ''])
      expect(await alice.admin.deleteTopic('alice').catch(nameOf)).to.equal('TOPIC_AUTHORIZATION_FAILED')
    })
  }

  describe('with only OAUTHBEARER enabled', () => {
    const settings = (keys: string) => ({
      'tls.client.auth': 'none',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': keys,
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE
    })

    it('cannot be established with a password over gRPC', async () => {
      await using weir = await secure.asAdmin()
      await weir.admin.setUser('alice', 'secret')
      await secure.restart(settings((await identityProvider()).publish(join(dir, 'keys.json'))))
      const outcome = await connect({
        bootstrap: secure.cluster.bootstrap,
        tls: { ca: secure.ca },
        user: 'alice',
        password: 'secret'
      }).then((alice) => alice.close(), String)
      expect(outcome).to.include('SASL_AUTHENTICATION_FAILED').and.include('sasl.enabled.mechanisms')
    })

    it('results in HTTP 503 instead of 401 while the signing keys are unavailable', async () => {
      const provider = await identityProvider()
      const keys = pathToFileURL(join(dir, 'missing.json')).href
      const local = await LocalCluster.start({
        controllers: 1,
        brokers: 1,
        port: 'free',
        secure: true,
        brokerConfig: settings(keys),
        controllerConfig: settings(keys)
      })
      try {
        const [response] = (await once(
          get(`https://${local.brokers[0]!.http}/metrics`, {
            ca: readFileSync(readClientFile(local.clientFile!).tls!.ca!),
            agent: false,
            headers: { authorization: `Bearer ${await provider.token({ sub: 'admin' })}` }
          }),
          'response'
        )) as [IncomingMessage]
        expect(response.resume().statusCode).to.equal(503)
      } finally {
        await local.close()
      }
    })

    it('is verified on a retry when the signing keys were temporarily unavailable', async () => {
      const provider = await identityProvider()
      const file = join(dir, 'keys.json')
      const keys = provider.publish(file)
      rmSync(file)
      await secure.restart(settings(keys))
      const token = await provider.token({ sub: 'alice' })
      const connecting = connect({ bootstrap: secure.cluster.bootstrap, tls: { ca: secure.ca }, token }).then(
        (weir) => weir.close().then(() => 'connected'),
        nameOf
      )
      const client = await kafkaClient()
      await client.send(saslHandshake, 1, { mechanism: 'OAUTHBEARER' })
      const authBytes = Buffer.from(`n,,\u0001auth=Bearer ${token}\u0001\u0001`)
      expect(
        await client.send(saslAuthenticate, 1, { authBytes }).then(
          ({ errorCode }) => errorCode,
          () => 'closed'
        )
      ).to.equal('closed')
      provider.publish(file)
      expect(await connecting).to.equal('connected')
    })
  })
})
