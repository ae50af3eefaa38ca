// Tests how the producer state classifies batches as new, duplicate or invalid. Also tests the producer snapshot
// format.

import { expect } from 'chai'

import { isLaterGeneration, nextGeneration } from '../../../../broker/log/producer/producer-generations.ts'
import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { ErrorCode, errorName, ok } from '../../../../src/lib/base/error-code.ts'
import { writeInt32 } from '../../../../src/lib/base/int64.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { crc32c } from '../../../../src/lib/records/crc32c.ts'
import { batch } from './samples.ts'

const SEQUENCE_LAST = 2 ** 31 - 1

interface SentBatch {
  readonly id?: number
  readonly epoch?: number
  readonly sequence: number
  readonly records?: number
  readonly offset?: number
  readonly timestamp?: number
}

function sent({ id = 7, epoch = 0, sequence, records = 1, offset = 0, timestamp = 1000 }: SentBatch): Uint8Array {
  return batch(offset, { records, timestamp, producerId: id, producerEpoch: epoch, baseSequence: sequence })
}

/** Returns 'append', 'duplicate A-B', or the error name. */
function verdict(state: ProducerState, what: SentBatch, nowMs = 0): string {
  const check = state.check(sent(what), 0, nowMs)
  if (!check.ok) return errorName(check.fault.code)
  return check.value === undefined ? 'append' : `duplicate ${check.value.baseOffset}-${check.value.lastOffset}`
}

function stateAfter(...batches: readonly SentBatch[]): ProducerState {
  const state = new ProducerState()
  for (const each of batches) state.update(sent(each), 0)
  return state
}

/** Six batches of two records each, with sequence numbers 0 to 11 and offsets 100 to 111. */
const SIX = Array.from(
  { length: 6 },
  (_, index): SentBatch => ({ sequence: index * 2, records: 2, offset: 100 + index * 2, timestamp: 1000 + index })
)

describe('producer state, check', () => {
  it('accepts non-idempotent batches and control batches', () => {
    const state = stateAfter(...SIX)
    expect(state.check(batch(0), 0, 0)).to.deep.equal(ok(undefined))
    const marker = buildControlBatch({
      type: 'ABORT',
      producerId: 7,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      timestamp: 1
    })
    expect(state.check(marker, 0, 0)).to.deep.equal(ok(undefined))
  })

  it('accepts any first sequence number from an unknown producer, and then only the next one', () => {
    for (const sequence of [0, 1, 4711, SEQUENCE_LAST]) {
      const state = new ProducerState()
      expect(verdict(state, { sequence })).to.equal('append')
      state.update(sent({ sequence, offset: 10 }), 0)
      expect(verdict(state, { sequence })).to.equal('duplicate 10-10')
      expect(verdict(state, { sequence: (sequence + 1) % 2 ** 31 })).to.equal('append')
      expect(verdict(state, { sequence: (sequence + 2) % 2 ** 31 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    }
  })

  it('rejects batches that follow a rejected first batch until it is retried or times out', () => {
    const state = new ProducerState()
    for (const sequence of [2, 4, 0]) state.expectRetry(sent({ sequence, records: 2 }), 0, 1_000)
    expect(verdict(state, { sequence: 2 }, 1_000)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(state, { sequence: 2, id: 8 }, 1_000)).to.equal('append')
    expect(verdict(state, { sequence: 2, epoch: 1 }, 1_000)).to.equal('append')
    expect(verdict(state, { sequence: 2 }, 11_001)).to.equal('append')
    expect(verdict(state, { sequence: 0, records: 2 }, 1_000)).to.equal('append')
    state.update(sent({ sequence: 0, records: 2 }), 0)
    expect(verdict(state, { sequence: 2 }, 1_000)).to.equal('append')
    // `expectRetry` has no effect on a known producer, whose sequence is checked against its stored batches.
    state.expectRetry(sent({ sequence: 9 }), 0, 1_000)
    expect(verdict(state, { sequence: 2 }, 1_000)).to.equal('append')
  })

  it('keeps waiting for a retry when a batch of a fenced epoch is rejected', () => {
    const state = new ProducerState()
    state.expectRetry(sent({ sequence: 0, epoch: 2 }), 0, 1_000)
    state.expectRetry(sent({ sequence: 0, epoch: 1 }), 0, 1_000)
    expect(verdict(state, { sequence: 1, epoch: 2 }, 1_000)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    state.expectRetry(sent({ sequence: 0, epoch: 1 }), 0, 11_001)
    expect(verdict(state, { sequence: 1, epoch: 1 }, 11_001)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
  })

  it('accepts only the next sequence number', () => {
    const state = stateAfter({ sequence: 0, records: 3 })
    expect(verdict(state, { sequence: 3 })).to.equal('append')
    expect(verdict(state, { sequence: 4 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(state, { sequence: 2 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(state, { sequence: 3, id: 8 })).to.equal('append')
  })

  it('wraps sequence numbers from 2^31−1 to 0', () => {
    const state = stateAfter({ sequence: SEQUENCE_LAST - 1, records: 2, offset: 10 })
    expect(verdict(state, { sequence: 0 })).to.equal('append')
    expect(verdict(state, { sequence: SEQUENCE_LAST - 1, records: 2 })).to.equal('duplicate 10-11')
    const across = stateAfter({ sequence: SEQUENCE_LAST, records: 3, offset: 10 })
    expect(verdict(across, { sequence: 2 })).to.equal('append')
    expect(verdict(across, { sequence: SEQUENCE_LAST, records: 3 })).to.equal('duplicate 10-12')
  })

  it('detects a duplicate of each of the last five batches and returns its offsets', () => {
    const state = stateAfter(...SIX)
    expect(SIX.map((each) => verdict(state, each))).to.deep.equal([
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      'duplicate 102-103',
      'duplicate 104-105',
      'duplicate 106-107',
      'duplicate 108-109',
      'duplicate 110-111'
    ])
    expect(state.check(sent(SIX[2]!), 0, 0)).to.have.nested.property('value.timestamp', 1003)
    // A batch is not a duplicate if its first sequence number matches but its last sequence number differs.
    expect(verdict(state, { sequence: 2, records: 3 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(state, { sequence: 12 })).to.equal('append')
  })

  it('fences older epochs and starts a new epoch at sequence 0 with an empty window', () => {
    const state = stateAfter({ sequence: 0, epoch: 3, offset: 10 })
    expect(verdict(state, { sequence: 1, epoch: 2 })).to.equal('INVALID_PRODUCER_EPOCH')
    expect(verdict(state, { sequence: 0, epoch: 2 })).to.equal('INVALID_PRODUCER_EPOCH')
    expect(verdict(state, { sequence: 1, epoch: 4 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(state, { sequence: 0, epoch: 4 })).to.equal('append')
    state.update(sent({ sequence: 0, epoch: 4, offset: 11 }), 0)
    expect(verdict(state, { sequence: 0, epoch: 4 })).to.equal('duplicate 11-11')
    expect(verdict(state, { sequence: 0, epoch: 3 })).to.equal('INVALID_PRODUCER_EPOCH')
  })

  it('takes the new epoch from a marker but no sequence number', () => {
    const state = stateAfter({ sequence: 0, offset: 10 })
    const marker = (producerEpoch: number) =>
      buildControlBatch({
        type: 'ABORT',
        producerId: 7,
        producerEpoch,
        coordinatorEpoch: 0,
        timestamp: 1,
        baseOffset: 11
      })
    state.update(marker(0), 0)
    expect(verdict(state, { sequence: 1 })).to.equal('append')
    state.update(marker(1), 0)
    expect(verdict(state, { sequence: 1 })).to.equal('INVALID_PRODUCER_EPOCH')
    expect(verdict(state, { sequence: 1, epoch: 1 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(state, { sequence: 0, epoch: 1 })).to.equal('append')
  })
})

describe('producer state, limits', () => {
  it('expires idle producers, using the arrival time if one is given', () => {
    const state = stateAfter({ id: 1, sequence: 0, timestamp: 500 }, { id: 2, sequence: 0, timestamp: 900 })
    state.update(sent({ id: 3, sequence: 0, timestamp: 5 }), 0, 900)
    state.expire(500)
    expect(state.count).to.equal(3)
    state.expire(501)
    expect(state.active.map(({ producerId }) => producerId)).to.deep.equal([2, 3])
  })

  it('evicts the least recently active producer when over the limit', () => {
    const state = new ProducerState({ maxProducers: 2 })
    for (const [id, sequence] of [
      [1, 0],
      [2, 0],
      [1, 1],
      [3, 0]
    ] as const)
      state.update(sent({ id, sequence }), 0)
    expect(state.count).to.equal(2)
    expect(state.active.map(({ producerId }) => producerId)).to.deep.equal([1, 3])
  })

  it('stores nothing for non-idempotent batches', () => {
    const state = new ProducerState()
    state.update(batch(0), 0)
    expect(state.count).to.equal(0)
  })
})

describe('producer state, snapshot', () => {
  it("uses Kafka's format, with a note of the last activity and one entry per batch", () => {
    const state = stateAfter({ id: 0x1234, epoch: 2, sequence: 5, records: 3, offset: 100, timestamp: 998 })
    const bytes = Buffer.from(state.snapshot())
    expect(bytes.subarray(6).toString('hex')).to.equal(
      [
        '00000002',
        'ffffffffffffffff ffff ffffffff ffffffffffffffff 00000000 00000000000003e8 ffffff9b ffffffffffffffff'.replaceAll(
          ' ',
          ''
        ),
        '0000000000001234',
        '0002',
        '00000007',
        '0000000000000066',
        '00000002',
        '00000000000003e8',
        'ffffffff',
        'ffffffffffffffff'
      ].join('')
    )
    expect(bytes.readInt16BE(0)).to.equal(1)
    expect(bytes.readUInt32BE(2)).to.equal(crc32c(bytes.subarray(6)))
  })

  it('restores the complete state', () => {
    const state = stateAfter(...SIX, { id: 9, sequence: 0, offset: 112 })
    const again = stateAfter({ id: 1, sequence: 0 })
    expect(again.load(state.snapshot())).to.equal(undefined)
    expect(again.count).to.equal(2)
    expect(verdict(again, { sequence: 12 })).to.equal('append')
    expect(verdict(again, SIX[5]!)).to.equal('duplicate 110-111')
    for (const known of SIX.slice(1)) expect(verdict(again, known)).to.equal(verdict(state, known))
    expect(verdict(again, SIX[1]!)).to.match(/^duplicate/)
    expect(verdict(again, SIX[0]!)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(verdict(again, { id: 9, sequence: 1 })).to.equal('append')
    expect(again.snapshot()).to.deep.equal(state.snapshot())
    again.expire(1005)
    expect(again.count).to.equal(1)
  })

  it('keeps the epoch of a producer without batches', () => {
    const state = new ProducerState()
    state.update(
      buildControlBatch({
        type: 'ABORT',
        producerId: 7,
        producerEpoch: 3,
        coordinatorEpoch: 0,
        timestamp: 50
      }),
      0
    )
    const again = new ProducerState()
    expect(again.load(state.snapshot())).to.equal(undefined)
    expect(verdict(again, { sequence: 0, epoch: 2 })).to.equal('INVALID_PRODUCER_EPOCH')
    expect(verdict(again, { sequence: 0, epoch: 3 })).to.equal('append')
    expect(verdict(again, { sequence: 1, epoch: 3 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
  })

  it('ignores the placeholder entries of format version 1', () => {
    const written = stateAfter({ id: 9, sequence: 4, offset: 100 }).snapshot()
    const forgotten = Buffer.from(
      [
        '0000000000000005',
        'ffff',
        'ffffffff',
        'ffffffffffffffff',
        '00000000',
        'ffffffffffffffff',
        'ffffffff',
        'ffffffffffffffff'
      ].join(''),
      'hex'
    )
    const bytes = Uint8Array.from([...written.subarray(0, 10), ...forgotten, ...written.subarray(10)])
    writeInt32(bytes, 3, 6)
    writeInt32(bytes, crc32c(bytes.subarray(6)), 2)
    const state = new ProducerState()
    expect(state.load(bytes)).to.equal(undefined)
    expect(state.active.map(({ producerId }) => producerId)).to.deep.equal([9])
    expect(verdict(state, { id: 9, sequence: 4 })).to.equal('duplicate 100-100')
  })

  it('is rejected entirely when any byte is flipped or missing', () => {
    const bytes = stateAfter(...SIX, { id: 9, sequence: 0 }).snapshot()
    for (let at = 0; at < bytes.length; at++) {
      const corrupted = bytes.slice()
      corrupted[at]! ^= 1
      for (const wrong of [corrupted, bytes.subarray(0, at)]) {
        const state = stateAfter({ sequence: 0 })
        expect(state.load(wrong), `byte ${at}`).to.be.a('string')
        expect(state.count).to.equal(0)
      }
    }
  })

  it('is rejected when the content is invalid but the checksum matches', () => {
    const resealed = (change: (bytes: Uint8Array) => Uint8Array) => {
      const bytes = change(stateAfter({ sequence: 0 }).snapshot().slice())
      writeInt32(bytes, crc32c(bytes.subarray(6)), 2)
      return new ProducerState().load(bytes)
    }
    expect(resealed((bytes) => bytes)).to.equal(undefined)
    expect(
      resealed((bytes) => {
        bytes[6] = 0x7f
        return bytes
      })
    ).to.contain('count')
    expect(
      resealed((bytes) => {
        bytes[6] = 0xff
        return bytes
      })
    ).to.contain('count')
    expect(resealed((bytes) => Uint8Array.from([...bytes, 0]))).to.contain('trailing bytes')
    expect(
      resealed((bytes) => {
        bytes[10] = 0x7f
        return bytes
      })
    ).to.contain('2^53')
  })
})

describe('stale leader that missed a transaction marker', () => {
  it('rejects batches of the next epoch while the transaction is open', () => {
    const state = new ProducerState()
    const of = (producerEpoch: number, baseSequence: number) =>
      batch(0, { producerId: 3, producerEpoch, baseSequence, transactional: true })
    state.update(of(0, 0), 0)
    expect(state.check(of(0, 1), 0, 0).ok).to.equal(true)
    expect(state.check(of(1, 0), 0, 0)).to.have.nested.property('fault.code', ErrorCode.NOT_LEADER_OR_FOLLOWER)
  })
})

describe('producer state, snapshot for a new replica', () => {
  function copyBefore(state: ProducerState, offset: number): ProducerState {
    const copy = new ProducerState()
    expect(copy.load(state.snapshotBefore(offset)!)).to.equal(undefined)
    return copy
  }

  it('holds only the batches that end before the offset', () => {
    const copy = copyBefore(stateAfter(...SIX), 107)
    expect([verdict(copy, SIX[2]!), verdict(copy, SIX[3]!)]).to.deep.equal(['duplicate 104-105', 'append'])
    expect(stateAfter(...SIX).snapshotBefore(100)).to.equal(undefined)
  })

  const producer = { producerId: 7, producerEpoch: 0 }

  it('detects retries in an open transaction, and accepts reused sequence numbers once it is aborted', () => {
    const state = new ProducerState()
    const record = batch(0, { ...producer, baseSequence: 0, transactional: true })
    state.update(record, 0)
    const copy = copyBefore(state, 1)
    expect(copy.check(record, 0, 0)).to.have.nested.property('value.baseOffset', 0)
    const abort = buildControlBatch({ ...producer, type: 'ABORT', coordinatorEpoch: 0, timestamp: 1, baseOffset: 1 })
    for (const replica of [state, copy]) replica.update(abort, 0)
    expect(verdict(copy, { sequence: 0 })).to.equal('append')
    expect(state.snapshotBefore(1)).to.equal(undefined)
  })

  it('omits a transaction that begins at the offset or whose marker may have been corrupt', () => {
    const state = new ProducerState()
    state.update(batch(0, { ...producer, baseSequence: 0 }), 0)
    state.update(batch(1, { ...producer, baseSequence: 1, transactional: true }), 0)
    expect([1, 2].map((offset) => copyBefore(state, offset).transactions.has(7))).to.deep.equal([false, true])
    state.markIncomplete(2)
    expect(copyBefore(state, 2).transactions.has(7)).to.equal(false)
  })
})

describe('producer state, generations', () => {
  const second = nextGeneration(7)
  const third = nextGeneration(second)

  it('finds the latest generation of an id, also in a snapshot', () => {
    const state = stateAfter(
      ...[7, third, second, nextGeneration(8)].map((id, offset) => ({ id, offset, sequence: 0 }))
    )
    const loaded = new ProducerState()
    loaded.load(state.snapshot())
    const fourth = nextGeneration(third)
    for (const each of [state, loaded]) {
      expect([7, second, fourth, 9].map((id) => each.latestGenerationOf(id))).to.deep.equal([third, third, fourth, 9])
    }
  })

  it('forgets a generation that has expired, or was evicted or truncated', () => {
    for (const remove of [
      (state: ProducerState) => state.expire(Infinity),
      (state: ProducerState) => state.update(sent({ id: 1, sequence: 0 }), 0),
      (state: ProducerState) => state.clear()
    ]) {
      const state = new ProducerState({ maxProducers: 1 })
      state.update(sent({ id: second, sequence: 0 }), 0)
      remove(state)
      expect(state.latestGenerationOf(7)).to.equal(7)
    }
  })

  it('keeps the ids safe integers and in order when the generations wrap around', () => {
    let id = 2 ** 41 - 1
    for (let step = 0; step < 300_000; step++) {
      const next = nextGeneration(id)
      if (!Number.isSafeInteger(next + 8) || !isLaterGeneration(next, id) || isLaterGeneration(id, next)) {
        expect.fail(`${next} does not follow ${id}`)
      }
      id = next
    }
  })
})
