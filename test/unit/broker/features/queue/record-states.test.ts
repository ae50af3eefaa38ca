// Tests the state machine of a share partition's records, with examples and against a model that tracks each offset.

import { expect } from 'chai'

import {
  decodeDeliveryState,
  encodeDeliveryState,
  stateStartingAt
} from '../../../../../broker/group/share/delivery-state.ts'
import { RecordStates } from '../../../../../broker/features/queue/record-states.ts'
import type { Acknowledgement, AcknowledgeType } from '../../../../../broker/features/queue/share-types.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'

const LIMIT = 3
const LOCK_MS = 1_000

describe('RecordStates', () => {
  let states: RecordStates<string>
  let unfinishedMax: number
  let nowMs: number
  let logStartOffset: number

  beforeEach(() => {
    states = new RecordStates(stateStartingAt(0), 0)
    unfinishedMax = 10
    nowMs = 1
    logStartOffset = 0
  })

  /** Acquires up to `count` records, and returns each offset with its delivery count. */
  function acquire(holder: string, count: number, expiresAtMs = nowMs + LOCK_MS): [number, number][] {
    const find = states.finder({ holder, unfinishedMax, deliveryCountLimit: LIMIT, isolatesReleased: false })
    const lock = { holder, expiresAtMs }
    const acquired: [number, number][] = []
    for (let next = find(0); next !== undefined && acquired.length < count; next = find(acquired.at(-1)![0] + 1)) {
      const last = Math.min(next.last, next.first + count - acquired.length - 1)
      const deliveryCount = states.acquire({ first: next.first, last }, lock)
      for (let offset = next.first; offset <= last; offset++) acquired.push([offset, deliveryCount])
      if (next.isIsolated) break
    }
    states.commit()
    return acquired
  }

  const offsets = (holder: string, count: number) => acquire(holder, count).map(([offset]) => offset)

  function ack(
    holder: string,
    type: AcknowledgeType,
    first: number,
    last = first,
    more: Partial<Acknowledgement> = {}
  ) {
    const acks = [{ first, last, type, ...more }]
    const error = states.checkHeld(holder, acks, logStartOffset)
    const rules = { deliveryCountLimit: LIMIT, backoffMs: () => 0 }
    if (error === undefined) states.acknowledge(acks, { holder, expiresAtMs: nowMs + LOCK_MS }, rules, nowMs)
    return error?.code
  }

  const crash = (holder: string) => states.abandon((lock) => lock.holder === holder, LIMIT)

  function reload(): void {
    const stored = decodeDeliveryState(encodeDeliveryState(states.toStored(0, 0)))
    if (!stored.ok) throw new Error(stored.fault.message)
    states = new RecordStates(stored.value, 0)
  }

  it('limits unfinished records, however far apart they are', () => {
    expect(offsets('slow', 1)).to.deep.equal([0])
    for (let first = 1; first < 10_000; first += 9) {
      expect(offsets('fast', 100)).to.have.length(9)
      expect(offsets('fast', 100)).to.deep.equal([])
      ack('fast', 'accept', first, first + 8)
    }
    expect(states.startOffset).to.equal(0)
    expect(states.toStored(0, 0).unfinished).to.have.length(1)
  })

  it('rejects acknowledgements of records that the member does not hold', () => {
    acquire('a', 3)
    acquire('b', 3)
    expect(ack('a', 'accept', 2, 3)).to.equal(ErrorCode.INVALID_RECORD_STATE)
    expect(ack('b', 'accept', 5, 6)).to.equal(ErrorCode.INVALID_REQUEST)
    expect(ack('b', 'accept', 4)).to.equal(undefined)
    expect(ack('b', 'accept', 3, 5)).to.equal(ErrorCode.INVALID_RECORD_STATE)
    crash('a')
    expect(ack('a', 'accept', 0)).to.equal(ErrorCode.INVALID_RECORD_STATE)
  })

  it('holds a released record back until its delay has passed, also after a reload', () => {
    acquire('a', 2)
    ack('a', 'release', 0, 0, { delayMs: 500 })
    reload()
    expect(states.nextDeadlineMs).to.equal(501)
    expect(acquire('b', 2)).to.deep.equal([
      [1, 1],
      [2, 1]
    ])
    states.endBackoffs(501)
    expect(acquire('b', 1)).to.deep.equal([[0, 2]])
  })

  it('does not count an attempt whose records were returned or never sent', () => {
    acquire('a', 1)
    ack('a', 'return', 0)
    acquire('a', 1, Infinity)
    crash('a')
    expect(acquire('a', 1)).to.deep.equal([[0, 1]])
  })

  it('counts a record that was returned with a delay toward the limit on unfinished records', () => {
    for (let offset = 0; offset < unfinishedMax; offset++) {
      expect(offsets('a', 1)).to.deep.equal([offset])
      ack('a', 'return', offset, offset, { delayMs: 100 + offset })
    }
    expect(offsets('a', 1)).to.deep.equal([])
    reload()
    expect(offsets('a', 1)).to.deep.equal([])
    states.endBackoffs(nowMs + 101)
    expect(offsets('a', 5)).to.deep.equal([0, 1])
  })

  it('gives up only on the record that crashes its consumers', () => {
    const accepted = new Set<number>()
    while (!states.hasDead) {
      const held = [...offsets('a', 5), ...(states.endOffset < 5 ? offsets('a', 5) : [])]
      if (held.includes(2)) crash('a')
      else for (const offset of held) if (ack('a', 'accept', offset) === undefined) accepted.add(offset)
    }
    expect([...accepted]).to.deep.equal([0, 1])
    expect(states.dead).to.have.length(1)
    expect(states.dead[0]).to.include({ first: 2, last: 2, deliveryCount: LIMIT })
    expect(offsets('a', 5)).to.deep.equal([3])
    expect(offsets('a', 1), 'one last attempt at a time').to.deep.equal([5])
  })

  it('keeps acquired and dead records when the log start offset passes them', () => {
    acquire('a', 4)
    ack('a', 'reject', 1, 1, { reason: 'bad' })
    ack('a', 'release', 2)
    expect(states.deleteBefore(8)).to.equal(5)
    expect(ack('a', 'accept', 0)).to.equal(undefined)
    expect(ack('a', 'accept', 3)).to.equal(undefined)
    reload()
    expect(states.dead).to.deep.equal([{ first: 1, last: 1, deliveryCount: 1, reason: 'bad', worker: '' }])
    states.finishDead(states.dead)
    expect(states.startOffset).to.equal(8)
  })

  it('ignores acknowledgements of deleted records that the member does not hold, and applies the others', () => {
    acquire('a', 3)
    acquire('b', 2)
    acquire('a', 1)
    ack('a', 'reject', 1, 1, { reason: 'bad' })
    ack('a', 'release', 2)
    logStartOffset = 4
    states.deleteBefore(logStartOffset)
    expect(ack('b', 'accept', 0, 5), 'offset 5 is still in the log').to.equal(ErrorCode.INVALID_RECORD_STATE)
    expect(ack('a', 'accept', 4), 'the first record of the log').to.equal(ErrorCode.INVALID_RECORD_STATE)
    expect(ack('a', 'accept', 3), 'the last deleted record').to.equal(undefined)
    expect(ack('b', 'renew', 0, 4)).to.equal(undefined)
    expect(ack('b', 'accept', 0, 4)).to.equal(undefined)
    expect(states.dead).to.deep.equal([{ first: 1, last: 1, deliveryCount: 1, reason: 'bad', worker: '' }])
    expect(crash('b')).to.deep.equal([])
    expect(crash('a').map(({ first }) => first)).to.deep.equal([0, 5])
  })

  it('requeues only finished records, and stops at one whose dead letter is pending', () => {
    acquire('a', 8)
    ack('a', 'accept', 0, 2)
    ack('a', 'accept', 4, 5)
    ack('a', 'reject', 6)
    ack('a', 'accept', 7)
    const ranges = [0, 2, 3, 4, 6, 7].map((offset) => ({ first: offset, last: offset }))
    expect(states.requeue(ranges, 1)).to.equal(4)
    expect(offsets('b', 3)).to.deep.equal([2, 4, 8])
  })

  it('delivers the offsets again that an unclean election has removed', () => {
    acquire('a', 8)
    ack('a', 'accept', 1, 6)
    reload()
    states.truncateTo(4)
    expect(offsets('b', 3)).to.deep.equal([0, 4, 5])
  })

  it('agrees with a model that tracks each offset @slow', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = seededRandom(seed)
      const model: { failures: number; holder?: string | undefined; isDone?: boolean }[] = []
      const failed = (record: (typeof model)[number]) => (record.isDone = ++record.failures >= LIMIT)
      states = new RecordStates(stateStartingAt(0), 0)
      for (let step = 0; step < 300; step++) {
        const holder = `h${random.below(3)}`
        const choice = random.below(20)
        if (choice < 7) {
          for (const [offset, deliveryCount] of acquire(holder, 1 + random.below(6))) {
            const record = (model[offset] ??= { failures: 0 })
            expect([record.holder, record.isDone ?? false, record.failures + 1]).to.eql([
              undefined,
              false,
              deliveryCount
            ])
            record.holder = holder
          }
        } else if (choice < 18) {
          const type = (['accept', 'accept', 'release', 'return', 'renew'] as const)[random.below(5)]!
          const first = states.startOffset + random.below(12)
          const records = [model[first], model[first + 1]].slice(0, 1 + random.below(2))
          const isHeld = records.every((record) => record?.holder === holder)
          expect(ack(holder, type, first, first + records.length - 1) === undefined).to.equal(isHeld)
          for (const record of isHeld && type !== 'renew' ? records : []) {
            record!.holder = undefined
            if (type === 'accept') record!.isDone = true
            if (type === 'release') failed(record!)
          }
        } else {
          if (choice === 18) crash(holder)
          else reload()
          for (const record of model.filter((one) => choice === 19 || one.holder === holder)) {
            if (choice === 18) failed(record)
            record.holder = undefined
          }
        }
        states.finishDead(states.dead)
        const unfinished = states.toStored(0, 0).unfinished.flatMap(({ first, last }) => {
          return Array.from({ length: last - first + 1 }, (_, index) => first + index)
        })
        expect(unfinished, `seed ${seed}`).to.eql(model.flatMap(({ isDone }, offset) => (isDone ? [] : [offset])))
        expect(unfinished.length).to.be.at.most(unfinishedMax)
      }
    }
  })
})
