// Tests that dead jobs are kept without any setup, whatever their records contain, and for longer than those records.

import { expect } from 'chai'
import kafkajs, { Kafka, logLevel } from 'kafkajs'
import { randomBytes } from 'node:crypto'

import type { ConsumedRecord, Job } from '../../../../src/client/types.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { range, TestQueue, WAIT_MS } from './test-queue.ts'

const MIB = 1024 * 1024
const INTERNAL = '__weir_dead_jobs'
const NO_TOPIC = { 'errors.deadletterqueue.topic.name': '' }

describe('dead jobs on one broker', () => {
  const fixture = useCluster({
    controllers: 1,
    brokers: 1,
    brokerConfig: { 'log.retention.check.interval.ms': '100' }
  })
  const queueOf = (group: string) => new TestQueue(fixture.weir, group)
  const redrive = ({ group }: TestQueue) => fixture.weir.admin.redriveQueue(group)
  const trim = (topic: string, offset: number) => fixture.weir.admin.trimPartition({ topic, partition: 0 }, offset)

  async function restart(): Promise<void> {
    await fixture.cluster.broker(1).kill()
    await fixture.cluster.broker(1).start()
    await fixture.cluster.ready()
  }

  async function read(topic: string): Promise<ConsumedRecord[]> {
    const records = []
    for await (const record of fixture.weir.consumer({ topics: [topic], from: 'start', until: 'end' }))
      records.push(record)
    return records
  }

  it('are kept, counted and redriven without any setup', async () => {
    const queue = queueOf('default')
    await fixture.weir.admin.createTopic({ name: queue.topic, partitions: 2 })
    await queue.produce(10, { partitions: 2 })
    await queue.reject(10, (id) => id < 5)
    expect((await fixture.weir.admin.describeQueue(queue.group)).dead).to.equal(5)
    await restart()
    expect(await redrive(queue)).to.include({ redriven: 5, skipped: 0, error: undefined })
    expect(await queue.work(5)).to.deep.equal(range(0, 5))
    await queue.reaches({ dead: 0 })
    await using producer = fixture.weir.producer()
    expect(String(await failureOf(producer.send({ topic: INTERNAL, value: 'x' })))).to.contain('read-only')
  })

  it('are in a topic that no pattern of a Kafka client matches, and that no flood shortens', async () => {
    const queue = await queueOf('hidden').create({}, NO_TOPIC)
    await queue.produce(1)
    await queue.reject(1)
    const admin = new Kafka({ brokers: [...fixture.cluster.kafkaBootstrap], logLevel: logLevel.NOTHING }).admin()
    await admin.connect()
    try {
      const resource = { type: kafkajs.ConfigResourceTypes.TOPIC, name: INTERNAL, configNames: ['retention.bytes'] }
      const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false })
      const isListed = (await admin.listTopics()).includes(INTERNAL)
      expect([isListed, resources[0]!.configEntries[0]!.configValue]).to.deep.equal([false, '-1'])
    } finally {
      await admin.disconnect()
    }
  })

  it('are discarded if the queue opts out', async () => {
    const queue = await queueOf('discarding').create({}, { ...NO_TOPIC, 'share.dead.jobs.keep': 'false' })
    await queue.produce(2)
    await queue.reject(2)
    expect(await fixture.weir.admin.describeQueue(queue.group)).to.include({ dead: 0, keepsDeadJobs: false })
  })

  it('are redriven after the dead-letter topic has changed', async () => {
    const queue = await queueOf('moved').create({}, NO_TOPIC)
    await queue.produce(1)
    await queue.reject(1)
    await queue.create()
    await queue.produce(1, { from: 1 })
    await queue.reject(1)
    expect(await redrive(queue)).to.include({ redriven: 2 })
    expect(await queue.work(2)).to.deep.equal([0, 1])
  })

  for (const [name, settings] of [
    ['named', {}],
    ['internal', NO_TOPIC]
  ] as const) {
    it(`outlive their records, through retries, a restart and a second death (${name} topic)`, async () => {
      const queue = await queueOf(`expired-${name}`).create({}, settings)
      const sent = { key: 'k', headers: [{ key: '__dlq.errors.offset', value: '7' }], timestamp: Date.now() - 60_000 }
      await using producer = fixture.weir.producer()
      for (const id of range(0, 4)) await producer.send({ ...sent, topic: queue.topic, value: String(id) })
      const before = new Map<number, string>()
      const after = new Map<number, string>()
      await queue.work(4, (id, job) => id !== 1 && before.set(id, contentOf(job)) && job.reject())
      await queue.reaches({ deadPending: 0 })
      await trim(queue.topic, 4)
      expect((await redrive(queue)).redriven).to.equal(3)
      await restart()
      await queue.reaches({ ready: 3, dead: 0 })
      await queue.work(6, (_id, job) => (job.attempt === 1 ? job.retryAfter(50) : job.reject()))
      await queue.reaches({ dead: 3 })
      await redrive(queue)
      await queue.work(3, (id, job) => after.set(id, contentOf(job)))
      expect(after).to.deep.equal(before)
    })
  }

  it('run when redriven, whatever due time has made them dead', async () => {
    const queue = await queueOf('due').create({}, NO_TOPIC)
    await using producer = fixture.weir.producer()
    await producer.send({ topic: queue.topic, value: '0', headers: { 'weir.deliver.at': 'soon' } })
    await queue.produce(1, { from: 1 })
    await queue.work(1)
    await queue.reaches({ dead: 1 })
    await redrive(queue)
    expect(await queue.work(1)).to.deep.equal([0])
  })

  it('are reported as skipped if they have neither a record nor a copy', async () => {
    const queue = await queueOf('uncopied').create({}, { 'errors.deadletterqueue.copy.record.enable': 'false' })
    await queue.produce(3)
    await queue.reject(3)
    await trim(queue.topic, 1)
    expect(await redrive(queue)).to.include({ redriven: 2, skipped: 1 })
    await trim(queue.topic, 2)
    expect(await queue.work(1)).to.deep.equal([2])
  })

  it('include a record of the maximum size, whose letter is larger', async () => {
    const queue = await queueOf('maximum').create()
    const value = randomBytes(MIB - 100)
    await using producer = fixture.weir.producer()
    await producer.send({ topic: queue.topic, value })
    await queue.reject(1)
    expect(value.equals((await read(queue.deadLetterTopic))[0]!.value!)).to.equal(true)
  })

  it('include a record that is far too large for the dead-letter topic', async () => {
    const queue = await queueOf('oversized').create({ configs: { 'max.message.bytes': String(3 * MIB) } })
    const value = randomBytes(2 * MIB)
    await using producer = fixture.weir.producer()
    await producer.send({ topic: queue.topic, value })
    await queue.reject(1)
    const [letter] = await read(queue.deadLetterTopic)
    expect([letter!.value, textOf(letter!.headers.at(-1)!.value)]).to.deep.equal([null, 'too-large'])
    await trim(queue.topic, 1)
    await redrive(queue)
    const matches: boolean[] = []
    await queue.work(1, (_id, job) => matches.push(value.equals(job.value!)))
    expect(matches).to.deep.equal([true])
  })

  it('include records that are highly compressed, ancient, empty or full of headers', async () => {
    const queue = await queueOf('unusual').create({ configs: { 'retention.ms': '-1' } })
    const set = {
      'max.decompressed.message.bytes': String(MIB),
      'message.timestamp.before.max.ms': '3600000'
    }
    await fixture.weir.admin.alterConfigs({ scope: 'topic', name: queue.deadLetterTopic }, { set })
    await using producer = fixture.weir.producer({ compression: 'zstd' })
    for (const record of [
      { value: Buffer.alloc(3 * MIB, 'x') },
      { value: null, timestamp: 1 },
      { value: '', headers: range(0, 10_000).map(() => ({ key: '', value: null })) }
    ]) {
      await producer.send({ ...record, topic: queue.topic })
    }
    const before = new Set<string>()
    const after = new Set<string>()
    await queue.work(3, (_id, job) => before.add(contentOf(job)) && job.reject())
    await queue.reaches({ dead: 3 })
    await trim(queue.topic, 3)
    await redrive(queue)
    await queue.work(3, (_id, job) => after.add(contentOf(job)))
    expect([...before].map((content) => after.has(content))).to.deep.equal([true, true, true])
  })

  it('do not include an accepted job whose letter is written again', async () => {
    const queue = await queueOf('stale').create()
    await queue.produce(1)
    await queue.reject(1)
    await redrive(queue)
    await queue.work(1)
    const { headers, value } = (await read(queue.deadLetterTopic))[0]!
    await using producer = fixture.weir.producer()
    for (const kept of [headers, headers.slice(0, 7)])
      await producer.send({ topic: queue.deadLetterTopic, value, headers: kept })
    expect((await redrive(queue)).redriven).to.equal(0)
  })

  it('do not include a job that was accepted after a reset', async () => {
    const queue = await queueOf('reset').create()
    await queue.produce(2)
    await queue.reject(2)
    await fixture.weir.admin.resetQueue(queue.group, 1, { execute: true })
    await queue.work(1)
    expect((await redrive(queue)).redriven).to.equal(1)
    expect(await queue.work(1)).to.deep.equal([0])
  })

  it('leave the count when retention deletes their records and their letters', async () => {
    const { admin } = fixture.weir
    const queue = await queueOf('expiring').create({}, NO_TOPIC)
    await queue.produce(2)
    await queue.reject(2)
    await admin.alterConfigs({ scope: 'topic', name: INTERNAL }, { set: { 'retention.ms': '1' } })
    await until(async () => ((await read(INTERNAL)).length > 0 ? 'the letters exist' : undefined), WAIT_MS)
    await trim(queue.topic, 1)
    await restart()
    await queue.reaches({ dead: 1 })
  })
})

function textOf(bytes: Uint8Array | null): string | null {
  return bytes && Buffer.from(bytes).toString()
}

function contentOf({ headers, key, offset, timestamp, value }: Job): string {
  const pairs = headers.map((header) => [header.key, textOf(header.value)])
  return JSON.stringify([offset, timestamp, textOf(key), textOf(value), pairs])
}

describe("dead jobs beside a user's topic that has their topic's name", () => {
  const fixture = useCluster({ controllers: 1, brokers: 1 })

  it('are kept elsewhere, and leave that topic writable and deletable', async () => {
    const { admin } = fixture.weir
    await admin.createTopic({ name: INTERNAL, partitions: 1, configs: { 'cleanup.policy': 'delete' } })
    await using producer = fixture.weir.producer()
    await producer.send({ topic: INTERNAL, value: 'first' })
    const queue = await new TestQueue(fixture.weir, 'beside').create({}, NO_TOPIC)
    await queue.produce(1)
    await queue.reject(1)
    expect(await producer.send({ topic: INTERNAL, value: 'second' })).to.include({ offset: 1 })
    expect(String(await failureOf(producer.send({ topic: '__weir~dead_jobs', value: 'x' })))).to.contain('read-only')
    await admin.deleteTopic(INTERNAL)
    expect(await admin.redriveQueue(queue.group)).to.include({ redriven: 1, error: undefined })
  })
})
