// Tests the election of an eligible replica when the only ISR member cannot reach the other brokers.

import { expect } from 'chai'

import type { ReportedLog } from '../../../../controller/state/leaders/recovery-elections.ts'
import { startReconciler } from '../reconciler.ts'
import { cutsOf, StateCluster } from './cluster.ts'

/** Broker 1 leads alone and is cut off, broker 2 is eligible, and broker 3 is behind. Broker 4 has no replica. */
async function isolate(responsive = [1, 2, 3, 4]) {
  const network = { responsive, cutOff: [2, 3] }
  const cluster = new StateCluster().brokers(1, 2, 3, 4)
  cluster.create('t', { assignment: [[1, 2, 3]], configs: [{ key: 'min.insync.replicas', value: '2' }] })
  for (const id of [3, 2]) cluster.fence(id)
  for (const id of [3, 2]) cluster.unfence(id)
  expect(cluster.partition()).to.deep.include({ leader: 1, isr: [1], eligible: [2] })
  const { time } = startReconciler(cluster, () => ({
    ...cutsOf(network.cutOff.map((id) => `1${id}`).join(' ')),
    unresponsive: [1, 2, 3, 4].filter((id) => !network.responsive.includes(id))
  }))
  await time.advance(1_000)
  const elect = (...logs: readonly ReportedLog[]) => cluster.compare(...logs)
  return { cluster, elect, network, time, longest: cluster.report(1, { condition: 'open', endOffset: 1_000 }) }
}

describe('an isolated leader without other ISR members', () => {
  it('is replaced by an eligible replica whose log has stayed open', async () => {
    const { cluster, elect, longest } = await isolate()
    expect(elect(longest)).to.equal(-1)
    elect(longest, cluster.report(2, { condition: 'open' }))
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [2], eligible: [1] })
  })

  it('leads again, and stays, if the eligible replica has read a shorter log from its disk', async () => {
    const { cluster, elect, longest, time } = await isolate()
    expect(elect(longest, cluster.report(2, { condition: 'intact' }))).to.equal(1)
    await time.advance(5_000)
    expect(cluster.partition().leader).to.equal(1)
  })

  it('leads again if the eligible replica lacks committed records', async () => {
    const { cluster, elect, longest } = await isolate()
    expect(elect({ ...longest, highWatermark: 1_000 }, cluster.report(2, { condition: 'open' }))).to.equal(1)
  })

  it('leads again if the eligible replica does not report in time', async () => {
    const { elect, longest } = await isolate()
    expect(elect({ ...longest, hasTimedOut: true })).to.equal(1)
  })

  it('leads again if the eligible replica has read deleted records from its disk', async () => {
    const { cluster, elect, longest } = await isolate()
    const rolledBack = cluster.report(2, { condition: 'intact', endOffset: 1_000 })
    expect(elect({ ...longest, startOffset: 5 }, rolledBack)).to.equal(1)
  })

  it('stays until the eligible replica can learn of an election', async () => {
    const { cluster, network, time } = await isolate([1, 3, 4])
    expect(cluster.partition().leader).to.equal(1)
    network.responsive = [1, 2, 3, 4]
    await time.advance(1_000)
    expect(cluster.partition().leader).to.equal(-1)
  })

  it('resigns again for a new isolation, but not when an unrelated broker fails', async () => {
    const { cluster, elect, longest, network, time } = await isolate()
    elect(longest, cluster.report(2, { condition: 'intact' }))
    const leaders = []
    for (const change of [{ responsive: [1, 2, 3] }, { cutOff: [2, 3, 4] }, { cutOff: [4] }, { cutOff: [2, 3] }]) {
      Object.assign(network, change)
      await time.advance(1_000)
      leaders.push(cluster.partition().leader)
    }
    expect(leaders).to.deep.equal([1, 1, 1, -1])
  })
})
