// Tests throttled replication between three brokers on virtual time: rates, fairness, and the effect on producers.

import { expect } from 'chai'

import { replicaService } from '../../../../broker/listener/grpc/replica-service.ts'
import { MoveReports } from '../../../../broker/replica/status/move-reports.ts'
import type { Partition } from '../../../../broker/replica/partition.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import type { MetadataRecord, PartitionImage } from '../../../../src/lib/metadata/records.ts'
import { batch } from '../log/samples.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { failOnInternalError, fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const KB = 1000
const RATE = { 'move.max.bytes.per.second': String(100 * KB) }

type Settings = Readonly<Record<string, string>>

/** Brokers 1 to 3 and one topic. The ISRs change only when a test changes them. */
class Trio {
  readonly time = new FakeTime()
  readonly brokers: ReplicaFixture[] = []

  async start(settings: readonly Settings[], ...replicas: readonly (readonly number[])[]): Promise<this> {
    const { time } = this
    const network = new FakeNetwork(time)
    for (const brokerId of [1, 2, 3]) {
      const broker = await start(time, fakeData(time), settings[brokerId - 1], { brokerId, network })
      await broker.ports.network.listen(
        `b${brokerId}`,
        replicaService({
          brokerId,
          timers: time,
          windowBytes: 1024 * 1024,
          throttle: broker.replicas.leaderThrottle,
          onInternalError: failOnInternalError,
          partition: (topicId, index) => broker.replicas.partition(topicId, index),
          onFollowerLost: noop
        })
      )
      this.brokers.push(broker)
    }
    await this.apply(...brokers(1, 2, 3), ...topic(TOPIC_ID, 'orders', ...replicas))
    return this
  }

  async apply(...records: readonly MetadataRecord[]): Promise<void> {
    for (const broker of this.brokers) await broker.apply(...records)
  }

  state(partition: number): PartitionImage {
    return this.brokers[0]!.image().topics.get(TOPIC_ID)!.partitions[partition]!
  }

  change(partition: number, change: Partial<PartitionImage>): Promise<void> {
    const partitionEpoch = this.state(partition).partitionEpoch + 1
    return this.apply({ kind: 'partitionChange', topicId: TOPIC_ID, partition, partitionEpoch, ...change })
  }

  add(partition: number, id: number): Promise<void> {
    return this.change(partition, { replicas: [...this.state(partition).replicas, id], adding: [id] })
  }

  replica(brokerId: number, partition: number): Partition {
    return this.brokers[brokerId - 1]!.replicas.partition(TOPIC_ID, partition)!
  }

  append(partition: number, bytes: number, batchBytes = 2 * KB): void {
    const { leader } = this.replica(this.state(partition).leader, partition)
    for (let left = bytes; left > 0; left -= batchBytes) leader!.append(batch(0, { valueBytes: batchBytes - 70 }))
  }

  /** Returns how many kB each replica receives in the next `ms`. A replica is given as [broker id, partition]. */
  async received(ms: number, ...replicas: readonly (readonly [number, number])[]): Promise<number[]> {
    const sizes = () => replicas.map(([id, partition]) => this.replica(id, partition).log.sizeBytes / KB)
    const before = sizes()
    await this.time.advance(ms)
    return sizes().map((size, index) => size - before[index]!)
  }
}

describe('replication throttle', () => {
  let trio: Trio
  afterEach(async () => {
    for (const broker of trio.brokers) await broker.stop()
  })

  it("shares the leader's rate equally between partitions, regardless of their batch sizes", async () => {
    trio = await new Trio().start([RATE], [1], [1])
    trio.append(0, 400 * KB)
    trio.append(1, 400 * KB, 20 * KB)
    await trio.add(0, 2)
    await trio.add(1, 3)
    for (const kB of await trio.received(4_000, [2, 0], [3, 1])) expect(kB).to.be.closeTo(200, 25)
  })

  it("shares the follower's rate between leaders, and keeps it smooth", async () => {
    trio = await new Trio().start([{}, {}, RATE], [1], [2])
    for (const partition of [0, 1]) {
      trio.append(partition, 200 * KB)
      await trio.add(partition, 3)
    }
    await trio.time.advance(200)
    for (let step = 0; step < 8; step++) {
      for (const kB of await trio.received(250, [3, 0], [3, 1])) expect(kB).to.be.closeTo(12.5, 3)
    }
  })

  it('stops throttling a replica once it is in sync', async () => {
    trio = await new Trio().start([RATE, RATE], [1])
    trio.append(0, 1_000 * KB, 200 * KB)
    await trio.add(0, 2)
    await trio.time.advance(50)
    await trio.change(0, { isr: [1, 2] })
    await trio.time.advance(200)
    expect(trio.replica(2, 0).log.logEndOffset).to.equal(5)
  })

  it('never delays commits, even if the new replica stays just behind the leader', async () => {
    trio = await new Trio().start([RATE, RATE, RATE], [1, 2])
    trio.append(0, 100 * KB)
    await trio.add(0, 3)
    const { log } = trio.replica(1, 0)
    for (let step = 0; step < 40; step++) {
      trio.append(0, 10 * KB, 10 * KB)
      await trio.time.advance(100)
      expect(log.highWatermark, `step ${step}`).to.equal(log.logEndOffset)
    }
    expect(trio.replica(3, 0).log.logEndOffset).to.be.within(log.logEndOffset / 2, log.logEndOffset - 1)
  })

  for (const [role, id] of [['leader', 1] as const, ['follower', 2] as const]) {
    it(`applies Kafka's ${role} rate to the listed replicas that are out of sync`, async () => {
      const settings = { ...RATE, [`${role}.replication.throttled.rate`]: String(200 * KB) }
      const key = `${role}.replication.throttled.replicas`
      trio = await new Trio().start(id === 1 ? [settings, RATE] : [RATE, settings], [1], [1, 2], [1])
      await trio.apply({ kind: 'config', scope: 'topic', name: TOPIC_ID, key, value: `0:${id}, 1:${id},2:3` })
      for (const partition of [0, 2]) trio.append(partition, 800 * KB, 10 * KB)
      await trio.time.advance(100)
      for (const partition of [0, 2]) await trio.change(partition, { replicas: [1, 2] })
      trio.append(1, 800 * KB, 10 * KB)
      const [listed] = await trio.received(2_000, [2, 0])
      expect(listed).to.be.closeTo(400, 60)
      for (const partition of [1, 2]) expect(trio.replica(2, partition).log.logEndOffset).to.equal(80)
      await trio.apply({ kind: 'config', scope: 'topic', name: TOPIC_ID, key, value: null })
      await trio.time.advance(200)
      expect(trio.replica(2, 0).log.logEndOffset).to.equal(80)
    })
  }

  it('reports the remaining bytes, the copy rate and the inflow', async () => {
    trio = await new Trio().start([RATE], [1])
    const [leader] = trio.brokers
    const reports = new MoveReports({
      clock: trio.time,
      image: leader!.image,
      partition: (topicId, index) => leader!.replicas.partition(topicId, index)
    })
    trio.append(0, 400 * KB)
    expect(reports.take()).to.deep.equal({})
    await trio.add(0, 2)
    await trio.time.advance(500)
    reports.take()
    expect(reports.take()).to.deep.equal({})
    trio.append(0, 40 * KB)
    await trio.time.advance(2_000)
    const [copy] = reports.take().moves!.copies
    expect(copy).to.include({ partition: 0, replicaId: 2, measuredMs: 2_000 })
    expect(copy!.totalBytes / KB).to.be.closeTo(440, 2)
    expect(copy!.remainingBytes / KB).to.be.closeTo(180, 10)
    expect(copy!.bytesPerSecond / KB).to.be.closeTo(100, 5)
    expect(copy!.inflowBytesPerSecond / KB).to.be.closeTo(20, 1)
  })
})
