// Tests what crashes and timeouts cost the other jobs of a worker, on virtual time.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import type { ActiveJob, WorkerOptions } from '../../../../../src/client/types.ts'
import { hang, jobScenario, type JobScenario } from './job-scenario.ts'

type CrashingHandler = (job: ActiveJob, crash: () => void) => unknown

/** Starts a worker, and replaces it whenever its handler crashes it. */
function supervise(scenario: JobScenario, options: Partial<WorkerOptions>, handler: CrashingHandler): void {
  const stop = new AbortController()
  stop.signal.addEventListener('abort', () => supervise(scenario, options, handler))
  scenario.weir.worker(
    {
      group: 'q',
      topics: ['jobs'],
      ...options,
      signal: stop.signal,
      onWarning: noop,
      onSettled: noop
    },
    (job) => handler(job, () => stop.abort())
  )
}

describe('jobs that crash their worker', () => {
  for (const [attempts, partitions, workers, jobMs] of [
    [1, 1, 1, 100],
    [1, 3, 2, 12_000],
    [2, 3, 3, 700],
    [5, 3, 1, 700],
    [8, 1, 2, 100]
  ] as const) {
    it(`die alone: ${attempts} attempt(s), ${partitions} partition(s), ${workers} worker(s), ${jobMs} ms`, () =>
      jobScenario(partitions, async (scenario) => {
        const { send, weir, world } = scenario
        const completed = new Set<string>()
        await send(20)
        for (let index = 0; index < workers; index++) {
          supervise(scenario, { attempts, concurrency: 5 }, async (job, crash) => {
            if (job.text() === '4') return crash()
            await world.sleep(jobMs / 2)
            if (['6', '13'].includes(job.text())) return crash()
            await world.sleep(jobMs / 2)
            if (!job.signal.aborted) completed.add(job.text())
          })
        }
        await world.until(() => completed.size === 17, 600_000)
        for (let waits = 0; waits < 100; waits++) {
          const { dead, inFlight, ready } = await weir.admin.describeQueue('q')
          if (dead >= 3 && inFlight + ready === 0) break
          await world.sleep(1_000)
        }
        expect(await weir.admin.describeQueue('q')).to.include({ dead: 3, ready: 0, inFlight: 0 })
        expect(completed.size).to.equal(17)
      }))
  }

  it('leave the other jobs all their attempts', () =>
    jobScenario(1, async (scenario) => {
      const { send, weir, world } = scenario
      let failures = 0
      await send(2)
      supervise(scenario, { attempts: 3, concurrency: 2 }, async (job, crash) => {
        if (job.text() === '1') return crash()
        await world.sleep(100)
        if (!job.signal.aborted) throw new Error(`failure ${++failures}`)
      })
      await world.sleep(15_000)
      expect([failures, (await weir.admin.describeQueue('q')).dead]).to.deep.equal([3, 2])
    }))

  it('do not stop a worker that has a hung job, and wait for another worker', () =>
    jobScenario(1, async ({ send, starts, untilStarted, work, world }) => {
      const crash = new AbortController()
      const warnings = [] as string[]
      await send(2)
      work({ attempts: 1, signal: crash.signal }, hang)
      await untilStarted(1)
      work({ concurrency: 5, onWarning: ({ message }) => void warnings.push(message) }, hang)
      await untilStarted(2)
      crash.abort()
      await world.sleep(2_000)
      await send(1)
      await untilStarted(3)
      expect(warnings.join()).to.contain('offset 0 of jobs-0 must run alone')
      work()
      await untilStarted(4)
      expect(starts.map(({ value, worker }) => `${value}@${worker}`)).to.deep.equal(['0@0', '1@1', '2@1', '0@2'])
    }))

  it('do not stop a worker by hanging while they run alone', () =>
    jobScenario(1, async ({ send, starts, untilStarted, work, world }) => {
      const crash = new AbortController()
      const warnings = [] as string[]
      await send(1)
      work({ attempts: 1, signal: crash.signal }, hang)
      await untilStarted(1)
      crash.abort()
      work({ concurrency: 5, onWarning: ({ message }) => void warnings.push(message) }, hang)
      await untilStarted(2)
      await send(1)
      await world.sleep(115_000)
      expect(starts).to.have.length(2)
      await untilStarted(3)
      expect(warnings.join()).to.contain('offset 0 of jobs-0 has run alone for 120 s')
    }))
})

describe('a handler that ignores its timeout', () => {
  it('keeps its key in an ordered queue', () =>
    jobScenario(1, async ({ send, starts, untilStarted, work, world }) => {
      await send(2, 'key')
      work({ ordering: 'key', concurrency: 5, jobTimeoutMs: 100 }, () => starts.length === 1 && world.sleep(10_000))
      await untilStarted(3)
      expect(starts.map(({ value }) => value)).to.deep.equal(['0', '0', '1'])
      expect(starts[1]!.atMs - starts[0]!.atMs).to.be.at.least(10_000)
    }))
})
