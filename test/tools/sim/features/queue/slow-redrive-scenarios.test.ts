// Tests that a redrive counts every job once, and keeps to its limit, when slow disks make its steps time out.

import { expect } from 'chai'

import { jobScenario } from './job-scenario.ts'

describe('a simulated redrive on stalled disks', () => {
  // The coordinator's call times out after the first stall. After the second, so do the leader's write and the client's call.
  for (const stallMs of [2_500, 8_000]) {
    for (const [limit, dead] of [
      [1, 6],
      [4, 6],
      [undefined, 6],
      [1_000, 2_000],
      [1_500, 2_000]
    ] as const) {
      it(`sends back ${limit ?? 'all'} of ${dead} jobs after ${stallMs} ms, and says so`, () =>
        jobScenario(2, async ({ cluster, send, untilStarted, weir: { admin }, work, world }) => {
          const worker = work({ concurrency: 100 }, (job) => job.reject())
          await send(dead)
          await untilStarted(dead)
          await world.sleep(3_000)
          await worker.close()
          for (const { disk } of cluster.brokers) disk.stall(stallMs)
          const redriven = limit ?? dead
          expect(await admin.redriveQueue('q', limit === undefined ? {} : { limit })).to.include({
            redriven,
            error: undefined
          })
          expect(await admin.describeQueue('q')).to.include({ ready: redriven, dead: dead - redriven })
        }))
    }
  }
})
