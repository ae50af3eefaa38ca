// Tests ISR proposals that are accepted, rejected, superseded by newer metadata, or left without a response.

import { expect } from 'chai'

import { ControllerLink } from '../../../../broker/cluster/controller-link.ts'
import { IsrUpdates } from '../../../../broker/replica/replication/isr-updates.ts'
import type { Partition } from '../../../../broker/replica/partition.ts'
import { fault, weirError, type ErrorName } from '../../../../src/lib/base/error-code.ts'
import { unary } from '../../../../src/lib/ports.ts'
import type { AlterPartitionsRequest } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { okStatus, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, registered, start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)

/**
 * A fixture in which broker 1 leads two partitions, and broker 2 is a follower outside their ISRs. The test sets the
 * controller's responses.
 */
class IsrFixture {
  readonly time = new FakeTime()
  readonly network = new FakeNetwork(this.time)
  readonly requests: AlterPartitionsRequest[] = []
  /** The error that the fake controller returns from now on, or 'silence' to make it stop responding. */
  response: ErrorName | 'silence' | undefined
  /** The number of changes that the fake controller has made to a partition after accepting its proposal. */
  laterChanges = 0
  /** The status of each response as a whole. */
  status = okStatus
  broker!: ReplicaFixture
  updates!: IsrUpdates

  async start(): Promise<this> {
    const { network, time } = this
    this.broker = await start(time, fakeData(time), {}, { network })
    await this.broker.apply(...brokers(1, 2), ...topic(TOPIC_ID, 'orders', [1, 2], [1, 2]))
    for (const partition of [0, 1]) {
      await this.broker.apply({ kind: 'partitionChange', topicId: TOPIC_ID, partition, partitionEpoch: 1, isr: [1] })
    }
    await network.node('c1').listen('c1', [
      unary(methods.brokerLink.alterPartitions, async (request) => {
        this.requests.push(request)
        if (this.response === 'NOT_CONTROLLER') throw weirError(this.response, 'deposed by the test')
        if (this.response === 'silence')
          return new Promise<never>(() => {
            /* Never responds. */
          })
        const status = this.response === undefined ? okStatus : statusOf(fault(this.response, 'rejected by the test'))
        return {
          status: this.status,
          partitions: request.partitions.map(({ leaderEpoch, newIsr, partition, partitionEpoch, topicId }) => ({
            topicId,
            partition,
            status,
            leaderEpoch,
            partitionEpoch: partitionEpoch + 1 + this.laterChanges,
            eligible: [],
            isr: newIsr.map(({ brokerId }) => brokerId)
          }))
        }
      })
    ])
    this.updates = new IsrUpdates({
      brokerId: 1,
      timers: time,
      logger: this.broker.ports.logger,
      brokerEpoch: () => 1,
      brokerEpochOf: () => -1,
      link: new ControllerLink({
        clock: time,
        timers: time,
        network: network.node('b1'),
        logger: this.broker.ports.logger,
        controllers: () => [{ id: 1, address: 'c1' }]
      })
    })
    return this
  }

  partition(index: number): Partition {
    return this.broker.replicas.partition(TOPIC_ID, index)!
  }

  /** Makes the follower catch up, so that the leader proposes adding the follower to the ISR. */
  join(index: number): void {
    const { length } = this.broker.proposals
    const partition = this.partition(index)
    partition.leader!.acknowledge({ replicaId: 2, brokerEpoch: 2, leaderEpoch: 0, offset: 0, logStartOffset: 0 })
    expect(this.broker.proposals.length, 'one proposal').to.equal(length + 1)
    this.updates.propose(partition, this.broker.proposals[length]!)
  }

  async stop(): Promise<void> {
    this.updates.close()
    await this.broker.stop()
  }
}

describe('ISR proposals', () => {
  it('stay pending and are retried if the whole request fails', async () => {
    const proposing = await new IsrFixture().start()
    proposing.status = statusOf(fault('STALE_BROKER_EPOCH', 'rejected by the test'))
    proposing.join(0)
    await proposing.time.advance(10)
    expect(proposing.partition(0).image.isr).to.deep.equal([1])
    expect(proposing.partition(0).leader!.proposedIsr).to.deep.equal([1, 2])
    proposing.status = okStatus
    await proposing.time.advance(2_000)
    expect(proposing.partition(0).image.isr).to.deep.equal([1, 2])
    await proposing.stop()
  })

  it('from one tick share a request, and take effect as soon as they are accepted', async () => {
    const proposing = await new IsrFixture().start()
    for (const index of [0, 1]) proposing.join(index)
    await proposing.time.advance(10)
    expect(
      proposing.requests.map(({ partitions }) =>
        partitions.map(({ newIsr, partition, partitionEpoch }) => [
          partition,
          partitionEpoch,
          ...newIsr.map((member) => `${member.brokerId} of ${member.brokerEpoch}`)
        ])
      )
    ).to.deep.equal([
      [
        [0, 1, '1 of 1', '2 of 2'],
        [1, 1, '1 of 1', '2 of 2']
      ]
    ])
    for (const index of [0, 1]) {
      const { image, leader } = proposing.partition(index)
      expect([image.isr, image.partitionEpoch, leader!.proposedIsr]).to.deep.equal([[1, 2], 2, undefined])
    }
    await proposing.stop()
  })

  it('are retried until there is a response, and count toward the maximal ISR meanwhile', async () => {
    const proposing = await new IsrFixture().start()
    proposing.response = 'silence'
    proposing.join(0)
    await proposing.time.advance(2_500)
    expect([proposing.requests.length, proposing.partition(0).leader!.proposedIsr]).to.deep.equal([3, [1, 2]])
    proposing.response = undefined
    await proposing.time.advance(1_000)
    expect(proposing.partition(0).image.isr).to.deep.equal([1, 2])
    await proposing.stop()
  })

  it('are marked as retries, and keep the broker epoch in which the follower caught up', async () => {
    const proposing = await new IsrFixture().start()
    proposing.response = 'silence'
    proposing.join(0)
    await proposing.time.advance(10)
    await proposing.broker.apply(...registered(2, 20))
    const ack = { replicaId: 2, brokerEpoch: 20, leaderEpoch: 0, offset: 0, logStartOffset: 0 }
    proposing.partition(0).leader!.acknowledge(ack)
    await proposing.time.advance(1_500)
    const sent = proposing.requests.map(({ partitions: [first] }) => [first!.isRetry, first!.newIsr[1]])
    expect(sent).to.deep.equal([false, true].map((isRetry) => [isRetry, { brokerId: 2, brokerEpoch: 2 }]))
    await proposing.stop()
  })

  it('are marked as retries after NOT_CONTROLLER, because a deposed controller may have appended them', async () => {
    const proposing = await new IsrFixture().start()
    proposing.response = 'NOT_CONTROLLER'
    proposing.join(0)
    await proposing.time.advance(10)
    proposing.response = undefined
    await proposing.time.advance(100)
    expect(proposing.requests.map(({ partitions: [first] }) => first!.isRetry)).to.deep.equal([false, true])
    expect(proposing.partition(0).image.isr).to.deep.equal([1, 2])
    await proposing.stop()
  })

  it('are dropped when the new member is ineligible, and can be proposed again', async () => {
    const proposing = await new IsrFixture().start()
    proposing.response = 'INELIGIBLE_REPLICA'
    proposing.join(0)
    await proposing.time.advance(1_000)
    expect([proposing.requests.length, proposing.partition(0).leader!.proposedIsr]).to.deep.equal([1, undefined])
    proposing.response = undefined
    proposing.join(0)
    await proposing.time.advance(10)
    expect(proposing.partition(0).image.isr).to.deep.equal([1, 2])
    await proposing.stop()
  })

  it('stay pending without a retry when the controller has newer metadata', async () => {
    const proposing = await new IsrFixture().start()
    proposing.response = 'INVALID_UPDATE_VERSION'
    proposing.join(0)
    await proposing.time.advance(5_000)
    expect([proposing.requests.length, proposing.partition(0).leader!.proposedIsr]).to.deep.equal([1, [1, 2]])
    await proposing.broker.apply({
      kind: 'partitionChange',
      topicId: TOPIC_ID,
      partition: 0,
      partitionEpoch: 2,
      isr: [1]
    })
    expect(proposing.broker.proposals.length, 'proposed anew').to.equal(2)
    await proposing.stop()
  })

  it('do not hide a reassignment that started before the response to a retry', async () => {
    const proposing = await new IsrFixture().start()
    proposing.laterChanges = 1
    proposing.join(0)
    await proposing.time.advance(5_000)
    const { leader } = proposing.partition(0)
    expect([proposing.requests.length, leader!.proposedIsr]).to.deep.equal([1, [1, 2]])
    const change = { kind: 'partitionChange', topicId: TOPIC_ID, partition: 0 } as const
    await proposing.broker.apply({ ...change, partitionEpoch: 2, isr: [1, 2] })
    await proposing.broker.apply(...brokers(3), { ...change, partitionEpoch: 3, replicas: [1, 2, 3], adding: [3] })
    expect([[...leader!.followers.keys()], leader!.proposedIsr]).to.deep.equal([[2, 3], undefined])
    await proposing.stop()
  })

  it('have no effect when leadership moved before the response', async () => {
    const proposing = await new IsrFixture().start()
    proposing.join(0)
    const { image } = proposing.partition(0)
    const leads = proposing.partition(0).follow({ ...image, leader: 2, leaderEpoch: 1, partitionEpoch: 2 })
    await proposing.time.result(leads)
    await proposing.time.advance(2_000)
    expect([proposing.partition(0).image.isr, proposing.partition(0).role]).to.deep.equal([[1], 'follower'])
    await proposing.stop()
  })
})
