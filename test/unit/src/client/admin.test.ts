// Tests the admin API against fake nodes: results, retries after a lost response, offsets, and waiting for a topic.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { openConnection } from '../../../../src/client/connection.ts'
import type { Position, Weir, WeirError } from '../../../../src/client/index.ts'
import { unary, type Handler } from '../../../../src/lib/ports.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { okStatus } from '../../../../src/lib/rpc/status-codec.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { FakeCluster, addController, statusOf } from './fake-cluster.ts'

describe('Admin', () => {
  let time: FakeTime
  let cluster: FakeCluster
  let weir: Weir
  /** Hooks that the test queues for CreateTopics requests. Each request runs the next hook before it responds. */
  let created: (() => Promise<void>)[]
  let deleted: (() => Promise<void>)[]
  /** The request ids of the mutating requests received. */
  let carriedOut: Set<string>
  /** If set, the first broker to receive a DeleteTopics request cannot reach a controller from then on. */
  let cutOff: { id?: number } | undefined

  beforeEach(async () => {
    time = new FakeTime()
    cluster = new FakeCluster(time, adminHandlers)
    created = []
    deleted = []
    carriedOut = new Set()
    cutOff = undefined
    weir = await time.result(openConnection({ bootstrap: cluster.addresses, timeoutMs: 8_000 }, cluster.clientPorts(7)))
  })

  afterEach(async () => {
    await time.result(weir.close())
    await time.advance(5_000)
    expect(time.pending).to.equal(0)
  })

  function adminHandlers(id: number): readonly Handler[] {
    return [
      unary(methods.data.trimPartition, ({ topic, partition, leaderEpoch, beforeOffset }) => {
        const error = cluster.leaderError(id, topic, partition, leaderEpoch ?? -1)
        if (error !== undefined) return Promise.resolve({ status: error, logStartOffset: -1 })
        cluster.topics.get(topic)![partition]!.startOffset = beforeOffset
        return Promise.resolve({ status: okStatus, logStartOffset: beforeOffset })
      }),
      unary(methods.admin.createTopics, async ({ topics: [topic], requestId }) => {
        const known = cluster.topics.has(topic!.name) && !carriedOut.has(requestId)
        if (!cluster.topics.has(topic!.name)) cluster.create(topic!.name, topic!.partitions)
        if (!known) carriedOut.add(requestId)
        await created.shift()?.()
        const { name, partitions } = topic!
        return {
          topics: [
            known
              ? { name, topicId: '', partitions: 0, replicationFactor: 0, status: statusOf('TOPIC_ALREADY_EXISTS') }
              : { name, topicId: 'a'.repeat(32), partitions, replicationFactor: 1, status: okStatus }
          ]
        }
      }),
      unary(methods.admin.deleteTopics, async ({ names: [name], requestId }) => {
        if (cutOff !== undefined && (cutOff.id ??= id) === id) throw weirError('REQUEST_TIMED_OUT', 'no controller')
        const known = cluster.topics.delete(name!) || carriedOut.has(requestId)
        if (known) carriedOut.add(requestId)
        await deleted.shift()?.()
        return { topics: [{ name: name!, status: known ? okStatus : statusOf('UNKNOWN_TOPIC_OR_PARTITION') }] }
      }),
      unary(methods.admin.describeTopics, ({ names }) =>
        Promise.resolve({
          topics: cluster
            .metadata(names)
            .topics.map((topic) => ({ topic, configs: [{ key: 'retention.ms', value: '5' }] }))
        })
      )
    ]
  }

  /** Breaks all connections before the response is sent. */
  const lost = () => {
    for (const { id } of cluster.brokers) cluster.resetConnections(id)
    return Promise.resolve()
  }

  async function failure(promise: Promise<unknown>): Promise<WeirError> {
    return (await time.result(
      promise.then(
        () => undefined,
        (error: unknown) => error
      )
    )) as WeirError
  }

  it('creates a topic and rejects a duplicate name', async () => {
    const topic = { name: 't', partitions: 3 }
    expect(await time.result(weir.admin.createTopic(topic))).to.deep.equal({
      name: 't',
      topicId: 'a'.repeat(32),
      partitions: 3,
      replicationFactor: 1
    })
    expect((await failure(weir.admin.createTopic(topic))).name).to.equal('TOPIC_ALREADY_EXISTS')
    const [outcome] = await time.result(weir.admin.createTopics([topic]))
    expect(outcome!.error?.name).to.equal('TOPIC_ALREADY_EXISTS')
  })

  it('tries another broker if one cannot reach the controllers', async () => {
    cluster.create('flights', 1)
    cutOff = {}
    await time.result(weir.admin.deleteTopic('flights'))
    expect(cutOff.id).to.be.a('number')
    expect(cluster.topics.has('flights')).to.equal(false)
  })

  it('recognizes its own change when it retries after a lost response', async () => {
    created.push(lost)
    expect(await time.result(weir.admin.createTopic({ name: 't', partitions: 3 }))).to.include({
      name: 't',
      topicId: 'a'.repeat(32),
      partitions: 3
    })
    deleted.push(lost)
    await time.result(weir.admin.deleteTopic('t'))
    expect((await failure(weir.admin.deleteTopic('t'))).name).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
  })

  it("does not mistake another client's topic for its own after a lost response", async () => {
    cluster.create('t', 1)
    created.push(lost)
    expect((await failure(weir.admin.createTopic({ name: 't', partitions: 3 }))).name).to.equal('TOPIC_ALREADY_EXISTS')
  })

  it('fails over from an unresponsive node, and times out at the deadline', async () => {
    cluster.create('t', 1)
    cluster.freeze(1)
    expect((await time.result(weir.admin.describeTopic('t'))).configs).to.deep.equal({ 'retention.ms': '5' })
    for (const { id } of cluster.brokers) cluster.freeze(id)
    const before = time.monotonicMs()
    expect((await failure(weir.admin.describeTopic('t'))).name).to.equal('REQUEST_TIMED_OUT')
    expect(time.monotonicMs() - before).to.be.within(7_000, 8_100)
  })

  it('works with a controller as the bootstrap node', async () => {
    const other = await time.result(openConnection({ bootstrap: [addController(cluster)] }, cluster.clientPorts(7)))
    for (const { id } of cluster.brokers) cluster.kill(id)
    expect((await time.result(other.admin.describeCluster())).brokers.length).to.equal(3)
    await time.result(other.close())
  })

  it('returns the offsets of every partition', async () => {
    cluster.create('t', 2)
    const bytes = buildBatch([1, 2, 3].map((timestamp) => ({ key: null, value: null, headers: [], timestamp })))
    cluster.append('t', 1, bytes)
    const offsets = async (position: Position, partitions?: readonly number[]) => {
      const found = await time.result(weir.admin.offsets('t', position, partitions))
      return found.map(({ partition, offset }) => [partition, offset])
    }
    expect(await offsets('end')).to.deep.equal([
      [0, 0],
      [1, 3]
    ])
    expect(await offsets('start', [1])).to.deep.equal([[1, 0]])
    expect(await offsets({ fromEnd: 1 })).to.deep.equal([
      [0, 0],
      [1, 2]
    ])
    expect(await offsets({ timestamp: 99 }, [1])).to.deep.equal([[1, 3]])
  })

  // This is a regression test for a bug that the cluster simulator found with seed 11857.
  it('does not skip a record that is written while its timestamp is looked up', async () => {
    cluster.create('t', 1)
    const listOffset = cluster.listOffset.bind(cluster)
    cluster.listOffset = (...query) => {
      const response = listOffset(...query)
      cluster.append('t', 0, buildBatch([{ key: null, value: null, headers: [], timestamp: 99 }]))
      return response
    }
    expect(await time.result(weir.admin.offsets('t', { timestamp: 99 }))).to.have.nested.property('[0].offset', 0)
  })

  it('deletes records at the partition leader, and follows a leader change', async () => {
    cluster.create('t', 2)
    await time.result(weir.admin.offsets('t', 'end'))
    cluster.moveLeader('t', 1, 3)
    const trimmed = await time.result(weir.admin.trimPartition({ topic: 't', partition: 1 }, 7))
    expect(trimmed).to.deep.equal({ logStartOffset: 7 })
    cluster.moveLeader('t', 1, -1)
    const trimming = weir.admin.trimPartition({ topic: 't', partition: 1 }, 8)
    await time.advance(2_000)
    cluster.moveLeader('t', 1, 2)
    expect(await time.result(trimming)).to.deep.equal({ logStartOffset: 8 })
    expect((await failure(weir.admin.trimPartition({ topic: 't', partition: 2 }, 0))).name).to.equal(
      'UNKNOWN_TOPIC_OR_PARTITION'
    )
  })

  it('waits until a topic exists and its partitions have leaders', async () => {
    const waiting = weir.admin.waitForTopic('t', 10_000)
    await time.advance(1_000)
    cluster.create('t', 2)
    cluster.moveLeader('t', 1, -1)
    let settled = false
    void waiting.then(() => {
      settled = true
    })
    await time.advance(1_000)
    expect(settled).to.equal(false)
    cluster.moveLeader('t', 1, 3)
    expect((await time.result(waiting)).partitions.length).to.equal(2)
    cluster.moveLeader('t', 1, -1)
    const error = await failure(weir.admin.waitForTopic('t', 500).then(() => weir.admin.waitForTopic('none', 500)))
    expect(error.name).to.equal('REQUEST_TIMED_OUT')
  })
})
