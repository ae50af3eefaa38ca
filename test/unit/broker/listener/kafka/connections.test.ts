// Tests the Kafka listener's connection handling without a broker: response order, pipelining, backpressure, timeouts
// and limits.

import { expect } from 'chai'

import { Quotas } from '../../../../../src/lib/access/quotas.ts'
import {
  CloseConnection,
  Dispatch,
  handler,
  NO_RESPONSE,
  type ApiHandler
} from '../../../../../broker/listener/kafka/dispatch.ts'
import {
  KafkaListener,
  type KafkaLimits,
  type KafkaListenerOptions
} from '../../../../../broker/listener/kafka/connections.ts'
import { deferred, type Deferred } from '../../../../../src/lib/base/async.ts'
import { ANONYMOUS, userPrincipal, type Principal } from '../../../../../src/lib/base/principal.ts'
import { MemoryBudget } from '../../../../../src/lib/base/memory/memory-budget.ts'
import { readResponse, writeRequest, type Api } from '../../../../../src/lib/kafka/api.ts'
import { apiVersions, metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { initProducerId, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import type { Sent, Shape } from '../../../../../src/lib/kafka/schema.ts'
import type { Connection, ConnectionHandlers, Tcp } from '../../../../../src/lib/ports.ts'
import { quotaKey } from '../../../../../src/lib/metadata/quota.ts'
import { failOnInternalError, FakeLogger, noMetrics } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const LIMITS: KafkaLimits = {
  requestBytes: 10_000,
  saslBytes: 1_000,
  receiveBufferBytes: 4_096,
  connections: 3,
  connectionsPerAddress: 2,
  idleMs: 60_000
}

/** A fake client connection that needs no socket. */
class FakeConnection implements Connection {
  readonly principal: Principal
  readonly peer: string
  readonly dialled = '127.0.0.1'
  readonly #handlers: ConnectionHandlers
  readonly written: Uint8Array[] = []
  /** True while the listener is reading from the connection. */
  reads = true
  /** True while the client is reading its responses. */
  takes = true
  state: 'open' | 'ended' | 'cut' = 'open'
  readonly receiveBufferSizes: number[] = []

  constructor(accept: (connection: Connection) => ConnectionHandlers, peer: string) {
    this.peer = peer
    this.principal = userPrincipal(ANONYMOUS.name, peer)
    this.#handlers = accept(this)
  }

  write(parts: readonly Uint8Array[]): boolean {
    this.written.push(Buffer.concat(parts))
    return this.takes
  }
  setReceiveBufferSize(bytes: number): boolean {
    this.receiveBufferSizes.push(bytes)
    return true
  }
  pause(): void {
    this.reads = false
  }
  resume(): void {
    this.reads = true
  }
  end(): void {
    this.state = 'ended'
  }
  destroy(): void {
    this.state = 'cut'
  }

  drain(): void {
    this.takes = true
    this.#handlers.drain()
  }
  disconnect(): void {
    this.#handlers.close()
  }
  bytes(bytes: Uint8Array): void {
    this.#handlers.data(bytes)
  }
  send<Req extends Shape>(api: Api<Req>, correlationId: number, request: Sent<Req>): void {
    this.bytes(Buffer.concat(writeRequest(api, { version: api.last, correlationId, clientId: null }, request)))
  }
  /** The correlation ids of the responses received so far. */
  get responses(): number[] {
    return this.written.map((frame) => Buffer.from(frame).readInt32BE(4))
  }
}

interface ListenerFixture {
  readonly time: FakeTime
  readonly logger: FakeLogger
  readonly server: KafkaListener
  /** One entry per request in progress, in the order in which the requests started. */
  readonly held: Deferred<void>[]
  readonly connect: (peer?: string) => FakeConnection
}

async function createFixture(
  limits: Partial<KafkaLimits> = {},
  quotaValues: ReadonlyMap<string, ReadonlyMap<string, string>> = new Map(),
  config?: KafkaListenerOptions
): Promise<ListenerFixture> {
  const time = new FakeTime()
  const logger = new FakeLogger()
  const held: Deferred<void>[] = []
  const hold = async <T>(response: T): Promise<T> => {
    const until = deferred<void>()
    held.push(until)
    await until.promise
    return response
  }
  const handlers: readonly ApiHandler[] = [
    handler(produce, ({ acks, topicData }, { client }) => {
      const batches = topicData[0]?.partitionData.length ?? 0
      client.countBatches(batches)
      const response = acks === 0 ? NO_RESPONSE : acks === 7 ? new CloseConnection('acks was 7') : { responses: [] }
      return hold(response).finally(() => {
        client.countBatches(-batches)
      })
    }),
    handler(metadata, () => hold({ brokers: [], topics: [] })),
    handler(initProducerId, () => ({ errorCode: 0, producerEpoch: 0 }))
  ]
  let accept: ((connection: Connection) => ConnectionHandlers) | undefined
  const tcp: Pick<Tcp, 'listen'> = {
    listen: (address, given) => {
      accept = given
      return Promise.resolve({ address, close: () => Promise.resolve() })
    }
  }
  const quotas = new Quotas(time, () => quotaValues)
  const onInternalError = failOnInternalError
  const server = new KafkaListener({
    onInternalError,
    tcp,
    clock: time,
    timers: time,
    logger,
    metrics: noMetrics,
    limits: { ...LIMITS, ...limits },
    dispatch: new Dispatch(handlers, { onInternalError, clock: time, timers: time, quotas }),
    quotas,
    memory: new MemoryBudget({ clock: time, timers: time }, 32 * 2 ** 20, () => {}),
    isRevoked: () => false
  })
  await server.listen('127.0.0.1:9092', config)
  server.serve()
  return { time, logger, server, held, connect: (peer = '10.0.0.1') => new FakeConnection(accept!, peer) }
}

const PRODUCE = { transactionalId: null, acks: -1, timeoutMs: 1000, topicData: [] }
const ALL = { topics: null }

describe('Kafka connections', () => {
  it('responds in request order without delaying other connections', async () => {
    const { time, held, connect } = await createFixture()
    const slow = connect()
    const other = connect()
    slow.send(metadata, 1, ALL)
    slow.send(initProducerId, 2, { transactionalId: null, transactionTimeoutMs: 0 })
    other.send(initProducerId, 3, { transactionalId: null, transactionTimeoutMs: 0 })
    await time.settle()
    expect([slow.responses, other.responses, slow.reads]).to.deep.equal([[], [3], false])
    held[0]!.resolve()
    await time.settle()
    expect([slow.responses, slow.reads]).to.deep.equal([[1, 2], true])
  })

  it('holds the memory of a request until it completes, even if its client has gone', async () => {
    const { time, held, connect, server } = await createFixture({ requestBytes: 1e7 })
    const topicData = [{ name: 'topic', partitionData: [{ index: 0, records: [new Uint8Array(8e6)] }] }]
    const frame = Buffer.concat(
      writeRequest(produce, { version: 9, correlationId: 1, clientId: null }, { ...PRODUCE, topicData })
    )
    const first = connect()
    const second = connect()
    for (const client of [first, second]) client.bytes(frame.subarray(0, 1e5))
    first.bytes(frame.subarray(1e5))
    first.disconnect()
    await time.advance(20_000)
    expect([held.length, first.state, second.reads]).to.deep.equal([1, 'open', false])
    held[0]!.resolve()
    await time.advance(1)
    expect(second.reads).to.equal(true)
    second.disconnect()
    expect(server.deps.memory.usedBytes).to.equal(0)
  })

  it('confines unauthenticated clients to their own part of the memory budget', async () => {
    const { connect, server } = await createFixture({ requestBytes: 1e6, saslBytes: 1e6 }, undefined, {
      name: '',
      requiresSasl: true
    })
    const clients = [connect(), connect()]
    for (const client of clients) {
      const start = Buffer.alloc(1e5)
      start.writeInt32BE(6e5)
      client.bytes(start)
    }
    expect([...clients.map(({ reads }) => reads), server.deps.memory.pools.requests.usedBytes]).to.deep.equal([
      true,
      false,
      0
    ])
  })

  it('decodes a large request over several event loop iterations, and lets no Produce overtake it', async () => {
    const { time, held, connect } = await createFixture({ requestBytes: 1_000_000 })
    const client = connect()
    const partitionData = Array.from({ length: 20_000 }, (_, index) => ({ index }))
    client.send(produce, 1, { ...PRODUCE, topicData: [{ name: 'topic', partitionData }] })
    client.send(produce, 2, PRODUCE)
    expect(held).to.have.length(0)
    await time.advance(1)
    expect(held).to.have.length(1)
    held[0]!.resolve()
    await time.advance(1)
    expect([held.length, client.responses]).to.deep.equal([2, [1]])
  })

  it('processes acks=0 requests that are queued after a large request when the client disconnects', async () => {
    const { time, held, connect } = await createFixture({ requestBytes: 1_000_000, connections: 1 })
    const client = connect()
    const partitionData = Array.from({ length: 20_000 }, (_, index) => ({ index }))
    const large = { ...PRODUCE, topicData: [{ name: 'topic', partitionData }] }
    for (const [id, request] of [large, PRODUCE, large, PRODUCE].entries()) {
      client.send(produce, id, { ...request, acks: 0 })
    }
    client.disconnect()
    for (let round = 0; round < 4; round++) {
      await time.advance(1)
      for (const one of held) one.resolve()
    }
    expect([held.length, connect().state]).to.deep.equal([4, 'open'])
  })

  it('processes acks=0 requests that are queued after another API when the client disconnects', async () => {
    const { time, held, connect } = await createFixture({ connections: 1 })
    const client = connect()
    client.send(metadata, 1, ALL)
    client.send(produce, 2, { ...PRODUCE, acks: 0 })
    client.takes = false
    client.disconnect()
    held[0]!.resolve()
    await time.settle()
    expect([held.length, connect().state]).to.deep.equal([2, 'open'])
  })

  it('processes acks=0 requests from a client that disconnects without reading its responses', async () => {
    const { time, held, connect } = await createFixture({ connections: 1 })
    const client = connect()
    client.send(produce, 1, PRODUCE)
    client.send(produce, 2, PRODUCE)
    client.takes = false
    held[0]!.resolve()
    await time.settle()
    client.send(produce, 3, { ...PRODUCE, acks: 0 })
    client.disconnect()
    held[1]!.resolve()
    await time.settle()
    expect([held.length, connect().state]).to.deep.equal([3, 'open'])
  })

  it('pipelines only Produce requests', async () => {
    const { time, held, connect } = await createFixture()
    const client = connect()
    for (let id = 1; id <= 7; id++) client.send(produce, id, { ...PRODUCE, acks: id === 2 ? 0 : -1 })
    client.send(metadata, 8, ALL)
    await time.settle()
    expect([held.length, client.reads]).to.deep.equal([7, false])
    held[1]!.resolve()
    held[2]!.resolve()
    await time.settle()
    expect([held.length, client.responses]).to.deep.equal([7, []])
    held[0]!.resolve()
    await time.settle()
    // The second request expects no response.
    expect([held.length, client.responses]).to.deep.equal([7, [1, 3]])
    for (const one of held.splice(3)) one.resolve()
    await time.settle()
    expect(client.responses).to.deep.equal([1, 3, 4, 5, 6, 7])
    held.at(-1)!.resolve()
    await time.settle()
    expect([client.responses.at(-1), client.reads]).to.deep.equal([8, true])
  })

  for (const [receiveBufferBytes, sizes] of [
    [4_096, [4_096]],
    [-1, []]
  ] as const) {
    it(`stops reading at 128 batches in progress (socket.receive.buffer.bytes=${receiveBufferBytes})`, async () => {
      const { time, held, connect } = await createFixture({ receiveBufferBytes })
      const client = connect()
      const partitionData = Array.from({ length: 64 }, (_unset, index) => ({ index, records: new Uint8Array(1) }))
      const send = async (id: number) => {
        client.send(produce, id, { ...PRODUCE, topicData: [{ name: 't', partitionData }] })
        await time.settle()
      }
      await send(1)
      expect([held.length, client.reads, client.receiveBufferSizes]).to.deep.equal([1, true, []])
      await send(2)
      await send(3)
      expect([held.length, client.reads]).to.deep.equal([2, false])
      held[0]!.resolve()
      await time.settle()
      expect([held.length, client.reads]).to.deep.equal([3, false])
      held[1]!.resolve()
      await time.settle()
      expect([client.responses, client.reads, client.receiveBufferSizes]).to.deep.equal([[1, 2], true, sizes])
    })
  }

  it('pipelines 64 small Produce requests per connection, but only 5 large ones', async () => {
    const { time, held, connect } = await createFixture({ requestBytes: 2_000_000 })
    const small = connect()
    const large = connect()
    for (let id = 1; id <= 70; id++) small.send(produce, id, PRODUCE)
    await time.settle()
    expect([held.length, small.reads]).to.deep.equal([64, false])
    held[0]!.resolve()
    await time.settle()
    expect(held.length).to.equal(65)
    for (const one of held.splice(0)) one.resolve()
    await time.settle()
    for (const one of held.splice(0)) one.resolve()
    await time.settle()
    expect([small.responses.length, small.reads]).to.deep.equal([70, true])

    const records = new Uint8Array(300_000)
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
    for (let id = 1; id <= 7; id++) large.send(produce, id, { ...PRODUCE, topicData })
    await time.settle()
    expect([held.length, large.reads]).to.deep.equal([5, false])
    held[0]!.resolve()
    await time.settle()
    expect([held.length, large.responses]).to.deep.equal([6, [1]])
  })

  it('closes a connection only after responding to the earlier requests', async () => {
    const { time, logger, held, connect } = await createFixture()
    const client = connect()
    for (const [id, acks] of [
      [1, -1],
      [2, 7],
      [3, -1]
    ] as const)
      client.send(produce, id, { ...PRODUCE, acks })
    await time.settle()
    held[1]!.resolve()
    await time.settle()
    expect(client.state).to.equal('open')
    held[0]!.resolve()
    held[2]!.resolve()
    await time.settle()
    expect([client.state, client.responses]).to.deep.equal(['ended', [1]])
    expect(logger.lines[0]?.fields).to.deep.include({ reason: 'acks was 7', peer: '10.0.0.1' })
  })

  it('keeps reading after a half-close, until the client closes or the linger time expires', async () => {
    const { time, held, connect } = await createFixture()
    const client = connect()
    client.send(produce, 1, { ...PRODUCE, acks: 7 })
    client.send(metadata, 2, ALL)
    expect(client.reads).to.equal(false)
    held[0]!.resolve()
    await time.settle()
    expect([client.state, client.reads]).to.deep.equal(['ended', true])
    await time.advance(9_000)
    expect(client.state).to.equal('ended')
    await time.advance(3_000)
    expect([client.state, held.length]).to.deep.equal(['cut', 1])
  })

  it('stops reading from a client that does not read its responses', async () => {
    const { time, connect } = await createFixture()
    const client = connect()
    client.takes = false
    for (const id of [1, 2, 3]) client.send(initProducerId, id, { transactionalId: null, transactionTimeoutMs: 0 })
    await time.settle()
    expect([client.responses, client.reads]).to.deep.equal([[1], false])
    client.drain()
    await time.settle()
    expect([client.responses, client.reads]).to.deep.equal([[1, 2, 3], true])
  })

  it('responds to an unknown ApiVersions version in the version 0 format', async () => {
    const { time, connect } = await createFixture()
    const client = connect()
    // API key 18, version 9, correlation id 5, no client id, and a body in an unknown future format.
    client.bytes(Uint8Array.of(0, 0, 0, 13, 0, 18, 0, 9, 0, 0, 0, 5, 0xff, 0xff, 1, 2, 3))
    await time.settle()
    const { correlationId, response } = readResponse(apiVersions, 0, client.written[0]!.subarray(4))
    expect([correlationId, response.errorCode, response.apiKeys]).to.deep.equal([
      5,
      35,
      [{ apiKey: 18, minVersion: 0, maxVersion: 4 }]
    ])
  })

  it('advertises the supported versions, and Produce from version 0', async () => {
    const { time, connect } = await createFixture()
    const client = connect()
    client.send(apiVersions, 1, { clientSoftwareName: 'x', clientSoftwareVersion: '1' })
    await time.settle()
    const { response } = readResponse(apiVersions, 4, client.written[0]!.subarray(4))
    expect(response.apiKeys).to.deep.equal([
      { apiKey: 0, minVersion: 0, maxVersion: 13 },
      { apiKey: 3, minVersion: 0, maxVersion: 13 },
      { apiKey: 18, minVersion: 0, maxVersion: 4 },
      { apiKey: 22, minVersion: 0, maxVersion: 5 }
    ])
  })

  describe('closes the connection and logs one line', () => {
    const others: readonly (readonly [string, string, string])[] = [
      ['HTTP', 'GET / HTTP/1.1\r\n\r\n', 'HTTP'],
      ['gRPC', 'PRI * HTTP/2.0\r\n\r\n', 'HTTP/2 (gRPC uses a separate port)'],
      ['TLS', '\x16\x03\x01\x02\x00\x01\x00', 'TLS']
    ]
    for (const [name, bytes, speaks] of others) {
      it(`when the client speaks ${name}`, async () => {
        const { logger, connect } = await createFixture()
        const client = connect()
        client.bytes(Buffer.from(bytes, 'latin1'))
        expect(client.state).to.equal('cut')
        expect(logger.lines).to.have.length(1)
        expect(logger.lines[0]!.fields['speaks']).to.equal(speaks)
      })
    }

    for (const length of [-1, 0, 1, 10_001, 2 ** 31 - 1]) {
      it(`for a request of ${length} bytes`, async () => {
        const { logger, connect } = await createFixture()
        const client = connect()
        const bytes = Buffer.alloc(8)
        bytes.writeInt32BE(length)
        client.bytes(bytes)
        expect([client.state, logger.lines[0]?.fields['length']]).to.deep.equal(['cut', length])
      })
    }

    it('after a request for an unknown API', async () => {
      const { time, logger, connect } = await createFixture()
      const client = connect()
      client.bytes(Uint8Array.of(0, 0, 0, 10, 3, 0xe7, 0, 9, 0, 0, 0, 5, 0xff, 0xff))
      await time.settle()
      expect(client.state).to.equal('ended')
      expect(logger.lines[0]!.fields['reason']).to.equal(
        'request for API key 999 v9 from client null: unsupported API key'
      )
    })

    it('when a request arrives too slowly', async () => {
      const { time, connect } = await createFixture()
      const slow = connect()
      slow.send(initProducerId, 1, { transactionalId: null, transactionTimeoutMs: 0 })
      slow.bytes(Uint8Array.of(0, 0, 0x20, 0))
      for (let second = 0; second < 29; second++) {
        slow.bytes(Uint8Array.of(0))
        await time.advance(1_000)
      }
      expect(slow.state).to.equal('open')
      await time.advance(3_000)
      expect(slow.state).to.equal('cut')
    })

    it('when a client does not authenticate in time', async () => {
      const { time, logger, connect } = await createFixture({}, new Map(), { name: '', requiresSasl: true })
      const peer = connect()
      const silent = connect()
      peer.send(apiVersions, 1, {})
      await time.advance(9_000)
      expect([peer.state, silent.state]).to.deep.equal(['open', 'open'])
      await time.advance(2_000)
      expect(silent.state).to.equal('cut')
      expect([peer.state, logger.lines.at(-1)?.fields['reason']]).to.deep.equal(['cut', 'authentication timed out'])
    })

    it('but not while a request waits for the previous one', async () => {
      const { time, held, connect } = await createFixture()
      const client = connect()
      client.send(metadata, 1, ALL)
      client.bytes(Uint8Array.of(0, 0, 0x20, 0, 0))
      await time.advance(40_000)
      held[0]!.resolve()
      await time.advance(20_000)
      expect(client.state).to.equal('open')
    })

    it('when a client is idle', async () => {
      const { time, held, connect } = await createFixture()
      const silent = connect()
      const idle = connect()
      const waiting = connect('10.0.0.2')
      idle.send(initProducerId, 1, { transactionalId: null, transactionTimeoutMs: 0 })
      waiting.send(metadata, 1, ALL)
      await time.advance(59_000)
      expect([silent.state, idle.state]).to.deep.equal(['open', 'open'])
      await time.advance(3_000)
      // A connection with a request in progress is not idle.
      expect([silent.state, idle.state, waiting.state, held.length]).to.deep.equal(['cut', 'cut', 'open', 1])
    })

    it('when there are too many connections, in total or from one address', async () => {
      const { logger, connect } = await createFixture()
      const clients = [connect('a'), connect('a'), connect('a'), connect('b'), connect('c')]
      expect(clients.map(({ state }) => state)).to.deep.equal(['open', 'open', 'cut', 'open', 'cut'])
      // At most one line is logged per second.
      expect(logger.lines).to.have.length(1)
    })
  })

  it('closes new connections that the connection rate quota would delay by more than a second', async () => {
    const quota = new Map([[quotaKey({ ip: null }), new Map([['connection_creation_rate', '2']])]])
    const { time, connect } = await createFixture({ connections: 100, connectionsPerAddress: 100 }, quota)
    expect(Array.from({ length: 50 }, () => connect()).filter(({ state }) => state === 'open')).to.have.length(4)
    await time.advance(2_000)
    expect(connect().state).to.equal('open')
  })

  it('does not read from a new connection while its address exceeds the connection rate quota', async () => {
    const quota = new Map([[quotaKey({ ip: null }), new Map([['connection_creation_rate', '2']])]])
    const { time, held, connect } = await createFixture({ connections: 10, connectionsPerAddress: 10 }, quota)
    for (const peer of ['a', 'b', 'b', 'b']) connect(peer).send(metadata, 1, ALL)
    await time.settle()
    expect(held).to.have.length(3)
    await time.advance(499)
    expect(held).to.have.length(3)
    await time.advance(1)
    expect(held).to.have.length(4)
  })

  it('shuts down when the requests in progress have completed or the grace period expires', async () => {
    const { time, held, server, connect } = await createFixture()
    const idle = connect()
    const busy = connect()
    busy.send(metadata, 1, ALL)
    await time.settle()
    const closed = server.close(500)
    await time.settle()
    expect([idle.state, busy.state]).to.deep.equal(['ended', 'open'])
    held[0]!.resolve()
    await time.advance(500)
    await closed
    expect([busy.state, busy.responses, connect().state]).to.deep.equal(['ended', [1], 'cut'])
    expect(time.pending).to.equal(0)
  })
})
