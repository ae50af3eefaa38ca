// How coordinators that read their logs share the event loop.

import { expect } from 'chai'

import { LoadScheduler } from '../../broker/coordinator/load-scheduler.ts'
import type { Timers } from '../../src/ports.ts'

describe('turns', () => {
  it('give each turn of the event loop to one load, the earliest first', async () => {
    let waiting: (() => void)[] = []
    const timers: Timers = {
      after: () => {
        throw new Error('no timer is needed')
      },
      cancel: () => {
        /* none */
      },
      soon: (run) => {
        waiting.push(run)
      }
    }
    const turns = new LoadScheduler(timers)
    const order: string[] = []
    const load = async (name: string) => {
      const nextTurn = turns.register()
      for (let slice = 1; slice <= 2; slice++) {
        await nextTurn()
        order.push(`${name}${slice}`)
      }
    }
    const loads = Promise.all([load('a'), load('b'), load('c')])
    for (let turn = 1; turn <= 6; turn++) {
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
      expect(order.length).to.equal(turn)
    }
    await loads
    expect(order).to.deep.equal(['a1', 'a2', 'b1', 'b2', 'c1', 'c2'])
  })
})
