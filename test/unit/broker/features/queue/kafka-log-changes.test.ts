// Tests share groups on logs that change under them: transactions, compaction, retention and re-created topics.

import { expect } from 'chai'

import { abortAfter, compact, EAGER_COMPACTION, FAST_CLEANER } from '../../../../support/compacted-topics.ts'
import { until } from '../../../../support/ledger.ts'
import { accept, reject, release, summaryOf, type ShareMember } from '../../../../support/share-member.ts'
import { numbers, useQueues } from './queue-fixture.ts'

describe('a share group on a changing log', () => {
  const queues = useQueues({ brokers: 1, brokerConfig: { ...FAST_CLEANER, 'log.retention.check.interval.ms': '100' } })

  /** Accepts records until one has the value `last`, and returns the values that consist of letters. */
  async function acceptUntil(member: ShareMember, last: string): Promise<string[]> {
    const values: string[] = []
    while (!values.includes(last)) {
      const deliveries = await member.take(1, { maxRecords: 100 })
      expect(await member.acknowledge(deliveries.map(({ offset }) => accept(offset)))).to.equal('NONE')
      values.push(...deliveries.flatMap(({ value = '' }) => (/^[a-z]+$/.test(value) ? [value] : [])))
    }
    return values
  }

  for (const [level, expected] of [
    ['read_committed', ['committed', 'plain']],
    ['read_uncommitted', ['aborted', 'committed', 'aborted', 'plain']]
  ] as const) {
    it(`receives ${expected.join(', ')} with ${level}, and finishes the markers`, async () => {
      const queue = await queues.create({ 'share.isolation.level': level })
      const { weir } = queues.base
      await using producer = weir.producer({ transactionalId: level })
      const abort = () =>
        abortAfter(producer, (transaction) => transaction.send({ topic: queue.name, value: 'aborted' }))
      await abort()
      await producer.transaction((transaction) => transaction.send({ topic: queue.name, value: 'committed' }))
      await abort()
      await until(async () =>
        (await weir.admin.offsets(queue.name, 'end'))[0]!.offset === 6 ? undefined : 'no marker'
      )
      await queue.write(['plain'])
      expect(await acceptUntil(await queue.member(), 'plain')).to.deep.equal(expected)
      await queue.untilStartOffset(7)
    })
  }

  it('stops at an open transaction with read_committed, and continues when it commits', async () => {
    const queue = await queues.create({ 'share.isolation.level': 'read_committed' })
    await queue.write(['before'])
    const member = await queue.member()
    await using producer = queues.base.weir.producer({ transactionalId: 'open' })
    await producer.transaction(async (transaction) => {
      await transaction.send({ topic: queue.name, value: 'open' })
      await queue.write(['after'])
      expect(await acceptUntil(member, 'before')).to.deep.equal(['before'])
      expect((await member.fetch({ maxWaitMs: 100 })).deliveries).to.deep.equal([])
    })
    expect(await acceptUntil(member, 'after')).to.deep.equal(['open', 'after'])
  })

  it('skips compacted records, including one that it has released', async () => {
    const { cluster, weir } = queues.base
    const queue = await queues.create({}, { configs: EAGER_COMPACTION })
    await using producer = weir.producer()
    const send = (key: string, value: string) => producer.send({ topic: queue.name, key, value })
    await send('k', 'released')
    const member = await queue.member()
    await member.take(1)
    await member.acknowledge([release(0)])
    await send('other', 'kept')
    await send('k', 'replaced')
    await send('k', 'latest')
    await compact(cluster, weir, queue.name)
    const { offset } = await send('end', 'end')
    expect(await acceptUntil(member, 'end')).to.deep.equal(['kept', 'latest', 'end'])
    await queue.untilStartOffset(offset + 1)
  })

  it('writes the pending dead letters of compressed batches that were compacted or trimmed meanwhile', async () => {
    const { cluster, weir } = queues.base
    const queue = await queues.create(
      { 'errors.deadletterqueue.topic.name': 'dlq' },
      { configs: { ...EAGER_COMPACTION, 'cleanup.policy': 'compact,delete', 'compression.type': 'gzip' } }
    )
    // Compaction keeps the last batch of each producer, even if it is empty.
    const send = async (...keys: string[]) => {
      await using producer = weir.producer({ lingerMs: 60_000 })
      await Promise.all([...keys.map((key) => producer.send({ topic: queue.name, key, value: key })), producer.flush()])
    }
    await send('trimmed')
    await send('emptied')
    await send('kept', 'replaced')
    const member = await queue.member()
    await member.take(4)
    expect(await member.acknowledge([reject(0, 3)])).to.equal('NONE')
    await send('emptied', 'replaced')
    await compact(cluster, weir, queue.name)
    await weir.admin.trimPartition({ topic: queue.name, partition: 0 }, 1)
    await weir.admin.createTopic({ name: 'dlq', partitions: 1, replicationFactor: 1 })
    await queue.untilStartOffset(4)
    const values = []
    for await (const { value } of weir.consumer({ topics: ['dlq'], from: 'start', until: 'end' })) {
      values.push(value && Buffer.from(value).toString())
    }
    expect(values).to.deep.equal([null, 'kept'])
  })

  it('writes no dead letter for a transaction marker that has failed and is then trimmed', async () => {
    const { weir } = queues.base
    const queue = await queues.create({ 'errors.deadletterqueue.topic.name': 'marker-dlq' })
    await using producer = weir.producer({ transactionalId: 'failing' })
    await producer.transaction((transaction) => transaction.send({ topic: queue.name, value: 'x' }))
    const member = await queue.member()
    await member.take(2)
    expect(await member.acknowledge([reject(0, 1)])).to.equal('NONE')
    await weir.admin.trimPartition({ topic: queue.name, partition: 0 }, 2)
    await weir.admin.createTopic({ name: 'marker-dlq', partitions: 1, replicationFactor: 1 })
    await queue.untilStartOffset(2)
    expect((await weir.admin.offsets('marker-dlq', 'end'))[0]!.offset).to.equal(1)
  })

  it('continues at the log start offset after a trim, and accepts late acknowledgements', async () => {
    const queue = await queues.create()
    await queue.write(numbers(10))
    const member = await queue.member()
    await member.take(4)
    await member.acknowledge([release(0)])
    await queues.base.weir.admin.trimPartition({ topic: queue.name, partition: 0 }, 7)
    expect(await member.acknowledge([accept(1), release(2, 3)])).to.equal('NONE')
    expect(summaryOf((await member.fetch()).deliveries)).to.equal('7#1 8#1 9#1')
    await queue.untilStartOffset(7)
  })

  it('refuses an acknowledgement without a lock for a redriven job whose record was trimmed', async () => {
    const { admin } = queues.base.weir
    const queue = await queues.create({ 'share.dead.jobs.keep': 'true' })
    await queue.write(['a'])
    const member = await queue.member()
    await member.take(1)
    await member.acknowledge([reject(0)])
    await queue.untilStartOffset(1)
    await admin.trimPartition({ topic: queue.name, partition: 0 }, 1)
    expect(await admin.redriveQueue(queue.name)).to.include({ redriven: 1 })
    expect(await member.acknowledge([accept(0)])).to.equal('INVALID_RECORD_STATE')
    expect(await acceptUntil(member, 'a')).to.deep.equal(['a'])
  })

  it('continues after retention has deleted its whole backlog', async () => {
    const { admin } = queues.base.weir
    const queue = await queues.create()
    await queue.write(numbers(5))
    const member = await queue.member()
    await member.take(1)
    await member.acknowledge([release(0)])
    const topic = { scope: 'topic', name: queue.name } as const
    await admin.alterConfigs(topic, { set: { 'retention.ms': '1' } })
    await queue.untilStartOffset(5)
    await admin.alterConfigs(topic, { unset: ['retention.ms'] })
    // The broker has applied the change once it knows a later topic.
    await queues.create()
    await queue.write(['new'])
    expect(summaryOf(await member.take(1))).to.equal('5#1')
  })

  it('starts again in a re-created topic, and rejects the old topic id', async () => {
    const queue = await queues.create()
    await queue.write(numbers(3))
    const old = await queue.member()
    await old.take(3)
    await old.acknowledge([accept(0, 1)])
    await queue.recreateTopic()
    await queue.write(['a', 'b', 'c'])
    const member = await queue.member()
    expect(summaryOf(await member.take(3))).to.equal('0#1 1#1 2#1')
    expect(await old.acknowledge([accept(2)])).to.equal('UNKNOWN_TOPIC_ID')
    expect((await old.fetch()).error).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    expect((await old.fetch({ shareSessionEpoch: 0 })).error).to.equal('UNKNOWN_TOPIC_ID')
    expect(await member.acknowledge([release(2)])).to.equal('NONE')
  })
})
