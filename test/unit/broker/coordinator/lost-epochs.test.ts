// Tests that a transaction coordinator assigns no producer epoch twice after its log may have lost its last records, and
// acknowledges no commit that could be partial after a known loss.

import { expect } from 'chai'

import { transactionCodec } from '../../../../broker/transaction/transaction-record-codec.ts'
import type { TransactionShard } from '../../../../broker/transaction/transaction-shard.ts'
import { initialState } from '../../../../broker/transaction/transitions.ts'
import { deferred } from '../../../../src/lib/base/async.ts'
import { errorName, valueOf, type Result } from '../../../../src/lib/base/error-code.ts'
import { storeLossRecord, type DataLoss } from '../../../../src/lib/metadata/data-loss.ts'
import { storeConflictRecord } from '../../../../src/lib/metadata/log-conflict.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { elected, ID, NEXT, PARTITION, TIMEOUT_MS, TOPIC_ID } from './transaction-fixture.ts'

const OLD = { producerId: 7, producerEpoch: 13 }
const TARGET = { topicId: TOPIC_ID, partition: 0 }

const loss = (leaderEpoch: number, more: Partial<DataLoss> = {}) =>
  storeLossRecord({
    ...TARGET,
    topic: TRANSACTIONS_TOPIC,
    leaderEpoch,
    fromOffset: 1,
    toOffset: -1,
    brokerId: 2,
    cause: 'disk-fault',
    acknowledged: true,
    ...more
  })

const UNVERIFIED: MetadataRecord = {
  kind: 'partitionChange',
  ...TARGET,
  partitionEpoch: 1,
  replicas: [1, 2],
  unverified: { leaderEpoch: 4, endOffset: 1, uncompared: [2], witnesses: [2] }
}

const LOSS = loss(4, { fencesProducers: true })
const conflict = (leaderEpoch?: number) =>
  storeConflictRecord({ ...TARGET, brokerId: 2, fromOffset: 1, toOffset: 3, leaderEpoch })
const CONFLICT = conflict(4)

const outcome = <T>(result: Result<T>) => (result.ok ? result.value : errorName(result.fault.code))
const initialize = async (shard: TransactionShard, expected?: typeof OLD) =>
  outcome(await shard.initialize(ID, TIMEOUT_MS, expected))

/** Returns a coordinator whose log ends with an open transaction of `OLD`. */
async function after(records: readonly MetadataRecord[]) {
  const fixture = elected(undefined, records)
  const shard = fixture.openLog()
  shard.replay({ transactionalId: ID, value: { ...initialState(0, TIMEOUT_MS, fixture.time.wallMs()), ...OLD } })
  expect(await shard.addPartitions(ID, OLD, [PARTITION])).to.equal(undefined)
  return { ...fixture, shard }
}

for (const [cause, record, mayCommit] of [
  ['a loss that fences no producers', loss(4), true],
  ['a log conflict that an earlier release has stored', conflict(), true],
  ['an unverified election', UNVERIFIED, true],
  ['a loss', LOSS, false],
  ['a log conflict', CONFLICT, false]
] as const) {
  describe(`a transactional id after ${cause}`, () => {
    it('gets a new producer id for a new instance, once, and fences the old one', async () => {
      const { commits, shard } = await after([record])
      expect(await initialize(shard)).to.deep.equal(NEXT)
      expect([commits, await initialize(shard, OLD)]).to.deep.equal([[false], 'PRODUCER_FENCED'])
      expect(await initialize(shard)).to.deep.equal({ ...NEXT, producerEpoch: 1 })
    })

    for (const hasTimedOut of [false, true]) {
      it(`gets one for an instance that initializes again ${hasTimedOut ? 'after' : 'before'} its timeout`, async () => {
        const { shard, time } = await after([record])
        if (hasTimedOut) await time.advance(2 * TIMEOUT_MS)
        for (let attempt = 0; attempt < 3; attempt++) expect(await initialize(shard, OLD)).to.deep.equal(NEXT)
        for (const producerEpoch of [0, 12, 14])
          expect(await initialize(shard, { ...OLD, producerEpoch })).to.equal('PRODUCER_FENCED')
      })
    }

    for (const isCommitted of mayCommit ? [true, false] : [false]) {
      it(`gets one instead of the next epoch when it ${isCommitted ? 'commits' : 'aborts'}`, async () => {
        const { commits, shard } = await after([record])
        const end = async (producer = OLD) =>
          outcome(await shard.end(ID, { ...producer, isCommitted, bumpsEpoch: true }))
        expect([await end(), await end(), commits]).to.deep.equal([NEXT, NEXT, [isCommitted]])
        await shard.addPartitions(ID, NEXT, [PARTITION])
        expect(await end(NEXT)).to.deep.equal({ ...NEXT, producerEpoch: 1 })
      })
    }

    it('gets only one if concurrent attempts abort a transaction that has timed out', async () => {
      const { shard, time } = await after([record])
      await time.advance(2 * TIMEOUT_MS)
      const abort = async () => outcome(await shard.end(ID, { ...OLD, isCommitted: false, bumpsEpoch: true }))
      expect([...(await Promise.all([abort(), abort()])), await abort()]).to.deep.equal([NEXT, NEXT, NEXT])
    })

    it('is told to retry with its new id until the markers are written', async () => {
      const { markers, shard, time } = await after([record])
      const written = deferred<void>()
      markers.written = written.promise
      expect(outcome(await shard.end(ID, { ...OLD, isCommitted: mayCommit, bumpsEpoch: true }))).to.deep.equal(NEXT)
      const outcomes = Promise.all([
        shard.addPartitions(ID, NEXT, [PARTITION]).then((error) => errorName(error!.code)),
        shard.verifyPartition(ID, NEXT, PARTITION).then((error) => errorName(error!.code)),
        shard.end(ID, { ...NEXT, isCommitted: false, bumpsEpoch: true }).then(outcome),
        initialize(shard, NEXT)
      ])
      await time.advance(5_000)
      expect(new Set(await outcomes)).to.deep.equal(new Set(['CONCURRENT_TRANSACTIONS']))
      written.resolve()
      await time.settle()
      expect(await shard.addPartitions(ID, NEXT, [PARTITION])).to.equal(undefined)
    })

    it('can retry an initialization across a second loss', async () => {
      const { apply, shard } = await after([record])
      await initialize(shard, OLD)
      apply([loss(5)])
      const third = { producerId: NEXT.producerId + 1, producerEpoch: 0 }
      expect([await initialize(shard, OLD), await initialize(shard, OLD)]).to.deep.equal([third, third])
    })

    it('keeps its producer id while the producer needs no new epoch', async () => {
      const { shard } = await after([record])
      expect(valueOf(await shard.end(ID, { ...OLD, isCommitted: mayCommit, bumpsEpoch: false }))).to.deep.equal(OLD)
    })

    it('keeps a producer id that was assigned afterward, until the next loss', async () => {
      const first = elected(undefined, [record]).openLog()
      await initialize(first)
      const stored = transactionCodec.encode({ transactionalId: ID, value: { ...first.describe(ID)!, ...OLD } })
      const { apply, lead, loaded, time } = elected(undefined, [record])
      lead(buildBatch([{ ...stored, headers: [], timestamp: 0 }]), 1)
      await time.advance(100)
      expect(await initialize(loaded())).to.deep.equal({ ...OLD, producerEpoch: 14 })
      apply([loss(5)])
      expect(await initialize(loaded())).to.deep.equal(NEXT)
    })
  })
}

for (const [cause, record] of [
  ['a loss', LOSS],
  ['a log conflict', CONFLICT]
] as const) {
  describe(`a commit after ${cause}`, () => {
    for (const [bumpsEpoch, fencesIfAborted, error] of [
      [true, false, 'INVALID_TXN_STATE'],
      [true, true, 'PRODUCER_FENCED'],
      [false, true, 'PRODUCER_FENCED']
    ] as const) {
      it(`aborts with ${error} in protocol ${bumpsEpoch ? 2 : 1}, and succeeds once the producer has a new id`, async () => {
        const { commits, shard, time } = await after([record])
        const commit = async (producer: typeof OLD) =>
          shard.end(ID, { ...producer, isCommitted: true, bumpsEpoch, fencesIfAborted })
        expect([outcome(await commit(OLD)), outcome(await commit(OLD))]).to.deep.equal([error, error])
        const next = valueOf(await shard.initialize(ID, TIMEOUT_MS, OLD))
        expect(next.producerId).not.to.equal(OLD.producerId)
        await shard.addPartitions(ID, next, [PARTITION])
        expect((await commit(next)).ok).to.equal(true)
        await time.settle()
        expect(commits).to.deep.equal([false, true])
      })
    }

    it('has an unknown outcome, and aborts nothing if it comes from another producer', async () => {
      const { shard } = await after([record])
      const result = await shard.end(ID, { ...NEXT, isCommitted: true, bumpsEpoch: true })
      expect(result.ok || result.fault.message).to.include('the outcome of the transaction is unknown')
      expect(shard.describe(ID)!.status).to.equal('Ongoing')
    })

    it('still has an unknown outcome when its producer, whose epoch was lost, initializes again', async () => {
      const { shard } = await after([record])
      const result = await shard.initialize(ID, TIMEOUT_MS, { ...OLD, producerEpoch: 15 })
      expect(outcome(result)).to.equal('PRODUCER_FENCED')
      expect(result.ok || result.fault.message).to.include('the outcome of the transaction is unknown')
    })

    it('aborts if a timeout has made one of the lost epochs current again', async () => {
      const { commits, shard, time } = await after([record])
      await time.advance(2 * TIMEOUT_MS)
      const lost = { ...OLD, producerEpoch: 14 }
      await shard.addPartitions(ID, lost, [PARTITION])
      expect(outcome(await shard.end(ID, { ...lost, isCommitted: true, bumpsEpoch: true }))).to.equal(
        'INVALID_TXN_STATE'
      )
      await time.settle()
      expect(commits).to.deep.equal([false, false])
    })

    for (const [bumpsEpoch, expected] of [
      [true, { ...OLD, producerEpoch: 14 }],
      [false, 'INVALID_TXN_STATE']
    ] as const) {
      it(`is ${bumpsEpoch ? 'a retry if its epoch proves it' : 'no retry without an epoch bump'}`, async () => {
        const { apply, shard } = await after([])
        const commit = async () => outcome(await shard.end(ID, { ...OLD, isCommitted: true, bumpsEpoch }))
        await commit()
        apply([record])
        expect(await commit()).to.deep.equal(expected)
      })
    }
  })
}

describe('a commit after an unverified election', () => {
  const commit = async (shard: TransactionShard, producer: typeof OLD) =>
    (await shard.end(ID, { ...producer, isCommitted: true, bumpsEpoch: false })).ok

  for (const [leaderEpoch, succeeds] of [
    [4, true],
    [9, false]
  ] as const) {
    it(`${succeeds ? 'succeeds' : 'fails'} with an id from epoch 4 in a conflict from epoch ${leaderEpoch}`, async () => {
      const { apply, shard } = await after([UNVERIFIED])
      await initialize(shard)
      await shard.addPartitions(ID, NEXT, [PARTITION])
      for (let partitionEpoch = 2; partitionEpoch < 12; partitionEpoch++)
        apply([{ kind: 'partitionChange', ...TARGET, partitionEpoch, leader: 1 + (partitionEpoch % 2) }], false)
      apply([conflict(leaderEpoch)], false)
      expect(await commit(shard, NEXT)).to.equal(succeeds)
    })
  }
})

describe('a transactional id whose log is complete', () => {
  const verified: MetadataRecord = { kind: 'partitionChange', ...TARGET, partitionEpoch: 2, isr: [1, 2] }
  for (const [cause, records] of [
    ['an election that has been verified since', [UNVERIFIED, verified]],
    ['a loss in another partition', [loss(4, { partition: 1 })]]
  ] as const) {
    it(`keeps its producer id after ${cause}`, async () => {
      expect(await initialize((await after(records)).shard)).to.deep.equal({ ...OLD, producerEpoch: 15 })
    })
  }
})
