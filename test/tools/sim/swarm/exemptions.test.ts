// Tests which violations an exempt partition excuses in a swarm seed.

import { expect } from 'chai'

import { isExcused } from './exemptions.ts'

describe('an exemption in a swarm seed', () => {
  const lossy = { lossy: new Set(['a-1']), isUnprotected: false }
  const lost = (log: string) => `W1: an acknowledged record is not replicated: writer#1 at ${log}@7`

  it('covers the records of its own partition only', () => {
    expect(['a-1', 'a-10', 'b-1'].map((log) => isExcused(lossy, 'swarm', lost(log)))).to.deep.equal([
      true,
      false,
      false
    ])
  })

  it('lets a queue that has lost its state repeat jobs, but not delete them', () => {
    const deleted = (log: string) => `Q11: retention deletes an unfinished job: writer#1 at ${log}@7 on b1`
    expect(isExcused(lossy, 'swarm', deleted('a-1'))).to.equal(true)
    expect(isExcused(lossy, 'swarm', deleted('b-1'))).to.equal(false)
    expect(isExcused(lossy, 'swarm', deleted('b-1'), true)).to.equal(false)
    const repeated = 'Q3: an accepted record is acquired again: m acquired b-1@7'
    expect(isExcused(lossy, 'swarm', repeated)).to.equal(false)
    expect(isExcused(lossy, 'swarm', repeated, true)).to.equal(true)
  })

  it('covers transactions, but no check of the cluster', () => {
    expect(isExcused(lossy, 'swarm', 'W2: a transaction is partly committed: writer#1 at b-0@7')).to.equal(true)
    expect(isExcused(lossy, 'verdicts', 'V1: a-1 has lost committed records')).to.equal(false)
  })
})
