// Tests that a queue repeats or reports its jobs when the only copy of its state, or of its topic's tail, is lost.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import type { ActiveJob } from '../../../../../src/client/types.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { baseOffset, batchBytes } from '../../../../../src/lib/records/batch.ts'
import { offsetFileName } from '../../../../../src/lib/storage/file-names.ts'
import { bucketScenario, type BucketScenario } from '../bucket/bucket-scenario.ts'
import { withoutLossReports } from '../../dropped-loss-reports.ts'

const BROKER_CONFIG = { 'offsets.topic.num.partitions': '1', 'log.retention.check.interval.ms': '500' }

async function fixtureOf({ cluster, until, weir, world }: BucketScenario) {
  const { admin } = weir
  const node = cluster.node('b1')
  await admin.createTopic({ name: 'jobs', assignment: [[1]] })
  await admin.resetQueue('q', 'start', { partitions: [{ topic: 'jobs' }], execute: true })
  const logOf = (topic: string) => node.broker!.replicas.partitions().find((one) => one.topic === topic)!.log
  return {
    admin,
    logOf,
    world,
    send: (value: string, delayMs?: number) =>
      weir.producer().send({ topic: 'jobs', key: 'k', value, ...(delayMs && { delayMs }) }),
    configure: async (set: Readonly<Record<string, string>>) => {
      await admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set })
      await world.sleep(3_000)
    },
    /** Resolves with the values of the jobs that have started. */
    work: async (handle: (job: ActiveJob) => void = noop) => {
      const values: string[] = []
      const worker = weir.worker({ group: 'q', topics: ['jobs'], onWarning: noop, onSettled: noop }, (job) => {
        values.push(Buffer.from(job.value!).toString())
        handle(job)
      })
      await world.sleep(3_000)
      await worker.close()
      return values
    },
    /** Destroys the offsets from `from` on, or those before `end`. */
    lose: async (topic: string, from: number, end?: number) => {
      node.stop()
      await until(() => !node.isUp)
      const file = node.disk.peek(`${node.dir}/${topic}-0/${offsetFileName(0, '.log')}`)!
      const bytes = file.copy()
      let at = 0
      while (baseOffset(bytes, at) < from) at += batchBytes(bytes, at)
      if (end === undefined) file.truncate(at)
      else
        for (; baseOffset(bytes, at) < end; at += batchBytes(bytes, at)) file.rot.set(at + batchBytes(bytes, at) - 1, 1)
      file.endSync(file.beginSync())
      node.disk.wasFaulty = true
      node.start()
      await world.sleep(5_000)
      if (end !== undefined) await admin.acceptLoss({ topic, partition: 0 }, from)
    },
    losses: async () =>
      (await admin.listJobLosses()).losses.map((one) => `${one.cause} ${one.fromOffset}-${one.toOffset}`)
  }
}

/** The scenarios destroy flushed records of the only replica, which the replication checker would report. */
function scenario(act: (fixture: Awaited<ReturnType<typeof fixtureOf>>) => Promise<void>) {
  return () =>
    bucketScenario({ isChecked: false, brokers: 1, brokerConfig: BROKER_CONFIG }, async (base) =>
      act(await fixtureOf(base))
    )
}

const reject = (job: ActiveJob) => job.reject()

describe('a queue whose state is lost', () => {
  it(
    'keeps its jobs beyond retention until the loss is acknowledged',
    scenario(async ({ admin, configure, logOf, lose, send, work, world }) => {
      await send('a')
      await configure({ 'retention.ms': '1' })
      await lose(OFFSETS_TOPIC, 0)
      expect(await work()).to.deep.equal(['a'])
      await admin.acknowledgeDataLosses({ all: true })
      await world.sleep(3_000)
      expect(logOf('jobs').logStartOffset).to.equal(1)
    })
  )

  it(
    'keeps its jobs while the loss is not recorded yet',
    scenario(async ({ configure, lose, send, work }) => {
      await send('a')
      await configure({ 'retention.ms': '1' })
      await withoutLossReports(() => lose(OFFSETS_TOPIC, 0))
      expect(await work()).to.deep.equal(['a'])
    })
  )

  it(
    'does not skip its jobs to start at the end',
    scenario(async ({ admin, lose, send, work }) => {
      await admin.alterConfigs({ scope: 'group', name: 'q' }, { set: { 'share.auto.offset.reset': 'latest' } })
      await send('a')
      await lose(OFFSETS_TOPIC, 0)
      expect(await work()).to.deep.equal(['a'])
    })
  )

  it(
    'reports the dead jobs whose records were deleted',
    scenario(async ({ configure, lose, losses, send, work }) => {
      await send('a')
      await work(reject)
      await configure({ 'retention.ms': '1' })
      await lose(OFFSETS_TOPIC, 0)
      await work()
      expect(await losses()).to.deep.equal(['deleted 0-1'])
    })
  )

  it(
    'reports the dead jobs whose records were compacted',
    scenario(async ({ configure, logOf, lose, losses, send, work, world }) => {
      const from = logOf(OFFSETS_TOPIC).logEndOffset
      await configure({ 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' })
      for (const value of ['a', 'b']) await send(value)
      await work(reject)
      await send('c')
      await world.until(() => logOf('jobs').compaction.cleanedOffset === 2, 30_000)
      await lose(OFFSETS_TOPIC, from)
      expect(await work()).to.deep.equal(['b', 'c'])
      expect(await losses()).to.deep.equal(['compacted 0-2'])
    })
  )

  it(
    'warns what an acknowledgment gives up, and lets a reset choose the start',
    scenario(async ({ admin, lose, send, work }) => {
      await send('a')
      await lose(OFFSETS_TOPIC, 0)
      expect(JSON.stringify(await admin.explain({ topic: OFFSETS_TOPIC }))).to.include(
        'deleted or skipped without a report'
      )
      await admin.resetQueue('q', 'end', { partitions: [{ topic: 'jobs' }], execute: true })
      expect(await work()).to.deep.equal([])
    })
  )

  it(
    'finds a job again if an earlier page with as many jobs returns',
    scenario(async ({ admin, logOf, lose, send, work, world }) => {
      await send('a', 20_000)
      await work()
      const from = logOf(OFFSETS_TOPIC).logEndOffset
      await send('b', 3_600_000)
      await world.sleep(20_000)
      await work()
      const end = logOf(OFFSETS_TOPIC).logEndOffset
      await send('c')
      await work()
      await lose(OFFSETS_TOPIC, from, end)
      await work()
      expect((await admin.listJobs('q', { state: 'scheduled' })).jobs.map(({ offset }) => offset)).to.deep.equal([1])
    })
  )

  for (const state of ['scheduled', 'dead'] as const) {
    it(
      `finds its ${state} jobs again if only their page is lost`,
      scenario(async ({ admin, logOf, lose, send, work }) => {
        const from = logOf(OFFSETS_TOPIC).logEndOffset
        await send('a', state === 'scheduled' ? 3_600_000 : undefined)
        await work(reject)
        const end = logOf(OFFSETS_TOPIC).logEndOffset
        await send('b')
        await work()
        await lose(OFFSETS_TOPIC, from, end)
        await work((job) => (job.offset === 0 ? job.reject() : undefined))
        expect((await admin.listJobs('q', { state })).jobs.map(({ offset }) => offset)).to.deep.equal([0])
      })
    )
  }
})

describe('a queue whose topic has lost its tail', () => {
  it(
    'reports the unfinished jobs, and runs those that reuse their offsets',
    scenario(async ({ lose, losses, send, work }) => {
      await send('a')
      await send('b', 3_600_000)
      await work()
      await lose('jobs', 1)
      await send('c')
      expect(await work()).to.deep.equal(['c'])
      expect(await losses()).to.deep.equal(['truncated 1-2'])
    })
  )
})
