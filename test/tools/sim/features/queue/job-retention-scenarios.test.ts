// Tests that every replica keeps a job until it is finished, in a simulated cluster.

import { expect } from 'chai'

import { NODE } from '../../../../../src/lib/base/principal.ts'
import { hang, jobScenario, type JobScenario } from './job-scenario.ts'
import { DAY_MS, HOUR_MS, JOBS, jumpClocks, loseCoordinator, runJobs, withIdleQueue, withTopic } from './job-topic.ts'
import { queuesOf } from './queues-of.ts'

describe('retention of unfinished jobs', () => {
  it('spares month-old events that are forwarded to a live worker', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, starts, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      work({ concurrency: 1 }, () => world.sleep(100))
      await world.sleep(1_000)
      await topic.checkEvery(100)
      const producer = weir.producer()
      const timestamp = Math.floor(cluster.brokers[0]!.clock.wallMs) - 30 * DAY_MS
      await Promise.all(Array.from({ length: 30 }, (_, at) => producer.send({ ...JOBS, value: String(at), timestamp })))
      await untilStarted(30)
      expect(new Set(starts.map(({ value }) => value)).size).to.equal(30)
      expect(await topic.remaining()).to.deep.equal([])
    }))

  const QUEUES: Record<string, (scenario: JobScenario) => Promise<unknown>> = {
    'was paused before its only worker joined': async ({ alter, work, world }) => {
      await alter({ 'share.paused': 'true' })
      const worker = work()
      await world.sleep(1_000)
      await worker.close()
    },
    'has no worker': withIdleQueue,
    'was created by a reset': ({ weir }) => weir.admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
  }
  for (const [name, create] of Object.entries(QUEUES)) {
    it(`waits on every replica, and in added partitions, for a queue that ${name}`, () =>
      jobScenario(1, async (scenario) => {
        const { admin } = scenario.weir
        const topic = await withTopic(scenario)
        await create(scenario)
        await admin.addPartitions('jobs', 2, { force: true })
        await admin.waitForTopic('jobs', 10_000)
        for (const partition of [0, 1])
          await scenario.weir.producer().send({ ...JOBS, partition, value: `p${partition}` })
        await topic.expire()
        await topic.checkEvery(100)
        await topic.changeLeader()
        expect(await topic.remaining()).to.include.members(['p0', 'p1'])
        await admin.resumeQueue('q')
        expect(await runJobs(scenario)).to.have.members(['p0', 'p1'])
        expect(await topic.remaining()).to.deep.equal([])
      }))
  }

  it('waits in a topic that a reset has added to a worker queue', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withTopic(scenario)
      for (const name of ['t', 'jobs'])
        await scenario.weir.admin.resetQueue('q', 'start', { partitions: [{ topic: name }], execute: true })
      await scenario.send(1)
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal(['0'])
    }))

  it('waits between the finalization of an upgrade and the mark of an idle queue', () =>
    jobScenario(
      1,
      async (scenario) => {
        const { cluster, send, weir } = scenario
        const topic = await withTopic(scenario)
        for (const { broker } of cluster.brokers) queuesOf(broker!).jobTopics.markEventually = () => undefined
        await weir.admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
        await send(1)
        await topic.expire()
        await topic.checkEvery(100)
        expect(await topic.remaining()).to.deep.equal(['0'])
        await weir.admin.finalizeUpgrade()
        await topic.changeLeader()
        expect(await topic.remaining()).to.deep.equal(['0'])
      },
      2
    ))

  it('records a loss if the notice of a reset reaches no replica', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, send, weir, world } = scenario
      const topic = await withTopic(scenario)
      for (const { broker } of cluster.brokers) broker!.groups.shareHooks!.afterReset = () => Promise.resolve()
      await send(1)
      await topic.checkEvery(100)
      await weir.admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
      await topic.expire()
      expect(await topic.remaining()).to.deep.equal([])
      const isRecorded = async () => (await weir.admin.listJobLosses()).losses.length === 1
      expect(await world.until(isRecorded, 60_000, 1_000)).to.equal(true)
    }))

  it('does not wait for the delayed jobs that a deleted queue has finished', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      const worker = work()
      await topic.schedule(['finished'], 200)
      await untilStarted(1)
      await worker.close()
      await topic.schedule(['waiting'])
      await weir.admin.deleteQueue('q')
      for (const node of cluster.brokers) node.kill()
      for (const node of cluster.brokers) node.start()
      await world.sleep(5_000)
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal(['waiting'])
      expect(await weir.admin.listQueues()).to.deep.equal([])
    }))

  it('spares an old job that a closing worker gives back', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withTopic(scenario)
      const worker = scenario.work({ closeTimeoutMs: 1_000 }, hang)
      await scenario.send(1)
      await scenario.untilStarted(1)
      await topic.expire()
      await topic.checkEvery(100)
      await worker.close()
      expect(await runJobs(scenario)).to.deep.equal(['0'])
    }))

  it('spares a dead job while its dead-letter topic is missing', () =>
    jobScenario(1, async (scenario) => {
      const { alter, send, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      await alter({ 'errors.deadletterqueue.topic.name': 'dlq.q', 'errors.deadletterqueue.copy.record.enable': 'true' })
      const worker = work({}, (job) => job.reject('bad'))
      await send(1)
      await untilStarted(1)
      await worker.close()
      await topic.expire()
      await topic.checkEvery(100)
      await world.sleep(1_000)
      await weir.admin.createTopic({ name: 'dlq.q', partitions: 1 })
      expect(await topic.remaining()).to.deep.equal([])
      await weir.admin.redriveQueue('q')
      expect(await runJobs(scenario)).to.deep.equal(['0'])
    }))

  it('leaves no payload of a dead job if copies are off', () =>
    jobScenario(1, async (scenario) => {
      const { alter, send, untilStarted, weir, work } = scenario
      const topic = await withTopic(scenario)
      await alter({ 'errors.deadletterqueue.copy.record.enable': 'false' })
      const worker = work({}, (job) => job.reject('bad'))
      await send(1)
      await untilStarted(1)
      await worker.close()
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal([])
      await weir.admin.redriveQueue('q')
      expect(await runJobs(scenario)).to.deep.equal([])
    }))

  it('does not wait for a redriven job whose record is gone', () =>
    jobScenario(1, async (scenario) => {
      const { send, starts, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      work({}, (job) => {
        if (starts.length === 1) job.reject('bad')
        else if (job.offset !== 1) job.defer(HOUR_MS)
      })
      await send(1)
      await untilStarted(1)
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal([])
      await weir.admin.redriveQueue('q')
      await send(1)
      await world.sleep(200)
      await send(1)
      expect(await topic.remaining()).to.deep.equal(['2'])
    }))

  it('waits while a coordinator is unavailable', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withIdleQueue(scenario)
      await loseCoordinator(scenario, topic.leader())
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal(['0'])
    }))

  for (const setting of ['queue.hold.enable', 'share.hold.enable']) {
    it(`deletes them without a copy with ${setting}=false`, () =>
      jobScenario(1, async (scenario) => {
        const isOfTopic = setting === 'queue.hold.enable'
        const topic = await withIdleQueue(scenario, isOfTopic ? {} : { [setting]: 'false' })
        if (isOfTopic) await topic.configure({ [setting]: 'false' })
        await scenario.send(1)
        await topic.schedule(['a'])
        await topic.expire()
        await topic.checkEvery(100)
        expect(await topic.remaining()).to.deep.equal([])
        await scenario.weir.admin.redriveQueue('q')
        jumpClocks(scenario, 2 * HOUR_MS)
        expect(await runJobs(scenario)).to.deep.equal([])
      }))
  }
})

describe('retention in the topic of a Kafka share group', () => {
  for (const [setting, isMarked] of [
    ['share.renew.acknowledge.enable', true],
    ['share.hold.enable', false],
    ['share.delay.enable', false]
  ] as const) {
    it(isMarked ? 'does not wait, even beside a worker queue' : `waits for an idle group with ${setting}=true`, () =>
      jobScenario(1, async (scenario) => {
        const { alter, cluster, send, work, world } = scenario
        const topic = await withTopic(scenario)
        work({ group: 'other', topics: [isMarked ? 'jobs' : 't'] })
        await world.sleep(1_000)
        const resets = await Promise.all(
          cluster.brokers.map(({ broker }) => broker!.groups.resetShareStates('q', [{ ...JOBS, offset: 0 }], NODE))
        )
        expect(resets.filter(({ ok }) => ok)).to.have.length(1)
        await alter({ [setting]: 'true' })
        await send(1)
        await topic.expire()
        await topic.checkEvery(100)
        expect(await topic.remaining()).to.deep.equal(isMarked ? [] : ['0'])
      })
    )
  }
})

describe('a delay beyond retention.ms', () => {
  for (const [days, policy] of [
    [30, 'delete'],
    [365, 'delete'],
    [365, 'compact']
  ] as const) {
    it(`ends after ${days} days with cleanup.policy=${policy}`, () =>
      jobScenario(1, async (scenario) => {
        const { starts, weir, work, world } = scenario
        const topic = await withTopic(scenario)
        await topic.configure({ 'cleanup.policy': policy })
        await topic.checkEvery(100)
        work()
        // The checkers do not expect producer ids to expire.
        const producer = weir.producer({ idempotent: false })
        for (const delayMs of [days * DAY_MS, 1, 1]) {
          await producer.send({ ...JOBS, key: 'k', value: delayMs > 1 ? 'late' : 'now', delayMs })
          await world.sleep(200)
        }
        jumpClocks(scenario, (days - 1) * DAY_MS)
        await topic.changeLeader()
        expect(starts.map(({ value }) => value)).to.deep.equal(['now', 'now'])
        jumpClocks(scenario, 2 * DAY_MS)
        expect(await topic.remaining()).not.to.include('late')
        expect(starts.map(({ value }) => value)).to.deep.equal(['now', 'now', 'late'])
      }))
  }

  it('can be a deferral of a year', () =>
    jobScenario(1, async (scenario) => {
      const { starts, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      work({}, (job) => job.defer(365 * DAY_MS))
      await weir.producer({ idempotent: false }).send({ ...JOBS, value: 'a' })
      await untilStarted(1)
      await world.sleep(200)
      await topic.checkEvery(100)
      // A deferral follows the wall clock only when a new leader loads it.
      for (const [days, runs] of [
        [364, 1],
        [2, 2]
      ] as const) {
        jumpClocks(scenario, days * DAY_MS)
        await topic.changeLeader()
        expect(starts).to.have.length(runs)
      }
    }))

  it('is rejected while a broker without holds could lead', () =>
    jobScenario(
      1,
      async (scenario) => {
        const topic = await withTopic(scenario)
        expect(await topic.schedule(['a'], 30 * DAY_MS).catch(String)).to.include('retention.ms=604800000')
      },
      3
    ))
})

describe('compaction of unfinished jobs', () => {
  it('spares four waiting jobs of one key', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withIdleQueue(scenario)
      await scenario.send(4, 'key')
      await topic.compact()
      await topic.checkEvery(100)
      await topic.changeLeader()
      expect(JSON.stringify(await scenario.weir.admin.explain({ topic: 'jobs' }))).not.to.match(
        /compaction-(pending|dirty)/
      )
      expect(await runJobs(scenario)).to.deep.equal(['1', '2', '3', '4', 'last'])
      expect(await topic.remaining()).to.deep.equal(['4', 'last'])
    }))

  it('spares a retry across two leader changes', () =>
    jobScenario(1, async (scenario) => {
      const { send, starts, work, world } = scenario
      const topic = await withIdleQueue(scenario)
      const first = topic.leader()
      await send(2, 'key')
      await topic.compact()
      await topic.checkEvery(100, String(first))
      await topic.changeLeader()
      work({}, (job) => {
        if (job.offset === 1 && job.attempt === 1) job.retryAfter(3_000)
      })
      await topic.changeLeader()
      expect(topic.leader()).to.equal(first)
      await world.sleep(3_000)
      expect(starts.filter(({ value }) => value === '1')).to.have.length(2)
    }))

  it('spares the job of a crashed worker for any length of time, without copying it', () =>
    jobScenario(1, async (scenario) => {
      const { alter, cluster, send, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      await alter({ 'errors.deadletterqueue.copy.record.enable': 'false' })
      await weir.admin.alterConfigs(
        { scope: 'broker', name: '' },
        { set: { 'group.share.delayed.retention.bytes': '0' } }
      )
      const crash = new AbortController()
      work({ signal: crash.signal }, hang)
      await send(1)
      await untilStarted(1)
      await topic.compact()
      await topic.checkEvery(100)
      crash.abort()
      await world.sleep(1_000)
      for (const node of cluster.nodes) node.pause(HOUR_MS / 4)
      await world.sleep(HOUR_MS / 4 + 3_000)
      expect(await topic.remaining()).to.include('0')
      expect(await runJobs(scenario)).to.include('0')
    }))

  it('abandons a pass during which a new queue has started', () =>
    jobScenario(1, async (scenario) => {
      const { send, untilStarted, weir, work, world } = scenario
      const topic = await withIdleQueue(scenario)
      const worker = work()
      const set = { 'log.cleaner.io.max.bytes.per.second': '1024' }
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set })
      await send(1)
      await weir.producer({ compression: 'none' }).send({ ...JOBS, value: 'x'.repeat(3_000) })
      await topic.compact()
      await untilStarted(4)
      await worker.close()
      await topic.checkEvery(100)
      await world.sleep(500)
      work({ group: 'new' }, hang)
      await world.sleep(6_000)
      expect(await topic.remaining()).to.include.members(['0', '1'])
    }))

  it('keeps a record on the followers while the leader can deliver it', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, send, weir, world } = scenario
      const queue = await withIdleQueue(scenario)
      await send(1)
      await queue.compact()
      for (const { id } of cluster.brokers) if (id !== queue.leader()) await queue.checkEvery(100, String(id))
      await world.sleep(2_000)
      for (const { id } of cluster.brokers) await queue.checkEvery(HOUR_MS, String(id))
      await weir.admin.drainBroker(queue.leader())
      expect(await queue.remaining()).to.include('1')
    }))

  it('lets a follower catch up with its leader while a job waits', () =>
    jobScenario(1, async (scenario) => {
      const { send, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      await send(2, 'key')
      await topic.compact()
      await topic.checkEvery(100, String(topic.leader()))
      await world.sleep(1_000)
      work({}, (job) => job.defer(HOUR_MS))
      await untilStarted(2)
      await topic.checkEvery(100)
      await world.sleep(1_000)
      await weir.admin.drainBroker(topic.leader())
      expect(await topic.remaining()).to.deep.equal(['1', 'last'])
    }))
})

describe('a delayed job in a topic whose queue has never run', () => {
  for (const cleanup of ['expire', 'compact'] as const) {
    it(`waits for the first worker on every replica, while earlier records ${cleanup}`, () =>
      jobScenario(1, async (scenario) => {
        const { send, starts, weir, work, world } = scenario
        const topic = await withTopic(scenario)
        await send(1)
        await world.sleep(200)
        await Promise.all([topic.schedule(['a'], 100), send(1)])
        await topic[cleanup]()
        await topic.checkEvery(100)
        await world.sleep(1_000)
        await weir.admin.drainBroker(topic.leader())
        expect(await topic.remaining())
          .to.include('a')
          .and.not.include('0')
        work()
        expect(await topic.remaining()).not.to.include('a')
        expect(starts.filter(({ value }) => value === 'a')).to.have.length(1)
      }))
  }

  it('is not accepted until a controller has marked its topic, and keeps its place', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const topic = await withTopic(scenario)
      const producer = weir.producer()
      await producer.send({ ...JOBS, value: 'before' })
      for (const node of cluster.controllers) node.pause(3_000)
      const startMs = world.nowMs
      const accepted = producer.send({ ...JOBS, value: 'a', delayMs: HOUR_MS }).then(() => world.nowMs)
      await world.sleep(100)
      await producer.send({ ...JOBS, value: 'after' })
      expect(await accepted).to.be.at.least(startMs + 3_000)
      expect(await topic.remaining()).to.deep.equal(['before', 'a', 'after'])
    }))

  it('is kept whatever its size and age', () =>
    jobScenario(1, async (scenario) => {
      const { weir, world } = scenario
      const topic = await withTopic(scenario)
      const set = { 'group.share.delayed.retention.bytes': '250' }
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set })
      for (const value of ['a', 'b', 'c']) await topic.schedule([value]).then(() => world.sleep(200))
      await topic.checkEvery(100)
      for (const days of [8, 40]) {
        jumpClocks(scenario, days * DAY_MS)
        expect(await topic.remaining()).to.deep.equal(['a', 'b', 'c'])
      }
      expect(await runJobs(scenario)).to.deep.equal(['a', 'b', 'c'])
    }))
})

describe('retention of a topic without jobs', () => {
  it('does not wait for an unavailable coordinator', () =>
    jobScenario(1, async (scenario) => {
      const { send, work, world } = scenario
      const topic = await withTopic(scenario)
      work({ topics: ['t'] })
      await send(1)
      await world.sleep(1_000)
      await loseCoordinator(scenario, topic.leader())
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal([])
    }))
})

describe('a delayed job in an ordered partition that no worker has used', () => {
  async function expectScheduled({ starts, weir, work, world }: JobScenario, partition: number) {
    await weir.producer().send({ topic: 'jobs', partition, value: 'delayed', delayMs: HOUR_MS })
    await weir.admin.describeQueue('q')
    work()
    await world.sleep(2_000)
    expect(starts.map(({ value }) => value)).not.to.include('delayed')
    expect((await weir.admin.describeQueue('q')).scheduled).to.equal(1)
  }

  it('is not early in an added partition', () =>
    jobScenario(1, async (scenario) => {
      await withIdleQueue(scenario, { 'share.ordering': 'key' })
      await scenario.weir.admin.addPartitions('jobs', 2, { force: true })
      await scenario.weir.admin.waitForTopic('jobs', 10_000)
      await expectScheduled(scenario, 1)
    }))

  it('is not early in a queue that a reset has created', () =>
    jobScenario(1, async (scenario) => {
      await scenario.alter({ 'share.ordering': 'key' })
      await scenario.weir.admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
      await expectScheduled(scenario, 0)
    }))
})
