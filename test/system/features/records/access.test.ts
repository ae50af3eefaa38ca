// Tests that ACLs, quotas and the audit log apply to the caller of Publish and Subscribe. Broker 1 leads every topic, so
// all calls are forwarded. Broker 3 does not enforce ACLs yet, so only other brokers can deny the calls that enter there.

import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

import { credentials, Metadata } from '@grpc/grpc-js'
import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../../src/client/index.ts'
import { TcpProxy } from '../../../support/tcp-proxy.ts'
import { PASSWORD } from '../../../unit/src/lib/access/callers.ts'
import { waitFor } from '../queue/worker/queue-fixture.ts'
import { record, ThinClient } from './thin-client.ts'

const LEADER = 1
const ENTRY = 2
const LAX_ENTRY = 3
/** The address of the clients. It differs from that of the brokers. */
const CLIENT_HOST = '127.0.0.2'
const BROKER_HOST = '127.0.0.1'
/** One such value uses 1,000 s of the quotas below. */
const LARGE = 'x'.repeat(100_000)
const DENIED = /^PERMISSION_DENIED/

/** Expects the status from Publish, and from Subscribe without and with a group that is named like the topic. */
async function expectFromAll(client: ThinClient, topic: string, status: RegExp): Promise<void> {
  expect(await client.refusal({ topic, records: [record('tried')] }), 'Publish').to.match(status)
  for (const group of ['', topic]) {
    const { ended } = client.subscribe({ topics: [topic], group, untilEnd: true }).ackAll()
    expect(await ended, `Subscribe in group "${group}"`).to.match(status)
  }
}

describe('Publish and Subscribe on a secure cluster', () => {
  const proxies = new Map<number, TcpProxy>()
  const clients: ThinClient[] = []
  let cluster: LocalCluster
  let weir: Weir
  let ca: Buffer
  let barriers = 0

  before(async () => {
    const controllerConfig = { 'broker.session.timeout.ms': '30000' }
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', secure: true, controllerConfig })
    await restartLaxBroker({ 'super.users': '' })
    await cluster.brokers[LAX_ENTRY - 1]!.ready()
    const file = readClientFile(cluster.clientFile!)
    ca = readFileSync(file.tls!.ca!)
    weir = await connect(file)
    await Promise.all(['alice', 'bob', 'writer', 'reader'].map((user) => weir.admin.setUser(user, PASSWORD)))
    for (const id of [ENTRY, LAX_ENTRY]) {
      const route = { target: cluster.brokers[id - 1]!.grpc, sourceHost: CLIENT_HOST }
      proxies.set(id, Object.assign(await TcpProxy.start(), route))
    }
  })
  afterEach(() => {
    for (const client of clients.splice(0)) client.close()
  })
  after(async () => {
    await Promise.all([weir, ...proxies.values()].map((one) => one?.close()))
    cluster.killAll()
    await cluster.close()
  })

  async function restartLaxBroker(settings: Readonly<Record<string, string>>): Promise<void> {
    const lax = cluster.brokers[LAX_ENTRY - 1]!
    lax.kill('SIGTERM')
    await lax.exited
    const config = JSON.parse(readFileSync(lax.configFile, 'utf8')) as object
    writeFileSync(lax.configFile, JSON.stringify({ ...config, ...settings }))
    await lax.start()
  }

  /** Without a user, the client uses plaintext. */
  function as(user: string | undefined, entry = ENTRY, password = PASSWORD): ThinClient {
    const metadata = new Metadata()
    metadata.set('authorization', `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`)
    const login = credentials.createFromMetadataGenerator((_, done) => done(null, metadata))
    const security = user === undefined ? undefined : credentials.createSsl(ca).compose(login)
    clients.push(new ThinClient(proxies.get(entry)!.address, security))
    return clients.at(-1)!
  }

  function aclsOf(user: string, resourceName: string, host = CLIENT_HOST) {
    const common = { principal: `User:${user}`, resourceName, host }
    return {
      write: { ...common, resourceType: 'TOPIC', operation: 'WRITE' },
      read: { ...common, resourceType: 'TOPIC', operation: 'READ' },
      join: { ...common, resourceType: 'GROUP', operation: 'READ' }
    }
  }

  /** A broker that accepts a record for a new topic has applied all earlier metadata changes. */
  async function untilApplied(): Promise<void> {
    const topic = `barrier-${barriers++}`
    await weir.admin.createTopic({ name: topic, assignment: [[1], [2], [3]] })
    await using producer = weir.producer()
    await Promise.all([0, 1, 2].map((partition) => producer.send({ topic, partition, value: '' })))
  }

  /** Creates a topic that `users` may write and read, also in a group of the same name. */
  async function createTopic(name: string, users: readonly string[], host?: string): Promise<string> {
    await weir.admin.addAcls(users.flatMap((user) => Object.values(aclsOf(user, name, host))))
    await weir.admin.createTopic({ name, assignment: [[LEADER]] })
    await untilApplied()
    return name
  }

  const countStored = async (topic: string) => (await weir.admin.offsets(topic, 'end'))[0]!.offset

  /** Waits for a denial of the resource, and expects that all its denials name the caller. */
  async function expectAudited(user: string, operation: string, resource: string): Promise<void> {
    const denials = () =>
      cluster.brokers
        .flatMap(({ logFile }) => readFileSync(logFile, 'utf8').split('\n').slice(0, -1))
        .filter((line) => line.includes('"audit":"refused"') && line.includes(`"resource":"${resource}"`))
        .map((line) => JSON.parse(line) as Record<string, string>)
    await waitFor(`a denial of ${operation} ${resource}`, () => denials().some((line) => line.operation === operation))
    for (const line of denials()) expect(line).to.include({ user: `User:${user}`, from: CLIENT_HOST })
  }

  for (const [entry, title] of [
    [ENTRY, 'that checks ACLs'],
    [LAX_ENTRY, 'that leaves ACLs to the leader']
  ] as const) {
    describe(`through an entry broker ${title}`, () => {
      it("serves a user who is allowed only from the client's host, and denies and audits another user", async () => {
        const topic = await createTopic(`users-${entry}`, ['alice'])
        await expectFromAll(as('alice', entry), topic, /^OK/)
        await weir.admin.addAcls([aclsOf('bob', topic).join, { ...aclsOf('bob', topic).read, operation: 'DESCRIBE' }])
        await weir.producer().send({ topic, value: 'secret' })
        await untilApplied()
        await expectFromAll(as('bob', entry), topic, DENIED)
        expect(await countStored(topic)).to.equal(2)
        for (const operation of ['WRITE', 'READ']) await expectAudited('bob', operation, `TOPIC:${topic}`)
      })

      it("denies a user who is allowed only from the brokers' host", async () => {
        const topic = await createTopic(`hosts-${entry}`, ['alice'], BROKER_HOST)
        await weir.producer().send({ topic, value: 'secret' })
        await expectFromAll(as('alice', entry), topic, DENIED)
      })

      it('ends streams and refuses a valid token when the permissions on the topic are revoked', async () => {
        const topic = await createTopic(`revoked-${entry}`, ['alice'])
        const alice = as('alice', entry)
        await alice.publish({ topic, records: [record('before')] })
        const producerToken = await alice.token(topic)
        const streams = [alice.subscribe({ topics: [topic] }), alice.subscribe({ topics: [topic], group: topic })]
        for (const stream of streams) await stream.received(1)
        const { read, write } = aclsOf('alice', topic)
        for (const acl of [read, write]) await weir.admin.removeAcls(acl)
        await untilApplied()
        await weir.producer().send({ topic, value: 'after' })
        for (const stream of streams) {
          expect(await stream.ended).to.match(DENIED)
          expect(stream.values).to.deep.equal(['before'])
        }
        expect(await alice.refusal({ topic, records: [record('denied')], producerToken })).to.match(DENIED)
        expect(await countStored(topic)).to.equal(2)
      })
    })
  }

  it("shows the client's host as the member's, and ends the stream when the group's permission is revoked", async () => {
    const topic = await createTopic('member', ['alice'])
    const alice = as('alice')
    await alice.publish({ topic, records: [record('a')] })
    const stream = alice.subscribe({ topics: [topic], group: topic })
    await stream.received(1)
    expect((await weir.admin.describeGroup(topic)).members[0]!.host).to.include(CLIENT_HOST)
    await weir.admin.removeAcls(aclsOf('alice', topic).join)
    expect(await stream.ended).to.match(DENIED)
    await expectAudited('alice', 'READ', `GROUP:${topic}`)
  })

  it('counts the produce quota for the caller, across entry brokers', async () => {
    await weir.admin.setQuota({ user: 'writer' }, { producer_byte_rate: 100 })
    const topic = await createTopic('produce-quota', ['writer', 'alice'])
    await as('writer', LAX_ENTRY).publish({ topic, records: [record(LARGE)] })
    const late = { topic, records: [record('late')], producerToken: await as('writer').token(topic) }
    expect(await as('writer').refusal(late, 1_500)).to.match(/^(UNAVAILABLE|DEADLINE_EXCEEDED)/)
    await as('alice').publish({ topic, records: [record(LARGE)] })
    expect(await countStored(topic)).to.equal(2)
    await weir.admin.setQuota({ user: 'writer' }, { producer_byte_rate: null })
    await untilApplied()
    await as('writer').publish(late)
    expect(await countStored(topic)).to.equal(3)
  })

  it('counts the consume quota for the caller, across entry brokers', async () => {
    await weir.admin.setQuota({ user: 'reader' }, { consumer_byte_rate: 100 })
    const topic = await createTopic('consume-quota', ['reader', 'alice'])
    await as('alice').publish({ topic, records: [record(LARGE)] })
    const first = as('reader', LAX_ENTRY).subscribe({ topics: [topic] })
    await first.received(1)
    const second = as('reader').subscribe({ topics: [topic], group: topic })
    const unlimited = as('alice').subscribe({ topics: [topic] })
    await as('alice').publish({ topic, records: [record('late')] })
    await unlimited.received(2)
    await sleep(1_000)
    expect([first.values.length, second.values.length]).to.deep.equal([1, 0])
    await weir.admin.setQuota({ user: 'reader' }, { consumer_byte_rate: null })
    for (const stream of [first, second]) await stream.received(2)
  })

  it('rejects a wrong password with UNAUTHENTICATED', async () => {
    const topic = await createTopic('password', ['alice'])
    await expectFromAll(as('alice', ENTRY, 'wrong'), topic, /^UNAUTHENTICATED/)
  })

  it("refuses another user's token, which stays valid for its owner", async () => {
    const topic = await createTopic('tokens', ['alice', 'bob'])
    const request = { topic, records: [record('a')], producerToken: await as('alice').token(topic) }
    for (const records of [request.records, []])
      expect(await as('bob').refusal({ ...request, records })).to.match(/^FAILED_PRECONDITION.*another user/)
    await as('alice').publish(request)
    expect(await countStored(topic)).to.equal(1)
  })

  // This suite must be the last, because broker 3 no longer authenticates clients afterwards.
  describe('through an entry broker with tls.mode=used', () => {
    it('does not let an anonymous caller act as a node on a leader with tls.mode=required', async () => {
      const topic = await createTopic('anonymous', ['alice'])
      await as('alice').publish({ topic, records: [record('secret')] })
      await restartLaxBroker({ 'tls.mode': 'used', 'sasl.enabled.mechanisms': '' })
      // `ready` would use HTTPS, which the broker no longer serves.
      await waitFor('broker 3 to be ready', () =>
        fetch(`http://${cluster.brokers[LAX_ENTRY - 1]!.http}/health`).then(
          ({ ok }) => ok,
          () => false
        )
      )
      await expectFromAll(as(undefined, LAX_ENTRY), topic, DENIED)
      expect(await countStored(topic)).to.equal(1)
    })
  })
})
