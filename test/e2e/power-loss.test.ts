// Simulates power loss while records are produced, and checks that no acknowledged record is lost.

import { expect } from 'chai'

import { KEPT, until } from '../support/ledger.ts'
import { useCluster } from '../support/faults.ts'
import { allInSync, expectSameReplicas } from '../support/replicas.ts'

describe('power loss', () => {
  const stage = useCluster({ brokerConfig: { 'log.checkpoint.interval.ms': '100' } })

  it('on all brokers at once loses no acknowledged record', async () => {
    const configs = { 'segment.bytes': '20000', 'max.message.bytes': '16000' }
    const { topic, ledger } = await stage.begin(
      { partitions: 3, configs },
      { perSecond: 3_000, producer: { batchBytes: 8_000 } }
    )
    for (let round = 0; round < 2; round++) {
      await ledger.progress(100)
      await Promise.all(stage.cluster.brokers.map((broker) => broker.powerLoss()))
      await Promise.all(stage.cluster.brokers.map((broker) => broker.start()))
    }
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('on all brokers and controllers at once loses no acknowledged record', async () => {
    const { topic, ledger } = await stage.begin({ partitions: 3 })
    const nodes = [...stage.cluster.controllers, ...stage.cluster.brokers]
    await ledger.progress(100)
    await Promise.all(nodes.map((node) => node.powerLoss()))
    await Promise.all(nodes.map((node) => node.start()))
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('on one broker at a time loses no acknowledged record with flush.mode=replicated', async () => {
    const { topic, ledger } = await stage.begin({ partitions: 3, configs: { 'flush.mode': 'replicated' } })
    for (const broker of stage.cluster.brokers) {
      await ledger.progress(20)
      await broker.powerLoss()
      await ledger.progress(5)
      await broker.start()
      await allInSync(stage.weir, topic)
    }
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('with the loss of a broker\'s disk is repaired by re-replicating all records', async () => {
    const { topic, ledger } = await stage.begin({ partitions: 3, configs: { 'min.insync.replicas': '2' } })
    for (const broker of stage.cluster.brokers) {
      await allInSync(stage.weir, topic)
      await broker.kill()
      await broker.disk.remove(broker.directory)
      await until(async () => {
        const { brokers } = await stage.weir.admin.describeCluster()
        return brokers.find(({ id }) => id === broker.id)?.state === 'fenced' ? undefined : 'not fenced yet'
      })
      await broker.start()
      await ledger.progress()
    }
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('on each controller in turn preserves the metadata', async () => {
    const { topic, ledger } = await stage.begin()
    for (const controller of stage.cluster.controllers) {
      await controller.powerLoss()
      await controller.start()
      await stage.cluster.ready()
    }
    expect((await stage.weir.admin.describeTopic(topic)).partitions).to.have.length(1)
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
  })
})
