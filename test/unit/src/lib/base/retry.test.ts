// Tests the backoff formula and the retry loop.

import { expect } from 'chai'

import { backoffMs, retry } from '../../../../../src/lib/base/retry.ts'

describe('backoffMs', () => {
  it('doubles from firstMs to maxMs, with jitter over the upper half', () => {
    const at = (attempt: number, unit: number) =>
      backoffMs({ firstMs: 100, maxMs: 1000 }, attempt, { uint32: () => unit * 2 ** 32 })
    expect([0, 1, 2, 3, 4, 50].map((attempt) => at(attempt, 0))).to.deep.equal([50, 100, 200, 400, 500, 500])
    expect([0, 1, 2, 3, 4, 50].map((attempt) => at(attempt, 0.5))).to.deep.equal([75, 150, 300, 600, 750, 750])
    expect(at(3, 1 - 2 ** -32))
      .to.be.lessThan(800)
      .and.greaterThan(799.9)
  })

  it('stays finite after any number of attempts', () => {
    for (const attempt of [30, 31, 1023, 1024, 1e9]) {
      expect(backoffMs({ firstMs: 1, maxMs: 5000 }, attempt, { uint32: () => 0 })).to.equal(2500)
    }
  })

  it('has no jitter without a random source', () => {
    expect([0, 1, 2].map((attempt) => backoffMs({ firstMs: 100, maxMs: 300 }, attempt))).to.deep.equal([100, 200, 300])
  })
})

describe('retry', () => {
  function failing(times: number): () => Promise<string> {
    let calls = 0
    return () => (++calls > times ? Promise.resolve('done') : Promise.reject(new Error(`call ${calls}`)))
  }

  it('pauses between attempts, but not after the last one', async () => {
    const pauses: string[] = []
    const pause = (attempt: number, error: unknown) => {
      pauses.push(`${attempt} ${String(error)}`)
      return Promise.resolve()
    }
    expect(await retry({ run: failing(3), attemptsMax: 3, pause }).catch(String)).to.equal('Error: call 3')
    expect(pauses).to.deep.equal(['0 Error: call 1', '1 Error: call 2'])
    expect(await retry({ run: failing(2), attemptsMax: 3 })).to.equal('done')
  })

  it('gives up if the error is not retriable, or if the pause fails', async () => {
    expect(await retry({ run: failing(1), isRetriable: () => false }).catch(String)).to.equal('Error: call 1')
    const pause = () => Promise.reject(new Error('closed'))
    expect(await retry({ run: failing(1), pause }).catch(String)).to.equal('Error: closed')
  })
})
