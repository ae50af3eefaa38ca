// Tests a TLS cluster as created by `weir up --secure`, and the migration of a plaintext cluster to TLS.

import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'

import { expect } from 'chai'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'

import { noop } from '../../../src/lib/base/async.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { secureClient, secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { Certificates } from '../../../src/lib/os/certificates.ts'
import { NetworkError } from '../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'

const TOPIC = 't'

async function valuesOf(weir: Weir): Promise<string[]> {
  const values: string[] = []
  for await (const { value } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) {
    values.push(Buffer.from(value!).toString())
  }
  return values
}

describe('a secure cluster', () => {
  let cluster: LocalCluster
  before(async () => {
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 2,
      port: 'free',
      secure: true,
      logLevel: 'debug'
    })
  })
  after(() => cluster.close())

  it('serves gRPC and Kafka clients that use the certificate of its client file', async () => {
    const file = readClientFile(cluster.clientFile!)
    const weir = await connect(file)
    await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 2 })
    await weir.producer().send({ topic: TOPIC, value: 'from Weir' })
    const ca = readFileSync(file.tls!.ca!)
    const cert = readFileSync(file.tls!.cert!)
    const kafka = new Kafka({
      brokers: cluster.kafkaBootstrap,
      logLevel: logLevel.NOTHING,
      ssl: { ca, cert, key: cert }
    })
    const producer = kafka.producer()
    await producer.connect()
    await producer.send({ topic: TOPIC, messages: [{ value: 'from Kafka' }] })
    await producer.disconnect()
    expect(await valuesOf(weir)).to.deep.equal(['from Weir', 'from Kafka'])
    await weir.close()
  })

  it('rejects clients without a valid certificate or password', async () => {
    await expectRejected(connect({ bootstrap: cluster.bootstrap, timeoutMs: 1_000 }))
    const { ca } = readClientFile(cluster.clientFile!).tls!
    const known = { bootstrap: cluster.bootstrap, timeoutMs: 1_000, tls: { ca: ca! } }
    await expectRejected(connect(known), 'SASL_AUTHENTICATION_FAILED')
    await expectRejected(connect({ ...known, user: 'admin', password: 'admin' }), 'SASL_AUTHENTICATION_FAILED')
    const kafka = new Kafka({
      brokers: cluster.kafkaBootstrap,
      logLevel: logLevel.NOTHING,
      retry: { retries: 0 },
      ssl: { ca: readFileSync(ca!) }
    })
    const admin = kafka.admin()
    expect(
      await admin.listTopics().then(
        () => undefined,
        (error: Error) => error.name
      )
    ).to.match(/^Kafka/)
    await admin.disconnect()
  })

  it('never logs a secret, for any mechanism and whether or not authentication succeeds', async () => {
    const weir = await connect(readClientFile(cluster.clientFile!))
    const passwords = ['first-Secret', 'second-Secret', 'wrong-Secret']
    for (const password of passwords.slice(0, 2)) await weir.admin.setUser('alice', password)
    await weir.close()
    const ca = readClientFile(cluster.clientFile!).tls!.ca!
    for (const password of passwords) {
      const as = { bootstrap: cluster.bootstrap, timeoutMs: 1_000, tls: { ca }, user: 'alice', password }
      await connect(as).then((user) => user.close(), noop)
      for (const mechanism of ['plain', 'scram-sha-512'] as const) {
        const kafka = new Kafka({
          brokers: cluster.kafkaBootstrap,
          logLevel: logLevel.NOTHING,
          retry: { retries: 0 },
          ssl: { ca: readFileSync(ca) },
          sasl: { mechanism, username: 'alice', password } as SASLOptions
        })
        const admin = kafka.admin()
        await admin.listTopics().catch(noop)
        await admin.disconnect()
      }
    }
    const headers = passwords.map((password) => Buffer.from(`alice:${password}`).toString('base64'))
    for (const { logFile, name } of [...cluster.brokers, ...cluster.controllers]) {
      const log = readFileSync(logFile, 'utf8')
      for (const secret of [...passwords, ...headers, 'PRIVATE KEY']) {
        expect(log.includes(secret), `${name} logs ${secret}`).to.equal(false)
      }
    }
    const logs = cluster.brokers.map(({ logFile }) => readFileSync(logFile, 'utf8')).join('')
    expect(logs, 'failed authentications are logged').to.include('"User:alice"')
  })

  it('treats commas, quotes, spaces, wildcards and non-ASCII letters in user names literally', async () => {
    const file = readClientFile(cluster.clientFile!)
    const weir = await connect(file)
    const ca = file.tls!.ca!
    const users = ['Doe, "J" = x', 'Zoë 李', 'Z*', '.+']
    for (const [index, user] of users.entries()) {
      await weir.admin.createTopic({ name: `own-${index}`, partitions: 1, replicationFactor: 1 })
      await weir.admin.setUser(user, `${user}: password`)
      await weir.admin.addAcls([
        { principal: `User:${user}`, operation: 'READ', resourceType: 'TOPIC', resourceName: `own-${index}` }
      ])
    }
    await weir.close()
    for (const [index, user] of users.entries()) {
      const password = `${user}: password`
      // The certificate library requires a literal quote to be escaped with a backslash.
      const certified = readClientFile(await secureClient(dirname(ca), user.replaceAll('"', '\\"'), cluster, 1))
      for (const options of [certified, { bootstrap: cluster.bootstrap, tls: { ca }, user, password }]) {
        await using own = await connect(options)
        expect(
          (await own.admin.listTopics()).map(({ name }) => name),
          user
        ).to.deep.equal([`own-${index}`])
      }
      const admin = new Kafka({
        brokers: cluster.kafkaBootstrap,
        logLevel: logLevel.NOTHING,
        retry: { retries: 0 },
        ssl: { ca: readFileSync(ca) },
        sasl: { mechanism: 'scram-sha-256', username: user, password }
      }).admin()
      const listed = await admin.listTopics().catch(String)
      await admin.disconnect()
      expect(listed, user).to.deep.equal([`own-${index}`])
    }
  })

  it('serves no request after a SCRAM exchange that is abandoned at any step', async () => {
    const ca = readFileSync(readClientFile(cluster.clientFile!).tls!.ca!)
    const messages = ['n,,n=alice,r=nonce', 'c=biws,r=nonce'].map((text) => ({ authBytes: Buffer.from(text) }))
    for (let steps = 0; steps <= messages.length; steps++) {
      for (const hangsUp of [true, false]) {
        const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!, { ca })
        expect(await client.send(saslHandshake, 1, { mechanism: 'SCRAM-SHA-256' })).to.include({ errorCode: 0 })
        for (const message of messages.slice(0, steps)) await client.send(saslAuthenticate, 2, message)
        if (hangsUp) client.close()
        else {
          const response = client.send(metadata, 1, { topics: [] }).catch(noop)
          expect(await Promise.race([response, client.closed]), `after ${steps} messages`).to.equal(undefined)
        }
      }
    }
  })

  it('rejects inter-node requests from a client', async () => {
    const { ca, cert } = readClientFile(cluster.clientFile!).tls!
    const certificates = new Certificates({ ca: ca!, cert: cert!, key: cert!, crl: '' })
    const peer = grpcNetwork({ tls: { dial: certificates } }).dial(cluster.bootstrap[0]!)
    await expectRejected(
      peer.call(methods.replica.knownEpoch, { topicId: '', partition: 0 }, 2_000),
      'CLUSTER_AUTHORIZATION_FAILED'
    )
    peer.close()
  })

  // This test leaves the cluster without a controller, so it must run last.
  it('returns a retriable error while a starting broker has not loaded the users and ACLs', async () => {
    const ca = readClientFile(cluster.clientFile!).tls!.ca!
    const cert = readClientFile(await secureClient(dirname(ca), 'bob', cluster, 1)).tls!.cert!
    const broker = cluster.brokers[0]!
    for (const node of [...cluster.controllers, broker]) {
      node.expectExit()
      node.kill('SIGKILL')
      await node.exited
    }
    await broker.start()
    for (const own of [cert, '']) {
      const peer = grpcNetwork({
        tls: {
          dial: new Certificates({ ca, cert: own, key: own, crl: '' }),
          authorization: () => `Basic ${btoa('alice:second-Secret')}`
        }
      }).dial(broker.grpc)
      const call = () => peer.call(methods.transactions.initProducerId, { transactionalId: '', timeoutMs: 0 }, 2_000)
      await until(
        () => call().then(String, (error) => (error instanceof NetworkError ? error.message : undefined)),
        30_000
      )
      await expectRejected(call(), 'LEADER_NOT_AVAILABLE').finally(() => {
        peer.close()
      })
    }
    cluster.killAll()
  })

  async function expectRejected(call: Promise<unknown>, name = 'REQUEST_TIMED_OUT'): Promise<void> {
    const error: unknown = await call.then(
      () => undefined,
      (reason: unknown) => reason
    )
    expect(error).to.have.property('name', name)
  }
})

describe('a plaintext cluster', () => {
  const newDir = scratch('to-tls')

  it('enables TLS through rolling restarts without losing a record', async () => {
    // Each node reads this object when it starts, so changes apply at its next restart.
    const settings: Record<string, string> = { 'cluster.id': 'c1' }
    const cluster = await startCluster({
      controllers: 1,
      brokers: 2,
      brokerConfig: settings,
      controllerConfig: settings,
      topics: [{ name: TOPIC, partitions: 1, replicationFactor: 2 }]
    })
    const nodes = [...cluster.controllers, ...cluster.brokers]
    const dir = newDir()
    const secured = await secureNodes(
      dir,
      'c1',
      nodes.map(({ id, kind }) => ({ kind, id, hosts: ['127.0.0.1'] })),
      1
    )
    const file = readClientFile(await secureClient(dir, 'admin', cluster, 1))
    const plain = await connect({ bootstrap: cluster.bootstrap })

    /**
     * Restarts the nodes one at a time with the given `tls.mode` while `weir` produces. Returns the acknowledged
     * values.
     */
    async function roll(weir: Weir, mode: string): Promise<string[]> {
      const acknowledged: string[] = []
      const done = new AbortController()
      const writing = (async () => {
        const producer = weir.producer({ lingerMs: 0 })
        for (let index = 0; !done.signal.aborted; index++) {
          await producer.send({ topic: TOPIC, value: `${mode} ${index}` })
          acknowledged.push(`${mode} ${index}`)
        }
      })()
      for (const node of nodes) {
        await node.stop()
        const { 'super.users': superUsers, ...own } = secured.get(`${node.kind}-${node.id}`)!
        Object.assign(settings, own, { 'tls.mode': mode }, mode === 'required' ? { 'super.users': superUsers } : {})
        await node.start()
        while (!cluster.brokers.every(({ isActive }) => isActive)) {
          await new Promise((resolve) => {
            setTimeout(resolve, 5)
          })
        }
      }
      done.abort()
      await writing
      return acknowledged
    }

    const acknowledged = [...(await roll(plain, 'accepted')), ...(await roll(plain, 'used'))]
    await plain.close()
    // All clients must switch to TLS before plaintext connections are rejected.
    const secure = await connect(file)
    acknowledged.push(...(await roll(secure, 'required')))
    expect(await valuesOf(secure)).to.deep.equal(acknowledged)
    for (const { address } of nodes) {
      const peer = grpcNetwork().dial(address)
      const rejection = await peer.call(methods.admin.describeCluster, {}, 2_000).catch((error: unknown) => error)
      peer.close()
      expect(rejection, `a plaintext call to ${address}`).to.be.instanceOf(NetworkError)
    }
    console.log(`    ${acknowledged.length} records acknowledged during ${3 * nodes.length} restarts, 0 lost`)
    await secure.close()
    await cluster.close()
  })
})
