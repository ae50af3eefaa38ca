// Tests changing a job that the scan of its share partition has not reached, on virtual time.

import { expect } from 'chai'

import { cancelShareJob } from '../../../../../broker/features/queue/jobs/job-changes.ts'
import { sleep } from '../../../../../src/lib/base/async.ts'
import { failureOf } from '../../../../support/failures.ts'
import { HOUR_MS, repeat, VirtualQueue } from './schedule/virtual-queue.ts'

describe('canceling a job ahead of the scan', () => {
  it('fails with a retriable error while the scan is at work', async () => {
    await using queue = await VirtualQueue.start({ isDelayEnabled: true })
    const view = await queue.view()
    void view.exclusively(() => sleep(view.timers, 3_000))
    await queue.add(repeat(5_000, { delayMs: HOUR_MS }))
    const cancel = () => cancelShareJob(view, 4_999)
    expect(await queue.time.result(failureOf(cancel()))).to.include({ name: 'COORDINATOR_LOAD_IN_PROGRESS' })
    expect(await queue.time.result(cancel())).to.include({ previousState: 'scheduled' })
  })

  it('fails for good if the scan has no room', async () => {
    await using queue = await VirtualQueue.start({ isDelayEnabled: true, maxWaitingRecords: 10 })
    await queue.add(repeat(20, { delayMs: HOUR_MS }))
    const error = await queue.time.result(failureOf(cancelShareJob(await queue.view(), 19)))
    expect(error).to.include({ name: 'INVALID_RECORD_STATE' })
  })
})
