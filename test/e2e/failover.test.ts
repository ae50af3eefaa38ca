// Kills one or two nodes at a time while records are produced. No acknowledged record may be lost, duplicated or
// reordered, no produce request may fail, and the replicas must end up identical.

import { expect } from 'chai'

import { KEPT, until } from '../support/ledger.ts'
import { othersOf, useCluster } from '../support/faults.ts'
import { allInSync, expectSameReplicas } from '../support/replicas.ts'

describe('failover under load', () => {
  const stage = useCluster()

  it('elects a new leader when the leader is killed', async () => {
    const { topic, ledger } = await stage.begin()
    const leader = await stage.cluster.leaderOf(topic, 0)
    ledger.resetGap()
    await stage.cluster.broker(leader).kill()
    await ledger.progress()
    expect(ledger.unavailableMs).to.be.below(8_000)
    expect(await stage.cluster.leaderOf(topic, 0)).to.not.equal(leader)
    await stage.cluster.broker(leader).restart()
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('keeps the leader when a follower is killed', async () => {
    const { topic, ledger } = await stage.begin()
    const leader = await stage.cluster.leaderOf(topic, 0)
    const [follower] = othersOf(leader)
    await stage.cluster.broker(follower!).kill()
    await ledger.progress()
    expect(await stage.cluster.leaderOf(topic, 0)).to.equal(leader)
    await stage.cluster.broker(follower!).restart()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('keeps accepting writes when the active controller is killed', async () => {
    const { topic, ledger } = await stage.begin({ partitions: 3 })
    const active = await stage.activeController()
    ledger.resetGap()
    await active.kill()
    await ledger.progress(50)
    expect((await stage.activeController()).id).to.not.equal(active.id)
    await ledger.progress(50)
    expect(ledger.unavailableMs).to.be.below(8_000)
    await active.restart()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('recovers when the leader and the active controller are killed together', async () => {
    const { topic, ledger } = await stage.begin()
    const leader = await stage.cluster.leaderOf(topic, 0)
    const active = await stage.activeController()
    ledger.resetGap()
    await Promise.all([stage.cluster.broker(leader).kill(), active.kill()])
    await ledger.progress()
    expect(ledger.unavailableMs).to.be.below(8_000)
    await Promise.all([stage.cluster.broker(leader).restart(), active.restart()])
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('lets a killed broker register again immediately and rejoin the ISR', async () => {
    const { topic, ledger } = await stage.begin({ partitions: 3 })
    for (const broker of stage.cluster.brokers) {
      await broker.restart()
      await ledger.progress()
    }
    await stage.cluster.ready()
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('survives each new leader being killed right after its election', async () => {
    const { topic, ledger } = await stage.begin()
    for (let round = 0; round < 3; round++) {
      const broker = stage.cluster.broker(await stage.cluster.leaderOf(topic, 0))
      await broker.kill()
      await stage.cluster.leaderOf(topic, 0)
      await broker.restart()
      await ledger.progress(1)
      // Wait for the ISR to recover. If its last member were killed, no replica could become the leader.
      await allInSync(stage.weir, topic)
    }
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('adds a restarted follower to the ISR only when it has caught up, so that it can lead immediately', async () => {
    const { topic, ledger } = await stage.begin({}, { perSecond: 3_000, valueBytes: 2_000 })
    const leader = await stage.cluster.leaderOf(topic, 0)
    const [late, other] = othersOf(leader).map((id) => stage.cluster.broker(id))
    await late!.kill()
    await ledger.progress(3_000)
    await other!.kill()
    await ledger.progress(10)
    await late!.restart()
    await until(async () => {
      const { isr } = (await stage.weir.admin.describeTopic(topic)).partitions[0]!
      return isr.includes(late!.id) ? undefined : `the ISR is ${isr.join(',')}`
    })
    await stage.cluster.broker(leader).kill()
    await ledger.progress()
    expect(await stage.cluster.leaderOf(topic, 0)).to.equal(late!.id)
    await Promise.all([stage.cluster.broker(leader).start(), other!.start()])
    expect(await ledger.check()).to.include({ ...KEPT, failed: 0 })
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })
})
