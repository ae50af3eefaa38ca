// Tests password and token authentication over the Kafka protocol, gRPC and HTTP on a TLS cluster.

import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'

import { expect } from 'chai'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import {
  AUDIENCE,
  identityProvider,
  ISSUER,
  type IdentityProvider
} from '../../unit/src/lib/authentication/identity-provider.ts'
import { scratch } from '../../support/scratch.ts'

const SETTINGS = {
  'tls.client.auth': 'none',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
  'sasl.oauthbearer.expected.issuer': ISSUER,
  'sasl.oauthbearer.expected.audience': AUDIENCE
}
const PASSWORD = 'correct: horse, “battery”'
const TOPIC = 't'

describe('users with passwords', () => {
  const newDir = scratch('users')
  let cluster: LocalCluster
  let admin: Weir
  let ca: string
  let provider: IdentityProvider

  before(async () => {
    provider = await identityProvider()
    const keys = provider.publish(join(newDir(), 'keys.json'))
    const settings = { ...SETTINGS, 'sasl.oauthbearer.jwks.endpoint.url': keys }
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      data: newDir(),
      secure: true,
      logLevel: 'warn',
      brokerConfig: settings,
      controllerConfig: settings
    })
    const file = readClientFile(cluster.clientFile!)
    ca = file.tls!.ca!
    admin = await connect(file)
    await admin.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 1 })
    await admin.admin.setUser('alice', PASSWORD)
    await admin.admin.addAcls(
      ['alice', 'bob'].flatMap((user) =>
        ['READ', 'WRITE'].map((operation) => ({
          principal: `User:${user}`,
          operation,
          resourceType: 'TOPIC',
          resourceName: '*'
        }))
      )
    )
  })
  after(async () => {
    await admin.close()
    await cluster.close()
  })

  const asUser = (user: string, password: string) =>
    connect({ bootstrap: cluster.bootstrap, timeoutMs: 2_000, tls: { ca }, user, password })

  function kafka(sasl: SASLOptions | undefined): Kafka {
    return new Kafka({
      brokers: cluster.kafkaBootstrap,
      logLevel: logLevel.NOTHING,
      ssl: { ca: readFileSync(ca) },
      retry: { retries: 0 },
      ...(sasl === undefined ? {} : { sasl })
    })
  }

  async function send(client: Kafka): Promise<string> {
    const producer = client.producer()
    try {
      await producer.connect()
      await producer.send({ topic: TOPIC, messages: [{ value: 'v' }] })
      return 'sent'
    } catch (error) {
      return (error as Error).message
    } finally {
      await producer.disconnect()
    }
  }

  const wait = (ms: number) =>
    new Promise<boolean>((resolve) => {
      setTimeout(() => {
        resolve(true)
      }, ms)
    })

  async function outcomeOf(call: Promise<unknown>): Promise<unknown> {
    return call.then(
      () => 'accepted',
      (error: unknown) => (error as Error).name
    )
  }

  it('authenticate over the Kafka protocol with PLAIN and both SCRAM mechanisms', async () => {
    for (const mechanism of ['plain', 'scram-sha-256', 'scram-sha-512'] as const) {
      const sasl = (password: string) => ({ mechanism, username: 'alice', password }) as SASLOptions
      expect(await send(kafka(sasl(PASSWORD))), mechanism).to.equal('sent')
      expect(await send(kafka(sasl('wrong'))), mechanism).to.match(/invalid user name or password/)
    }
    expect(await send(kafka(undefined))).to.not.equal('sent')
  })

  it('authenticate over gRPC, for calls and for streams', async () => {
    const weir = await asUser('alice', PASSWORD)
    await weir.producer().send({ topic: TOPIC, value: 'v' })
    let read = 0
    for await (const { topic } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) {
      if (topic === TOPIC) read++
    }
    expect(read).to.be.greaterThan(0)
    await weir.close()
    expect(await outcomeOf(asUser('alice', 'wrong'))).to.equal('SASL_AUTHENTICATION_FAILED')
    const rejection = await asUser('alice', 'wrong').catch((error: unknown) => error)
    expect(rejection).to.have.property('hint').that.includes('`password`')
    expect(await outcomeOf(connect({ bootstrap: cluster.bootstrap, timeoutMs: 2_000, tls: { ca } }))).to.equal(
      'SASL_AUTHENTICATION_FAILED'
    )
    expect(await outcomeOf(connect({ bootstrap: cluster.bootstrap, user: 'alice', password: PASSWORD }))).to.equal(
      'INVALID_REQUEST'
    )
  })

  it('authenticate with a token from an identity provider, over both protocols', async () => {
    const token = await provider.token({ sub: 'alice' })
    expect(
      await send(
        kafka({
          mechanism: 'oauthbearer',
          oauthBearerProvider: () => Promise.resolve({ value: token })
        })
      )
    ).to.equal('sent')
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 2_000, tls: { ca }, token: () => token })
    await weir.producer().send({ topic: TOPIC, value: 'v' })
    await weir.close()
    expect(
      await outcomeOf(connect({ bootstrap: cluster.bootstrap, timeoutMs: 2_000, tls: { ca }, token: 'x' }))
    ).to.equal('SASL_AUTHENTICATION_FAILED')
  })

  it('recover from a token function that fails temporarily, at any call site', async () => {
    const token = await provider.token({ sub: 'alice' })
    await admin.admin.addAcls([
      { principal: 'User:alice', operation: 'READ', resourceType: 'GROUP', resourceName: '*' }
    ])
    const failures = [
      () => {
        throw new Error('provider is down')
      },
      () => Promise.reject(new Error('async')),
      () => `${token}\n`
    ]
    // The token callback fails the first three times for each caller. Callers are identified by their stack trace.
    const calls = new Map<string | undefined, number>()
    await using weir = await connect({
      bootstrap: cluster.bootstrap,
      tls: { ca },
      token: () => {
        const { stack } = new Error()
        const count = calls.get(stack) ?? 0
        calls.set(stack, count + 1)
        return (failures[count]?.() ?? token) as string
      }
    })
    const { offset } = await weir.producer().send({ topic: TOPIC, value: 'v' })
    const [record] = await weir.consumer({ topics: [TOPIC], group: 'tokens', from: offset }).poll(30_000)
    expect(record).to.include({ offset })
  })

  it('authenticate with a token function that returns a Buffer, as readFileSync does', async () => {
    const token = Buffer.from(await provider.token({ sub: 'alice' }))
    await using weir = await connect({
      bootstrap: cluster.bootstrap,
      timeoutMs: 10_000,
      tls: { ca },
      token: () => token as never
    })
    await weir.producer().send({ topic: TOPIC, value: 'v' })
  })

  it('get the underlying error when their token function keeps failing', async () => {
    const error = await connect({
      bootstrap: cluster.bootstrap,
      timeoutMs: 500,
      tls: { ca },
      token: () => {
        throw new Error('provider is down')
      }
    }).catch((thrown: unknown) => thrown)
    expect(String(error)).to.contain('the token function failed: provider is down')
  })

  it('need DESCRIBE on the cluster for /metrics, but no credentials for /health and /live', async () => {
    const status = (path: string, headers = {}) =>
      new Promise<number | undefined>((resolve, reject) => {
        get(`https://${cluster.brokers[0]!.http}${path}`, { ca: readFileSync(ca), headers }, (response) => {
          response.resume()
          resolve(response.statusCode)
        }).on('error', reject)
      })
    expect(await status('/live')).to.equal(200)
    expect([await status('/health'), await status('/status'), await status('/metrics')]).to.deep.equal([200, 401, 401])
    const alice = { authorization: `Basic ${Buffer.from(`alice:${PASSWORD}`).toString('base64')}` }
    expect(await status('/metrics', alice)).to.equal(401)
    await admin.admin.addAcls([
      {
        principal: 'User:alice',
        operation: 'DESCRIBE',
        resourceType: 'CLUSTER',
        resourceName: 'kafka-cluster'
      }
    ])
    while ((await status('/metrics', alice)) !== 200) await wait(5)
  })

  it('get a health report only with the correct password and DESCRIBE on the cluster', async () => {
    await admin.admin.setUser('monitor', PASSWORD)
    const health = async (password: string) => {
      await using weir = await connect({
        bootstrap: cluster.bootstrap,
        lazy: true,
        tls: { ca },
        user: 'monitor',
        password
      })
      return await outcomeOf(weir.admin.describeHealth())
    }
    expect(await health('wrong')).to.equal('SASL_AUTHENTICATION_FAILED')
    expect(await health(PASSWORD)).to.equal('CLUSTER_AUTHORIZATION_FAILED')
    await admin.admin.addAcls([
      {
        principal: 'User:monitor',
        operation: 'DESCRIBE',
        resourceType: 'CLUSTER',
        resourceName: 'kafka-cluster'
      }
    ])
    expect(await health(PASSWORD)).to.equal('accepted')
    await admin.admin.removeUser('monitor')
  })

  it('lose access when they are removed, even on open connections', async () => {
    await admin.admin.setUser('bob', PASSWORD)
    expect(await admin.admin.listUsers()).to.deep.equal(
      ['alice', 'bob'].map((name) => ({ name, mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }))
    )
    const producer = kafka({ mechanism: 'scram-sha-256', username: 'bob', password: PASSWORD }).producer()
    await producer.connect()
    const weir = await asUser('bob', PASSWORD)
    await admin.admin.createTopic({ name: 'news', partitions: 1, replicationFactor: 1 })
    const reader = weir.consumer({ topics: ['news'], from: 'start' })[Symbol.asyncIterator]()
    await admin.producer().send({ topic: 'news', value: 'public' })
    expect((await reader.next()).done).to.equal(false)
    // The read can fail as soon as the user is removed, so its rejection is handled from the start.
    const hasFailed = reader.next().then(
      () => false,
      () => true
    )
    const gone = new Promise((resolve) => {
      producer.on('producer.disconnect', resolve)
    })
    await producer.send({ topic: TOPIC, messages: [{ value: 'v' }] })
    await admin.admin.removeUser('bob')
    expect(await outcomeOf(producer.send({ topic: TOPIC, messages: [{ value: 'v' }] }))).to.not.equal('accepted')
    await producer.disconnect()
    await gone
    await admin.producer().send({ topic: 'news', value: 'secret' })
    const isSilent = Promise.race([hasFailed, wait(1_000)])
    expect(await isSilent, 'the open stream receives no more records').to.equal(true)
    await weir.close()
    expect(await outcomeOf(asUser('bob', PASSWORD))).to.equal('SASL_AUTHENTICATION_FAILED')
    expect(await outcomeOf(admin.admin.removeUser('bob'))).to.equal('RESOURCE_NOT_FOUND')
  })
})
