// Tests listing, describing, explaining, resetting and deleting queues in a cluster.

import { expect } from 'chai'

import { deferred, noop } from '../../../../src/lib/base/async.ts'
import { queueText } from '../../../../src/cli/output/queue-text.ts'
import { diagnosed, finding } from '../../diagnosis/verdicts.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { RawWorker } from './worker/queue-fixture.ts'
import { idOf, range, TestQueue, WAIT_MS } from './test-queue.ts'

const HOUR_MS = 3_600_000

describe('the administration of queues', () => {
  const fixture = useCluster({ controllers: 1, brokers: 3 })
  const queueOf = (group: string) => new TestQueue(fixture.weir, group)
  const explain = (queue: string) => () => fixture.weir.admin.explain({ queue })

  it('counts ready, in-flight, waiting and dead records', async () => {
    const { weir } = fixture
    const queue = await queueOf('counted').create({ partitions: 2 })
    await queue.produce(10, { partitions: 2, ageMs: HOUR_MS })
    let release = () => undefined as void
    const held = new Promise<void>((resolve) => (release = resolve))
    const worker = weir.worker(
      { group: 'counted', topics: [queue.topic], concurrency: 10, clientId: 'mailer' },
      async (job) => {
        const id = idOf(job)
        if (id === 0) await held
        else if (id < 3) job.retryAfter(HOUR_MS)
        else if (id < 6) job.reject()
      }
    )
    await queue.reaches({ ready: 0, inFlight: 1, waiting: 2, dead: 3, deadPending: 0 })
    const { deadLetterTopic, oldestMs, partitions, workers } = await weir.admin.describeQueue('counted')
    expect(oldestMs).to.be.within(HOUR_MS, 2 * HOUR_MS)
    expect(deadLetterTopic).to.equal('dlq.counted')
    expect(workers.map(({ clientId }) => clientId)).to.deep.equal(['mailer'])
    expect(partitions.map(({ endOffset, startOffset, waiting }) => [startOffset, endOffset, waiting])).to.deep.equal([
      [0, 5, 1],
      [0, 5, 1]
    ])
    release()
    await queue.reaches({ inFlight: 0 })
    await diagnosed(explain('counted'), ['all-records-waiting'], ['dead-letters'])
    await worker.close()
    await queue.produce(4, { from: 10, partitions: 2 })
    await queue.reaches({ ready: 4, waiting: 2, dead: 3, workerCount: 0 })
    await diagnosed(explain('counted'), ['no-workers'])

    await weir.admin.resetGroup('consumers', 0, { partitions: [{ topic: queue.topic }], execute: true })
    const listed = await weir.admin.listQueues()
    expect(listed.map(({ group }) => group)).to.deep.equal(['counted'])
    expect(listed[0]).to.deep.include({ ready: 4, waiting: 2, dead: 3, state: 'Empty', topics: [queue.topic] })
  })

  it('counts and resets the records of a partition that was added while no worker was running', async () => {
    const { admin } = fixture.weir
    const queue = await queueOf('grown').create()
    await queue.produce(1)
    await queue.work(1)
    await admin.addPartitions(queue.topic, 2)
    await queue.produce(6, { partitions: 2 })
    await queue.reaches({ ready: 6 })
    await admin.resetQueue('grown', 'end', { execute: true })
    await queue.produce(2, { from: 6, partitions: 2 })
    expect(await queue.work(2)).to.deep.equal([6, 7])
  })

  it('counts the records of partitions for which the worker has had no free slot', async () => {
    const queue = await queueOf('busy').create({ partitions: 3 })
    await queue.produce(9, { partitions: 3 })
    const open = { group: 'busy', topics: [queue.topic], concurrency: 0 }
    using worker = new RawWorker(fixture.cluster.bootstrap[0]!, open)
    await queue.reaches({ ready: 9, workerCount: 1 })
    expect(worker.all('jobs')).to.deep.equal([])
  })

  it('leaves consumer groups alone', async () => {
    const { admin } = fixture.weir
    const { topic } = await queueOf('unused').create()
    const options = { partitions: [{ topic }], execute: true }
    await admin.resetGroup('billing', 0, options)
    for (const call of [
      () => admin.describeQueue('billing'),
      () => admin.resetQueue('billing', 0, options),
      () => admin.deleteQueue('billing')
    ]) {
      expect(await failureOf(call())).to.include({ name: 'GROUP_ID_NOT_FOUND' })
    }
    expect((await admin.describeGroup('billing')).partitions).to.have.length(1)
    await diagnosed(explain('billing'), ['not-found'])
  })

  it('resets and deletes only a queue without workers', async () => {
    const { admin } = fixture.weir
    const queue = await queueOf('reset').create()
    await queue.produce(10)
    const worker = fixture.weir.worker({ group: 'reset', topics: [queue.topic] }, () => undefined)
    await queue.reaches({ ready: 0, inFlight: 0, workerCount: 1, oldestMs: 0 })
    await until(
      async () => ((await admin.describeQueue('reset')).partitions[0]?.startOffset === 10 ? undefined : 'working'),
      WAIT_MS
    )
    expect(await failureOf(admin.resetQueue('reset', 'start', { execute: true }))).to.include({
      name: 'NON_EMPTY_GROUP'
    })
    expect(await failureOf(admin.deleteQueue('reset'))).to.include({ name: 'NON_EMPTY_GROUP' })
    await worker.close()
    await queue.reaches({ workerCount: 0 })

    const planned = { topic: queue.topic, partition: 0, oldOffset: 10, newOffset: 7, error: undefined }
    expect((await admin.resetQueue('reset', { shift: -3 })).partitions).to.deep.equal([planned])
    expect(await admin.describeQueue('reset')).to.include({ ready: 0 })
    expect((await admin.resetQueue('reset', { shift: -3 }, { execute: true })).partitions).to.deep.equal([planned])
    expect(await admin.describeQueue('reset')).to.include({ ready: 3 })
    expect(await queue.work(3)).to.deep.equal([7, 8, 9])

    await admin.deleteQueue('reset')
    expect(await failureOf(admin.describeQueue('reset'))).to.include({ name: 'GROUP_ID_NOT_FOUND' })
    await admin.resetQueue('reset', 4, { partitions: [{ topic: queue.topic }], execute: true })
    expect(await queue.work(6)).to.deep.equal(range(4, 10))
  })

  it('names an open transaction that holds back jobs, unless the queue reads uncommitted records', async () => {
    const { weir } = fixture
    const queue = await queueOf('held').create()
    const { topic } = queue
    await new TestQueue(weir, 'eager', topic).create({}, { 'share.isolation.level': 'read_uncommitted' })
    const seen = deferred<void>()
    const workers = [
      weir.worker({ group: 'held', topics: [topic] }, noop),
      weir.worker({ group: 'eager', topics: [topic] }, () => seen.resolve())
    ]
    await using producer = weir.producer({ transactionalId: 'checkout', transactionTimeoutMs: 600_000 })
    const findOpen = async (group: string) =>
      (await explain(group)()).findings.find(({ code }) => code === 'open-transaction')?.message ?? 'none'
    await producer.transaction(async (transaction) => {
      await transaction.send({ topic, value: '0' })
      await queue.produce(3)
      await until(async () => {
        const message = await findOpen('held')
        return /4 records of held-jobs:0.*"checkout"/.test(message) ? undefined : message
      }, WAIT_MS)
      expect(queueText(await weir.admin.describeQueue('held'))).to.contain('behind an open transaction: 4')
      await seen.promise
      expect(await findOpen('eager')).to.equal('none')
    })
    await until(async () => ((await findOpen('held')) === 'none' ? undefined : 'still open'), WAIT_MS)
    await Promise.all(workers.map((worker) => worker.close()))
  })

  it('forgets a topic that is re-created', async () => {
    const queue = await queueOf('recreated').create()
    await queue.produce(3)
    await queue.reject(3)
    await fixture.weir.admin.deleteTopic(queue.topic)
    await queue.create()
    await queue.produce(5)
    expect((await fixture.weir.admin.describeQueue('recreated')).partitions).to.deep.equal([])
    expect(await queue.work(5)).to.deep.equal(range(0, 5))
  })

  it('explains why dead letters are pending, and writes them after a failover without a worker', async () => {
    const { cluster, weir } = fixture
    const queue = await queueOf('blocked').create()
    const topic = { scope: 'topic', name: queue.deadLetterTopic } as const
    await weir.admin.alterConfigs(topic, { set: { 'cleanup.policy': 'compact' } })
    await queue.produce(2)
    await queue.work(2, (_id, job) => job.reject())
    expect(
      finding(await diagnosed(explain('blocked'), ['dead-letters-blocked']), 'dead-letters-blocked').message
    ).to.contain('is compacted')
    await weir.admin.deleteTopic(queue.deadLetterTopic)
    await diagnosed(explain('blocked'), ['dead-letter-topic-missing'])
    await cluster.broker(await cluster.leaderOf(queue.topic, 0)).restart()
    await queue.create()
    await queue.reaches({ deadPending: 0, dead: 2 })
  })

  it('reports a partition without a leader', async () => {
    const queue = await queueOf('offline').create({ assignment: [[1], [2]] })
    await queue.produce(4, { partitions: 2 })
    await fixture.weir.admin.resetQueue('offline', 'start', { partitions: [{ topic: queue.topic }], execute: true })
    await fixture.cluster.broker(1).stop()
    await queue.reaches({ unavailablePartitions: 1, ready: 2 })
    await diagnosed(explain('offline'), ['no-leader', 'no-workers'])
  })

  it('warns before retention deletes unfinished records, unless they are held', async () => {
    const { weir } = fixture
    const queue = await queueOf('expiring').create({ configs: { 'retention.ms': String(20 * HOUR_MS) } })
    await queue.produce(10, { ageMs: 9 * HOUR_MS })
    await weir.admin.resetQueue('expiring', 4, { partitions: [{ topic: queue.topic }], execute: true })
    expect(await weir.admin.describeQueue('expiring')).to.include({ ready: 6, expiring: 0 })
    await weir.admin.alterConfigs(
      { scope: 'topic', name: queue.topic },
      { set: { 'retention.ms': String(10 * HOUR_MS) } }
    )
    expect(await weir.admin.describeQueue('expiring')).to.include({ ready: 6, expiring: 0 })
    await weir.admin.alterConfigs({ scope: 'topic', name: queue.topic }, { set: { 'queue.hold.enable': 'false' } })
    const diagnosis = await diagnosed(explain('expiring'), ['no-workers', 'records-expiring'])
    expect(finding(diagnosis, 'records-expiring').message).to.contain(
      '(retention.ms) will soon delete 6 unfinished records'
    )
    await queue.work(6)
    expect(await weir.admin.describeQueue('expiring')).to.include({ expiring: 0 })
  })
})
