// Tests the producer's metadata handling in virtual time: added partitions, missing topics and blocked sends.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { openConnection } from '../../../../src/client/connection.ts'
import type { OutgoingRecord, Producer, Weir, WeirError } from '../../../../src/client/index.ts'
import type { WeirProducer } from '../../../../src/client/producer/producer.ts'
import { unary } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../support/failures.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { FakeCluster, FakePartition } from './fake-cluster.ts'

const TOPIC = 'flights'
const KILOBYTE = 'x'.repeat(1_000)

describe('Producer and metadata', () => {
  let time: FakeTime
  let cluster: FakeCluster
  let weir: Weir
  let hasController: boolean

  beforeEach(async () => {
    hasController = true
    time = new FakeTime()
    cluster = new FakeCluster(time, () => [
      unary(methods.admin.describeTopics, ({ names }) =>
        hasController
          ? Promise.resolve({ topics: cluster.metadata(names).topics.map((topic) => ({ topic, configs: [] })) })
          : Promise.reject(weirError('NOT_CONTROLLER', 'there is no active controller'))
      )
    ])
    cluster.create(TOPIC, 1)
    weir = await time.result(openConnection({ bootstrap: cluster.addresses }, cluster.clientPorts(7)))
    await time.result(weir.producer().send({ topic: TOPIC, value: 'first' }))
  })

  afterEach(async () => {
    await time.result(weir.close(), 200_000)
    await time.advance(5)
    expect(time.pending, 'timers and messages left behind').to.equal(0)
  })

  function addPartition(): void {
    cluster.topics.get(TOPIC)!.push(new FakePartition(2))
    cluster.metadataOffset++
  }

  const lastPartition = (_: OutgoingRecord, count: number) => count - 1
  const metadataRequests = () => cluster.brokers.reduce((sum, broker) => sum + broker.metadataRequests.length, 0)

  /** Sends the records. As each one settles, 'sent' or the name of its error is added to the returned array. */
  function sendAll(producer: Producer, records: readonly OutgoingRecord[]): string[] {
    const results: string[] = []
    for (const [index, record] of records.entries()) {
      producer.send(record).then(
        () => {
          results[index] = 'sent'
        },
        (error: WeirError) => {
          results[index] = error.name
        }
      )
    }
    return results
  }

  it('discovers an added partition while sending, with few metadata requests', async () => {
    const producer = weir.producer({ partitioner: lastPartition })
    addPartition()
    const before = metadataRequests()
    for (let count = 0; count < 99; count++) {
      await time.result(producer.send({ topic: TOPIC, value: 'x' }))
      await time.advance(98)
    }
    expect((await time.result(producer.send({ topic: TOPIC, value: 'x' }))).partition).to.equal(1)
    expect(metadataRequests() - before).to.be.within(1, 2)
  })

  it('does not use stale metadata to partition the first record after an idle period', async () => {
    const producer = weir.producer({ partitioner: lastPartition, metadataMaxAgeMs: 1_000 })
    addPartition()
    await time.advance(1_000)
    expect((await time.result(producer.send({ topic: TOPIC, value: 'x' }))).partition).to.equal(1)
  })

  it('sends to a newly added partition even if the brokers learn of it late', async () => {
    for (const broker of cluster.brokers) broker.stale = cluster.metadata([TOPIC])
    addPartition()
    const results = sendAll(
      weir.producer(),
      [0, 1, 7, 1].map((partition, index) => ({ topic: TOPIC, partition, value: String(index) }))
    )
    await time.advance(200)
    for (const broker of cluster.brokers) broker.stale = undefined
    await time.advance(1_000)
    expect(results).to.deep.equal(['sent', 'sent', 'UNKNOWN_TOPIC_OR_PARTITION', 'sent'])
    expect(cluster.topics.get(TOPIC)![1]!.values()).to.deep.equal(['1', '3'])
  })

  for (const [record, staleMs] of [
    [{ topic: TOPIC, partition: 1 }, 3_000],
    [{ topic: 'new' }, 12_000]
  ] as const) {
    it(`waits for ${JSON.stringify(record)} at a stale broker, while the controller cannot confirm it`, async () => {
      hasController = false
      for (const broker of cluster.brokers) broker.stale = cluster.metadata([TOPIC, 'new'])
      addPartition()
      cluster.create('new', 1)
      const results = sendAll(weir.producer(), [{ ...record, value: 'x' }])
      await time.advance(staleMs)
      for (const broker of cluster.brokers) broker.stale = undefined
      await time.advance(5_000)
      expect(results).to.deep.equal(['sent'])
    })
  }

  it('holds up other records only briefly for a missing partition, if the controller never responds', async () => {
    hasController = false
    const results = sendAll(
      weir.producer(),
      [7, 0].map((partition) => ({ topic: TOPIC, partition, value: 'x' }))
    )
    await time.advance(7_000)
    expect(results).to.deep.equal(['UNKNOWN_TOPIC_OR_PARTITION', 'sent'])
  })

  it('reports a missing topic as unconfirmed, if the controller never responds', async () => {
    hasController = false
    const failed = failureOf(weir.producer({ maxBlockMs: 20_000 }).send({ topic: 'missing', value: 'x' }))
    const error = await time.result(failed, 20_000)
    expect(error).to.include({ name: 'UNKNOWN_TOPIC_OR_PARTITION' })
    expect(String(error)).to.include('the active controller has not confirmed that')
  })

  it('fails only the records of an added partition that the brokers do not learn of in time', async () => {
    for (const broker of cluster.brokers) broker.stale = cluster.metadata([TOPIC])
    addPartition()
    const producer = weir.producer({ maxBlockMs: 2_000 })
    const early = sendAll(producer, [
      { topic: TOPIC, partition: 1, value: 'a' },
      { topic: TOPIC, partition: 0, value: 'b' },
      { topic: TOPIC, value: 'c' }
    ])
    await time.advance(1_500)
    const late = sendAll(producer, [{ topic: TOPIC, partition: 1, value: 'd' }])
    await time.advance(1_000)
    expect(early).to.deep.equal(['REQUEST_TIMED_OUT', 'sent', 'sent'])
    for (const broker of cluster.brokers) broker.stale = undefined
    await time.advance(2_000)
    expect(late).to.deep.equal(['sent'])
    expect(cluster.topics.get(TOPIC)!.map((one) => one.values())).to.deep.equal([['first', 'b', 'c'], ['d']])
    expect(producer.stats).to.include({ failed: 1, bufferedBytes: 0 })
  })

  it('includes an added partition in admin.offsets and in a consumer that reads to the end', async () => {
    addPartition()
    expect(await time.result(weir.admin.offsets(TOPIC, 'end'))).to.have.length(2)
    addPartition()
    const consumer = weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })
    await time.result(consumer.poll(1_000))
    expect(consumer.position(TOPIC, 2)).to.equal(0)
  })

  it('keeps the partition of a waiting record when the caller reuses the object', async () => {
    const partitions = cluster.create('other', 2)
    const producer = weir.producer()
    const record = { topic: 'other', partition: 0, value: 'a' }
    void producer.send(record)
    await time.result(producer.send(Object.assign(record, { partition: 1, value: 'b' })))
    await time.result(producer.flush())
    expect(partitions.map((partition) => partition.values())).to.deep.equal([['a'], ['b']])
  })

  it('keeps the bytes of a record that waits for newer metadata when the caller reuses the buffer', async () => {
    const producer = weir.producer()
    await time.advance(10_000)
    const value = Buffer.alloc(1)
    for (const letter of 'abc') void producer.send({ topic: TOPIC, value: value.fill(letter) })
    await time.result(producer.flush())
    expect(cluster.topics.get(TOPIC)![0]!.values()).to.deep.equal(['first', 'a', 'b', 'c'])
  })

  it('settles more than maxBufferedBytes of sends to a missing topic, and flushes', async () => {
    const producer = weir.producer({ maxBufferedBytes: 4_096 })
    const results = sendAll(
      producer,
      Array.from({ length: 10 }, () => ({ topic: 'missing', value: KILOBYTE }))
    )
    await time.result(producer.flush(), 70_000)
    expect(results).to.deep.equal(new Array(10).fill('UNKNOWN_TOPIC_OR_PARTITION'))
    expect(producer.stats).to.include({ failed: 10, bufferedBytes: 0 })
  })

  it('releases the buffer space of rejected records to blocked sends', async () => {
    cluster.create('other', 1)
    const producer = weir.producer({ maxBufferedBytes: 4_096 })
    const results = sendAll(
      producer,
      [9, 9, 9, 0].map((partition) => ({ topic: 'other', partition, value: KILOBYTE }))
    )
    await time.advance(1_000)
    expect(results.at(3)).to.equal('sent')
  })

  it('rejects lingering and blocked sends when it is discarded', async () => {
    const producer = weir.producer({ maxBufferedBytes: 4_096 }) as WeirProducer
    const results = sendAll(
      producer,
      Array.from({ length: 10 }, () => ({ topic: TOPIC, value: KILOBYTE }))
    )
    producer.discard(weirError('TRANSACTION_ABORTABLE', 'aborted'))
    await time.advance(1)
    expect(results).to.deep.equal(new Array(10).fill('TRANSACTION_ABORTABLE'))
  })

  it('fails only the record whose partitioner throws or is asynchronous', async () => {
    const cause = new Error('no partition')
    const producer = weir.producer({
      partitioner: ({ value }) => {
        if (value === 'throws') throw cause
        return value === 'async' ? (Promise.reject(cause) as never) : 0
      }
    })
    const [thrown, promised, sent] = await time.result(
      Promise.all(
        ['throws', 'async', 'x'].map((value) => producer.send({ topic: TOPIC, value }).catch((error: unknown) => error))
      )
    )
    expect(thrown).to.include({ name: 'INVALID_REQUEST', cause })
    expect((promised as WeirError).message).to.contain('returned a promise')
    expect(sent).to.include({ offset: 1 })
  })
})
