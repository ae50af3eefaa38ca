// Tests that the checks of the `restore` drill can fail.

import { expect } from 'chai'

import { costOf, damagedBytes, DAMAGES, judgeCost, recordsIn } from '../../../../src/drill/restore/damage-checks.ts'
import { checkTransactions, countChangedKeys, countDifferences } from '../../../../src/drill/restore/restore-checks.ts'
import { RESTORE_VIOLATIONS, restoreReport } from '../../../../src/drill/restore/restore-report.ts'
import { DRILLS } from '../../../../src/drill/scripts.ts'

const NONE = { lost: 0, split: 0, aborted: 0, misplaced: 0, wrongKeys: 0 }
/** Transaction a completed before the restore point, and the commit of e was not acknowledged. */
const WRITTEN = (['committed', 'aborted', 'committed', 'committed', 'unknown'] as const).map((outcome, at) => ({
  id: 'abcde'[at]!,
  producer: 'p',
  outcome,
  offsets: new Map(outcome === 'unknown' ? [] : ['t:0', 't:1'].map((partition) => [partition, at])),
  completedMs: at
}))

describe('the checks of the restore drill', () => {
  // Each letter is the record at that offset.
  for (const [what, texts, latest, found] of [
    ['allow the loss of what came after the point', ['a', 'a'], 'a', {}],
    ['allow an unacknowledged commit', ['a.cde', 'a.cde'], 'e', {}],
    ['find a loss before the point', ['', ''], '', { lost: 1 }],
    ['find a gap after the point', ['a..d', 'a..d'], 'd', { lost: 1 }],
    ['find a split transaction', ['a.c', 'a'], 'c', { split: 1 }],
    ['find an aborted record', ['abc', 'a.c'], 'c', { aborted: 1 }],
    ['find a shifted record', ['ac', 'a.c'], 'c', { misplaced: 1 }],
    ['find a duplicate', ['a.cdee', 'a.cde'], 'e', { misplaced: 1 }],
    ['find an unknown record', ['ax', 'a'], 'a', { misplaced: 1 }],
    ['find an outdated key', ['a.c', 'a.c'], 'a', { wrongKeys: 1 }],
    ['find a missing key', ['a', 'a'], '', { wrongKeys: 1 }]
  ] as const) {
    it(what, () => {
      const recordsOf = (text: string) =>
        text.split('').flatMap((value, offset) => (value === '.' ? [] : { offset, value }))
      const logs = new Map(texts.map((text, at) => [`t:${at}`, recordsOf(text)]))
      const state = { written: WRITTEN, pointMs: 1, logs, latest: new Map(latest === '' ? [] : [['p', latest]]) }
      expect(checkTransactions(state)).to.include({ ...NONE, ...found })
    })
  }

  it('find a changed, missing or added record or object', () => {
    const others = [['a', 'b'], ['a', 'c'], ['a'], ['a', 'b', 'b']]
    const keyed = (values: string[]) => new Map(Object.entries(values))
    expect(others.map((other) => countDifferences(['a', 'b'], other))).to.deep.equal([0, 1, 1, 1])
    expect(others.map((other) => countChangedKeys(keyed(['a', 'b']), keyed(other)))).to.deep.equal([0, 1, 1, 1])
  })

  it('fail the drill for each violation, an empty trial and a slow restore', () => {
    const script = DRILLS.find(({ name }) => name === 'restore')!
    const others = { lostRecords: 0, groupsAhead: 0, wrongCopies: 0, wrongWrites: 0, changedObjects: 0 }
    const trial = { ...NONE, ...others, restored: 9, afterPoint: 1, coldOffsets: 5, unavailableMs: 1 }
    const verdict = (change: object) => restoreReport(script, 1, [{ ...trial, ...change }]).verdict
    expect(verdict({})).to.equal('green')
    const violations = RESTORE_VIOLATIONS.map(([key]) => ({ [key]: 1 }))
    for (const change of [...violations, { restored: 0 }, { coldOffsets: 0 }, { unavailableMs: script.limitMs + 1 }])
      expect(verdict(change), JSON.stringify(change)).to.equal('red')
  })
})

describe('the checks of the damage matrix', () => {
  const range = (fromOffset: number, toOffset: number) => ({ topic: 't', partition: 0, fromOffset, toOffset })

  it('charge a damage with only the pieces that it changes', () => {
    const pieces = [0, 1, 2].map((at) => ({ key: 'a', span: { position: at, bytes: 1 }, records: range(at, at + 1) }))
    const all = [...pieces, { key: 'b', records: range(3, 4) }]
    const costs = DAMAGES.map((damage) => costOf(all, { damage, key: 'a', position: 1 }).map((one) => one.fromOffset))
    expect(costs).to.deep.equal([[0, 1, 2], [1], [1, 2]])
    const contents = DAMAGES.map((damage) => damagedBytes(Uint8Array.of(4, 4, 4), damage, 1)?.join())
    expect(contents).to.deep.equal([undefined, '4,5,4', '4'])
  })

  it('fail a report that has too few, too many or other records', () => {
    const reports = [[range(2, 3), range(3, 4)], [], [range(2, 5)], [range(3, 5)]]
    const outcomes = reports.map((one) => judgeCost(recordsIn([range(2, 4)]), { 'it has': recordsIn(one) }).outcome)
    expect(outcomes).to.deep.equal(['reported', 'failed', 'failed', 'failed'])
  })
})
