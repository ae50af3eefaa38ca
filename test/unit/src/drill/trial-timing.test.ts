// Tests that the group and queue drills measure the stall that a kill causes, and not the gaps of an earlier backlog.

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { GroupDrill } from '../../../../src/drill/group-trials.ts'
import { QueueTrials } from '../../../../src/drill/queue-trials.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const TICK_MS = 10
const STALL_MS = 300
const BACKLOG_MS = 2_000

/** Progress pauses for STALL_MS after a kill, and for BACKLOG_MS after a process has started. */
function fakeCluster() {
  const time = new FakeTime()
  let pausedUntilMs = 0
  const pause = (ms: number) => {
    pausedUntilMs = Math.max(pausedUntilMs, time.monotonicMs() + ms)
  }
  const startProcess = (progress: () => void) => {
    let timer = time.after(0, noop)
    const tick = () => {
      if (time.monotonicMs() >= pausedUntilMs) progress()
      timer = time.after(TICK_MS, tick)
    }
    time.soon(progress)
    pause(BACKLOG_MS)
    tick()
    const kill = () => {
      time.cancel(timer)
      pause(STALL_MS)
    }
    return { kill, stop: () => Promise.resolve() }
  }
  const admin = {
    describeGroup: () => Promise.resolve({ coordinator: 1, members: [1, 2, 3] }),
    describeQueue: () => Promise.resolve({ coordinator: 1 }),
    listPartitions: () => Promise.resolve([])
  }
  const killBroker = async (_id: number, whileDown: () => Promise<void>) => {
    pause(STALL_MS)
    await whileDown()
    pause(BACKLOG_MS)
  }
  const deps = {
    weir: { admin } as unknown as Weir,
    clock: time,
    timers: time,
    topic: 't',
    partitions: [0],
    killBroker
  }
  return { deps, startProcess, time }
}

describe('a drill trial', () => {
  for (const target of ['member', 'coordinator'] as const) {
    it(`measures only the stall after a group's ${target} is killed`, async () => {
      const { deps, startProcess, time } = fakeCluster()
      const drill = new GroupDrill({
        ...deps,
        startMember: (report) =>
          startProcess(() => {
            report({ kind: 'read', partition: 0, offset: 0, end: 1 })
            report({ kind: 'committed', partition: 0, offset: 1 })
          })
      })
      await time.result(drill.start())
      expect(await time.result(drill.runTrial(target, seededRandom(1)))).to.be.closeTo(STALL_MS, TICK_MS)
    })
  }

  it('measures only the stalls after the three kills of the queue drill', async () => {
    const { deps, startProcess, time } = fakeCluster()
    const drill = new QueueTrials({
      ...deps,
      startWorker: (report) =>
        startProcess(() => {
          report({ kind: 'accepted', partition: 0, offset: 0 })
          report({ kind: 'started', partition: 0, offset: 1 })
        })
    })
    await time.result(drill.start())
    expect(await time.result(drill.runTrial(seededRandom(1)))).to.be.closeTo(STALL_MS, TICK_MS)
  })
})
