// Tests background tasks on a virtual clock.

import { expect } from 'chai'

import { sleep } from '../../../../../src/lib/base/async.ts'
import { BackgroundTask, every } from '../../../../../src/lib/base/background-task.ts'
import { ErrorBoundary } from '../../../../../src/lib/error-boundary.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

/** Each run takes 10 ms, and resolves with its number. */
function setUp(pauseMs = () => 100) {
  const time = new FakeTime()
  const originMs = time.monotonicMs()
  const starts: number[] = []
  const task = new BackgroundTask(time, pauseMs, async () => {
    const number = starts.push(time.monotonicMs() - originMs)
    await sleep(time, 10)
    return number
  })
  return { starts, task, time }
}

describe('background tasks', () => {
  it('pauses before each run, and completes the current run when stopped', async () => {
    const { starts, task, time } = setUp()
    task.start()
    await time.advance(215)
    task.stop()
    await time.result(task.idle())
    expect(starts).to.deep.equal([100, 210])
    expect(time.pending).to.equal(0)
  })

  it('serves the requests that arrive during a run with one later run', async () => {
    const { starts, task, time } = setUp()
    task.startNow()
    await time.advance(5)
    const results = Promise.all([task.run(), task.run()])
    await time.advance(150)
    expect(await results).to.deep.equal([2, 2])
    expect(starts).to.deep.equal([0, 10, 120])
  })

  it('restarts a pause only if its length has changed', async () => {
    let pauseMs = 100
    const { starts, task, time } = setUp(() => pauseMs)
    task.start()
    await time.advance(50)
    task.reschedule()
    await time.advance(70)
    pauseMs = 20
    task.reschedule()
    await time.advance(25)
    expect(starts).to.deep.equal([100, 140])
  })

  it('reports failures to the boundary, and continues', async () => {
    const time = new FakeTime()
    const errors: string[] = []
    const boundary = new ErrorBoundary({ timers: time, onInternalError: (error) => errors.push(String(error)) }, {})
    new BackgroundTask(
      boundary,
      () => 100,
      () => Promise.reject(new Error('run'))
    ).start()
    const stop = every(boundary, 30, () => {
      if (errors.length === 1) stop()
      throw new Error('tick')
    })
    await time.advance(250)
    expect(errors).to.deep.equal(['Error: tick', 'Error: tick', 'Error: run', 'Error: run'])
  })
})
