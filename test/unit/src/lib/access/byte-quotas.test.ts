// Tests that byte rate quotas are enforced on every listener, no matter how a client spreads its requests over
// connections. The tests run in virtual time.

import { expect } from 'chai'

import { dataService } from '../../../../../broker/listener/grpc/data-service.ts'
import { joinParts } from '../../../../support/bytes.ts'
import { KafkaListener } from '../../../../../broker/listener/kafka/connections.ts'
import { Dispatch } from '../../../../../broker/listener/kafka/dispatch.ts'
import { fetchHandler } from '../../../../../broker/listener/kafka/fetch-api.ts'
import { FetchSessions } from '../../../../../broker/listener/kafka/fetch-sessions.ts'
import { produceHandler } from '../../../../../broker/listener/kafka/produce-apis.ts'
import { Quotas } from '../../../../../src/lib/access/quotas.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { MemoryBudget } from '../../../../../src/lib/base/memory/memory-budget.ts'
import { readResponse, writeRequest, type Api } from '../../../../../src/lib/kafka/api.ts'
import { fetch, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import type { Received, Sent, Shape } from '../../../../../src/lib/kafka/schema.ts'
import { quotaKey } from '../../../../../src/lib/metadata/quota.ts'
import type { Connection, ConnectionHandlers, Method, StreamHandlers } from '../../../../../src/lib/ports.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import type { FetchResult } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { brokers, start, topic } from '../../../broker/replica/replica-fixture.ts'
import { fakeData } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { receivedResponse } from '../../../../support/wire-messages.ts'

const RATE = 100_000
const RUN_MS = 35_000
/** The delay between receiving a response and sending the next request. */
const PAUSE_MS = 200
const TOPIC_ID = '1'.repeat(32)
const PARTITIONS = [0, 1, 2, 3]
const MIB = 2 ** 20
const FORM_BATCHES = 1
const IDLE_CONNECTION = {
  principal: ANONYMOUS,
  peer: '10.0.0.1',
  dialled: 'h',
  pause: noop,
  resume: noop,
  end: noop,
  destroy: noop
}

const batchOf = (bytes: number) =>
  buildBatch([{ key: null, value: Buffer.alloc(bytes), headers: [], timestamp: 1 }], {})
const sum = (numbers: readonly number[]) => numbers.reduce((total, one) => total + one, 0)
const bytesIn = (results: readonly FetchResult[]) => sum(results.map(({ batches }) => batches.length))

/** Starts a broker with both listeners. Each partition of topic `in` has 2 MB of records, and topic `out` is empty. */
async function startBroker(batchBytes: number) {
  const time = new FakeTime()
  const broker = await start(time, fakeData(time))
  await broker.apply(
    ...brokers(1),
    ...topic(TOPIC_ID, 'in', ...PARTITIONS.map(() => [1])),
    ...topic('2'.repeat(32), 'out', [1])
  )
  for (const index of PARTITIONS) {
    const { leader } = broker.replicas.partition(TOPIC_ID, index)!
    for (let bytes = 0; bytes < 2e6; bytes += batchBytes) leader!.append(batchOf(batchBytes))
  }
  await time.advance(100)
  const rates = new Map([
    ['producer_byte_rate', String(RATE)],
    ['consumer_byte_rate', String(RATE)]
  ])
  let limits = new Map([[quotaKey({ user: null }), rates]])
  const deps = {
    ...broker.ports,
    quotas: new Quotas(time, () => limits),
    replicas: broker.replicas,
    image: broker.image,
    addOrVerifyPartition: () => Promise.resolve(undefined),
    fetchBytesMax: 8 * MIB,
    fetchWaitMsMax: 1_000,
    produceBytesMax: 16 * MIB,
    controllerId: () => 1,
    brokerId: 1,
    sessions: new FetchSessions(time, broker.ports.random)
  }
  let accept!: (connection: Connection) => ConnectionHandlers
  const listener = new KafkaListener({
    ...deps,
    dispatch: new Dispatch([produceHandler(deps), fetchHandler(deps)], deps),
    memory: new MemoryBudget({ clock: time, timers: time }, 2 ** 31, () => {}),
    isRevoked: () => false,
    limits: {
      requestBytes: 16 * MIB,
      saslBytes: 16 * MIB,
      connections: 1_000,
      receiveBufferBytes: -1,
      connectionsPerAddress: 1_000,
      idleMs: 600_000
    },
    tcp: {
      listen: (address, given) => {
        accept = given
        return Promise.resolve({ address, close: () => Promise.resolve() })
      }
    }
  })
  await listener.listen('h:1')
  listener.serve()
  const handlers = dataService(deps)
  const runOf = ({ path }: { readonly path: string }) =>
    handlers.find((one) => one.method.path === path)!.run as (first: unknown, caller: unknown) => unknown
  const caller = { principal: ANONYMOUS, signal: new AbortController().signal, timeoutMs: Infinity }
  return {
    time,
    [Symbol.asyncDispose]: broker.stop,
    removeQuotas: () => {
      limits = new Map()
    },
    written: () => broker.replicas.partition('2'.repeat(32), 0)!.log.logEndOffset * batchBytes,
    produceRequest: (timeoutMs = 0) => ({
      acks: 1,
      timeoutMs,
      partitions: [{ topic: 'out', partition: 0, batch: batchOf(batchBytes) }]
    }),
    connect: () => connectKafka(accept),
    /** Sends one Produce request for each value of `acks`, then disconnects without waiting for the responses. */
    produceAndDisconnect: (acksOfEach: readonly number[]) => {
      const connection = accept({ ...IDLE_CONNECTION, write: () => true })
      const topicData = [{ name: 'out', partitionData: [{ index: 0, records: batchOf(batchBytes) }] }]
      const frameOf = (acks: number) =>
        writeRequest(
          produce,
          { version: 9, correlationId: 1, clientId: 'app' },
          { transactionalId: null, acks, timeoutMs: 30_000, topicData }
        )
      connection.data(Buffer.concat(acksOfEach.flatMap(frameOf)))
      connection.close()
    },
    stopListener: () => listener.close(RUN_MS),
    call: <Req, Res>(method: Method<Req, Res>, request: Req, signal = caller.signal) =>
      (runOf(method)(request, { ...caller, signal }) as Promise<Res>).then((response) =>
        receivedResponse(method, response)
      ),
    open: <Req, Res>(method: Method<Req, Res>, receive: (response: Res) => void) => {
      let stream!: StreamHandlers<Req>
      runOf(method)(
        {
          handle: (given: StreamHandlers<Req>) => {
            stream = given
          },
          pause: noop,
          resume: noop,
          end: noop,
          send: (response: Res) => {
            receive(response)
            return true
          }
        },
        caller
      )
      return stream
    }
  }
}

type BrokerFixture = Awaited<ReturnType<typeof startBroker>>

function connectKafka(accept: (connection: Connection) => ConnectionHandlers) {
  const waiting: ((frame: Uint8Array) => void)[] = []
  const connection = accept({
    ...IDLE_CONNECTION,
    write: (parts) => {
      waiting.shift()!(joinParts(parts).subarray(4))
      return true
    }
  })
  return <Req extends Shape, Res extends Shape>(api: Api<Req, Res>, version: number, request: Sent<Req>) =>
    new Promise<Received<Res>>((resolve) => {
      waiting.push((frame) => {
        resolve(readResponse(api, version, frame).response)
      })
      connection.data(Buffer.concat(writeRequest(api, { version, correlationId: 1, clientId: 'app' }, request)))
    })
}

const kafkaProduce = (broker: BrokerFixture, send = broker.connect()) =>
  send(produce, 9, {
    transactionalId: null,
    acks: 1,
    timeoutMs: 30_000,
    topicData: [{ name: 'out', partitionData: [{ index: 0, records: broker.produceRequest().partitions[0]!.batch }] }]
  })

async function fetchPartitions(send: ReturnType<BrokerFixture['connect']>, order: readonly number[]) {
  const { responses } = await send(fetch, 12, {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 50 * MIB,
    sessionEpoch: -1,
    forgottenTopicsData: [],
    rackId: '',
    topics: [
      { topic: 'in', partitions: order.map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: MIB })) }
    ]
  })
  return responses[0]!.partitions
}

async function kafkaFetch(send: ReturnType<BrokerFixture['connect']>): Promise<number> {
  return sum((await fetchPartitions(send, PARTITIONS)).map(({ records }) => records?.length ?? 0))
}

const FROM_START = PARTITIONS.map((partition) => ({ topic: 'in', partition, offset: 0, maxBytes: 0 }))

function subscribe(broker: BrokerFixture, receive: (results: readonly FetchResult[]) => void) {
  const stream = broker.open(methods.data.fetchStream, ({ partitions }) => {
    receive(partitions)
  })
  stream.message({ open: { form: FORM_BATCHES, creditBytes: 32 * MIB } })
  for (const [subscription, partition] of FROM_START.entries()) {
    stream.message({ subscribe: { subscription, partition } })
  }
  return stream
}

/**
 * Factories for the test clients, keyed by name. Each factory returns a function that sends one request. That function
 * calls `got` with the number of bytes received.
 */
const CLIENTS: Readonly<
  Record<string, (broker: BrokerFixture, got: (bytes: number) => void) => () => Promise<unknown>>
> = {
  'a Kafka consumer': (broker, got) => {
    const send = broker.connect()
    return () => kafkaFetch(send).then(got)
  },
  'a Kafka consumer that reconnects for each request': (broker, got) => () => kafkaFetch(broker.connect()).then(got),
  'gRPC Fetch': (broker, got) => async () => {
    got(
      bytesIn(
        (
          await broker.call(methods.data.fetch, {
            maxWaitMs: 500,
            minBytes: 1,
            maxBytes: 0,
            form: FORM_BATCHES,
            partitions: FROM_START
          })
        ).partitions
      )
    )
  },
  'a fetch stream': (broker, got) => () =>
    new Promise(() => {
      subscribe(broker, (results) => {
        got(bytesIn(results))
      })
    }),
  'a new fetch stream for each message': (broker, got) => () =>
    new Promise<void>((resolve) => {
      const stream = subscribe(broker, (results) => {
        if (bytesIn(results) === 0) return
        got(bytesIn(results))
        stream.close(undefined)
        resolve()
      })
    }),
  'a Kafka producer that pipelines': (broker) => {
    const send = broker.connect()
    return () => Promise.all(Array.from({ length: 5 }, () => kafkaProduce(broker, send)))
  },
  'a Kafka producer that reconnects for each request': (broker) => () => kafkaProduce(broker),
  'gRPC Produce without waiting for responses': (broker) => () => {
    void broker.call(methods.data.produce, broker.produceRequest())
    return Promise.resolve()
  },
  'a new produce stream for each request': (broker) => () =>
    new Promise((resolve) => {
      broker.open(methods.data.produceStream, resolve).message(broker.produceRequest())
    })
}

/**
 * Runs `copies` instances of the named client for `RUN_MS`, and returns the number of bytes that they read or wrote.
 */
async function transferred(name: string, batchBytes: number, copies: number): Promise<number> {
  await using broker = await startBroker(batchBytes)
  let received = 0
  let isOver = false
  const repeat = (request: () => Promise<unknown>) => {
    if (!isOver)
      void request().then(() =>
        broker.time.after(PAUSE_MS, () => {
          repeat(request)
        })
      )
  }
  for (let copy = 0; copy < copies; copy++)
    repeat(
      CLIENTS[name]!(broker, (bytes) => {
        received += bytes
      })
    )
  await broker.time.advance(RUN_MS)
  isOver = true
  return received + broker.written()
}

/** Producers that always have a request in flight. They pass the number of acknowledged bytes to `got`. */
const BUSY_PRODUCERS: typeof CLIENTS = {
  'a Kafka producer': (broker, got) => {
    const send = broker.connect()
    return () =>
      kafkaProduce(broker, send).then(() => {
        got(50_000)
      })
  },
  'gRPC Produce': (broker, got) => async () => {
    const { partitions } = await broker.call(methods.data.produce, broker.produceRequest())
    if (partitions[0]!.baseOffset >= 0) got(50_000)
  },
  'a produce stream': (broker, got) => () =>
    new Promise(() => {
      const stream = broker.open(methods.data.produceStream, () => {
        got(50_000)
      })
      for (let count = 0; count < 100; count++) stream.message(broker.produceRequest())
    })
}

describe('a quota of 100 kB/s @slow', () => {
  for (const name of Object.keys(CLIENTS)) {
    it(`is enforced for ${name}, with one instance and with four`, async () => {
      for (const copies of [1, 4]) expect(await transferred(name, 50_000, copies)).to.be.within(3.3e6, 3.75e6)
    })

    it(`accepts records as large as ten seconds of quota for ${name}`, async () => {
      expect(await transferred(name, 1e6, 1)).to.be.within(4e6, 4.01e6)
    })
  }

  const consumers = ['a Kafka consumer', 'gRPC Fetch', 'a fetch stream']
  for (const [kind, names] of [
    ['producers', Object.keys(BUSY_PRODUCERS)],
    ['consumers', consumers]
  ] as const) {
    it(`is shared fairly by the ${kind} of a user, on any listener`, async () => {
      await using broker = await startBroker(50_000)
      const clients = [...names, ...names].map((name) => ({ name, bytes: 0 }))
      let isOver = false
      const repeat = (request: () => Promise<unknown>) => {
        if (!isOver)
          void request().then(() =>
            broker.time.after(1, () => {
              repeat(request)
            })
          )
      }
      for (const client of clients) {
        repeat(
          { ...CLIENTS, ...BUSY_PRODUCERS }[client.name]!(broker, (bytes) => {
            client.bytes += bytes
          })
        )
      }
      await broker.time.advance(RUN_MS)
      isOver = true
      const total = sum(clients.map(({ bytes }) => bytes))
      expect(total).to.be.within(3.3e6, 3.75e6)
      expect(clients.filter(({ bytes }) => bytes < total / clients.length / 2)).to.deep.equal([])
    })
  }

  it('is shared fairly by the partitions of a fetch stream', async () => {
    await using broker = await startBroker(50_000)
    const results: FetchResult[] = []
    subscribe(broker, (more) => results.push(...more))
    await broker.time.advance(RUN_MS)
    for (const index of PARTITIONS) {
      expect(bytesIn(results.filter(({ partition }) => partition === index))).to.be.within(0.7e6, 1.1e6)
    }
  })

  it('starves no partition of a consumer that rotates them with each request, as librdkafka does', async () => {
    await using broker = await startBroker(1.5e6)
    const send = broker.connect()
    const served = new Set<number>()
    // Because of the quota, the responses alternate between empty and non-empty. The partition order also alternates,
    // so every non-empty response lists the same partition first.
    for (let count = 0; count < 40; count++) {
      const order = count % 2 === 0 ? [0, 1] : [1, 0]
      const results = await broker.time.result(fetchPartitions(send, order))
      expect(results.map(({ partitionIndex }) => partitionIndex)).to.deep.equal(order)
      for (const { partitionIndex, records } of results) if (records!.length > 0) served.add(partitionIndex)
    }
    expect([...served]).to.have.members([0, 1])
  })

  it('is reported to a Kafka producer with the full throttle time', async () => {
    await using broker = await startBroker(1e6)
    const { batch } = broker.produceRequest().partitions[0]!
    const { throttleTimeMs } = await broker.time.result(
      broker.connect()(produce, 9, {
        transactionalId: null,
        acks: 1,
        timeoutMs: 30_000,
        topicData: [{ name: 'in', partitionData: PARTITIONS.map((index) => ({ index, records: batch })) }]
      })
    )
    expect(throttleTimeMs).to.be.within(39_000, 39_100)
  })

  it('returns no records to a throttled consumer, immediately over Kafka and after 10 s over gRPC', async () => {
    await using broker = await startBroker(2e6)
    const { time } = broker
    expect(await time.result(kafkaFetch(broker.connect()))).to.be.above(2e6)
    expect(await time.result(kafkaFetch(broker.connect()), 10)).to.equal(0)
    const startMs = time.monotonicMs()
    const { partitions } = await time.result(
      broker.call(methods.data.fetch, { maxWaitMs: 0, minBytes: 0, maxBytes: 0, form: 0, partitions: FROM_START })
    )
    expect(partitions[0]).to.deep.include({ records: [], nextOffset: 0, highWatermark: 1 })
    expect(time.monotonicMs() - startMs).to.be.within(10_000, 10_010)
  })

  it('rejects a gRPC Produce that times out while throttled, and does not write a cancelled one', async () => {
    await using broker = await startBroker(1e6)
    const cancel = new AbortController()
    await broker.time.result(broker.call(methods.data.produce, broker.produceRequest()))
    void broker.call(methods.data.produce, broker.produceRequest(), cancel.signal)
    cancel.abort()
    const { partitions } = await broker.time.result(broker.call(methods.data.produce, broker.produceRequest(500)))
    expect(partitions[0]!.status?.code).to.equal(ErrorCode.THROTTLING_QUOTA_EXCEEDED)
    await broker.time.advance(RUN_MS)
    expect(broker.written()).to.equal(1e6)
  })

  it('writes only the acks=0 requests of a disconnected client, at the quota rate', async () => {
    await using broker = await startBroker(1e6)
    broker.produceAndDisconnect([0, 0, 0])
    broker.produceAndDisconnect([1, 1, 1])
    await broker.time.advance(10_000)
    expect(broker.written()).to.equal(2e6)
    await broker.time.advance(2 * RUN_MS)
    expect(broker.written()).to.equal(3e6)
    await broker.time.result(broker.stopListener(), 10)
  })

  it('writes throttled acks=0 requests that a disconnected client sent after other requests', async () => {
    await using broker = await startBroker(1e6)
    broker.produceAndDisconnect([0, 1, 0, 1, 0])
    await broker.time.advance(2 * RUN_MS)
    expect(broker.written()).to.equal(3e6)
  })

  it('does not delay a shutdown for the requests of a client that has disconnected', async () => {
    await using broker = await startBroker(1e6)
    broker.produceAndDisconnect([0, 0, 0])
    await broker.time.result(broker.stopListener(), 10)
  })

  it('keeps at most 64 MiB of gRPC requests waiting', async () => {
    await using broker = await startBroker(1e6)
    const request = broker.produceRequest()
    const codes: (number | undefined)[] = []
    for (let count = 0; count < 70; count++) {
      void broker.call(methods.data.produce, request).then(({ partitions }) => codes.push(partitions[0]!.status?.code))
    }
    await broker.time.advance(100)
    expect(codes.filter((code) => code === ErrorCode.THROTTLING_QUOTA_EXCEEDED)).to.have.length(2)
  })

  it('keeps the order of a produce stream, and releases it when the quota is removed', async () => {
    await using broker = await startBroker(1e6)
    const offsets: number[] = []
    const stream = broker.open(methods.data.produceStream, ({ partitions }) => offsets.push(partitions[0]!.baseOffset))
    for (let count = 0; count < 3; count++) stream.message(broker.produceRequest())
    await broker.time.advance(100)
    expect(offsets).to.deep.equal([0])
    broker.removeQuotas()
    stream.message(broker.produceRequest())
    await broker.time.advance(1_000)
    expect(offsets).to.deep.equal([0, 1, 2, 3])
  })
})
