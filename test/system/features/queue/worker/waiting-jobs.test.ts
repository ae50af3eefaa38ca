// Tests workers on queues with waiting jobs, and that the log never deletes a scheduled job unnoticed.

import { expect } from 'chai'

import { codecById } from '../../../../../src/lib/records/compression.ts'
import { useCluster } from '../../../../support/cluster-fixture.ts'
import { failureOf } from '../../../../support/failures.ts'
import { header, numbers, text, useQueues, waitFor, type TestQueue } from './queue-fixture.ts'

const HOUR_MS = 3_600_000

describe('a queue with waiting jobs', () => {
  const fixture = useCluster({
    controllers: 1,
    brokers: 1,
    brokerConfig: { 'log.retention.check.interval.ms': '100', 'log.cleaner.backoff.ms': '100' }
  })
  const createQueue = useQueues(() => fixture.weir)

  it('delivers new jobs while more retries wait than the partition has locks', async () => {
    const queue = await createQueue({
      values: [...numbers(300), 'good'],
      settings: {
        'share.partition.max.record.locks': '100',
        'share.retry.backoff.ms': '3600000',
        'share.retry.backoff.max.ms': '3600000'
      }
    })
    queue.work(
      (job) => {
        if (text(job.value) !== 'good') throw new Error('the service is down')
      },
      { concurrency: 50 }
    )
    expect(await queue.accepted(1)).to.deep.equal(['good'])
  })

  it('decompresses a large batch once for all of its jobs', async () => {
    const queue = await createQueue()
    await using producer = fixture.weir.producer({ compression: 'gzip', lingerMs: 60_000 })
    const sent = numbers(50).map((value) => producer.send({ topic: queue.name, value: value.padEnd(1_000) }))
    await Promise.all([...sent, producer.flush()])
    const gzip = codecById(1)!
    const decompress = gzip.decompress.bind(gzip)
    let calls = 0
    gzip.decompress = (...all) => {
      calls++
      return decompress(...all)
    }
    try {
      queue.work(() => {}, { concurrency: 1 })
      expect((await queue.accepted(50)).map((value) => value.trim())).to.deep.equal(numbers(50))
    } finally {
      gzip.decompress = decompress
    }
    expect(calls).to.be.within(1, 5)
  })

  const untilScheduled = ({ name }: TestQueue, count: number) =>
    waitFor(`${count} scheduled jobs`, () =>
      fixture.weir.admin.describeQueue(name).then(
        (counts) => counts.scheduled === count && counts.ready === 0,
        () => false
      )
    )
  const configure = ({ name }: TestQueue, set: Record<string, string>) =>
    fixture.weir.admin.alterConfigs({ scope: 'topic', name }, { set })

  /** Resolves with the value and the reason of each dead letter, in alphabetical order. */
  async function lettersOf(queue: TestQueue, count: number): Promise<string> {
    const letters = await queue.deadLetters(count)
    return letters
      .map((one) => `${text(one.value)}: ${header(one, '__dlq.errors.message')}`)
      .sort()
      .join('\n')
  }

  /** Returns a queue with a delayed job at offset 0 and a deferred one at offset 1. */
  async function withScheduledJobs(): Promise<TestQueue> {
    const queue = await createQueue()
    await using producer = fixture.weir.producer()
    await producer.send({ topic: queue.name, key: 'a', value: 'delayed', delayMs: HOUR_MS })
    await producer.send({ topic: queue.name, key: 'b', value: 'deferred' })
    queue.work((job) => (job.text() === 'deferred' ? job.defer(HOUR_MS) : undefined))
    await untilScheduled(queue, 2)
    return queue
  }

  it('makes dead letters of a malformed due time, and of delays beyond retention without holds', async () => {
    const queue = await createQueue({ values: ['deferred'] })
    await configure(queue, { 'queue.hold.enable': 'false' })
    await using producer = fixture.weir.producer()
    const dueTimes = { malformed: 'soon', micros: Date.now() * 1_000, month: Date.now() + 720 * HOUR_MS, past: 1 }
    for (const [value, due] of Object.entries(dueTimes)) {
      await producer.send({ topic: queue.name, value, headers: { 'weir.deliver.at': String(due) } })
    }
    queue.work((job) => (job.text() === 'deferred' ? job.defer(480 * HOUR_MS) : undefined))
    expect(await lettersOf(queue, 4)).to.match(
      /^deferred: .*retention.ms=.*\nmalformed: .*is malformed.*\nmicros: .*10 years.*\nmonth: .*retention.ms=/
    )
    expect(await queue.accepted(1)).to.deep.equal(['past'])
  })

  it('reports trimmed scheduled jobs as dead letters', async () => {
    const queue = await withScheduledJobs()
    await fixture.weir.admin.trimPartition({ topic: queue.name, partition: 0 }, 2)
    expect(await lettersOf(queue, 2)).to.match(/^: the record was deleted.*\n: the record was deleted/)
    await untilScheduled(queue, 0)
  })

  it('starts the job of a third customer before the backlogs of two others, with order by key and two slots', async () => {
    const queue = await createQueue({ settings: { 'share.ordering': 'key' } })
    await using producer = fixture.weir.producer()
    const keys = [...numbers(200).map(() => 'a'), ...numbers(200).map(() => 'b'), 'c']
    await Promise.all(keys.map((key) => producer.send({ topic: queue.name, key, value: key })))
    const started: string[] = []
    queue.work((job) => void started.push(text(job.value)), { concurrency: 2 })
    await queue.accepted(keys.length)
    expect(started.indexOf('c')).to.be.within(2, 100)
  })

  it('redrives jobs whose originals are gone in the order of their key, across retries', async () => {
    const queue = await createQueue({ settings: { 'share.ordering': 'key', 'share.retry.backoff.ms': '20' } })
    const { admin } = fixture.weir
    await using producer = fixture.weir.producer()
    const headers = { 'weir.deliver.at': 'soon' }
    for (const value of numbers(3)) await producer.send({ topic: queue.name, key: 'a', value, headers })
    const started: string[] = []
    queue.work(
      (job) => {
        started.push(`${text(job.value)}#${job.attempt}`)
        if (job.attempt === 1) throw new Error('the service is down')
      },
      { concurrency: 3 }
    )
    await queue.deadLetters(3)
    await waitFor('3 dead jobs', async () => (await admin.describeQueue(queue.name)).dead === 3)
    await admin.trimPartition({ topic: queue.name, partition: 0 }, 3)
    await admin.redriveQueue(queue.name)
    await queue.accepted(3)
    expect(started.join(' ')).to.equal('0#1 0#2 1#1 1#2 2#1 2#2')
  })

  it('keeps a redriven backlog whose originals are gone when ordering is enabled', async () => {
    const queue = await createQueue()
    const { admin } = fixture.weir
    const count = 4_100
    await using producer = fixture.weir.producer()
    const headers = { 'weir.deliver.at': 'soon' }
    await Promise.all(numbers(count).map((value) => producer.send({ topic: queue.name, value, headers })))
    const worker = queue.work(() => {})
    await queue.deadLetters(1)
    await waitFor('the dead jobs', async () => (await admin.describeQueue(queue.name)).dead === count)
    await worker.close()
    await admin.trimPartition({ topic: queue.name, partition: 0 }, count)
    await admin.redriveQueue(queue.name)
    await admin.alterConfigs({ scope: 'group', name: queue.name }, { set: { 'share.ordering': 'key' } })
    queue.work(() => {})
    expect((await queue.accepted(1))[0]).to.equal('0')
  })

  it('lets a job of an aborted transaction neither wait nor block its key', async () => {
    const queue = await createQueue({ settings: { 'share.ordering': 'key' } })
    await using producer = fixture.weir.producer({ transactionalId: queue.name })
    const job = { topic: queue.name, key: 'a' }
    await failureOf(
      producer.transaction(async (transaction) => {
        await transaction.send({ ...job, value: 'aborted', delayMs: HOUR_MS })
        throw new Error('abort')
      })
    )
    await producer.transaction((transaction) => transaction.send({ ...job, value: 'committed' }))
    queue.work(() => {})
    expect(await queue.accepted(1)).to.deep.equal(['committed'])
    await untilScheduled(queue, 0)
  })
})
