// Tests that a node rejects data that does not belong to its cluster, without modifying that data. A node finds such
// data after all controllers have lost their disks, or when it is started in a Kafka data directory.

import { expect } from 'chai'
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import type { Weir } from '../../../src/client/types.ts'
import { startCluster, type Cluster, type TestNode } from '../../../src/testing/cluster.ts'
import { storedClusterId } from '../../../src/testing/stored-cluster-id.ts'
import { contentsOf } from '../../support/directory-contents.ts'
import { failureOf } from '../../support/failures.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'

const LOST = 'the controllers have no record of its data directory or any of its topics'

describe('data from another cluster', () => {
  const newDir = scratch('foreign-data')
  let directory: string
  let cluster: Cluster
  let weir: Weir
  beforeEach(async () => {
    directory = newDir()
    cluster = await startCluster({
      directory,
      controllers: 1,
      brokers: 2,
      topics: [{ name: 'orders', partitions: 1, replicationFactor: 2 }]
    })
    weir = await cluster.connect()
    await weir.producer().send({ topic: 'orders', value: 'kept' })
  })
  afterEach(() => cluster.close())

  const untilRejected = (node: TestNode) => until(async () => (node.detail.includes(LOST) ? undefined : node.detail))
  const replicasOf = (node: TestNode) => readdirSync(node.directory).filter((name) => name.startsWith('orders-'))
  const storedFiles = (node: TestNode) => ({ ...contentsOf(node.directory), '.lock': '', '.reserve': '' })

  async function replaceDisk(node: TestNode): Promise<void> {
    await node.kill()
    renameSync(node.directory, `${node.directory}-old`)
    await node.start()
  }

  async function restoreDisk(node: TestNode): Promise<void> {
    await node.kill()
    rmSync(node.directory, { recursive: true })
    renameSync(`${node.directory}-old`, node.directory)
    await node.start()
  }

  async function expectRecords(): Promise<void> {
    await cluster.ready()
    const reader = await cluster.connect()
    const [record] = await reader.consumer({ topics: ['orders'], from: 'start' }).poll(20_000)
    expect(Buffer.from(record!.value!).toString()).to.equal('kept')
  }

  async function unregister(id: number): Promise<void> {
    await until(async () => {
      const { brokers } = await weir.admin.describeCluster()
      return brokers.find((broker) => broker.id === id)?.state === 'fenced' ? undefined : 'not fenced'
    })
    await until(async () => {
      await weir.admin.decommissionBroker(id)
      return (await weir.admin.describeCluster()).brokers.some((broker) => broker.id === id) ? 'registered' : undefined
    })
  }

  describe('after all controllers restart with empty disks', () => {
    it('a starting broker exits without changing a file, and serves again once the metadata is restored', async () => {
      for (const node of cluster.brokers) await node.stop()
      const before = cluster.brokers.map(storedFiles)
      await replaceDisk(cluster.controller(1))
      for (const node of [...cluster.brokers, ...cluster.brokers]) {
        await node.start()
        await untilRejected(node)
      }
      expect(cluster.broker(1).detail).to.contain('weir quorum recover').and.contain('empty data.dir')
      expect(cluster.brokers.map(storedFiles)).to.deep.equal(before)
      await restoreDisk(cluster.controller(1))
      for (const node of cluster.brokers) await node.start()
      await expectRecords()
    })

    it('a running broker exits and keeps its replicas', async () => {
      await replaceDisk(cluster.controller(1))
      for (const node of cluster.brokers) await untilRejected(node)
      expect(cluster.brokers.map(replicasOf)).to.deep.equal([['orders-0'], ['orders-0']])
    })

    it('an empty broker joins, but one with old data is rejected even if its topic name exists again', async () => {
      for (const node of cluster.brokers) await node.stop()
      await replaceDisk(cluster.controller(1))
      await replaceDisk(cluster.broker(1))
      await cluster.ready()
      const { admin } = await cluster.connect()
      for (let index = 0; index < 30; index++) await admin.createTopic({ name: `t${index}`, replicationFactor: 1 })
      await admin.createTopic({ name: 'orders', replicationFactor: 1 })
      await cluster.broker(2).start()
      await untilRejected(cluster.broker(2))
      expect(replicasOf(cluster.broker(2))).to.deep.equal(['orders-0'])
    })
  })

  describe('when the controllers still have their metadata', () => {
    it('a broker rejoins after all its topics were purged', async () => {
      await cluster.broker(2).stop()
      await weir.admin.deleteTopic('orders', { purge: true })
      await cluster.broker(2).start()
      await cluster.ready()
      expect(cluster.broker(2).isActive).to.equal(true)
      expect(replicasOf(cluster.broker(2)).join()).to.match(/^orders-0\.\w+-stray$/)
    })

    it('a decommissioned broker rejoins with its old replicas', async () => {
      const node = cluster.broker(2)
      await node.stop()
      await weir.admin.movePartitions([{ topic: 'orders', partition: 0, replicas: [1] }])
      await unregister(2)
      await node.start()
      await expectRecords()
      expect(node.isActive).to.equal(true)
    })

    it('a decommissioned broker whose topics were all purged is rejected', async () => {
      await cluster.broker(2).stop()
      await weir.admin.deleteTopic('orders', { purge: true })
      await unregister(2)
      await cluster.broker(2).start()
      await untilRejected(cluster.broker(2))
    })
  })

  describe('in a directory of another program or role', () => {
    const identity = () =>
      '#\n#Sat Dec 26 12:58:35 UTC 2026\nnode.id=1\ndirectory.id=xgOTchdQQbiCiytmkN_bQA\n' +
      `version=1\ncluster.id=${storedClusterId(directory)}\n`
    const layouts = {
      'a Kafka node': () => ({
        'meta.properties': identity(),
        '__cluster_metadata-0/quorum-state': '{}',
        'orders-0/partition.metadata': ''
      }),
      'a Kafka broker that keeps its metadata elsewhere': () => ({
        'meta.properties': identity(),
        'orders-0/partition.metadata': ''
      }),
      'a Kafka node without meta.properties': () => ({ '__cluster_metadata-0/quorum-state': '{}' })
    }
    for (const [what, files] of Object.entries(layouts)) {
      it(`neither a broker nor a controller starts in or writes to the directory of ${what}`, async () => {
        const layout = Object.entries(files())
        for (const node of [cluster.broker(1), cluster.controller(1)]) {
          await node.kill()
          rmSync(node.directory, { recursive: true })
          for (const [name, text] of layout) {
            mkdirSync(dirname(join(node.directory, name)), { recursive: true })
            writeFileSync(join(node.directory, name), text)
          }
          const before = contentsOf(node.directory)
          expect(String(await failureOf(node.start()))).to.contain('is an Apache Kafka data directory')
          expect(contentsOf(node.directory)).to.deep.equal(before)
        }
      })
    }

    it('a broker starts in a directory that an earlier release took over from Kafka', async () => {
      const node = cluster.broker(1)
      await node.stop()
      const own = Buffer.from(contentsOf(node.directory)['meta.properties']!, 'latin1').toString()
      writeFileSync(join(node.directory, 'meta.properties'), `#\n#Sat Dec 26 12:58:35 UTC 2026\n${own}`)
      await node.start()
      await expectRecords()
    })

    it("a broker does not start in a controller's directory", async () => {
      const broker = cluster.broker(1)
      const controller = cluster.controller(1)
      for (const node of [broker, controller]) await node.kill()
      rmSync(broker.directory, { recursive: true })
      renameSync(controller.directory, broker.directory)
      expect(String(await failureOf(broker.start()))).to.contain('belongs to a controller')
    })
  })
})
