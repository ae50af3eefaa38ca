// A leader and a follower, each with its own disk, on a network that can be partitioned.

import { replicaService } from '../../../../broker/listener/grpc/replica-service.ts'
import type { Partition } from '../../../../broker/replica/partition.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { batch } from '../log/samples.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { failOnInternalError, fakeData, FakeMetrics, type FakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from './replica-fixture.ts'

export const TOPIC_ID = '1'.repeat(32)

/** A fixture in which brokers 1 and 2 each have a replica of `orders-0`, and broker 1 is the leader. */
export class ReplicaPair {
  readonly time = new FakeTime()
  readonly network = new FakeNetwork(this.time)
  readonly data: readonly [FakeData, FakeData] = [fakeData(this.time), fakeData(this.time)]
  readonly metrics = new FakeMetrics()
  readonly brokers: ReplicaFixture[] = []
  #partitionEpoch = 0

  async start(...records: readonly MetadataRecord[]): Promise<this> {
    for (const [index, data] of this.data.entries()) {
      const broker = await start(
        this.time,
        data,
        {},
        {
          brokerId: index + 1,
          network: this.network,
          metrics: this.metrics
        }
      )
      await broker.ports.network.listen(
        `b${index + 1}`,
        replicaService({
          brokerId: index + 1,
          timers: this.time,
          windowBytes: 1024 * 1024,
          throttle: broker.replicas.leaderThrottle,
          onInternalError: failOnInternalError,
          partition: (topicId, partition) => broker.replicas.partition(topicId, partition),
          onFollowerLost: () => {}
        })
      )
      this.brokers.push(broker)
    }
    await this.apply([...brokers(1, 2), ...topic(TOPIC_ID, 'orders', [1, 2]), ...records])
    return this
  }

  async apply(records: readonly MetadataRecord[]): Promise<void> {
    for (const broker of this.brokers) await broker.apply(...records)
  }

  async elect(leader: number, isr = [1, 2]): Promise<void> {
    await this.apply([
      {
        kind: 'partitionChange',
        topicId: TOPIC_ID,
        partition: 0,
        partitionEpoch: ++this.#partitionEpoch,
        leader,
        isr
      }
    ])
  }

  replica(brokerId: number): Partition {
    return this.brokers[brokerId - 1]!.replicas.partition(TOPIC_ID, 0)!
  }

  append(brokerId: number, count: number): void {
    for (let left = count; left > 0; left--) this.replica(brokerId).leader!.append(batch(0))
  }

  /** Waits until both logs end at `end` and all records are committed. */
  async agree(end: number): Promise<void> {
    await this.time.until(`both have ${end} records`, () =>
      [1, 2].every((id) => {
        const { log } = this.replica(id)
        return log.logEndOffset === end && log.highWatermark === end
      })
    )
  }

  async stop(): Promise<void> {
    for (const broker of this.brokers) await broker.stop()
  }
}
