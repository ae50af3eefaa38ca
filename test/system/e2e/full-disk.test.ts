// Tests resource exhaustion. When another program fills the volume, produce requests must fail with an error that names
// the cause. Other requests must keep working, and writes must resume automatically. This file also tests a low limit
// on open files.

import { expect } from 'chai'

import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../src/client/types.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import type { MemoryDisk } from '../../../src/testing/memory-disk.ts'

const MIB = 1024 * 1024
const VALUE = 'x'.repeat(1000)

describe('a full volume', () => {
  let cluster: Cluster
  let weir: Weir

  before(async () => {
    cluster = await startCluster({
      controllers: 1,
      brokers: 3,
      brokerConfig: { 'log.min.free.bytes': String(2 * MIB), 'replica.lag.time.max.ms': '1000' }
    })
    weir = await cluster.connect()
  })
  after(() => cluster.close())

  const disk = (id: number) => cluster.broker(id).disk as MemoryDisk

  /** Sets the capacity of a broker's disk so that `bytes` are free, and waits for the broker's free space check. */
  async function setFreeSpace(id: number, bytes: number): Promise<void> {
    const used = disk(id)
      .view()
      .reduce((sum, { size }) => sum + size, 0)
    disk(id).setCapacity(used + bytes)
    await new Promise((resolve) => {
      setTimeout(resolve, 1_100)
    })
  }

  async function send(topic: string, records: number, deliveryTimeoutMs: number): Promise<unknown> {
    const producer = weir.producer({ deliveryTimeoutMs })
    try {
      await Promise.all(Array.from({ length: records }, () => producer.send({ topic, partition: 0, value: VALUE })))
      return undefined
    } catch (error) {
      return error
    } finally {
      await producer.close()
    }
  }

  async function count(topic: string): Promise<number> {
    const values: unknown[] = []
    for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) values.push(value)
    return values.length
  }

  for (const [free, what] of [
    [MIB, 'free space is below log.min.free.bytes'],
    [0, 'no space is left']
  ] as const) {
    it(`rejects writes, keeps serving other requests, and resumes automatically when ${what}`, async () => {
      const topic = `alone-${free}`
      const create = (name: string) =>
        weir.admin.createTopic({
          name,
          partitions: 1,
          replicationFactor: 1,
          assignment: [[1]]
        })
      await create(topic)
      await create(`old-${free}`)
      expect(await send(topic, 100, 10_000)).to.equal(undefined)
      await setFreeSpace(1, free)
      const rejection = await send(topic, 1, 500)
      expect(rejection).to.be.instanceOf(WeirError)
      expect((rejection as Error).message)
        .to.include('log.min.free.bytes=2097152')
        .and.include('bytes free')
      expect((await weir.admin.describeCluster()).brokers.map(({ full }) => full)).to.deep.equal([true, false, false])
      expect(await count(topic)).to.equal(100)
      const before = (await weir.admin.describeTopic(topic)).partitions
      await weir.admin.trimPartition({ topic, partition: 0 }, 40)
      expect(await count(topic)).to.equal(60)
      await weir.admin.deleteTopic(`old-${free}`)
      await create(`new-${free}`)
      expect((await weir.admin.describeTopic(topic)).partitions).to.deep.equal(before)
      // A restart must not need free space either.
      await cluster.broker(1).restart()
      await cluster.ready()
      expect(await count(topic)).to.equal(60)
      disk(1).setCapacity(Infinity)
      expect(await send(topic, 1, 3_000)).to.equal(undefined)
      expect(await count(topic)).to.equal(61)
    })
  }

  it('frees space immediately on a trim, despite large segments and the delay before files are deleted', async () => {
    const topic = 'trimmed'
    await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1, assignment: [[2]] })
    expect(await send(topic, 3_000, 10_000)).to.equal(undefined)
    await setFreeSpace(2, MIB)
    expect(await send(topic, 1, 500)).to.be.instanceOf(WeirError)
    await weir.admin.trimPartition({ topic, partition: 0 }, 'end')
    expect(await send(topic, 1, 5_000)).to.equal(undefined)
    disk(2).setCapacity(Infinity)
  })

  it('moves leadership to a replica with free space, and rejoins the ISR once space is available', async () => {
    const topic = 'wide'
    await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 3, assignment: [[3, 1, 2]] })
    await setFreeSpace(3, 0)
    expect(await send(topic, 2_000, 20_000)).to.equal(undefined)
    const partition = async () => (await weir.admin.describeTopic(topic)).partitions[0]!
    expect((await partition()).leader).to.not.equal(3)
    disk(3).setCapacity(Infinity)
    while ((await partition()).isr.length < 3)
      await new Promise((resolve) => {
        setTimeout(resolve, 50)
      })
    expect(await count(topic)).to.equal(2_000)
  })

  it('hosts many replicas despite a low limit on open files', async () => {
    for (const broker of cluster.brokers) {
      disk(broker.id).setOpenFilesMax(1_024)
      await broker.restart()
    }
    await cluster.ready()
    const create = (name: string, partitions: number) =>
      weir.admin.createTopic({ name, partitions, replicationFactor: 3 }).then(() => '', String)
    expect(await create('many', 600)).to.equal('')
    expect(await send('many', 1, 5_000)).to.equal(undefined)
  })
})
