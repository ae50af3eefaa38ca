// Tests a queue on a log in which a mirror has padded a large gap.

import { expect } from 'chai'

import { VirtualQueue } from './virtual-queue.ts'

describe('a queue on a padded log', () => {
  for (const isDelayEnabled of [false, true]) {
    it(`passes billions of offsets at once ${isDelayEnabled ? 'with' : 'without'} delays`, async () => {
      await using queue = await VirtualQueue.start({ isDelayEnabled })
      await queue.add([{}])
      for (let count = 0; count < 5; count++) queue.pad(2 ** 30)
      await queue.add([{}])
      expect(await queue.take(2)).to.deep.equal([0, 5 * 2 ** 30 + 1])
    })
  }
})
