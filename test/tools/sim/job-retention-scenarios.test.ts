// Tests that every replica keeps a scheduled job until its dead letter has a copy, in a simulated cluster.

import { expect } from 'chai'

import { deferred } from '../../../src/base/async.ts'
import { dueTimeHeader } from '../../../src/base/due-time.ts'
import { topicByName } from '../../../src/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../src/metadata/topic-name.ts'
import { jobScenario, type JobScenario } from './job-scenario.ts'

const HOUR_MS = 3_600_000
const JOBS = { topic: 'jobs', partition: 0 }

/** Returns the operations on the topic. No broker checks retention or compacts until it is told to. */
async function withTopic({ cluster, weir, world }: JobScenario) {
  const [{ admin }, producer] = [weir, weir.producer()]
  const configure = (set: Record<string, string>) => admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set })
  const checkEvery = (ms: number, name = '') => {
    const set = { 'log.retention.check.interval.ms': String(ms), 'log.cleaner.backoff.ms': String(ms) }
    return admin.alterConfigs({ scope: 'broker', name }, { set })
  }
  await checkEvery(HOUR_MS)
  await configure({ 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' })
  return {
    checkEvery,
    configure,
    leader: () => topicByName(cluster.image!, 'jobs')!.partitions[0]!.leader,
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
  const { alter, send, starts, untilStarted, weir, work, world } = scenario
  const [{ admin }, topic] = [weir, await withTopic(scenario)]
  await alter({ 'share.delivery.count.limit': '3', ...settings })
  const worker = work()
  await send(1)
  await untilStarted(1)
  await worker.close()
  return {
    ...topic,
    /** Lets retention empty the log, and then resolves with the values that a redrive delivers. */
    redriveAfterRetention: async () => {
      await topic.checkEvery(100)
      await world.sleep(3_000)
      const { endOffset } = (await admin.describeQueue('q')).partitions[0]!
      expect((await admin.trimPartition(JOBS, 0)).logStartOffset).to.equal(endOffset)
      await admin.redriveQueue('q')
      await admin.resumeQueue('q')
      work()
      await world.sleep(2_000)
      return starts.slice(1).map(({ value }) => value)
    }
  }
}

describe('retention of scheduled jobs', () => {
  it('waits for a new leader to load and scan a queue without workers', () =>
    jobScenario(1, async (scenario) => {
      const queue = await withIdleQueue(scenario)
      await queue.schedule(['scanned'])
      await scenario.weir.admin.drainBroker(queue.leader())
      await queue.schedule(['unscanned'])
      await queue.expire()
      expect(await queue.redriveAfterRetention()).to.deep.equal(['scanned', 'unscanned'])
    }))

  it('leaves the deletion to the leader', () =>
    jobScenario(1, async (scenario) => {
      const queue = await withIdleQueue(scenario)
      await queue.schedule(['a'])
      await queue.expire()
      for (const { id } of scenario.cluster.brokers) if (id !== queue.leader()) await queue.checkEvery(100, String(id))
      await scenario.world.sleep(1_000)
      await scenario.weir.admin.drainBroker(queue.leader())
      expect(await queue.redriveAfterRetention()).to.deep.equal(['a'])
    }))

  it('finds the jobs beyond the limit on waiting jobs', () =>
    jobScenario(1, async (scenario) => {
      const settings = { 'share.partition.max.waiting.records': '2', 'share.ordering': 'key' }
      const queue = await withIdleQueue(scenario, settings)
      await scenario.send(9, 'key')
      await queue.schedule(['a', 'b', 'c'])
      await queue.expire()
      expect(await queue.redriveAfterRetention()).to.deep.equal(['a', 'b', 'c'])
    }))

  it('copies a job that became due while its queue was paused', () =>
    jobScenario(1, async (scenario) => {
      const queue = await withIdleQueue(scenario)
      await scenario.weir.admin.pauseQueue('q')
      scenario.work()
      await queue.schedule(['a'], 100)
      await scenario.world.sleep(3_000)
      await queue.expire()
      expect(await queue.redriveAfterRetention()).to.deep.equal(['a'])
    }))

  it("loses no job when the leader's clock steps beyond retention", () =>
    jobScenario(1, async (scenario) => {
      const queue = await withIdleQueue(scenario)
      await queue.schedule(['a'])
      await scenario.weir.admin.drainBroker(queue.leader())
      scenario.cluster.node(`b${queue.leader()}`).clock.jumpWall(200 * HOUR_MS)
      expect(await queue.redriveAfterRetention()).to.deep.equal(['a'])
    }))
})

describe('compaction of scheduled jobs', () => {
  async function expectCopied(queue: Awaited<ReturnType<typeof withIdleQueue>>, values: string[]) {
    expect(await queue.remaining()).to.deep.equal(['last'])
    await queue.expire()
    expect(await queue.redriveAfterRetention()).to.deep.equal(values)
  }

  it('waits for a new leader to load, scan and copy them', () =>
    jobScenario(1, async (scenario) => {
      const queue = await withIdleQueue(scenario, { 'share.partition.max.waiting.records': '2' })
      await queue.schedule(['due'], 100)
      await queue.schedule(['a', 'b', 'c'])
      await scenario.weir.admin.drainBroker(queue.leader())
      await queue.checkEvery(100)
      await queue.compact()
      await expectCopied(queue, ['due', 'a', 'b', 'c'])
    }))

  it('waits on a follower until its leader has copied them', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const queue = await withIdleQueue(scenario)
      const first = queue.leader()
      await weir.admin.drainBroker(first)
      await weir.admin.resumeBroker(first)
      await queue.schedule(['a'])
      await queue.compact()
      for (const { id } of cluster.brokers) if (id !== queue.leader()) await queue.checkEvery(100, String(id))
      await world.sleep(2_000)
      for (const { id } of cluster.brokers) await queue.checkEvery(HOUR_MS, String(id))
      await weir.admin.drainBroker(queue.leader())
      expect(await queue.remaining()).to.include('a')
      await queue.checkEvery(100, String(queue.leader()))
      await expectCopied(queue, ['a'])
    }))

  it('spares a job behind a backlog that the queue has no room to scan', () =>
    jobScenario(1, async (scenario) => {
      const settings = { 'share.partition.max.waiting.records': '2', 'share.ordering': 'key' }
      const queue = await withIdleQueue(scenario, settings)
      await scenario.send(9, 'key')
      await scenario.world.sleep(200)
      await queue.schedule(['a'])
      await queue.checkEvery(100)
      await queue.compact()
      expect(await queue.remaining()).to.deep.equal(['9', 'a', 'last'])
    }))
})

describe('compaction of started jobs', () => {
  for (const [wait, delays] of [
    ['defer', 'true'],
    ['retryAfter', 'false']
  ] as const) {
    it(`waits on every replica for a job that runs and calls ${wait}, with share.delay.enable=${delays}`, () =>
      jobScenario(1, async (scenario) => {
        const { alter, send, starts, untilStarted, weir, work, world } = scenario
        const topic = await withTopic(scenario)
        await alter({ 'share.delay.enable': delays })
        work({}, async (job) => {
          if (starts.length > 1) return
          await world.sleep(1_000)
          job[wait](6_000)
        })
        await send(1)
        await untilStarted(1)
        await topic.checkEvery(100)
        await topic.compact()
        await world.sleep(2_000)
        await weir.admin.drainBroker(topic.leader())
        expect(await topic.remaining()).to.deep.equal(['0', 'last'])
        await untilStarted(3)
        expect(starts.map(({ value }) => value)).to.deep.equal(['0', 'last', '0'])
        expect(await topic.remaining()).to.deep.equal(['last'])
      }))
  }

  it('keeps the content of a job that starts during a pass, for its retry and its dead letter', () =>
    jobScenario(1, async (scenario) => {
      const { send, starts, untilStarted, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      const set = { 'log.cleaner.io.max.bytes.per.second': '1024' }
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set })
      await send(1)
      await weir.producer({ compression: 'none' }).send({ ...JOBS, value: 'x'.repeat(3_000) })
      await topic.compact()
      await topic.checkEvery(100)
      await world.sleep(500)
      const compacted = deferred<void>()
      work({ attempts: 2 }, async (job) => {
        await compacted.promise
        if (job.offset === 0) job.retryAfter(0)
      })
      await untilStarted(1)
      await world.sleep(6_000)
      await weir.admin.drainBroker(topic.leader())
      expect(await topic.remaining()).to.deep.equal(['last'])
      compacted.resolve()
      await world.sleep(2_000)
      await weir.admin.redriveQueue('q')
      await world.sleep(2_000)
      expect(starts.filter(({ value }) => value === '0')).to.have.length(4)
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
  it('is reported by every replica that deletes it on a full disk', () =>
    jobScenario(1, async (scenario) => {
      const { cluster } = scenario
      const topic = await withTopic(scenario)
      await topic.schedule(['a'])
      await topic.expire()
      await topic.checkEvery(100)
      const leader = cluster.node(`b${topic.leader()}`)
      for (const node of [cluster.brokers.find((one) => one !== leader)!, leader]) {
        expect(await topic.remaining()).to.deep.equal(['a'])
        node.disk.fill(100_000)
        await scenario.world.sleep(2_000)
        expect(node.loggedProblems).to.include(
          'low disk space, deleting expired records that may include scheduled jobs'
        )
      }
      expect(leader.loggedProblems).to.include('no longer keeping delayed jobs that no queue has read')
    }))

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
        await weir.admin.redriveQueue('q')
        await world.sleep(1_000)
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

  it('is kept only within the limits on size and age', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const topic = await withTopic(scenario)
      const set = { 'group.share.delayed.retention.bytes': '250' }
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set })
      for (const value of ['a', 'b', 'c']) await topic.schedule([value]).then(() => world.sleep(200))
      await topic.checkEvery(100)
      const { clock } = cluster.node(`b${topic.leader()}`)
      clock.jumpWall(36 * 24 * HOUR_MS)
      expect(await topic.remaining()).to.deep.equal(['b', 'c'])
      clock.jumpWall(2 * 24 * HOUR_MS)
      expect(await topic.remaining()).to.deep.equal([])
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

  it('stays if it was sent with acks=0 while no controller ran', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const [topic, producer] = [await withTopic(scenario), weir.producer({ acks: 0 })]
      await producer.send({ ...JOBS, value: 'before' })
      for (const node of cluster.controllers) node.kill()
      await producer.send(JOB)
      await world.sleep(4_000)
      for (const node of cluster.controllers) node.start()
      await world.sleep(5_000)
      await weir.admin.drainBroker(topic.leader())
      await topic.expire()
      await topic.checkEvery(100)
      expect(await topic.remaining()).to.include('a')
    }))
})

describe('retention of a topic without jobs', () => {
  it('does not wait for an unavailable coordinator', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, send, weir, work, world } = scenario
      const topic = await withTopic(scenario)
      work({ topics: ['t'] })
      await send(1)
      await world.sleep(1_000)
      const other = cluster.brokers.find(({ id }) => id !== topic.leader())!
      await weir.admin.movePartitions([{ topic: OFFSETS_TOPIC, partition: 0, replicas: [other.id] }])
      const shard = () => topicByName(cluster.image!, OFFSETS_TOPIC)!.partitions[0]!
      expect(await world.until(() => shard().replicas.length === 1, 10_000), 'moved').to.equal(true)
      other.kill()
      expect(await world.until(() => shard().leader < 0, 10_000), 'offline').to.equal(true)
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
