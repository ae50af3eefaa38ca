// Tests the initial leader epoch of new partitions.

import { expect } from 'chai'

import { recoveredImage } from '../../../../controller/state/recovered-metadata.ts'
import { imageHash } from '../../../../src/lib/metadata/image.ts'
import { RECOVERY_GAP } from '../../../../src/lib/metadata/recovered-partition.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { creation, newTopic, StateCluster } from './cluster.ts'

describe('first leader epoch', () => {
  let cluster: StateCluster
  beforeEach(() => {
    cluster = new StateCluster().brokers(1)
  })

  function create(name: string): number {
    cluster.create(name)
    return cluster.partition(name).leaderEpoch
  }

  function addPartition(name: string): number {
    cluster.run({ kind: 'addPartitions', topics: [{ name, total: 2 }], partitionsMax: 9, seed: 1 })
    return cluster.partition(name, 1).leaderEpoch
  }

  function createAndDelete(...names: readonly string[]): void {
    cluster.run(creation(names.map(newTopic)))
    cluster.run({ kind: 'deleteTopics', names })
  }

  function loadFromSnapshot(): void {
    cluster.image = decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)
  }

  it('is 0 for a new name and for partitions added later, even if other topics were deleted', () => {
    createAndDelete('other')
    expect([create('t'), addPartition('t')]).to.deep.equal([0, 0])
  })

  it('is the metadata offset for the name of a deleted topic, even after a snapshot', () => {
    createAndDelete('t')
    loadFromSnapshot()
    expect(create('t')).to.equal(cluster.image.offset)
    loadFromSnapshot()
    expect(addPartition('t')).to.equal(cluster.image.offset)
  })

  it('is 0 again after 10,000 later deletions', () => {
    createAndDelete('renewed', 'oldest', 'second')
    createAndDelete('renewed')
    createAndDelete(...Array.from({ length: 9_998 }, (_, index) => `t${index}`))
    const names = [...cluster.image.deletedTopicNames]
    loadFromSnapshot()
    expect([...cluster.image.deletedTopicNames])
      .to.deep.equal(names)
      .and.have.length(10_000)
    expect(['oldest', 'second', 'renewed'].map((name) => create(name) === 0)).to.deep.equal([true, false, false])
  })

  it("is above the old quorum's epochs after a recovery, which may have missed any topic", () => {
    cluster.image = recoveredImage(cluster.image, RECOVERY_GAP)
    loadFromSnapshot()
    cluster.brokers(1)
    expect(create('t')).to.be.above(RECOVERY_GAP)
  })

  it('excludes deleted names from the hash that earlier releases use to verify a snapshot', () => {
    const before = imageHash(cluster.image)
    createAndDelete('t')
    expect(imageHash(cluster.image)).to.equal(before)
  })
})
