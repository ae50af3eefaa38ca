// Tests the binary heap against a sorted array.

import { expect } from 'chai'

import { Heap } from '../../../../../src/lib/base/heap.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'

describe('Heap', () => {
  it('always pops its smallest item, and undefined when it is empty', () => {
    const random = seededRandom(1)
    const ascending = (a: number, b: number) => a - b
    const sorted = [1, 5, 9]
    const heap = new Heap([9, 1, 5], ascending)
    for (let step = 0; step < 2_000; step++) {
      if (random.below(10) < (step < 1_000 ? 7 : 2)) {
        const item = random.below(50)
        heap.push(item)
        sorted.push(item)
        sorted.sort(ascending)
      } else {
        expect([heap.top, heap.pop()]).to.deep.equal([sorted[0], sorted.shift()])
      }
    }
  })
})
