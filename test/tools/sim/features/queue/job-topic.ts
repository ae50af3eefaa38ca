// A topic of jobs whose cleanup a simulated scenario controls.

import { expect } from 'chai'

import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import type { JobScenario } from './job-scenario.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
export const JOBS = { topic: 'jobs', partition: 0 }

/** Returns the operations on the topic. No broker checks retention or compacts until it is told to. */
export async function withTopic({ cluster, weir, world }: JobScenario) {
  const { admin } = weir
  const producer = weir.producer()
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
export async function withIdleQueue(scenario: JobScenario, settings: Record<string, string> = {}) {
  const { alter, send, untilStarted, work } = scenario
  const topic = await withTopic(scenario)
  await alter({ 'share.delivery.count.limit': '3', ...settings })
  const worker = work()
  await send(1)
  await untilStarted(1)
  await worker.close()
  return topic
}

export async function loseCoordinator({ cluster, weir, world }: JobScenario, sparedBroker: number): Promise<void> {
  const other = cluster.brokers.find(({ id }) => id !== sparedBroker)!
  await weir.admin.movePartitions([{ topic: OFFSETS_TOPIC, partition: 0, replicas: [other.id] }])
  const shard = () => topicByName(cluster.image!, OFFSETS_TOPIC)!.partitions[0]!
  expect(await world.until(() => shard().replicas.length === 1, 10_000), 'moved').to.equal(true)
  other.kill()
  expect(await world.until(() => shard().leader < 0, 10_000), 'offline').to.equal(true)
}

export function jumpClocks({ cluster }: JobScenario, ms: number): void {
  for (const { clock } of cluster.nodes) clock.jumpWall(ms)
}

/** Starts a worker, and resolves with the values of the jobs that start from now on. */
export async function runJobs({ starts, work, world }: JobScenario): Promise<readonly string[]> {
  const before = starts.length
  work()
  await world.sleep(2_000)
  return starts.slice(before).map(({ value }) => value)
}
