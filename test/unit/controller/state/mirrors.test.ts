// Tests the controller's rules for mirrors: their definition, copies, fencing, promotion, ACLs and recovery.

import { expect } from 'chai'

import { changesOf } from '../../../../controller/history/changes.ts'
import { sentenceOf } from '../../../../controller/history/sentences.ts'
import { planRestore } from '../../../../controller/quorum/quorum-restore.ts'
import { imageAfter } from '../../../../controller/state/config-commands.ts'
import { recoveredImage } from '../../../../controller/state/recovered-metadata.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { aclKey } from '../../../../src/lib/metadata/acl.ts'
import { decodeRecord, encodeJoined, encodeRecord } from '../../../../src/lib/metadata/codec.ts'
import { EMPTY_IMAGE, recordsOf } from '../../../../src/lib/metadata/image.ts'
import { checkMirrorConnection } from '../../../../src/lib/metadata/mirror-checks.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import { mirrorRecord, withoutMirrorSecrets } from '../../../../src/lib/metadata/mirror-records.ts'
import { firstLocalEpoch, mirroredTopics, NO_SECRETS } from '../../../../src/lib/metadata/mirror.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { secretsIn, secretsOf } from '../../../../src/lib/metadata/stored-secrets.ts'
import { MIRROR, READS } from '../../src/lib/metadata/samples.ts'
import { nameOf } from './cluster.ts'
import { MirrorCluster, PLACEMENT, sourceTopic } from './mirror-cluster.ts'

const CREATE = { action: 'create', ...MIRROR } as const
const retention = (value: string) => ({ configs: [{ key: 'retention.ms', value }] })

describe('the definition of a mirror', () => {
  it('needs feature level 3, a free name and valid settings', () => {
    expect(new MirrorCluster(2).brokers(1).alter(CREATE)).to.equal('INVALID_REQUEST')
    const cluster = MirrorCluster.with()
    expect(cluster.alter(CREATE)).to.equal('DUPLICATE_RESOURCE')
    expect(cluster.alter(CREATE, { name: 'a b' })).to.equal('INVALID_REQUEST')
    for (const bad of [{ bytesPerSecond: -1 }, { groups: { include: ['x'.repeat(40_000)], exclude: [] } }]) {
      expect(cluster.alter({ action: 'update', settings: { ...MIRROR.settings, ...bad } })).to.equal('INVALID_REQUEST')
    }
    expect(cluster.alter(CREATE, { name: 'other', validateOnly: true })).to.equal('')
    expect([...cluster.image.mirrors.keys()]).to.deep.equal(['m'])
  })

  it('rejects a secret in a public field without quoting it', () => {
    const misplaced = [
      { addresses: ['user:hunter2@kafka:9092'] },
      { addresses: ['hunter2@kafka:9092'] },
      { mechanism: 'hunter2' },
      { tokenEndpoint: 'https://id:hunter2@idp.invalid/token' },
      { cert: 'PRIVATE KEY-----hunter2' }
    ]
    for (const field of misplaced) {
      const error = checkMirrorConnection({ featureLevel: 3 }, { ...MIRROR, source: { ...MIRROR.source, ...field } })
      expect(error?.message).to.be.a('string').and.not.include('hunter2')
    }
  })

  it('stores valid OAuth extensions as secrets, from feature level 4', () => {
    const source = { ...MIRROR.source, mechanism: 'OAUTHBEARER' }
    const create = (extensions: string) => ({ ...CREATE, source, secrets: { ...MIRROR.secrets, extensions } })
    expect(new MirrorCluster(3).brokers(1).alter(create('a=1'))).to.equal('INVALID_REQUEST')
    const cluster = new MirrorCluster(4).brokers(1)
    for (const bad of ['auth=x', 'a', 'a=1\u0001b=2']) expect(cluster.alter(create(bad))).to.equal('INVALID_REQUEST')
    expect(cluster.alter(create('a=1\nb=hunter2'))).to.equal('')
    cluster.alter({ action: 'setPaused', paused: true })
    const record = decodeRecord(encodeRecord(mirrorRecord(cluster.mirror)))
    expect(record).to.include({ saslExtensions: 'a=1\nb=hunter2' })
    expect(secretsIn(encodeJoined([record]), 'entry')).to.have.members(secretsOf(cluster.mirror))
    expect(JSON.stringify(withoutMirrorSecrets(record))).not.to.include('hunter2')
    cluster.alter({ action: 'update', connection: { source, secrets: MIRROR.secrets } })
    expect(mirrorRecord(cluster.mirror)).not.to.have.property('saslExtensions')
  })

  it('keeps the secrets when settings change, but not for another address', () => {
    const cluster = MirrorCluster.with()
    cluster.alter({ action: 'update', settings: { ...MIRROR.settings, bytesPerSecond: 5 } })
    expect(cluster.mirror).to.deep.include({ secrets: MIRROR.secrets, sourceVersion: 0 })
    const source = { ...MIRROR.source, addresses: ['elsewhere:1'] }
    expect(cluster.alter({ action: 'update', connection: { source, secrets: NO_SECRETS } })).to.equal('INVALID_REQUEST')
    cluster.alter({ action: 'update', connection: { source, secrets: MIRROR.secrets } })
    expect(cluster.mirror).to.deep.include({ source, sourceVersion: 1 })
  })

  it('is deleted only together with its unpromoted topics', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'), sourceTopic('u'))
    cluster.promote(['t'])
    expect(cluster.alter({ action: 'remove', deleteTopics: false })).to.equal('INVALID_REQUEST')
    expect(cluster.alter({ action: 'remove', deleteTopics: true })).to.equal('')
    expect([...cluster.image.topicIdByName.keys(), ...cluster.image.mirrors.keys()]).to.deep.equal(['t'])
    expect(cluster.copy().promotedEpochs).to.deep.equal([1])
  })

  it('resumes an undeleted copy, which is promoted instead once the mirror is gone', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    for (const state of ['copying', 'promoted']) {
      cluster.run({ kind: 'deleteTopics', names: ['t'], grace: { nowMs: 0, graceMs: 1 } })
      if (state === 'promoted') cluster.alter({ action: 'remove', deleteTopics: false })
      cluster.run({ kind: 'undeleteTopic', name: 't', topicId: '', force: false, partitionsMax: 9, seed: 1 })
      expect(cluster.copy().state).to.equal(state)
    }
  })

  it('matches whole names against its patterns', () => {
    const filter = { include: ['a.*z', 'b?', `${'*c'.repeat(50)}d`], exclude: ['*-old*'] }
    const names = ['a.z', 'a.zyz', 'axz', 'a.zy', 'a.-oldz', 'b1', 'b', 'b12', 'c'.repeat(249)]
    expect(names.filter((name) => matchesFilter(filter, name))).to.deep.equal(['a.z', 'a.zyz', 'b1'])
  })
})

describe('the copies of a mirror', () => {
  it('start with their settings and start offsets, and follow only the mirror', () => {
    const cluster = MirrorCluster.with(sourceTopic('t', [40], retention('-1')))
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['topic', 'partition', 'config', 'topicMirror'])
    expect(cluster.partition().replicas).to.have.length(3)
    const [added] = cluster.run({ kind: 'addPartitions', ...PLACEMENT, topics: [{ name: 't', total: 2 }] })
    expect(nameOf(added)).to.equal('POLICY_VIOLATION')
    const grown = sourceTopic('t', [99, 2 ** 40], retention('5'))
    expect(cluster.sync(grown)).to.equal('')
    expect(cluster.copy().startOffsets).to.deep.equal([40, 2 ** 40])
    expect(cluster.image.configs.topics.get(cluster.topicId())!.get('retention.ms')).to.equal('5')
    cluster.sync(grown)
    expect(cluster.records).to.deep.equal([])
  })

  it('never replace or change another topic', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'), sourceTopic('moved'), sourceTopic('deleted'))
    cluster.create('local')
    cluster.promote(['moved', 'deleted'])
    cluster.run({ kind: 'deleteTopics', names: ['deleted'] })
    const refused = [
      [sourceTopic('local', [0, 0]), 'TOPIC_ALREADY_EXISTS'],
      [sourceTopic('moved', [0, 0]), 'TOPIC_ALREADY_EXISTS'],
      [sourceTopic('t', [0, 0], { sourceTopicId: 'new' }), 'INCONSISTENT_TOPIC_ID'],
      [sourceTopic('deleted'), 'INVALID_REQUEST'],
      [sourceTopic('skip-me'), 'INVALID_REQUEST'],
      [sourceTopic('__consumer_offsets'), 'INVALID_REQUEST'],
      [sourceTopic('unknown-start', [-1]), 'INVALID_PARTITIONS'],
      [sourceTopic('bad-setting', [0], retention('x')), 'INVALID_CONFIG']
    ] as const
    expect(cluster.sync(...refused.map(([topic]) => topic))).to.equal(refused.map(([, name]) => name).join())
    expect(cluster.records).to.deep.equal([])
  })

  it('refuse a change of a setting that the mirror would revert', () => {
    const cluster = MirrorCluster.with(sourceTopic('t', [0], retention('5')), sourceTopic('u'))
    const refusal = (name: string, key: string, value?: string) => {
      const change = value === undefined ? { set: [], unset: [key] } : { set: [{ key, value }], unset: [] }
      const resources = [{ scope: 'topic' as const, name, ...change }]
      return cluster.run({ kind: 'alterConfigs', resources, validateOnly: false })[0]!.fault?.message
    }
    for (const value of ['6', undefined]) expect(refusal('t', 'retention.ms', value)).to.contain('follows the source')
    expect(refusal('t', 'retention.ms', '5')).to.equal(undefined)
    expect(refusal('t', 'min.insync.replicas', '2')).to.equal(undefined)
    expect(refusal('t', 'leader.replication.throttled.replicas', '*')).to.equal(undefined)
    cluster.stop()
    cluster.promote(['u'])
    for (const name of ['t', 'u']) expect(refusal(name, 'retention.ms', '6')).to.equal(undefined)
  })

  it('count added and new partitions together against max.partitions', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    const topics = [sourceTopic('u'), sourceTopic('t', [0, 0])]
    const change = { action: 'syncTopics', managerEpoch: cluster.managerEpoch, topics } as const
    expect(cluster.alter(change, { placement: { ...PLACEMENT, partitionsMax: 2 } })).to.equal('POLICY_VIOLATION,')
  })

  it('are stopped only by a current leader, and not again by a delayed request', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    expect(cluster.stop({ leaderEpoch: 5 })).to.equal('FENCED_LEADER_EPOCH')
    expect(cluster.stop({}, cluster.partition().replicas[1])).to.equal('FENCED_LEADER_EPOCH')
    cluster.stop({ reason: `x${'😀'.repeat(20_000)}` })
    cluster.stop({ code: 'later' })
    expect(cluster.copy().stop?.code).to.equal('gap')
    expect(decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)).to.deep.equal(cluster.image)
    cluster.alter({ action: 'resumeTopics', topics: [{ topicId: cluster.topicId(), startOffsets: [] }] })
    expect(cluster.stop()).to.equal('INVALID_UPDATE_VERSION')
    expect(cluster.copy()).to.include({ state: 'copying' }).and.not.have.property('stop')
  })

  it('have purge marks that only their leader can raise, and that a delayed request cannot lower', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    const { leader: brokerId, leaderEpoch: epoch } = cluster.partition()
    const raise = (mark: number, leaderEpoch = epoch) =>
      cluster.alter(
        { action: 'markPartition', topicId: cluster.topicId(), partition: 0, leaderEpoch, mark },
        { brokerId }
      )
    expect([raise(3), raise(2), raise(4, epoch - 1)]).to.deep.equal(['', '', 'FENCED_LEADER_EPOCH'])
    cluster.stop()
    expect(cluster.copy().purgeMarks).to.deep.equal([3])
  })

  it('get a new leader epoch where a gap is accepted', () => {
    const cluster = MirrorCluster.with(sourceTopic('t', [40, 40]))
    cluster.stop()
    cluster.alter({ action: 'resumeTopics', topics: [{ topicId: cluster.topicId(), startOffsets: [70, 10, 5] }] })
    expect(cluster.copy().startOffsets).to.deep.equal([70, 40])
    expect([0, 1].map((index) => cluster.partition('t', index).leaderEpoch)).to.deep.equal([1, 0])
  })

  it('stay distinct from local writes after the restore of a backup that lacks them or their promotion', () => {
    const { image } = MirrorCluster.with(sourceTopic('copying'), sourceTopic('promoted'))
    const epochs = { copying: -1, promoted: 4, newCopying: -1, newPromoted: 6, local: undefined }
    const replicas = Object.entries(epochs).map(([topic, promotedEpoch], at) => ({
      topic,
      topicId: image.topicIdByName.get(topic) ?? String(at).repeat(32),
      partition: 0,
      lastEpoch: 0,
      ...(promotedEpoch !== undefined && { promotedEpoch })
    }))
    const { clusterId } = image
    const inventories = [...image.brokers.keys()].map((brokerId) => ({
      clusterId,
      brokerId,
      directoryId: '',
      replicas
    }))
    const plan = planRestore({ image, term: 1, createdMs: 0 }, { inventories, lostBrokers: [] }, 0)
    const { mirrors, topics } = decodeSnapshot(encodeSnapshot(plan.image), plan.recoveryEpoch)
    const restored = replicas.map(({ topicId }) => firstLocalEpoch(topics.get(topicId), 0))
    expect(restored).to.deep.equal([Infinity, 4, plan.recoveryEpoch, 6, 0])
    expect([...mirrors.get('m')!.promotedNames]).to.deep.equal(['promoted'])
  })

  it('stop after a quorum recovery, unless they are promoted', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'), sourceTopic('u'))
    cluster.promote(['u'])
    cluster.image = recoveredImage(cluster.image, 1_000)
    cluster.unfence(2)
    expect(cluster.mirror).to.deep.include({ state: 'paused', manager: { brokerId: 2, epoch: 1_001 } })
    expect([cluster.copy().stop?.code, cluster.copy('u').state]).to.deep.equal(['recovered', 'promoted'])
  })
})

describe('the manager of a mirror', () => {
  it('is replaced when it is fenced, and its old epoch stays invalid', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    const { managerEpoch } = cluster
    const managers = [1, 2, 3].map((id) => {
      cluster.fence(id)
      return cluster.mirror.manager.brokerId
    })
    cluster.brokers(1, 2)
    expect([...managers, cluster.mirror.manager.brokerId]).to.deep.equal([2, 3, -1, 1])
    expect([
      cluster.promote(['t'], { managerEpoch }),
      cluster.alter({ action: 'syncTopics', managerEpoch, topics: [] }),
      cluster.alter({ action: 'stopTopics', managerEpoch, topics: [] }),
      cluster.alter({ action: 'syncAcls', managerEpoch, add: [], remove: [] })
    ]).to.deep.equal(new Array(4).fill('NOT_COORDINATOR'))
  })

  it('cannot change a later mirror of the same name', () => {
    const cluster = MirrorCluster.with()
    const { managerEpoch } = cluster
    cluster.alter({ action: 'remove', deleteTopics: false })
    cluster.alter(CREATE)
    expect(cluster.promote([], { managerEpoch, finish: true })).to.equal('NOT_COORDINATOR')
  })

  it('changes ACLs, unless a promotion has overtaken the change', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    const [old, added] = ['old', 'added'].map((name) => ({ ...READS, principal: `User:${name}` }))
    const change = { action: 'syncAcls', managerEpoch: cluster.managerEpoch, promotedCount: 0 } as const
    cluster.alter({ ...change, add: [old!], remove: [] })
    expect(cluster.alter({ ...change, add: [{ ...READS, principal: '' }, added!], remove: [old!] })).to.equal(
      'INVALID_REQUEST,'
    )
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['acl', 'copiedAcl', 'removeAcl'])
    cluster.promote(['t'])
    expect(cluster.alter({ ...change, add: [], remove: [added!] })).to.equal('INVALID_UPDATE_VERSION')
    expect([...cluster.image.acls.values()]).to.deep.equal([added])
  })

  it("adopts the ACLs of a deleted mirror, also from a snapshot, but never removes an operator's", () => {
    const cluster = MirrorCluster.with()
    const acls = ['adopted', 'claimed', 'unknown'].map((name) => ({ ...READS, principal: `User:${name}` }))
    const sync = (add: typeof acls, remove: typeof acls) =>
      cluster.alter({ action: 'syncAcls', managerEpoch: cluster.managerEpoch, add, remove })
    sync(acls, [])
    cluster.alter({ action: 'remove', deleteTopics: false })
    const orphaned = cluster.image
    expect([...orphaned.orphanedAcls!]).to.deep.equal(acls.map(aclKey))
    cluster.run({ kind: 'createAcls', acls: [acls[1]!] })
    cluster.alter(CREATE)
    sync(acls.slice(0, 2), [])
    const { image } = cluster
    const loaded = imageAfter(EMPTY_IMAGE, recordsOf(image))
    for (const { mirrors, orphanedAcls } of [image, loaded]) {
      expect([[...mirrors.get('m')!.copiedAcls], [...orphanedAcls!]]).to.deep.equal([
        [aclKey(acls[0]!)],
        [aclKey(acls[2]!)]
      ])
    }
    sync([], acls)
    expect([...cluster.image.acls.values()]).to.deep.equal(acls.slice(1))
  })

  it('marks its ACLs for the nodes of release 0.4, in snapshots too', () => {
    const cluster = new MirrorCluster(3).brokers(1, 2, 3)
    cluster.alter(CREATE)
    cluster.alter({ action: 'syncAcls', managerEpoch: cluster.managerEpoch, add: [READS], remove: [] })
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['acl', 'copiedAcl'])
    const marks = () => recordsOf(cluster.image).filter(({ kind }) => kind === 'copiedAcl')
    expect(marks()).to.deep.equal([{ kind: 'copiedAcl', name: 'm', aclKey: aclKey(READS) }])
    cluster.run({ kind: 'deleteAcls', filters: [READS] })
    cluster.run({ kind: 'createAcls', acls: [READS] })
    expect(marks()).to.deep.equal([])
  })
})

describe('the promotion of a mirror', () => {
  it('starts a new leader epoch once, and cannot be undone by a late stop', () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    expect([cluster.promote(['t']), cluster.promote(['t']), cluster.stop()]).to.deep.equal(['', '', ''])
    expect(cluster.partition().leaderEpoch).to.equal(1)
    cluster.run({ kind: 'addPartitions', ...PLACEMENT, topics: [{ name: 't', total: 2 }] })
    const topic = cluster.image.topics.get(cluster.topicId())!
    expect(topic.partitions.map((_, index) => firstLocalEpoch(topic, index))).to.deep.equal([1, 0])
  })

  it('gives the next leader of a leaderless partition a local epoch', () => {
    const cluster = MirrorCluster.with()
    cluster.alter({ action: 'update', settings: { ...MIRROR.settings, replicationFactor: 1 } })
    cluster.sync(sourceTopic('t', [0, 0, 0]))
    const index = [0, 1, 2].find((one) => cluster.partition('t', one).leader === 3)!
    cluster.fence(3)
    cluster.promote(['t'])
    cluster.unfence(3)
    expect(cluster.partition('t', index)).to.include({ leader: 3, leaderEpoch: cluster.copy().promotedEpochs[index] })
  })

  it('applies to all topics or none, and keeps the secrets when it finishes', () => {
    const cluster = MirrorCluster.with(sourceTopic('a'), sourceTopic('t'))
    cluster.stop()
    expect(cluster.promote(['a', 't'])).to.equal('INVALID_REQUEST')
    expect(cluster.promote(['a'], { finish: true })).to.equal('INVALID_UPDATE_VERSION')
    expect(mirroredTopics(cluster.image, 'm')).to.have.length(2)
    const options = { force: true, finish: true, managerEpoch: cluster.managerEpoch }
    expect([cluster.promote(['a', 't'], options), cluster.promote(['a', 't'], options)]).to.deep.equal(['', ''])
    expect(cluster.mirror.manager.brokerId).to.equal(-1)
    expect(Buffer.from(encodeSnapshot(cluster.image)).includes('hunter2')).to.equal(true)
    expect(cluster.alter({ action: 'setPaused', paused: false })).to.equal('INVALID_REQUEST')
  })

  it('fits 3,000 topics with the longest names in one entry', () => {
    const names = Array.from({ length: 3_000 }, (_, index) => String(index).padEnd(249, 'x'))
    const cluster = MirrorCluster.with(...names.map((name) => sourceTopic(name, [2 ** 40, 0, 0])))
    expect(cluster.promote(names, { finish: true })).to.equal('')
    expect(cluster.mirror.promotedNames.size).to.equal(3_000)
    expect(encodeJoined(cluster.records).length).to.be.below(3 * 1024 * 1024)
  })
})

describe('the history of a mirror', () => {
  it('has an entry for each change of state, and no secret', () => {
    const cluster = new MirrorCluster().brokers(1)
    const origin = { cause: 'admin-request' } as const
    const changes = [
      () => cluster.alter(CREATE),
      () => cluster.alter({ action: 'update', connection: MIRROR }),
      () => cluster.sync(sourceTopic('t')),
      () => cluster.stop(),
      () => cluster.alter({ action: 'resumeTopics', topics: [{ topicId: cluster.topicId(), startOffsets: [70] }] }),
      () => cluster.alter({ action: 'setPaused', paused: true }),
      () => cluster.promote(['t'], { finish: true }),
      () => cluster.alter({ action: 'remove', deleteTopics: false })
    ].flatMap((step) => {
      const before = cluster.image
      step()
      return changesOf(cluster.records, { before, after: cluster.image, origin, keepAlive: noop })
    })
    expect(JSON.stringify(changes)).not.to.include('hunter2')
    expect(changes.map((change) => sentenceOf({ ...change, ...origin }))).to.deep.equal([
      'Mirror m was created with the source kafka:9092.',
      'Mirror m was given new settings for the source kafka:9092.',
      'Topic t (1 partition, replication factor 1) was created.',
      'Topic t of mirror m was stopped (gap).',
      'Topic t of mirror m was resumed after a gap.',
      'Mirror m was paused.',
      'Topic t of mirror m was promoted.',
      'Mirror m was promoted.',
      'Mirror m was deleted.'
    ])
  })
})
