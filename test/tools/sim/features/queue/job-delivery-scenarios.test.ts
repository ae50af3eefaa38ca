// Tests which jobs a queue delivers, when, and to which worker, on virtual time.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { failureOf } from '../../../../support/failures.ts'
import { hang, jobScenario, type JobStart } from './job-scenario.ts'
import { TAIL_MS_MAX } from '../../links.ts'

function countsBy(starts: readonly JobStart[], field: 'worker' | 'partition', length: number): number[] {
  return Array.from({ length }, (_, index) => starts.filter((one) => one[field] === index).length)
}

/** Returns the shortest time in which more than `max` jobs have started. */
function shortestPeriod(starts: readonly JobStart[], max: number): number {
  return Math.min(...starts.slice(max).map(({ atMs }, index) => atMs - starts[index]!.atMs))
}

describe('the jobs of aborted transactions', () => {
  for (const [title, settings, expected] of [
    ['are not run by default', {}, ['0']],
    ['are run with read_uncommitted', { 'share.isolation.level': 'read_uncommitted' }, ['aborted', '0']]
  ] as const) {
    it(title, () =>
      jobScenario(1, async ({ alter, send, starts, weir, work, world }) => {
        await alter(settings)
        const aborted = weir.producer({ transactionalId: 'x' }).transaction(async (transaction) => {
          await transaction.send({ topic: 'jobs', value: 'aborted' })
          work()
          await world.sleep(2_000)
          throw new Error('abort')
        })
        await failureOf(aborted)
        await send(1)
        await world.sleep(1_000)
        expect(starts.map(({ value }) => value)).to.deep.equal(expected)
      })
    )
  }
})

describe('idle workers', () => {
  for (const partitions of [1, 3]) {
    it(`share a burst of jobs in ${partitions} partitions evenly`, () =>
      jobScenario(partitions, async ({ send, starts, untilStarted, work, world }) => {
        for (let index = 0; index < 3; index++) work({ concurrency: 20 }, hang)
        await world.sleep(2_000)
        await send(18)
        await untilStarted(18)
        expect(countsBy(starts, 'worker', 3)).to.deep.equal([6, 6, 6])
      }))

    it(`take turns at single jobs in ${partitions} partitions`, () =>
      jobScenario(partitions, async ({ send, starts, work, world }) => {
        for (let index = 0; index < 3; index++) work()
        await world.sleep(2_000)
        for (let index = 0; index < 18; index++) await send(1).then(() => world.sleep(100))
        expect(countsBy(starts, 'worker', 3)).to.deep.equal([6, 6, 6])
      }))
  }

  it('do not wait for the turn of a worker without a free slot', () =>
    jobScenario(1, async ({ send, starts, work, world }) => {
      for (const concurrency of [1, 1, 20]) work({ concurrency }, hang)
      await world.sleep(2_000)
      await send(18)
      await world.sleep(150)
      expect(countsBy(starts, 'worker', 3)).to.deep.equal([1, 1, 16])
    }))
})

describe('the diagnosis of a queue', () => {
  it('finds that every slot is hung', () =>
    jobScenario(3, async ({ findings, send, untilStarted, work, world }) => {
      work({ concurrency: 2 }, hang)
      await send(9)
      await untilStarted(2)
      expect(await findings()).not.to.include('workers-stalled')
      await world.sleep(11_000)
      expect(await findings()).to.include('workers-stalled')
    }))

  it('does not blame idle workers for the limit on waiting records', () =>
    jobScenario(1, async ({ alter, findings, send, work, world }) => {
      await alter({ 'share.partition.max.waiting.records': '5' })
      work({ ordering: 'key' }, (job) => job.retryAfter(3_600_000))
      await send(20, 'k')
      await world.sleep(15_000)
      expect(await findings())
        .to.include('waiting-limit-reached')
        .and.not.include('workers-stalled')
    }))

  it('finds blocked keys, and the limit on waiting records', () =>
    jobScenario(1, async ({ alter, findings, send, work, world }) => {
      await alter({ 'share.partition.max.waiting.records': '5' })
      work({ ordering: 'key', concurrency: 2 }, hang)
      await send(3, 'k')
      await world.sleep(2_000)
      expect(await findings())
        .to.include('keys-blocked')
        .and.not.include('waiting-limit-reached')
      await send(20, 'k')
      await world.sleep(500)
      expect(await findings()).to.include('waiting-limit-reached')
    }))
})

describe('pausing', () => {
  it('stops a queue until it is resumed, and lets running jobs finish', () =>
    jobScenario(3, async ({ findings, send, starts, untilStarted, weir: { admin }, work, world }) => {
      expect(await failureOf(admin.pauseQueue('q'))).to.include({ name: 'GROUP_ID_NOT_FOUND' })
      work({ concurrency: 10 }, () => world.sleep(1_000))
      await send(1)
      await untilStarted(1)
      await admin.pauseQueue('q')
      await send(6)
      await world.sleep(2_000)
      expect(await admin.describeQueue('q')).to.include({ paused: true, ready: 6, inFlight: 0 })
      expect(await findings()).to.include('queue-paused')
      await admin.resumeQueue('q')
      await world.sleep(200)
      expect(starts).to.have.length(7)
    }))

  it('stops one worker while the others continue', () =>
    jobScenario(1, async ({ send, starts, untilStarted, work, world }) => {
      const paused = work()
      const other = work()
      await world.sleep(2_000)
      paused.pause()
      await send(4)
      await untilStarted(4)
      await other.close()
      await send(2)
      await world.sleep(1_000)
      expect(countsBy(starts, 'worker', 2)).to.deep.equal([0, 4])
      paused.resume()
      await untilStarted(6)
    }))
})

describe('the rate limit of a queue @slow', () => {
  // Brokers limit their deliveries. A slow packet to the worker moves the start of a job closer to the next one.
  for (const [max, jitterMs] of [
    [1, 0],
    [12, 0],
    [1, TAIL_MS_MAX],
    [12, TAIL_MS_MAX]
  ] as const) {
    it(`of ${max} holds over all workers and leaders, is reached, and starves no partition (jitter ${jitterMs} ms)`, () =>
      jobScenario(6, async ({ cluster, findings, send, starts, untilStarted, work, world }) => {
        if (jitterMs === 0) cluster.network.links.tailOneIn = 0
        await send(600)
        for (let index = 0; index < 2; index++) work({ concurrency: 20, rateLimit: { max, durationMs: 500 } })
        await untilStarted(1)
        await world.sleep(6_000)
        expect(shortestPeriod(starts, max)).to.be.at.least(500 - jitterMs)
        expect(starts.length).to.be.at.least(11 * max)
        expect(Math.min(...countsBy(starts, 'partition', 6))).to.be.at.least(max)
        expect(Math.min(...countsBy(starts, 'worker', 2))).to.be.at.least(3 * max)
        expect(await findings()).to.include('rate-limited')
      }))
  }

  it('applies to retries and to jobs that were blocked by their key', () =>
    jobScenario(1, async ({ send, starts, untilStarted, work }) => {
      await send(4, 'k')
      work(
        { ordering: 'key', rateLimit: { max: 2, durationMs: 500 } },
        (job) => job.attempt === 1 && job.retryAfter(50)
      )
      await untilStarted(8)
      expect(starts.map(({ value }) => value).join('')).to.equal('00112233')
      expect(shortestPeriod(starts, 2)).to.be.within(500, 600)
    }))

  it('outlasts its coordinator, and ends when it is removed', () =>
    jobScenario(3, async ({ alter, cluster, send, starts, untilStarted, weir, work, world }) => {
      work({ concurrency: 100, rateLimit: { max: 5, durationMs: 3_600_000 } }, noop)
      await send(3)
      await untilStarted(3)
      await world.sleep(500)
      cluster.node(`b${(await weir.admin.describeQueue('q')).coordinator}`).kill()
      await send(9)
      await world.sleep(8_000)
      expect(starts).to.have.length(5)
      await alter({ 'share.rate.limit.max': '0' })
      await world.sleep(1_500)
      expect(starts).to.have.length(12)
    }))
})
