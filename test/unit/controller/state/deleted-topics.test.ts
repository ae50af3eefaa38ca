// Tests the metadata of deleted topics: its limits, and what happens to it between a deletion and an undelete.

import { expect } from 'chai'

import { DELETED_TOPICS_MAX } from '../../../../controller/state/deleted-topic-commands.ts'
import { recoveredImage } from '../../../../controller/state/recovered-metadata.ts'
import { restoredMetadata, type StoredReplica } from '../../../../controller/state/restored-metadata.ts'
import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { changesBetween } from '../../../../src/lib/metadata/changes.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { localChanges } from '../../../../src/lib/metadata/local-changes.ts'
import { awaitsLogEnds, RECOVERY_GAP } from '../../../../src/lib/metadata/recovered-partition.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { creation, nameOf, newTopic, StateCluster } from './cluster.ts'

const DELETE = { kind: 'deleteTopics', names: ['t'], grace: { nowMs: 1_000, graceMs: 500 } } as const
const UNDELETE = { kind: 'undeleteTopic', name: 't', topicId: '', force: false, partitionsMax: 9, seed: 1 } as const

function deleted(replicas = [1, 2, 3], isr = replicas) {
  const cluster = new StateCluster().brokers(1, 2, 3, 4).topic(replicas, isr)
  const before = cluster.image
  const topicId = cluster.topicId()
  cluster.run(DELETE)
  return { before, cluster, topicId }
}

describe('a deleted topic', () => {
  it('is purged at once below feature level 3, or without a grace period', () => {
    for (const [level, graceMs] of [
      [2, 500],
      [3, 0]
    ] as const) {
      const cluster = new StateCluster(level).brokers(1).topic([1])
      cluster.run({ ...DELETE, grace: { nowMs: 0, graceMs } })
      expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['removeTopic'])
    }
  })

  it('expires on time, and its name keeps a high first epoch', () => {
    const { cluster } = deleted()
    cluster.run({ kind: 'purgeExpiredTopics', nowMs: 1_499 })
    expect(cluster.image.deletedTopics.size).to.equal(1)
    cluster.run({ kind: 'purgeExpiredTopics', nowMs: 1_500 })
    expect(nameOf(cluster.try(UNDELETE))).to.equal('RESOURCE_NOT_FOUND')
    expect(cluster.topic([1]).partition().leaderEpoch).to.equal(cluster.image.offset)
  })

  it('makes room for later deletions', () => {
    const { cluster, topicId } = deleted()
    const names = Array.from({ length: DELETED_TOPICS_MAX }, (_, index) => `t${index}`)
    cluster.run(creation(names.map(newTopic)))
    cluster.run({ ...DELETE, names })
    expect([cluster.image.deletedTopics.size, cluster.image.deletedTopics.has(topicId)]).to.deep.equal([
      DELETED_TOPICS_MAX,
      false
    ])
  })

  it('survives snapshots at every step, beside a successor', () => {
    const { before, cluster, topicId } = deleted()
    const images = [before, cluster.image, cluster.topic([1]).image]
    const successorEpoch = cluster.partition().leaderEpoch
    for (const command of [DELETE, { ...UNDELETE, topicId }, { kind: 'purgeExpiredTopics', nowMs: 9_000 } as const]) {
      cluster.run(command)
      images.push(cluster.image)
    }
    expect(cluster.partition().leaderEpoch).to.be.above(successorEpoch)
    for (const next of images) {
      expect(decodeSnapshot(encodeSnapshot(next), next.offset)).to.deep.equal(next)
    }
    // A broker that receives all steps at once must not delete its replica.
    const delta = new MetadataDelta(before)
    for (const { offset, records } of cluster.log)
      if (offset > before.offset) for (const one of records) delta.replay(one)
    for (const changes of [delta, changesBetween(before, cluster.image)]) {
      expect(localChanges(1, changes, before, cluster.image).map(({ kind }) => kind)).to.deep.equal(['stop'])
    }
  })

  it('needs an administrator while its ACLs differ from those at the deletion', () => {
    const cluster = new StateCluster().brokers(1).topic([1])
    const acl = {
      ...({ resourceType: 'TOPIC', resourceName: 't', patternType: 'LITERAL' } as const),
      ...({ principal: 'User:a', host: '*', operation: 'READ', permission: 'DENY' } as const)
    }
    cluster.run({ kind: 'createAcls', acls: [acl] })
    cluster.run(DELETE)
    cluster.run({ kind: 'deleteAcls', filters: [acl] })
    expect(nameOf(cluster.try(UNDELETE))).to.equal('CLUSTER_AUTHORIZATION_FAILED')
    cluster.run({ kind: 'createAcls', acls: [acl, { ...acl, resourceName: 'other' }] })
    cluster.run(UNDELETE)
    cluster.run(DELETE)
    cluster.run({
      kind: 'createAcls',
      acls: [{ ...acl, patternType: 'PREFIXED', principal: 'User:b', permission: 'ALLOW' }]
    })
    expect(nameOf(cluster.try(UNDELETE))).to.equal('CLUSTER_AUTHORIZATION_FAILED')
    cluster.run({ ...UNDELETE, mayAlterAcls: true })
  })

  it('obeys max.partitions when it returns', () => {
    expect(nameOf(deleted().cluster.try({ ...UNDELETE, partitionsMax: 0 }))).to.equal('POLICY_VIOLATION')
  })

  it('returns without a decommissioned broker, and does not trust a new disk', () => {
    const { cluster } = deleted()
    for (const id of [1, 2]) cluster.fence(id)
    expect(valueOf(cluster.decommission(1)).forgotten).to.equal(true)
    cluster.register(2, { directoryId: 'new' })
    cluster.run(UNDELETE)
    expect(cluster.partition()).to.deep.include({ replicas: [2, 3, 4], eligible: [3], isr: [], leader: -1 })
  })

  it('needs force if only a lagging replica is left, and then stays offline', () => {
    const { cluster } = deleted([1, 2], [1])
    cluster.fence(1)
    cluster.run({ kind: 'unregisterBroker', brokerId: 1 })
    expect(nameOf(cluster.try(UNDELETE))).to.equal('POLICY_VIOLATION')
    cluster.run({ ...UNDELETE, force: true })
    expect(cluster.compare(...cluster.partition().replicas.map((id) => cluster.report(id)))).to.equal(-1)
  })

  it('does not expire after a quorum recovery, and then waits for all logs', () => {
    const { cluster } = deleted()
    cluster.image = recoveredImage(cluster.image, RECOVERY_GAP)
    cluster.run({ kind: 'purgeExpiredTopics', nowMs: 2 ** 50 })
    cluster.run(UNDELETE)
    expect(awaitsLogEnds(cluster.partition())).to.equal(true)
  })

  it('needs force after a quorum recovery if the cluster uses transactions', () => {
    const { cluster } = deleted()
    const topicIdByName = new Map([['__transaction_state', 'id']])
    cluster.image = { ...recoveredImage(cluster.image, RECOVERY_GAP), topicIdByName }
    expect(nameOf(cluster.try(UNDELETE))).to.equal('POLICY_VIOLATION')
  })

  it('survives the restore of a backup from before its deletion or its creation', () => {
    const { before, cluster, topicId } = deleted([1, 2])
    const restore = (...replicas: Partial<StoredReplica>[]) => {
      const inventories = replicas.map((one, index) => ({
        ...{ brokerId: index + 1, clusterId: 'c', directoryId: `d${index + 1}` },
        replicas: [{ topic: 't', topicId, partition: 0, lastEpoch: 0, isDeleted: true, ...one }]
      }))
      const { image } = valueOf(restoredMetadata(before, { inventories, lostBrokers: [3, 4] }))
      cluster.image = recoveredImage(image, RECOVERY_GAP)
    }
    restore({}, { topicId: 'successor', partition: 1 })
    expect(nameOf(cluster.try({ ...UNDELETE, topicId: 'successor', mayAlterAcls: true }))).to.equal('POLICY_VIOLATION')
    cluster.run({ ...UNDELETE, topicId, mayAlterAcls: true })
    expect([cluster.partition().replicas, awaitsLogEnds(cluster.partition())]).to.deep.equal([[1], true])
    // The broker that missed the deletion may lack records.
    restore({}, { isDeleted: false })
    expect(cluster.partition().replicas).to.deep.equal([1, 2])
  })

  it('is undeleted by a metadata restore that finds it in use', () => {
    const { cluster, topicId } = deleted([1])
    const replicas = [{ topic: 't', topicId, partition: 0, lastEpoch: 50 }]
    const inventories = [{ brokerId: 1, clusterId: 'c', directoryId: 'd1', replicas }]
    const { image } = valueOf(restoredMetadata(cluster.image, { inventories, lostBrokers: [2, 3, 4] }))
    expect([image.topicIdByName.get('t'), image.deletedTopics.size]).to.deep.equal([topicId, 0])
  })
})
