// Tests the ledgers of failback seeds with histories that keep and that violate F1 to F5.

import { expect } from 'chai'

import { JobFates, READY, type ListedJob } from './failover-jobs.ts'
import { GroupLedger, RecordLedger, SchemaLedger, type LedgerContext, type ServedRecord } from './failover-records.ts'

const UNFORCED = Infinity

function recordAt(offset: number, id = `r${offset}`): ServedRecord {
  return { topic: 't', partition: 0, offset, id, value: `value of ${id}` }
}

describe('failover ledgers', () => {
  let failures: string[]
  let clock: number
  /** Every reading is later than the previous one. */
  const now = () => ++clock
  const context: LedgerContext = { nowMs: now, fail: (what) => void failures.push(what) }
  const expectFailure = (pattern: RegExp) => expect(failures.join('\n')).to.match(pattern)
  const expectNone = () => expect(failures).to.deep.equal([])
  const r0 = recordAt(0)
  const r1 = recordAt(1)
  const r2 = recordAt(2)

  beforeEach(() => {
    failures = []
    clock = 0
  })

  describe('records', () => {
    let ledger: RecordLedger
    let caughtUpMs: number
    const write = (record: ServedRecord) => {
      ledger.sending(record.id, record.value)
      ledger.acknowledged(record.id, record)
    }

    beforeEach(() => {
      ledger = new RecordLedger(context)
      write(r0)
      caughtUpMs = now()
      write(r1)
      write(r2)
    })

    it('accepts a complete copy, with or without a record that was not acknowledged', () => {
      for (const { id, value } of [recordAt(3), recordAt(4)]) ledger.sending(id, value)
      ledger.audit([r0, r1, r2, recordAt(3)], UNFORCED)
      expectNone()
    })

    it('lets a forced promotion lose the tail, whose offsets are then reused', () => {
      ledger.audit([r0], caughtUpMs)
      write(recordAt(1, 'new'))
      ledger.audit([r0, recordAt(1, 'new')], UNFORCED)
      expectNone()
    })

    for (const [what, served, isForced, pattern] of [
      ['a missing tail', [r0, r1], false, /F1: r2 is missing/],
      ['a moved record', [r0, r1, recordAt(3, 'r2')], false, /F1: r2 is at t-0@3, but was at t-0@2/],
      ['a repeated record', [r0, r1, r2, recordAt(3, 'r2')], false, /F1: r2 is at t-0@3/],
      ['a changed value', [r0, r1, { ...r2, value: '' }], false, /F1: r2 .* another value/],
      ['a hole after a forced promotion', [r0, r2], true, /F1: r1 is missing/],
      ['a forced loss of what had been copied', [], true, /F1: r0 is missing/]
    ] as const) {
      it(`reports ${what}`, () => {
        ledger.audit(served, isForced ? caughtUpMs : UNFORCED)
        expectFailure(pattern)
      })
    }

    it('reports a lost record that returns', () => {
      ledger.audit([r0, r1], caughtUpMs)
      ledger.read(r2)
      expectFailure(/F1: r2 .* an earlier primary did not have it/)
    })

    it('reports a record of an aborted transaction', () => {
      ledger.sending('r3', recordAt(3).value, { state: 'uncommitted' })
      ledger.read(recordAt(3))
      expectFailure(/F1: r3 .* never committed/)
    })
  })

  describe('group', () => {
    let ledger: GroupLedger
    let caughtUpMs: number
    const resume = (offset: number, options: { isAccepted?: boolean; keptUntilMs?: number } = {}) =>
      ledger.audit([{ ...recordAt(offset), endOffset: 4 }], [r0, r1, r2, recordAt(3)], {
        isAccepted: false,
        keptUntilMs: UNFORCED,
        ...options
      })

    beforeEach(() => {
      ledger = new GroupLedger(context)
      for (const record of [r0, r1, r2]) ledger.received(record)
      ledger.committing([r0])()
      caughtUpMs = now()
      ledger.committing([r1])()
      ledger.committing([r2])
    })

    for (const offset of [2, 3]) {
      it(`accepts ${offset === 2 ? 'the last confirmed commit' : 'a commit without a response'}`, () => {
        resume(offset)
        expectNone()
      })
    }

    for (const [offset, pattern] of [
      [-1, /F2: .* but has committed 2/],
      [1, /F2: .* but has committed 2/],
      [4, /F2: .* skips offset 3/],
      [5, /F2: .* the log ends at 4/]
    ] as const) {
      it(`reports offset ${offset}`, () => {
        resume(offset)
        expectFailure(pattern)
      })
    }

    it('lets a forced promotion lose only the latest commits', () => {
      resume(1, { keptUntilMs: caughtUpMs })
      ledger.received(r1)
      expectNone()
      resume(0, { keptUntilMs: caughtUpMs })
      expectFailure(/F2: .* but has committed 1/)
    })

    it('continues from an accepted difference', () => {
      resume(1, { isAccepted: true })
      expect(ledger.findUnread([r0, r1])).to.match(/has not received t-0@1/)
      ledger.received(r1)
      expect(ledger.findUnread([r0, r1])).to.equal(undefined)
      expectNone()
      ledger.received(r0)
      expectFailure(/F2: the group receives t-0@0 again/)
    })
  })

  describe('schemas', () => {
    let ledger: SchemaLedger
    let caughtUpMs: number

    beforeEach(() => {
      ledger = new SchemaLedger(context)
      ledger.registered(1, 'one')
      caughtUpMs = now()
      ledger.registered(2, 'two')
    })

    it('reports a missing schema', () => {
      ledger.audit(new Map([[1, 'one']]), UNFORCED)
      expectFailure(/F3: schema 2 is missing/)
    })

    it('reports an id that resolves to another schema, also after a forced promotion', () => {
      ledger.audit(new Map(['one', 'other'].map((schema, index) => [index + 1, schema])), caughtUpMs)
      expectFailure(/F3: id 2 names other, but also two/)
    })

    it('lets a forced promotion lose the latest schema, but not reuse its id', () => {
      ledger.audit(new Map([[1, 'one']]), caughtUpMs)
      ledger.audit(new Map([[1, 'one']]), UNFORCED)
      expectNone()
      ledger.registered(2, 'new')
      expectFailure(/F3: id 2 names new, but also two/)
    })
  })

  describe('jobs', () => {
    const LISTED = { unfinished: { isDead: false, value: r0.value }, dead: { isDead: true, value: r0.value } }
    let jobs: JobFates
    const promote = (listed: ListedJob | undefined, keptUntilMs = UNFORCED) =>
      jobs.audit([r0], new Map(listed && [['t-0@0', listed]]), keptUntilMs)
    const finish = () => jobs.changing('r0', { is: 'finished' })
    const reject = () => jobs.changing('r0', { is: 'dead' })

    beforeEach(() => {
      jobs = new JobFates(context)
      jobs.added('r0', 0)
    })

    const HISTORIES: readonly (readonly [string, readonly (() => unknown)[], readonly string[]])[] = [
      ['a new job', [], ['unfinished']],
      ['an accepted job', [() => finish()()], ['finished']],
      ['an accept without a response', [finish], ['unfinished', 'finished']],
      ['a canceled job that a late handler rejects', [() => finish()(), () => reject()()], ['finished']],
      ['a rejected job', [() => reject()()], ['dead']],
      ['a job that is rejected after a redrive', [() => jobs.redriving()(), () => reject()()], ['dead']],
      ['a retried dead job', [() => reject()(), () => jobs.retrying('r0')()], ['unfinished']],
      ['a dead job during a redrive', [() => reject()(), () => jobs.redriving()()], ['unfinished', 'dead']],
      ['a redriven and accepted job', [() => reject()(), () => jobs.redriving()(), () => finish()()], ['finished']],
      ['a canceled dead job', [() => reject()(), () => finish()(), () => jobs.redriving()()], ['finished']]
    ]
    for (const [what, steps, allowed] of HISTORIES) {
      for (const is of ['unfinished', 'dead', 'finished'] as const) {
        it(`${allowed.includes(is) ? 'accepts' : 'reports'} ${what} as ${is}`, () => {
          for (const step of steps) step()
          promote(is === 'finished' ? undefined : LISTED[is])
          if (allowed.includes(is)) expectNone()
          else expectFailure(new RegExp(`F4: job r0 at t-0@0 is ${is} after the promotion`))
        })
      }
    }

    it('lets a forced promotion repeat only a job that was accepted lately', () => {
      const caughtUpMs = now()
      finish()()
      promote(LISTED.unfinished, caughtUpMs)
      jobs.started('r0', 0)
      expectNone()
      finish()()
      promote(LISTED.unfinished, now())
      expectFailure(/F4: .* is unfinished after the promotion, but was finished/)
    })

    it('reports a finished job that runs two promotions later', () => {
      finish()()
      promote(undefined)
      promote(undefined)
      jobs.started('r0', 0)
      expectFailure(/F4: job r0 runs although it was finished/)
    })

    it('reports a dead job that runs without a redrive', () => {
      reject()()
      promote(LISTED.dead)
      jobs.started('r0', 0)
      expectFailure(/F4: job r0 runs although it was dead/)
    })

    it('reports a dead job without its payload', () => {
      reject()()
      promote({ isDead: true, value: undefined })
      expectFailure(/F5: dead job r0/)
    })

    it('reports a deferred job that runs early, unless it was retried', () => {
      jobs.changing('r0', { is: 'unfinished', dueAt: 5_000 })()
      promote(LISTED.unfinished)
      jobs.started('r0', 5_000)
      expectNone()
      jobs.started('r0', 4_000)
      expect(failures.splice(0)).to.deep.equal(['F4: job r0 runs 1000 ms early'])
      jobs.retrying('r0')
      jobs.started('r0', 4_000)
      expectNone()
    })

    it('waits for an unfinished job to run', () => {
      promote(LISTED.unfinished)
      jobs.changing('r0', READY)()
      expect(jobs.findUnfinished()).to.equal('F4: job r0 has not run')
      finish()()
      expect(jobs.findUnfinished()).to.equal(undefined)
    })
  })
})
