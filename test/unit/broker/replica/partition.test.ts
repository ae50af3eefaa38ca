// Tests the role changes of a replica, and which requests it serves in each role.

import { expect } from 'chai'

import type { Partition } from '../../../../broker/replica/partition.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import type { PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { batch } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)

async function hostPartition(
  time: FakeTime
): Promise<{ readonly broker: ReplicaFixture; readonly partition: Partition }> {
  const broker = await start(time, fakeData(time))
  await broker.apply(...topic(TOPIC_ID, 'orders', [1, 2]))
  return { broker, partition: broker.replicas.partition(TOPIC_ID, 0)! }
}

function nextEpoch(image: PartitionImage, leader: number): PartitionImage {
  return { ...image, leader, leaderEpoch: image.leaderEpoch + 1, partitionEpoch: image.partitionEpoch + 1 }
}

describe('partition', () => {
  it('returns distinct errors for a stale epoch, an unknown epoch and the wrong role', async () => {
    const time = new FakeTime()
    const { broker, partition } = await hostPartition(time)
    await time.result(partition.lead(nextEpoch(partition.image, 1)))
    const codes = () =>
      [-1, 0, 1, 2].map((epoch) =>
        [partition.checkLeader(epoch), partition.checkReplica(epoch)]
          .map((code) => (code === 0 ? 'ok' : errorName(code)))
          .join(' ')
      )
    const wrong = ['FENCED_LEADER_EPOCH FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH UNKNOWN_LEADER_EPOCH']
    expect(codes()).to.deep.equal(['ok ok', wrong[0], 'ok ok', wrong[1]])
    await time.result(partition.follow({ ...partition.image }))
    expect(codes()).to.deep.equal(['NOT_LEADER_OR_FOLLOWER ok', wrong[0], 'NOT_LEADER_OR_FOLLOWER ok', wrong[1]])
    partition.retire(0)
    expect(codes()[0]).to.equal('NOT_LEADER_OR_FOLLOWER NOT_LEADER_OR_FOLLOWER')
    await broker.stop()
  })

  it('takes only the latest role when role changes overlap', async () => {
    const time = new FakeTime()
    const { broker, partition } = await hostPartition(time)
    const roles: string[] = []
    const second = nextEpoch(partition.image, 1)
    const third = nextEpoch(second, 2)
    const changes = [partition.lead(second), partition.follow(third)]
    for (const change of changes)
      void change.then(() => {
        roles.push(partition.role)
      })
    expect(partition.role).to.equal('offline')
    await time.result(Promise.all(changes))
    expect([roles, partition.leaderEpoch]).to.deep.equal([['offline', 'follower'], 2])
    await broker.stop()
  })

  it('notifies its watchers once when it loses leadership', async () => {
    const time = new FakeTime()
    const { broker, partition } = await hostPartition(time)
    const seen: string[] = []
    partition.watchers.add({
      appended: () => {
        seen.push('appended')
      },
      highWatermarkMoved: () => {
        seen.push('high watermark')
      },
      lost: (code) => {
        seen.push(errorName(code))
      }
    })
    partition.leader!.append(batch(0))
    await time.result(partition.follow(nextEpoch(partition.image, 2)))
    partition.followHighWatermark(1)
    expect(seen).to.deep.equal(['appended', 'NOT_LEADER_OR_FOLLOWER'])
    await broker.stop()
  })

  it('ignores an image that is not newer than its own (KAFKA-13790)', async () => {
    const time = new FakeTime()
    const { broker, partition } = await hostPartition(time)
    partition.update({ ...partition.image, partitionEpoch: 5, isr: [1] })
    for (const partitionEpoch of [4, 5]) partition.update({ ...partition.image, partitionEpoch, isr: [1, 2] })
    expect(partition.image.isr).to.deep.equal([1])
    await broker.stop()
  })

  it("follows the leader's high watermark and log start offset within its own log, and reports its lag", async () => {
    const time = new FakeTime()
    const { broker, partition } = await hostPartition(time)
    const { log } = partition
    for (let count = 0; count < 3; count++) partition.leader!.append(batch(0))
    await time.result(partition.follow(nextEpoch(partition.image, 2)))
    partition.followHighWatermark(2)
    partition.followHighWatermark(1)
    expect([log.highWatermark, partition.offsetLag]).to.deep.equal([2, 0])
    partition.followHighWatermark(10)
    partition.followLogStart(1)
    expect([log.highWatermark, log.logStartOffset, partition.offsetLag]).to.deep.equal([3, 1, 7])
    await broker.stop()
  })
})
