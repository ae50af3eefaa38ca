// Tests the SDK's worker against an in-process cluster of three brokers.

import { setTimeout as sleep } from 'node:timers/promises'

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import type { WeirError } from '../../../../../src/lib/base/error-code.ts'
import type { Job } from '../../../../../src/client/types.ts'
import { useCluster } from '../../../../support/cluster-fixture.ts'
import { failureOf } from '../../../../support/failures.ts'
import { header, numbers, RawWorker, text, useQueues, waitFor } from './queue-fixture.ts'

const HOUR_MS = 3_600_000
const forever = () => new Promise<void>(noop)

describe('worker', () => {
  const fixture = useCluster({
    controllers: 1,
    controllerConfig: { 'group.share.min.record.lock.duration.ms': '1000' }
  })
  const createQueue = useQueues(() => fixture.weir)

  it('shares the jobs of all partitions among workers, and delivers each once', async () => {
    const queue = await createQueue({ partitions: 3, values: numbers(600) })
    const started = [0, 0]
    const bothBusy = deferred<void>()
    for (const index of [0, 1]) {
      queue.work(
        () => {
          started[index]!++
          if (!started.includes(0)) bothBusy.resolve()
          return bothBusy.promise
        },
        { concurrency: 10 }
      )
    }
    expect(await queue.accepted(600)).to.have.members(numbers(600))
    expect(started[0]! + started[1]!).to.equal(600)
  })

  it('passes the whole record to the handler', async () => {
    const queue = await createQueue()
    const record = { topic: queue.name, key: 'k', value: null, headers: { trace: 't' }, timestamp: 1_700_000_000_000 }
    await fixture.weir.producer({ compression: 'gzip' }).send(record)
    queue.work(noop)
    await queue.accepted(1)
    const { job } = queue.settled[0]!
    expect(job).to.include({ topic: queue.name, partition: 0, offset: 0, attempt: 1, value: null })
    expect([text(job.key), header(job, 'trace'), job.timestamp]).to.deep.equal(['k', 't', record.timestamp])
  })

  it('never runs more handlers than `concurrency`', async () => {
    const queue = await createQueue({ partitions: 3, values: numbers(100) })
    const full = deferred<void>()
    let running = 0
    let most = 0
    const handler = async () => {
      most = Math.max(most, ++running)
      if (running === 7) full.resolve()
      await full.promise
      await new Promise(setImmediate)
      running--
    }
    queue.work(handler, { concurrency: 7 })
    await queue.accepted(100)
    expect(most).to.equal(7)
  })

  it('retries a job that throws, and sends it to the dead-letter topic at the delivery limit', async () => {
    const settings = { 'share.retry.backoff.ms': '5', 'share.delivery.count.limit': '3' }
    const queue = await createQueue({ values: ['bad'], settings })
    const attempts: number[] = []
    queue.work(({ attempt }) => {
      attempts.push(attempt)
      throw new Error('no such user')
    })
    const [letter] = await queue.deadLetters(1)
    expect(attempts).to.deep.equal([1, 2, 3])
    expect(text(letter!.value)).to.equal('bad')
    expect(header(letter!, '__dlq.errors.message')).to.contain('no such user')
    expect(queue.settled[0])
      .to.include({ outcome: 'retry' })
      .and.to.have.nested.property('thrown.message', 'no such user')
  })

  it("delays a job by `retryAfter` instead of the group's backoff, without blocking other jobs", async () => {
    const settings = { 'share.retry.backoff.ms': String(HOUR_MS), 'share.retry.backoff.max.ms': String(HOUR_MS) }
    const queue = await createQueue({ values: ['later', 'thrown', 'soon', 'now'], settings })
    queue.work((job) => {
      if (job.attempt > 1) return
      if (text(job.value) === 'later') job.retryAfter(HOUR_MS)
      if (text(job.value) === 'thrown') throw new Error('failed')
      if (text(job.value) === 'soon') job.retryAfter(20)
    })
    expect(await queue.accepted(2)).to.have.members(['now', 'soon'])
    expect(queue.settled.map(({ job }) => `${text(job.value)} ${job.attempt}`)).to.have.members([
      'later 1',
      'thrown 1',
      'soon 1',
      'now 1',
      'soon 2'
    ])
  })

  it('sends a rejected job to the dead-letter topic with its reason, even if the handler then throws', async () => {
    const queue = await createQueue({ values: ['bad'] })
    queue.work((job) => {
      job.reject('invalid address')
      throw new Error('ignored')
    })
    const [letter] = await queue.deadLetters(1)
    expect(header(letter!, '__dlq.errors.message')).to.equal('invalid address')
    expect(header(letter!, '__dlq.errors.delivery.count')).to.equal('1')
  })

  it('renews the lock of a job that outlasts the lock duration', async () => {
    const queue = await createQueue({
      values: ['slow', 'clock'],
      settings: { 'share.record.lock.duration.ms': '4000' }
    })
    const release = deferred<void>()
    const started = deferred<Job>()
    queue.work((job) => {
      started.resolve(job)
      return release.promise
    })
    const job = await started.promise
    // This worker sends no heartbeats, so its lock expires. It was acquired after the first one.
    const open = { group: queue.name, topics: [queue.name], heartbeats: true }
    using silent = new RawWorker(fixture.cluster.bootstrap[0]!, open)
    await waitFor('an expired lock', () => silent.all('lost').length > 0)
    expect(job.signal.aborted).to.equal(false)
    release.resolve()
    await queue.accepted(2)
    expect(queue.settled.map((one) => [text(one.job.value), one.job.attempt])).to.deep.equal([
      ['slow', 1],
      ['clock', 2]
    ])
  })

  it('aborts the signal of a job whose lock has expired, and reports that its accept failed', async () => {
    const settings = { 'share.record.lock.duration.ms': '1000', 'share.renew.acknowledge.enable': 'false' }
    const queue = await createQueue({ values: ['slow'], settings })
    queue.work(({ attempt, signal }) => (attempt > 1 ? undefined : waitFor('the abort', () => signal.aborted)))
    await queue.accepted(1)
    expect(queue.settled[0]).to.have.nested.property('error.name', 'INVALID_RECORD_STATE')
    expect(queue.settled[0]!.job.signal.aborted).to.equal(true)
    expect(queue.settled.at(-1)!.job.attempt).to.be.above(1)
  })

  it('finishes the running jobs on close, and leaves the others untouched', async () => {
    const queue = await createQueue({ values: numbers(10) })
    const release = deferred<void>()
    let started = 0
    const worker = queue.work(() => (started++, release.promise), { concurrency: 3 })
    await waitFor('three running jobs', () => started === 3)
    const closing = worker.close()
    release.resolve()
    await closing
    await worker.closed
    expect(queue.settled.map(({ error }) => error)).to.deep.equal([undefined, undefined, undefined])
    queue.work(noop)
    expect(await queue.accepted(10)).to.have.members(numbers(10))
    expect(queue.settled.filter(({ job }) => job.attempt > 1)).to.deep.equal([])
  })

  it('aborts the jobs that outlast `closeTimeoutMs`, and another worker receives them', async () => {
    const queue = await createQueue({ values: ['stuck'] })
    const started = deferred<Job>()
    const worker = queue.work((job) => (started.resolve(job), forever()), { closeTimeoutMs: 10 })
    const job = await started.promise
    await worker.close()
    expect(job.signal.reason).to.have.property('message').that.contains('closeTimeoutMs=10')
    queue.work(noop)
    await queue.accepted(1)
    expect(queue.settled[0]!.job.attempt).to.equal(1)
  })

  it('lets handlers use a producer while their connection is closing', async () => {
    const queue = await createQueue({ values: ['first'] })
    const weir = await fixture.cluster.connect()
    const producer = weir.producer()
    const started = deferred<void>()
    const release = deferred<void>()
    weir.worker({ topics: [queue.name], group: queue.name }, async () => {
      started.resolve()
      await release.promise
      await producer.send({ topic: queue.name, value: 'second' })
    })
    await started.promise
    const closing = weir.close()
    setImmediate(release.resolve)
    await closing
    queue.work(noop)
    expect(await queue.accepted(1)).to.deep.equal(['second'])
  })

  for (const partitions of [1, 3]) {
    it(`dead-letters only the record that crashes every worker, with ${partitions} partition(s)`, async () => {
      const values = ['0', '1', '2', '3', 'poison', '5', '6', '7', '8']
      const queue = await createQueue({ partitions, values })
      const processed = new Set<string>()
      let crashes = 0
      const start = () => {
        const crash = new AbortController()
        let running = 0
        const handler = async (job: Job) => {
          // Before the last attempt, the crash takes all other jobs with it.
          if (job.attempt < 5 && ++running < values.length) return forever()
          // Give the other jobs time to arrive.
          await sleep(30)
          if (crash.signal.aborted) return
          if (job.attempt === 5 && text(job.value) !== 'poison') return void processed.add(text(job.value))
          crash.abort()
          crashes++
          start()
        }
        queue.work(handler, { concurrency: 20, signal: crash.signal })
      }
      start()
      const letters = await queue.deadLetters(1)
      await waitFor('all other jobs', () => processed.size === values.length - 1)
      expect(letters.map(({ value }) => text(value))).to.deep.equal(['poison'])
      expect(crashes).to.equal(5)
    })
  }

  it('skips transaction markers and aborted records', async () => {
    const queue = await createQueue({ settings: { 'share.isolation.level': 'read_committed' } })
    await using producer = fixture.weir.producer({ transactionalId: queue.name })
    await failureOf(
      producer.transaction(async (transaction) => {
        await transaction.send({ topic: queue.name, value: 'aborted' })
        throw new Error('abort')
      })
    )
    await producer.transaction((transaction) => transaction.send({ topic: queue.name, value: 'committed' }))
    await queue.send(['plain'])
    queue.work(noop)
    expect(await queue.accepted(2)).to.deep.equal(['committed', 'plain'])
  })

  it('warns of a missing topic, and reads it once it is created, and again once it is re-created', async () => {
    const queue = await createQueue()
    const warning = deferred<WeirError>()
    queue.work(noop, { topics: ['late'], onWarning: warning.resolve })
    expect((await warning.promise).message).to.equal('topic "late" does not exist')
    for (const [index, value] of ['first', 'second'].entries()) {
      if (index > 0) await fixture.weir.admin.deleteTopic('late')
      await fixture.weir.admin.createTopic({ name: 'late', partitions: 1 })
      await using weir = await fixture.cluster.connect()
      await weir.producer().send({ topic: 'late', value })
      expect((await queue.accepted(index + 1)).at(-1)).to.equal(value)
    }
  })

  it('fails if the group is a consumer group', async () => {
    const queue = await createQueue({ values: ['a'] })
    await using consumer = fixture.weir.consumer({ topics: [queue.name], group: queue.name })
    await waitFor('a record', async () => (await consumer.poll(20)).length > 0)
    expect(await failureOf(queue.work(noop).closed)).to.include({ name: 'GROUP_ID_NOT_FOUND' })
  })

  it('fails if a callback throws', async () => {
    const queue = await createQueue({ values: ['a'] })
    const error = new Error('a bug')
    expect(await failureOf(queue.work(noop, { onSettled: () => Promise.reject(error) }).closed)).to.equal(error)
  })

  it('rejects invalid arguments', async () => {
    const queue = await createQueue({ values: ['a'] })
    expect(() => queue.work(noop, { concurrency: 0 })).to.throw('concurrency=0: expected an integer from 1 to 10000')
    expect(() => queue.work(noop, { topics: [] })).to.throw('topics has 0 entries')
    expect(() => queue.work(noop, { group: '' })).to.throw('group is empty')
    expect(() => queue.work(undefined as never)).to.throw('worker: handler is missing')
    queue.work((job) => expect(() => job.retryAfter(-1)).to.throw('delayMs=-1'))
    await queue.accepted(1)
    expect(() => queue.settled[0]!.job.reject()).to.throw('has already finished')
  })
})
