// Tests committed offsets and group administration (lag, reset and delete) through any broker.

import { expect } from 'chai'

import { addConsume } from '../../../src/cli/commands/consume.ts'
import type { Weir, WeirError } from '../../../src/client/index.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { run } from '../../unit/src/cli/fake-process.ts'

const TOPIC = 'flights'
const PARTITIONS = 3
const CALL_MS = 10_000

describe('group administration', () => {
  let cluster: Cluster
  let weir: Weir

  before(async () => {
    cluster = await startCluster({ brokerConfig: { 'offsets.topic.num.partitions': '6' } })
    weir = await cluster.connect()
    await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 3 })
    const producer = weir.producer()
    await Promise.all(
      Array.from({ length: 30 }, (_, index) =>
        producer.send({ topic: TOPIC, partition: index % PARTITIONS, value: String(index) })
      )
    )
  })

  after(() => cluster.close())

  /** Commits offsets with a plain gRPC call to the given broker, which need not be the coordinator. */
  async function commit(group: string, offsets: readonly number[], broker = 0): Promise<void> {
    const peer = grpcNetwork().dial(cluster.bootstrap[broker]!)
    try {
      const { partitions } = await peer.call(
        methods.groups.commitOffsets,
        {
          group,
          memberId: '',
          partitions: offsets.map((offset, partition) => ({ topic: TOPIC, partition, offset, metadata: '' }))
        },
        CALL_MS
      )
      expect(partitions.map(({ status }) => status?.name)).to.deep.equal(offsets.map(() => 'NONE'))
    } finally {
      peer.close()
    }
  }

  const errorNameOf = (promise: Promise<unknown>): Promise<string> =>
    promise.then(
      () => 'nothing',
      (error: unknown) => (error as WeirError).name
    )

  it('stores offsets sent to any broker, and lists the groups of all coordinators', async () => {
    const groups = Array.from({ length: 9 }, (_, index) => `group-${index}`)
    for (const [index, group] of groups.entries()) await commit(group, [index], index % 3)
    const listed = await weir.admin.listGroups()
    expect(listed.map(({ group }) => group)).to.deep.equal(groups)
    expect(new Set(listed.map(({ coordinator }) => coordinator)).size).to.be.greaterThan(1)
    const found = await Promise.all(groups.map((group) => weir.admin.describeGroup(group)))
    expect(found.map(({ partitions }) => partitions[0]?.offset)).to.deep.equal(groups.map((_, index) => index))
  })

  it('reports consumer lag in records and in time', async () => {
    await commit('lagging', [4, 10, 0])
    const { partitions } = await weir.admin.describeGroup('lagging')
    expect(partitions.map(({ records }) => records)).to.deep.equal([6, 0, 10])
    expect(partitions.map(({ highWatermark }) => highWatermark)).to.deep.equal([10, 10, 10])
    expect(partitions[1]!.behindMs).to.equal(0)
    expect(partitions[2]!.behindMs).to.be.within(1, 60_000)
  })

  it('treats a reset as a dry run unless `execute` is set', async () => {
    await commit('moved', [4, 10])
    const planned = await weir.admin.resetGroup('moved', { shift: -6 })
    const moves = planned.partitions.map(({ newOffset, oldOffset }) => [oldOffset, newOffset])
    expect(moves).to.deep.equal([
      [4, 0],
      [10, 4]
    ])
    const offsets = async () => (await weir.admin.describeGroup('moved')).partitions.map(({ offset }) => offset)
    expect(await offsets()).to.deep.equal([4, 10])
    await weir.admin.resetGroup('moved', { shift: -6 }, { execute: true })
    expect(await offsets()).to.deep.equal([0, 4])
    await weir.admin.resetGroup('moved', 'end', { execute: true, partitions: [{ topic: TOPIC }] })
    expect(await offsets()).to.deep.equal([10, 10, 10])
    await weir.admin.resetGroup(
      'moved',
      { timestamp: 0 },
      { execute: true, partitions: [{ topic: TOPIC, partition: 1 }] }
    )
    expect(await offsets()).to.deep.equal([10, 0, 10])
  })

  it('resumes `weir consume --group` at the first record that was not printed', async () => {
    const printed: string[] = []
    for (const more of [
      ['--max', '7'],
      ['--max', '1'],
      ['--until', 'end']
    ]) {
      const { code, err, out } = await run(
        [addConsume],
        ['consume', TOPIC, '--group', 'printed', '--print', '%v', '--timeout', '30s', ...more],
        { io: { connect: () => cluster.connect() } }
      )
      expect(code, err).to.equal(0)
      printed.push(...out.trimEnd().split('\n'))
    }
    expect(printed.map(Number).sort((a, b) => a - b)).to.deep.equal(Array.from({ length: 30 }, (_, index) => index))
  })

  it('deletes a group with its offsets, and reports an unknown group', async () => {
    await commit('gone', [1])
    await weir.admin.deleteGroup('gone')
    expect(await errorNameOf(weir.admin.describeGroup('gone'))).to.equal('GROUP_ID_NOT_FOUND')
    expect(await errorNameOf(weir.admin.deleteGroup('gone'))).to.equal('GROUP_ID_NOT_FOUND')
    const { partitions } = await weir.admin.resetGroup('gone', 'start', { partitions: [{ topic: 'no-such-topic' }] })
    expect(partitions.map(({ error }) => error?.name)).to.deep.equal(['UNKNOWN_TOPIC_OR_PARTITION'])
  })
})
