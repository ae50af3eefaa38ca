// Tests that the delivery state of a share group survives moves and the loss of its leader, its coordinator or all
// brokers.

import { expect } from 'chai'

import { othersOf, restoreAll } from '../../../../support/cluster-fixture.ts'
import { until } from '../../../../support/ledger.ts'
import { accept, reject, release, summaryOf } from '../../../../support/share-member.ts'
import { HOUR_MS, numbers, useQueues, type TestQueue } from './queue-fixture.ts'

describe('a share group during failures @slow', () => {
  const queues = useQueues({ brokers: 3 })

  /**
   * Returns a queue whose leader is not its coordinator. Offset 0 is held, 1 is accepted, 2 is waiting for a retry,
   * 3 is rejected, 4 has failed once and is available, and 5 has not been delivered.
   */
  async function inEveryState(replicas = 3) {
    const { cluster } = queues.base
    const queue = await queues.create({ 'share.retry.backoff.ms': HOUR_MS })
    const coordinator = await queue.coordinator()
    const [leader, other] = othersOf(coordinator) as [number, number]
    await queue.recreateTopic({ assignment: [[leader, other, coordinator].slice(0, replicas)] })
    await queue.write(numbers(6))
    const member = await queue.member()
    const closing = await queue.member()
    await member.take(4)
    await closing.take(1)
    await closing.acknowledge([], { shareSessionEpoch: -1 })
    expect(await member.acknowledge([accept(1), release(2), reject(3)])).to.equal('NONE')
    return { queue, member, leader: cluster.broker(leader), coordinator: cluster.broker(coordinator), other }
  }

  /** The lock on offset 0 is lost, and that attempt does not count. */
  async function expectRecovered(queue: TestQueue, broker?: number): Promise<void> {
    const member = await queue.member(broker === undefined ? {} : { broker })
    expect(summaryOf(await member.take(3))).to.equal('0#1 4#2 5#1')
    expect((await member.fetch()).deliveries).to.deep.equal([])
    expect(await member.acknowledge([accept(0), accept(4, 5)])).to.equal('NONE')
    await queue.untilStartOffset(2)
  }

  async function newLeader(queue: TestQueue, previous: number): Promise<number> {
    let id = previous
    await until(async () =>
      (id = await queues.base.cluster.leaderOf(queue.name, 0)) === previous ? 'no election' : undefined
    )
    return id
  }

  it('keeps its state when the partition moves, and names the new leader', async () => {
    const { member, other, queue } = await inEveryState(1)
    await queues.base.weir.admin.movePartitions([{ topic: queue.name, partition: 0, replicas: [other] }])
    await expectRecovered(queue, other)
    await until(async () => {
      const { error, partition, response } = await member.fetch()
      const hint = [error, partition?.currentLeader.leaderId, response.nodeEndpoints[0]?.nodeId].join()
      return hint === `NOT_LEADER_OR_FOLLOWER,${other},${other}` ? undefined : hint
    })
    expect(await member.acknowledge([accept(0)])).to.equal('NOT_LEADER_OR_FOLLOWER')
  })

  it('keeps its state when the leader is killed', async () => {
    const { leader, queue } = await inEveryState()
    await leader.kill()
    await expectRecovered(queue, await newLeader(queue, leader.id))
  })

  it('keeps its locks when the coordinator is killed', async () => {
    const { coordinator, member, queue } = await inEveryState()
    await coordinator.kill()
    expect(summaryOf(await member.take(2))).to.equal('4#2 5#1')
    expect(await member.acknowledge([accept(0), accept(4, 5)])).to.equal('NONE')
    await queue.untilStartOffset(2)
  })

  it('delivers the records that reuse accepted offsets after an unclean election', async () => {
    const { cluster, weir } = queues.base
    const queue = await queues.create()
    const [leader, stale] = othersOf(await queue.coordinator()).map((id) => cluster.broker(id))
    await queue.recreateTopic({ assignment: [[leader!.id, stale!.id]], configs: { 'min.insync.replicas': '1' } })
    await queue.write(['kept'])
    await stale!.kill()
    await queue.write(['lost', 'lost'])
    const member = await queue.member()
    await member.take(3)
    expect(await member.acknowledge([accept(0, 2)])).to.equal('NONE')
    await leader!.kill()
    await stale!.restart()
    await until(async () => {
      await weir.admin.electLeaders([{ topic: queue.name, partition: 0 }], { unclean: true })
      const { partitions } = await weir.admin.describeTopic(queue.name)
      return partitions[0]!.leader === stale!.id ? undefined : 'no election'
    })
    await leader!.restart()
    await queue.write(['a', 'b', 'c'])
    const deliveries = await (await queue.member()).take(3)
    expect(deliveries.map(({ value }) => value)).to.deep.equal(['a', 'b', 'c'])
  })

  it('keeps every confirmed acknowledgement when all brokers lose power', async () => {
    const { cluster } = queues.base
    const { queue } = await inEveryState()
    await Promise.all(cluster.brokers.map((broker) => broker.powerLoss()))
    await restoreAll(cluster)
    await until(async () => {
      const { isr } = (await queues.base.weir.admin.describeTopic(queue.name)).partitions[0]!
      return isr.length === 3 ? undefined : `the ISR is ${isr.join()}`
    })
    await expectRecovered(queue)
  })

  it('writes a pending dead letter from the next leader, without a consumer', async () => {
    const { weir } = queues.base
    const queue = await queues.create({ 'errors.deadletterqueue.topic.name': 'later' })
    await queue.write(['rejected'])
    const member = await queue.member()
    await member.take(1)
    expect(await member.acknowledge([reject(0)])).to.equal('NONE')
    const leader = await queues.base.cluster.leaderOf(queue.name, 0)
    await queues.base.cluster.broker(leader).kill()
    await weir.admin.createTopic({ name: 'later', assignment: [othersOf(leader)] })
    await queue.untilStartOffset(1)
    expect((await weir.admin.offsets('later', 'end'))[0]!.offset).to.be.at.least(1)
  })
})
