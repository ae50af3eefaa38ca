// Tests the checkers of Publish and Subscribe with valid and invalid histories.

import { expect } from 'chai'

import { CommittedLog } from './committed-log.ts'
import { PublishHistory } from './publish-history.ts'
import { StreamAssignment } from './stream-assignment.ts'
import { findGap, GroupCommits, type Delivery } from './subscription-history.ts'

/** Kafka's murmur2 of this key is even. */
const record = (id: string) => ({ id, key: 'foobar', value: id })

/** Returns one log for each string, with one record for each character. */
function logsOf(...partitions: readonly string[]): readonly CommittedLog[] {
  return partitions.map((ids, partition) => {
    const log = new CommittedLog({ topic: 't', topicId: 'id', partition, mayBeCompacted: false })
    for (const id of ids) log.append(record(id))
    return log
  })
}

describe('PublishHistory', () => {
  for (const [title, stored, partition, offsets, expected] of [
    ['accepts a stored call', ['ab', ''], 0, [0, 1], ''],
    ['detects the position of another record', ['ax', ''], 0, [0, 1], 'N1'],
    ['detects a missing position', ['ab', ''], 0, [0], 'N1'],
    ['detects a copy in another partition', ['ab', 'b'], 0, [0, 1], 'N2'],
    ['detects reordering', ['ba', ''], 0, [1, 0], 'N2'],
    ['detects the wrong partition', ['', 'ab'], 1, [0, 1], 'N3']
  ] as const) {
    it(title, () => {
      const rules: string[] = []
      const history = new PublishHistory(logsOf(...stored), false, (what) => rules.push(what.slice(0, 2)))
      const call = { records: [record('a'), record('b')] }
      history.sending(call, {})
      history.succeeded(
        call,
        offsets.map((offset) => ({ partition, offset }))
      )
      history.check()
      expect(rules.join()).to.equal(expected)
    })
  }
})

describe('subscription checkers', () => {
  const log = Object.assign(logsOf('abcd')[0]!, { startOffset: 2 })
  const delivery = (offset: number): Delivery => ({ log, records: [{ offset }], nextOffset: offset + 1, notice: null })
  const notice = (previousOffset: number, nextOffset: number): Delivery => ({
    log,
    records: [],
    nextOffset,
    notice: { reason: 'RECORDS_DELETED', message: '', previousOffset }
  })

  it('require a true notice for all deleted records after the position', () => {
    expect(findGap(delivery(2))).to.equal(undefined)
    expect(findGap(notice(0, 2), 0)).to.equal(undefined)
    expect(findGap(delivery(2), 1)).to.match(/no notice: b/)
    expect(findGap(notice(1, 2), 0)).to.match(/no notice: a/)
    expect(findGap(notice(0, 3), 0)).to.match(/notice is false/)
  })

  it('detect a gap after the committed offset, a commit without an ack, and a false confirmation', () => {
    const rules: string[] = []
    const commits = new GroupCommits(false, (what) => rules.push(what.slice(0, 2)))
    commits.acknowledged(delivery(0))
    commits.committing(log, 1)()
    commits.confirmed(delivery(0))
    commits.opening()(delivery(1))
    expect(rules).to.deep.equal([])
    commits.opening()(delivery(2))
    commits.committing(log, 2)
    commits.confirmed(delivery(1))
    expect(rules).to.deep.equal(['N5', 'N6', 'N7'])
  })

  it('detect discarded records that are not delivered again, or are committed', () => {
    const rules: string[] = []
    const commits = new GroupCommits(false, (what) => rules.push(what.slice(0, 2)))
    commits.committing(log, 2)()
    commits.opening()(delivery(2))
    commits.discarding()(delivery(2))
    expect(rules).to.deep.equal([])
    commits.discarding()(delivery(3))
    commits.committing(log, 3)
    expect(rules).to.deep.equal(['N5', 'N6'])
  })
})

describe('StreamAssignment', () => {
  /** `+0` assigns partition 0, `-0` revokes it, `!0` loses it, `r0` has its records, and `ack` answers everything. */
  function problemsOf(history: string): string {
    const checker = new StreamAssignment()
    const problems = history.split(' ').map((step, at) => {
      if (step === 'ack') {
        checker.answered(at)
        return undefined
      }
      const own = { topic: 't', partition: Number(step[1]) }
      const list = (sign: string) => (step[0] === sign ? [own] : [])
      const assignment = { memberId: 'm', assigned: list('+'), revoked: list('-'), lost: list('!') }
      return checker.check({ number: at + 1, ...own, ...(step[0] !== 'r' && { assignment }) })
    })
    return problems.filter(Boolean).join()
  }

  for (const [history, expected] of [
    ['+0 +1 r0 -0 ack r1 !1', /^$/],
    ['+0 r1', /not assigned/],
    ['+0 -0 ack r0', /not assigned/],
    ['+0 +1 -0 r1', /before its ack/],
    ['+0 +0', /again/],
    ['+0 -1', /revokes t-1/],
    ['+0 +1 !0', /t-1 as lost/],
    ['+0 !0 r0', /follows the loss/],
    ['?0', /exactly one list/]
  ] as const) {
    it(`judges ${history}`, () => expect(problemsOf(history)).to.match(expected))
  }
})
