// Tests when the active controller has partitions decided again, and what it logs.

import { expect } from 'chai'

import { disconnectionsOf } from '../../../controller/failover/observations.ts'
import { startReconciler } from './reconciler.ts'
import { cutsOf, StateCluster } from './state/cluster.ts'

describe('leader reconciler', () => {
  it('logs and handles disconnected brokers only once', async () => {
    const { causes, logger, time } = startReconciler(new StateCluster().brokers(1, 2, 3), () => cutsOf('12'))
    await time.advance(5_000)
    expect(causes).to.deep.equal(['disconnection'])
    expect(logger.lines).to.deep.equal([
      { level: 'warn', text: 'brokers cannot reach each other', fields: { pairs: '1-2' } }
    ])
  })

  it('accepts a suspicion as the second report of a pair, but not as the first', () => {
    const cluster = new StateCluster().brokers(1, 2, 3, 4, 5)
    cluster.fence(5)
    const disconnections = disconnectionsOf(cluster.image, {
      disconnectedPeers: (id) => (id === 1 ? [2, 3, 5] : []),
      isSuspecting: (id) => id !== 3
    })
    expect(Object.fromEntries(disconnections)).to.deep.equal({ 1: [2], 2: [1] })
  })

  it('elects a broker that reaches both disconnected brokers only once it is responsive', async () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.create('t', { assignment: [[1, 2, 3]], configs: [{ key: 'min.insync.replicas', value: '3' }] })
    let unresponsive = [3]
    const { time } = startReconciler(cluster, () => ({ ...cutsOf('12'), unresponsive }))
    await time.advance(2_000)
    expect(cluster.partition()).to.deep.include({ leader: 1, isr: [1, 2, 3] })
    unresponsive = []
    await time.advance(2_000)
    expect(cluster.partition()).to.deep.include({ leader: 3, isr: [1, 2, 3] })
  })

  it('does not act on the first report of a disconnection because of a disk fault', async () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    const { time } = startReconciler(cluster, () => ({ ...cutsOf('12'), full: [1, 2, 3] }))
    await time.advance(500)
    expect(cluster.partition().isr).to.deep.equal([1, 2, 3])
    await time.advance(200)
    expect(cluster.partition().isr).to.deep.equal([1, 3])
  })

  it('repeats a command that was not committed', async () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2])
    const run = startReconciler(cluster, () => ({ full: [1] }))
    run.commits = false
    await run.time.advance(1_000)
    run.commits = true
    await run.time.advance(200)
    expect(cluster.partition().leader).to.equal(2)
  })

  it('makes a standby yield once an ordinary broker is in sync', async () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2], [1]).standbys(1)
    const { time } = startReconciler(cluster, () => ({}))
    await time.advance(1_000)
    expect(cluster.partition().leader).to.equal(1)
    cluster.setIsr([1, 2])
    await time.advance(200)
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [1, 2] })
  })
})
