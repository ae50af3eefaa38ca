// Restarts the nodes gracefully, one at a time. No produce request may fail, and any pause must be short.

import { expect } from 'chai'

import { systemClock } from '../../../src/lib/os/system.ts'
import { NO_VIOLATIONS } from '../../support/ledger.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { allInSync, expectSameReplicas } from '../../support/replicas.ts'

describe('rolling restart under load', () => {
  const fixture = useCluster()

  it('of the brokers fails no produce request', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 6, configs: { 'min.insync.replicas': '2' } })
    ledger.resetGap()
    for (const broker of fixture.cluster.brokers) {
      await broker.stop()
      expect(broker.state).to.equal('stopped')
      await ledger.progress(2)
      await broker.start()
      await fixture.cluster.ready()
      await allInSync(fixture.weir, topic)
    }
    expect(ledger.unavailableMs).to.be.below(8_000)
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('of the controllers fails no produce request', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 3 })
    ledger.resetGap()
    for (const controller of fixture.cluster.controllers) {
      await controller.stop()
      await ledger.progress(10)
      await controller.start()
      await fixture.cluster.ready()
    }
    expect(ledger.unavailableMs).to.be.below(8_000)
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('of all brokers at once does not wait for an impossible leadership handover, and loses nothing', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 3 })
    const alone = await fixture.weir.admin.createTopic({ name: 'alone', partitions: 3, replicationFactor: 1 })
    expect(alone.replicationFactor).to.equal(1)
    const startMs = systemClock().monotonicMs()
    await Promise.all(fixture.cluster.brokers.map((broker) => broker.stop()))
    expect(systemClock().monotonicMs() - startMs).to.be.below(4_000)
    await Promise.all(fixture.cluster.brokers.map((broker) => broker.start()))
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })
})
