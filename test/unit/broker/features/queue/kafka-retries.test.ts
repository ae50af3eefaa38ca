// Tests what happens to the records that Kafka clients fail to process: backoff, the delivery limit and dead letters.

import { expect } from 'chai'

import type { NewTopic } from '../../../../../src/client/types.ts'
import type { MemoryDisk } from '../../../../../src/testing/memory-disk.ts'
import { until } from '../../../../support/ledger.ts'
import { accept, reject, release, summaryOf } from '../../../../support/share-member.ts'
import { HOUR_MS, numbers, useQueues, type TestQueue } from './queue-fixture.ts'

const DEAD_LETTER_TOPIC = 'errors.deadletterqueue.topic.name'
const LIMIT = 'share.delivery.count.limit'
const MIB = 1024 * 1024

describe('failed records of a share group', () => {
  const queues = useQueues({
    brokers: 2,
    brokerConfig: { 'offsets.topic.replication.factor': '1', 'log.min.free.bytes': String(2 * MIB) }
  })
  const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString())

  const createTopic = (name: string, more: Partial<NewTopic> = {}) =>
    queues.base.weir.admin.createTopic({ name, partitions: 1, replicationFactor: 1, ...more })

  async function readLetters(topic: string) {
    const letters = []
    for await (const record of queues.base.weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
      const headers = Object.fromEntries(record.headers.map(({ key, value }) => [key, text(value)]))
      letters.push({ key: text(record.key), value: text(record.value), headers })
    }
    return letters
  }

  describe('backoff', () => {
    it('delays a released record, and at least doubles its minimum with each attempt', async () => {
      const queue = await queues.create({ 'share.retry.backoff.ms': '200' })
      await queue.write(['a'])
      const member = await queue.member()
      await member.take(1)
      // Jitter shortens a delay by at most half.
      for (const [index, minimumMs] of [100, 200, 400].entries()) {
        const startMs = performance.now()
        await member.acknowledge([release(0)])
        expect(summaryOf(await member.take(1))).to.equal(`0#${index + 2}`)
        expect(performance.now() - startMs).to.be.at.least(minimumMs)
      }
    })

    it('is limited by share.retry.backoff.max.ms', async () => {
      const queue = await queues.create({ 'share.retry.backoff.ms': HOUR_MS, 'share.retry.backoff.max.ms': '10' })
      await queue.write(['a'])
      const member = await queue.member()
      await member.take(1)
      await member.acknowledge([release(0)])
      expect(summaryOf(await member.take(1))).to.equal('0#2')
    })

    it('does not hold up later records, however far they are from the waiting one', async () => {
      const queue = await queues.create({
        'share.retry.backoff.ms': HOUR_MS,
        'share.partition.max.record.locks': '100'
      })
      await queue.write(numbers(600))
      const member = await queue.member()
      await member.take(1)
      await member.acknowledge([release(0)])
      for (let first = 1; first < 496; first += 100) {
        const { deliveries } = await member.fetch({ maxRecords: 500 })
        expect([deliveries[0]!.offset, deliveries.length]).to.deep.equal([first, 100])
        expect((await member.fetch()).deliveries).to.deep.equal([])
        expect(await member.acknowledge([accept(first, first + 99)])).to.equal('NONE')
      }
      await queue.untilStartOffset(0)
    })
  })

  describe('dead letters', () => {
    it('have the original record and describe the failure', async () => {
      await createTopic('dead')
      const queue = await queues.create({ [DEAD_LETTER_TOPIC]: 'dead', [LIMIT]: '2' })
      await using producer = queues.base.weir.producer()
      const timestamp = Date.now()
      for (const key of ['a', 'b'])
        await producer.send({ topic: queue.name, key, value: `${key}!`, headers: { h: key }, timestamp })
      const member = await queue.member({ memberId: 'm' })
      await member.take(2)
      await member.acknowledge([reject(0), release(1)])
      await member.take(1)
      await member.acknowledge([release(1)])
      await queue.untilStartOffset(2)
      const letter = (key: string, offset: number, count: number, message: string) => ({
        key,
        value: `${key}!`,
        headers: {
          h: key,
          '__dlq.errors.topic': queue.name,
          '__dlq.errors.partition': '0',
          '__dlq.errors.offset': String(offset),
          '__dlq.errors.group': queue.name,
          '__dlq.errors.delivery.count': String(count),
          '__dlq.errors.message': message,
          '__dlq.errors.topic.id': queue.topicId,
          '__dlq.errors.worker': 'm',
          '__dlq.errors.timestamp': String(timestamp),
          '__dlq.errors.content': 'copied'
        }
      })
      expect(await readLetters('dead')).to.deep.equal([
        letter('a', 0, 1, 'Offset rejected by client.'),
        letter('b', 1, 2, 'Offset delivery count exceeded the threshold.')
      ])
    })

    it('include a record that crashes every consumer, but not the records in its batch', async () => {
      await createTopic('poison')
      const queue = await queues.create({ [DEAD_LETTER_TOPIC]: 'poison', [LIMIT]: '3' })
      await queue.write(['a', 'b', 'crash', 'c'])
      const accepted: unknown[] = []
      for (let crashes = 0; crashes < 3 || accepted.length < 3;) {
        const member = await queue.member()
        const deliveries = await member.take(1, { maxRecords: 100 })
        if (deliveries.some(({ value }) => value === 'crash')) crashes++
        else {
          expect(await member.acknowledge(deliveries.map(({ offset }) => accept(offset)))).to.equal('NONE')
          accepted.push(...deliveries.map(({ value }) => value))
        }
        member.client.close()
      }
      await queue.untilStartOffset(4)
      expect(accepted).to.have.members(['a', 'b', 'c'])
      expect((await readLetters('poison')).map(({ value }) => value)).to.deep.equal(['crash'])
    })

    it('are redriven from their copies after part of their batch was deleted', async () => {
      const { admin } = queues.base.weir
      const queue = await queues.create({ 'share.dead.jobs.keep': 'true' })
      await queue.write(['a', 'b', 'c'])
      const member = await queue.member()
      await member.take(3)
      await member.acknowledge([reject(0), reject(1), reject(2)])
      await queue.untilStartOffset(3)
      await admin.trimPartition({ topic: queue.name, partition: 0 }, 2)
      await admin.redriveQueue(queue.name)
      expect((await member.take(3)).map(({ value }) => value)).to.deep.equal(['a', 'b', 'c'])
    })

    it('are discarded without a dead-letter topic', async () => {
      const queue = await queues.create()
      await queue.write(['a'])
      const member = await queue.member()
      await member.take(1)
      await member.acknowledge([reject(0)])
      await queue.untilStartOffset(1)
    })

    /**
     * Rejects a record whose dead letter fails with `cause`. The record must stay unfinished without holding up the
     * next one, and must reach `topic` after `repair`.
     */
    async function expectPending(
      queue: TestQueue,
      topic: string,
      cause: string,
      repair: () => Promise<unknown>,
      damage?: () => Promise<void>
    ) {
      await queue.write(['rejected', 'next'])
      const member = await queue.member()
      await member.take(1)
      await damage?.()
      expect(await member.acknowledge([reject(0)])).to.equal('NONE')
      expect(summaryOf(await member.take(1))).to.equal('1#1')
      expect(await member.acknowledge([accept(1)])).to.equal('NONE')
      await until(async () => {
        const { partitions } = await queues.base.weir.admin.describeQueue(queue.name)
        const message = partitions[0]?.deadLetterError?.message ?? 'no write has failed'
        return message.includes(cause) ? undefined : message
      })
      expect((await member.fetch()).deliveries).to.deep.equal([])
      await queue.untilStartOffset(0)
      await repair()
      await queue.untilStartOffset(2)
      expect((await readLetters(topic)).map(({ value }) => value)).to.deep.equal(['rejected'])
    }

    it('wait while their topic is missing', async () => {
      await expectPending(await queues.create({ [DEAD_LETTER_TOPIC]: 'missing' }), 'missing', 'does not exist', () =>
        createTopic('missing')
      )
    })

    it('wait while their topic is the source itself', async () => {
      await createTopic('other')
      const queue = await queues.create()
      await queue.configure({ [DEAD_LETTER_TOPIC]: queue.name })
      // The leader of the new topic also knows the setting.
      await queue.recreateTopic()
      await expectPending(queue, 'other', 'the source topic itself', () =>
        queue.configure({ [DEAD_LETTER_TOPIC]: 'other' })
      )
      expect(await readLetters(queue.name)).to.have.length(2)
    })

    it('wait while their topic is compacted', async () => {
      const name = 'compacted'
      await createTopic(name, { configs: { 'cleanup.policy': 'compact' } })
      await expectPending(await queues.create({ [DEAD_LETTER_TOPIC]: name }), name, 'is compacted', () =>
        queues.base.weir.admin.alterConfigs({ scope: 'topic', name }, { unset: ['cleanup.policy'] })
      )
    })

    it('wait while the disk of their topic is full', async () => {
      const { cluster, weir } = queues.base
      const queue = await queues.create({ [DEAD_LETTER_TOPIC]: 'full' })
      const coordinator = await queue.coordinator()
      const other = 3 - coordinator
      await queue.recreateTopic({ assignment: [[coordinator]] })
      await weir.admin.createTopic({ name: 'full', assignment: [[other]] })
      await weir.admin.offsets('full', 'end')
      const disk = cluster.broker(other).disk as MemoryDisk
      const fill = () => {
        disk.setCapacity(disk.view().reduce((sum, { size }) => sum + size, MIB))
        return until(async () =>
          (await weir.admin.describeCluster()).brokers[other - 1]!.full ? undefined : 'not full yet'
        )
      }
      await expectPending(queue, 'full', 'log.min.free.bytes', () => Promise.resolve(disk.setCapacity(Infinity)), fill)
    })
  })
})
