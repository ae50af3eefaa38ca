// Tests `admin.summarizeGroups` on a cluster, and its fallback for brokers that only list their groups.

import { expect } from 'chai'

import { groupAdmin } from '../../../../src/client/admin/group-admin.ts'
import type { ClusterClient } from '../../../../src/client/cluster/cluster-client.ts'
import type { Method } from '../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'

describe('summarizeGroups', () => {
  const topics = ['a', 'b', 'idle'].map((name) => ({ name, partitions: 2, replicationFactor: 1 }))
  const fixture = useCluster({ controllers: 1, brokers: 3, topics })
  const lags = async (selection = {}) =>
    (await fixture.weir.admin.summarizeGroups(selection)).map(({ group, lag, partitions }) => [group, lag, partitions])

  before(async () => {
    const { admin } = fixture.weir
    const producer = fixture.weir.producer()
    await Promise.all(
      Array.from({ length: 20 }, (_, at) => producer.send({ topic: 'a', partition: at % 2, value: 'x' }))
    )
    await fixture.weir
      .producer({ transactionalId: 't' })
      .transaction((transaction) => transaction.send({ topic: 'b', partition: 0, value: 'x' }))
    await until(async () => ((await admin.offsets('b', 'end', [0]))[0]!.offset === 2 ? undefined : 'no marker'))
    await admin.resetGroup('both', 3, { partitions: [{ topic: 'a' }], execute: true })
    await admin.resetGroup('both', 0, { partitions: [{ topic: 'b', partition: 0 }], execute: true })
    await admin.resetGroup('at-marker', 1, { partitions: [{ topic: 'b', partition: 0 }], execute: true })
    await admin.resetGroup('done', 'end', { partitions: [{ topic: 'a' }], execute: true })
  })

  it('sums up the lag, and does not count a trailing transaction marker', async () => {
    expect(await lags()).to.deep.equal([
      ['at-marker', 0, 1],
      ['both', 16, 3],
      ['done', 0, 2]
    ])
  })

  it('selects groups by topic and by name', async () => {
    expect(await lags({ topic: 'a' })).to.deep.equal([
      ['both', 14, 2],
      ['done', 0, 2]
    ])
    expect(await lags({ groups: ['done', 'missing'] })).to.deep.equal([['done', 0, 2]])
    expect(await lags({ groups: [] })).to.deep.equal([])
    expect(await lags({ topic: 'idle' })).to.deep.equal([])
    const tooMany = Array.from({ length: 1001 }, (_, at) => `g${at}`)
    expect(await failureOf(lags({ groups: tooMany })))
      .to.have.property('message')
      .that.contains('limit 1000')
  })

  it('returns the same summaries if the broker ignores the selection, as release 0.2 does', async () => {
    const peer = grpcNetwork().dial(fixture.cluster.bootstrap[0]!)
    const callBroker = (method: Method<unknown, unknown>, request: unknown) =>
      peer.call(method, method === methods.groups.listGroups ? {} : request, 30_000)
    const old = groupAdmin({ callBroker, nowMs: 0, timeoutMs: 0 } as unknown as ClusterClient)
    try {
      for (const selection of [{}, { topic: 'b' }, { groups: ['both'] }])
        expect(await old.summarizeGroups(selection)).to.deep.equal(await fixture.weir.admin.summarizeGroups(selection))
    } finally {
      peer.close()
    }
  })

  it('reports the partitions whose leader is down', async () => {
    const { admin } = fixture.weir
    await fixture.cluster.broker(await fixture.cluster.leaderOf('b', 0)).stop()
    const [summary] = await admin.summarizeGroups({ topic: 'b', groups: ['both'] })
    expect(summary).to.deep.include({ lag: 0, partitions: 1, unavailablePartitions: 1, topics: ['a', 'b'] })
  })
})
