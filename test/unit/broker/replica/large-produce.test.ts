// Tests gRPC Produce requests with very many records or partitions. Such a request is processed over several event loop
// iterations, but must stay in order with the other requests on its connection.

import { expect } from 'chai'

import { dataService } from '../../../../broker/listener/grpc/data-service.ts'
import { ProduceIntake } from '../../../../broker/listener/grpc/produce-intake.ts'
import type { ProduceOutcome } from '../../../../broker/replica/produce/produce.ts'
import { Quotas } from '../../../../src/lib/access/quotas.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { quotaKey } from '../../../../src/lib/metadata/quota.ts'
import type { Caller, StreamHandlers } from '../../../../src/lib/ports.ts'
import type { ProduceRequest, ProduceResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { indexedRequest } from '../../../support/wire-messages.ts'
import { brokers, start, topic } from './replica-fixture.ts'

interface RequestShape {
  readonly partitions: number
  readonly records: number
  readonly bytes: number
}

const SMALL: RequestShape = { partitions: 1, records: 1, bytes: 1 }

const copies = <T>(length: number, item: T) => Array.from({ length }, () => item)

/**
 * A request with one record that has 21,000 headers. Converting the record takes several ticks, and its size in the log
 * is 63 KB.
 */
const MANY_HEADERS = {
  acks: 1,
  timeoutMs: 0,
  transaction: null,
  partitions: [
    {
      topic: 'orders',
      partition: 0,
      records: {
        compression: '',
        records: [{ headers: copies(21_000, { key: 'k' }), timestamp: 0, offset: 0 }]
      }
    }
  ]
}

function oneRecord(bytes: number, compression = '') {
  const records = [{ value: new Uint8Array(bytes), headers: [], timestamp: 0, offset: 0 }]
  return { ...MANY_HEADERS, partitions: [{ topic: 'orders', partition: 0, records: { compression, records } }] }
}

async function startDataService(bytesPerSecond?: number) {
  const time = new FakeTime()
  const broker = await start(time, fakeData(time))
  await broker.apply(...brokers(1), ...topic('1'.repeat(32), 'orders', [1]))
  await time.advance(100)
  const limits = new Map(
    bytesPerSecond === undefined
      ? []
      : [[quotaKey({ user: null }), new Map([['producer_byte_rate', String(bytesPerSecond)]])]]
  )
  const deps = {
    ...broker.ports,
    quotas: new Quotas(time, () => limits),
    replicas: broker.replicas,
    image: broker.image,
    addOrVerifyPartition: () => Promise.resolve(undefined),
    fetchBytesMax: 0,
    fetchWaitMsMax: 0,
    produceBytesMax: 2 ** 24,
    controllerId: () => 1,
    brokerId: 1
  }
  const handlers = dataService(deps)
  return {
    time,
    replicas: broker.replicas,
    [Symbol.asyncDispose]: broker.stop,
    written: () => broker.replicas.partition('1'.repeat(32), 0)!.log.logEndOffset,
    run: (method: typeof methods.data.produce, peer: string, first: unknown) => {
      const run = handlers.find((one) => one.method.path === method.path)!.run as (
        first: unknown,
        caller: unknown
      ) => unknown
      const argument = method.kind === 'unary' ? indexedRequest(method, first as ProduceRequest) : first
      return run(argument, { peer, principal: ANONYMOUS, signal: new AbortController().signal })
    }
  }
}

describe('a large gRPC Produce', () => {
  for (const [name, shape, compression] of [
    ['many records', { ...SMALL, records: 25_000 }, ''],
    ['many partitions', { ...SMALL, partitions: 1_200 }, ''],
    ['a lot of data to compress', { ...SMALL, bytes: 2 * 1024 * 1024 }, 'gzip']
  ] as const) {
    it(`with ${name} can be overtaken by other connections, but not by its own`, async () => {
      const time = new FakeTime()
      const broker = await start(time, fakeData(time))
      await broker.apply(...brokers(1), ...topic('1'.repeat(32), 'orders', [1]))
      await time.advance(100)
      const intake = new ProduceIntake({
        ...broker.ports,
        replicas: broker.replicas,
        image: broker.image,
        addOrVerifyPartition: () => Promise.resolve(undefined)
      })
      const send = (peer: string, { bytes, partitions, records }: RequestShape) =>
        new Promise<ProduceOutcome[]>((resolve) => {
          const record = { value: new Uint8Array(bytes), headers: [], timestamp: 0, offset: 0 }
          const partition = {
            topic: 'orders',
            partition: 0,
            records: { compression, records: copies(records, record) }
          }
          const caller = { peer, principal: ANONYMOUS, signal: new AbortController().signal } as Caller
          const request = { acks: 1, timeoutMs: 0, transaction: null, partitions: copies(partitions, partition) }
          intake.start(caller, indexedRequest(methods.data.produce, request), { spawn: noop }, resolve)
        })
      const [large, later, other] = await time.result(
        Promise.all([send('a', shape), send('a', SMALL), send('b', SMALL)])
      )
      const offsets = (outcomes: readonly ProduceOutcome[]) => outcomes.map(({ baseOffset }) => baseOffset)
      expect(offsets(other)).to.deep.equal([0])
      expect(offsets(large)).to.deep.equal(Array.from({ length: shape.partitions }, (_, index) => 1 + index))
      expect(offsets(later)).to.deep.equal([1 + shape.partitions * shape.records])
      await broker.stop()
    })
  }

  it('appends at most 100 partitions per tick', async () => {
    await using service = await startDataService()
    const call = service.run(methods.data.produce, 'a', {
      ...MANY_HEADERS,
      partitions: copies(1_000, oneRecord(1).partitions[0])
    })
    const written = [0]
    const observe = () => {
      written.push(service.written())
      if (written.at(-1)! < 1_000) service.time.soon(observe)
    }
    observe()
    await service.time.result(Promise.resolve(call))
    expect(Math.max(...written.slice(1).map((count, index) => count - written[index]!))).to.be.within(1, 100)
  })

  it('is followed by the queued small requests of its connection in a single tick', async () => {
    await using service = await startDataService()
    const calls = [MANY_HEADERS, ...copies(50, oneRecord(1))].map((one) => service.run(methods.data.produce, 'a', one))
    const written = new Set<number>()
    const observe = () => {
      if (!written.add(service.written()).has(51)) service.time.soon(observe)
    }
    observe()
    await service.time.result(Promise.all(calls))
    expect([...written]).to.deep.equal([0, 1, 51])
  })

  it('is not overtaken by the next batch of its producer when the compression thread fails', async () => {
    await using service = await startDataService()
    const transaction = { transactionalId: 'tx', producerId: 7, producerEpoch: 0 }
    const send = async (baseSequence: number, { partitions: [partition], ...rest }: ReturnType<typeof oneRecord>) => {
      const response = await service.time.result(
        service.run(methods.data.produce, 'a', {
          ...rest,
          transaction,
          partitions: [{ ...partition, baseSequence }]
        }) as Promise<ProduceResponse>
      )
      return response.partitions[0]!.status!.code
    }
    const large = oneRecord(2 ** 21, 'gzip')
    const small = oneRecord(1)
    Object.defineProperty(service.replicas, 'recompress', { value: () => Promise.reject(new Error('out of memory')) })
    expect([await send(0, large), await send(1, small), await send(0, small), await send(1, small)]).to.deep.equal([
      ErrorCode.KAFKA_STORAGE_ERROR,
      ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
      0,
      0
    ])
  })

  it('pauses its stream, so that later requests do not pile up', async () => {
    await using service = await startDataService()
    let stream!: StreamHandlers<unknown>
    let isPaused = false
    let sent = 0
    let waitingMax = 0
    const sendMore = () => {
      for (; sent < 6; sent++) {
        if (isPaused) return
        stream.message(indexedRequest(methods.data.produceStream, MANY_HEADERS))
        waitingMax = Math.max(waitingMax, sent + 1 - service.written())
      }
    }
    const offsets: number[] = []
    service.run(methods.data.produceStream, 'a', {
      handle: (handlers: StreamHandlers<unknown>) => {
        stream = handlers
      },
      pause: () => {
        isPaused = true
      },
      resume: () => {
        isPaused = false
        queueMicrotask(sendMore)
      },
      send: ({ partitions }: { partitions: ProduceOutcome[] }) => offsets.push(partitions[0]!.baseOffset) > 0
    })
    sendMore()
    await service.time.advance(100)
    expect(offsets).to.deep.equal([0, 1, 2, 3, 4, 5])
    expect(waitingMax).to.be.at.most(2)
  })

  it('is charged to the quota exactly once, during conversion', async () => {
    await using service = await startDataService(31_500)
    const calls = ['a', 'a', 'b', 'c'].map((peer) => service.run(methods.data.produce, peer, MANY_HEADERS))
    // The quota allows a burst of one second's worth of bytes, and each request uses two seconds' worth.
    await service.time.advance(500)
    expect(service.written()).to.equal(1)
    await service.time.advance(6_000)
    expect(service.written()).to.equal(4)
    await Promise.all(calls)
  })

  it('is charged to the quota even if its records cannot be converted', async () => {
    await using service = await startDataService(31_500)
    await service.time.result(Promise.resolve(service.run(methods.data.produce, 'a', oneRecord(63_000, 'no-codec'))))
    const call = service.run(methods.data.produce, 'a', oneRecord(1))
    await service.time.advance(500)
    expect(service.written()).to.equal(0)
    await service.time.advance(1_000)
    expect(service.written()).to.equal(1)
    await call
  })
})
