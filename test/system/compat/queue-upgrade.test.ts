// Tests that the queues and workers of release 0.3 keep working through an upgrade, a rollback and finalization.

import { expect } from 'chai'
import { EventEmitter, once } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Job, QueueCounts, Weir } from '../../../src/client/types.ts'
import { until } from '../../support/ledger.ts'
import { skip } from '../interop/external-program.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'
import { rollNodes } from './earlier-release/roll.ts'

const WAIT_MS = 60_000
const HOUR_MS = 3_600_000
const SDKS = ['earlier', 'current'] as const
const IDLE = { ready: 0, inFlight: 0, waiting: 0, deadPending: 0, dead: 0 }

const valueOf = (job: Job) => Buffer.from(job.value!).toString()

describe('queues of release 0.3 @slow', () => {
  let earlier = ''
  let cluster: LocalCluster
  const clients = {} as Record<(typeof SDKS)[number], Weir>

  before(async function () {
    const built = await buildEarlierRelease(EARLIER_RELEASES.find(({ name }) => name === '0.3')!)
    if ('missing' in built) return skip(this, built.missing)
    earlier = built.directory
    cluster = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free', release: earlier })
    const sdk = (await import(pathToFileURL(join(earlier, 'dist/src/client/index.js')).href)) as {
      readonly connect: typeof connect
    }
    const options = { bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS }
    clients.earlier = await sdk.connect(options)
    clients.current = await connect(options)
    for (const name of ['mixed', 'upgraded', 'finalized']) await withEachSdk(name, leaveJobs)
  })
  after(async () => {
    for (const weir of Object.values(clients)) await weir.close()
    await cluster?.close()
  })

  async function withEachSdk(name: string, run: (weir: Weir, name: string) => Promise<void>): Promise<void> {
    await Promise.all(SDKS.map((sdk) => run(clients[sdk], `${name}.${sdk}`)))
  }

  async function roll(release: string | undefined, nodes = [...cluster.controllers, ...cluster.brokers]) {
    await rollNodes(clients.current, nodes, release)
  }

  it('work while the brokers run different releases', async () => {
    await roll(undefined, cluster.brokers.slice(0, 1))
    await withEachSdk('mixed', finishJobs)
  })

  it('work before the upgrade is finalized', async () => {
    await roll(undefined, [...cluster.controllers, ...cluster.brokers.slice(1)])
    await withEachSdk('upgraded', finishJobs)
  })

  it('work after a rollback, with the state that this release has written', async () => {
    await withEachSdk('rolled-back', leaveJobs)
    await roll(earlier)
    await withEachSdk('rolled-back', finishJobs)
  })

  it('keep their running jobs while the upgrade is finalized', async () => {
    await roll(undefined)
    const events = new EventEmitter()
    const finalized = once(events, 'finalized')
    let starts = 0
    const finalize = async () => {
      await until(() => Promise.resolve(starts < SDKS.length ? `${starts} jobs run` : undefined), WAIT_MS)
      await clients.current.admin.finalizeUpgrade()
      events.emit('finalized')
    }
    const work = async (weir: Weir, name: string) => {
      await createTopic(weir, name, 'long')
      const worker = weir.worker({ group: name, topics: [name], concurrency: 2 }, () => {
        starts++
        return finalized
      })
      await finalized
      await untilCounts(weir, name, IDLE)
      await worker.close()
    }
    await Promise.all([finalize(), withEachSdk('running', work)])
    expect(starts).to.equal(SDKS.length)
  })

  it('work after the upgrade is finalized, and keep their backoffs across a restart', async () => {
    await withEachSdk('finalized', finishJobs)
    await roll(undefined, [...cluster.brokers])
    await withEachSdk('finalized', async (weir, name) => {
      const worker = startWorker(weir, name)
      await untilCounts(weir, name, { ...IDLE, waiting: 1 })
      await clients.current.admin.retryJob(name, { topic: name, partition: 0, offset: 3 })
      await untilCounts(weir, name, IDLE)
      expect(await worker.stop()).to.deep.equal(['waiting#2'])
    })
  })

  it('deliver delayed and ordered jobs to a worker of release 0.3', async () => {
    const weir = clients.current
    await weir.admin.alterConfigs({ scope: 'group', name: 'ordered' }, { set: { 'share.ordering': 'key' } })
    await createTopic(weir, 'ordered')
    await using producer = weir.producer()
    await producer.send({ topic: 'ordered', key: 'a', value: 'delayed', delayMs: HOUR_MS })
    await producer.send({ topic: 'ordered', key: 'a', value: 'blocked' })
    await producer.send({ topic: 'ordered', key: 'b', value: 'free' })
    const worker = startWorker(clients.earlier, 'ordered')
    await untilCounts(weir, 'ordered', { ...IDLE, scheduled: 1, blocked: 1 })
    await weir.admin.retryJob('ordered', { topic: 'ordered', partition: 0, offset: 0 })
    await untilCounts(weir, 'ordered', { ...IDLE, scheduled: 0, blocked: 0 })
    expect(await worker.stop()).to.deep.equal(['free#1', 'delayed#1', 'blocked#1'])
  })
})

/**
 * Leaves the queue `name` with a job in each state and a redrive position. A second queue is left with a pending dead
 * letter, because its dead-letter topic is missing.
 */
async function leaveJobs(weir: Weir, name: string): Promise<void> {
  const pending = `${name}.pending`
  for (const group of [name, pending]) {
    const set = { 'errors.deadletterqueue.topic.name': `dlq.${group}` }
    await weir.admin.alterConfigs({ scope: 'group', name: group }, { set })
  }
  await createTopic(weir, `dlq.${name}`)
  await createTopic(weir, name, 'accepted', 'redriven', 'dead', 'waiting')
  await createTopic(weir, pending, 'pending')
  let isFixed = false
  const worker = weir.worker({ group: name, topics: [name] }, (job) => {
    const value = valueOf(job)
    if (value === 'dead' || (value === 'redriven' && !isFixed)) job.reject('invalid')
    if (value === 'waiting') job.retryAfter(HOUR_MS)
    if (value !== 'retried') return
    job.retryAfter(2_000)
    void worker.close()
  })
  const rejecting = weir.worker({ group: pending, topics: [pending] }, (job) => job.reject('invalid'))
  await untilCounts(weir, name, { ...IDLE, waiting: 1, dead: 2 })
  isFixed = true
  expect(await weir.admin.redriveQueue(name, { limit: 1 })).to.include({ redriven: 1, error: undefined })
  await untilCounts(weir, name, { ...IDLE, waiting: 1, dead: 1 })
  await untilCounts(weir, pending, { ...IDLE, deadPending: 1 })
  await send(weir, name, 'retried')
  await Promise.all([worker.closed, rejecting.close()])
  await send(weir, name, 'ready')
}

/** Finishes all jobs that `leaveJobs` has left, except the one with the long backoff. */
async function finishJobs(weir: Weir, name: string): Promise<void> {
  await createTopic(weir, `dlq.${name}.pending`)
  for (const [group, waiting, expected] of [
    [name, 1, ['retried#2', 'ready#1', 'dead#1']],
    [`${name}.pending`, 0, ['pending#1']]
  ] as const) {
    const worker = startWorker(weir, group)
    await untilCounts(weir, group, { ...IDLE, waiting, dead: 1 })
    expect(await weir.admin.redriveQueue(group), group).to.include({ redriven: 1, skipped: 0, error: undefined })
    await untilCounts(weir, group, { ...IDLE, waiting })
    expect(await worker.stop(), group).to.have.members(expected)
  }
}

/** Starts a worker that accepts every job. `stop` resolves with its jobs, as `value#attempt`. */
function startWorker(weir: Weir, name: string): { stop(): Promise<readonly string[]> } {
  const jobs: string[] = []
  const worker = weir.worker({ group: name, topics: [name] }, (job) => jobs.push(`${valueOf(job)}#${job.attempt}`))
  return { stop: () => worker.close().then(() => jobs) }
}

async function createTopic(weir: Weir, name: string, ...values: readonly string[]): Promise<void> {
  await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 2 })
  await send(weir, name, ...values)
}

async function send(weir: Weir, topic: string, ...values: readonly string[]): Promise<void> {
  await using producer = weir.producer()
  for (const value of values) await producer.send({ topic, value })
}

function untilCounts({ admin }: Weir, group: string, counts: Partial<QueueCounts>): Promise<void> {
  const expected = { ...counts, unavailablePartitions: 0 }
  return until(async () => {
    const found = await admin.describeQueue(group).then((queue) => JSON.stringify(queue, Object.keys(expected)), String)
    return found === JSON.stringify(expected) ? undefined : `${group} has ${found}`
  }, WAIT_MS)
}
