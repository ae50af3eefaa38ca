// Tests the transaction history checker with one history for each anomaly, and with random valid histories.

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { TransactionHistory } from './transaction-history.ts'

const OUTCOMES = { '+': 'committed', '-': 'aborted', '?': 'unknown' } as const

/**
 * Returns the anomalies of a history. In `a+ w1 r2; b- w2`, client a writes 1, reads 2 and commits, and client b writes
 * 2 and aborts.
 */
function anomalies(text: string, final: string): readonly string[] {
  const history = new TransactionHistory()
  for (const [head, ...steps] of text.split('; ').map((one) => one.split(' '))) {
    const transaction = history.begin(head![0]!)
    transaction.outcome = OUTCOMES[head![1] as keyof typeof OUTCOMES]
    for (const step of steps) transaction[step[0] === 'r' ? 'reads' : 'writes'].push(step.slice(1))
  }
  return history.anomalies(final.split(''))
}

describe('transaction history', () => {
  for (const [title, text, final, ...expected] of [
    ["two transactions that read each other's writes (G1c)", 'a+ w1 r2; b+ w2 r1', '12', 'cycle: a0 after b1 after a0'],
    [
      'a cycle of three transactions',
      'd+ r1; a+ w1 r3; b+ w2 r1; c? w3 r2',
      '123',
      'cycle: a1 after c3 after b2 after a1'
    ],
    ["a read of the transaction's own uncommitted write", 'a+ w1 r1', '1', 'cycle: a0 after a0'],
    [
      'a read of a value that depends on a later write of the same client',
      'a+ r2; a+ w1; b+ r1 w2',
      '12',
      'cycle: a0 after b2 after a1 after a0'
    ],
    ['a read of an aborted write (G1a)', 'a- w1; b+ r1', '', 'aborted read: b1 read 1'],
    ['a visible aborted write', 'a- w1', '1', 'aborted write: the writes of a0 are visible'],
    ['a partially visible transaction', 'a? w1 w2', '2', 'torn: only 1 of 2 writes of a0 are visible'],
    ['a lost transaction', 'a+ w1 w2', '', 'lost: the writes of a0 are missing'],
    ['a duplicate write', 'a+ w1', '11', 'duplicate: 1 appears twice'],
    ['a value that no transaction wrote', 'a+ w1', '12', 'stray write: 2 belongs to no transaction'],
    ['interleaved writes (G0)', 'a+ w1 w4; b+ w2 w3', '1234'],
    ['a reader that sees one partition of a transaction before the other', 'a+ w1 w2; b+ r1; b+ r2', '12'],
    ['either outcome of a commit without a response', 'a? w1 w2; b? w3 w4', '34']
  ] as const) {
    it(`${expected.length === 0 ? 'accepts' : 'reports'} ${title}`, () => {
      expect(anomalies(text, final)).to.deep.equal(expected)
    })
  }

  it('accepts 1,000 random histories in which only committed values are read', () => {
    for (let seed = 1; seed <= 1_000; seed++) {
      const random = seededRandom(seed)
      const history = new TransactionHistory()
      const open = ['a', 'b', 'c'].map((client) => history.begin(client))
      const committed: string[] = []
      for (let step = 0; step < 60; step++) {
        const index = random.below(open.length)
        const action = random.below(3)
        const one = open[index]!
        if (action === 0) one.writes.push(String(step))
        else if (action === 1) one.reads.push(...committed.slice(random.below(committed.length + 1)))
        else {
          const isCommitted = random.below(3) > 0
          if (isCommitted) committed.push(...one.writes)
          one.outcome = random.below(4) === 0 ? 'unknown' : OUTCOMES[isCommitted ? '+' : '-']
          open[index] = history.begin(one.client)
        }
      }
      expect(history.anomalies(committed), `seed ${seed}`).to.deep.equal([])
    }
  })
})
