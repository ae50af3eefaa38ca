// Tests that the size limits of Fetch and FetchStream apply to the decoded size of highly compressed records.

import { expect } from 'chai'

import { recompressInline } from '../../../../broker/wiring/compression-thread.ts'
import { dataService } from '../../../../broker/listener/grpc/data-service.ts'
import { serveFetchStream } from '../../../../broker/listener/grpc/fetch-stream-handler.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { TaskQueue } from '../../../../src/lib/base/task-queue.ts'
import type { Caller, StreamHandlers } from '../../../../src/lib/ports.ts'
import { seal } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import type { FetchRequest, FetchResponse, FetchResult, FetchStreamRequest } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { receivedResponse } from '../../../support/wire-messages.ts'
import { brokers, start, topic } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const KIB = 1024
const MIB = 1024 * KIB

/** Builds a zstd batch of `count` records whose values are `valueBytes` zero bytes. */
function zeros(count: number, valueBytes: number): Uint8Array {
  const record = { key: null, value: new Uint8Array(valueBytes), headers: [], timestamp: 1 }
  return buildBatch(
    Array.from({ length: count }, () => record),
    { codec: codecByName('zstd') }
  )
}

const copies = (count: number, batch: Uint8Array) => Array.from({ length: count }, () => batch)
const offsetsOf = (results: readonly FetchResult[]) =>
  results.flatMap(({ records }) => records.map(({ offset }) => offset))
const valueBytesOf = (results: readonly FetchResult[]) =>
  results.flatMap(({ records }) => records).reduce((sum, { value }) => sum + value!.length, 0)

/** Starts a broker that leads one partition of `orders` for each list of batches. */
async function brokerWith(...logs: readonly (readonly Uint8Array[])[]) {
  const time = new FakeTime()
  const broker = await start(time, fakeData(time))
  await broker.apply(...brokers(1), ...topic(TOPIC_ID, 'orders', ...logs.map(() => [1])))
  for (const [index, batches] of logs.entries()) {
    for (const batch of batches) broker.replicas.partition(TOPIC_ID, index)!.leader!.append(Uint8Array.from(batch))
  }
  await time.advance(100)
  let quotaBytes = 0
  broker.ports.quotas.record = (_who, _name, bytes) => {
    quotaBytes += bytes
  }
  const deps = {
    ...broker.ports,
    replicas: broker.replicas,
    image: broker.image,
    addOrVerifyPartition: () => Promise.resolve(undefined),
    fetchBytesMax: 8 * MIB,
    fetchWaitMsMax: 0,
    produceBytesMax: MIB,
    brokerId: 1,
    controllerId: () => 1
  }
  const handler = dataService(deps).find(({ method }) => method === methods.data.fetch) as unknown as {
    run(request: FetchRequest, caller: Partial<Caller>): Promise<FetchResponse>
  }
  /** Fetches each partition from its offset, with the default limits. */
  const fetch = async (...offsets: readonly number[]) =>
    receivedResponse(
      methods.data.fetch,
      await time.result(
        handler.run(
          {
            maxWaitMs: 0,
            minBytes: 0,
            maxBytes: 0,
            form: 0,
            partitions: offsets.map((offset, partition) => ({ topic: 'orders', partition, offset, maxBytes: 0 }))
          },
          { principal: ANONYMOUS, signal: new AbortController().signal }
        )
      )
    ).partitions
  /** Opens a fetch stream for all partitions. `messages` collects the results of each message that the broker sends. */
  const openStream = (creditBytes: number) => {
    const messages: (readonly FetchResult[])[] = []
    let handlers!: StreamHandlers<FetchStreamRequest>
    serveFetchStream(
      deps,
      new TaskQueue(time),
      { principal: ANONYMOUS },
      {
        handle: (given) => {
          handlers = given
        },
        send: (response) => messages.push(receivedResponse(methods.data.fetchStream, response).partitions) > 0,
        pause: () => {},
        resume: () => {},
        end: () => {},
        destroy: (reason) => {
          throw new Error(JSON.stringify(reason))
        }
      }
    )
    handlers.message({ open: { form: 0, creditBytes } })
    for (const partition of logs.keys()) {
      handlers.message({
        subscribe: { subscription: partition, partition: { topic: 'orders', partition, offset: 0, maxBytes: 0 } }
      })
    }
    return {
      messages,
      grant: (bytes: number) => {
        handlers.message({ creditBytes: bytes })
      }
    }
  }
  return { time, deps, quotaBytes: () => quotaBytes, fetch, openStream, [Symbol.asyncDispose]: broker.stop }
}

describe('Fetch of highly compressed records', () => {
  for (const [shape, batches] of [
    ['many batches', () => copies(200, zeros(1, 100 * KIB))],
    ['one batch', () => [zeros(200, 100 * KIB)]]
  ] as const) {
    it(`returns ${shape} in responses of bounded size, each record once`, async () => {
      await using createFixture = await brokerWith(batches())
      const results: FetchResult[] = []
      for (let offset = 0; offset < 200; offset = results.at(-1)!.nextOffset) {
        const response = await createFixture.fetch(offset)
        expect(valueBytesOf(response)).to.be.within(1, 2 * MIB)
        results.push(...response)
      }
      expect(offsetsOf(results)).to.deep.equal([...Array.from({ length: 200 }).keys()])
    })
  }

  it('counts empty records toward the limit', async () => {
    await using createFixture = await brokerWith([zeros(15_000, 0)])
    const [result] = await createFixture.fetch(0)
    expect([result!.records.length, result!.nextOffset]).to.deep.equal([10_000, 10_000])
  })

  it('shares max_bytes among the partitions and leaves the remaining ones at their offsets', async () => {
    await using createFixture = await brokerWith(...Array.from({ length: 20 }, () => [zeros(1, 1.5 * MIB)]))
    const response = await createFixture.fetch(...Array.from({ length: 20 }, () => 0))
    expect(response.map(({ nextOffset }) => nextOffset).join('')).to.equal('11'.padEnd(20, '0'))
    expect([valueBytesOf(response), createFixture.quotaBytes()]).to.deep.equal([3 * MIB, 3 * MIB])
  })

  it('returns the first record even when it exceeds every limit', async () => {
    await using createFixture = await brokerWith([zeros(2, 9 * MIB)])
    expect(offsetsOf(await createFixture.fetch(0))).to.deep.equal([0])
  })

  it('returns a record with very many headers', async () => {
    const kinds = [
      { key: '' },
      { key: 'é', value: new Uint8Array(0) },
      { key: 'k', value: new Uint8Array(200).fill(1) }
    ]
    const headers = Array.from({ length: 10_002 }, (_, index) => ({ value: null, ...kinds[index % kinds.length]! }))
    await using createFixture = await brokerWith([buildBatch([{ key: null, value: null, headers, timestamp: 1 }])])
    const partitions = await createFixture.fetch(0)
    const sent = partitions[0]!.records[0]!.headers
    expect([sent.length, sent.slice(-kinds.length)]).to.deep.equal([headers.length, kinds])
  })

  it('replaces invalid UTF-8 in the keys of very many headers', async () => {
    const key = '~'.repeat(20)
    const headers = Array.from({ length: 10_001 }, () => ({ key, value: Uint8Array.of(1) }))
    const batch = Buffer.from(buildBatch([{ key: null, value: null, headers, timestamp: 1 }]))
    for (let at = batch.indexOf(key); at >= 0; at = batch.indexOf(key, at)) batch.fill(0xff, at, at + key.length)
    seal(batch, 0)
    await using createFixture = await brokerWith([batch])
    const partitions = await createFixture.fetch(0)
    const sent = partitions[0]!.records[0]!.headers
    expect([sent.length, sent.at(-1)!.key, [...sent.at(-1)!.value!]]).to.deep.equal([
      headers.length,
      '\ufffd'.repeat(key.length),
      [1]
    ])
  })

  it('spreads very many headers over several ticks and keeps the stream in order', async () => {
    const headers = Array.from({ length: 200_000 }, () => ({ key: '', value: null }))
    await using createFixture = await brokerWith([
      buildBatch([{ key: null, value: null, headers, timestamp: 1 }]),
      zeros(1, 1)
    ])
    const { messages } = createFixture.openStream(MIB)
    const turns: number[] = []
    const observe = () => {
      turns.push(offsetsOf(messages.flat()).length)
      if (turns.length < 50) createFixture.time.soon(observe)
    }
    observe()
    await createFixture.time.settle()
    expect(turns.indexOf(1)).to.be.at.least(5)
    expect(offsetsOf(messages.flat())).to.deep.equal([0, 1])
  })

  for (const hasEnded of [false, true]) {
    it(`sends a batch with extreme expansion to the compression thread${hasEnded ? ', which fails' : ''}`, async () => {
      await using createFixture = await brokerWith([zeros(1, 1), zeros(9, MIB)])
      let calls = 0
      Object.defineProperty(createFixture.deps.replicas, 'recompress', {
        value: (batch: Uint8Array) => {
          calls++
          return hasEnded ? Promise.reject(new Error('out of memory')) : recompressInline(batch, 'none')
        }
      })
      const results = await createFixture.fetch(9)
      expect([offsetsOf(results), valueBytesOf(results), calls]).to.deep.equal([[9], MIB, 1])
    })
  }

  it('runs one long decoding at a time', async () => {
    const time = new FakeTime()
    const decodings = new TaskQueue(time)
    const events: string[] = []
    function* steps(name: string) {
      yield
      events.push(name)
      yield
      events.push(name)
    }
    await time.result(Promise.all(['a', 'b', 'c'].map(async (name) => decodings.run(steps(name)))))
    expect(events.join('')).to.equal('aabbcc')
  })

  it('reports a record with too many headers to decode', async () => {
    const headers = Array.from({ length: 2 ** 19 + 1 }, () => ({ key: '', value: null }))
    await using createFixture = await brokerWith([
      buildBatch([{ key: null, value: null, headers, timestamp: 1 }], { codec: codecByName('zstd') })
    ])
    const [result] = await createFixture.fetch(0)
    expect([result!.status!.name, result!.nextOffset]).to.deep.equal(['MESSAGE_TOO_LARGE', 0])
  })
})

describe('FetchStream of highly compressed records', () => {
  it('charges credit for decoded bytes and resumes within a batch when credit is added', async () => {
    await using createFixture = await brokerWith([zeros(100, 100 * KIB)])
    const { grant, messages } = createFixture.openStream(4 * MIB)
    await createFixture.time.advance(100)
    expect(valueBytesOf(messages.flat())).to.be.within(4 * MIB, 6 * MIB)
    grant(64 * MIB)
    await createFixture.time.advance(100)
    expect(offsetsOf(messages.flat())).to.deep.equal([...Array.from({ length: 100 }).keys()])
  })

  it('keeps each message small and serves the partitions round-robin', async () => {
    await using createFixture = await brokerWith(...Array.from({ length: 3 }, () => copies(60, zeros(1, 100 * KIB))))
    const { messages } = createFixture.openStream(64 * MIB)
    await createFixture.time.advance(100)
    for (const message of messages) expect(valueBytesOf(message)).to.be.at.most(2 * MIB)
    const served = messages.flat().filter(({ records }) => records.length > 0)
    expect(served.map(({ partition }) => partition).join('')).to.match(/^(012){3,}$/)
    expect([valueBytesOf(served), createFixture.quotaBytes()]).to.deep.equal([180 * 100 * KIB, 180 * 100 * KIB])
  })
})

describe('FetchStream of large records', () => {
  it('splits the results of one read into messages that fit in 4 MiB', async () => {
    const plain = buildBatch([{ key: null, value: new Uint8Array(30 * KIB), headers: [], timestamp: 1 }])
    await using createFixture = await brokerWith([plain], [zeros(1, 4 * MIB - 10 * KIB)])
    const { messages } = createFixture.openStream(64 * MIB)
    await createFixture.time.advance(100)
    expect(messages.map(valueBytesOf).filter((bytes) => bytes > 0)).to.deep.equal([30 * KIB, 4 * MIB - 10 * KIB])
  })
})

describe('FetchStream of highly compressed records on disk', () => {
  it('does not overshoot its credit by one message per partition', async () => {
    const value = Buffer.concat([crypto.getRandomValues(new Uint8Array(60 * KIB)), new Uint8Array(MIB)])
    const batch = buildBatch([{ key: null, value, headers: [], timestamp: 1 }], { codec: codecByName('zstd') })
    await using createFixture = await brokerWith(...Array.from({ length: 12 }, () => copies(8, batch)))
    const { grant, messages } = createFixture.openStream(4 * MIB)
    await createFixture.time.advance(100)
    expect(valueBytesOf(messages.flat())).to.be.within(4 * MIB, 6 * MIB)
    for (let round = 0; round < 2; round++) {
      grant(64 * MIB)
      await createFixture.time.advance(100)
    }
    expect(offsetsOf(messages.flat())).to.have.length(12 * 8)
  })
})
