// Tests the limits on lookups in partition logs.

import { expect } from 'chai'

import { readPacer } from '../../../../broker/replica/fetch/read-pacer.ts'
import { sleep } from '../../../../src/lib/base/async.ts'
import { clockOf, FakeTime } from '../../../support/fake-time.ts'

const times = <T>(length: number, create: (index: number) => T) => Array.from({ length }, (_, index) => create(index))

describe('the read pacer', () => {
  it('runs at most 32 lookups at a time, and continues after one fails', async () => {
    const time = new FakeTime()
    const paced = readPacer({ clock: time, timers: time })
    let running = 0
    let peak = 0
    const lookUp = async (index: number) => {
      peak = Math.max(peak, ++running)
      await sleep(time, 10)
      running--
      if (index < 40) throw new Error('read failed')
    }
    const results = await time.result(Promise.allSettled(times(100, (index) => paced(() => lookUp(index)))))
    expect(peak).to.equal(32)
    expect(results.filter(({ status }) => status === 'fulfilled')).to.have.length(60)
  })

  for (const [costMs, expected] of [
    [0, [6]],
    [2, [3, 3]],
    [50, [1, 1, 1, 1, 1, 1]]
  ] as const) {
    it(`runs ${expected[0]} of 6 lookups per event loop iteration if each takes ${costMs} ms`, async () => {
      const timers = new FakeTime()
      const perIteration = [0]
      timers.soon = (run) => {
        setImmediate(() => {
          perIteration.push(0)
          run()
        })
      }
      let nowMs = 0
      const paced = readPacer({ clock: clockOf({ monotonicMs: () => nowMs, wallMs: () => nowMs }), timers })
      const lookUp = () => {
        nowMs += costMs
        return Promise.resolve(perIteration[perIteration.length - 1]!++)
      }
      await Promise.all(times(6, () => paced(lookUp)))
      expect(perIteration).to.deep.equal(expected)
    })
  }
})
