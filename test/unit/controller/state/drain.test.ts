// Tests how an operator's intent for a broker is stored.

import { expect } from 'chai'

import { featureLevelOf } from '../../../../src/lib/metadata/codec.ts'
import { canJoinIsr } from '../../../../src/lib/metadata/image.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { StateCluster } from './cluster.ts'

describe("an operator's intent", () => {
  const drain = { kind: 'drainBroker', brokerId: 1, persistent: true } as const

  it('makes a restarted broker a standby, through further restarts and snapshots, until it is resumed', () => {
    const cluster = new StateCluster().brokers(1, 2)
    const stored = () => decodeSnapshot(encodeSnapshot(cluster.image), 0).brokers.get(1)!
    for (const persistent of [true, false, true]) {
      cluster.run({ ...drain, persistent })
      expect(canJoinIsr(stored())).to.equal(false)
      cluster.brokers(1)
      expect([stored().intent, canJoinIsr(stored())]).to.deep.equal(['standby', true])
    }
    cluster.run({ kind: 'resumeBroker', brokerId: 1 })
    expect(stored()).not.to.have.property('intent')
  })

  it('survives a restart and a snapshot at feature level 3, unlike a controlled shutdown', () => {
    const cluster = new StateCluster(3).brokers(1, 2)
    cluster.run(drain)
    for (const brokerId of [1, 2]) cluster.run({ kind: 'drainBroker', brokerId })
    const { brokers } = decodeSnapshot(encodeSnapshot(cluster.brokers(1, 2).image), 0)
    expect(brokers.get(1)).to.include({ draining: true, intent: 'drain' })
    expect(brokers.get(2)).to.include({ draining: false })
  })

  it('is not stored while the cluster can be rolled back', () => {
    const cluster = new StateCluster(2).brokers(1, 2)
    cluster.run(drain)
    cluster.decommission(2)
    expect(cluster.brokers(1, 2).log.flatMap(({ records }) => records.map(featureLevelOf))).not.to.include(3)
  })

  it('keeps a decommissioned broker out of the ISRs only while it shuts down', () => {
    const cluster = new StateCluster().brokers(1, 2)
    cluster.decommission(1)
    cluster.run({ kind: 'drainBroker', brokerId: 1 })
    cluster.decommission(1)
    expect(canJoinIsr(cluster.image.brokers.get(1)!)).to.equal(false)
    expect(canJoinIsr(cluster.brokers(1).image.brokers.get(1)!)).to.equal(true)
  })
})
