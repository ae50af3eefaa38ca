// Tests that the checks of the `mirror` drill can fail.

import { expect } from 'chai'

import { checkFailover } from '../../../../src/drill/mirror/failover-checks.ts'
import { MIRROR_VIOLATIONS, mirrorReport } from '../../../../src/drill/mirror/mirror-drill.ts'
import { DRILLS } from '../../../../src/drill/scripts.ts'

const NONE = { lost: 0, different: 0, skipped: 0, repeated: 0 }

describe('the checks of the mirror drill', () => {
  const good = {
    source: ['a', 'b', 'c', 'd'],
    copy: ['a', 'b', 'c'],
    confirmedEnd: 2,
    confirmedCommit: 1,
    consumed: 2,
    resumed: 1
  }
  for (const [what, change, found] of [
    ['allow records in transit', {}, {}],
    ['find a lost record', { copy: ['a'] }, { lost: 1 }],
    ['find shifted records', { copy: ['a', 'c', 'd'] }, { different: 2 }],
    ['find a skipped record', { resumed: 3 }, { skipped: 1 }],
    ['find an offset beyond the copy', { consumed: 4, resumed: 4 }, { skipped: 1 }],
    ['find a lost commit', { resumed: 0 }, { repeated: 1 }]
  ] as const) {
    it(what, () => {
      expect(checkFailover([{ ...good, ...change }])).to.deep.equal({ ...NONE, ...found })
    })
  }

  it('fail the drill for each violation and for a slow failover', () => {
    const script = DRILLS.find(({ name }) => name === 'mirror')!
    const trial = { ...NONE, copied: 9, notCopied: 1, wrongWrites: 0, wrongTransactions: 0, unavailableMs: 1 }
    const verdict = (change: object) => mirrorReport({ script, seed: 1 }, [{ ...trial, ...change }]).verdict
    expect([verdict({}), verdict({ unavailableMs: script.limitMs + 1 })]).to.deep.equal(['green', 'red'])
    for (const [key] of MIRROR_VIOLATIONS) expect(verdict({ [key]: 1 }), key).to.equal('red')
  })
})
