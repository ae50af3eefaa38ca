// Tests the replicas of a mirrored topic: where they start, what they reject, and what a promotion changes.

import { expect } from 'chai'

import { deleteRecordsBefore } from '../../../../broker/replica/delete-records.ts'
import { fetch } from '../../../../broker/replica/fetch/fetch.ts'
import { readPartition } from '../../../../broker/replica/fetch/partition-read.ts'
import { abortHangingTransaction } from '../../../../broker/replica/produce/hanging-transaction.ts'
import { produce } from '../../../../broker/replica/produce/produce.ts'
import { writeMarker } from '../../../../broker/replica/produce/write-marker.ts'
import type { Quotas } from '../../../../src/lib/access/quotas.ts'
import { ErrorCode, fault, valueOf, type Fault } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import type { TopicMirror } from '../../../../src/lib/metadata/mirror.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { outline, readAll } from '../log/log-fixture.ts'
import { inTransaction } from '../log/purge-fixture.ts'
import { batch, concat } from '../log/samples.ts'
import { ReplicaPair, TOPIC_ID } from './replica-pair.ts'

const ORDERS = { topic: 'orders', partition: 0, leaderEpoch: -1 }
const CALLER = { principal: NODE, timeoutMs: 1_000 }

function mirror(more: Partial<TopicMirror> = {}): MetadataRecord {
  const origin = { name: 'east', sourceTopicId: '', startOffsets: [40], generation: 0, promotedEpochs: [] }
  return { kind: 'topicMirror', topicId: TOPIC_ID, state: 'copying', ...origin, ...more }
}

describe('a mirrored partition', () => {
  let pair: ReplicaPair
  beforeEach(async () => {
    pair = await new ReplicaPair().start(mirror())
  })
  afterEach(() => pair.stop())

  const logs = () => [1, 2].map((id) => pair.replica(id).log)
  const copy = (...batches: Uint8Array[]) => {
    valueOf(pair.replica(1).leader!.copies!.append(concat(...batches)))
    return pair.agree(pair.replica(1).log.logEndOffset)
  }
  const change = async (more: Partial<TopicMirror>, leader: number) => {
    await pair.apply([mirror(more)])
    await pair.elect(leader)
  }
  const promote = (leader: number) => change({ state: 'promoted', promotedEpochs: [1] }, leader)
  const dependencies = () => {
    const { image, ports, replicas } = pair.brokers[0]!
    const coordinator = {
      addOrVerifyPartition: () => Promise.resolve(undefined),
      isKnownToCoordinator: () => Promise.resolve(false)
    }
    return { ...ports, ...coordinator, image, replicas }
  }
  const send = (isFromBroker = false) =>
    new Promise<Fault | undefined>((resolve) => {
      const origin = isFromBroker ? 'broker' : 'client'
      const request = { ...CALLER, acks: 1, origin, partitions: [{ ...ORDERS, batch: batch(0) }] } as const
      produce(dependencies(), request, ([outcome]) => resolve(outcome!.fault))
    })

  it("starts at the source's offset, even within a batch, and replicates gaps of any size", async () => {
    for (const log of logs()) expect([log.logStartOffset, log.highWatermark]).to.deep.equal([40, 40])
    await copy(batch(38, { records: 4 }), batch(50), batch(2 ** 33))
    const [leader, follower] = await pair.time.result(Promise.all(logs().map((log) => readAll(log))))
    expect(outline(leader!)).to.match(/^38-41@0 50-50@0 .* 8589934592-8589934592@0$/)
    expect(follower).to.deep.equal(leader)
  })

  it('returns a batch that exceeds the fetch size together with the padding before it', async () => {
    await copy(batch(50, { valueBytes: 500 }), batch(51))
    const limits = {
      reader: NODE,
      scope: 'leader',
      isolation: 'committed',
      atLeastOneBatch: true,
      borrows: false
    } as const
    for (const maxBytes of [200, 1]) {
      const { parts } = await readPartition(dependencies(), { ...ORDERS, offset: 40 }, { ...limits, maxBytes })
      expect(outline(concat(...parts))).to.equal('40-49@0 50-50@0')
    }
  })

  it('returns padding at the end of the log only when the wait of a fetch is over', async () => {
    await copy(batch(50, inTransaction(0, 0)))
    const quotas = { perSecond: () => Infinity, delayMs: () => 0, record: () => 0 } as unknown as Quotas
    const deps = { ...dependencies(), quotas }
    const partitions = [{ ...ORDERS, offset: 40, maxBytes: 1_000 }]
    const request = {
      scope: 'leader',
      isolation: 'committed',
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1_000,
      partitions
    } as const
    const startMs = deps.clock.monotonicMs()
    const [outcome] = await pair.time.result(fetch(deps, request, { ...CALLER, signal: new AbortController().signal }))
    expect(outline(concat(...outcome!.parts))).to.equal('40-49@0')
    expect(deps.clock.monotonicMs() - startMs).to.be.at.least(500)
  })

  it('rejects every other write, and names the mirror', async () => {
    await copy(batch(40, inTransaction(0, 0)))
    const marker = {
      ...ORDERS,
      producerId: 7,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      isCommitted: true,
      raisesEpoch: false
    }
    const deleted = await pair.time.result(deleteRecordsBefore(dependencies(), { ...ORDERS, beforeOffset: 41 }, CALLER))
    const writes = [
      send(),
      send(true),
      writeMarker(dependencies(), marker, 1_000),
      abortHangingTransaction(dependencies(), marker, CALLER)
    ]
    for (const error of [...(await pair.time.result(Promise.all(writes))), deleted.ok ? undefined : deleted.fault]) {
      expect(error).to.include({
        code: ErrorCode.POLICY_VIOLATION,
        message: 'topic orders is read-only while mirror east copies it'
      })
    }
    expect(pair.replica(1).log).to.include({ logStartOffset: 40, logEndOffset: 41 })
  })

  it("follows the source's log start, and applies its own retention only after the promotion", async () => {
    await copy(batch(40), batch(41))
    const { leader, log } = pair.replica(1)
    await pair.time.result(log.retention.apply())
    expect(log.logStartOffset).to.equal(40)
    valueOf(leader!.copies!.append(batch(42)))
    await leader!.copies!.followSourceStart(99)
    await pair.agree(43)
    await pair.time.until('both start at the former high watermark', () =>
      logs().every((one) => one.logStartOffset === 42)
    )
    await promote(1)
    await pair.time.result(log.retention.apply())
    expect(log.logStartOffset).to.equal(43)
  })

  it('skips an accepted gap and its open transactions on every replica, even without a leader', async () => {
    await copy(batch(40, inTransaction(0, 0)))
    await change({ startOffsets: [2 ** 45] }, -1)
    for (const log of logs()) expect(log).to.include({ logStartOffset: 2 ** 45, logEndOffset: 2 ** 45 })
    await pair.elect(1)
    await copy(batch(2 ** 45))
    for (const log of logs()) expect(log.lastStableOffset).to.equal(2 ** 45 + 1)
  })

  it('switches from copies to local writes exactly at the promoted epoch', async () => {
    const before = pair.replica(1).leader!
    await pair.apply([mirror({ state: 'promoted', promotedEpochs: [1] })])
    expect((await send())?.code).to.equal(ErrorCode.LEADER_NOT_AVAILABLE)
    await pair.elect(1)
    expect([before, pair.replica(1).leader!].map((one) => one.copies!.append(batch(40)).ok)).to.deep.equal([
      false,
      false
    ])
    expect(await send()).to.equal(undefined)
  })

  it('aborts open copied transactions once, and leaves a local one with the same id alone', async () => {
    await copy(batch(40, inTransaction(5, 0)))
    await promote(2)
    await pair.agree(42)
    const write = (id: number) => valueOf(pair.replica(id).leader!.append(batch(0, inTransaction(0, 0)))).baseOffset
    expect(write(2)).to.equal(42)
    await pair.agree(43)
    await pair.elect(1)
    expect(write(1), 'a retry').to.equal(42)
    for (const log of logs()) {
      expect(log).to.include({ lastStableOffset: 42, logEndOffset: 43 })
      expect(log.producers.aborted.within(40, 43).map((one) => one.lastOffset)).to.deep.equal([41])
    }
  })

  for (const trigger of ['a write', 'an ISR check']) {
    it(`aborts them at ${trigger} if the disk was full at the promotion`, async () => {
      await copy(batch(40, inTransaction(5, 0)))
      const { log } = pair.replica(1)
      const { replicas } = pair.brokers[0]!
      log.health.admitProduced = () => fault('KAFKA_STORAGE_ERROR', 'the disk is full')
      await promote(1)
      await pair.time.advance(1_000)
      await pair.time.result(replicas.checkIsrs())
      expect(log.logEndOffset).to.equal(41)
      log.health.admitProduced = () => undefined
      await pair.time.result<unknown>(trigger === 'a write' ? send() : replicas.checkIsrs())
      expect(log.producers.aborted.within(40, 43).map((one) => one.lastOffset)).to.deep.equal([41])
    })
  }
})
