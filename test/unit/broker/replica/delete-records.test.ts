// Tests DeleteRecords on the leader: the valid offset range, and when the request completes.

import { expect } from 'chai'

import { deleteRecordsBefore } from '../../../../broker/replica/delete-records.ts'
import type { PartitionLeader } from '../../../../broker/replica/partition-leader.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { batch } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const TIMEOUT_MS = 1_000

/**
 * Starts broker 1 as the leader of `orders-0` with five records. Broker 2 has the first four, so the last is
 * uncommitted.
 */
async function startWithRecords(time: FakeTime, settings: Readonly<Record<string, string>> = {}) {
  const broker = await start(time, fakeData(time), settings)
  await broker.apply(...topic(TOPIC_ID, 'orders', [1, 2]))
  const partition = broker.replicas.partition(TOPIC_ID, 0)!
  const leader = partition.leader!
  for (let count = 0; count < 5; count++) leader.append(batch(0))
  await time.until('all is flushed', () => partition.log.flushedOffset === 5)
  confirm(leader, 0)
  expect(partition.log.highWatermark).to.equal(4)
  return { broker, partition, leader }
}

function confirm(leader: PartitionLeader, logStartOffset: number): void {
  leader.acknowledge({ replicaId: 2, brokerEpoch: 2, leaderEpoch: 0, offset: 4, logStartOffset })
}

function requestDeletion(time: FakeTime, { ports, replicas, image }: ReplicaFixture, beforeOffset: number) {
  const response: { text?: string } = {}
  void deleteRecordsBefore(
    { ...ports, timers: time, replicas, image },
    {
      topic: 'orders',
      partition: 0,
      leaderEpoch: -1,
      beforeOffset
    },
    { principal: ANONYMOUS, timeoutMs: TIMEOUT_MS }
  ).then((result) => {
    response.text = result.ok ? String(result.value.logStartOffset) : errorName(result.fault.code)
  })
  return response
}

describe('record deletion', () => {
  it('completes once the follower has also deleted the records', async () => {
    const time = new FakeTime()
    const { broker, leader, partition } = await startWithRecords(time)
    const response = requestDeletion(time, broker, 3)
    await time.advance(100)
    expect([partition.log.logStartOffset, response.text]).to.deep.equal([3, undefined])
    confirm(leader, 3)
    await time.settle()
    expect(response.text).to.equal('3')
    await broker.stop()
  })

  it('is limited to the high watermark, which -1 selects', async () => {
    const time = new FakeTime()
    const { broker, leader, partition } = await startWithRecords(time)
    for (const offset of [5, -2]) {
      const rejected = requestDeletion(time, broker, offset)
      await time.settle()
      expect([rejected.text, partition.log.logStartOffset]).to.deep.equal(['OFFSET_OUT_OF_RANGE', 0])
    }
    const response = requestDeletion(time, broker, -1)
    await time.advance(10)
    confirm(leader, 4)
    await time.settle()
    expect(response.text).to.equal('4')
    await broker.stop()
  })

  it('times out without the follower, and is rejected at the limit on parked requests', async () => {
    const time = new FakeTime()
    const { broker } = await startWithRecords(time, { 'max.parked.requests': '1' })
    const first = requestDeletion(time, broker, 1)
    const second = requestDeletion(time, broker, 2)
    await time.advance(TIMEOUT_MS - 1)
    expect([first.text, second.text]).to.deep.equal([undefined, 'THROTTLING_QUOTA_EXCEEDED'])
    await time.advance(1)
    expect([first.text, broker.replicas.waiterLimit.used]).to.deep.equal(['REQUEST_TIMED_OUT', 0])
    await broker.stop()
  })

  it('fails when leadership is lost', async () => {
    const time = new FakeTime()
    const { broker } = await startWithRecords(time)
    const response = requestDeletion(time, broker, 1)
    await time.advance(10)
    await broker.apply({ kind: 'partitionChange', topicId: TOPIC_ID, partition: 0, partitionEpoch: 1, leader: 2 })
    expect(response.text).to.equal('NOT_LEADER_OR_FOLLOWER')
    await broker.stop()
  })
})
