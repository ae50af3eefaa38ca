// Tests the leader state of a partition: follower progress, ISR proposals, the high watermark and parked requests.

import { expect } from 'chai'

import { CONTROLLER, LeadershipCheck } from '../../../../broker/replica/replication/leadership-check.ts'
import type { PartitionLeader } from '../../../../broker/replica/partition-leader.ts'
import type { Partition } from '../../../../broker/replica/partition.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { withChange, type PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { batch } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const LAG_MAX_MS = 10_000

/** A fixture in which broker 1 leads `orders-0`. The test acts as followers 2 and 3 and as the controller. */
class LeaderFixture {
  readonly time = new FakeTime()
  readonly woken: string[] = []
  broker!: ReplicaFixture

  async start(change: Partial<PartitionImage> = {}): Promise<this> {
    this.broker = await start(this.time, fakeData(this.time), { 'replica.lag.time.max.ms': String(LAG_MAX_MS) })
    await this.broker.apply(
      ...brokers(1, 2, 3),
      ...topic(TOPIC_ID, 'orders', [1, 2, 3]).map((record) =>
        record.kind === 'partition' ? { ...record, ...change } : record
      )
    )
    return this
  }

  get partition(): Partition {
    return this.broker.replicas.partition(TOPIC_ID, 0)!
  }
  get leader(): PartitionLeader {
    return this.partition.leader!
  }
  get highWatermark(): number {
    return this.partition.log.highWatermark
  }

  /** Appends single-record batches, and waits until the leader has flushed them. */
  async append(count: number): Promise<void> {
    for (let left = count; left > 0; left--) this.leader.append(batch(0))
    await this.time.until('all is flushed', () => this.partition.log.flushedOffset === this.partition.log.logEndOffset)
  }

  ack(replicaId: number, offset: number, more: { brokerEpoch?: number; leaderEpoch?: number; start?: number } = {}) {
    const { brokerEpoch = replicaId, leaderEpoch = this.partition.leaderEpoch, start: logStartOffset = 0 } = more
    this.leader.acknowledge({ replicaId, brokerEpoch, leaderEpoch, offset, logStartOffset })
  }

  produce(endOffset: number): void {
    this.leader.awaitHighWatermark(endOffset, (code) => {
      this.woken.push(`${endOffset}: ${code}`)
    })
  }

  /**
   * Applies `change` to the partition's metadata, as the controller would. Only the partition epoch is incremented, not
   * the leader epoch.
   */
  decide(change: Partial<PartitionImage>): void {
    const { image } = this.partition
    this.partition.update(withChange(image, { partitionEpoch: image.partitionEpoch + 1, ...change }))
  }
}

describe('partition leader, high watermark', () => {
  it('follows the slowest in-sync replica, and completes the produce requests below it', async () => {
    const led = await new LeaderFixture().start()
    await led.append(2)
    led.produce(1)
    led.produce(2)
    led.ack(2, 2)
    expect([led.highWatermark, led.woken]).to.deep.equal([0, []])
    led.ack(3, 1)
    expect([led.highWatermark, led.woken]).to.deep.equal([1, ['1: 0']])
    led.ack(3, 2)
    expect([led.highWatermark, led.woken]).to.deep.equal([2, ['1: 0', '2: 0']])
    led.produce(2)
    expect(led.woken).to.deep.equal(['1: 0', '2: 0', '2: 0'])
    await led.broker.stop()
  })

  it('ignores acknowledgements with a stale leader or broker epoch, or beyond the log end', async () => {
    const led = await new LeaderFixture().start({ isr: [1, 2] })
    await led.append(2)
    led.ack(2, 0)
    led.ack(2, 2, { leaderEpoch: 7 })
    led.ack(2, 2, { brokerEpoch: 1 })
    led.ack(2, 3)
    led.ack(9, 2)
    expect([led.highWatermark, led.leader.followers.get(2)!.ackOffset]).to.deep.equal([0, 0])
    expect(led.broker.ports.logger.texts('error')).to.deep.equal([
      'ignoring follower acknowledgement beyond the log end offset'
    ])
    await led.broker.stop()
  })

  it('discards the earlier progress of a follower that has restarted', async () => {
    const led = await new LeaderFixture().start({ isr: [1, 2] })
    await led.append(3)
    led.ack(2, 2)
    led.ack(2, 1, { brokerEpoch: 12 })
    expect([led.highWatermark, led.leader.followers.get(2)!.ackOffset]).to.deep.equal([2, 1])
    led.ack(2, 3, { brokerEpoch: 12 })
    expect(led.highWatermark).to.equal(3)
    await led.broker.stop()
  })
})

describe('partition leader, ISR', () => {
  it('proposes once to remove a lagging member, and counts it until the controller decides', async () => {
    const led = await new LeaderFixture().start()
    await led.append(1)
    led.produce(1)
    await led.time.advance(LAG_MAX_MS)
    led.ack(2, 1)
    led.leader.checkIsr()
    expect(led.broker.proposals).to.deep.equal([])
    await led.time.advance(1_000)
    for (let times = 0; times < 2; times++) led.leader.checkIsr()
    expect([led.broker.proposals, led.highWatermark]).to.deep.equal([[[1, 2]], 0])
    led.decide({ isr: [1, 2] })
    expect([led.highWatermark, led.woken, led.leader.proposedIsr]).to.deep.equal([1, ['1: 0'], undefined])
    await led.broker.stop()
  })

  it('proposes to add a follower that has caught up, and waits for it from then on', async () => {
    const led = await new LeaderFixture().start({ isr: [1, 2] })
    await led.append(1)
    led.ack(2, 1)
    led.ack(3, 0)
    expect([led.highWatermark, led.broker.proposals]).to.deep.equal([1, []])
    led.ack(3, 1)
    expect(led.broker.proposals).to.deep.equal([[1, 2, 3]])
    await led.append(1)
    led.ack(2, 2)
    expect(led.highWatermark).to.equal(1)
    led.leader.onIsrRejected()
    expect([led.highWatermark, led.leader.proposedIsr]).to.deep.equal([2, undefined])
    await led.broker.stop()
  })

  it('does not propose a follower that is fenced or whose acknowledgements have a stale broker epoch', async () => {
    const led = await new LeaderFixture().start({ isr: [1, 2] })
    led.ack(3, 0, { brokerEpoch: 30 })
    expect(led.broker.proposals).to.deep.equal([])
    await led.broker.apply({ kind: 'brokerChange', brokerId: 3, brokerEpoch: 3, fenced: true })
    led.ack(3, 0, { brokerEpoch: 31 })
    expect(led.broker.proposals).to.deep.equal([])
    await led.broker.stop()
  })

  it('proposes only itself after an unclean election, and then its followers', async () => {
    const led = await new LeaderFixture().start({ isr: [1], leaderRecovering: true })
    led.ack(2, 0)
    expect(led.broker.proposals).to.deep.equal([[1]])
    led.decide({ leaderRecovering: false })
    expect(led.broker.proposals).to.deep.equal([[1], [1, 2]])
    await led.broker.stop()
  })

  it('tracks replicas that are added to or removed from the partition', async () => {
    const led = await new LeaderFixture().start()
    led.decide({ replicas: [1, 3, 4], isr: [1, 3] })
    expect([...led.leader.followers.keys()]).to.deep.equal([3, 4])
    await led.broker.stop()
  })
})

describe('partition leader, record deletion', () => {
  it('completes once the deletion is durable on all in-sync replicas', async () => {
    const led = await new LeaderFixture().start({ isr: [1, 2] })
    await led.append(3)
    led.ack(2, 3)
    led.leader.deleteRecordsBefore(2, (code) => {
      led.woken.push(`deleted: ${code}`)
    })
    await led.time.advance(100)
    expect([led.partition.log.logStartOffset, led.woken]).to.deep.equal([2, []])
    led.ack(2, 3, { start: 1 })
    expect(led.woken).to.deep.equal([])
    led.ack(2, 3, { start: 2 })
    expect(led.woken).to.deep.equal(['deleted: 0'])
    await led.broker.stop()
  })
})

describe('partition leader, resignation', () => {
  const { NOT_LEADER_OR_FOLLOWER: NOT_LEADER } = ErrorCode
  for (const [title, epochs, code] of [
    ['acknowledges a produced batch in the next epoch of the same leader', [1], 0],
    ['fails a produced batch if another broker may have led in between', [2], NOT_LEADER],
    ['fails a produced batch if the next epoch is superseded before it starts', [1, 3], NOT_LEADER]
  ] as const) {
    it(title, async () => {
      const led = await new LeaderFixture().start()
      await led.append(2)
      const codes: number[] = []
      led.leader.addWaiter({ endOffset: 2, next: undefined, outlivesEpoch: true, wake: (one) => codes.push(one) })
      led.produce(2)
      const { image } = led.partition
      const changes = epochs.map((epoch) => led.partition.lead({ ...image, leaderEpoch: epoch, partitionEpoch: epoch }))
      await led.time.result(Promise.all(changes))
      led.ack(2, 2)
      expect(codes).to.not.include(0)
      led.ack(3, 2)
      expect([codes, led.woken]).to.deep.equal([[code], [`2: ${NOT_LEADER}`]])
      await led.broker.stop()
    })
  }

  it('fails parked requests and is discarded when another replica becomes leader', async () => {
    const led = await new LeaderFixture().start()
    await led.append(2)
    led.produce(2)
    const { leader, partition } = led
    await led.broker.apply({ kind: 'partitionChange', topicId: TOPIC_ID, partition: 0, partitionEpoch: 1, leader: 2 })
    expect([led.woken, partition.leader, partition.role]).to.deep.equal([
      [`2: ${ErrorCode.NOT_LEADER_OR_FOLLOWER}`],
      undefined,
      'follower'
    ])
    expect([leader.followers.size, led.broker.replicas.waiterLimit.used]).to.deep.equal([0, 0])
    await led.broker.apply({ kind: 'partitionChange', topicId: TOPIC_ID, partition: 0, partitionEpoch: 2, leader: 1 })
    expect(partition.leader).to.not.equal(leader)
    expect([partition.leader!.epochStartOffset, partition.leader!.knowsCommittedEnd]).to.deep.equal([2, false])
    await led.broker.stop()
  })
})

describe('partition leader, eligible replicas', () => {
  const ALONE = { isr: [1], eligible: [2] }

  it('keeps them eligible until it has a record to commit, and commits only once they are not', async () => {
    const led = await new LeaderFixture().start(ALONE)
    led.leader.checkIsr()
    expect(led.broker.proposals).to.deep.equal([])
    await led.append(1)
    expect([led.highWatermark, led.broker.proposals]).to.deep.equal([0, [[1]]])
    led.decide({ eligible: [] })
    expect(led.highWatermark).to.equal(1)
    await led.broker.stop()
  })

  it('keeps them eligible below min.insync.replicas, until that setting is lowered', async () => {
    const led = await new LeaderFixture().start(ALONE)
    const { config } = led.partition
    led.partition.setConfig({ ...config, 'min.insync.replicas': 2 })
    await led.append(1)
    expect(led.broker.proposals).to.deep.equal([])
    led.partition.setConfig(config)
    expect([led.highWatermark, led.broker.proposals]).to.deep.equal([0, [[1]]])
    await led.broker.stop()
  })

  it('does not confirm a trim while one of them could bring the records back', async () => {
    const led = await new LeaderFixture().start({ isr: [1, 2] })
    await led.append(1)
    led.ack(2, 1)
    led.decide(ALONE)
    led.leader.deleteRecordsBefore(1, () => led.woken.push('trimmed'))
    await led.time.until('the leader proposes', () => led.broker.proposals.length > 0)
    await led.time.until('the start is saved', () => led.partition.log.checkpoint.savedLogStart === 1)
    expect(led.woken).to.deep.equal([])
    led.decide({ eligible: [] })
    expect(led.woken).to.deep.equal(['trimmed'])
    await led.broker.stop()
  })

  it('asks the controller whether one of them has replaced it', async () => {
    const led = await new LeaderFixture().start(ALONE)
    const fetchLeaderEpoch = (id: number) => Promise.resolve(id === CONTROLLER ? 99 : undefined)
    const check = new LeadershipCheck({ timers: led.time, fetchLeaderEpoch }, led.partition)
    expect(await led.time.result(check.confirm())).to.equal(false)
    await led.broker.stop()
  })
})
