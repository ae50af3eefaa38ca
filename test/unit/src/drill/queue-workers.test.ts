// Tests how `weir drill queue` evaluates the reports of its workers.

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { QueueWorkers, type WorkerReport } from '../../../../src/drill/queue-workers.ts'

describe('the queue drill', () => {
  function twoWorkers() {
    const reporters: ((report: WorkerReport) => void)[] = []
    const time = { nowMs: 1 }
    const workers = new QueueWorkers(
      (report) => {
        reporters.push(report)
        return { kill: noop, stop: () => Promise.resolve() }
      },
      () => time.nowMs
    )
    workers.add()
    workers.add()
    const report = (worker: number, offset: number, ...kinds: readonly WorkerReport['kind'][]) => {
      for (const kind of kinds) reporters[worker]!({ kind, partition: 0, offset })
    }
    return { report, time, workers }
  }

  it('detects jobs that were never processed or accepted twice, and crashed workers', () => {
    const { report, workers } = twoWorkers()
    report(0, 0, 'started', 'processed', 'accepted')
    report(1, 0, 'started', 'processed', 'accepted')
    report(1, 1, 'started', 'failed', 'crashed')
    expect(workers.count(3)).to.deep.equal({ unprocessed: 2, processedAgain: 1, acceptedTwice: 1, crashed: 1 })
  })

  it("measures until the last of a killed worker's unfinished jobs is started again", async () => {
    const { report, time, workers } = twoWorkers()
    report(0, 0, 'started', 'processed')
    report(0, 1, 'started')
    report(0, 2, 'started')
    const unfinished = await workers.killOne(seededRandom(1))
    time.nowMs = 50
    report(1, 2, 'started')
    expect(workers.restartedMs(unfinished)).to.equal(0)
    time.nowMs = 70
    report(1, 1, 'started')
    expect(workers.restartedMs(unfinished)).to.equal(70)
  })
})
