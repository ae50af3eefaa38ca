// Tests a worker that keeps running while its cluster is replaced by a restored one at the same address.

import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { connect } from '../../../../../src/client/index.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { until } from '../../../../support/ledger.ts'
import { untilBackedUp } from '../../../../support/restore-point.ts'
import { scratch } from '../../../../support/scratch.ts'
import { TcpProxy } from '../../../../support/tcp-proxy.ts'

const CASES = [
  { title: 'another cluster.id', restoredId: 'restored', lazy: false, level: '0' },
  { title: 'another cluster.id, on a lazy connection', restoredId: 'restored', lazy: true, level: '0' },
  { title: 'the same cluster.id', restoredId: 'prod', lazy: false, level: '0' },
  { title: 'the same cluster.id as one from release 0.5', restoredId: 'prod', lazy: false, level: '4' }
]

describe('a worker that outlives its cluster', () => {
  const newDir = scratch('restored-cluster')
  const opened: { close(): unknown }[] = []
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close()
  })

  async function start(id: string, bucket: string, level: string) {
    const brokerConfig: Record<string, string> = { 'cluster.id': id }
    const controllerConfig = { 'cluster.id': id, 'initial.feature.level': level }
    const cluster = await startCluster({ controllers: 1, brokers: 1, bucket, brokerConfig, controllerConfig })
    opened.push(cluster)
    const moveBehind = async (proxy: TcpProxy) => {
      const broker = cluster.broker(1)
      await broker.stop()
      brokerConfig['advertised'] = proxy.address
      proxy.target = broker.address
      await broker.start()
      await cluster.ready()
    }
    return { cluster, moveBehind }
  }

  for (const { lazy, level, restoredId, title } of CASES) {
    it(`takes no job from a restored cluster with ${title}`, async () => {
      const from = pathToFileURL(newDir()).href
      const proxy = await TcpProxy.start()
      opened.push(proxy)
      const old = await start('prod', from, level)
      await old.moveBehind(proxy)
      const oldClient = await old.cluster.connect()
      await oldClient.admin.createTopic({ name: 'jobs', partitions: 1 })
      await oldClient.producer().send({ topic: 'jobs', value: 'old' })
      const stale = await connect({ bootstrap: [proxy.address], lazy, timeoutMs: 2_000 })
      opened.push(stale)
      const handled: string[] = []
      const warnings: string[] = []
      const queue = { topics: ['jobs'], group: 'mailers' }
      stale.worker({ ...queue, onWarning: (error) => void warnings.push(String(error)) }, ({ value }) => {
        handled.push(String(Buffer.from(value!)))
      })
      await until(() => Promise.resolve(handled.length > 0 ? undefined : 'no job'))
      await untilBackedUp(oldClient.admin)
      await old.cluster.close()

      const restored = await start(restoredId, from, '0')
      const client = await restored.cluster.connect()
      await client.admin.restoreCluster({ from })
      await client.admin.waitForRestore()
      await client.producer().send({ topic: 'jobs', value: 'new' })
      await restored.moveBehind(proxy)
      const isExplained = () => warnings.some((text) => text.includes(`belongs to cluster ${restoredId}`))
      await until(() => Promise.resolve(handled.length > 1 || isExplained() ? undefined : warnings.join()))
      expect(handled).to.deep.equal(['old'])
      const created = stale.admin.createTopic({ name: 'misplaced', partitions: 1 })
      expect(await created.catch(({ name }: Error) => name)).to.equal('INCONSISTENT_CLUSTER_ID')
      expect((await client.admin.listTopics()).map(({ name }) => name)).not.to.include('misplaced')

      const fresh: string[] = []
      client.worker(queue, ({ value }) => void fresh.push(String(Buffer.from(value!))))
      await until(() => Promise.resolve(fresh.includes('new') ? undefined : 'no job'))
    })
  }
})
