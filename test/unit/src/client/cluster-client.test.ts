// Tests the cluster client and its metadata cache: bootstrapping, ignoring stale metadata, and trying another node when
// one is slow.

import { expect } from 'chai'

import { ClusterView } from '../../../../src/client/cluster/cluster-view.ts'
import { openConnection } from '../../../../src/client/connection.ts'
import type { WeirError } from '../../../../src/client/index.ts'
import { ClusterClient } from '../../../../src/client/cluster/cluster-client.ts'
import type { GetMetadataResponse } from '../../../../src/lib/rpc/messages.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { FakeCluster, addController, statusOf } from './fake-cluster.ts'

function metadataResponse(metadataOffset: number, leader: number, leaderEpoch: number): GetMetadataResponse {
  return {
    clusterId: 'fake',
    metadataOffset,
    controllerId: 1,
    brokers: [1, 2].map((id) => ({ id, address: `broker-${id}:7201`, rack: '', fenced: false })),
    topics: [
      {
        status: null,
        name: 't',
        topicId: 'a'.repeat(32),
        internal: false,
        partitions: [{ partition: 0, leader, leaderEpoch, partitionEpoch: 0, replicas: [], isr: [], eligible: [] }]
      }
    ]
  }
}

describe('ClusterView', () => {
  const leaderOf = (view: ClusterView) => view.topic('t')?.partitions[0]

  it('keeps the response with the higher metadata offset', () => {
    const view = new ClusterView()
    expect(view.update('b1', metadataResponse(10, 1, 5))).to.deep.equal(['t'])
    expect(view.update('b1', metadataResponse(9, 2, 6))).to.deep.equal([])
    expect(leaderOf(view)).to.deep.include({ leader: 1, leaderEpoch: 5 })
    expect(view.update('b1', metadataResponse(11, 2, 6))).to.deep.equal(['t'])
    expect(leaderOf(view)).to.deep.include({ leader: 2, leaderEpoch: 6, address: 'broker-2:7201' })
  })

  it('never lowers the leader epoch of a partition', () => {
    const view = new ClusterView()
    view.update('b1', metadataResponse(10, 1, 5))
    expect(view.applyLeaderHint('t', 0, { id: 2, address: 'broker-2:7201', leaderEpoch: 6 })).to.equal(true)
    expect(view.update('b1', metadataResponse(11, 1, 5))).to.deep.equal([])
    expect(leaderOf(view)).to.deep.include({ leader: 2, leaderEpoch: 6 })
    expect(view.applyLeaderHint('t', 0, { id: 1, address: 'broker-1:7201', leaderEpoch: 5 })).to.equal(false)
    expect(view.applyLeaderHint('t', 0, { id: 1, address: 'broker-1:7201', leaderEpoch: 6 })).to.equal(false)
  })

  it('resets the leader epochs when a topic is re-created', () => {
    const view = new ClusterView()
    view.update('b1', metadataResponse(10, 1, 5))
    const {
      topics: [topic],
      ...rest
    } = metadataResponse(11, 2, 0)
    view.update('b1', { ...rest, topics: [{ ...topic!, topicId: 'b'.repeat(32) }] })
    expect(leaderOf(view)).to.deep.include({ leader: 2, leaderEpoch: 0 })
  })

  it('removes a topic that is missing from a newer response, but not from an older one', () => {
    const view = new ClusterView()
    view.update('b1', metadataResponse(10, 1, 5))
    const without = (metadataOffset: number): GetMetadataResponse => ({
      ...metadataResponse(metadataOffset, 1, 5),
      topics: [
        { status: statusOf('UNKNOWN_TOPIC_OR_PARTITION'), name: 't', topicId: '', partitions: [], internal: false }
      ]
    })
    view.update('b1', without(9))
    expect(view.topic('t')).to.not.equal(undefined)
    expect(view.update('b1', without(11))).to.deep.equal(['t'])
    expect(view.topic('t')).to.equal(undefined)
  })

  // Swarm seed 131223: a consumer returned from a re-created topic to the deleted one, and read it again from offset 0.
  it('does not restore a removed topic from an older response', () => {
    for (const error of ['UNKNOWN_TOPIC_OR_PARTITION', 'TOPIC_AUTHORIZATION_FAILED'] as const) {
      const view = new ClusterView()
      view.update('b1', metadataResponse(10, 1, 5))
      view.update('b1', {
        ...metadataResponse(12, 1, 5),
        topics: [{ status: statusOf(error), name: 't', topicId: '', partitions: [], internal: false }]
      })
      expect(view.update('b1', metadataResponse(11, 1, 5))).to.deep.equal([])
      expect(view.topic('t')).to.equal(undefined)
      expect(view.update('b1', metadataResponse(13, 1, 5))).to.deep.equal(['t'])
    }
  })

  it('rejects metadata of another cluster', () => {
    const view = new ClusterView()
    view.update('b1', metadataResponse(10, 1, 5))
    const foreign = { ...metadataResponse(99, 2, 9), clusterId: 'other' }
    expect(() => view.update('b1', foreign)).to.throw('b1 belongs to cluster other')
    expect(leaderOf(view)).to.deep.include({ leader: 1 })
  })
})

describe('ClusterClient', () => {
  let time: FakeTime
  let cluster: FakeCluster
  let client: ClusterClient

  beforeEach(() => {
    time = new FakeTime()
    cluster = new FakeCluster(time)
    cluster.create('t', 3)
  })

  afterEach(async () => {
    client.close()
    await time.advance(20_000)
    expect(time.pending).to.equal(0)
  })

  const ports = () => cluster.clientPorts(3)
  const make = (...bootstrap: string[]) => {
    client = new ClusterClient(ports(), bootstrap, 5_000)
  }

  async function failure(promise: Promise<unknown>): Promise<WeirError> {
    return (await time.result(
      promise.then(
        () => undefined,
        (error: unknown) => error
      )
    )) as WeirError
  }

  it('finds brokers through a controller', async () => {
    make(addController(cluster))
    const { partitions } = await time.result(client.trackTopic('t', time.monotonicMs() + 1_000))
    expect(partitions.map(({ address }) => address)).to.deep.equal(cluster.addresses)
  })

  it('queries a second node after 50 ms', async () => {
    cluster.freeze(1)
    make(cluster.broker(1).address, cluster.broker(2).address)
    const before = time.monotonicMs()
    await time.result(client.refresh())
    expect(time.monotonicMs() - before).to.be.within(50, 52)
  })

  it('queries the next node immediately when a connection is refused', async () => {
    cluster.kill(1)
    make(cluster.broker(1).address, cluster.broker(2).address)
    const before = time.monotonicMs()
    await time.result(client.refresh())
    expect(time.monotonicMs() - before).to.be.lessThan(2)
  })

  it('runs only one refresh at a time', async () => {
    make(cluster.broker(1).address)
    const both = Promise.all([client.refresh(), client.refresh()])
    await time.result(both)
    expect(cluster.broker(1).metadataRequests).to.have.length(1)
  })

  it('requests only the new topic in a lookup, and all topics in a refresh', async () => {
    cluster.create('u', 1)
    make(cluster.broker(1).address)
    for (const topic of ['t', 'u']) await time.result(client.trackTopic(topic, time.monotonicMs() + 1_000))
    await time.result(client.refresh())
    expect(cluster.broker(1).metadataRequests).to.deep.equal([['t'], ['u'], ['t', 'u']])
  })

  it('ignores stale metadata from a lagging broker', async () => {
    make(...cluster.addresses)
    await time.result(client.trackTopic('t', time.monotonicMs() + 1_000))
    const old = cluster.metadata(['t'])
    cluster.moveLeader('t', 0, 2)
    await time.result(client.refresh())
    for (const broker of cluster.brokers) broker.stale = old
    await time.result(client.refresh())
    expect(client.partition('t', 0)).to.deep.include({ leader: 2, leaderEpoch: 1 })
  })

  it('notifies watchers only when a leader changed', async () => {
    make(...cluster.addresses)
    await time.result(client.trackTopic('t', time.monotonicMs() + 1_000))
    const notified: string[] = []
    client.watch((topic) => {
      notified.push(topic)
    })
    await time.result(client.refresh())
    expect(notified).to.deep.equal([])
    cluster.moveLeader('t', 1, 3)
    await time.result(client.refresh())
    expect(notified).to.deep.equal(['t'])
  })

  it('connect rejects with the reason when no node responds in time', async () => {
    make('nobody:1')
    const error = await failure(openConnection({ bootstrap: ['nobody:1'], timeoutMs: 500 }, ports()))
    expect(error.name).to.equal('REQUEST_TIMED_OUT')
    expect(error.message).to.contain('nobody:1')
  })

  it('connect honors the abort signal', async () => {
    make('nobody:1')
    const abort = new AbortController()
    const connecting = openConnection({ bootstrap: ['nobody:1'], signal: abort.signal }, ports())
    const failed = failure(connecting)
    await time.advance(50)
    abort.abort(new Error('enough'))
    expect((await failed).message).to.contain('enough')
  })

  it('names the operation in a timeout, and distinguishes an unknown topic from a slow response', async () => {
    make(...cluster.addresses)
    expect((await failure(client.trackTopic('never', time.monotonicMs() + 10_000))).name).to.equal(
      'UNKNOWN_TOPIC_OR_PARTITION'
    )
    for (const { id } of cluster.brokers) cluster.freeze(id)
    expect((await failure(client.trackTopic('other', time.monotonicMs() + 1_000))).name).to.equal('REQUEST_TIMED_OUT')
  })
})
