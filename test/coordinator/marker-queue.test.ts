// The queue of markers for one broker: few calls, and each transaction gets its own answers.

import { expect } from 'chai'

import { MarkerQueue } from '../../broker/transaction/marker-queue.ts'

describe('a queue of markers', () => {
  it('sends the first ones at once, and the rest together', async () => {
    const sizes: number[] = []
    const queue = new MarkerQueue((markers: readonly number[]) => {
      sizes.push(markers.length)
      return Promise.resolve(markers.map(String))
    })
    const pairs = Array.from({ length: 166 }, (_, number) => [2 * number, 2 * number + 1])
    const results = Promise.all(pairs.map((pair) => queue.write(pair)))
    expect(sizes).to.deep.equal(Array<number>(16).fill(2))
    expect(await results).to.deep.equal(pairs.map((pair) => pair.map(String)))
    expect(sizes.slice(16)).to.deep.equal([200, 100])
  })

  it('goes on after calls that have failed', async () => {
    const queue = new MarkerQueue((markers: readonly string[]) =>
      markers.includes('bad') ? Promise.reject(new Error('broken')) : Promise.resolve(markers)
    )
    for (let call = 0; call < 20; call++) expect(await queue.write(['bad']).catch(String)).to.equal('Error: broken')
    expect(await queue.write(['good'])).to.deep.equal(['good'])
  })
})
