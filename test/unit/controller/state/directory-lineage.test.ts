// Tests which copies of a data directory a registration trusts, also after the controllers have lost metadata.

import { expect } from 'chai'

import type { CommandOf } from '../../../../controller/state/commands.ts'
import { recoveredImage } from '../../../../controller/state/recovered-metadata.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { nameOf, StateCluster } from './cluster.ts'

describe('the lineage of a data directory', () => {
  let cluster: StateCluster
  /** The epoch of the directory that has the only replica of t-0. */
  let current: number
  const register = (directoryEpoch: number | undefined, more: Partial<CommandOf<'registerBroker'>> = {}) =>
    nameOf(cluster.register(1, { incarnationId: `i${cluster.image.offset}`, directoryEpoch, ...more }))
  const isEligible = () => cluster.partition().eligible !== undefined

  beforeEach(() => {
    cluster = new StateCluster().brokers(1).topic([1])
    current = cluster.epoch(1)
    cluster.run({ kind: 'recordDirectoryEpoch', brokerId: 1, brokerEpoch: current, directoryEpoch: current })
  })

  it('includes an epoch that was stored but not recorded', () => {
    register(current + 1)
    register(cluster.epoch(1))
    expect(isEligible()).to.equal(true)
  })

  it('includes an epoch that rolled-back controllers have not reached, and a lost one', () => {
    for (const epoch of [1_000, 1_000, undefined, 0]) register(epoch)
    expect(isEligible()).to.equal(true)
  })

  it('excludes a higher epoch that an older copy has obtained meanwhile', () => {
    cluster.fence(1)
    register(0)
    const stale = cluster.epoch(1)
    register(current)
    expect(isEligible()).to.equal(true)
    register(stale)
    expect(isEligible()).to.equal(false)
  })

  it('includes an epoch that a displaced process stored after it had registered again', () => {
    cluster.fence(1)
    register(0)
    register(current)
    const late = cluster.epoch(1)
    for (const epoch of [0, current, 0, late]) register(epoch)
    expect(isEligible()).to.equal(true)
  })

  it('outlasts the unregistration of a broker that has started on an older copy', () => {
    cluster.fence(1)
    register(0)
    cluster.run({ kind: 'unregisterBroker', brokerId: 1 })
    register(current)
    expect(isEligible()).to.equal(true)
  })

  it("keeps an older copy that runs out of space from discarding the current one's deleted topics", () => {
    const topicId = cluster.topicId()
    cluster.run({ kind: 'deleteTopics', names: ['t'], grace: { nowMs: 0, graceMs: 500 } })
    cluster.fence(1)
    const deleted = () => cluster.image.deletedTopics.get(topicId)!
    for (const epoch of [0, current]) {
      register(epoch)
      const topics = [{ topicId, deletedOffset: deleted().deletedOffset }]
      cluster.run({ kind: 'discardDeletedTopics', brokerId: 1, brokerEpoch: cluster.epoch(1), topics })
      expect(deleted().discardedBy).to.deep.equal(epoch === current ? [1] : [])
    }
  })

  it('starts again after a quorum recovery', () => {
    cluster.image = recoveredImage(cluster.image, 1_000_000)
    expect(cluster.image.brokers.get(1)).to.not.have.any.keys('directoryEpoch', 'isCleanStart')
  })

  it('admits another address without a stream only after a clean shutdown or a fencing', () => {
    const moved = { address: 'other:1', isIdInUse: false }
    expect(register(current, moved)).to.equal('BROKER_NOT_AVAILABLE')
    expect(register(current, { ...moved, previousBrokerEpoch: current })).to.equal('')
    expect(cluster.image.brokers.get(1)!.isCleanStart).to.equal(true)
    expect(register(current, { previousBrokerEpoch: current })).to.equal('')
    expect(cluster.image.brokers.get(1)!.isCleanStart).to.equal(false)
  })

  for (const committed of [1, 2]) {
    it(`restores eligibility only to the right copy if a failover follows record ${committed}`, () => {
      cluster.fence(1)
      register(0)
      cluster.unfence(1)
      const before = cluster.image
      register(current, { incarnationId: 'returned' })
      const delta = new MetadataDelta(before)
      for (const record of cluster.records.slice(0, committed)) delta.replay(record)
      cluster.image = delta.apply(before.offset + 1)
      expect(isEligible()).to.equal(false)
      register(current, { incarnationId: 'returned' })
      expect(isEligible()).to.equal(true)
      expect(cluster.image.brokers.get(1)!.directoryEpoch).to.equal(current)
    })
  }
})
