// Tests which violations an exempt partition excuses in a swarm seed.

import { expect } from 'chai'

import { isExcused } from './exemptions.ts'

describe('an exemption in a swarm seed', () => {
  const lossy = new Set(['a-1'])
  const lost = (log: string) => `W1: an acknowledged record is not replicated: writer#1 at ${log}@7`

  it('covers the records of its own partition only', () => {
    expect(['a-1', 'a-10', 'b-1'].map((log) => isExcused(lossy, 'swarm', lost(log)))).to.deep.equal([
      true,
      false,
      false
    ])
  })

  it('covers the jobs of other partitions only if the queue has lost its state', () => {
    const deleted = (log: string) => `Q11: retention deletes an unfinished job: writer#1 at ${log}@7 on b1`
    expect(isExcused(lossy, 'swarm', deleted('a-1'))).to.equal(true)
    expect(isExcused(lossy, 'swarm', deleted('b-1'))).to.equal(false)
    expect(isExcused(lossy, 'swarm', deleted('b-1'), false)).to.equal(true)
  })

  it('covers transactions, but no check of the cluster', () => {
    expect(isExcused(lossy, 'swarm', 'W2: a transaction is partly committed: writer#1 at b-0@7')).to.equal(true)
    expect(isExcused(lossy, 'verdicts', 'V1: a-1 has lost committed records')).to.equal(false)
  })
})
