// Tests the effect of Kafka's topic settings for flushing, segment jitter, compression levels and record sizes.

import { expect } from 'chai'

import { produce } from '../../../../broker/replica/produce/produce.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import { batch } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const REPLICATED = { 'flush.mode': 'replicated' }

function settingRecords(settings: Readonly<Record<string, string>>): MetadataRecord[] {
  return Object.entries(settings).map(([key, value]) => ({
    kind: 'config',
    scope: 'topic',
    name: TOPIC_ID,
    key,
    value
  }))
}

/** Starts a broker that hosts the only replica of each partition of `orders`. */
async function brokerWith(settings: Readonly<Record<string, string>>, partitions = 1) {
  const time = new FakeTime()
  const broker = await start(time, fakeData(time))
  const assignment = Array.from({ length: partitions }, () => [1])
  await broker.apply(...brokers(1), ...topic(TOPIC_ID, 'orders', ...assignment), ...settingRecords(settings))
  const deps = {
    ...broker.ports,
    replicas: broker.replicas,
    image: broker.image,
    addOrVerifyPartition: () => Promise.resolve(undefined)
  }
  const logOf = (partition: number) => broker.replicas.partition(TOPIC_ID, partition)!.log
  /**
   * Produces a batch. Resolves with the error, or with the number of records that were still unflushed when the batch
   * was acknowledged.
   */
  const send = (bytes: Uint8Array, acks = -1, partition = 0) =>
    new Promise<number | string>((resolve) => {
      const sent = { topic: 'orders', partition, leaderEpoch: -1, batch: bytes }
      produce(deps, { principal: ANONYMOUS, acks, timeoutMs: 1_000, partitions: [sent] }, ([outcome]) => {
        const { flushedOffset, logEndOffset } = logOf(partition)
        resolve(outcome!.fault === undefined ? logEndOffset - flushedOffset : errorName(outcome!.fault.code))
      })
    })
  return {
    time,
    broker,
    logOf,
    log: logOf(0),
    send: (...args: Parameters<typeof send>) => time.result(send(...args)),
    [Symbol.asyncDispose]: broker.stop
  }
}

describe('flush.messages', () => {
  for (const acks of [-1, 1]) {
    it(`delays the acknowledgement that reaches the limit until the flush, with acks=${acks}`, async () => {
      await using createFixture = await brokerWith({ ...REPLICATED, 'flush.messages': '3' })
      const unflushed = []
      for (const records of [1, 1, 1, 2, 2, 1]) unflushed.push(await createFixture.send(batch(0, { records }), acks))
      expect(unflushed).to.deep.equal([1, 2, 0, 2, 0, 1])
    })
  }

  it('applies to acks=1 with flush.mode=sync, which otherwise does not wait for the flush', async () => {
    await using createFixture = await brokerWith({})
    expect(await createFixture.send(batch(0), 1)).to.equal(1)
    await createFixture.broker.apply(...settingRecords({ 'flush.messages': '1' }))
    expect(await createFixture.send(batch(0), 1)).to.equal(0)
  })

  it('applies to records that were appended before it was set', async () => {
    await using createFixture = await brokerWith(REPLICATED)
    await createFixture.send(batch(0, { records: 5 }))
    await createFixture.broker.apply(...settingRecords({ 'flush.messages': '5' }))
    await createFixture.time.advance(10)
    expect(createFixture.log.flushedOffset).to.equal(5)
  })
})

describe('flush.ms', () => {
  it('flushes a record after this delay, even if no other record follows', async () => {
    await using createFixture = await brokerWith({ ...REPLICATED, 'flush.ms': '1000' })
    for (const end of [1, 2]) {
      expect(await createFixture.send(batch(0))).to.equal(1)
      await createFixture.time.advance(900)
      expect(createFixture.log.flushedOffset).to.equal(end - 1)
      await createFixture.time.advance(200)
      expect(createFixture.log.flushedOffset).to.equal(end)
    }
  })

  it('applies to unflushed records when it is lowered', async () => {
    await using createFixture = await brokerWith({ ...REPLICATED, 'flush.ms': '1000000' })
    await createFixture.send(batch(0))
    await createFixture.broker.apply(...settingRecords({ 'flush.ms': '10' }))
    await createFixture.time.advance(20)
    expect(createFixture.log.flushedOffset).to.equal(1)
  })
})

describe('segment.jitter.ms', () => {
  it('rolls the segments of different partitions at different ages, up to the jitter before segment.ms', async () => {
    const partitions = 8
    await using createFixture = await brokerWith({ 'segment.ms': '100', 'segment.jitter.ms': '50' }, partitions)
    const ages: number[] = []
    for (let partition = 0; partition < partitions; partition++) {
      let ageMs = -1
      while (createFixture.logOf(partition).segments.all.length === 1)
        await createFixture.send(batch(0, { timestamp: ++ageMs }), 1, partition)
      ages.push(ageMs)
    }
    for (const ageMs of ages) expect(ageMs).to.be.within(51, 101)
    expect(new Set(ages).size).to.be.above(partitions / 2)
  })
})

describe('compression levels', () => {
  const text = Buffer.from(Array.from({ length: 5_000 }, (_, index) => `flight ${(index * index) % 977}`).join())

  for (const [codec, fast, strong] of [
    ['gzip', '1', '9'],
    ['zstd', '-5', '19']
  ] as const) {
    it(`apply when the leader recompresses with ${codec}`, async () => {
      const sizes: number[] = []
      for (const level of [fast, strong]) {
        await using createFixture = await brokerWith({
          'compression.type': codec,
          [`compression.${codec}.level`]: level
        })
        await createFixture.send(buildBatch([{ key: null, value: text, headers: [], timestamp: 1 }]))
        sizes.push(createFixture.log.sizeBytes)
      }
      expect(sizes[1]).to.be.within(1, 0.9 * sizes[0]!)
    })
  }
})

describe('max.decompressed.message.bytes', () => {
  it('limits each record of a compressed batch, counted as Kafka counts it', async () => {
    await using createFixture = await brokerWith({ 'max.decompressed.message.bytes': '1000' })
    const send = (codec: string, count: number, valueBytes: number) =>
      createFixture.send(
        buildBatch(
          Array.from({ length: count }, () => ({
            key: null,
            value: Buffer.alloc(valueBytes),
            headers: [],
            timestamp: 1
          })),
          { codec: codecByName(codec) }
        )
      )
    expect([await send('gzip', 10, 993), await send('gzip', 1, 994), await send('none', 1, 2_000)]).to.deep.equal([
      0,
      'INVALID_RECORD',
      0
    ])
  })
})
