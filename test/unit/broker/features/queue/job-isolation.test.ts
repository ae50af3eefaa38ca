// Tests the limit on the time for which a job that must run alone keeps a worker's slots idle.

import { expect } from 'chai'

import { JobIsolation } from '../../../../../broker/features/queue/work/job-isolation.ts'
import { StreamJobs } from '../../../../../broker/features/queue/work/stream-jobs.ts'
import { WorkResponses } from '../../../../../broker/features/queue/work/work-responses.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const JOB = { id: 1, topic: 't', partition: 0, offset: 0, timestamp: 0, headers: [], attempt: 1, lockId: 1 }

describe('JobIsolation', () => {
  it('stops waiting for a hung job even if each lock of the waiting job is shorter than the wait', () => {
    const responses = new WorkResponses(Infinity)
    const jobs = new StreamJobs(new FakeTime(), responses, [])
    const isolation = new JobIsolation(jobs, responses)
    jobs.deliver(JOB)
    let idleTicks = 0
    for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) {
      if (!isolation.isActive) isolation.admit({ ...JOB, offset: 1, lockedUntilMs: nowMs + 5_000 })
      if (isolation.isActive) idleTicks++
      isolation.tick(nowMs)
    }
    expect(idleTicks).to.equal(10)
  })
})
