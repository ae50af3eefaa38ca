// Tests topic changes under load: adding partitions, deleting a topic and its files, and re-creating it with the same
// name.

import { expect } from 'chai'

import { WeirError } from '../../../src/lib/base/error-code.ts'
import { NO_VIOLATIONS, Ledger, pause, until } from '../../support/ledger.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { expectSameReplicas } from '../../support/replicas.ts'

describe('topics under load', () => {
  const fixture = useCluster()

  it('adds partitions that accept records, without interrupting the existing ones', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 2 })
    await fixture.weir.admin.addPartitions(topic, 5)
    await fixture.weir.admin.waitForTopic(topic, 5_000)
    await ledger.progress()
    const fresh = await fixture.cluster.connect()
    const producer = fresh.producer()
    const deliveries = await Promise.all(
      [2, 3, 4].map((partition) => producer.send({ topic, partition, key: 'k', value: 'v' }))
    )
    expect(deliveries.map(({ partition, offset }) => `${partition}@${offset}`)).to.deep.equal(['2@0', '3@0', '4@0'])
    await ledger.stop()
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
    expect(await fresh.admin.offsets(topic, 'end', [2, 3, 4])).to.deep.equal(
      [2, 3, 4].map((partition) => ({ partition, offset: 1, timestamp: -1 }))
    )
  })

  it('adds partitions while a broker and the active controller are down', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 1 })
    const [down] = fixture.cluster.brokers
    const controller = await fixture.activeController()
    await Promise.all([down!.kill(), controller.kill()])
    await fixture.weir.admin.addPartitions(topic, 3)
    await ledger.progress()
    await down!.restart()
    expect((await fixture.weir.admin.describeTopic(topic)).partitions).to.have.length(3)
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('removes the files of a purged topic', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 3 })
    await ledger.stop()
    expect(await filesOf(topic)).to.have.length.above(8)
    await fixture.weir.admin.deleteTopic(topic, { purge: true })
    await until(async () => {
      const left = await filesOf(topic)
      return left.length === 0 ? undefined : `remaining files: ${left.join(', ')}`
    })
    const error: unknown = await fixture.weir.admin.describeTopic(topic).catch((reason: unknown) => reason)
    expect(error).to.be.instanceOf(WeirError).with.property('name', 'UNKNOWN_TOPIC_OR_PARTITION')
  })

  it('undeletes a topic with all its records', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 3 })
    await ledger.stop()
    await fixture.weir.admin.deleteTopic(topic)
    await fixture.weir.admin.undeleteTopic(topic)
    await fixture.weir.admin.waitForTopic(topic, 10_000)
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('marks directories as stray when their topic was purged while the broker was down', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 3 })
    await ledger.stop()
    const [down] = fixture.cluster.brokers
    await down!.kill()
    await fixture.weir.admin.deleteTopic(topic, { purge: true })
    await down!.restart()
    await fixture.cluster.ready()
    const names = (await down!.disk.list(down!.directory)).filter((name) => name.startsWith(`${topic}-`))
    expect(names.map((name) => name.replace(/[0-9a-f]{32}/, 'ID'))).to.deep.equal(
      [0, 1, 2].map((partition) => `${topic}-${partition}.ID-stray`)
    )
    await fixture.weir.admin.createTopic({ name: topic, partitions: 3, replicationFactor: 3 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('deletes and re-creates a topic repeatedly under load', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 2 })
    for (let round = 0; round < 3; round++) {
      await fixture.weir.admin.deleteTopic(topic)
      await fixture.weir.admin.createTopic({ name: topic, partitions: 2, replicationFactor: 3 })
      await fixture.weir.admin.waitForTopic(topic, 5_000)
      await pause(50)
    }
    await ledger.stop()
    await fixture.weir.admin.deleteTopic(topic)
    await fixture.weir.admin.createTopic({ name: topic, partitions: 2, replicationFactor: 3 })
    const fresh = new Ledger(await fixture.cluster.connect(), { topic, partitions: 2 }).start()
    await fresh.progress(20)
    expect(await fresh.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    expect((await fixture.weir.admin.offsets(topic, 'start')).map(({ offset }) => offset)).to.deep.equal([0, 0])
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  async function filesOf(topic: string): Promise<string[]> {
    const found: string[] = []
    for (const { disk, directory } of fixture.cluster.brokers) {
      for (const name of await disk.list(directory)) {
        if (name.startsWith(`${topic}-`)) found.push(...(await disk.list(`${directory}/${name}`)))
      }
    }
    return found
  }
})
