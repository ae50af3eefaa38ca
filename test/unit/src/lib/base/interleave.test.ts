// Tests the merging of asynchronous generators.

import { expect } from 'chai'

import { interleave } from '../../../../../src/lib/base/interleave.ts'

describe('interleave', () => {
  it('yields every value, with a bounded number of open generators', async () => {
    const open = new Set<number>()
    let peak = 0
    async function* count(length: number) {
      peak = Math.max(peak, open.add(length).size)
      for (let index = 0; index < length; index++) yield `${length}.${index}`
      open.delete(length)
    }
    const found: string[] = []
    for await (const value of interleave([3, 0, 1, 2], 2, count)) found.push(value)
    expect(found).to.have.members(['3.0', '3.1', '3.2', '1.0', '2.0', '2.1'])
    expect(peak).to.equal(2)
  })

  it('throws the first failure, and leaves no rejection unhandled', async () => {
    const fail = (name: string) => ({ next: () => Promise.reject(new Error(name)) })
    expect(await interleave(['a', 'b'], 2, fail).next().catch(String)).to.equal('Error: a')
  })
})
