// Tests that the items of a large Kafka request are spread over several event loop iterations.

import { expect } from 'chai'

import { pacer } from '../../../../../broker/listener/kafka/paced-handler.ts'
import { sortedNames } from '../../../../../src/lib/base/pacer.ts'
import { sleep } from '../../../../../src/lib/base/async.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

describe('the pacer of a request', () => {
  it('starts 1,000 items immediately, and the rest in order in later event loop iterations', async () => {
    const time = new FakeTime()
    const started: number[] = []
    const numbers = Array.from({ length: 3_500 }, (_, index) => index)
    const done = pacer(time)(numbers, (number) => started.push(number))
    expect(started).to.have.length(1_000)
    const seenByOthers = new Set<number>()
    const look = () => {
      seenByOthers.add(started.length)
      if (started.length < numbers.length) time.soon(look)
    }
    time.soon(look)
    await time.result(done)
    expect(started).to.deep.equal(numbers)
    expect([...seenByOthers]).to.include.members([2_000, 3_000])
  })

  it('iterates lazily, and counts a long name as many items', async () => {
    const time = new FakeTime()
    let visited = 0
    function* names() {
      for (; visited < 100; visited++) yield 'x'.repeat(32_000)
    }
    const done = pacer(time)(names(), (name) => name.length)
    expect(visited).to.be.below(10)
    expect(await time.result(done)).to.have.length(100)
  })

  it('limits the number of pending items to 2,000', async () => {
    const time = new FakeTime()
    let waiting = 0
    let most = 0
    await time.result(
      pacer(time)(new Array<number>(5_000).keys(), async () => {
        most = Math.max(most, ++waiting)
        await sleep(time, 100)
        waiting--
      })
    )
    expect(most).to.equal(2_000)
  })

  it('sorts names and removes duplicates', async () => {
    const time = new FakeTime()
    const names = Array.from({ length: 9_000 }, (_, index) => String((index * 7_919) % 5_000))
    expect(await time.result(sortedNames(names, pacer(time)))).to.deep.equal([...new Set(names)].sort())
  })

  it('rejects when an early item fails while later items are pending', async () => {
    const time = new FakeTime()
    const done = pacer(time)(new Array<number>(3_000).keys(), (index) =>
      index === 1 ? Promise.reject(new Error('item 1')) : Promise.resolve(index)
    )
    expect(await time.result(done.catch(String))).to.equal('Error: item 1')
  })
})
