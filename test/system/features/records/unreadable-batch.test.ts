// Tests that a corrupt zstd batch that native validation has accepted costs only its own records.

import { expect } from 'chai'
import { once } from 'node:events'

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { grpcNetwork } from '../../../../src/lib/rpc/grpc-network.ts'
import { LOG_SUFFIX, offsetFileName } from '../../../../src/lib/storage/file-names.ts'
import { restoreAll, useCluster } from '../../../support/cluster-fixture.ts'
import { compact, EAGER_COMPACTION, FAST_CLEANER, readWithSdk } from '../../../support/compacted-topics.ts'
import { readableBatchOfSameSize, unreadableBatch } from '../../../support/unreadable-batch.ts'
import { idOf, TestQueue } from '../queue/test-queue.ts'
import { ThinClient } from './thin-client.ts'

const TIMEOUT_MS = 60_000
/** A broker changes only the fields before a batch's checksum. */
const CRC_AT = 17

describe('a zstd batch that only native decoders accept', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1, brokerConfig: FAST_CLEANER })

  async function produce(topic: string, batch = unreadableBatch({ timestamp: Date.now() })): Promise<number> {
    const peer = grpcNetwork().dial(fixture.cluster.broker(1).address)
    try {
      const partitions = [{ topic, partition: 0, batch }]
      const request = { acks: -1, timeoutMs: TIMEOUT_MS, partitions }
      return (await peer.call(methods.data.produce, request, TIMEOUT_MS)).partitions[0]!.status!.code
    } finally {
      peer.close()
    }
  }

  /** Not every host has a decoder that accepts the batch, so it replaces a valid one of the same size in the file. */
  async function store(topic: string): Promise<void> {
    const timestamp = Date.now()
    const valid = readableBatchOfSameSize(timestamp)
    expect(await produce(topic, valid)).to.equal(0)
    const broker = fixture.cluster.broker(1)
    await broker.stop()
    const path = `${broker.directory}/${topic}-0/${offsetFileName(0, LOG_SUFFIX)}`
    const file = await broker.disk.open(path, { create: false })
    const log = Buffer.alloc(file.size())
    file.readNow(log, 0)
    file.writeNow([unreadableBatch({ timestamp }).subarray(CRC_AT)], log.indexOf(valid.subarray(CRC_AT)))
    await file.sync()
    await file.close()
    await restoreAll(fixture.cluster)
  }

  /** The batch has the offsets 1 to 3. The records around it have the same key, and their offsets as values. */
  async function fill(topic: string): Promise<string> {
    await fixture.weir.admin.createTopic({ name: topic, partitions: 1, ifNotExists: true })
    await using producer = fixture.weir.producer()
    await producer.send({ topic, key: 'k', value: '0' })
    await store(topic)
    await producer.send({ topic, key: 'k', value: '4' })
    return topic
  }

  it('is rejected by a topic that is compacted or recompressed', async () => {
    const topics = { compacted: { 'cleanup.policy': 'compact' }, recompressed: { 'compression.type': 'gzip' } }
    for (const [name, configs] of Object.entries(topics)) {
      await fixture.weir.admin.createTopic({ name, partitions: 1, configs })
      expect(await produce(name), name).to.equal(ErrorCode.INVALID_RECORD)
    }
  })

  it('is skipped by a consumer, with a warning', async () => {
    const topic = await fill('consumed')
    const warned = once(process, 'warning')
    expect(await readWithSdk(fixture.weir, topic)).to.deep.equal(['k=0', 'k=4'])
    expect((await warned)[0]).to.include({ code: 'WEIR_BATCH_SKIPPED' })
  })

  it('is skipped by a search, with a warning', async () => {
    const topic = await fill('searched')
    for (const order of ['oldest', 'newest'] as const) {
      const { records, stoppedBy, warnings } = await fixture.weir.search({ topic, order })
      expect(records.map(({ offset }) => offset)).to.have.members([0, 4])
      expect([stoppedBy, warnings?.map(({ code }) => code)]).to.deep.equal(['end', ['undecoded-records']])
      expect(warnings![0]!.message).to.contain('offsets 1 to 3 of searched-0')
    }
  })

  it('is skipped by a subscription, with a notice', async () => {
    const topic = await fill('subscribed')
    const client = new ThinClient(fixture.cluster.broker(1).address)
    try {
      for (const group of ['', 'subscribers']) {
        const stream = client.subscribe({ topics: [topic], group, untilEnd: true }).ackAll()
        expect(await stream.ended).to.equal('OK: OK')
        expect(stream.values).to.deep.equal(['0', '4'])
        const notices = stream.responses.flatMap(({ nextOffset, notice }) =>
          notice ? [[notice.reason, notice.previousOffset, nextOffset]] : []
        )
        expect(notices).to.deep.equal([['RECORDS_UNREADABLE', 1, 4]])
      }
    } finally {
      client.close()
    }
  })

  it('does not stop the compaction of a topic whose policy has changed', async () => {
    const topic = await fill('changed')
    await fixture.weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: EAGER_COMPACTION })
    await compact(fixture.cluster, fixture.weir, topic, 2)
    expect(await readWithSdk(fixture.weir, topic)).to.deep.equal(['k=4'])
  })

  it('becomes dead jobs, which can be redriven and canceled', async () => {
    const { admin } = fixture.weir
    const queue = await new TestQueue(fixture.weir, 'queued').create({}, { 'share.delivery.count.limit': '2' })
    await fill(queue.topic)
    const done: number[] = []
    const worker = fixture.weir.worker({ group: queue.group, topics: [queue.topic] }, (job) => {
      done.push(idOf(job))
    })
    try {
      await queue.reaches({ ready: 0, inFlight: 0, dead: 3, deadPending: 0 })
    } finally {
      await worker.close()
    }
    expect(done).to.deep.equal([0, 4])
    const states = []
    for await (const { headers } of fixture.weir.consumer({
      topics: [queue.deadLetterTopic],
      from: 'start',
      until: 'end'
    })) {
      states.push(Buffer.from(headers.find(({ key }) => key === '__dlq.errors.content')!.value!).toString())
    }
    expect(states).to.deep.equal(['unreadable', 'unreadable', 'unreadable'])
    expect(await admin.redriveQueue(queue.group)).to.include({ redriven: 3, error: undefined })
    await queue.reaches({ ready: 3, dead: 0 })
    expect(await admin.cancelJobs(queue.group, { topic: queue.topic, states: ['ready'] })).to.include({ count: 3 })
  })
})
