// Tests the checkers of handover seeds with valid and invalid histories.

import { expect } from 'chai'

import { AppliedOrder } from './applied-order.ts'
import { HeldRecords } from './held-records.ts'

describe('AppliedOrder', () => {
  for (const [title, applied, excused, expected] of [
    ['accepts a repeat of the newest version', [0, 1, 1, 2], [], ''],
    ['detects an older version after a newer one', [0, 1, 2, 1], [], 'H1'],
    ['accepts the records that a timeout explains', [0, 1, 2, 1, 2], [1], ''],
    ['detects the other records of their key', [0, 1, 2, 0, 1], [1], 'H1'],
    ['detects a skipped version, even if it is excused', [0, 2], [1, 2], 'H2']
  ] as const) {
    it(title, () => {
      const rules: string[] = []
      const order = new AppliedOrder((what) => rules.push(what.slice(0, 2)))
      for (const version of excused) order.excuse({ key: 'a', version })
      for (const version of applied) order.apply('m', { key: 'a', version })
      order.apply('m', { key: 'b', version: 0 })
      expect(rules.join()).to.equal(expected)
    })
  }

  it('counts the records that were never applied', () => {
    const order = new AppliedOrder((what) => expect.fail(what))
    expect(['a', 'a', 'b'].map((key) => order.write(key))).to.deep.equal([0, 1, 0])
    for (const member of ['m', 'n']) order.apply(member, { key: 'a', version: 0 })
    expect(order.backlog).to.equal(2)
  })
})

describe('HeldRecords', () => {
  it('allows one record more than were recently processed', () => {
    const held = new HeldRecords()
    expect(held.received(1, 0)).to.equal(undefined)
    held.acknowledged(1, 100)
    expect(held.received(2, 100)).to.equal(undefined)
    expect(held.received(1, 100)).to.match(/^H4.*3 records, after 1/)
    held.discarded()
    expect(held.received(2, 100)).to.equal(undefined)
  })

  it('forgets the pace before a slow handler', () => {
    const held = new HeldRecords()
    held.received(1, 0)
    held.acknowledged(1, 1)
    expect(held.received(2, 60_000)).to.match(/^H4/)
  })
})
