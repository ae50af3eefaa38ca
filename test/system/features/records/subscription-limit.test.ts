// Tests that a broker rejects the subscriptions that its connection to their coordinator could not carry.

import { expect } from 'chai'

import { until } from '../../../support/ledger.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { numbered, record, ThinClient } from './thin-client.ts'

describe('Records.Subscribe with a low grpc.max.concurrent.streams', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1, brokerConfig: { 'grpc.max.concurrent.streams': '100' } })

  it('serves or rejects every member, and still commits', async () => {
    await fixture.weir.admin.createTopic({ name: 't', partitions: 1 })
    const clients = [0, 1].map(() => new ThinClient(fixture.cluster.broker(1).address))
    try {
      await clients[0]!.publish({ topic: 't', records: [record('a')] })
      const streams = numbered(110).map((group, at) => clients[at % 2]!.subscribe({ topics: ['t'], group }))
      const statuses: string[] = []
      for (const { ended } of streams) void ended.then((status) => statuses.push(status))
      const served = () => streams.filter(({ values }) => values.length > 0)
      await until(() => (served().length + statuses.length >= streams.length ? undefined : 'some streams hang'), 30_000)
      for (const status of statuses) expect(status).to.match(/^UNAVAILABLE: .* grpc.max.concurrent.streams=100/)
      served()[0]!.call.end({ ack: 1 })
      expect(await served()[0]!.ended).to.equal('OK: OK')
    } finally {
      for (const client of clients) client.close()
    }
  })
})
