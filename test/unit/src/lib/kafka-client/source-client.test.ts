// Tests the client of a mirror's source against a scripted cluster, on virtual time.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { ErrorCode, type WeirError } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { FrameSocket } from '../../../../../src/lib/kafka-client/frame-socket.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { deleteRecords, fetch, listOffsets } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { tunnel } from '../../../../../src/lib/kafka/messages/tunnel-messages.ts'
import type { MirrorSource } from '../../../../../src/lib/metadata/mirror.ts'
import type { OutgoingHandlers } from '../../../../../src/lib/ports.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../../support/failures.ts'
import { FakeKafka, PLAIN_SOURCE } from '../../../../support/fake-kafka.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { tokenEndpoint } from '../../../../support/token-endpoint.ts'

const LIST = { replicaId: -1, topics: [] }
const NO_BYTES = new Uint8Array(0)

function fixture(settings: Partial<MirrorSource> = {}) {
  const time = new FakeTime()
  const ports = { clock: time, timers: time, random: seededRandom(1) }
  const kafka = new FakeKafka()
  kafka.brokerIds = [1, 2]
  kafka.on(listOffsets, () => ({ topics: [] }))
  kafka.on(saslHandshake, () => ({ errorCode: 0, mechanisms: [] }))
  kafka.on(saslAuthenticate, () => ({ errorCode: 0, authBytes: NO_BYTES, sessionLifetimeMs: 10_000 }))
  const source = kafka.open(ports, {
    source: { ...PLAIN_SOURCE, addresses: [kafka.addressOf(1)], username: 'a,b', ...settings },
    secrets: { password: 'hunter2', token: '', key: '' }
  })
  const logins = () => kafka.requestsOf(saslAuthenticate).map(({ authBytes }) => Buffer.from(authBytes).toString())
  return { time, ports, kafka, source, logins }
}

async function errorOf(call: Promise<unknown>): Promise<string> {
  const { name, message } = (await failureOf(call)) as WeirError
  return `${name}: ${message}`
}

describe('source client', () => {
  it('sends a tunneled call only to a broker that has said that it serves them', async () => {
    const { kafka, source } = fixture()
    const brokers = kafka.brokerIds.map((nodeId) => ({ nodeId, host: `kafka${nodeId}`, port: 9092 }))
    const call = (brokerId: number) => source.call(brokerId, methods.admin.describeAcls, { filter: null })
    let message: Uint8Array = NO_BYTES
    // This also advertises the key, which proves nothing.
    kafka.on(tunnel, () => ({ errorCode: 0, errorMessage: null, errorHint: null, message }))
    expect(await source.isWeir()).to.equal(false)
    expect(await errorOf(call(1))).to.match(/^UNSUPPORTED_VERSION: .* not Weir 0.5/)
    const upgraded = { clusterId: kafka.clusterId, brokers, topics: [] }
    kafka.on(metadata, (_request, { brokerId }) => ({ ...upgraded, hasTunnel: brokerId === 1 }))
    expect(await errorOf(call(2))).to.match(/^UNSUPPORTED_VERSION/)
    expect(kafka.requestsOf(tunnel)).to.deep.equal([])
    expect(await source.isWeir()).to.equal(true)
    expect(await call(1)).to.deep.equal({ acls: [] })
    message = Uint8Array.of(0x0a, 0x7f)
    expect(await errorOf(call(1))).to.match(/^NETWORK_EXCEPTION: the source sent a malformed response/)
  })

  it('uses the highest common version, and reads a frame that arrives byte by byte', async () => {
    const { kafka, source } = fixture()
    kafka.topics.set('orders', { topicId: 'a'.repeat(32), leaders: [2] })
    kafka.limit(metadata, 7)
    kafka.transmit = (frame) => Array.from(frame, (byte) => Uint8Array.of(byte))
    expect((await source.metadata()).topics.get('orders')).to.include({ topicId: '', errorCode: 0 })
    const connection = await source.broker(2)
    const limits = [{}, { maxVersion: 5 }, { minVersion: 8 }]
    expect(limits.map((limit) => connection.versionOf(metadata, limit))).to.deep.equal([7, 5, -1])
  })

  it('never changes the source, not even by naming a topic', async () => {
    const { kafka, source } = fixture()
    await source.metadata(['missing'])
    expect(kafka.requestsOf(metadata).map((request) => request.allowAutoTopicCreation)).to.deep.equal([false, false])
    expect(await errorOf(source.send(1, deleteRecords, { topics: [], timeoutMs: 1 }))).to.include('must not change')
    kafka.limit(metadata, 3)
    kafka.disconnect()
    expect(await errorOf(source.metadata(['missing']))).to.match(/^UNSUPPORTED_VERSION/)
  })

  it('names the offsets topic to an old broker only once it exists, because that would create it', async () => {
    const { kafka, source } = fixture()
    kafka.limit(metadata, 7)
    for (const created of ['orders', '__consumer_offsets', 'payments']) {
      kafka.topics.set(created, { leaders: [1] })
      expect((await source.metadata(['__consumer_offsets'])).topics.size).to.equal(created === 'orders' ? 0 : 1)
    }
    expect(kafka.requestsOf(metadata).map(({ topics }) => topics?.length ?? 'all')).to.deep.equal([0, 'all', 'all', 1])
  })

  it('checks the cluster id on every new connection', async () => {
    const { kafka, source } = fixture()
    await source.metadata()
    kafka.clusterId = 'other'
    expect(await errorOf(source.connect(kafka.addressOf(2)))).to.match(/^INCONSISTENT_CLUSTER_ID.*other/)
  })

  it('replaces a shared connection, also through an advertised broker, but not a dedicated one', async () => {
    const { kafka, source } = fixture()
    await source.metadata()
    const dedicated = await source.connect(kafka.addressOf(1))
    kafka.down.add(1)
    expect((await source.metadata()).brokers.size).to.equal(2)
    expect(await errorOf(dedicated.send(listOffsets, LIST))).to.match(/^NETWORK_EXCEPTION: source broker kafka1:9092/)
    kafka.down.clear()
    expect(await errorOf(dedicated.send(listOffsets, LIST))).to.match(/^NETWORK_EXCEPTION/)
    expect(await errorOf(source.broker(3))).to.match(/^BROKER_NOT_AVAILABLE/)
  })

  it('does not stay with one broker, and does not wait for one that hangs', async () => {
    const { kafka, source, time } = fixture()
    await source.metadata()
    await time.advance(10_000)
    expect((await source.broker('any')).address).to.equal(kafka.addressOf(2))
    kafka.disconnect()
    await time.settle()
    let responses = 0
    kafka.transmit = (frame) => (responses++ === 0 ? [] : [frame])
    const chosen = source.broker('any')
    await time.advance(1_000)
    expect((await time.result(chosen, 0)).address).to.equal(kafka.addressOf(2))
  })

  it('does not take the empty metadata of a starting broker for an empty cluster', async () => {
    const { kafka, source } = fixture()
    kafka.on(metadata, () => ({ clusterId: kafka.clusterId, brokers: [], topics: [] }))
    expect(await errorOf(source.metadata())).to.match(/^BROKER_NOT_AVAILABLE/)
  })

  it('delays the next request by the throttle time, unless it is closed', async () => {
    const { kafka, source, time } = fixture()
    kafka.on(listOffsets, () => ({ throttleTimeMs: 500, topics: [] }))
    const failure = errorOf(Promise.all([1, 2, 3].map(() => source.send(1, listOffsets, LIST))))
    await time.advance(499)
    expect(kafka.requestsOf(listOffsets)).to.have.length(1)
    await time.advance(1)
    expect(kafka.requestsOf(listOffsets)).to.have.length(2)
    source.close()
    expect(await failure).to.include('closed')
    expect([time.pending, kafka.connectionCount]).to.deep.equal([0, 0])
  })

  it('does not let a throttled fetch delay other requests', async () => {
    const { kafka, source, time } = fixture()
    kafka.on(fetch, () => ({ throttleTimeMs: 10_000, responses: [] }))
    await source.send(1, fetch, { maxWaitMs: 0, minBytes: 0, topics: [] })
    await time.result(source.send(1, listOffsets, LIST), 0)
  })

  it('extends the timeout while a response keeps arriving, but not forever', async () => {
    const { kafka, ports, time } = fixture()
    let peer!: OutgoingHandlers
    const connect = (_: string, handlers: OutgoingHandlers) => {
      peer = handlers
      return { write: noop, destroy: noop }
    }
    const socket = new FrameSocket({ ...ports, tcp: { ...kafka.tcp, connect } }, 'kafka1:9092', undefined, noop)
    peer.open()
    const failure = errorOf(socket.exchange([], { name: 'Fetch', bytesMax: 100, timeoutMs: 10 }))
    peer.data(Uint8Array.of(0, 0, 0, 100))
    for (let count = 0; count < 30; count++) {
      peer.data(Uint8Array.of(0))
      await time.advance(10)
    }
    expect(await failure).to.match(/^REQUEST_TIMED_OUT.*after 200 ms/)
  })

  for (const [bytes, reason] of [
    ['1503030002', 'requires TLS'],
    ['485454502f', 'limit 65536'],
    ['0000000400000009', 'correlation id'],
    ['0000000a0000000100007fffffff', 'malformed ApiVersions'],
    ['000000040000000100', 'not requested']
  ] as const) {
    it(`rejects a bad frame: ${reason}`, async () => {
      const { kafka, source } = fixture()
      kafka.transmit = () => [Buffer.from(bytes, 'hex')]
      expect(await errorOf(source.metadata())).to.include(reason)
      expect(kafka.connectionCount).to.equal(0)
    })
  }
})

describe('source client: SASL', () => {
  it('re-authenticates before the session expires, and never quotes a rejection', async () => {
    const { kafka, logins, source, time } = fixture({ mechanism: 'PLAIN' })
    const connection = await source.connect(kafka.addressOf(1))
    for (const delayMs of [7_000, 2_000]) {
      await time.advance(delayMs)
      await connection.send(listOffsets, LIST)
    }
    expect(logins()).to.deep.equal(['\0a,b\0hunter2', '\0a,b\0hunter2'])
    const errorCode = ErrorCode.SASL_AUTHENTICATION_FAILED
    kafka.on(saslAuthenticate, () => ({ errorCode, errorMessage: 'hunter2 is wrong', authBytes: NO_BYTES }))
    await time.advance(9_000)
    expect(await errorOf(connection.send(listOffsets, LIST)))
      .to.match(/^SASL_AUTHENTICATION_FAILED/)
      .and.not.include('hunter2')
  })

  for (const [challenge, reason] of [
    ['r=other,s=c2FsdA==,i=4096', 'invalid challenge'],
    ['r=$1x,s=c2FsdA==,i=1', 'for 1 iterations'],
    ['r=$1x,s=c2FsdA==,i=999999999', 'for 999999999 iterations'],
    ['r=$1x,s=c2FsdA==,i=4096', 'did not prove']
  ] as const) {
    it(`does not trust a SCRAM server: ${reason}`, async () => {
      const { kafka, logins, source } = fixture({ mechanism: 'SCRAM-SHA-256' })
      kafka.on(saslAuthenticate, () => {
        const [first = '', final] = logins()
        const text = final === undefined ? first.replace(/^n,,n=a=2Cb,r=(.*)/, challenge) : 'v=AAAA'
        return { errorCode: 0, authBytes: Buffer.from(text) }
      })
      expect(await errorOf(source.metadata())).to.include(reason)
    })
  }

  it('shares a token among connections, and replaces it before it expires', async () => {
    let issued = 0
    await using endpoint = await tokenEndpoint(() => [200, `{"access_token":"t${++issued}","expires_in":10}`])
    const { logins, source, time } = fixture({ mechanism: 'OAUTHBEARER', tokenEndpoint: endpoint.url, scope: 'x y' })
    await source.broker(2)
    await time.advance(8_000)
    await source.send(2, listOffsets, LIST)
    expect(logins().map((login) => /Bearer (\w+)/.exec(login)?.[1])).to.deep.equal(['t1', 't1', 't2'])
    expect(endpoint.requests[0]).to.equal('a,b:hunter2 grant_type=client_credentials&scope=x+y')
  })

  for (const [status, body, reason] of [
    [307, 'hunter2', 'HTTP status 307'],
    [200, 'hunter2', 'no access_token'],
    [200, 'hunter2'.repeat(50_000), 'larger than']
  ] as const) {
    it(`reports a faulty token endpoint without quoting it: ${reason}`, async () => {
      await using endpoint = await tokenEndpoint(() => [status, body])
      const { source } = fixture({ mechanism: 'OAUTHBEARER', tokenEndpoint: endpoint.url })
      expect(await errorOf(source.metadata()))
        .to.include(reason)
        .and.not.include('hunter2')
      expect(endpoint.requests).to.have.length(1)
    })
  }
})
