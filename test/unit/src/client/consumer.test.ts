// Tests the consumer against a fake cluster in virtual time: positions, end offsets, credit, errors and leader changes.

import { inspect } from 'node:util'

import { expect } from 'chai'

import { openConnection } from '../../../../src/client/connection.ts'
import type { WeirConsumer } from '../../../../src/client/consumer/consumer.ts'
import type {
  ConsumedBatch,
  ConsumedRecord,
  Consumer,
  ConsumerOptions,
  Weir,
  WeirError
} from '../../../../src/client/index.ts'
import { seal } from '../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { FakeCluster, FakePartition, text } from './fake-cluster.ts'

const TOPIC = 'flights'

describe('Consumer', () => {
  let time: FakeTime
  let cluster: FakeCluster
  let weir: Weir

  beforeEach(async () => {
    time = new FakeTime()
    cluster = new FakeCluster(time)
    cluster.create(TOPIC, 2)
    weir = await time.result(openConnection({ bootstrap: cluster.addresses }, cluster.clientPorts(7)))
  })

  afterEach(async () => {
    await time.result(weir.close())
    await time.advance(5)
    expect(time.pending, 'timers and messages left behind').to.equal(0)
    expect(cluster.network.open).to.equal(0)
  })

  /** Appends one batch with these values. A record with the value N has the timestamp N. */
  function put(values: readonly (number | string)[], partition = 0, codec = 'none'): void {
    cluster.append(
      TOPIC,
      partition,
      buildBatch(
        values.map((value) => ({
          key: null,
          value: new TextEncoder().encode(String(value)),
          headers: [{ key: 'h', value: null }],
          timestamp: Number.isInteger(value) ? Number(value) : 0
        })),
        { codec: codecByName(codec) }
      )
    )
  }

  const span = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index)
  const values = (records: readonly ConsumedRecord[]) => records.map(({ value }) => text(value))
  const only = (from: ConsumerOptions['from'], more: Partial<ConsumerOptions> = {}): Consumer =>
    weir.consumer({ partitions: [{ topic: TOPIC, partition: 0 }], ...(from === undefined ? {} : { from }), ...more })

  async function collect(consumer: Consumer): Promise<ConsumedRecord[]> {
    const records: ConsumedRecord[] = []
    for await (const record of consumer) records.push(record)
    return records
  }

  async function failure(promise: Promise<unknown>): Promise<WeirError> {
    const outcome = await time.result(
      promise.then(
        () => undefined,
        (error: unknown) => error
      )
    )
    expect(outcome, 'an error').to.be.instanceOf(Error)
    return outcome as WeirError
  }

  it('reads from the start to the end, and then finishes iterating', async () => {
    put(span(0, 5))
    put(span(5, 9), 0, 'zstd')
    put(['other'], 1)
    const consumer = weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })
    const records = await time.result(collect(consumer))
    const mine = records.filter(({ partition }) => partition === 0)
    expect(values(mine)).to.deep.equal(span(0, 9).map(String))
    expect(mine.map(({ offset }) => offset)).to.deep.equal(span(0, 9))
    expect(mine[3]).to.deep.include({ topic: TOPIC, timestamp: 3, key: null, headers: [{ key: 'h', value: null }] })
    expect(records.length).to.equal(10)
    expect(consumer.finished).to.equal(true)
  })

  it('pollEach visits each record until the callback returns false', async () => {
    put([0, 1])
    put([2, 3, 4], 0, 'gzip')
    const consumer = only('start', { until: 'end' }) as WeirConsumer
    const seen: string[] = []
    const visitTo = (last: string) =>
      consumer.pollEach(1_000, (record) => {
        const { headers, key, offset, partition, timestamp, topic, value } = record
        expect({ headers, key, partition, topic }).to.deep.equal({
          headers: [{ key: 'h', value: null }],
          key: null,
          partition: 0,
          topic: TOPIC
        })
        expect(timestamp).to.equal(offset)
        seen.push(text(value))
        return text(value) !== last
      })
    // Records that arrive in separate responses are delivered by separate calls.
    expect(await time.result(visitTo('2'))).to.equal(2)
    expect(await time.result(visitTo('2'))).to.equal(1)
    expect(seen).to.deep.equal(['0', '1', '2'])
    expect(values(await time.result(consumer.poll(1_000)))).to.deep.equal(['3', '4'])
    expect(await time.result(visitTo(''))).to.equal(0)
    expect(consumer.finished).to.equal(true)
  })

  it('finishes immediately when there are no records before `until`', async () => {
    expect(await time.result(collect(only('start', { until: 'end' })), 1_000)).to.deep.equal([])
  })

  it('stops in the middle of a batch at `until`', async () => {
    put(span(0, 10))
    const consumer = only('start', { until: 4 })
    expect(values(await time.result(collect(consumer)))).to.deep.equal(['0', '1', '2', '3'])
    expect(consumer.position(TOPIC, 0)).to.equal(4)
  })

  it('starts at an offset inside a batch, at a timestamp, or at a distance from the end', async () => {
    put(span(0, 10))
    put(span(10, 20))
    const firstFrom = async (from: ConsumerOptions['from']) =>
      values(await time.result(collect(only(from, { until: 'end' }))))[0]
    expect(await firstFrom(7)).to.equal('7')
    expect(await firstFrom({ timestamp: 15 })).to.equal('10')
    expect(await firstFrom({ fromEnd: 3 })).to.equal('17')
    expect(await firstFrom({ fromEnd: 300 })).to.equal('0')
    expect(await firstFrom({ timestamp: 999 })).to.equal(undefined)
  })

  it('starts at the end by default and waits for new records', async () => {
    put(['old'])
    const consumer = only(undefined)
    const polled = consumer.poll(10_000)
    await time.advance(1_000)
    put(['new'])
    expect(values(await time.result(polled, 100))).to.deep.equal(['new'])
    expect(consumer.position(TOPIC, 0)).to.equal(2)
    expect(consumer.highWatermark(TOPIC, 0)).to.equal(2)
  })

  it('looks up the end of a cached topic in its first round trip', async () => {
    await time.result(weir.admin.offsets(TOPIC, 'end'))
    cluster.network.latencyMs = 10
    const consumer = weir.consumer({ topics: [TOPIC] })
    await time.advance(15)
    put(['next'])
    expect(values(await time.result(consumer.poll(1_000)))).to.deep.equal(['next'])
    cluster.network.latencyMs = 0
  })

  it('poll returns no records after maxWaitMs', async () => {
    const consumer = only('start')
    const before = time.monotonicMs()
    expect(await time.result(consumer.poll(250))).to.deep.equal([])
    expect(time.monotonicMs() - before).to.be.within(250, 251)
  })

  it('prefetches at most maxBufferedBytes plus one batch, and resumes when records are consumed', async () => {
    const maxBufferedBytes = 64 * 1024
    for (let index = 0; index < 40; index++) put(['x'.repeat(20_000)])
    const size = 20_100
    const consumer = only('start', { maxBufferedBytes })
    await time.advance(2_000)
    const fetcher = [...cluster.broker(1).fetchers][0]!
    expect(fetcher.creditBytes).to.be.within(-size, 0)
    let taken = 0
    while (taken < 40) {
      taken += (await time.result(consumer.poll(1_000))).length
      expect(fetcher.creditBytes).to.be.lessThan(maxBufferedBytes)
    }
    expect(taken).to.equal(40)
  })

  it('reads from a newly added broker while the other streams are idle', async () => {
    const before = cluster.metadata([TOPIC])
    for (const broker of cluster.brokers) broker.stale = { ...before, brokers: before.brokers.slice(0, 2) }
    const consumer = weir.consumer({ topics: [TOPIC] })
    await time.advance(1_000)
    for (const broker of cluster.brokers) broker.stale = undefined
    cluster.topics.get(TOPIC)!.push(new FakePartition(3))
    put(['new'], 2)
    expect(values(await time.result(consumer.poll(10_000)))).to.deep.equal(['new'])
    put(['old'], 0)
    expect(values(await time.result(consumer.poll(1_000)))).to.deep.equal(['old'])
    await time.advance(1_000)
    const credits = cluster.brokers.flatMap(({ fetchers }) => [...fetchers].map(({ creditBytes }) => creditBytes))
    expect(credits.reduce((sum, bytes) => sum + bytes)).to.be.within(15 * 2 ** 20, 16 * 2 ** 20)
  })

  it('resumes after batches larger than maxBufferedBytes when a broker was added meanwhile', async () => {
    const before = cluster.metadata([TOPIC])
    for (const broker of cluster.brokers) broker.stale = { ...before, brokers: before.brokers.slice(0, 2) }
    for (let index = 0; index < 3; index++) put(['x'.repeat(100_000)])
    const consumer = only('start', { maxBufferedBytes: 64 * 1024 })
    await time.advance(1_000)
    for (const broker of cluster.brokers) broker.stale = undefined
    await time.advance(6_000)
    for (let index = 0; index < 3; index++) expect(await time.result(consumer.poll(1_000))).to.have.length(1)
  })

  it('resumes at the next offset after a broken stream', async () => {
    put(span(0, 3))
    const consumer = only('start')
    expect((await time.result(consumer.poll(1_000))).length).to.equal(3)
    cluster.resetConnections(1)
    put(span(3, 6))
    expect(values(await time.result(consumer.poll(1_000)))).to.deep.equal(['3', '4', '5'])
  })

  it('follows a new leader even when the old one is unresponsive', async () => {
    put(span(0, 3))
    const consumer = only('start')
    expect((await time.result(consumer.poll(1_000))).length).to.equal(3)
    cluster.moveLeader(TOPIC, 0, 2)
    put(span(3, 5))
    expect(values(await time.result(consumer.poll(1_000)))).to.deep.equal(['3', '4'])
    cluster.freeze(2)
    cluster.moveLeader(TOPIC, 0, 3)
    put([5])
    const before = time.monotonicMs()
    expect(values(await time.result(consumer.poll(10_000)))).to.deep.equal(['5'])
    expect(time.monotonicMs() - before).to.be.lessThan(1_500)
  })

  it('waits for a leader when there is none', async () => {
    cluster.moveLeader(TOPIC, 0, -1)
    const consumer = weir.consumer({ partitions: [{ topic: TOPIC, partition: 0, from: 'start' }] })
    const polled = consumer.poll(20_000)
    await time.advance(2_000)
    cluster.moveLeader(TOPIC, 0, 2)
    put([1])
    expect(values(await time.result(polled, 1_000))).to.deep.equal(['1'])
  })

  it('rejects when the start offset is out of range', async () => {
    put(span(0, 3))
    const consumer = only(50)
    expect((await failure(consumer.poll(1_000))).name).to.equal('OFFSET_OUT_OF_RANGE')
    await time.result(consumer.seek(TOPIC, 0, 'start'))
    expect((await time.result(consumer.poll(1_000))).length).to.equal(3)
  })

  it('resets an out-of-range offset to the `from` position', async () => {
    put(span(0, 3))
    const consumer = only('start')
    expect((await time.result(consumer.poll(1_000))).length).to.equal(3)
    for (const { id } of cluster.brokers) cluster.freeze(id)
    for (let offset = 3; offset < 8; offset++) put([offset])
    // Retention deletes records that the consumer has not fetched yet.
    cluster.topics.get(TOPIC)![0]!.startOffset = 6
    for (const { id } of cluster.brokers) cluster.unfreeze(id)
    cluster.resetConnections(1)
    const found: number[] = []
    while (found.length < 2) found.push(...(await time.result(consumer.poll(5_000))).map(({ offset }) => offset))
    expect(found).to.deep.equal([6, 7])
  })

  it('does not go back to the start if only a stale leader has deleted the next records', async () => {
    put(span(0, 3))
    const consumer = only('start')
    expect((await time.result(consumer.poll(1_000))).length).to.equal(3)
    for (const { id } of cluster.brokers) cluster.freeze(id)
    for (let offset = 3; offset < 8; offset++) put([offset])
    const partition = cluster.topics.get(TOPIC)![0]!
    partition.startOffset = 6
    // The stale leader confirms its log start offset once. Its successor, which has all records, answers from then on.
    const listOffset = cluster.listOffset.bind(cluster)
    cluster.listOffset = (...query) => {
      const result = listOffset(...query)
      if (result.offset === 6) partition.startOffset = 0
      return result
    }
    for (const { id } of cluster.brokers) cluster.unfreeze(id)
    cluster.resetConnections(1)
    expect((await time.result(consumer.poll(5_000)))[0]!.offset).to.equal(3)
  })

  it('seek discards prefetched records', async () => {
    put(span(0, 5))
    put(span(5, 10))
    const consumer = only('start')
    await time.advance(100)
    await time.result(consumer.seek(TOPIC, 0, 8))
    expect(values(await time.result(consumer.poll(1_000)))).to.deep.equal(['8', '9'])
    await time.result(consumer.seek(TOPIC, 0, 1))
    expect(values(await time.result(consumer.poll(1_000)))[0]).to.equal('1')
  })

  it('pause stops one partition, and resume continues from its position', async () => {
    put(span(0, 4))
    put(['other'], 1)
    const consumer = weir.consumer({ topics: [TOPIC], from: 'start' })
    await time.advance(100)
    consumer.pause(TOPIC, 0)
    expect(values(await time.result(consumer.poll(500)))).to.deep.equal(['other'])
    expect(await time.result(consumer.poll(500))).to.deep.equal([])
    consumer.resume(TOPIC, 0)
    expect(values(await time.result(consumer.poll(500)))).to.deep.equal(['0', '1', '2', '3'])
  })

  it('omits control records unless `raw` is set', async () => {
    put([0])
    cluster.append(
      TOPIC,
      0,
      buildControlBatch({ type: 'COMMIT', producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 0 })
    )
    put([2])
    const offsets = async (raw: boolean) =>
      (await time.result(collect(only('start', { until: 'end', raw })))).map(({ offset }) => offset)
    expect(await offsets(false)).to.deep.equal([0, 2])
    expect(await offsets(true)).to.deep.equal([0, 1, 2])
  })

  it('rejects a batch with an invalid checksum', async () => {
    put(span(0, 3))
    cluster.topics.get(TOPIC)![0]!.batches[0]!.bytes[70]! ^= 1
    expect((await failure(only('start').poll(1_000))).name).to.equal('CORRUPT_MESSAGE')
  })

  describe('batches', () => {
    async function collectBatches(batches: AsyncIterable<ConsumedBatch>, into: ConsumedBatch[] = []) {
      for await (const batch of batches) into.push(batch)
      return into
    }
    const offsetsOf = (batch: ConsumedBatch) => span(0, batch.length).map((index) => batch.offset(index))

    it('yields consecutive records of one partition, up to maxRecords and `until`', async () => {
      put(span(0, 3))
      put(span(3, 9), 0, 'zstd')
      put(span(0, 9), 1)
      const consumer = weir.consumer({ topics: [TOPIC], from: 1, until: 8 })
      await time.advance(100)
      const batches = await time.result(collectBatches(consumer.batches({ maxRecords: 4 })))
      for (const partition of [0, 1]) {
        const own = batches.filter((batch) => batch.partition === partition)
        expect(own.flatMap(offsetsOf)).to.deep.equal(span(1, 8))
      }
      expect(Math.max(...batches.map(({ length }) => length))).to.equal(4)
      for (const batch of batches) {
        expect(batch).to.include({ topic: TOPIC, firstOffset: batch.offset(0), lastOffset: offsetsOf(batch).at(-1) })
        expect([...batch].map(({ partition }) => partition)).to.deep.equal(offsetsOf(batch).map(() => batch.partition))
      }
      expect(consumer.finished).to.equal(true)
    })

    it('delivers the same plain records as poll and iteration, which stay valid after close', async () => {
      put([0])
      put([1], 0, 'gzip')
      const polling = only('start')
      await time.advance(100)
      const polled = await time.result(polling.poll(1_000))
      const iterated = await time.result(collect(only('start', { until: 'end' })))
      const batches = await time.result(collectBatches(only('start', { until: 'end' }).batches()))
      await time.result(weir.close())
      const fields = batches.flatMap((batch) =>
        span(0, batch.length).map((index) => ({
          topic: batch.topic,
          partition: batch.partition,
          offset: batch.offset(index),
          timestamp: batch.timestamp(index),
          key: batch.key(index),
          value: batch.value(index),
          headers: batch.headers(index)
        }))
      )
      expect(values(fields)).to.deep.equal(['0', '1'])
      const indexed = batches.flatMap((batch) => span(0, batch.length).map((index) => batch.record(index)))
      for (const records of [polled, iterated, batches.flatMap((batch) => [...batch]), indexed]) {
        expect(inspect(records, { depth: 4 })).to.equal(inspect(fields, { depth: 4 }))
        for (const [index, record] of records.entries()) {
          expect(Object.getPrototypeOf(record)).to.equal(Object.prototype)
          expect(Object.getOwnPropertyDescriptors(record)).to.deep.equal(
            Object.getOwnPropertyDescriptors(fields[index])
          )
        }
      }
    })

    it('limits the decompressed size of a batch to maxBufferedBytes plus one record', async () => {
      put(new Array<string>(10).fill('x'.repeat(20_000)), 0, 'gzip')
      const consumer = only('start', { until: 'end', maxBufferedBytes: 65_536 })
      const batches = await time.result(collectBatches(consumer.batches()))
      expect(batches.map(({ length }) => length)).to.deep.equal([4, 4, 2])
    })

    it('moves the position past each batch, and follows seek and close', async () => {
      put(span(0, 9))
      const consumer = only('start')
      const seen: number[][] = []
      const read = async () => {
        for await (const batch of consumer.batches({ maxRecords: 3 })) {
          expect(consumer.position(TOPIC, 0)).to.equal(batch.lastOffset + 1)
          await (seen.length === 0 ? consumer.seek(TOPIC, 0, 5) : consumer.close())
          seen.push(offsetsOf(batch))
        }
      }
      await time.result(read())
      expect(seen).to.deep.equal([span(0, 3), span(5, 8)])
    })

    for (const isSealed of [false, true]) {
      const problem = isSealed ? 'a malformed record' : 'an invalid checksum'
      it(`delivers the records before ${problem}, and then fails like iteration`, async () => {
        put([0, 1])
        put([2, 3])
        const { bytes } = cluster.topics.get(TOPIC)![0]!.batches[1]!
        // The last byte is the length of a header value, which now extends past the end of the batch.
        bytes[bytes.length - 1] = 20
        if (isSealed) seal(bytes, 0)
        const batches: ConsumedBatch[] = []
        const { message, name } = await failure(collectBatches(only('start').batches(), batches))
        expect(batches.flatMap(offsetsOf)).to.deep.equal(isSealed ? [0, 1, 2] : [0, 1])
        expect(name).to.equal('CORRUPT_MESSAGE')
        expect(message).to.contain(isSealed ? 'record 1 of 2: a header value' : 'CRC-32C mismatch')
        expect(await failure(collect(only('start')))).to.include({ message, name })
      })
    }

    it('rejects invalid options and indexes', async () => {
      put([0, 1])
      const consumer = only('start', { until: 'end' })
      expect(() => consumer.batches({ maxRecords: 0 })).to.throw('maxRecords=0: expected an integer from 1 to 10000')
      expect(() => consumer.batches({ batchSize: 5 } as never)).to.throw('did you mean maxRecords?')
      expect(() => consumer.batches(5 as never)).to.throw('batches: options')
      const [batch] = await time.result(collectBatches(consumer.batches()))
      for (const index of [-1, 2, 0.5, 'length', undefined]) {
        expect(() => batch!.value(index as number)).to.throw(`index ${index}: expected an integer from 0 to 1`)
      }
    })
  })

  it('discovers added partitions and reads them from the start', async () => {
    const consumer = weir.consumer({ topics: [TOPIC] })
    await time.advance(100)
    cluster.create(TOPIC, 3)
    put(['fresh'], 2)
    expect(values(await time.result(consumer.poll(20_000)))).to.deep.equal(['fresh'])
  })

  it('finishes without an error when closed, and with an error when aborted', async () => {
    const closed = only('start')
    const iterated = collect(closed)
    await time.advance(100)
    await time.result(closed.close())
    expect(await time.result(iterated)).to.deep.equal([])
    const abort = new AbortController()
    const aborted = collect(only('start', { signal: abort.signal }))
    await time.advance(100)
    abort.abort(new Error('enough'))
    expect((await failure(aborted)).message).to.contain('enough')
  })

  it('rejects unknown topics and conflicting options', async () => {
    expect(() => weir.consumer({ group: 'g', topics: [], partitions: [{ topic: TOPIC, partition: 0 }] })).to.throw(
      'must subscribe to whole topics'
    )
    expect(() => weir.consumer({})).to.throw('neither topics nor partitions')
    expect(() => weir.consumer({ topics: [TOPIC], partitions: [{ topic: TOPIC, partition: 0 }] })).to.throw('twice')
    expect((await failure(weir.consumer({ topics: ['never'] }).poll(10_000))).name).to.equal(
      'UNKNOWN_TOPIC_OR_PARTITION'
    )
  })
})
