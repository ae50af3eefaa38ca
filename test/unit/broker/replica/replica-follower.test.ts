// Tests replication between a follower and its leader, each with its own disk, over a network that can be partitioned.

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { baseOffset } from '../../../../src/lib/records/batch.ts'
import type { ReplicaRequest } from '../../../../src/lib/rpc/messages.ts'
import { batch } from '../log/samples.ts'
import { registered, topic } from './replica-fixture.ts'
import { ReplicaPair, TOPIC_ID } from './replica-pair.ts'

describe('replica follower', () => {
  it("appends the leader's records and acknowledges them once they are on disk", async () => {
    const pair = await new ReplicaPair().start()
    pair.append(1, 3)
    expect(pair.replica(1).log.highWatermark).to.equal(0)
    await pair.agree(3)
    expect(pair.replica(2).log.flushedOffset).to.equal(3)
    await pair.stop()
  })

  it('subscribes to many partitions in requests of bounded size @slow', async () => {
    const pair = await new ReplicaPair().start()
    const sizes: number[] = []
    await pair.apply(topic('2'.repeat(32), 'many', ...Array.from({ length: 1_100 }, () => [1, 2])))
    pair.network.reset('b1', 'b2')
    pair.network.onSent = ({ from, message }) => {
      if (from === 'b2') sizes.push((message as ReplicaRequest).subscribe.length)
    }
    await pair.time.until('all are subscribed again', () => sizes.reduce((sum, size) => sum + size, 0) >= 1_101)
    expect(Math.max(...sizes)).to.equal(1_000)
    await pair.stop()
  })

  it('resubscribes after its stream breaks, without missing records', async () => {
    const pair = await new ReplicaPair().start()
    pair.append(1, 1)
    await pair.agree(1)
    pair.network.cut('b1', 'b2')
    pair.append(1, 2)
    await pair.time.advance(500)
    expect([pair.replica(2).log.logEndOffset, pair.replica(1).log.highWatermark]).to.deep.equal([1, 1])
    pair.network.healAll()
    await pair.agree(3)
    await pair.stop()
  })

  // This is a regression test for a bug that the cluster simulator found with seed 1156. A delayed registration request
  // from the broker's previous process forced the broker to register again.
  it('joins the ISR after its broker re-registers without a restart', async () => {
    const pair = await new ReplicaPair().start()
    await pair.time.advance(200)
    await pair.apply([
      ...registered(2, 9),
      { kind: 'partitionChange', topicId: TOPIC_ID, partition: 0, partitionEpoch: 1, isr: [1] }
    ])
    await pair.time.advance(1_000)
    expect(pair.brokers[0]!.proposals).to.deep.equal([[1, 2]])
    await pair.stop()
  })

  it('probes a lost leader with a few partitions, and subscribes to all once it responds', async () => {
    const pair = await new ReplicaPair().start()
    await pair.apply(topic('2'.repeat(32), 'many', ...Array.from({ length: 39 }, () => [1, 2])))
    await pair.time.advance(200)
    const queried: number[] = []
    pair.network.onSent = ({ message }) => {
      queried.push((message as Partial<ReplicaRequest>).subscribe?.length ?? 0)
    }
    pair.network.reset('b1', 'b2')
    const led = [...pair.brokers[0]!.replicas.partitions()]
    for (const { leader } of led) leader!.append(batch(0))
    await pair.time.until('all are replicated', () => led.every(({ log }) => log.highWatermark === 1))
    expect(queried.filter((count) => count > 0)).to.deep.equal([16, 24])
    await pair.stop()
  })

  it('truncates the records that its new leader does not have', async () => {
    const pair = await new ReplicaPair().start()
    pair.append(1, 2)
    await pair.agree(2)
    pair.network.cut('b1', 'b2')
    pair.append(1, 3)
    await pair.time.advance(50)
    expect([1, 2].map((id) => pair.replica(id).log.logEndOffset)).to.deep.equal([5, 2])
    await pair.elect(2)
    pair.append(2, 1)
    pair.network.healAll()
    await pair.agree(3)
    expect(pair.brokers[0]!.ports.logger.texts('info')).to.include('truncating log that diverges from the leader')
    expect(pair.brokers[0]!.ports.logger.texts('error')).to.deep.equal([])
    await pair.stop()
  })

  for (const [isr, count] of [
    [[2], 1],
    [[1, 2], 0]
  ] as const) {
    it(`counts ${count} unverified truncations below feature level 3 if the ISR is ${isr.join()}`, async () => {
      const pair = await new ReplicaPair().start()
      pair.append(1, 2)
      await pair.agree(2)
      pair.network.cut('b1', 'b2')
      pair.append(1, 3)
      await pair.elect(2, [...isr])
      pair.append(2, 1)
      pair.network.healAll()
      await pair.agree(3)
      expect(pair.metrics.counts.get('weir_unverified_truncations_total') ?? 0).to.equal(count)
      await pair.stop()
    })
  }

  it('counts a truncation below its high watermark', async () => {
    const pair = await new ReplicaPair().start()
    pair.append(1, 2)
    await pair.agree(2)
    pair.network.cut('b1', 'b2')
    pair.append(1, 3)
    await pair.time.advance(50)
    // Simulate broker 2 acknowledging these records and then losing them.
    pair.replica(1).log.setHighWatermark(5)
    await pair.elect(2)
    pair.append(2, 1)
    pair.network.healAll()
    await pair.agree(3)
    expect(pair.metrics.counts.get('weir_truncated_below_high_watermark_total')).to.equal(1)
    await pair.stop()
  })

  it("restarts at the leader's log start offset when the leader has deleted the missing records", async () => {
    const pair = await new ReplicaPair().start()
    pair.append(1, 1)
    await pair.agree(1)
    pair.network.cut('b1', 'b2')
    pair.append(1, 4)
    await pair.time.advance(50)
    const { log } = pair.replica(1)
    log.setHighWatermark(5)
    log.retention.deleteRecordsBefore(4)
    pair.network.healAll()
    await pair.agree(5)
    expect(pair.replica(2).log.logStartOffset).to.equal(4)
    await pair.stop()
  })

  for (const unreplicated of [1, 3]) {
    it(`discards ${unreplicated} batches that diverge before the leader's log start offset`, async () => {
      const pair = await new ReplicaPair().start()
      pair.append(1, 2)
      await pair.agree(2)
      pair.network.cut('b1', 'b2')
      const { log } = pair.replica(1)
      for (let baseSequence = 0; baseSequence < unreplicated; baseSequence++) {
        log.append(batch(0, { producerId: 7, producerEpoch: 0, baseSequence, transactional: true }), 0)
      }
      expect(log.producers.transactions.has(7)).to.equal(true)
      await pair.elect(2, [2])
      pair.append(2, 3)
      await pair.time.advance(50)
      pair.replica(2).log.retention.deleteRecordsBefore(3)
      pair.network.healAll()
      await pair.agree(5)
      expect([log.logStartOffset, log.lastStableOffset, log.producers.find(7)]).to.deep.equal([3, 5, undefined])
      expect(pair.metrics.counts.get('weir_truncated_below_high_watermark_total') ?? 0).to.equal(0)
      expect(pair.brokers[0]!.ports.logger.texts('warn').join()).to.not.include('compacted')
      await pair.stop()
    })
  }

  it('discards a record that diverges before the first batch of a leader that copied a compacted log', async () => {
    const pair = await new ReplicaPair().start()
    pair.network.cut('b1', 'b2')
    pair.append(1, 3)
    const { log } = pair.replica(2)
    await pair.time.result(log.truncation.truncateFullyAndStartAt(2))
    await pair.elect(1)
    expect(log.appendReplicated(batch(4, { leaderEpoch: 1 })).ok).to.equal(true)
    await pair.elect(2, [2])
    pair.network.healAll()
    await pair.agree(5)
    const read = pair.replica(1).log.read({ offset: 2, endOffset: 5, maxBytes: 1_000, atLeastOneBatch: true })
    expect(baseOffset((await pair.time.result(Promise.resolve(read))).bytes)).to.equal(4)
    await pair.stop()
  })

  // Found by swarm simulation seeds 130028, 130159 and 131131.
  for (const isAlreadyReset of [false, true]) {
    const when = isAlreadyReset ? 'if its log was reset earlier' : 'when its log is reset'
    it(`learns the producers of deleted batches ${when}, and detects their retries as the leader`, async () => {
      const pair = await new ReplicaPair().start()
      const sent = (baseSequence: number) => batch(0, { producerId: 7, producerEpoch: 0, baseSequence })
      const { log } = pair.replica(2)
      pair.network.cut('b1', 'b2')
      await pair.elect(1, [1])
      for (const sequence of [0, 1, 2]) pair.replica(1).leader!.append(sent(sequence))
      await pair.time.advance(50)
      pair.replica(1).log.retention.deleteRecordsBefore(2)
      if (isAlreadyReset) await pair.time.result(log.truncation.truncateFullyAndStartAt(2))
      pair.network.healAll()
      await pair.agree(3)
      await pair.elect(2, [2])
      // A truncation rebuilds the producer state from the files, as a restart does.
      await pair.time.result(log.truncation.truncateTo(2))
      const results = [0, 1].map((sequence) => pair.replica(2).leader!.append(sent(sequence)))
      expect(results.map((result) => result.ok && result.value.baseOffset)).to.deep.equal([0, 1])
      expect(log.logEndOffset).to.equal(2)
      await pair.stop()
    })
  }

  for (const isr of [[1, 2], [2]]) {
    it(`keeps the producer state of deleted records that the leader also had, with ISR ${isr.join()}`, async () => {
      const pair = await new ReplicaPair().start()
      pair.replica(1).leader!.append(batch(0, { producerId: 7, producerEpoch: 0, baseSequence: 0 }))
      await pair.agree(1)
      // If broker 1 is about to become a follower outside the ISR, delete the record there too. Such a follower can
      // assume that its log matches the leader's log only if both brokers have deleted the same records.
      if (isr.length === 1) pair.replica(1).leader!.deleteRecordsBefore(1, noop)
      await pair.time.advance(500)
      pair.network.cut('b1', 'b2')
      await pair.elect(2, isr)
      pair.replica(2).log.retention.deleteRecordsBefore(1)
      pair.append(2, 1)
      pair.network.healAll()
      await pair.agree(2)
      expect(pair.replica(1).log.producers.find(7)).to.not.equal(undefined)
      await pair.stop()
    })
  }

  it('deletes the records that its leader deletes, and acknowledges the deletion', async () => {
    const pair = await new ReplicaPair().start()
    pair.append(1, 3)
    await pair.agree(3)
    let code = -1
    pair.replica(1).leader!.deleteRecordsBefore(2, (got) => {
      code = got
    })
    expect(code).to.equal(-1)
    await pair.time.until('the deletion is done', () => code === 0)
    expect(pair.replica(2).log.checkpoint.savedLogStart).to.equal(2)
    await pair.stop()
  })
})
