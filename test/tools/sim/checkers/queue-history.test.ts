// Tests the checker of share groups with valid and invalid histories.

import { expect } from 'chai'

import { CommittedLog } from './committed-log.ts'
import { JobHistories, type RecordLock } from './job-histories.ts'
import { QueueHistory } from './queue-history.ts'
import type { ReaderGuarantees, ReadRecord } from './reader-checker.ts'

const PRODUCER = 7
const LOCK_MS = 100

describe('queue history', () => {
  let log: CommittedLog
  let history: QueueHistory
  let record: ReadRecord
  let nowMs: number
  let failures: string[]

  function start(isolation: ReaderGuarantees['isolation']): void {
    log = new CommittedLog({ topic: 't', topicId: 'id', partition: 0, mayBeCompacted: false })
    history = new QueueHistory(
      new JobHistories(
        [log],
        isolation,
        () => nowMs,
        (what) => failures.push(what)
      )
    )
  }

  function append(id: string, producerId?: number): ReadRecord {
    log.append({ id, key: id, value: id }, producerId)
    return { id, key: id, value: id, offset: log.endOffset - 1, topic: 't', partition: 0 }
  }

  function appendAborted(): ReadRecord {
    const aborted = append('aborted', PRODUCER)
    log.appendMarker(PRODUCER, 'ABORT')
    return aborted
  }

  function newLock(member: string, leaderEpoch = 0): RecordLock {
    return { member, leaderEpoch, acquiredMs: ++nowMs, expiresMs: nowMs + LOCK_MS }
  }

  function acquire(member: string, leaderEpoch = 0, { offset } = record): RecordLock {
    const lock = newLock(member, leaderEpoch)
    history.acquired(log, offset, lock)()
    return lock
  }

  /** Acquires, delivers and accepts a record. Returns the function that reports the result of the accept. */
  function accept(member: string, read = record) {
    const lock = acquire(member, 0, read)
    const report = history.delivered(member, read).accept()
    lock.expiresMs = 0
    return report
  }

  function expectFailure(pattern: RegExp): void {
    expect(failures[0]).to.match(pattern)
    failures = []
  }

  beforeEach(() => {
    nowMs = 0
    failures = []
    start('read_committed')
    record = append('a')
  })
  afterEach(() => {
    expect(failures).to.deep.equal([])
  })

  describe('Q1', () => {
    it('requires an accept or a dead letter for each record that is still in the log', () => {
      const dead = append('b')
      const last = append('c')
      appendAborted()
      expect(history.unfinished()).to.match(/^Q1: .* a at t-0@0, never acquired/)
      log.startOffset = 1
      expect(history.unfinished()).to.match(/b at t-0@1/)
      history.deadLetter(dead, 'id')
      expect(history.unfinished()).to.match(/c at t-0@2/)
      accept('m1', last)('confirmed')
      expect(history.unfinished()).to.equal(undefined)
    })

    it('counts an accept with an unknown outcome only until the record is acquired again', () => {
      accept('m1')
      expect(history.unfinished()).to.equal(undefined)
      acquire('m2')
      expect(history.unfinished()).to.match(/last acquired/)
    })

    it('does not count an accept that was refused', () => {
      accept('m1')('refused')
      expect(history.unfinished()).to.match(/a at t-0@0/)
    })

    it('requires a dead letter for a rejected record that is no longer in the log', () => {
      history.rejected(log, 0, acquire('m1'))
      log.startOffset = 1
      expect(history.unfinished()).to.match(/^Q1: a rejected record has no dead letter: a at t-0@0/)
      history.deadLetter(record, 'id')
      expect(history.unfinished()).to.equal(undefined)
    })

    it('requires a record again once its dead letter is redriven', () => {
      history.deadLetter(record, 'id')
      history.redriving()
      expect(history.unfinished()).to.match(/a at t-0@0/)
      accept('m1')('confirmed')
      expect(history.unfinished()).to.equal(undefined)
    })

    it('detects the delivery of an aborted, open or unknown record', () => {
      accept('m1', appendAborted())
      expectFailure(/^Q1: m1 received a record that is not committed/)
      accept('m1', append('open', PRODUCER))
      expectFailure(/^Q1: m1 received a record that is not committed/)
      accept('m1', { ...record, value: 'other' })
      expectFailure(/^Q1: m1 received a record that was never replicated/)
    })

    it('requires aborted records under read_uncommitted', () => {
      start('read_uncommitted')
      const aborted = appendAborted()
      expect(history.unfinished()).to.match(/aborted at t-0@0/)
      accept('m1', aborted)('confirmed')
      expect(history.unfinished()).to.equal(undefined)
    })

    it('detects a dead letter with another key, value or header, or without an original', () => {
      for (const change of [{ key: '' }, { value: null }, { id: '' }]) {
        history.deadLetter({ ...record, ...change }, 'id')
        expectFailure(/^Q1: a dead letter differs/)
      }
      history.deadLetter(appendAborted(), 'id')
      expectFailure(/^Q1: a dead letter has no original/)
    })

    it('allows a dead letter without content only if the original may have been removed', () => {
      const empty = { ...record, id: '', key: '', value: null }
      history.deadLetter(empty, 'id')
      expectFailure(/^Q1: a dead letter differs/)
      log.startOffset = 1
      history.deadLetter(empty, 'id')
    })
  })

  describe('Q2', () => {
    it('detects a second lock', () => {
      acquire('m1')
      acquire('m2')
      expectFailure(/^Q2: .* m2 acquired t-0@0 .* while m1 held it/)
    })

    it('allows a new lock after a settlement, an expiry or a leader change', () => {
      acquire('m1').expiresMs = 0
      acquire('m2')
      nowMs += LOCK_MS
      acquire('m3')
      acquire('m4', 1)
    })

    it("detects a new leader's lock beside a stored one", () => {
      history.acquired(log, 0, { ...newLock('m1'), isStored: true })()
      acquire('m2', 1)
      expectFailure(/^Q2: a record is held by two members/)
    })

    it('detects a lock of a former leader only once it is confirmed', () => {
      acquire('m1', 1)
      const confirm = history.acquired(log, 0, newLock('m2', 0))
      expect(failures).to.deep.equal([])
      confirm()
      expectFailure(/^Q2: a record is held by two members/)
    })

    it('detects a delivery that has no confirmed lock of its own', () => {
      acquire('m1')
      history.delivered('m1', record)
      history.acquired(log, 0, newLock('m2', 1))
      history.delivered('m2', record)
      expectFailure(/^Q2: m2 received a record without a confirmed lock/)
    })
  })

  describe('Q3', () => {
    it('detects an acquisition after a confirmed accept', () => {
      accept('m1')('confirmed')
      acquire('m2', 1)
      expectFailure(/^Q3: an accepted record is acquired again: m2/)
    })

    it('detects an acquisition after a confirmed cancellation', () => {
      history.canceling(log, 0)()
      acquire('m1')
      expectFailure(/^Q3/)
    })

    it('allows the late delivery of an earlier acquisition', () => {
      acquire('m1')
      nowMs += LOCK_MS
      accept('m2')('confirmed')
      history.delivered('m1', record)
    })

    it('allows one more round after a redrive', () => {
      accept('m1')('confirmed')
      history.requeued(log, 0)
      accept('m2')('confirmed')
      expect(failures).to.deep.equal([])
      acquire('m3')
      expectFailure(/^Q3/)
    })
  })
})
