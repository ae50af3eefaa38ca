// Tests how a worker calls its handler, in virtual time: pacing, timeouts, late accepts and printed failures.

import { expect } from 'chai'

import { deferred, noop } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { Lifetime } from '../../../../src/client/lifetime.ts'
import { describeThrown } from '../../../../src/client/worker/failure-printer.ts'
import { JobRunner, type JobRunnerOptions } from '../../../../src/client/worker/job-runner.ts'
import { RunningJob } from '../../../../src/client/worker/running-job.ts'
import type { Job } from '../../../../src/lib/rpc/messages.ts'
import { JobOutcome } from '../../../../src/lib/rpc/work-protocol.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const EXPIRED = weirError('INVALID_RECORD_STATE', 'expired')

describe('JobRunner', () => {
  const emitWarning = process.emitWarning.bind(process)
  let time: FakeTime
  let outcomes: number[]
  let printed: string[]
  beforeEach(() => {
    time = new FakeTime()
    outcomes = []
    printed = []
    process.emitWarning = (message) => void printed.push(String(message))
  })
  afterEach(() => {
    process.emitWarning = emitWarning
  })

  const runnerOf = (handler: JobRunnerOptions['handler'], options?: Partial<JobRunnerOptions>) =>
    new JobRunner({
      lifetime: new Lifetime(time, time),
      group: 'g',
      handler,
      concurrency: 20,
      timeoutMs: Infinity,
      printsFailures: true,
      canStart: () => true,
      finished: (job) => void outcomes.push(job.toWire().outcome),
      warn: noop,
      ...options
    })
  function jobOf(offset: number, fields?: Partial<Job>): RunningJob {
    const wire = { id: offset, topic: 't', partition: 0, offset, timestamp: 0, headers: [], attempt: 1, ...fields }
    return new RunningJob(wire, time.monotonicMs())
  }

  it('lets other events run between blocking handlers, and returns a job that is lost before its turn', async () => {
    const jobs = [jobOf(0), jobOf(1), jobOf(2)]
    runnerOf(() => {
      time.advanceWithoutTimers(2_000)
      time.soon(() => jobs[1]!.lose(EXPIRED))
    }).add(jobs)
    await time.until('three outcomes', () => outcomes.length === 3)
    expect(outcomes).to.deep.equal([JobOutcome.ACCEPT, JobOutcome.RETURN, JobOutcome.ACCEPT])
  })

  it('keeps an ordered job that has timed out until its handler finishes', async () => {
    const release = deferred<void>()
    const job = jobOf(0, { ordered: true })
    runnerOf(() => release.promise, { timeoutMs: 100 }).add([job])
    await time.advance(60_000)
    expect([job.job.signal.aborted, outcomes]).to.deep.equal([true, []])
    release.resolve()
    await time.settle()
    expect(outcomes).to.deep.equal([JobOutcome.RETRY])
  })

  it('keeps the signal of a timed-out job aborted when its lock is regained', () => {
    const job = jobOf(0)
    job.lose(EXPIRED)
    job.timeOut(weirError('REQUEST_TIMED_OUT', 'timed out'))
    job.regain()
    expect(job.job.signal.aborted).to.equal(true)
  })

  for (const [title, runs, blockMs, timestamp, isAborted] of [
    ['accepts a finished job whose lock expired while the loop was blocked', 1, 40_000, 0, false],
    ['runs a job again that was lost for another reason', 2, 0, 0, false],
    ['runs another record at the offset of a finished job', 2, 40_000, 1, false],
    ['runs a job again whose handler may have stopped early', 2, 40_000, 0, true]
  ] as const) {
    it(title, async () => {
      const signals: AbortSignal[] = []
      const first = jobOf(0)
      const runner = runnerOf(({ signal }) => {
        signals.push(signal)
        time.advanceWithoutTimers(blockMs)
        if (isAborted) first.lose(EXPIRED)
      })
      runner.add([first])
      await time.settle()
      runner.settlementFailed(first, EXPIRED)
      runner.add([jobOf(0, { attempt: 2, timestamp })])
      await time.settle()
      expect([signals.length, outcomes]).to.deep.equal([
        runs,
        [isAborted ? JobOutcome.RETURN : JobOutcome.ACCEPT, JobOutcome.ACCEPT]
      ])
    })
  }

  it('prints 10 failures in 10 s, and then the number of the others', async () => {
    const runner = runnerOf(() => Promise.reject(Object.assign(new Error('down'), { authorization: 'secret' })))
    runner.add(Array.from({ length: 25 }, (_, offset) => jobOf(offset)))
    await time.advance(10_001)
    expect(printed.slice(10)).to.deep.equal(['group g: 15 more failure(s), most recently Error: down'])
    runner.add([jobOf(25)])
    await time.settle()
    expect(printed[11]).to.contain('Error: down\n    at ').and.not.contain('secret')
  })

  it('describes causes, even circular ones, and values that are not errors', () => {
    const error = new Error('a')
    error.cause = new AggregateError([error, { code: 7 }], 'b')
    expect(describeThrown(error)).to.equal('Error: a; caused by AggregateError: b; caused by { code: 7 }')
    expect(describeThrown(Object.create(null))).to.contain('cannot be converted')
  })
})
