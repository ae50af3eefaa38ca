// Tests the serial queue, and timeouts on a virtual clock.

import { expect } from 'chai'

import { deferred, SerialQueue, sleep, withTimeout } from '../../../../../src/lib/base/async.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

async function rejection(promise: Promise<unknown>): Promise<unknown> {
  try {
    await promise
  } catch (error) {
    return error
  }
  throw new Error('expected the promise to reject')
}

describe('SerialQueue', () => {
  it('runs one task at a time, in the order given', async () => {
    const queue = new SerialQueue()
    const trace: string[] = []
    const gates = [deferred<void>(), deferred<void>(), deferred<void>()]
    const done = Promise.all(
      gates.map((gate, index) =>
        queue.run(async () => {
          trace.push(`start ${index}`)
          await gate.promise
          trace.push(`end ${index}`)
          return index
        })
      )
    )
    gates[2]?.resolve()
    gates[1]?.resolve()
    gates[0]?.resolve()
    expect(await done).to.deep.equal([0, 1, 2])
    expect(trace).to.deep.equal(['start 0', 'end 0', 'start 1', 'end 1', 'start 2', 'end 2'])
  })

  it('does not start a task synchronously', async () => {
    const queue = new SerialQueue()
    let started = false
    const run = queue.run(() => {
      started = true
      return Promise.resolve()
    })
    expect(started).to.equal(false)
    await run
    expect(started).to.equal(true)
  })

  it('reports a failure only to the caller of the failed task', async () => {
    const queue = new SerialQueue()
    const failed = queue.run(() => Promise.reject(new Error('boom')))
    const thrown = queue.run(() => {
      throw new Error('at once')
    })
    const behind = queue.run(() => Promise.resolve('fine'))
    expect(await rejection(failed)).to.have.property('message', 'boom')
    expect(await rejection(thrown)).to.have.property('message', 'at once')
    expect(await behind).to.equal('fine')
  })

  it('becomes idle when all previously queued tasks have settled, including failed ones', async () => {
    const queue = new SerialQueue()
    await queue.idle()
    const gate = deferred<void>()
    let ended = 0
    const first = rejection(
      queue.run(async () => {
        await gate.promise
        ended++
        throw new Error('late')
      })
    )
    const second = queue.run(() => {
      ended++
      return Promise.resolve()
    })
    const idle = queue.idle().then(() => ended)
    expect(ended).to.equal(0)
    gate.resolve()
    expect(await idle).to.equal(2)
    await Promise.all([first, second])
  })
})

describe('sleep and withTimeout', () => {
  it('sleep resolves when its timer fires', async () => {
    const time = new FakeTime()
    let isAwake = false
    const asleep = sleep(time, 25).then(() => {
      isAwake = true
    })
    await time.advance(24.9)
    expect(isAwake).to.equal(false)
    await time.advance(0.1)
    await asleep
  })

  it('withTimeout returns the result of the promise and cancels its timer', async () => {
    const time = new FakeTime()
    expect(await withTimeout(time, Promise.resolve(7), 10, () => new Error('late'))).to.equal(7)
    const own = Promise.reject(new Error('own'))
    expect(await rejection(withTimeout(time, own, 10, () => new Error('late')))).to.have.property('message', 'own')
    expect(time.pending).to.equal(0)
  })

  it('withTimeout rejects on timeout, regardless of how the promise settles later', async () => {
    const time = new FakeTime()
    const slow = deferred<number>()
    const waited = rejection(withTimeout(time, slow.promise, 10, () => new Error('late')))
    await time.advance(10)
    expect(await waited).to.have.property('message', 'late')
    slow.reject(new Error('this late rejection must not be reported as unhandled'))
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  })
})
