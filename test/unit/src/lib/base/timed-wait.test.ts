// Tests how a parked request waits until it is woken or times out, and what happens when the wait queue is full.

import { expect } from 'chai'

import { awaitParked, type Park, type WaitResults } from '../../../../../src/lib/base/timed-wait.ts'

const RESULTS: WaitResults<string> = {
  woken: (code) => `woken with ${code}`,
  timedOut: () => 'timed out',
  queueFull: () => 'queue full'
}

function startWait(park: Park) {
  const running = new Set<() => void>()
  const timers = {
    after: (_delayMs: number, fire: () => void) => {
      running.add(fire)
      return fire
    },
    cancel: (timer: () => void) => {
      running.delete(timer)
    }
  }
  return { running, result: awaitParked(timers, 100, park, RESULTS) }
}

describe('awaitParked', () => {
  it('resolves with the wake code and cancels the timer', async () => {
    const parked: ((code: number) => void)[] = []
    const { result, running } = startWait((wake) => {
      parked.push(wake)
      return () => {}
    })
    expect(running.size).to.equal(1)
    parked[0]!(6)
    expect([await result, running.size]).to.deep.equal(['woken with 6', 0])
  })

  it('starts no timer when the request is woken synchronously', async () => {
    const { result, running } = startWait((wake) => {
      wake(0)
      return () => {}
    })
    expect([await result, running.size]).to.deep.equal(['woken with 0', 0])
  })

  it('unparks the request on timeout', async () => {
    let unparked = 0
    const { result, running } = startWait(() => () => {
      unparked++
    })
    for (const fire of running) fire()
    expect([await result, unparked]).to.deep.equal(['timed out', 1])
  })

  it('starts no timer when the queue is full', async () => {
    const { result, running } = startWait(() => undefined)
    expect([await result, running.size]).to.deep.equal(['queue full', 0])
  })
})
