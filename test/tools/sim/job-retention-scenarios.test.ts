// Tests that every replica keeps a job until it is finished, in a simulated cluster.

import { expect } from 'chai'

import type { ShareManager } from '../../../broker/share/share-manager.ts'
import { dueTimeHeader } from '../../../src/base/due-time.ts'
import { NODE } from '../../../src/base/principal.ts'
import { topicByName } from '../../../src/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../src/metadata/topic-name.ts'
import { hang, jobScenario, type JobScenario } from './job-scenario.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const JOBS = { topic: 'jobs', partition: 0 }

/** Returns the operations on the topic. No broker checks retention or compacts until it is told to. */
async function withTopic({ cluster, weir, world }: JobScenario) {
  const [{ admin }, producer] = [weir, weir.producer()]
  const configure = (set: Record<string, string>) => admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set })
  const checkEvery = (ms: number, name = '') => {
    const set = { 'log.retention.check.interval.ms': String(ms), 'log.cleaner.backoff.ms': String(ms) }
    return admin.alterConfigs({ scope: 'broker', name }, { set })
  }
  const leader = () => topicByName(cluster.image!, 'jobs')!.partitions[0]!.leader
  await checkEvery(HOUR_MS)
  await configure({ 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' })
  return {
    checkEvery,
    configure,
    leader,
    /** Gives both leaders time to clean their logs. */
    changeLeader: async () => {
      await world.sleep(500)
      const previous = leader()
      await admin.drainBroker(previous)
      await admin.resumeBroker(previous)
      await world.sleep(1_000)
    },
    schedule: (values: string[], delayMs = HOUR_MS) =>
      Promise.all(values.map((value) => producer.send({ ...JOBS, value, delayMs }))),
    expire: () => configure({ 'retention.bytes': '0' }),
    /** Lets the cleaner remove all records so far, none of which may have a key. */
    compact: async () => {
      await world.sleep(200)
      await producer.send({ ...JOBS, key: 'k', value: 'last' })
      await configure({ 'cleanup.policy': 'compact,delete' })
    },
    /** Resolves with the values that are in the leader's log three seconds from now. */
    remaining: async () => {
      await world.sleep(3_000)
      const values: string[] = []
      for await (const one of weir.consumer({ topics: ['jobs'], from: 'start', until: 'end' }))
        values.push(Buffer.from(one.value!).toString())
      return values
    }
  }
}

/** Adds a queue that has run one job, and has no worker. */
async function withIdleQueue(scenario: JobScenario, settings: Record<string, string> = {}) {
  const { alter, send, untilStarted, work } = scenario
  const topic = await withTopic(scenario)
  await alter({ 'share.delivery.count.limit': '3', ...settings })
  const worker = work()
  await send(1)
  await untilStarted(1)
  await worker.close()
  return topic
}

async function loseCoordinator({ cluster, weir, world }: JobScenario, sparedBroker: number): Promise<void> {
  const other = cluster.brokers.find(({ id }) => id !== sparedBroker)!
  await weir.admin.movePartitions([{ topic: OFFSETS_TOPIC, partition: 0, replicas: [other.id] }])
  const shard = () => topicByName(cluster.image!, OFFSETS_TOPIC)!.partitions[0]!
  expect(await world.until(() => shard().replicas.length === 1, 10_000), 'moved').to.equal(true)
  other.kill()
  expect(await world.until(() => shard().leader < 0, 10_000), 'offline').to.equal(true)
}

function jumpClocks({ cluster }: JobScenario, ms: number): void {
  for (const { clock } of cluster.brokers) clock.jumpWall(ms)
}

/** Starts a worker, and resolves with the values of the jobs that start from now on. */
async function runJobs({ starts, work, world }: JobScenario): Promise<readonly string[]> {
  const before = starts.length
  work()
  await world.sleep(2_000)
  return starts.slice(before).map(({ value }) => value)
}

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
        for (const { broker } of cluster.brokers) broker!.replicas.jobTopics!.markEventually = () => undefined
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
      for (const { broker } of cluster.brokers) broker!.groups.onShareReset = undefined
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
      const [topic, producer] = [await withTopic(scenario), weir.producer()]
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

describe('the loss of unread jobs', () => {
  async function losses({ weir, world }: JobScenario): Promise<readonly string[]> {
    await world.sleep(1_500)
    const listed = await weir.admin.listJobLosses()
    return listed.losses.map(({ cause, fromOffset, group, toOffset }) => `${group}:${cause} ${fromOffset}-${toOffset}`)
  }

  for (const isLoaded of [true, false]) {
    it(`is recorded when compaction passes a paused queue that is ${isLoaded ? '' : 'not '}loaded`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withIdleQueue(scenario)
        await scenario.weir.admin.pauseQueue('q')
        if (isLoaded) scenario.work()
        else await topic.changeLeader()
        await scenario.send(20, 'key')
        await topic.configure({ 'queue.hold.enable': 'false' })
        await topic.compact()
        await topic.checkEvery(100)
        expect(await losses(scenario)).to.deep.equal(['q:compacted 1-20'])
      }))
  }

  type Topic = Awaited<ReturnType<typeof withTopic>>
  const withoutHolds = (cleanup: 'expire' | 'compact') => async (_scenario: JobScenario, topic: Topic) => {
    await topic.configure({ 'queue.hold.enable': 'false' })
    await topic[cleanup]()
    await topic.checkEvery(100)
  }
  const REMOVALS = [
    ['a trim', 'deleted', ({ weir }: JobScenario) => weir.admin.trimPartition(JOBS, 'end')],
    ['retention', 'deleted', withoutHolds('expire')],
    ['compaction', 'compacted', withoutHolds('compact')]
  ] as const
  for (const [name, cause, remove] of REMOVALS) {
    it(`is recorded before ${name} removes a delayed job that no leader has seen`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withTopic(scenario)
        await scenario.send(1)
        await topic.schedule(['a'])
        await topic.changeLeader()
        await remove(scenario, topic)
        expect(await losses(scenario)).to.deep.equal([`:${cause} 1-2`])
      }))

    it(`is recorded before ${name} passes a queue without a position`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withIdleQueue(scenario)
        for (const { broker } of scenario.cluster.brokers)
          await broker!.groups.resetShareStates('q', [{ ...JOBS, offset: -1 }], NODE)
        await scenario.send(1)
        await remove(scenario, topic)
        expect(await losses(scenario)).to.deep.equal([`q:${cause} 0-2`])
      }))

    it(`is recorded before ${name} continues without a coordinator`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withIdleQueue(scenario)
        await scenario.send(1)
        await loseCoordinator(scenario, topic.leader())
        await remove(scenario, topic)
        await scenario.world.sleep(10_000)
        expect(await topic.remaining()).not.to.include('1')
        expect(await losses(scenario)).to.include(':unchecked 0-2')
      }))
  }

  for (const featureLevel of [2, 3]) {
    it(`is recorded as unchecked at feature level ${featureLevel}`, () =>
      jobScenario(
        1,
        async (scenario) => {
          const topic = await withIdleQueue(scenario)
          await scenario.send(1)
          await loseCoordinator(scenario, topic.leader())
          await scenario.weir.admin.trimPartition(JOBS, 'end')
          expect(await losses(scenario)).to.include(':unchecked 0-2')
        },
        featureLevel
      ))
  }

  for (const obstacle of ['coordinator', 'search']) {
    it(`is not recorded for a cluster without queues if a trim cannot wait for the ${obstacle}`, () =>
      jobScenario(
        1,
        async (scenario) => {
          const { cluster, weir } = scenario
          const topic = await withTopic(scenario)
          await scenario.send(2)
          for await (const one of weir.consumer({ group: 'plain', topics: ['jobs'], from: 'start' }))
            if (one.offset === 1) break
          if (obstacle === 'coordinator') await loseCoordinator(scenario, topic.leader())
          const { id } = topicByName(cluster.image!, 'jobs')!
          const { log } = cluster.node(`b${topic.leader()}`).broker!.replicas.partition(id, 0)!
          expect(await log.cleanup.prepareDeletion('trim', 2, obstacle === 'search' ? 0 : undefined)).to.equal(true)
          expect(await losses(scenario)).to.deep.equal([])
        },
        2
      ))
  }

  it('cannot come from a follower that purges a tombstone before its leader', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const topic = await withIdleQueue(scenario)
      const producer = weir.producer()
      const purgedAfter = async (key: string) => {
        await scenario.send(1, key)
        await world.sleep(2_000)
        const { id } = topicByName(cluster.image!, 'jobs')!
        return cluster.brokers.map(({ broker }) => broker!.replicas.partition(id, 0)!.log.compaction.purgedOffset)
      }
      await Promise.all([null, 'kept'].map((value) => producer.send({ ...JOBS, key: String(value), value })))
      await topic.configure({ 'delete.retention.ms': '20000' })
      await withoutHolds('compact')(scenario, topic)
      await world.sleep(2_000)
      cluster.brokers.find(({ id }) => id !== topic.leader())!.clock.jumpWall(20_000)
      expect(await purgedAfter('a')).to.deep.equal([0, 0, 0])
      await world.sleep(20_000)
      expect(await purgedAfter('b')).to.deep.equal([2, 2, 2])
      expect(await losses(scenario)).to.deep.equal(['q:compacted 1-2'])
    }))

  it('is recorded before a trim, which fails without a controller', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withTopic(scenario)
      await topic.schedule(['a'])
      for (const node of scenario.cluster.controllers) node.kill()
      expect(await scenario.weir.admin.trimPartition(JOBS, 1).catch(String)).to.include('nothing was deleted')
      expect(await topic.remaining()).to.deep.equal(['a'])
    }))

  it('is recorded before a follower compacts without holds', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withIdleQueue(scenario)
      await scenario.send(1)
      await topic.configure({ 'queue.hold.enable': 'false' })
      await topic.compact()
      for (const { id } of scenario.cluster.brokers) if (id !== topic.leader()) await topic.checkEvery(100, String(id))
      await topic.changeLeader()
      expect(await losses(scenario)).to.deep.equal(['q:compacted 1-2'])
    }))

  it('is recorded before compaction removes one between finished jobs', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withTopic(scenario)
      scenario.work({}, (job) => job.offset % 2 === 1 && job.offset < 4 && job.defer(HOUR_MS))
      for (const key of ['a', 'kept', 'a', 'a', 'a', 'a']) await scenario.send(1, key)
      await scenario.untilStarted(6)
      await withoutHolds('compact')(scenario, topic)
      expect(await losses(scenario)).to.deep.equal(['q:compacted 3-5'])
      await scenario.world.sleep(2_000)
      const { id } = topicByName(scenario.cluster.image!, 'jobs')!
      const shares = scenario.cluster.node(`b${topic.leader()}`).broker!.shares as ShareManager
      const { schedule } = await shares.openView('q', { topicId: id, partition: 0 })
      expect(schedule.counts).to.include({ scheduled: 1, deadLetters: 1 })
      expect(await losses(scenario)).to.deep.equal(['q:compacted 3-5'])
    }))

  for (const cleanup of ['expire', 'compact'] as const) {
    it(`is recorded before any worker starts, if they ${cleanup} in a queue that has never held`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withTopic(scenario)
        await scenario.alter({ 'share.hold.enable': 'false' })
        await scenario.weir.admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
        await scenario.send(1)
        await topic[cleanup]()
        await topic.checkEvery(100)
        await scenario.world.sleep(20_000)
        expect(await losses(scenario)).to.deep.equal([`q:${cleanup === 'expire' ? 'deleted' : 'compacted'} 0-1`])
      }))
  }

  it('does not include finished jobs, markers, aborted records, or gaps from before a start or a reset', () =>
    jobScenario(1, async (scenario) => {
      const { weir, work } = scenario
      const topic = await withIdleQueue(scenario)
      const abort = weir.producer({ transactionalId: 'x' }).transaction(async (transaction) => {
        await transaction.send({ ...JOBS, key: 'k', value: 'aborted' })
        throw new Error('abort')
      })
      expect(await abort.catch(String)).to.equal('Error: abort')
      await topic.configure({ 'queue.hold.enable': 'false', 'delete.retention.ms': '0' })
      await topic.compact()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.deep.equal(['last'])
      await weir.admin.resetQueue('q', 'start', { execute: true })
      for (const key of ['a', 'b']) await scenario.send(1, key).then(() => scenario.world.sleep(500))
      work({ group: 'new' })
      expect(await runJobs(scenario)).to.have.length(6)
      expect(await losses(scenario)).to.deep.equal([])
    }))

  for (const job of ['waiting', 'abandoned', 'finished']) {
    it(`is ${job === 'finished' ? 'not ' : ''}recorded when a trim deletes a delayed job that is ${job}`, () =>
      jobScenario(1, async (scenario) => {
        const { send, weir, world } = scenario
        const topic = await withTopic(scenario)
        await send(1)
        await topic.schedule(['a'], 100)
        await send(1)
        if (job === 'abandoned') jumpClocks(scenario, 40 * DAY_MS)
        await topic.expire()
        await topic.checkEvery(100)
        await world.sleep(1_000)
        await topic.checkEvery(HOUR_MS)
        if (job === 'finished') expect(await runJobs(scenario)).to.include('a')
        await weir.admin.trimPartition(JOBS, 1)
        expect(await losses(scenario)).to.deep.equal([])
        for (const offset of [2, 3]) await weir.admin.trimPartition(JOBS, offset)
        expect(await losses(scenario)).to.deep.equal(job === 'finished' ? [] : [':deleted 1-2'])
      }))
  }
})

describe('a dead job with only one copy', () => {
  const LETTERS = { topic: 'letters', partition: 0 }

  async function withDeadJob(scenario: JobScenario, trimmed = JOBS) {
    const { admin } = scenario.weir
    const topic = await withTopic(scenario)
    await admin.createTopic({ name: LETTERS.topic, partitions: 1 })
    await scenario.alter({ 'errors.deadletterqueue.topic.name': LETTERS.topic })
    const worker = scenario.work({}, (job) => job.reject('bad'))
    await scenario.send(1)
    await scenario.untilStarted(1)
    await worker.close()
    await scenario.world.sleep(500)
    await admin.trimPartition(trimmed, 'end')
    return topic
  }

  it('survives a cleanup in the middle of its redrive', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const topic = await withDeadJob(scenario)
      const { letters } = cluster.node(`b${topic.leader()}`).broker!.shares as ShareManager
      const read = letters.read.bind(letters)
      letters.read = async (...args) => {
        letters.read = read
        const letter = await read(...args)
        await weir.admin.alterConfigs({ scope: 'topic', name: LETTERS.topic }, { set: { 'retention.ms': '1' } })
        await world.sleep(500)
        return letter
      }
      await topic.checkEvery(100)
      expect((await weir.admin.redriveQueue('q')).redriven).to.equal(1)
      await topic.changeLeader()
      expect(await runJobs(scenario)).to.deep.equal(['0'])
      await world.sleep(20_000)
      expect((await weir.admin.offsets(LETTERS.topic, 'start'))[0]!.offset).to.equal(1)
    }))

  for (const copy of ['letter', 'record']) {
    it(`is not sent back if its ${copy} is removed long after the read`, () =>
      jobScenario(1, async (scenario) => {
        const { cluster, weir, world } = scenario
        const topic = await withDeadJob(scenario, copy === 'letter' ? JOBS : LETTERS)
        const shares = cluster.node(`b${topic.leader()}`).broker!.shares as ShareManager
        const { dead } = await shares.openView('q', { topicId: topicByName(cluster.image!, 'jobs')!.id, partition: 0 })
        // A named letter's job expires with it, which would end the test early.
        Object.assign(dead, { expire: () => Promise.resolve(0) })
        const due = await dead.prepareRetry(0)
        await weir.admin.alterConfigs({ scope: 'topic', name: LETTERS.topic }, { set: { 'retention.ms': '1' } })
        await topic.compact()
        await topic.checkEvery(100)
        await world.sleep(copy === 'letter' ? 16_000 : 2_000)
        expect(dead.retry(0, due)?.message).to.equal('the next dead jobs have not been read yet')
        expect(dead.retry(0, await dead.prepareRetry(0))?.message).to.include('was deleted')
      }))
  }

  it('cannot be retried once the letter is gone, although it is still listed and cached', () =>
    jobScenario(1, async (scenario) => {
      const { admin } = scenario.weir
      const job = { ...JOBS, offset: 0 }
      await withDeadJob(scenario)
      await admin.describeJob('q', job)
      await admin.trimPartition(LETTERS, 'end')
      expect(await admin.retryJob('q', job).then(() => 'retried', String)).to.include('was deleted')
    }))
})

describe('a delayed job that was appended to an unmarked topic', () => {
  const JOB = { ...JOBS, value: 'a', headers: [dueTimeHeader(1)] }

  for (const [cleanup, restarts] of [
    ['expire', false],
    ['expire', true],
    ['compact', true]
  ] as const) {
    it(`does not ${cleanup} after an upgrade${restarts ? ' that has restarted its leader' : ''}`, () =>
      jobScenario(
        1,
        async (scenario) => {
          const { cluster, weir, world } = scenario
          const topic = await withTopic(scenario)
          await weir.producer({ compression: 'gzip' }).send(JOB)
          if (restarts) {
            const leader = cluster.node(`b${topic.leader()}`)
            leader.kill()
            leader.start()
            await world.sleep(5_000)
          }
          await weir.admin.finalizeUpgrade()
          await topic[cleanup]()
          await topic.checkEvery(100)
          await world.sleep(1_000)
          await weir.admin.drainBroker(topic.leader())
          expect(await topic.remaining()).to.include('a')
        },
        2
      ))
  }

  it('is a recorded loss if it is trimmed without a coordinator', () =>
    jobScenario(
      1,
      async (scenario) => {
        const { admin } = scenario.weir
        const topic = await withTopic(scenario)
        scenario.work({ topics: ['t'] })
        await scenario.weir.producer().send({ ...JOBS, value: 'plain' })
        await scenario.weir.producer({ compression: 'gzip' }).send(JOB)
        await topic.changeLeader()
        for (const node of scenario.cluster.brokers) {
          node.kill()
          node.start()
        }
        await scenario.world.sleep(5_000)
        await admin.finalizeUpgrade()
        await loseCoordinator(scenario, topic.leader())
        await admin.trimPartition(JOBS, 1)
        await admin.trimPartition(JOBS, 2)
        await scenario.world.sleep(1_500)
        const { losses } = await admin.listJobLosses()
        expect(losses.map(({ cause, fromOffset }) => [cause, fromOffset])).to.deep.equal([['unchecked', 1]])
      },
      2
    ))

  it('is not confused with a value that names its header', () =>
    jobScenario(
      1,
      async (scenario) => {
        const { cluster, weir } = scenario
        const topic = await withTopic(scenario)
        await weir.producer().send({ ...JOBS, value: dueTimeHeader(1).key })
        await weir.admin.drainBroker(topic.leader())
        await weir.admin.finalizeUpgrade()
        await topic.expire()
        await topic.checkEvery(100)
        expect(await topic.remaining()).to.deep.equal([])
        expect(topicByName(cluster.image!, 'jobs')).not.to.have.property('hasJobs')
      },
      2
    ))

  it('stays below feature level 3, also far behind old records', () =>
    jobScenario(
      1,
      async (scenario) => {
        const topic = await withTopic(scenario)
        const producer = scenario.weir.producer({ compression: 'none' })
        for (let left = 3; left > 0; left--) await producer.send({ ...JOBS, value: 'x'.repeat(300_000) })
        await scenario.world.sleep(200)
        await producer.send(JOB)
        jumpClocks(scenario, 60 * DAY_MS)
        await topic.checkEvery(100)
        expect(await topic.remaining()).to.deep.equal(['a'])
      },
      2
    ))

  for (const event of ['nothing else happens', 'all brokers restart', 'its leader is lost']) {
    it(`stays if it was sent with acks=0 while no controller ran, and ${event}`, () =>
      jobScenario(1, async (scenario) => {
        const { cluster, weir, world } = scenario
        const topic = await withTopic(scenario)
        const producer = weir.producer({ acks: 0 })
        const leader = cluster.node(`b${topic.leader()}`)
        await producer.send({ ...JOBS, value: 'before' })
        await topic.expire()
        await topic.checkEvery(100)
        for (const node of cluster.controllers) node.kill()
        await producer.send(JOB)
        await world.sleep(4_000)
        if (event === 'its leader is lost') leader.kill()
        for (const node of event === 'all brokers restart' ? cluster.brokers : []) {
          node.kill()
          node.start()
        }
        for (const node of cluster.controllers) node.start()
        await world.sleep(5_000)
        if (event === 'nothing else happens') await topic.changeLeader()
        expect(await topic.remaining()).to.include('a')
      }))
  }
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
