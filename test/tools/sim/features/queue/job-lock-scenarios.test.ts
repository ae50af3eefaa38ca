// Scenarios in which a worker's jobs outlive connections, brokers and deploys. A rival worker takes any released job.

import { once } from 'node:events'

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { connect, type Job, type JobHandler, type WorkerOptions } from '../../../../../src/client/index.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import { scenario, type Scenario } from '../../scenario.ts'
import type { SimNode } from '../../sim-node.ts'
import { SimClock, timePorts } from '../../sim-ports.ts'

const LOCK = 'share.record.lock.duration.ms'
const forever = () => new Promise<void>(noop)

class Queue {
  readonly starts: Job[] = []
  readonly #fixture: Scenario
  #processes = 0

  constructor(fixture: Scenario) {
    this.#fixture = fixture
  }

  get attempts(): readonly number[] {
    return this.starts.map(({ attempt }) => attempt)
  }

  /** Starts a worker in a process of its own, and waits until the queue has had `starts` starts. */
  async work(starts: number, handler: JobHandler, options: Partial<WorkerOptions> = {}) {
    const { cluster, world } = this.#fixture
    const lifetime = new ProcessLifetime(`worker${++this.#processes}`)
    const random = world.random.fork(lifetime.node)
    const network = cluster.network.port(lifetime.node, lifetime)
    const time = timePorts(world, lifetime, new SimClock(world, random))
    const weir = await connect({
      bootstrap: cluster.brokers.map(({ address }) => address),
      ports: { ...time, random, network }
    })
    const all = { group: 'q', topics: ['t'], onWarning: noop, onSettled: noop, ...options }
    const worker = weir.worker(all, (job) => (this.starts.push(job), handler(job)))
    await this.waitFor(() => this.starts.length >= starts)
    const kill = () => {
      cluster.network.kill(lifetime)
      lifetime.alive = false
    }
    const cutOff = () =>
      cluster.split(
        [lifetime.node],
        cluster.nodes.map(({ name }) => name)
      )
    return { weir, worker, lifetime, timers: time.timers, kill, cutOff }
  }

  async waitFor(condition: () => boolean | Promise<boolean>, limitMs = 60_000): Promise<void> {
    expect(await this.#fixture.world.until(condition, limitMs, 100), String(condition)).to.equal(true)
  }

  drained(): Promise<void> {
    return this.waitFor(async () => {
      const [partition] = (await this.#fixture.weir.admin.describeQueue('q')).partitions
      return partition!.startOffset > 0 && partition!.startOffset === partition!.endOffset
    })
  }

  async restart(node: SimNode, how: 'kill' | 'stop'): Promise<void> {
    const { cluster, world } = this.#fixture
    node[how]()
    await this.waitFor(() => !node.isUp)
    await world.sleep(500)
    node.start()
    await this.waitFor(() => cluster.isFullyUp)
    await world.sleep(1_500)
  }
}

function withQueue(jobs: number, set: Record<string, string>, act: (queue: Queue, fixture: Scenario) => Promise<void>) {
  return () =>
    scenario(7, 2, async (fixture) => {
      await fixture.weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { set: { [LOCK]: '30000', ...set } })
      const producer = fixture.weir.producer()
      await Promise.all(Array.from({ length: jobs }, () => producer.send({ topic: 't', key: 'k', value: 'v' })))
      await act(new Queue(fixture), fixture)
    })
}

describe('the lock of a running job', () => {
  for (const how of ['stop', 'kill'] as const) {
    it(
      `survives a ${how} of every broker in turn, for long and short jobs`,
      withQueue(1_500, {}, async (queue, { cluster, world }) => {
        let isRolling = true
        const handler = async ({ offset, signal }: Job) => {
          await (offset < 6 ? world.until(() => !isRolling, Infinity) : world.sleep(isRolling ? offset % 100 : 0))
          signal.throwIfAborted()
        }
        await queue.work(6, handler, { concurrency: 9 })
        await queue.work(6, handler, { concurrency: 3 })
        for (const node of cluster.brokers) await queue.restart(node, how)
        isRolling = false
        await queue.drained()
        expect(queue.starts.length).to.equal(1_500)
        expect(Math.max(...queue.attempts)).to.equal(1)
      })
    )
  }

  it(
    'lets a closing worker settle a job that finishes while no broker runs',
    withQueue(1, {}, async (queue, { cluster, world }) => {
      const errors: unknown[] = []
      const { worker } = await queue.work(1, () => world.sleep(1_000), {
        onSettled: ({ error }) => void errors.push(error)
      })
      await queue.work(1, noop)
      for (const node of cluster.brokers) node.kill()
      const closed = worker.close()
      await world.sleep(2_000)
      cluster.start()
      await closed
      await queue.drained()
      expect([queue.attempts, errors]).to.deep.equal([[1], [undefined]])
    })
  )

  it(
    'survives a pause of its leader for 8 s',
    withQueue(1, {}, async (queue, { leader, world }) => {
      await queue.work(1, ({ signal }) => world.sleep(12_000).then(() => signal.throwIfAborted()))
      await queue.work(1, noop)
      leader().pause(8_000)
      await world.sleep(12_000)
      await queue.drained()
      expect(queue.attempts).to.deep.equal([1])
    })
  )

  it(
    'does not expire while the whole cluster is paused',
    withQueue(1, { [LOCK]: '15000' }, async (queue, { cluster, world }) => {
      await queue.work(1, () => world.sleep(24_000))
      await queue.work(1, noop)
      for (const node of cluster.nodes) node.pause(18_000)
      await world.sleep(24_000)
      await queue.drained()
      expect(queue.attempts).to.deep.equal([1])
    })
  )

  it(
    'never accepts a job whose handler has stopped because the lock was in doubt',
    withQueue(1, { [LOCK]: '15000' }, async (queue, { cluster, world }) => {
      await queue.work(1, ({ signal }) => queue.starts.length > 1 || once(signal, 'abort'))
      for (const node of cluster.nodes) node.pause(16_000)
      await world.sleep(16_000)
      await queue.drained()
      expect(queue.attempts).to.deep.equal([1, 1])
    })
  )

  it(
    'aborts the signal of a worker that is cut off before another worker gets the job',
    withQueue(1, { [LOCK]: '15000' }, async (queue) => {
      const { cutOff } = await queue.work(1, forever)
      let wasAborted = false
      await queue.work(1, () => (wasAborted = queue.starts[0]!.signal.aborted))
      cutOff()
      await queue.drained()
      expect([queue.attempts, wasAborted]).to.deep.equal([[1, 2], true])
    })
  )

  for (const end of ['times out', 'is killed']) {
    it(
      `costs no attempt in five deploys whose shutdown ${end}`,
      withQueue(1, {}, async (queue, { world }) => {
        for (let deploy = 1; deploy <= 5; deploy++) {
          const { kill, worker } = await queue.work(deploy, forever, { closeTimeoutMs: 500 })
          await Promise.race([worker.close(), end === 'is killed' ? world.sleep(200) : forever()])
          kill()
        }
        expect(queue.attempts).to.deep.equal([1, 1, 1, 1, 1])
      })
    )
  }

  for (const end of ['close', 'abort'] as const) {
    it(
      `keeps its key after ${end} for as long as its handler runs`,
      withQueue(2, { [LOCK]: '15000', 'share.ordering': 'key' }, async (queue, { cluster, world }) => {
        const finished = deferred<void>()
        const stop = new AbortController()
        const { weir } = await queue.work(1, () => finished.promise, { closeTimeoutMs: 500, signal: stop.signal })
        await queue.work(1, noop)
        const startMs = world.nowMs
        if (end === 'abort') stop.abort()
        await weir.close()
        expect(world.nowMs - startMs).to.be.below(3_000)
        if (end === 'close') await queue.restart(cluster.leaderOf('t'), 'kill')
        await world.sleep(25_000)
        expect(queue.starts.length).to.equal(1)
        finished.resolve()
        await queue.waitFor(() => queue.starts.length === 3, 2_000)
        expect(queue.starts.map(({ attempt, offset }) => `${offset}#${attempt}`)).to.deep.equal(['0#1', '0#1', '1#1'])
      })
    )
  }

  it(
    'is not renewed after close() if that would re-create a deleted queue',
    withQueue(1, { [LOCK]: '15000', 'share.ordering': 'key' }, async (queue, { weir, world }) => {
      await (await queue.work(1, forever, { closeTimeoutMs: 0 })).worker.close()
      await world.sleep(300)
      await weir.admin.deleteQueue('q')
      await world.sleep(7_000)
      expect(await weir.admin.listQueues()).to.deep.equal([])
    })
  )

  it(
    'reports an error for a handler that finishes after close() has returned its job',
    withQueue(100, {}, async (queue, { world }) => {
      const closing = deferred<void>()
      const confirmed = new Set<number>()
      const { worker } = await queue.work(100, ({ offset }) => closing.promise.then(() => world.sleep(offset / 4)), {
        concurrency: 100,
        closeTimeoutMs: 0,
        onSettled: ({ error, job }) => {
          if (error === undefined) confirmed.add(job.offset)
        }
      })
      closing.resolve()
      await worker.close()
      await queue.work(101, noop, { concurrency: 100 })
      await queue.drained()
      const repeated = queue.starts.slice(100).map(({ offset }) => offset)
      expect(repeated.filter((offset) => confirmed.has(offset))).to.deep.equal([])
    })
  )

  it(
    'is checked when the job starts, in case the event loop has been blocked since it arrived',
    withQueue(0, { [LOCK]: '15000', 'share.ordering': 'key' }, async (queue, { weir, world }) => {
      const { lifetime, timers } = await queue.work(0, noop)
      await world.sleep(2_000)
      // An idle worker calls `soon` only to start a job.
      const soon = timers.soon.bind(timers)
      timers.soon = (run) => {
        lifetime.pausedUntilMs ||= world.nowMs + 25_000
        soon(run)
      }
      const producer = weir.producer()
      for (const value of ['old', 'new']) await producer.send({ topic: 't', key: 'k', value })
      await queue.work(2, noop)
      await world.sleep(lifetime.pausedUntilMs + 1_000 - world.nowMs)
      expect(queue.starts.map(({ offset }) => offset)).to.deep.equal([0, 1])
      expect(queue.attempts).to.deep.equal([2, 1])
    })
  )

  it(
    'does not save a job that crashes every worker after it has been reclaimed',
    withQueue(1, {}, async (queue, { cluster, weir, world }) => {
      for (let crashes = 1; crashes <= 9; crashes++) {
        const { kill, lifetime } = await queue.work(crashes, forever)
        for (const { name } of cluster.brokers) cluster.network.reset(lifetime.node, name)
        await world.sleep(1_000)
        kill()
      }
      await queue.waitFor(async () => (await weir.admin.describeQueue('q')).dead === 1, 5_000)
    })
  )

  it(
    'survives while another worker has taken the last place in the group',
    withQueue(1, { [LOCK]: '15000' }, async (queue, { cluster, weir, world }) => {
      const errors: unknown[] = []
      await queue.work(1, ({ signal }) => world.sleep(25_000).then(() => signal.throwIfAborted()), {
        onSettled: ({ error }) => void errors.push(error)
      })
      await queue.work(1, noop)
      await world.sleep(500)
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'group.share.max.size': '1' } })
      for (const node of cluster.brokers) await queue.restart(node, 'stop')
      await queue.drained()
      await world.sleep(5_000)
      expect([queue.attempts, errors]).to.deep.equal([[1], [undefined]])
    })
  )

  for (const [ordering, fromMs, toMs] of [
    ['none', 0, 700],
    ['key', 13_000, 16_000]
  ] as const) {
    it(
      `ends ${fromMs} to ${toMs} ms after its worker is killed, with share.ordering=${ordering}`,
      withQueue(1, { [LOCK]: '15000', 'share.ordering': ordering }, async (queue, { world }) => {
        const { kill } = await queue.work(1, forever)
        let startedMs = 0
        await queue.work(1, () => (startedMs = world.nowMs))
        const killedMs = world.nowMs
        kill()
        await queue.drained()
        expect(startedMs - killedMs).to.be.within(fromMs, toMs)
        expect(queue.attempts).to.deep.equal([1, 2])
      })
    )
  }

  it(
    'expires at a new leader if its worker never returns',
    withQueue(1, { [LOCK]: '15000' }, async (queue, { leader }) => {
      const { kill } = await queue.work(1, forever)
      leader().kill()
      kill()
      await queue.work(2, noop)
      expect(queue.attempts).to.deep.equal([1, 1])
    })
  )

  it(
    'is lost when its topic is deleted',
    withQueue(1, {}, async (queue, { weir }) => {
      await queue.work(1, forever)
      await weir.admin.deleteTopic('t')
      await queue.waitFor(() => queue.starts[0]!.signal.aborted, 5_000)
    })
  )

  it(
    'survives a keepalive that closes the connection of a blocked worker',
    withQueue(1, {}, async (queue, { cluster, world }) => {
      const { lifetime } = await queue.work(1, () => world.sleep(15_000))
      await queue.work(1, noop)
      lifetime.pausedUntilMs = world.nowMs + 15_000
      await world.sleep(11_000)
      cluster.network.kill(lifetime)
      await world.sleep(3_000)
      expect(queue.attempts).to.deep.equal([1])
    })
  )
})
