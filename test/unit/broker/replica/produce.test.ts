// Tests when a produce request completes, what it returns, and whether its records are written.

import { expect } from 'chai'

import { produce, type ProduceOutcome, type ProducePartition } from '../../../../broker/replica/produce/produce.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { codecOf } from '../../../../src/lib/records/batch.ts'
import { codecByName, type CompressionCodec } from '../../../../src/lib/records/compression.ts'
import { batchesIn, recordsIn } from '../../../../src/lib/records/record.ts'
import { batch } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const TIMEOUT_MS = 1_000

/** A fixture in which broker 1 leads two partitions. Broker 2 follows `orders-0`, and `orders-1` has no followers. */
class ProduceFixture {
  readonly time = new FakeTime()
  broker!: ReplicaFixture

  async start(settings: Readonly<Record<string, string>> = {}, ...more: readonly MetadataRecord[]): Promise<this> {
    this.broker = await start(this.time, fakeData(this.time), settings)
    await this.broker.apply(...brokers(1, 2), ...topic(TOPIC_ID, 'orders', [1, 2], [1]), ...more)
    return this
  }

  log(partition = 0) {
    return this.broker.replicas.partition(TOPIC_ID, partition)!.log
  }

  /** Acknowledges all records before `offset` on behalf of the follower. */
  ack(offset: number): void {
    this.broker.replicas.partition(TOPIC_ID, 0)!.leader!.acknowledge({
      replicaId: 2,
      brokerEpoch: 2,
      leaderEpoch: 0,
      offset,
      logStartOffset: 0
    })
  }

  /**
   * Sends a produce request. When the request completes, `text` in the returned object is set to the base offset or
   * error of each partition.
   */
  produce(acks: number, ...partitions: readonly Partial<ProducePartition>[]): { text?: string; afterMs?: number } {
    const response: { text?: string; afterMs?: number } = {}
    const fromMs = this.time.monotonicMs()
    const addOrVerifyPartition = () => Promise.resolve(undefined)
    produce(
      {
        ...this.broker.ports,
        replicas: this.broker.replicas,
        image: this.broker.image,
        addOrVerifyPartition
      },
      {
        principal: ANONYMOUS,
        acks,
        timeoutMs: TIMEOUT_MS,
        partitions: partitions.map((one) => ({
          topic: 'orders',
          partition: 0,
          leaderEpoch: -1,
          batch: batch(0),
          ...one
        }))
      },
      (outcomes) => {
        expect(response.text, 'answered once').to.equal(undefined)
        response.text = outcomes.map(outline).join()
        response.afterMs = this.time.monotonicMs() - fromMs
      }
    )
    return response
  }
}

function outline({ baseOffset, fault }: ProduceOutcome): string {
  if (fault === undefined) return String(baseOffset)
  expect(baseOffset).to.equal(-1)
  return errorName(fault.code)
}

describe('produce', () => {
  it('completes after the append with acks 0 and 1, and after replication with acks -1', async () => {
    const producing = await new ProduceFixture().start()
    expect([0, 1].map((acks) => producing.produce(acks, {}, { partition: 1 }).text)).to.deep.equal(['0,0', '1,1'])
    const all = producing.produce(-1, {}, { partition: 1 })
    await producing.time.advance(100)
    expect([producing.log().flushedOffset, producing.log(1).highWatermark, all.text]).to.deep.equal([3, 3, undefined])
    producing.ack(2)
    expect(all.text).to.equal(undefined)
    producing.ack(3)
    expect(all).to.deep.equal({ text: '2,2', afterMs: 100 })
    expect(producing.broker.replicas.waiterLimit.used).to.equal(0)
    await producing.broker.stop()
  })

  it('times out at its deadline and reports a separate outcome for each partition', async () => {
    const producing = await new ProduceFixture().start()
    const response = producing.produce(-1, {}, { partition: 1 })
    await producing.time.advance(2 * TIMEOUT_MS)
    expect(response).to.deep.equal({ text: 'REQUEST_TIMED_OUT,0', afterMs: TIMEOUT_MS })
    expect([producing.broker.replicas.waiterLimit.used, producing.log().logEndOffset]).to.deep.equal([0, 1])
    producing.ack(1)
    await producing.broker.stop()
  })

  it('fails immediately when another broker becomes leader, because the records may be lost', async () => {
    const producing = await new ProduceFixture().start()
    const response = producing.produce(-1, {})
    await producing.time.advance(10)
    await producing.broker.apply({
      kind: 'partitionChange',
      topicId: TOPIC_ID,
      partition: 0,
      partitionEpoch: 1,
      leader: 2
    })
    expect(response).to.deep.equal({ text: 'NOT_LEADER_OR_FOLLOWER', afterMs: 10 })
    expect(producing.produce(1, {}).text).to.equal('NOT_LEADER_OR_FOLLOWER')
    await producing.broker.stop()
  })

  it('writes nothing when the ISR is too small for acks -1', async () => {
    const producing = await new ProduceFixture().start(
      {},
      {
        kind: 'config',
        scope: 'topic',
        name: TOPIC_ID,
        key: 'min.insync.replicas',
        value: '2'
      },
      {
        kind: 'partitionChange',
        topicId: TOPIC_ID,
        partition: 0,
        partitionEpoch: 1,
        isr: [1]
      }
    )
    expect(producing.produce(-1, {}).text).to.equal('NOT_ENOUGH_REPLICAS')
    expect(producing.log().logEndOffset).to.equal(0)
    expect(producing.produce(1, {}).text).to.equal('0')
    await producing.broker.stop()
  })

  it('writes nothing at the limit on parked requests', async () => {
    const producing = await new ProduceFixture().start({ 'max.parked.requests': '2' })
    const waiting = [producing.produce(-1, {}), producing.produce(-1, {})]
    expect(producing.produce(-1, {}).text).to.equal('THROTTLING_QUOTA_EXCEEDED')
    expect(producing.log().logEndOffset).to.equal(2)
    await producing.time.advance(10)
    producing.ack(2)
    expect(waiting.map(({ text }) => text)).to.deep.equal(['0', '1'])
    const next = producing.produce(-1, {})
    await producing.time.advance(10)
    producing.ack(3)
    expect(next.text).to.equal('2')
    await producing.broker.stop()
  })

  it('counts a request once toward the limit on parked requests, however many partitions it has', async () => {
    const wide = topic('2'.repeat(32), 'wide', [1, 2], [1, 2], [1, 2])
    const producing = await new ProduceFixture().start({ 'max.parked.requests': '2' }, ...wide)
    const send = () => producing.produce(-1, ...[0, 1, 2].map((partition) => ({ topic: 'wide', partition })))
    const { waiterLimit } = producing.broker.replicas
    const waiting = [send(), send()]
    expect([waiterLimit.used, send().text]).to.deep.equal([2, Array(3).fill('THROTTLING_QUOTA_EXCEEDED').join()])
    await producing.time.advance(TIMEOUT_MS + 1)
    for (const { text } of waiting) expect(text).to.equal(Array(3).fill('REQUEST_TIMED_OUT').join())
    expect(waiterLimit.used).to.equal(0)
    await producing.broker.stop()
  })

  it('rejects one partition and accepts the other', async () => {
    const producing = await new ProduceFixture().start()
    const corruptBatch = batch(0)
    corruptBatch[corruptBatch.length - 1]! ^= 1
    expect(
      producing.produce(1, { batch: corruptBatch }, { partition: 1 }, { partition: 7 }, { topic: 'gone' }).text
    ).to.equal('CORRUPT_MESSAGE,0,UNKNOWN_TOPIC_OR_PARTITION,UNKNOWN_TOPIC_OR_PARTITION')
    expect(producing.produce(1, { leaderEpoch: 3 }).text).to.equal('UNKNOWN_LEADER_EPOCH')
    expect(producing.produce(2, {}, {}).text).to.equal('INVALID_REQUIRED_ACKS,INVALID_REQUIRED_ACKS')
    expect(producing.log().logEndOffset).to.equal(0)
    await producing.broker.stop()
  })

  it('recompresses batches according to compression.type and keeps their order', async () => {
    const setting = (key: string, value: string): MetadataRecord => ({
      kind: 'config',
      scope: 'topic',
      name: TOPIC_ID,
      key,
      value
    })
    const producing = await new ProduceFixture().start(
      {},
      setting('compression.type', 'uncompressed'),
      setting('max.message.bytes', '500')
    )
    const sent = (valueBytes: number, codec?: CompressionCodec) => ({
      partition: 1,
      batch: batch(0, { valueBytes, ...(codec === undefined ? {} : { codec }) })
    })
    const gzip = codecByName('gzip')!
    const responses = [sent(300, gzip), sent(1_000, gzip), sent(20), sent(200, gzip)].map((one) =>
      producing.produce(-1, one)
    )
    await producing.time.settle()
    expect(responses.map(({ text }) => text)).to.deep.equal(['0', 'MESSAGE_TOO_LARGE', '1', '2'])
    const log = producing.log(1)
    const { bytes } = await log.read({ offset: 0, endOffset: 3, maxBytes: 10_000, atLeastOneBatch: true })
    expect([...batchesIn(bytes)].map((at) => codecOf(bytes, at))).to.deep.equal([0, 0, 0])
    expect([...recordsIn(bytes)].map(({ value }) => value!.length)).to.deep.equal([300, 20, 200])
    await producing.broker.stop()
  })
})
