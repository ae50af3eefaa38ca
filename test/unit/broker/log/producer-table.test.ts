// Tests the limit on the producers of all partitions, and what a partition remembers of the producers that it evicts.

import { expect } from 'chai'

import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { ProducerTable } from '../../../../broker/log/producer/producer-table.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { setBaseOffset, setLogAppendTime } from '../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { decodeProducers, encodeProducers, isNote } from '../../../../src/lib/storage/producer-snapshot.ts'

const PRODUCER_BYTES = 200
const SUSPECT = 'UNKNOWN_PRODUCER_ID'

interface Sent {
  readonly id: number
  readonly timestamp: number
  readonly epoch?: number
  readonly sequence?: number
  readonly isTransactional?: boolean
}

function sent({ epoch = 0, id, isTransactional = false, sequence = 0, timestamp }: Sent): Uint8Array {
  const producer = { producerId: id, producerEpoch: epoch, baseSequence: sequence, transactional: isTransactional }
  return buildBatch([{ key: null, value: null, headers: [], timestamp }], producer)
}

function verdict(state: ProducerState, what: Sent, isStamped = false): string {
  const checked = state.check(sent(what), 0, 0, { isStamped })
  if (!checked.ok) return errorName(checked.fault.code)
  return checked.value === undefined ? 'append' : 'duplicate'
}

function reloaded(snapshot: Uint8Array, nowMs = 0): ProducerState {
  const state = new ProducerState()
  expect(state.load(snapshot, nowMs)).to.equal(undefined)
  return state
}

/** A broker with room for `capacity` producers of one batch each. */
function brokerFor(capacity: number) {
  const limitBytes = () => capacity * PRODUCER_BYTES
  const table = new ProducerTable({ limitBytes, hasRoom: () => false, countEvictions: noop, countRejection: noop })
  table.isEvicting = true
  let offset = 0
  const store = (state: ProducerState, batch: Uint8Array, seenMs: number) => {
    setBaseOffset(batch, 0, offset++)
    state.update(batch, 0, seenMs)
  }
  const write = (state: ProducerState, what: Sent) => store(state, sent(what), what.timestamp)
  return {
    table,
    store,
    write,
    partition: (topic = 't') => new ProducerState({ producerTable: table, topic }),
    /** Each producer writes once, at the time that equals its id. */
    flood: (state: ProducerState, from: number, to: number) => {
      for (let id = from; id < to; id++) write(state, { id, timestamp: id })
    }
  }
}

describe('the producer table', () => {
  it('evicts no producer that release 0.5 would keep, while that release may read its snapshots', () => {
    const { flood, table } = brokerFor(10)
    table.isEvicting = false
    const state = new ProducerState({ producerTable: table, maxProducers: 200 })
    flood(state, 0, 201)
    const earlier = reloaded(encodeProducers(decodeProducers(state.snapshot()).entries.filter((one) => !isNote(one))))
    for (let id = 1; id <= 200; id++) expect(verdict(earlier, { id, timestamp: id }), `${id}`).to.equal('duplicate')
    table.isEvicting = true
    flood(state, 201, 202)
    expect(table.entries).to.be.at.most(10)
  })

  it('suspects a retry with a new timestamp however late it is, but only of a client that may send one', () => {
    const { flood, partition } = brokerFor(10)
    const state = partition()
    flood(state, 0, 100)
    const isAccepted = (what: Omit<Sent, 'id'>, isRebuilt = true) =>
      state.check(sent({ id: 50, ...what }), 0, 0, { isRebuilt }).ok
    expect(isAccepted({ timestamp: 60_000 }), 'a retry').to.equal(false)
    expect(isAccepted({ timestamp: 60_000, sequence: 1 }), 'the next batch').to.equal(true)
    expect(isAccepted({ timestamp: 60_000, epoch: 1 }), 'a new epoch').to.equal(true)
    expect(isAccepted({ timestamp: 60_000, isTransactional: true }), 'a new transaction').to.equal(true)
    expect(isAccepted({ timestamp: 60_000 }, false), 'another client').to.equal(true)
    expect(isAccepted({ timestamp: 3_600_000 }), 'much later').to.equal(false)
  })

  it('bounds all partitions together, and evicts the longest idle producers', () => {
    const { partition, table, write } = brokerFor(100)
    const steady = partition('steady')
    const flooded = [partition('flooded'), partition('flooded')]
    for (let id = 1; id <= 1_000; id++) {
      write(flooded[id % 2]!, { id, timestamp: id })
      if (id % 50 === 0) write(steady, { id: 0, sequence: id / 50 - 1, timestamp: id })
      expect(table.bytes).to.be.at.most(101 * PRODUCER_BYTES)
    }
    expect(verdict(steady, { id: 0, sequence: 15, timestamp: 800 })).to.equal('duplicate')
    expect(Math.min(...flooded.flatMap(({ active }) => active.map(({ producerId }) => producerId)))).to.be.above(900)
    expect(table.describeCause(() => true)).to.equal('98% are in topic flooded')
    expect(table.describeCause(() => false)).to.not.contain('flooded')
    steady.expire(Infinity)
    flooded[0]!.clear()
    flooded[1]!.release()
    expect([table.entries, table.bytes]).to.deep.equal([0, 0])
    expect(flooded[1]!.count).to.be.above(0)
  })

  it('stays within its limit while a large snapshot is loaded', () => {
    const large = brokerFor(1_000)
    const original = large.partition()
    large.flood(original, 0, 900)
    const { partition, table } = brokerFor(10)
    const state = partition()
    state.load(original.snapshot())
    expect(table.entries).to.be.within(9, 10)
    expect([0, 899].map((id) => verdict(state, { id, timestamp: id }))).to.deep.equal([SUSPECT, 'duplicate'])
  })

  it('never evicts an open transaction, and rejects new ones while they fill it', () => {
    const { flood, partition, store, table, write } = brokerFor(20)
    const state = partition()
    const open = (id: number) => ({ id, timestamp: id, isTransactional: true })
    let count = 0
    for (; verdict(state, open(count)) === 'append'; count++) write(state, open(count))
    expect(verdict(state, open(count))).to.equal('KAFKA_STORAGE_ERROR')
    flood(state, 100, 200)
    expect(state.active.filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0)).to.have.length(count)
    expect(verdict(state, { id: 199, timestamp: 199 })).to.equal('duplicate')
    store(
      state,
      buildControlBatch({ type: 'COMMIT', coordinatorEpoch: 1, producerId: 0, producerEpoch: 0, timestamp: 1 }),
      1
    )
    expect(verdict(state, { ...open(count), timestamp: 500 })).to.equal('append')
    flood(state, 200, 300)
    expect([state.find(0), state.hasMarkers]).to.deep.equal([undefined, true])
    state.release()
    expect(table.openTransactions).to.equal(0)
  })

  it('bounds the rejected batches that all partitions await', () => {
    const { partition, table } = brokerFor(20)
    const states = Array.from({ length: 30 }, () => partition())
    const batches = Array.from({ length: 1_000 }, (_, id) => sent({ id, timestamp: 1 }))
    for (const state of states) for (const batch of batches) state.expectRetry(batch, 0, 0)
    expect(table.awaited).to.be.below(11_000)
    for (const state of states) state.expire(state.oldestSeenMs + 1)
    expect(table.awaited).to.equal(0)
  })
})

describe('an evicted producer', () => {
  it('is never mistaken for a new one when it retries, on any replica', () => {
    const { flood, partition } = brokerFor(10)
    const state = partition()
    flood(state, 0, 500)
    const merged = new ProducerState()
    merged.merge(state.snapshotBefore(Infinity)!, 0)
    for (const replica of [state, reloaded(state.snapshot()), reloaded(state.snapshotBefore(Infinity)!), merged]) {
      for (let id = 0; id < 490; id++) expect(verdict(replica, { id, timestamp: id })).to.equal(SUSPECT)
      expect(verdict(replica, { id: 3, epoch: 1, timestamp: 3 }), 'resent in a new epoch').to.equal(SUSPECT)
    }
  })

  it('is recognized in a new epoch that another evicted producer has reached', () => {
    const { flood, partition, store, write } = brokerFor(10)
    const state = partition()
    for (const sequence of [0, 1, 2]) write(state, { id: 1, sequence, timestamp: 1 })
    write(state, { id: 2, timestamp: 2, isTransactional: true })
    const commit = { type: 'COMMIT', coordinatorEpoch: 1, producerId: 2, producerEpoch: 1, timestamp: 2 } as const
    store(state, buildControlBatch(commit), 2)
    flood(state, 3, 500)
    // Once its first batch has failed, the Java client renumbers the other two.
    const retries = [{ sequence: 0 }, { epoch: 1, sequence: 0 }, { epoch: 1, sequence: 1 }]
    expect(retries.map((retry) => verdict(state, { id: 1, timestamp: 1, ...retry }))).to.deep.equal(
      retries.map(() => SUSPECT)
    )
  })

  it('can continue, as can an old producer that is new to the partition', () => {
    const { flood, partition } = brokerFor(10)
    const state = partition()
    flood(state, 1_000, 1_500)
    const innocent: Sent[] = [
      { id: 1_003, sequence: 1, timestamp: 1_003 },
      { id: 1_003, timestamp: 1_200 },
      { id: 1_003, timestamp: 5 },
      { id: 1_003, epoch: 1, timestamp: 1_200 },
      { id: 999, timestamp: 1_003 }
    ]
    expect(innocent.map((what) => verdict(state, what))).to.deep.equal(innocent.map(() => 'append'))
  })

  it('is recognized although the log replaced a timestamp that was ahead', () => {
    const { flood, partition, store } = brokerFor(10)
    const original = new ProducerState()
    const stamped = sent({ id: 0, timestamp: 9_500 })
    setLogAppendTime(stamped, 0, 1)
    store(original, stamped, 1)
    const state = partition()
    state.load(original.snapshot(), 1)
    flood(state, 2_000, 2_020)
    const verdicts = [9_500, 20_000].map((timestamp) => verdict(state, { id: 0, timestamp }, true))
    expect(verdicts).to.deep.equal([SUSPECT, 'append'])
  })

  it('is not told to resend a batch after a later one has brought it back', () => {
    const { flood, partition, write } = brokerFor(10)
    const state = partition()
    flood(state, 0, 20)
    write(state, { id: 0, sequence: 1, timestamp: 30 })
    expect(verdict(state, { id: 0, timestamp: 0 })).to.equal(SUSPECT)
    expect(verdict(state, { id: 0, sequence: 5, timestamp: 31 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
  })

  it('continues its sequence after a marker has brought it back', () => {
    const { flood, partition, store } = brokerFor(10)
    const state = partition()
    flood(state, 0, 20)
    store(
      state,
      buildControlBatch({ type: 'COMMIT', coordinatorEpoch: 1, producerId: 0, producerEpoch: 0, timestamp: 1 }),
      30
    )
    expect(verdict(state, { id: 0, sequence: 1, timestamp: 31, isTransactional: true })).to.equal('append')
  })

  it('cannot overtake its own rejected batch', () => {
    const { flood, partition } = brokerFor(10)
    const state = partition()
    flood(state, 0, 1)
    state.expectRetry(sent({ id: 0, sequence: 1, timestamp: 30 }), 0, 0)
    flood(state, 1, 20)
    const verdicts = [2, 1].map((sequence) => verdict(state, { id: 0, sequence, timestamp: 30 }))
    expect(verdicts).to.deep.equal(['OUT_OF_ORDER_SEQUENCE_NUMBER', 'append'])
  })
})

describe('the expiry of producers', () => {
  it('does not start again when a snapshot is loaded', () => {
    const { flood, partition, write } = brokerFor(10)
    let state = partition()
    flood(state, 0, 20)
    write(state, { id: 50, timestamp: 50_000 })
    for (const nowMs of [100_000, 200_000]) state = reloaded(state.snapshot(), nowMs)
    state.expire(49_000)
    expect(state.active.map(({ producerId }) => producerId)).to.deep.equal([50])
    expect(verdict(state, { id: 0, timestamp: 0 })).to.equal('append')
    state.expire(51_000)
    expect(state.isEmpty).to.equal(true)
  })

  it('starts when the time is agreed for the batches that were replayed before, also after a restart', () => {
    const { partition, store } = brokerFor(10)
    const state = partition()
    for (let id = 0; id < 20; id++)
      store(state, sent({ id, timestamp: id }), state.stampMs({ agreedMs: () => undefined }))
    for (const replica of [reloaded(state.snapshot()), state]) {
      replica.stampMs({ agreedMs: () => 900_000 })
      replica.expire(899_000)
      expect([0, 19].map((id) => verdict(replica, { id, timestamp: id }))).to.deep.equal([SUSPECT, 'duplicate'])
      replica.expire(901_000)
      expect(replica.isEmpty).to.equal(true)
    }
  })

  it('starts at the time of loading if an earlier release wrote the snapshot', () => {
    const { flood, partition } = brokerFor(10)
    const state = partition()
    flood(state, 0, 2)
    const earlier = encodeProducers(decodeProducers(state.snapshot()).entries.filter((entry) => !isNote(entry)))
    expect(reloaded(earlier, 100_000).oldestSeenMs).to.equal(100_000)
  })
})
