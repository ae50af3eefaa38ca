// Tests the steps that carry the metadata of a restore point into an empty cluster, and the repairs of its groups.

import { expect } from 'chai'

import { recordCodec } from '../../../../../broker/group/group-record-codec.ts'
import type { GroupRecord } from '../../../../../broker/group/group-records.ts'
import { GroupRepairs } from '../../../../../broker/features/bucket/restore/group-repairs.ts'
import { metadataSteps } from '../../../../../broker/features/bucket/restore/metadata-steps.ts'
import { planRestore as planBucketRestore } from '../../../../../broker/features/bucket/restore/restore-plan.ts'
import { planRestore } from '../../../../../controller/quorum/quorum-restore.ts'
import { imageAfter } from '../../../../../controller/state/config-commands.ts'
import type { BeginRestore, ImportRestored } from '../../../../../controller/state/restore-commands.ts'
import type { RestorePoint } from '../../../../../src/lib/archive/backup/point.ts'
import { decodeRecord, splitRecords } from '../../../../../src/lib/metadata/codec.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import { mirrorRecord } from '../../../../../src/lib/metadata/mirror-records.ts'
import { NO_SECRETS } from '../../../../../src/lib/metadata/mirror.ts'
import type { MetadataRecord } from '../../../../../src/lib/metadata/records.ts'
import { epochCeiling, UNKNOWN_END } from '../../../../../src/lib/metadata/restore.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { setBaseOffset } from '../../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../../src/lib/records/builder.ts'
import { StateCluster } from '../../../controller/state/cluster.ts'
import { MIRROR } from '../../../src/lib/metadata/samples.ts'

const EPOCH_BASE = 500_000_000
const placement = { seed: 1, partitionsMax: 5_000, defaults: { partitions: 1, replicationFactor: 3 } }

function credential(user: string, salt: string): MetadataRecord {
  return { kind: 'credential', user, mechanism: 'SCRAM-SHA-256', iterations: 4096, salt, storedKey: '', serverKey: '' }
}

function acl(principal: string, permission: 'ALLOW' | 'DENY'): MetadataRecord {
  return {
    kind: 'acl',
    resourceType: 'TOPIC',
    resourceName: 'a',
    patternType: 'LITERAL',
    principal,
    host: '*',
    operation: 'READ',
    permission
  }
}

describe('the metadata of a restore', () => {
  let target: StateCluster
  let begin: BeginRestore
  let steps: ImportRestored[]

  beforeEach(() => {
    const old = new StateCluster().brokers(1, 2, 3)
    for (const name of [OFFSETS_TOPIC, 'a', 'b']) old.create(name, { partitions: 600, replicationFactor: 3 })
    const image = imageAfter(old.image, [
      credential('admin', 'old'),
      credential('app', 'old'),
      ...Array.from({ length: 1_500 }, (_, index) => acl(`User:u${index}`, index < 1_499 ? 'ALLOW' : 'DENY')),
      { kind: 'quota', entity: 'e', key: 'producer_byte_rate', value: '5' },
      { kind: 'config', scope: 'broker', name: '', key: 'log.cleanup.paused', value: 'false' },
      { kind: 'config', scope: 'broker', name: '', key: 'leader.replication.throttled.rate', value: '1' },
      { kind: 'brokerFile', brokerId: 2, key: 'log.retention.ms', value: '-1' }
    ])
    target = new StateCluster().brokers(7, 8)
    target.image = imageAfter(target.image, [credential('admin', 'new')])
    target.create(OFFSETS_TOPIC)
    const common = { brokerId: 7, brokerEpoch: target.epoch(7), placement }
    const source = { url: 's3://b', archiveId: 'x', pointSequence: 1, pointTimeMs: 1, topics: [] }
    begin = {
      kind: 'beginRestore',
      ...common,
      source,
      archives: [],
      epochBase: EPOCH_BASE,
      partitions: 1_800,
      replicas: 3_600,
      validateOnly: false
    }
    const point: Partial<RestorePoint> = { image, partitions: new Map() }
    steps = Array.from(metadataSteps(point as RestorePoint, [], target.image.featureLevel), (step) => ({
      kind: 'importRestored',
      ...common,
      ...step,
      records: splitRecords(step.records).map(decodeRecord)
    }))
  })

  it("replaces no user's topic that has the name of the topic of dead jobs, and nor does creating it", () => {
    const name = '__weir_dead_jobs'
    target.image = imageAfter(target.image, [{ kind: 'topic', topicId: 'from-0.3', name }])
    expect(target.try(begin)).to.have.nested.property('fault.message').that.includes('needs an empty cluster')
    expect(target.create(name).fault?.message).to.include('already exists')
    expect(target.topicId(name)).to.equal('from-0.3')
  })

  it('adds denials before grants, all ACLs before topics, and the offsets last, each exactly once', () => {
    target.run(begin)
    const from = target.log.length
    for (const step of steps) {
      expect(target.create('b').fault?.message).to.match(/a restore is creating/)
      for (const command of [step, step, begin]) target.run(command)
    }
    const order = target.log
      .slice(from)
      .flatMap(({ records }) => records)
      .flatMap((record) => (record.kind === 'acl' ? record.permission : record.kind === 'topic' ? record.name : []))
    expect(order).to.deep.equal(['DENY', ...new Array<string>(1_499).fill('ALLOW'), 'a', 'b', OFFSETS_TOPIC])
    expect(target.image.restore).to.include({ state: 'records', steps: 5 })
    expect(target.partition(OFFSETS_TOPIC, 599).replicas).to.have.members([7, 8])
  })

  it("keeps the operator's password and the retention of the old brokers' files, but no throttle", () => {
    for (const command of [begin, ...steps]) target.run(command)
    const { configs, quotas, users } = target.image
    expect(['admin', 'app'].map((user) => users.get(user)!.get('SCRAM-SHA-256')!.salt)).to.deep.equal(['new', 'old'])
    expect(Object.fromEntries(configs.cluster)).to.deep.equal({
      'log.cleanup.paused': 'true',
      'log.retention.ms': '-1'
    })
    expect(quotas.size).to.equal(1)
  })

  it('keeps later leader epochs and producer ids above those of the restore', () => {
    for (const command of [begin, ...steps]) target.run(command)
    target.create('later')
    expect(target.partition('later').leaderEpoch).to.be.above(EPOCH_BASE)
    const { image, recoveryEpoch } = planRestore({ image: target.image, term: 1, createdMs: 0 }, undefined, 0)
    expect(epochCeiling(image)).to.equal(recoveryEpoch).and.be.above(target.partition('later').leaderEpoch)
    expect(image.nextProducerId).to.be.above(target.image.nextProducerId)
  })

  it('accepts the colliding topic names that early releases allowed', () => {
    const topics = ['a.b', 'a_b'].map((name, index) => ({
      name,
      topicId: String(index + 1).repeat(32),
      replicationFactor: 1,
      startOffsets: [0],
      endOffsets: [0]
    }))
    for (const command of [begin, { ...steps[0]!, topics }]) target.run(command)
    expect([...target.image.topicIdByName.keys()]).to.deep.equal(['a.b', 'a_b'])
  })

  it('rejects a backup that does not fit, a skipped step and records that are not its own', () => {
    const failure = (command: BeginRestore | ImportRestored) => JSON.stringify(target.try(command))
    expect(failure({ ...begin, partitions: 5_001 })).to.include('max.partitions=5000')
    const limits = { replicas: new Map([[8, 1_799]]), full: [] }
    expect(failure({ ...begin, placement: { ...placement, limits } })).to.include('max.replicas=1799')
    target.run(begin)
    expect(failure(steps[1]!)).to.include('no restore expects step 1')
    for (const record of [
      { kind: 'jobTopic', topicId: 'x' },
      { kind: 'clusterId', clusterId: 'x' }
    ] as const) {
      expect(failure({ ...steps[0]!, records: [record] })).to.include('cannot import')
    }
  })
})

describe('the repairs of restored groups', () => {
  const NOW_MS = 9_000
  const image = imageAfter(new StateCluster().image, [
    { kind: 'topic', topicId: 'a'.repeat(32), name: 't' },
    {
      kind: 'topicRestore',
      topicId: 'a'.repeat(32),
      leaderEpoch: 9,
      startOffsets: [0, 0],
      endOffsets: [10, UNKNOWN_END]
    }
  ])

  function commit(group: string, offset: number, { commitTimestamp = 1, partition = 0 } = {}): GroupRecord {
    const value = {
      offset,
      leaderEpoch: -1,
      metadata: '',
      commitTimestamp,
      provisionalSinceMs: undefined,
      expireTimestamp: -1,
      topicId: 'a'.repeat(32)
    }
    return { kind: 'offset', group, topic: 't', partition, value }
  }

  function batch(record: GroupRecord, producerId?: number): Uint8Array {
    const options = producerId === undefined ? {} : { producerId, producerEpoch: 0, transactional: true }
    return buildBatch([{ ...recordCodec.encode(record), headers: [], timestamp: 1 }], options)
  }

  function marker(type: 'ABORT' | 'COMMIT', producerId: number): Uint8Array {
    return buildControlBatch({ type, producerId, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 1 })
  }

  function repairsOf(batches: readonly Uint8Array[], restoredEnd = batches.length): GroupRecord[] {
    const repairs = new GroupRepairs()
    for (const [offset, bytes] of batches.entries()) setBaseOffset(bytes, 0, offset)
    repairs.scan(Buffer.concat(batches))
    return [...repairs.records(image, restoredEnd, NOW_MS)]
  }

  const renewed = (group: string, offset: number) => commit(group, offset, { commitTimestamp: NOW_MS })

  it('renews only the offsets that are in effect', () => {
    const log = [
      ...['committed', 'aborted', 'open'].flatMap((group, id) => [
        batch(commit(group, 1)),
        batch(commit(group, 2), id)
      ]),
      batch(commit('replaced', 2), 0),
      batch(commit('replaced', 3)),
      marker('COMMIT', 0),
      marker('ABORT', 1)
    ]
    expect(repairsOf(log)).to.deep.equal([
      renewed('committed', 2),
      renewed('aborted', 1),
      renewed('open', 1),
      renewed('replaced', 3)
    ])
  })

  it('leaves no group ahead of its log, but keeps what the new cluster has committed', () => {
    const unknown = commit('g', 5, { partition: 1 })
    const log = [commit('g', 11), unknown, commit('h', 5), commit('h', 20)].map((record) => batch(record))
    expect(repairsOf(log, 3)).to.deep.equal([renewed('g', 10), { ...unknown, value: null }])
  })

  it('empties a classic group', () => {
    const bytes = new Uint8Array(1)
    const member = {
      memberId: 'm',
      groupInstanceId: null,
      clientId: '',
      clientHost: '',
      rebalanceTimeout: 1,
      sessionTimeout: 1,
      subscription: bytes,
      assignment: bytes
    }
    const value = {
      protocolType: 'consumer',
      generation: 4,
      protocol: 'range',
      leader: 'm',
      currentStateTimestamp: 1,
      members: [member]
    }
    const [repair] = repairsOf([batch({ kind: 'classicGroup', group: 'g', value })])
    expect(repair!.value).to.deep.include({ generation: 5, members: [], leader: null, currentStateTimestamp: NOW_MS })
  })
})

describe("the plan for restoring a standby's backup", () => {
  it('warns that schemas may be missing if a mirror followed a registry', () => {
    const followed = { url: 'https://a.invalid', username: '', ca: '', cert: '', secrets: NO_SECRETS }
    const warned = [undefined, followed].map((registry) => {
      const image = imageAfter(new StateCluster().image, [mirrorRecord({ ...MIRROR, registry })])
      const point: Partial<RestorePoint> = { image, partitions: new Map() }
      const { warnings } = planBucketRestore(point as RestorePoint, [], {
        image: EMPTY_IMAGE,
        enforcesAcls: false,
        downloaded: new Set()
      })
      return warnings.some(({ code }) => code === 'schemas')
    })
    expect(warned).to.deep.equal([false, true])
  })
})
