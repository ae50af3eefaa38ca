// Tests which transactional ids give way when the broker is full, that this keeps fencing intact, and that ids expire on
// a coordinator that often restarts.

import { expect } from 'chai'

import { IdLimit } from '../../../../broker/coordinator/id-limit.ts'
import { CoordinatorRuntime } from '../../../../broker/coordinator/runtime.ts'
import {
  TransactionCoordinator,
  type TransactionRuntime
} from '../../../../broker/transaction/transaction-coordinator.ts'
import { transactionCodec } from '../../../../broker/transaction/transaction-record-codec.ts'
import { TransactionShard } from '../../../../broker/transaction/transaction-shard.ts'
import { OPEN_ACCESS } from '../../../../src/lib/access/authorizer.ts'
import { errorName, ok, valueOf, type Result } from '../../../../src/lib/base/error-code.ts'
import { TableBudget } from '../../../../src/lib/base/memory/table-budget.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../../../src/lib/base/producer-id-and-epoch.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { COORDINATOR_POLICY } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { failOnInternalError, FakeLogger, noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { topic } from '../replica/replica-fixture.ts'

const MINUTE_MS = 60_000
const EXPIRATION_MS = 300 * MINUTE_MS
const FULL = 'POLICY_VIOLATION'
const TOPIC_ID = '1'.repeat(32)
const outcomeOf = (result: Result<unknown>) => (result.ok ? 'ok' : errorName(result.fault.code))

/** A coordinator with one in-memory partition, of which eight of ten ids are in use. */
async function crowded({ featureLevel = 5, max = 10, budgetBytes = 2 ** 30 } = {}) {
  const time = new FakeTime()
  const tables = new TableBudget(budgetBytes)
  const delta = new MetadataDelta(EMPTY_IMAGE)
  for (const record of topic(TOPIC_ID, TRANSACTIONS_TOPIC, [1])) delta.replay(record)
  delta.replay({ kind: 'config', scope: 'topic', name: TOPIC_ID, ...COORDINATOR_POLICY })
  const image = { ...delta.apply(1), featureLevel }
  const ports = { clock: time, timers: time, logger: new FakeLogger(), metrics: noMetrics, random: seededRandom(1) }
  const batches: Uint8Array[] = []
  let nextId = 0
  const deps = {
    settings: { timeoutMaxMs: EXPIRATION_MS, expirationMs: EXPIRATION_MS },
    markers: { write: () => Promise.resolve() },
    limit: new IdLimit(
      { table: 'transactionalIds', tables, error: FULL, max: () => max, shards: () => runtime.servingShards() },
      ports
    ),
    newProducerId: () => Promise.resolve(ok(nextId++))
  }
  const runtime: TransactionRuntime = new CoordinatorRuntime({
    ...ports,
    topic: TRANSACTIONS_TOPIC,
    brokerId: 1,
    codec: transactionCodec,
    writeTimeoutMs: 5_000,
    image: () => image,
    onInternalError: failOnInternalError,
    newShard: (context) => new TransactionShard(context, deps)
  })
  const failOver = async () => {
    runtime.lead({
      index: 0,
      leaderEpoch: 0,
      logStartOffset: 0,
      logEndOffset: batches.length,
      batchBytesMax: Infinity,
      append: (batch) => ok(batches.push(batch)),
      read: () => Promise.resolve({ bytes: Buffer.concat(batches), nextOffset: batches.length }),
      confirmLeadership: () => Promise.resolve(true),
      awaitReplicas: (_endOffset, wake) => {
        wake(0)
        return () => undefined
      },
      onLost: () => undefined
    })
    await time.settle()
  }
  await failOver()
  const coordinator = new TransactionCoordinator(runtime, OPEN_ACCESS, () => image)
  const init = (id: string, expected?: ProducerIdAndEpoch) => coordinator.initialize(id, EXPIRATION_MS, expected, NODE)
  for (let index = 0; index < 8; index++) await init(`old-${index}`)
  return {
    time,
    tables,
    failOver,
    init,
    begin: (id: string, producer: ProducerIdAndEpoch) =>
      coordinator.addOffsets(id, producer, { topic: 't', partition: 0 }, NODE),
    ids: () => valueOf(coordinator.list(NODE)).map(({ transactionalId }) => transactionalId)
  }
}

describe('idle transactional ids', () => {
  it('of a flood replace each other, and never an id from before it, also after failovers', async () => {
    const { failOver, ids, init, tables, time } = await crowded()
    for (let index = 0; index < 20; index++) {
      expect(outcomeOf(await init(`flood-${index}`))).to.equal('ok')
      await failOver()
      await time.advance(2 * MINUTE_MS)
    }
    expect(ids().filter((id) => !id.startsWith('old-'))).to.have.members(['flood-18', 'flood-19'])
    expect(tables.usage[0]).to.include({ entries: 10, evictions: 18 })
    expect(tables.describeFull(() => true)[0]!.cause).to.equal('100% have no open transaction, 80% start with "old-"')
    expect(tables.describeFull(() => false)[0]!.cause).to.equal('100% have no open transaction')
  })

  it('stay fenced after their eviction, even if their successor is evicted too', async () => {
    const { begin, failOver, ids, init, time } = await crowded()
    await begin('open', valueOf(await init('open')))
    const evictBy = async (id: string) => {
      await time.advance(2 * MINUTE_MS)
      expect(outcomeOf(await init(id))).to.equal('ok')
    }
    const zombie = valueOf(await init('a'))
    await evictBy('b')
    await evictBy('a')
    await evictBy('c')
    await failOver()
    await time.advance(2 * MINUTE_MS)
    expect(errorName((await begin('a', zombie))!.code)).to.equal('INVALID_PRODUCER_ID_MAPPING')
    expect(outcomeOf(await init('a', zombie))).to.equal('PRODUCER_FENCED')
    expect(ids()).to.not.include('a')
    await time.advance(EXPIRATION_MS)
    expect(outcomeOf(await init('a', zombie)), 'as after any expiry').to.equal('ok')
  })

  it('stay while they are recent or have a transaction, and once they were used for ten minutes', async () => {
    const { begin, init, time } = await crowded()
    await begin('open', valueOf(await init('open')))
    await init('lasting')
    await time.advance(2 * MINUTE_MS - 1)
    expect(outcomeOf(await init('new'))).to.equal(FULL)
    await time.advance(9 * MINUTE_MS)
    await init('lasting')
    await time.advance(60 * MINUTE_MS)
    expect(outcomeOf(await init('new'))).to.equal(FULL)
  })

  it('stay while a coordinator of release 0.5 could take over', async () => {
    const { init, time } = await crowded({ featureLevel: 4, max: 9 })
    await init('a')
    await time.advance(60 * MINUTE_MS)
    expect(outcomeOf(await init('b'))).to.equal(FULL)
  })

  it('are limited by their memory, while a stored id still begins transactions', async () => {
    const { begin, init } = await crowded({ max: Infinity, budgetBytes: 1_000_000 })
    let count = 0
    while (count < 1_000 && (await init(`flood-${count}`)).ok) count++
    expect(count).to.be.within(100, 300)
    expect(await begin('old-0', valueOf(await init('old-0')))).to.equal(undefined)
  })

  it('expire although the coordinator restarts every ten minutes', async () => {
    const { failOver, ids, time } = await crowded()
    for (let passedMs = 0; passedMs <= EXPIRATION_MS; passedMs += 10 * MINUTE_MS) {
      expect(ids()).to.have.length(8)
      await failOver()
      await time.advance(10 * MINUTE_MS)
    }
    expect(ids()).to.deep.equal([])
  })
})
