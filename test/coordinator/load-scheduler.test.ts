// Tests how coordinator shards share the event loop while they load their state from the log.

import { expect } from 'chai'

import { LoadScheduler } from '../../broker/coordinator/load-scheduler.ts'
import type { Timers } from '../../src/ports.ts'

describe('LoadScheduler', () => {
  it('runs one load per event loop iteration, earliest first', async () => {
    let waiting: (() => void)[] = []
    const timers: Timers = {
      after: () => {
        throw new Error('unexpected timer')
      },
      cancel: () => {
        /* There are no timers to cancel. */
      },
      soon: (run) => {
        waiting.push(run)
      }
    }
    const scheduler = new LoadScheduler(timers)
    const order: string[] = []
    const load = async (name: string) => {
      const nextTurn = scheduler.register()
      for (let slice = 1; slice <= 2; slice++) {
        await nextTurn()
        order.push(`${name}${slice}`)
      }
    }
    const loads = Promise.all([load('a'), load('b'), load('c')])
    for (let tick = 1; tick <= 6; tick++) {
      await new Promise((resolve) => {
        setImmediate(resolve)
      })
      expect(waiting.length).to.equal(1)
      const runs = waiting
      waiting = []
      for (const run of runs) run()
      await new Promise((resolve) => {
        setImmediate(resolve)
      })
      expect(order.length).to.equal(tick)
    }
    await loads
    expect(order).to.deep.equal(['a1', 'a2', 'b1', 'b2', 'c1', 'c2'])
  })
})
