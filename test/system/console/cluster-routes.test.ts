// Tests the routes for the cluster, topics, settings, history and explanations: their input checks and permissions.

import { expect } from 'chai'

import type { BrokerReplicas, Overview } from '../../../src/web/console/api/cluster.ts'
import type { HistoryPage } from '../../../src/web/console/api/history.ts'
import type { TopicList } from '../../../src/web/console/api/topics.ts'
import { until } from '../../support/ledger.ts'
import type { ConsoleClient } from './console-client.ts'
import { secureConsoleCluster, type SecureConsoleCluster } from './console-cluster.ts'

describe('console: cluster routes', () => {
  let fixture: SecureConsoleCluster
  let admin: ConsoleClient
  let alice: ConsoleClient
  const usage = async () => (await admin.get<Overview>('overview')).brokers[0]!.usage!
  before(async () => {
    fixture = await secureConsoleCluster({
      topics: [
        { name: 'orders', partitions: 2 },
        { name: 'salaries', partitions: 1 }
      ]
    })
    await fixture.weir.admin.addAcls([
      { principal: 'User:alice', resourceType: 'TOPIC', resourceName: 'orders', operation: 'DESCRIBE' }
    ])
    admin = await fixture.logIn('admin')
    alice = await fixture.logIn('alice')
  })
  after(() => fixture.close())

  it('reports the produced bytes and the sizes of a broker, its replicas and topics', async () => {
    const before = await usage()
    await using producer = fixture.weir.producer()
    await producer.send({ topic: 'orders', partition: 1, value: 'x'.repeat(5_000) })
    const after = await usage()
    const bytes = after.producedBytes - before.producedBytes
    expect(bytes).to.be.greaterThan(0)
    expect(after).to.include({ startTimeMs: before.startTimeMs, logBytes: before.logBytes + bytes })
    expect(after.totalBytes).to.be.greaterThan(0)

    const { items, total } = await admin.get<BrokerReplicas>('brokers/1/replicas?q=orders&sort=-size&limit=1')
    expect(total).to.equal(2)
    expect(items).to.deep.equal([{ topic: 'orders', partition: 1, sizeBytes: bytes, offsetLag: 0, role: 'leader' }])
    await until(async () => {
      const size = (await admin.get<TopicList>('topics?q=orders')).items[0]?.sizeBytes
      return size === bytes ? undefined : `the topic has ${size} bytes`
    }, 60_000)
  })

  it("does not share one user's topics, sizes or history with another", async () => {
    await admin.get('topics')
    const list = await alice.get<TopicList>('topics')
    expect(list.counts).to.deep.equal({ user: 1, unhealthy: 0, internal: 0 })
    expect(list.items.map(({ name, sizeBytes }) => [name, sizeBytes])).to.deep.equal([['orders', undefined]])
    expect(await alice.get('consoles')).to.deep.equal([])
    const history = JSON.stringify(await alice.get<HistoryPage>('history'))
    expect(history).to.include('orders').and.not.to.include('salaries')
  })

  const setting = { scope: 'topic', name: 'orders', key: 'retention.ms', value: '1000' }
  const FORBIDDEN = [
    ['GET', 'overview'],
    ['GET', 'brokers/1/replicas'],
    ['GET', 'topics/salaries'],
    ['GET', 'topics/salaries/partitions'],
    ['GET', 'settings?scope=topic&name=orders'],
    ['POST', 'topics', { name: 'mine' }],
    ['PUT', 'topics/orders/partitions', { total: 3 }],
    ['DELETE', 'topics/orders', {}],
    ['PUT', 'settings', setting],
    ['POST', 'settings/preview', setting]
  ] as const
  for (const [method, path, body] of FORBIDDEN) {
    it(`denies ${method} ${path} without permission`, async () => {
      const { status, error } = await alice.request(method, path, { body })
      expect(status).to.equal(403)
      expect(error?.code).to.match(/_AUTHORIZATION_FAILED$/)
    })
  }

  const INVALID = [
    ['GET', 'brokers/one/replicas', 400, 'the broker id'],
    ['GET', 'brokers/9/replicas', 404, 'broker 9'],
    ['GET', 'topics/missing/partitions', 404, 'missing'],
    ['GET', 'history?types=nothing', 400, 'types[0]'],
    ['GET', 'explain?topic=orders&broker=1', 400, 'exactly one'],
    ['POST', 'topics', 409, 'orders', { name: 'orders' }],
    ['PUT', 'settings', 400, 'retention.ms', { ...setting, value: 'soon' }]
  ] as const
  for (const [method, path, status, message, body] of INVALID) {
    it(`responds to an invalid ${method} ${path} with ${status}`, async () => {
      const reply = await admin.request(method, path, { body })
      expect(reply.status).to.equal(status)
      expect(reply.error?.message).to.include(message)
    })
  }
})
