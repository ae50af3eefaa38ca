// Tests listing, retrying and canceling single jobs through the SDK.

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { jobName } from '../../../../src/lib/base/job-state.ts'
import type { ActiveJob, JobPosition, JobState, QueueJob, Worker } from '../../../../src/client/types.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { idOf, range, TestQueue, WAIT_MS } from './test-queue.ts'

const HOUR_MS = 3_600_000
const LONG_BACKOFF = { 'share.retry.backoff.ms': String(HOUR_MS), 'share.retry.backoff.max.ms': String(HOUR_MS) }

describe('single jobs of a queue', () => {
  const fixture = useCluster({ controllers: 1, brokers: 3 })
  const workers: Worker[] = []
  afterEach(() => Promise.all(workers.splice(0).map((worker) => worker.close())))

  const at = ({ topic }: TestQueue, offset: number) => ({ topic, partition: 0, offset })
  const waitFor = (isMet: () => boolean) => until(() => Promise.resolve(isMet() ? undefined : String(isMet)), WAIT_MS)

  /** Creates a queue that has a position, but has never had a worker. */
  async function create(group: string, ...rest: Parameters<TestQueue['create']>) {
    const queue = await new TestQueue(fixture.weir, group).create(...rest)
    await fixture.weir.admin.resetQueue(group, 'start', { partitions: [{ topic: queue.topic }], execute: true })
    return queue
  }

  function start({ group, topic }: TestQueue, handler: (job: ActiveJob) => void | Promise<void>) {
    const options = { group, topics: [topic], concurrency: 10, clientId: 'mailer', closeTimeoutMs: 1 }
    workers.push(fixture.weir.worker({ ...options, onSettled: noop, onWarning: noop }, handler))
  }

  async function list({ group }: TestQueue, state: JobState, limit = 50) {
    const jobs: QueueJob[] = []
    let from: JobPosition | undefined
    do {
      const page = await fixture.weir.admin.listJobs(group, { state, from, limit })
      expect(page.unavailable).to.deep.equal([])
      expect(page.jobs.length).to.be.at.most(limit)
      jobs.push(...page.jobs)
      from = page.next
    } while (from !== undefined)
    return jobs
  }
  const idsIn = async (queue: TestQueue, state: JobState, limit?: number) =>
    (await list(queue, state, limit)).map(({ content }) => idOf(content!))

  it('lists each state with payload, attempts, worker and error, and retries or cancels only the chosen job', async () => {
    const { admin } = fixture.weir
    const queue = await create('states', {}, { ...LONG_BACKOFF, 'share.ordering': 'key' })
    const deliverAt = Date.now() + HOUR_MS
    const producer = fixture.weir.producer()
    for (const [id, key] of Array.from('aaabcdefg').entries())
      await producer.send({ topic: queue.topic, key, value: String(id), ...(id >= 7 && { deliverAt }) })
    let release = noop
    let isFixed = false
    const done: string[] = []
    start(queue, async (job) => {
      if (isFixed) done.push(`${job.offset}#${job.attempt}`)
      else if (job.offset === 0) await new Promise<void>((resolve) => (release = resolve))
      else if (job.offset < 5) throw new Error('busy')
      else job.reject('invalid')
    })
    await queue.reaches({ inFlight: 1, blocked: 2, waiting: 2, dead: 2, deadPending: 0, scheduled: 2, ready: 0 })
    const expected = [
      ['running', [0], { attempts: 1, lastError: undefined }],
      ['blocked', [1, 2], { attempts: 0 }],
      ['retrying', [3, 4], { attempts: 1, lastError: 'Error: busy' }],
      ['dead', [5, 6], { attempts: 1, lastError: 'invalid' }],
      ['scheduled', [7, 8], { attempts: 0, dueAt: deliverAt }]
    ] as const
    for (const [state, ids, fields] of expected) {
      expect(await idsIn(queue, state, 1), state).to.deep.equal(ids)
      const job = await admin.describeJob('states', at(queue, ids[0]))
      expect(job, state).to.include({ state, ...fields })
      if (job.attempts > 0) expect(job.worker, state).to.contain('mailer')
    }
    expect(await list(queue, 'ready')).to.deep.equal([])

    isFixed = true
    for (const offset of [0, 1])
      expect(await failureOf(admin.retryJob('states', at(queue, offset)))).to.include({ name: 'INVALID_RECORD_STATE' })
    for (const offset of [1, 3, 5, 7]) await admin.cancelJob('states', at(queue, offset))
    for (const offset of [4, 6, 8]) await admin.retryJob('states', at(queue, offset))
    release()
    await queue.reaches({ inFlight: 0, blocked: 0, waiting: 0, dead: 0, scheduled: 0, ready: 0 })
    expect(done).to.have.members(['2#1', '4#2', '6#1', '8#1'])
    expect(await admin.redriveQueue('states')).to.include({ redriven: 0 })
  })

  it('aborts a canceled job, and holds its key until the handler ends, also after a leader change', async () => {
    const { admin } = fixture.weir
    const queue = await create('abort', { assignment: [[1, 2, 3]] }, { 'share.ordering': 'key' })
    const producer = fixture.weir.producer()
    const send = (key: string) => producer.send({ topic: queue.topic, key, value: '0' })
    const first = await send('a')
    await send('a')
    const started: ActiveJob[] = []
    let fail: (error: Error) => void = noop
    start(queue, async (job) => {
      if (started.push(job) === 1) await new Promise((_resolve, reject) => (fail = reject))
    })
    await waitFor(() => started.length > 0)
    expect(await admin.cancelJob('abort', first)).to.deep.equal({ previousState: 'running' })
    await waitFor(() => started[0]!.signal.aborted)
    expect(String(started[0]!.signal.reason)).to.contain('canceled')
    await fixture.cluster.broker(1).stop()
    await send('b')
    await waitFor(() => started.length > 1)
    await queue.reaches({ inFlight: 1, blocked: 1, unavailablePartitions: 0 })
    expect(await admin.describeJob('abort', first)).to.include({ state: 'running', canceled: true })
    fail(new Error('aborted'))
    await queue.reaches({ inFlight: 0, blocked: 0, waiting: 0, ready: 0, dead: 0 })
    expect(started.map(({ offset }) => offset)).to.deep.equal([0, 2, 1])
  })

  it('pages through all leaders without a worker, and cancels a job that was never delivered', async () => {
    const queue = await create('paged', { partitions: 3 })
    await queue.produce(30, { partitions: 3 })
    const names = range(0, 30).map((index) => `${queue.topic}:${Math.floor(index / 10)}:${index % 10}`)
    for (const limit of [4, 10]) expect((await list(queue, 'ready', limit)).map(jobName)).to.deep.equal(names)
    await fixture.weir.admin.cancelJob('paged', at(queue, 5))
    const rest = range(0, 30).filter((id) => id !== 15)
    expect(await idsIn(queue, 'ready', 4)).to.have.members(rest)
    expect(await queue.work(29)).to.deep.equal(rest)
  })

  it('counts scheduled jobs without a worker, and starts their age at the due time', async () => {
    const { admin } = fixture.weir
    const queue = await create('aged', { configs: { 'retention.ms': String(11 * HOUR_MS) } })
    await queue.produce(1, { ageMs: 9 * HOUR_MS })
    await queue.work(1)
    const producer = fixture.weir.producer()
    const send = (hours: number) =>
      producer.send({
        topic: queue.topic,
        value: '0',
        timestamp: Date.now() - 9 * HOUR_MS,
        headers: { 'weir.deliver.at': String(Date.now() + hours * HOUR_MS) }
      })
    await send(1)
    await queue.reaches({ scheduled: 1, ready: 0, oldestMs: 0, expiring: 0 })
    await send(-2)
    await queue.reaches({ scheduled: 1, ready: 1, expiring: 0 })
    await until(async () => {
      const { oldestMs } = await admin.describeQueue('aged')
      return Math.floor(oldestMs / HOUR_MS) === 2 ? undefined : `the age is ${oldestMs} ms`
    }, WAIT_MS)
    await admin.resetQueue('aged', 'end', { execute: true })
    expect(await admin.describeQueue('aged')).to.include({ scheduled: 0, ready: 0, unavailablePartitions: 0 })
  })

  it('does not make delayed jobs ready by canceling a later one before the first worker', async () => {
    const queue = await create('early')
    const producer = fixture.weir.producer()
    for (const value of ['0', '1']) await producer.send({ topic: queue.topic, value, delayMs: HOUR_MS })
    const cancel = () => fixture.weir.admin.cancelJob('early', at(queue, 1))
    expect(await failureOf(cancel())).to.include({ name: 'INVALID_RECORD_STATE' })
    start(queue, noop)
    await queue.reaches({ scheduled: 2 })
    expect(await cancel()).to.deep.equal({ previousState: 'scheduled' })
  })

  it('limits the content in a list, and shows a dead job whose record was deleted', async () => {
    const { admin } = fixture.weir
    const queue = await create('large')
    const text = 'x'.repeat(100_000)
    await fixture.weir.producer().send({ topic: queue.topic, key: text, value: text, headers: { a: 'b', c: text } })
    await queue.reject(1)
    await admin.trimPartition({ topic: queue.topic, partition: 0 }, 'end')
    const listed = (await list(queue, 'dead'))[0]!.content!
    expect([listed.key!.length, listed.value!.length, listed.headers.length]).to.deep.equal([1024, 1024, 1])
    expect(listed).to.include({ keyBytes: 100_000, valueBytes: 100_000, headersTruncated: true })
    expect((await admin.describeJob('large', at(queue, 0))).content!.value).to.have.length(100_000)
  })

  it('does not take aborted records or transaction markers for jobs', async () => {
    const queue = await create('aborted', {}, { 'share.isolation.level': 'read_committed' })
    const producer = fixture.weir.producer({ transactionalId: 'jobs' })
    for (const id of [0, 1]) {
      await producer
        .transaction(async (transaction) => {
          await transaction.send({ topic: queue.topic, value: String(id) })
          if (id === 0) throw new Error('abort')
        })
        .catch(noop)
    }
    await until(async () => ((await idsIn(queue, 'ready')).includes(1) ? undefined : 'not committed'), WAIT_MS)
    expect(await idsIn(queue, 'ready', 1)).to.deep.equal([1])
    for (const offset of [0, 1])
      expect(await failureOf(fixture.weir.admin.cancelJob('aborted', at(queue, offset)))).to.include({
        name: 'RESOURCE_NOT_FOUND'
      })
  })

  it('names a partition without a leader, and lists the others', async () => {
    const queue = await create('partial', { assignment: [[2], [3]] })
    await queue.produce(2, { partitions: 2 })
    await fixture.cluster.broker(2).stop()
    await queue.reaches({ unavailablePartitions: 1, ready: 1 })
    const { jobs, unavailable } = await fixture.weir.admin.listJobs('partial', { state: 'ready' })
    expect([jobs, unavailable].map((all) => all.map(({ partition }) => partition))).to.deep.equal([[1], [0]])
  })

  it('rejects an invalid query, and a job that is finished or does not exist', async () => {
    const { admin } = fixture.weir
    const queue = await create('invalid')
    await queue.produce(1)
    await queue.work(1)
    expect(String(await failureOf(admin.listJobs('invalid', { state: 'failed' as JobState })))).to.contain('running')
    expect(String(await failureOf(admin.listJobs('invalid', { state: 'dead', limit: 201 })))).to.contain('200')
    expect(await failureOf(admin.listJobs('missing', { state: 'dead' }))).to.include({ name: 'GROUP_ID_NOT_FOUND' })
    for (const change of [{}, { offset: -1 }, { offset: 1 }, { offset: 2 ** 50 }, { partition: 1 }, { topic: 'x' }]) {
      for (const method of ['describeJob', 'retryJob', 'cancelJob'] as const)
        expect(await failureOf(admin[method]('invalid', { ...at(queue, 0), ...change }))).to.include({
          name: 'RESOURCE_NOT_FOUND'
        })
    }
    await queue.produce(1, { from: 1 })
    expect(await queue.work(1)).to.deep.equal([1])
  })
})
