// Tests the reader and writer checkers of swarm simulations with valid and invalid histories.

import { expect } from 'chai'

import { CommittedLog } from './committed-log.ts'
import { ReaderChecker, revivedKey, type ReaderGuarantees, type ReadRecord } from './reader-checker.ts'
import { WriteHistory, type TransactionAttempt } from './write-history.ts'

const PRODUCER = 7

describe('swarm checkers', () => {
  let logs: CommittedLog[]
  let failures: string[]
  const fail = (what: string) => {
    failures.push(what)
  }

  function newLog(topic = 't', mayBeCompacted = false): CommittedLog {
    logs.push(new CommittedLog({ topic, topicId: `id${logs.length}`, partition: 0, mayBeCompacted }))
    return logs.at(-1)!
  }

  function append(
    log: CommittedLog,
    id: string,
    options: {
      readonly key?: string
      readonly value?: null
      readonly producerId?: number
    } = {}
  ): ReadRecord {
    const { key = id, producerId, value = id } = options
    log.append({ id, key, value }, producerId)
    return { id, key, value, offset: log.endOffset - 1, topic: log.identity.topic, partition: 0 }
  }

  function read(records: readonly ReadRecord[], rules: Partial<ReaderGuarantees> = {}): ReaderChecker {
    const reading = new ReaderChecker(
      'r',
      logs,
      { isolation: 'read_committed', delivery: 'exactly-once', ...rules },
      fail
    )
    for (const record of records) reading.see(record)
    return reading
  }

  function expectFailure(pattern: RegExp): void {
    expect(failures[0]).to.match(pattern)
    failures = []
  }

  beforeEach(() => {
    logs = []
    failures = []
  })
  afterEach(() => {
    expect(failures).to.deep.equal([])
  })

  describe('readers', () => {
    it('reports an offset reset or a truncation only if the current leader causes it', () => {
      const log = newLog()
      const reading = read([append(log, 'a')])
      log.leaderEpoch = 2
      reading.reset(log, 1, 1)
      reading.validated(log, 1, 0, 1)
      reading.validated(log, 1, 1, 2)
      expect(failures).to.deep.equal([])
      reading.reset(log, 1, 2)
      expectFailure(/^W8/)
      reading.validated(log, 1, 0, 2)
      expectFailure(/^W9/)
    })

    it('reports a repeat after a reset, unless a later leader still has the deleted records', () => {
      const log = newLog()
      const first = append(log, 'a')
      const rereadFrom = (leaderEpoch: number) => {
        const reading = read([first])
        reading.reset(log, 1, 1)
        reading.restart(log, 0, leaderEpoch)
        reading.see(first)
      }
      append(log, 'b')
      log.startOffset = 2
      rereadFrom(2)
      expect(failures).to.deep.equal([])
      rereadFrom(1)
      expectFailure(/^W5/)
    })

    it('reports a record that is not in the log, or differs from it', () => {
      const record = append(newLog(), 'a')
      read([{ ...record, offset: 1 }])
      expectFailure(/^W3: .* never replicated/)
      read([{ ...record, value: 'other' }])
      expectFailure(/^W3: .* never replicated/)
    })

    it('reports an open or aborted record, but only under read_committed', () => {
      const log = newLog()
      const record = append(log, 'a', { producerId: PRODUCER })
      read([record])
      expectFailure(/^W3: .* is open/)
      log.appendMarker(PRODUCER, 'ABORT')
      read([record])
      expectFailure(/^W3: .* is ABORT/)
      read([record], { isolation: 'read_uncommitted' })
    })

    it('reports a committed record that is skipped after an aborted one', () => {
      const log = newLog()
      append(log, 'aborted', { producerId: PRODUCER })
      log.appendMarker(PRODUCER, 'ABORT')
      append(log, 'committed', { producerId: PRODUCER })
      log.appendMarker(PRODUCER, 'COMMIT')
      read([]).reach(log, 2)
      read([]).reach(log, 4)
      expectFailure(/^W4: .* committed at t-0@2/)
    })

    it('accepts a skipped record only if it was compacted or is below the log start offset', () => {
      for (const log of [newLog('plain'), newLog('compacted', true)]) {
        append(log, 'old', { key: 'k' })
        const latest = append(log, 'new', { key: 'k' })
        read([latest])
        if (!log.identity.mayBeCompacted) expectFailure(/^W4/)
        log.startOffset = 1
        read([latest])
      }
    })

    it('does not let an aborted record replace the value of its key', () => {
      const log = newLog('t', true)
      append(log, 'old', { key: 'k' })
      append(log, 'aborted', { key: 'k', producerId: PRODUCER })
      log.appendMarker(PRODUCER, 'ABORT')
      expect(read([]).unread(['t'])).to.match(/has not received old/)
    })

    it('reports a position that is carried over to a re-created topic', () => {
      const deleted = newLog()
      const first = append(deleted, 'a')
      deleted.isDeleted = true
      const log = newLog()
      append(log, 'b')
      read([first, append(log, 'c')], { delivery: 'at-least-once' })
      expectFailure(/^W4: .* b at t-0@0/)
    })

    it('reports a repeated record unless delivery is at least once', () => {
      const record = append(newLog(), 'a')
      for (const delivery of ['exactly-once', 'at-most-once'] as const) {
        read([record, record], { delivery })
        expectFailure(/^W5/)
      }
      read([record, record], { delivery: 'at-least-once' })
    })

    it('reports a value whose tombstone is missing', () => {
      const log = newLog('t', true)
      const records = [append(log, 'a', { key: 'k' }), append(log, 'b', { key: 'k', value: null })]
      expect(revivedKey(log, records)).to.equal(undefined)
      expect(revivedKey(log, records.slice(0, 1))).to.match(/deleted at 1/)
    })
  })

  describe('writers', () => {
    let writes: WriteHistory
    beforeEach(() => {
      writes = new WriteHistory(logs, fail)
    })

    function transact(
      log: CommittedLog,
      attempt: TransactionAttempt,
      marker: 'COMMIT' | 'ABORT',
      source?: string
    ): void {
      append(log, writes.add('w', attempt, source), { producerId: PRODUCER })
      log.appendMarker(PRODUCER, marker)
    }

    it('reports an acknowledgment with the wrong offset, and a record that is written twice', () => {
      const log = newLog()
      const record = append(log, writes.add('w'))
      writes.acknowledged(record.id, record)
      writes.acknowledged(record.id, { ...record, offset: 1 })
      expectFailure(/^W1: an acknowledged/)
      append(log, record.id)
      writes.check()
      expectFailure(/^W1: .* twice/)
    })

    for (const [state, marker] of [
      ['uncommitted', 'COMMIT'],
      ['committed', 'ABORT']
    ] as const) {
      it(`reports a ${marker} marker for a transaction that its producer considers ${state}`, () => {
        transact(newLog(), { state }, marker)
        writes.check()
        expectFailure(/^W2: a record of a transaction/)
      })
    }

    it('accepts either outcome of a commit without a response, but not both', () => {
      const attempt: TransactionAttempt = { state: 'committing' }
      transact(newLog('a'), attempt, 'ABORT')
      writes.check()
      expect(failures).to.deep.equal([])
      transact(newLog('b'), attempt, 'COMMIT')
      writes.check()
      expectFailure(/^W2: .* partly/)
    })

    it('reports an input record without a committed copy, or with two', () => {
      const { id } = append(newLog('in'), writes.add('w'))
      const output = newLog('out')
      transact(output, { state: 'uncommitted' }, 'ABORT', id)
      expect(writes.uncopied('in')).to.match(/^W6/)
      transact(output, { state: 'committed' }, 'COMMIT', id)
      expect(writes.uncopied('in')).to.equal(undefined)
      writes.check()
      expect(failures).to.deep.equal([])
      transact(output, { state: 'committed' }, 'COMMIT', id)
      writes.check()
      expectFailure(/^W6: .* 2 committed copies/)
    })
  })
})
