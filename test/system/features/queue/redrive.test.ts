// Tests the redrive of dead letters in a cluster: who receives them, repetition, interruption, and missing records.

import { expect } from 'chai'

import { requeueFound } from '../../../../broker/features/queue/admin/share-links.ts'
import { err, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { range, TestQueue, WAIT_MS } from './test-queue.ts'

for (const level of [2, 3]) describe(`redrive at feature level ${level}`, () => testRedrive(level))

function testRedrive(level: number): void {
  const hasIndex = level >= 3
  const fixture = useCluster({
    controllers: 1,
    brokers: 3,
    brokerConfig: { 'log.cleaner.backoff.ms': '100' },
    controllerConfig: { 'initial.feature.level': String(level) }
  })
  const queueOf = (group: string, topic?: string, deadLetterTopic?: string) =>
    new TestQueue(fixture.weir, group, topic, deadLetterTopic)
  const redrive: typeof fixture.weir.admin.redriveQueue = (...args) => fixture.weir.admin.redriveQueue(...args)

  it('reaches only its own queue, even if another shares the topic and the dead-letter topic', async () => {
    const mine = queueOf('mine', 'shared', 'dlq.shared')
    const other = queueOf('other', 'shared', 'dlq.shared')
    await mine.create({ partitions: 3 })
    await other.create()
    await mine.produce(30, { partitions: 3 })
    await mine.reject(30, (id) => id < 10)
    await other.reject(30, (id) => id >= 25)
    const ends = async () =>
      (await fixture.weir.admin.describeQueue('other')).partitions.map(({ endOffset }) => endOffset)
    expect(await redrive('mine')).to.include({
      redriven: 10,
      skipped: 0,
      totalOffsets: hasIndex ? 10 : 15,
      remainingOffsets: 0,
      error: undefined
    })
    expect(await fixture.weir.admin.describeQueue('mine')).to.include({ ready: 10, dead: 0 })
    expect(await fixture.weir.admin.describeQueue('other')).to.include({ ready: 0, dead: 5 })
    expect(await ends()).to.deep.equal([10, 10, 10])
    const attempts = new Set<number>()
    expect(await mine.work(10, (_id, { attempt }) => attempts.add(attempt))).to.deep.equal(range(0, 10))
    expect([...attempts]).to.deep.equal([1])
    expect(await redrive('other')).to.include({ redriven: 5 })
    expect(await other.work(5)).to.deep.equal(range(25, 30))
  })

  it('sends each letter back once when it is repeated, limited or run twice at a time', async () => {
    const queue = await queueOf('repeated').create()
    await queue.produce(20)
    await queue.reject(20)
    expect(await redrive('repeated', { limit: 3 })).to.include({ redriven: 3, remainingOffsets: 17 })
    await queue.reaches({ ready: 3, dead: 17 })
    // One of the three fails again, and gets a second letter.
    await queue.reject(3, (id) => id === 1)
    const results = await Promise.all([redrive('repeated'), redrive('repeated')])
    expect(results.map(({ error }) => error)).to.deep.equal([undefined, undefined])
    expect(results[0].redriven + results[1].redriven).to.equal(18)
    expect(await queue.work(18)).to.deep.equal([1, ...range(3, 20)])
    expect(await redrive('repeated')).to.include({ redriven: 0, totalOffsets: 0 })
    expect(await fixture.weir.admin.describeQueue('repeated')).to.include({ ready: 0, dead: 0 })
  })

  it('ends although a running worker rejects every record again', async () => {
    const queue = await queueOf('endless').create()
    await queue.produce(5)
    let deliveries = 0
    const worker = fixture.weir.worker({ group: queue.group, topics: [queue.topic] }, (job) => {
      deliveries++
      job.reject()
    })
    await queue.reaches({ dead: 5 })
    expect(await redrive('endless')).to.include({ redriven: 5, error: undefined })
    await queue.reaches({ dead: 5, ready: 0, inFlight: 0, deadPending: 0 })
    await worker.close()
    expect(deliveries).to.equal(10)
  })

  it('continues after it was aborted and the coordinator and the leader were killed', async () => {
    const { cluster, weir } = fixture
    const queue = await queueOf('interrupted').create()
    await queue.produce(1_500)
    await queue.reject(1_500)
    const stop = new AbortController()
    const first = await redrive('interrupted', { signal: stop.signal, onProgress: () => stop.abort() })
    expect(first.redriven).to.be.within(1, 1_000)
    const sentBack = await queue.work(first.redriven)
    for (const id of new Set([
      (await weir.admin.describeQueue(queue.group)).coordinator,
      await cluster.leaderOf(queue.topic, 0)
    ])) {
      await cluster.broker(id).kill()
      await cluster.broker(id).start()
      await cluster.ready()
    }
    expect(await redrive('interrupted')).to.include({ redriven: 1_500 - first.redriven, error: undefined })
    expect([...sentBack, ...(await queue.work(1_500 - first.redriven))]).to.deep.equal(range(0, 1_500))
  })

  it('keeps the letters of a partition without a leader, and does not repeat the others', async () => {
    const { cluster } = fixture
    const queue = await queueOf('offline').create({ assignment: [[1], [2]] })
    await queue.produce(10, { partitions: 2 })
    await queue.reject(10)
    await cluster.broker(1).stop()
    const partial = await redrive('offline', { stallTimeoutMs: 1_000 })
    expect(partial).to.include({ redriven: 5, skipped: 0 })
    expect(partial.error?.message).to.contain('offline-jobs-0')
    await cluster.broker(1).start()
    expect(await redrive('offline')).to.include({ redriven: 5, error: undefined })
    expect(await queue.work(10)).to.deep.equal(range(0, 10))
  })

  it('skips the letters of a re-created topic, instead of repeating its new records', async () => {
    const queue = await queueOf('recreated').create()
    await queue.produce(3)
    await queue.reject(3)
    await fixture.weir.admin.deleteTopic(queue.topic)
    await queue.create()
    await queue.produce(3, { from: 100 })
    await queue.reject(3, (id) => id === 102)
    const { redriven, skippedLetters } = await redrive('recreated')
    expect(skippedLetters).to.deep.equal(
      range(0, hasIndex ? 0 : 3).map((offset) => ({ partition: 0, offset, reason: 'topic-deleted' }))
    )
    expect(redriven).to.equal(1)
    expect(await queue.work(1)).to.deep.equal([102])
  })

  it('starts at the beginning of a re-created dead-letter topic', async () => {
    const queue = await queueOf('new-letters').create()
    await queue.produce(4)
    await queue.reject(4)
    await redrive(queue.group)
    await fixture.weir.admin.deleteTopic(queue.deadLetterTopic)
    await queue.create()
    await queue.reject(4, (id) => id < 2)
    expect(await redrive(queue.group)).to.include({ redriven: 2 })
  })

  it(`${hasIndex ? 'restores' : 'skips'} a record that compaction has removed from a compressed batch`, async () => {
    const { weir } = fixture
    const configs = { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }
    const queue = await queueOf('compacted').create({ configs })
    const { topic } = queue
    const producer = weir.producer({ compression: 'gzip' })
    await Promise.all(range(0, 3).map((id) => producer.send({ topic, key: `k${id}`, value: String(id) })))
    await queue.reject(3)
    await until(async () => {
      await producer.send({ topic, key: 'k1', value: '100' })
      // Compaction stops at the first unfinished job.
      await queue.work(1)
      const offsets = []
      for await (const { offset } of weir.consumer({ topics: [topic], from: 'start', until: 'end' }))
        offsets.push(offset)
      return offsets.includes(1) ? 'offset 1 has not been compacted' : undefined
    }, WAIT_MS)
    await producer.close()
    const { redriven, skippedLetters } = await redrive('compacted')
    expect(skippedLetters).to.deep.equal(hasIndex ? [] : [{ partition: 0, offset: 1, reason: 'record-deleted' }])
    expect(redriven).to.equal(hasIndex ? 3 : 2)
    expect(await queue.work(redriven)).to.deep.equal(hasIndex ? [0, 1, 2] : [0, 2])
  })
}

describe('redrive of letters from before feature level 3', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1, controllerConfig: { 'initial.feature.level': '2' } })
  const queueOf = (group: string) => new TestQueue(fixture.weir, group)
  const redrive: typeof fixture.weir.admin.redriveQueue = (...args) => fixture.weir.admin.redriveQueue(...args)

  async function forge({ deadLetterTopic: topic, group }: TestQueue, ...letters: Record<string, string>[]) {
    const producer = fixture.weir.producer()
    for (const letter of letters) {
      const headers = Object.entries({ group, ...letter }).map(([key, value]) => ({
        key: `__dlq.errors.${key}`,
        value
      }))
      await producer.send({ topic, value: 'forged', headers })
    }
    await producer.close()
  }

  it('reports records and letters that were deleted, and removes them from the count', async () => {
    const { admin } = fixture.weir
    const queue = await queueOf('trimmed').create()
    await queue.produce(10)
    const worker = fixture.weir.worker({ group: queue.group, topics: [queue.topic] }, (job) => job.reject())
    await queue.reaches({ dead: 10 })
    await worker.close()
    await admin.trimPartition({ topic: queue.deadLetterTopic, partition: 0 }, 2)
    await admin.trimPartition({ topic: queue.topic, partition: 0 }, 5)
    const result = await redrive('trimmed')
    expect(result).to.include({ expiredOffsets: 2, skipped: 3, redriven: 5 })
    expect(result.skippedLetters.map(({ reason }) => reason)).to.deep.equal(Array(3).fill('record-deleted'))
    await queue.reaches({ dead: 0, ready: 5 })
    expect(await queue.work(5)).to.deep.equal(range(5, 10))
  })

  it('skips forged letters, and sends a duplicated one back once', async () => {
    const queue = await queueOf('forged').create()
    await queue.produce(2)
    await queue.reject(2, (id) => id === 1)
    const { topicId } = await fixture.weir.admin.describeTopic(queue.topic)
    const letter = { 'topic.id': topicId, partition: '0', offset: '1' }
    await forge(
      queue,
      letter,
      {},
      { ...letter, offset: '-1' },
      { ...letter, offset: '9'.repeat(30) },
      { ...letter, partition: '7' },
      { ...letter, offset: '99' }
    )
    const { redriven, skippedLetters } = await redrive('forged')
    expect(skippedLetters.map(({ reason }) => reason)).to.deep.equal([
      ...Array<string>(3).fill('invalid-headers'),
      'not-in-queue',
      'record-deleted'
    ])
    expect(redriven).to.equal(1)
    expect(await queue.work(1)).to.deep.equal([1])
  })

  it('rejects a queue that does not exist or has no dead-letter topic', async () => {
    expect(await failureOf(redrive('missing'))).to.include({ name: 'GROUP_ID_NOT_FOUND' })
    const queue = await queueOf('plain').create({}, { 'errors.deadletterqueue.topic.name': '' })
    await queue.produce(1)
    await queue.work(1)
    expect(String(await failureOf(redrive('plain')))).to.contain('has no dead-letter topic')
  })

  it('keeps working after the upgrade, which also stores the dead jobs that had no topic', async () => {
    const { cluster, weir } = fixture
    const named = await queueOf('upgraded').create()
    const settings = { 'errors.deadletterqueue.topic.name': '', 'share.partition.max.record.locks': '100' }
    const unnamed = await queueOf('held').create({}, settings)
    await named.produce(3)
    await named.reject(3)
    await unnamed.produce(120)
    await unnamed.work(120, (id, job) => job.reject(`job ${id} is invalid`))
    await cluster.broker(1).kill()
    await cluster.broker(1).start()
    await cluster.ready()
    await unnamed.reaches({ deadPending: 120 })
    await weir.admin.finalizeUpgrade()
    await unnamed.reaches({ dead: 120 })

    await named.produce(1, { from: 3 })
    await named.reject(1)
    await weir.admin.trimPartition({ topic: named.topic, partition: 0 }, 2)
    expect(await redrive(named.group)).to.include({ redriven: 4, skipped: 0 })
    expect(await named.work(4)).to.deep.equal(range(0, 4))
    const { topicId } = await weir.admin.describeTopic(named.topic)
    await forge(named, { 'topic.id': topicId, partition: '0', offset: '2' })
    expect(await redrive(named.group)).to.include({ redriven: 0 })
  })
})

describe("a leader's response to a redrive", () => {
  const share = { group: 'g', topic: 't', topicId: '', partition: 0, offsets: [1, 2, 3, 4], copies: [], forgotten: 0 }
  const respond = async (exists: readonly boolean[], requeued: Result<number>) => {
    const { handled, missing, status } = await requeueFound({ requeue: () => Promise.resolve(requeued) }, share, {
      exists
    })
    return { handled, missing, error: status?.name }
  }

  it('stops at the first record that cannot be requeued yet', async () => {
    const expected = { handled: 2, missing: [2], error: 'REQUEST_TIMED_OUT' }
    expect(await respond([true, false, true, false], ok(1))).to.deep.equal(expected)
  })

  it('reports no record as missing if the leader is deposed', async () => {
    const expected = { handled: 0, missing: [], error: 'NOT_LEADER_OR_FOLLOWER' }
    expect(await respond([false, false], err('NOT_LEADER_OR_FOLLOWER', 'fenced'))).to.deep.equal(expected)
  })
})
