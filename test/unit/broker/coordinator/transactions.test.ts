// Tests the transaction coordinator on virtual time: epoch exhaustion, and listing transactions during a failover.

import { expect } from 'chai'

import { transactionCodec } from '../../../../broker/transaction/transaction-record-codec.ts'
import type { TransactionShard } from '../../../../broker/transaction/transaction-shard.ts'
import { initialState } from '../../../../broker/transaction/transitions.ts'
import { err, errorName, ok, valueOf, type Result } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../../../src/lib/base/producer-id-and-epoch.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { paddingBatch } from '../../../../src/lib/records/padding.ts'
import { topic } from '../replica/replica-fixture.ts'
import { elected, ID, NEXT, PARTITION, TIMEOUT_MS } from './transaction-fixture.ts'

const LAST: ProducerIdAndEpoch = { producerId: 7, producerEpoch: 32_766 }

describe('a prepared commit that precedes an accepted loss', () => {
  for (const lost of [1, 2]) {
    it(lost === 1 ? 'completes if only its completion can be lost' : 'cannot commit a later transaction', async () => {
      const { commits, lead, time } = elected()
      const value = {
        ...initialState(7, TIMEOUT_MS, time.wallMs()),
        status: 'PrepareCommit' as const
      }
      const batch = buildBatch([
        { ...transactionCodec.encode({ transactionalId: ID, value }), headers: [], timestamp: 0 }
      ])
      lead(Buffer.concat([batch, paddingBatch(1, 1 + lost, 0, true)]), 1 + lost)
      await time.advance(100)
      expect(commits).to.deep.equal([lost === 1])
    })
  }
})

describe('a producer whose latest state precedes padding', () => {
  for (const status of ['Ongoing', 'PrepareCommit', 'CompleteCommit'] as const) {
    for (const isLoss of [true, false]) {
      it(`${isLoss ? 'needs a new id after a loss' : 'continues after a repair'}, in state ${status}`, async () => {
        const { lead, loaded, time } = elected()
        const value = { ...initialState(7, TIMEOUT_MS, time.wallMs()), status, startMs: time.wallMs() }
        const record = { ...transactionCodec.encode({ transactionalId: ID, value }), headers: [], timestamp: 0 }
        lead(Buffer.concat([buildBatch([record]), paddingBatch(1, 2, 0, isLoss)]), 2)
        await time.advance(100)
        expect((await loaded().addPartitions(ID, value, [PARTITION])) === undefined).to.equal(!isLoss)
        expect(valueOf(await loaded().initialize(ID, TIMEOUT_MS, undefined)).producerId).to.equal(isLoss ? 8 : 7)
      })
    }
  }
})

describe('a producer with the previous epoch, after a failover', () => {
  async function begin() {
    const { openLog, time } = elected()
    const shard = openLog()
    const producer = valueOf(await shard.initialize(ID, TIMEOUT_MS, undefined))
    await shard.addPartitions(ID, producer, [PARTITION])
    return { producer, shard, time }
  }

  async function successorOf(shard: TransactionShard): Promise<TransactionShard> {
    const { lead, loaded, time } = elected()
    const record = transactionCodec.encode({ transactionalId: ID, value: shard.describe(ID)! })
    lead(buildBatch([{ ...record, headers: [], timestamp: 0 }]), 1)
    await time.advance(100)
    return loaded()
  }

  it('can retry the initialization that aborted its transaction', async () => {
    const { producer, shard } = await begin()
    const missed = valueOf(await shard.initialize(ID, TIMEOUT_MS, producer))
    const successor = await successorOf(shard)
    expect(valueOf(await successor.initialize(ID, TIMEOUT_MS, producer))).to.deep.equal(missed)
  })

  it('can initialize again after its transaction has timed out', async () => {
    const { producer, shard, time } = await begin()
    await time.advance(2 * TIMEOUT_MS)
    const successor = await successorOf(shard)
    expect(valueOf(await successor.initialize(ID, TIMEOUT_MS, producer))).to.deep.equal({
      ...producer,
      producerEpoch: 1
    })
  })

  it("does not abort the current epoch's transaction with a delayed initialization", async () => {
    const { producer, shard } = await begin()
    const current = valueOf(await shard.initialize(ID, TIMEOUT_MS, producer))
    await shard.addPartitions(ID, current, [PARTITION])
    const successor = await successorOf(shard)
    const delayed = await successor.initialize(ID, TIMEOUT_MS, producer)
    expect(!delayed.ok && errorName(delayed.fault.code)).to.equal('PRODUCER_FENCED')
    expect(successor.describe(ID)).to.include({ ...current, status: 'Ongoing' })
  })

  it('stays fenced by a new instance, as do all earlier epochs', async () => {
    const { producer, shard } = await begin()
    const current = valueOf(await shard.initialize(ID, TIMEOUT_MS, undefined))
    const successor = await successorOf(shard)
    expect(current.producerEpoch).to.equal(2)
    for (const producerEpoch of [0, 1]) {
      const result = await successor.initialize(ID, TIMEOUT_MS, { ...producer, producerEpoch })
      expect(!result.ok && errorName(result.fault.code)).to.equal('PRODUCER_FENCED')
    }
  })
})

describe('an abort whose first append fails', () => {
  it('does not let the timeout of its transaction abort the next one', async () => {
    let isWritable = true
    const { openLog, time } = elected(() => (isWritable ? ok(1) : err('NOT_ENOUGH_REPLICAS', 'the ISR is too small')))
    const shard = openLog()
    const first = valueOf(await shard.initialize(ID, TIMEOUT_MS, undefined))
    await shard.addPartitions(ID, first, [PARTITION])
    isWritable = false
    expect((await shard.initialize(ID, TIMEOUT_MS, first)).ok).to.equal(false)
    isWritable = true
    await time.advance(0.75 * TIMEOUT_MS)
    const second = valueOf(await shard.initialize(ID, TIMEOUT_MS, first))
    await shard.addPartitions(ID, second, [PARTITION])
    await time.advance(0.75 * TIMEOUT_MS)
    expect((await shard.end(ID, { ...second, isCommitted: true, bumpsEpoch: true })).ok).to.equal(true)
  })
})

describe('the joined epoch of a partition', () => {
  it('is lowered for a leader whose metadata lags, and ends with its transaction', async () => {
    const { openLog, time } = elected()
    const shard = openLog()
    const value = {
      ...initialState(NEXT.producerId, TIMEOUT_MS, time.wallMs()),
      status: 'Ongoing' as const,
      startMs: time.wallMs(),
      partitions: new Map([['t', new Set([0])]]),
      joinedEpochs: new Map([['t', new Map([[0, 5]])]])
    }
    shard.replay({ transactionalId: ID, value })
    const confirm = async (epoch: number) => valueOf(await shard.confirmJoinedEpoch(ID, PARTITION, epoch))
    expect([await confirm(7), await confirm(4), await confirm(7)]).to.deep.equal([5, 4, 4])
    await shard.end(ID, { ...NEXT, isCommitted: true, bumpsEpoch: false })
    await time.settle()
    expect(shard.describe(ID)).not.to.have.property('joinedEpochs')
  })
})

describe('a transaction whose topic is replaced', () => {
  const OLD_ID = '2'.repeat(32)
  const topicId = '3'.repeat(32)
  const BEFORE = [{ kind: 'featureLevel', level: FEATURE_LEVELS.rollback } as const, ...topic(OLD_ID, 't', [1])]
  const RESTORE: readonly MetadataRecord[] = [
    { kind: 'removeTopic', topicId: OLD_ID },
    ...topic(topicId, 't', [1]).map((one) => (one.kind === 'partition' ? { ...one, leaderEpoch: 9 } : one)),
    { kind: 'topicRestore', topicId, leaderEpoch: 9, startOffsets: [0], endOffsets: [0] }
  ]
  const rollback = (isPending: boolean): readonly MetadataRecord[] => [
    ...RESTORE,
    { kind: 'topicRollback', topicId, replacedTopicId: OLD_ID, formerIds: [], startedAtMs: 0, isPending }
  ]

  async function begin(records: readonly MetadataRecord[] = BEFORE, append?: () => Result<number>) {
    const fixture = elected(append, records)
    const shard = fixture.openLog()
    const producer = valueOf(await shard.initialize(ID, TIMEOUT_MS, undefined))
    await shard.addPartitions(ID, producer, [PARTITION])
    const commit = async () => {
      const ended = await shard.end(ID, { ...producer, isCommitted: true, bumpsEpoch: false })
      await fixture.time.settle()
      return ended.ok ? 'committed' : errorName(ended.fault.code)
    }
    return { ...fixture, shard, commit }
  }

  it('is aborted as soon as the coordinator sees the rollback', async () => {
    const { apply, commit, commits, time } = await begin()
    apply(rollback(true))
    await time.settle()
    expect([[...commits], await commit()]).to.deep.equal([[false], 'PRODUCER_FENCED'])
  })

  it('cannot commit before the shard is told, or while the abort cannot be written', async () => {
    let isWritable = true
    const { apply, commit, commits } = await begin(BEFORE, () =>
      isWritable ? ok(1) : err('NOT_ENOUGH_REPLICAS', 'the ISR is too small')
    )
    apply(rollback(true), false)
    isWritable = false
    expect(await commit()).to.equal('COORDINATOR_NOT_AVAILABLE')
    isWritable = true
    expect([await commit(), commits]).to.deep.equal(['PRODUCER_FENCED', [false]])
  })

  for (const isEarlier of [true, false]) {
    it(`is ${isEarlier ? 'aborted' : 'kept'} by the next coordinator if it wrote ${isEarlier ? 'before' : 'after'} the rollback`, async () => {
      const after = [...BEFORE, ...rollback(false)]
      const value = (await begin(isEarlier ? BEFORE : after)).shard.describe(ID)!
      const { lead, loaded, time } = elected(undefined, after)
      lead(buildBatch([{ ...transactionCodec.encode({ transactionalId: ID, value }), headers: [], timestamp: 0 }]), 1)
      await time.advance(100)
      expect(loaded().describe(ID)!.status).to.equal(isEarlier ? 'CompleteAbort' : 'Ongoing')
    })
  }

  it('still commits after a plain deletion, as in Kafka, even if a restore has taken the name', async () => {
    for (const records of [RESTORE.slice(0, 1), RESTORE]) {
      const { apply, commit } = await begin()
      apply(records)
      expect(await commit()).to.equal('committed')
    }
  })
})

describe('a transaction in the last epoch of its producer id', () => {
  async function begin() {
    const { openLog, time } = elected()
    const shard = openLog()
    shard.replay({
      transactionalId: ID,
      value: { ...initialState(LAST.producerId, TIMEOUT_MS, time.wallMs()), ...LAST }
    })
    expect(await shard.addPartitions(ID, LAST, [PARTITION])).to.equal(undefined)
    const end = async (isCommitted: boolean) => valueOf(await shard.end(ID, { ...LAST, isCommitted, bumpsEpoch: true }))
    return { shard, time, end }
  }

  for (const isCommitted of [true, false]) {
    it(`is followed by a new producer id when it is ${isCommitted ? 'committed' : 'aborted'}`, async () => {
      const { end } = await begin()
      expect([await end(isCommitted), await end(isCommitted)]).to.deep.equal([NEXT, NEXT])
    })
  }

  it('is followed by a new producer id when it is aborted after its timeout', async () => {
    const { end, time } = await begin()
    await time.advance(TIMEOUT_MS)
    expect([await end(false), await end(false)]).to.deep.equal([NEXT, NEXT])
  })

  for (const [when, waitMs] of [
    ['before', 0],
    ['after', TIMEOUT_MS]
  ] as const) {
    it(`is followed by a new producer id when its producer initializes again ${when} the timeout`, async () => {
      const { shard, time } = await begin()
      await time.advance(waitMs)
      expect(valueOf(await shard.initialize(ID, TIMEOUT_MS, LAST))).to.deep.equal(NEXT)
    })
  }
})

describe('the list of transactions', () => {
  it('fails instead of being incomplete while a newly elected coordinator opens its log', () => {
    const { coordinator, openLog } = elected()
    const early = coordinator.list(NODE)
    expect(early.ok ? early.value : errorName(early.fault.code)).to.equal('COORDINATOR_LOAD_IN_PROGRESS')
    openLog()
    expect(valueOf(coordinator.list(NODE))).to.deep.equal([])
  })
})

describe('a transaction on a topic that a mirror has created', () => {
  async function add(state: 'copying' | 'promoted'): Promise<string | undefined> {
    const topicId = '2'.repeat(32)
    const origin = { name: 'east', sourceTopicId: '', startOffsets: [0], generation: 0, promotedEpochs: [] }
    const { coordinator, openLog } = elected(undefined, [
      ...topic(topicId, 't', [1]),
      { kind: 'topicMirror', topicId, state, ...origin }
    ])
    const producer = valueOf(await openLog().initialize(ID, TIMEOUT_MS, undefined))
    const [error] = await coordinator.addPartitions(ID, producer, [PARTITION], NODE)
    return error && errorName(error.code)
  }

  it('can add its partitions only after the promotion', async () => {
    expect([await add('copying'), await add('promoted')]).to.deep.equal(['POLICY_VIOLATION', undefined])
  })
})
