// Tests what a mirror's manager derives from a source's topics, settings and ACLs, and who may see the result.

import { expect } from 'chai'

import { statusOf } from '../../../../../broker/features/mirror/admin/status.ts'
import { planAcls, type AclScope } from '../../../../../broker/features/mirror/manager/acl-plan.ts'
import { findHidden } from '../../../../../broker/features/mirror/manager/hidden-names.ts'
import { problem } from '../../../../../broker/features/mirror/manager/problems.ts'
import { readAcls, type SourceAcl } from '../../../../../broker/features/mirror/manager/source-acls.ts'
import { readCatalog } from '../../../../../broker/features/mirror/manager/source-catalog.ts'
import { readOffsets } from '../../../../../broker/features/mirror/manager/source-offsets.ts'
import { selectTopics } from '../../../../../broker/features/mirror/manager/topic-selection.ts'
import { copySettings } from '../../../../../broker/features/mirror/manager/topic-settings.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { describeAcls } from '../../../../../src/lib/kafka/messages/access-messages.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { listOffsets } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { aclKey, type Acl } from '../../../../../src/lib/metadata/acl.ts'
import { FakeKafka } from '../../../../support/fake-kafka.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { MirrorCluster, sourceTopic } from '../../../controller/state/mirror-cluster.ts'

function threeBrokers() {
  const kafka = new FakeKafka()
  const time = new FakeTime()
  kafka.brokerIds = [1, 2, 3]
  const ports = { clock: time, timers: time, random: seededRandom(1) }
  const source = kafka.open(ports)
  return {
    kafka,
    time,
    ports,
    source,
    catalog: (...expected: string[]) => time.result(readCatalog(ports, source, expected))
  }
}

describe('mirror manager: reading the source', () => {
  for (const stale of [1, 2, 3]) {
    it(`finds new topics, partitions and leaders although broker ${stale} is stale`, async () => {
      const { catalog, kafka } = threeBrokers()
      const topic = (name: string, leaderEpoch: number, ...leaders: number[]) => ({
        name,
        errorCode: 0,
        partitions: leaders.map((leaderId, partitionIndex) => ({
          errorCode: 0,
          partitionIndex,
          leaderId,
          leaderEpoch,
          replicaNodes: [],
          isrNodes: []
        }))
      })
      kafka.on(metadata, (_request, { brokerId }) => ({
        clusterId: kafka.clusterId,
        brokers: kafka.brokerIds.map((nodeId) => ({ nodeId, host: `kafka${nodeId}`, port: 9092 })),
        topics: brokerId === stale ? [topic('a', 0, 1)] : [topic('a', 1, 2, 3), topic('b', 0, 1)]
      }))
      const { topics } = await catalog()
      expect([...topics.values()].map(({ partitions }) => partitions.map((one) => one.leaderId))).to.deep.equal([
        [2, 3],
        [1]
      ])
    })

    it(`keeps a revocation that broker ${stale} has missed`, async () => {
      const { kafka, ports, source, time } = threeBrokers()
      const entry = (user: string, permissionType: number) => ({
        principal: user,
        host: '*',
        operation: 3,
        permissionType
      })
      kafka.on(describeAcls, (_request, { brokerId }) => {
        const acls = [entry('User:kept', 3), brokerId === stale ? entry('User:revoked', 3) : entry('User:denied', 2)]
        return { errorCode: 0, errorMessage: null, resources: [{ resourceType: 2, resourceName: 'a', acls }] }
      })
      const acls = await time.result(readAcls(ports, source))
      expect(acls!.acls.map(({ principal }) => principal)).to.have.members(['User:kept', 'User:denied'])
    })
  }

  it('names a selected topic that has replicas but is hidden', async () => {
    const { catalog, kafka, source, time } = threeBrokers()
    const listed = await catalog()
    const names = ['hidden', 'skip-me', '__consumer_offsets']
    for (const name of names) kafka.topics.set(name, { leaders: [], errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED })
    const replicas = new Map([...names, 'deleted'].map((name) => [name, new Map<string, number>()]))
    const found = await time.result(findHidden(source, MirrorCluster.with().mirror, listed, replicas))
    expect(found.map(({ topic }) => topic)).to.deep.equal(['hidden'])
  })

  it('needs two of three brokers', async () => {
    const { catalog, kafka } = threeBrokers()
    kafka.down.add(2)
    await catalog()
    kafka.down.add(3)
    expect(await catalog().catch((error: unknown) => error)).to.have.property('name', 'NETWORK_EXCEPTION')
  })

  it('has no offsets for a topic of which a partition is leaderless or omitted', async () => {
    const { catalog, kafka, source, time } = threeBrokers()
    kafka.topics
      .set('whole', { leaders: [1] })
      .set('leaderless', { leaders: [1, -1] })
      .set('omitted', { leaders: [1, 1] })
    kafka.on(listOffsets, ({ topics }) => ({
      topics: topics.map(({ name }) => ({ name, partitions: [{ partitionIndex: 0, errorCode: 0, offset: 7 }] }))
    }))
    const ends = await time.result(readOffsets(source, [...(await catalog()).topics.values()], 'end'))
    expect([...ends.values()].map((end) => end.ok && end.value)).to.deep.equal([[7], false, false])
  })

  it('takes no start offset from a leader that has another topic under the name', async () => {
    const { catalog, kafka, source, time } = threeBrokers()
    for (const name of ['same', 'other']) kafka.topics.set(name, { leaders: [1], topicId: '1'.repeat(32) })
    kafka.on(listOffsets, ({ topics }) => ({
      topics: topics.map(({ name }) => ({ name, partitions: [{ partitionIndex: 0, errorCode: 0, offset: 7 }] }))
    }))
    const { topics } = await catalog()
    kafka.topics.set('other', { leaders: [1], topicId: '2'.repeat(32) })
    const starts = await time.result(readOffsets(source, [...topics.values()], 'start'))
    expect([...starts.values()].map((start) => start.ok && start.value)).to.deep.equal([[7], false])
  })

  it('tells deleted, hidden and re-created topics apart, and skips internal ones', async () => {
    const { catalog, kafka } = threeBrokers()
    const { image, mirror } = MirrorCluster.with(
      ...['gone', 'hidden', 'other', 'smaller'].map((name) => sourceTopic(name, [0, 0]))
    )
    kafka.topics.set('hidden', { leaders: [], errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED })
    kafka.topics.set('other', { leaders: [1, 1], topicId: '1'.repeat(32) })
    for (const name of ['smaller', 'skip-me', '__consumer_offsets', '__share_group_state', '_schemas']) {
      kafka.topics.set(name, { leaders: [1] })
    }
    const selected = selectTopics(image, mirror, await catalog('gone'))
    expect(selected.map(({ loss, name, obstacle }) => [name, obstacle?.code, loss !== undefined])).to.deep.equal([
      ['_schemas', undefined, false],
      ['gone', 'deleted', true],
      ['hidden', 'denied', false],
      ['other', 'recreated', true],
      ['smaller', 'recreated', true]
    ])
  })
})

describe('mirror manager: settings', () => {
  type Values = Readonly<Record<string, string>>
  const RETENTION = { 'cleanup.policy': 'delete', 'retention.ms': '5', 'retention.bytes': '-1' }
  function copy(own: Values, inherited: Values, current: Values = {}) {
    const listed = (values: Values, configSource: number) =>
      Object.entries(values).map(([name, value]) => ({ name, value, configSource }))
    const defaults = new Map(Object.entries({ ...RETENTION, 'segment.ms': '7' }))
    const { changes, warnings } = copySettings(
      't',
      [...listed(own, 1), ...listed(inherited, 4)],
      new Map(Object.entries(current)),
      defaults
    )
    return { changes: Object.fromEntries(changes.map(({ key, value }) => [key, value])), warnings: warnings.length }
  }

  it('always sets retention, and other inherited values only if they differ', () => {
    expect(copy({}, { ...RETENTION, 'segment.ms': '7' }).changes).to.deep.equal(RETENTION)
    expect(copy({}, { ...RETENTION, 'segment.ms': '8' }, RETENTION).changes).to.deep.equal({ 'segment.ms': '8' })
  })

  it('follows the removal of an override', () => {
    const { changes } = copy({}, { ...RETENTION, 'segment.ms': '7' }, { ...RETENTION, 'segment.ms': '8' })
    expect(changes).to.deep.equal({ 'segment.ms': '7' })
  })

  it('warns instead of copying durability, tiering, throttles and invalid values', () => {
    const own = {
      'min.insync.replicas': '1',
      'remote.storage.enable': 'true',
      'leader.replication.throttled.replicas': '*',
      'segment.bytes': '14'
    }
    expect(copy(own, { ...RETENTION, 'vendor.key': 'x' }, RETENTION)).to.deep.equal({ changes: {}, warnings: 4 })
  })

  it('deletes nothing if the source has no usable retention', () => {
    expect(copy({ 'cleanup.policy': 'none' }, {}).changes).to.deep.equal({
      'cleanup.policy': '',
      'retention.ms': '-1',
      'retention.bytes': '-1'
    })
  })

  it("translates Kafka 3's timestamp limit", () => {
    const own = { 'message.timestamp.difference.max.ms': '9', 'message.timestamp.after.max.ms': '3' }
    expect(copy(own, RETENTION, RETENTION).changes).to.deep.equal({
      'message.timestamp.before.max.ms': '9',
      'message.timestamp.after.max.ms': '3'
    })
  })
})

describe('mirror manager: ACLs', () => {
  const READ_ALL: SourceAcl = {
    resourceType: 'TOPIC',
    resourceName: '*',
    patternType: 'LITERAL',
    principal: 'User:a',
    host: '*',
    operation: 'READ',
    permission: 'ALLOW'
  }
  const SCOPE: AclScope = {
    topics: new Set(['app-1', 'pay']),
    groups: new Set(['g', '*']),
    wholeTypes: [],
    localPrincipals: (principal) => [principal],
    ownTopics: new Set(),
    existing: new Map()
  }
  function plan(...changes: readonly Partial<SourceAcl>[]) {
    const { acls, problems, warnings } = planAcls(
      changes.map((change) => ({ ...READ_ALL, ...change })),
      SCOPE
    )
    for (const acl of acls.values()) expect(acl.patternType).to.equal('LITERAL')
    return [
      [...acls.values()].map((acl) => `${acl.permission} ${acl.resourceName}`).join(),
      problems.length,
      warnings.length
    ]
  }

  it('expands wildcards and prefixes to the copied names, never to a wildcard', () => {
    const prefix = { patternType: 'PREFIXED', resourceName: 'p', permission: 'DENY' }
    expect(plan({}, prefix, { resourceType: 'GROUP' })).to.deep.equal(['DENY pay,ALLOW app-1,ALLOW pay,ALLOW g', 0, 3])
  })

  it('only reports ACLs on anything else', () => {
    const cluster = { resourceType: 'CLUSTER', resourceName: 'kafka-cluster' }
    expect(
      plan({ resourceName: 'local' }, cluster, { resourceType: 'TRANSACTIONAL_ID' }, { patternType: 'PREFIXED' })
    ).to.deep.equal(['', 0, 4])
  })

  it('gives the commands for what it leaves out, until they have been run', () => {
    const write = { ...READ_ALL, resourceType: 'TRANSACTIONAL_ID', operation: 'WRITE' }
    const prefix = { ...write, patternType: 'PREFIXED', resourceName: 'app-' }
    const denial = { ...write, resourceName: "it's*", permission: 'DENY', host: '::1' }
    const source = [prefix, { ...prefix, operation: 'DESCRIBE' }, denial] as Acl[]
    expect(planAcls(source, SCOPE).warnings.map(({ message }) => message.split('`')[1])).to.deep.equal([
      String.raw`weir acl add User:a write 'transactional-id:it'\''s*' --literal --host=::1 --deny`,
      "weir acl add User:a write,describe 'transactional-id:app-*'"
    ])
    const existing = new Map(source.map((acl) => [aclKey(acl), acl]))
    expect(planAcls(source, { ...SCOPE, existing }).warnings).to.deep.equal([])
  })

  it('copies no wildcard of a whole cluster beside a DENY that cannot be enforced', () => {
    const denial = { ...READ_ALL, resourceName: 'pay', permission: 'DENY', principal: 'Group:ops' }
    const { acls } = planAcls([READ_ALL, denial], { ...SCOPE, wholeTypes: ['TOPIC'] })
    expect([...acls.values()].map(({ resourceName }) => resourceName)).to.deep.equal(['app-1'])
  })

  for (const unsupported of [{ principal: 'Group:ops' }, { host: '192.0.2.0/24' }, { operation: 'UNKNOWN_99' }]) {
    it(`grants nothing on a topic that has a DENY with ${JSON.stringify(unsupported)}`, () => {
      expect(plan({}, { resourceName: 'pay', permission: 'DENY', ...unsupported })).to.deep.equal(['ALLOW app-1', 1, 1])
    })
  }
})

describe('mirror status', () => {
  it('reveals no secret and no hidden name, but counts their problems', () => {
    const { image, mirror } = MirrorCluster.with(sourceTopic('classified'), sourceTopic('public'))
    const group = {
      group: 'classified-group',
      isQueue: false,
      state: 'failed',
      reason: '',
      isActive: false,
      topics: []
    } as const
    const observed = {
      topics: selectTopics(image, mirror, undefined).map((topic) => ({
        ...topic,
        ends: [],
        quietSinceMs: 0,
        partitions: []
      })),
      groups: [group, { ...group, group: 'public', reason: 'classified-0', topics: ['classified'] }],
      problems: [problem('gap', 'lost', { topic: 'classified' }), problem('failed', 'no', { group: group.group })],
      warnings: [problem('setting', 'classified value', { topic: 'public' }), problem('acls', 'topic:classified')]
    }
    const status = statusOf(image, mirror, observed, {
      access: { isAuthorized: (_principal, action, name) => name === 'public' && action !== 'describeTopicConfigs' },
      principal: ANONYMOUS,
      partitionsOf: new Set(['classified'])
    })
    expect(JSON.stringify(status)).not.to.match(/classified|hunter2/)
    expect([status.caughtUp, status.topics.length]).to.deep.equal([false, 1])
  })
})
