// Tests that multi-megabyte records work with every API and background task when the topic's limits allow them.

import { expect } from 'chai'
import { createHash, randomBytes } from 'node:crypto'

import { addConsume } from '../../../src/cli/commands/consume.ts'
import { addProduce } from '../../../src/cli/commands/produce.ts'
import type { WeirError } from '../../../src/client/index.ts'
import { fetch, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { recordsIn } from '../../../src/lib/records/record.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { MemoryDisk } from '../../../src/testing/memory-disk.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { failureOf } from '../../support/failures.ts'
import { useCluster, type ClusterFixture } from '../../support/cluster-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { expectSameReplicas } from '../../support/replicas.ts'

const TIMEOUT_MS = 30_000
const MB = 1_000_000
/** Uses a long broker session timeout, because all nodes share one event loop and copying large records blocks it. */
const CLUSTER_OPTIONS = { controllers: 1, brokers: 2, controllerConfig: { 'broker.session.timeout.ms': '10000' } }

/** Returns random text of the given length, which compresses poorly. */
const valueOf = (bytes: number) => Buffer.from(randomBytes((bytes * 3) / 4).toString('base64'))
const digest = (value: Uint8Array | null | undefined) => createHash('md5').update(value!).digest('hex')

async function create(
  { weir }: ClusterFixture,
  name: string,
  configs: Readonly<Record<string, string>> = {}
): Promise<void> {
  await weir.admin.createTopic({ name, assignment: [[1, 2]], configs: { 'max.message.bytes': '10485760', ...configs } })
  await weir.admin.waitForTopic(name, TIMEOUT_MS)
}

async function digests({ weir }: ClusterFixture, topic: string): Promise<string[]> {
  const found: string[] = []
  for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
    found.push(digest(value))
  }
  return found
}

describe('a record of 9 MB', () => {
  const fixture = useCluster({
    ...CLUSTER_OPTIONS,
    brokerConfig: { 'log.cleaner.backoff.ms': '100', 'log.tail.cache.bytes': '0' }
  })
  const value = valueOf(9 * MB)

  it('is produced and consumed with the SDK, replicated, repaired and reassigned', async () => {
    const { cluster, weir } = fixture
    await create(fixture, 'sdk')
    await weir.producer().send({ topic: 'sdk', value })
    await expectSameReplicas(cluster, weir, 'sdk')
    const { directory, disk } = cluster.broker(1)
    ;(disk as MemoryDisk).openNow(`${directory}/sdk-0/${'0'.repeat(20)}.log`).writeNow([Buffer.from('?')], 5 * MB)
    expect(await digests(fixture, 'sdk')).to.deep.equal([digest(value)])
    await expectSameReplicas(cluster, weir, 'sdk')
    for (const replicas of [[1], [2]]) {
      await weir.admin.movePartitions([{ topic: 'sdk', partition: 0, replicas }])
      await until(async () => ((await weir.admin.listMoves()).length === 0 ? undefined : 'still moving'), TIMEOUT_MS)
    }
    expect(await digests(fixture, 'sdk')).to.deep.equal([digest(value)])
  })

  it('is produced and fetched over the Kafka protocol', async () => {
    await create(fixture, 'kafka')
    const client = await KafkaClient.connect(fixture.cluster.broker(1).kafkaAddress)
    const records = buildBatch([{ key: null, value, headers: [], timestamp: Date.now() }])
    const produced = await client.send(produce, 7, {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name: 'kafka', partitionData: [{ index: 0, records }] }]
    })
    expect(produced.responses[0]!.partitionResponses[0]!.errorCode).to.equal(0)
    const { responses } = await client.send(fetch, 11, {
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: MB,
      topics: [{ topic: 'kafka', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: MB }] }]
    })
    client.close()
    expect([...recordsIn(responses[0]!.partitions[0]!.records!)].map((record) => digest(record.value))).to.deep.equal([
      digest(value)
    ])
  })

  it('is produced and fetched over gRPC as a structured record', async () => {
    await create(fixture, 'grpc')
    const peer = grpcNetwork().dial(fixture.cluster.broker(1).address)
    const records = { compression: '', records: [{ value, headers: [], timestamp: 0, offset: 0 }] }
    await peer.call(
      methods.data.produce,
      {
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        partitions: [{ topic: 'grpc', partition: 0, records }]
      },
      TIMEOUT_MS
    )
    const { partitions } = await peer.call(
      methods.data.fetch,
      {
        maxWaitMs: 0,
        minBytes: 0,
        maxBytes: 0,
        form: 0,
        partitions: [{ topic: 'grpc', partition: 0, offset: 0, maxBytes: 0 }]
      },
      TIMEOUT_MS
    )
    peer.close()
    expect(partitions[0]!.records.map((record) => digest(record.value))).to.deep.equal([digest(value)])
  })

  it('is produced and consumed with the command line', async () => {
    await create(fixture, 'cli')
    const io = { connect: () => fixture.cluster.connect() }
    const produced = await run([addProduce], ['produce', 'cli'], { io, input: `${value.toString()}\n` })
    expect(produced.code, produced.err).to.equal(0)
    const consumed = await run([addConsume], ['consume', 'cli', '--from', 'start', '--until', 'end', '--print', '%v'], {
      io
    })
    expect(digest(Buffer.from(consumed.out.trimEnd()))).to.equal(digest(value))
  })

  it('survives recompression and compaction', async () => {
    await create(fixture, 'compacted', {
      'cleanup.policy': 'compact',
      'max.compaction.lag.ms': '200',
      'compression.type': 'zstd',
      'compression.zstd.level': '6'
    })
    const newer = valueOf(9 * MB)
    const producer = fixture.weir.producer()
    for (const one of [value, newer]) await producer.send({ topic: 'compacted', key: 'k', value: one })
    await until(async () => {
      const found = await digests(fixture, 'compacted')
      return found.join() === digest(newer) ? undefined : `${found.length} records`
    }, TIMEOUT_MS)
  })

  it('is rejected by a topic with the default limit, and so is a record above max.request.bytes', async () => {
    await create(fixture, 'default', { 'max.message.bytes': '1048588' })
    await create(fixture, 'unlimited', { 'max.message.bytes': '2147483647' })
    const producer = fixture.weir.producer()
    for (const [topic, bytes, setting] of [
      ['default', 9 * MB, 'max.message.bytes'],
      ['unlimited', 20 * MB, 'max.request.bytes']
    ] as const) {
      const error = (await failureOf(producer.send({ topic, value: valueOf(bytes) }))) as WeirError
      expect(error.name).to.equal('MESSAGE_TOO_LARGE')
      expect(error.message).to.contain(setting)
      await producer.send({ topic, value: 'small' })
    }
  })

  it('is stored only once when a later oversized request closes the connection before its response', async () => {
    await create(fixture, 'followed')
    const producer = fixture.weir.producer()
    await producer.send({ topic: 'followed', value: 'small' })
    // The leader cannot acknowledge anything without its follower.
    fixture.cluster.broker(2).isolate()
    const [, error] = await Promise.all([
      producer.send({ topic: 'followed', value }),
      failureOf(producer.send({ topic: 'followed', value: valueOf(20 * MB) })).finally(() => {
        fixture.cluster.broker(2).heal()
      })
    ])
    expect((error as WeirError).name).to.equal('MESSAGE_TOO_LARGE')
    expect(await digests(fixture, 'followed')).to.deep.equal([digest(Buffer.from('small')), digest(value)])
  })
})

describe('a record of 20 MB', () => {
  const fixture = useCluster({ ...CLUSTER_OPTIONS, brokerConfig: { 'max.request.bytes': String(32 * MB) } })

  it('is produced, replicated and consumed when max.request.bytes is raised too', async () => {
    await create(fixture, 'larger', { 'max.message.bytes': '2147483647' })
    const value = valueOf(20 * MB)
    await fixture.weir.producer().send({ topic: 'larger', value })
    await expectSameReplicas(fixture.cluster, fixture.weir, 'larger')
    expect(await digests(fixture, 'larger')).to.deep.equal([digest(value)])
  })
})
