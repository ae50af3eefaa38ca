// Tests how running controllers handle and forward Admin requests about topics, configuration, the cluster and the
// quorum.

import { expect } from 'chai'

import { ANONYMOUS } from '../../../src/lib/base/principal.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { NetworkError, unary, type ForwardedCaller } from '../../../src/lib/ports.ts'
import type { ConfigResource } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { ControllerFixture, topic, type ControllerNode, type Settings } from './controller-fixture.ts'

const TOPIC = 0
const BROKER = 1
type Scope = typeof TOPIC | typeof BROKER
const { admin } = methods
const resource = (scope: Scope, name: string): ConfigResource => ({ scope, name })

describe('admin service', () => {
  let fixture: ControllerFixture
  afterEach(async () => {
    await fixture.stop()
    await fixture.time.advance(0)
    expect(fixture.time.pending).to.equal(0)
    expect(fixture.network.open).to.equal(0)
    expect(fixture.network.unexpected).to.deep.equal([])
  })
  const alone = async (settings?: Settings) => {
    fixture = await new ControllerFixture(1, settings).start()
  }
  const brokers = async (...ids: number[]) => {
    const all = []
    for (const id of ids) all.push(await fixture.broker(id))
    return all
  }

  it('reports a cluster without TLS as open when its nodes are not on loopback', async () => {
    await alone()
    expect((await fixture.call(admin.describeCluster, {})).health!.open).to.equal(true)
  })

  describe('topics', () => {
    it('use the defaults, and fewer replicas when there are fewer brokers', async () => {
      await alone({ 'num.partitions': '4' })
      await brokers(1, 2)
      expect(await fixture.create('a')).to.deep.include({ partitions: 4, replicationFactor: 2 })
      expect(await fixture.create('b', { partitions: 2, replicationFactor: 1 })).to.deep.include({
        partitions: 2,
        replicationFactor: 1
      })
    })

    it('are rejected individually when they are invalid', async () => {
      await alone()
      await brokers(1)
      const { topics } = await fixture.call(admin.createTopics, {
        requestId: '',
        topics: [topic('a'), topic('b/c'), topic('d', { replicationFactor: 2 }), topic('a'), topic('e')],
        validateOnly: false
      })
      expect(topics.map(({ name, status }) => `${name} ${status!.name}`)).to.deep.equal([
        'a NONE',
        'b/c INVALID_TOPIC_EXCEPTION',
        'd INVALID_REPLICATION_FACTOR',
        'a INVALID_REQUEST',
        'e NONE'
      ])
    })

    it('are reported as created to a retry, although the first attempt exceeded the mutation quota', async () => {
      await alone()
      await brokers(1)
      const quota = { entity: [{ type: 'user' }], set: [{ key: 'controller_mutation_rate', value: 1 }], unset: [] }
      await fixture.call(admin.alterQuotas, { quotas: [quota], validateOnly: false, requestId: '' })
      const create = async (name: string) => {
        const request = { requestId: name, topics: [topic(name, { partitions: 50 })], validateOnly: false }
        return (await fixture.call(admin.createTopics, request)).topics[0]!.status!.name
      }
      expect([await create('a'), await create('a'), await create('b')]).to.deep.equal([
        'NONE',
        'NONE',
        'THROTTLING_QUOTA_EXCEEDED'
      ])
    })

    it('are not created automatically between the parts of a Kafka request', async () => {
      await alone()
      const broker = await fixture.broker(1)
      const peer = fixture.network.node('app').dial(fixture.activeNode!.address)
      const create = async (name: string, via: ForwardedCaller['via'], hasMore = false) => {
        const request = { requestId: '', topics: [topic(name)], validateOnly: false, hasMore }
        const forwarded = { principal: ANONYMOUS, brokerId: 1, brokerEpoch: broker.epoch, via }
        const { topics } = await fixture.time.result(peer.call(admin.createTopics, request, 5_000, forwarded))
        return topics[0]!.status!.name
      }
      await create('from-client', undefined, true)
      expect(await create('early', 'auto-creation')).to.equal('NONE')
      await create('first', 'kafka', true)
      expect(await create('second', 'auto-creation')).to.equal('LEADER_NOT_AVAILABLE')
      expect(await create('second', 'kafka')).to.equal('NONE')
      await fixture.time.advance(5_000)
      expect(await create('late', 'auto-creation')).to.equal('NONE')
    })

    it('are not created when validateOnly is set', async () => {
      await alone()
      await brokers(1)
      const { topics } = await fixture.call(admin.createTopics, {
        requestId: '',
        topics: [topic('a')],
        validateOnly: true
      })
      expect(topics[0]).to.deep.include({ name: 'a', topicId: '', partitions: 1, replicationFactor: 1 })
      expect((await fixture.call(admin.listTopics, {})).topics).to.deep.equal([])
    })

    it('are limited by max.partitions', async () => {
      await alone({ 'max.partitions': '5' })
      await brokers(1)
      await fixture.create('a', { partitions: 3 })
      const rejected = await fixture.create('b', { partitions: 3 })
      expect(rejected.status).to.deep.include({
        name: 'POLICY_VIOLATION',
        hint: 'delete topics, or raise max.partitions on the controllers'
      })
      expect((await fixture.create('c', { partitions: 2 })).status!.name).to.equal('NONE')
    })

    it('are acknowledged once the brokers have applied them, or after the maximum wait', async () => {
      await alone()
      const [quick, slow] = await brokers(1, 2)
      const before = fixture.time.monotonicMs()
      slow!.freeze()
      await fixture.create('a')
      // The request waits until the frozen broker's session has timed out and the broker is fenced.
      expect(fixture.time.monotonicMs() - before).to.be.within(500, 800)
      expect([...quick!.image.topicIdByName.keys()]).to.deep.equal(['a'])
    })

    it('can be given more partitions, listed in name order, described and deleted', async () => {
      await alone()
      await brokers(1, 2)
      for (const name of ['b', 'a']) await fixture.create(name, { configs: [{ key: 'retention.ms', value: '5' }] })
      const grown = await fixture.call(admin.addPartitions, {
        requestId: '',
        validateOnly: false,
        topics: [['a', 3] as const, ['b', 1] as const, ['x', 1] as const].map(([name, total]) => ({
          name,
          total,
          assignment: []
        }))
      })
      expect(grown.topics.map(({ name, status }) => `${name} ${status!.name}`)).to.deep.equal([
        'a NONE',
        'b INVALID_PARTITIONS',
        'x UNKNOWN_TOPIC_OR_PARTITION'
      ])
      const { topics } = await fixture.call(admin.listTopics, {})
      expect(
        topics.map(({ name, partitions, replicationFactor }) => [name, partitions, replicationFactor])
      ).to.deep.equal([
        ['a', 3, 2],
        ['b', 1, 2]
      ])
      const described = await fixture.call(admin.describeTopics, { names: ['a', 'x'] })
      expect(described.topics[0]!.topic!.partitions.map(({ partition }) => partition)).to.deep.equal([0, 1, 2])
      expect(described.topics[0]!.configs).to.deep.equal([{ key: 'retention.ms', value: '5' }])
      expect(described.topics[1]!.topic!.status!.name).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
      const gone = await fixture.call(admin.deleteTopics, { requestId: '', names: ['a', 'x'] })
      expect(gone.topics.map(({ status }) => status!.name)).to.deep.equal(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
      expect((await fixture.call(admin.listTopics, {})).topics.map(({ name }) => name)).to.deep.equal(['b'])
    })

    it('are rejected when a request has more than 65,000 settings in total', async () => {
      await alone()
      const alter = (count: number) =>
        fixture.call(admin.alterConfigs, {
          requestId: '',
          validateOnly: true,
          resources: [{ resource: resource(TOPIC, 'a'), set: [], unset: new Array<string>(count).fill('') }]
        })
      expect((await alter(65_000)).resources[0]!.status!.message).to.include('one resource: 65000 (limit 5000)')
      expect(await failureOf(alter(65_001))).to.include({
        name: 'INVALID_REQUEST',
        message: 'the request has 65001 settings, assignments or credentials, but the limit is 65000'
      })
    })

    it('are rejected when a request has more than 1,000 items', async () => {
      await alone()
      const names = Array.from({ length: 1_001 }, (_unset, at) => `t${at}`)
      const resources = names.map((name) => resource(TOPIC, name))
      const calls = [
        () => fixture.call(admin.describeTopics, { names }),
        () => fixture.call(admin.deleteTopics, { requestId: '', names }),
        () =>
          fixture.call(admin.createTopics, {
            requestId: '',
            topics: names.map((name) => topic(name)),
            validateOnly: false
          }),
        () =>
          fixture.call(admin.addPartitions, {
            requestId: '',
            validateOnly: false,
            topics: names.map((name) => ({ name, total: 1, assignment: [] }))
          }),
        () => fixture.call(admin.describeConfigs, { resources, keys: [] }),
        () =>
          fixture.call(admin.alterConfigs, {
            requestId: '',
            resources: resources.map((one) => ({ resource: one, set: [], unset: [] })),
            validateOnly: false
          })
      ]
      for (const call of calls) {
        expect(await failureOf(call())).to.include({
          name: 'INVALID_REQUEST',
          message: 'the request has 1001 items, the limit is 1000',
          hint: 'split it into smaller requests'
        })
      }
    })
  })

  describe('configuration', () => {
    const alter = async (scope: Scope, name: string, set: Settings, unset: string[] = [], validateOnly = false) => {
      const { resources } = await fixture.call(admin.alterConfigs, {
        requestId: '',
        validateOnly,
        resources: [
          {
            resource: resource(scope, name),
            set: Object.entries(set).map(([key, value]) => ({ key, value })),
            unset
          }
        ]
      })
      return resources[0]!.status!.name
    }
    const describeOf = async (scope: Scope, name: string, keys: readonly string[] = []) => {
      const { resources } = await fixture.call(admin.describeConfigs, { resources: [resource(scope, name)], keys })
      return resources[0]!
    }
    const valueOf = async (scope: Scope, name: string, key: string) => {
      const { value, source } = (await describeOf(scope, name)).values.find((one) => one.key === key)!
      return `${value} ${source}`
    }

    it('lists every topic setting with its value and default', async () => {
      await alone()
      await brokers(1)
      await fixture.create('a')
      expect(await alter(TOPIC, 'a', { 'retention.ms': '1000', 'flush.mode': 'replicated' })).to.equal('NONE')
      expect(await valueOf(TOPIC, 'a', 'retention.ms')).to.equal('1000 topic')
      expect(await valueOf(TOPIC, 'a', 'retention.bytes')).to.equal('-1 default')
      expect(await alter(TOPIC, 'a', {}, ['retention.ms'])).to.equal('NONE')
      expect(await valueOf(TOPIC, 'a', 'retention.ms')).to.equal('604800000 default')
      expect(await valueOf(TOPIC, 'a', 'flush.mode')).to.equal('replicated topic')
      const { values } = await describeOf(TOPIC, 'a')
      expect(values.find(({ key }) => key === 'retention.ms')).to.include({
        type: 'long',
        unit: 'ms',
        defaultValue: '604800000',
        readOnly: false
      })
    })

    it('describes only the settings that the request names', async () => {
      await alone()
      await brokers(1)
      await fixture.create('a')
      const { values } = await describeOf(TOPIC, 'a', ['retention.ms', 'no.such.setting', 'flush.mode'])
      expect(values.map(({ key }) => key)).to.deep.equal(['flush.mode', 'retention.ms'])
    })

    it('rejects an invalid topic setting and changes nothing', async () => {
      await alone()
      await brokers(1)
      await fixture.create('a')
      expect(await alter(TOPIC, 'a', { 'retention.ms': 'x' })).to.equal('INVALID_CONFIG')
      expect(await alter(TOPIC, 'a', { ['__proto__']: 'x' })).to.equal('INVALID_CONFIG')
      expect(await alter(TOPIC, 'a', { nonsense: 'x' })).to.equal('INVALID_CONFIG')
      expect(await alter(TOPIC, 'x', { 'retention.ms': '1' })).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
      expect(await alter(TOPIC, 'a', { 'retention.ms': '1' }, [], true)).to.equal('NONE')
      expect(await valueOf(TOPIC, 'a', 'retention.ms')).to.equal('604800000 default')
      expect((await describeOf(TOPIC, 'x')).status!.name).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    })

    it('sets and clears Kafka-only topic settings, but rejects misleading values', async () => {
      await alone()
      await brokers(1)
      await fixture.create('a', { configs: [{ key: 'preallocate', value: 'false' }] })
      expect(await valueOf(TOPIC, 'a', 'preallocate')).to.equal('false topic')
      expect(await alter(TOPIC, 'a', { 'flush.messages': '9223372036854775807' }, ['preallocate'])).to.equal('NONE')
      expect(await valueOf(TOPIC, 'a', 'preallocate')).to.equal('false default')
      expect(await alter(TOPIC, 'a', { 'remote.storage.enable': 'true' })).to.equal('INVALID_CONFIG')
      expect(await alter(BROKER, '1', {}, ['leader.replication.throttled.rate'])).to.equal('NONE')
      expect(await alter(BROKER, '1', { 'leader.replication.throttled.rate': '0' })).to.equal('INVALID_CONFIG')
      expect(await alter(BROKER, '1', { 'leader.replication.throttled.rate': '9223372036854775807' })).to.equal('NONE')
    })

    it('fetches the static configuration of a broker from that broker', async () => {
      await alone({ 'num.partitions': '4' })
      await brokers(1, 2)
      const listener = await fixture.network
        .node('b1')
        .listen('b1:1', [
          unary(methods.data.describeStaticConfig, () => Promise.resolve({ configs: [{ key: 'rack', value: 'r1' }] }))
        ])
      expect(await valueOf(BROKER, '1', 'rack')).to.equal('r1 static')
      expect(await valueOf(BROKER, '1', 'num.partitions')).to.equal('4 static')
      expect(await valueOf(BROKER, '1', 'replica.lag.time.max.ms')).to.equal('10000 default')
      expect(await valueOf(BROKER, '', 'message.max.bytes')).to.equal('1048588 default')
      expect((await describeOf(BROKER, '2')).status!.name).to.equal('BROKER_NOT_AVAILABLE')
      await listener.close(0)
      for (const name of ['3', 'x', '1e0', ' 1', '-1', '01x']) {
        expect((await describeOf(BROKER, name)).status!.name, name).to.equal('BROKER_ID_NOT_REGISTERED')
      }
    })
  })

  describe('cluster', () => {
    it('describes brokers, controllers and health', async () => {
      await alone()
      const [first] = await brokers(1, 2, 3)
      await fixture.create('a', {
        partitions: 3,
        replicationFactor: 3,
        configs: [{ key: 'min.insync.replicas', value: '3' }]
      })
      await fixture.time.advance(200)
      const well = await fixture.call(admin.describeCluster, {})
      expect(well.health).to.deep.equal({
        topics: 1,
        partitions: 3,
        leaderless: 0,
        underReplicated: 0,
        underMinIsr: 0,
        open: true,
        unavailableInternalTopics: [],
        stalledMoves: []
      })
      expect(well.brokers.map(({ id, state, leads, replicas }) => [id, state, leads, replicas])).to.deep.equal([
        [1, 'active', 1, 3],
        [2, 'active', 1, 3],
        [3, 'active', 1, 3]
      ])
      expect(well.brokers.map(({ metadataOffset }) => metadataOffset)).to.deep.equal([
        well.metadataOffset,
        well.metadataOffset,
        well.metadataOffset
      ])
      expect(well.controllers).to.have.length(1)
      expect(well.controllers[0]).to.deep.include({
        id: 1,
        address: 'c1:1',
        active: true,
        nearlyFull: false,
        maxFeatureLevel: NEWEST_FEATURE_LEVEL
      })
      first!.kill()
      await fixture.time.advance(50)
      const ill = await fixture.call(admin.describeCluster, {})
      expect(ill.health).to.deep.equal({
        topics: 1,
        partitions: 3,
        leaderless: 0,
        underReplicated: 3,
        underMinIsr: 3,
        open: true,
        unavailableInternalTopics: [],
        stalledMoves: []
      })
      expect(ill.brokers[0]).to.include({ id: 1, state: 'fenced', leads: 0, replicas: 3 })
    })

    it('lists all partitions, or only the unhealthy ones', async () => {
      await alone()
      const [first] = await brokers(1, 2)
      await fixture.create('a', { assignment: [{ brokers: [1, 2] }] })
      await fixture.create('b', { assignment: [{ brokers: [2] }] })
      await fixture.create('c', { assignment: [{ brokers: [1] }] })
      const list = async (topics: string[], onlyUnhealthy: boolean) =>
        (await fixture.call(admin.listPartitions, { topics, onlyUnhealthy })).partitions.map((one) => one.topic)
      expect(await list([], false)).to.have.members(['a', 'b', 'c'])
      expect(await list([], true)).to.deep.equal([])
      first!.kill()
      await fixture.time.advance(50)
      expect(await list([], true)).to.have.members(['a', 'c'])
      expect(await list(['b'], false)).to.deep.equal(['b'])
      expect(await failureOf(list(['b', 'x'], false))).to.include({ name: 'UNKNOWN_TOPIC_OR_PARTITION' })
    })

    it('elects preferred leaders, and rejects too many partitions in one request', async () => {
      await alone({ 'leader.rebalance.delay.ms': '0' })
      const [first] = await brokers(1, 2)
      await fixture.create('a', { assignment: [{ brokers: [1, 2] }] })
      const leader = async () =>
        (await fixture.call(admin.describeTopics, { names: ['a'] })).topics[0]!.topic!.partitions[0]!.leader
      await fixture.call(admin.drainBroker, { requestId: '', id: 1 })
      expect(await leader()).to.equal(2)
      await fixture.call(admin.resumeBroker, { requestId: '', id: 1 })
      const elect = (count: number) =>
        fixture.call(admin.electLeaders, {
          requestId: '',
          partitions: Array.from({ length: count }, () => ({ topic: 'a', partition: 0 })),
          unclean: false
        })
      const results = await elect(1)
      expect(results.partitions[0]!.status!.name).to.be.oneOf(['NONE', 'PREFERRED_LEADER_NOT_AVAILABLE'])
      expect((await elect(10_002)).partitions).to.have.length(1)
      expect(await failureOf(elect(100_001))).to.include({ name: 'INVALID_REQUEST' })
      expect(first!.closed).to.equal(false)
    })

    it('drains and resumes a broker', async () => {
      await alone()
      await brokers(1, 2)
      await fixture.create('a', { partitions: 4, replicationFactor: 2 })
      expect(await fixture.call(admin.drainBroker, { requestId: '', id: 1 })).to.deep.equal({ moved: 2, remaining: 0 })
      const state = async () => (await fixture.call(admin.describeCluster, {})).brokers[0]!.state
      expect(await state()).to.equal('draining')
      expect(await fixture.call(admin.resumeBroker, { requestId: '', id: 1 })).to.deep.equal({})
      expect(await state()).to.equal('active')
      expect(await failureOf(fixture.call(admin.drainBroker, { requestId: '', id: 9 }))).to.include({
        name: 'BROKER_ID_NOT_REGISTERED'
      })
      expect(await failureOf(fixture.call(admin.resumeBroker, { requestId: '', id: 9 }))).to.include({
        name: 'BROKER_ID_NOT_REGISTERED'
      })
    })

    it('moves leadership back to a preferred leader that has been unfenced for long enough', async () => {
      await alone({ 'leader.rebalance.delay.ms': '2000' })
      const [first, second] = await brokers(1, 2)
      const { topicId } = await fixture.create('a', { assignment: [{ brokers: [1, 2] }] })
      first!.kill()
      await fixture.time.advance(100)
      const partition = () => second!.image.topics.get(topicId)!.partitions[0]!
      expect(partition()).to.include({ leader: 2 })
      first!.open()
      await fixture.time.advance(300)
      // Broker 1 is in the ISR again.
      await fixture.call(methods.brokerLink.alterPartitions, {
        brokerId: 2,
        brokerEpoch: second!.epoch,
        partitions: [
          {
            topicId,
            partition: 0,
            leaderEpoch: partition().leaderEpoch,
            partitionEpoch: partition().partitionEpoch,
            newIsr: [
              { brokerId: 1, brokerEpoch: first!.epoch },
              { brokerId: 2, brokerEpoch: second!.epoch }
            ]
          }
        ]
      })
      await fixture.time.advance(1_300)
      expect(partition()).to.include({ leader: 2 })
      await fixture.time.advance(1_500)
      expect(partition()).to.include({ leader: 1 })
    })
  })

  describe('quorum', () => {
    beforeEach(async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.time.advance(300)
    })

    it('describes the leader, and the match index and last contact of each voter', async () => {
      const active = fixture.activeNode!
      const [standby, other] = fixture.standbys
      await other!.kill()
      await fixture.time.advance(1_000)
      const { leaderId, term, commitIndex, voters } = await fixture.call(admin.describeQuorum, {}, standby)
      expect({ leaderId, term }).to.deep.equal({ leaderId: active.id, term: 1 })
      const of = (node: ControllerNode) => voters.find(({ id }) => id === node.id)!
      expect(of(active)).to.deep.equal({
        id: active.id,
        address: active.address,
        role: 'leader',
        matchIndex: commitIndex,
        lastContactMs: 0
      })
      expect(of(standby!)).to.include({ role: 'follower', matchIndex: commitIndex })
      expect(of(standby!).lastContactMs).to.be.within(0, 46)
      expect(of(other!)).to.include({ role: 'unknown' })
      expect(of(other!).lastContactMs).to.be.within(1_000, 1_100)
    })

    it('transfers leadership to a voter, regardless of which controller receives the request', async () => {
      const [standby, other] = fixture.standbys
      expect(await fixture.call(admin.transferLeadership, { to: other!.id }, standby)).to.deep.equal({
        leaderId: other!.id
      })
      expect(await fixture.active()).to.equal(other)
      expect(await fixture.call(admin.transferLeadership, { to: other!.id })).to.deep.equal({ leaderId: other!.id })
    })

    it('rejects a transfer to an unknown or dead controller, and keeps working', async () => {
      const active = fixture.activeNode!
      expect(await failureOf(fixture.call(admin.transferLeadership, { to: 9 }))).to.include({
        name: 'INVALID_REQUEST',
        message: 'controller 9 is not one of the voters'
      })
      const dead = fixture.standbys[0]!
      await dead.kill()
      const startMs = fixture.time.monotonicMs()
      expect(await failureOf(fixture.call(admin.transferLeadership, { to: dead.id }))).to.include({
        name: 'REQUEST_TIMED_OUT',
        message: `timed out transferring leadership to controller ${dead.id}`
      })
      // The request fails as soon as Raft aborts the transfer, before the caller's timeout.
      expect(fixture.time.monotonicMs() - startMs).to.be.below(400)
      expect(fixture.activeNode).to.equal(active)
      await fixture.broker(1)
      expect((await fixture.create('a')).status!.name).to.equal('NONE')
    })
  })

  describe('a request to a standby', () => {
    beforeEach(async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.time.advance(300)
    })

    it('is forwarded, and errors are returned with all their details', async () => {
      await fixture.broker(1)
      const [standby] = fixture.standbys
      const { topics } = await fixture.call(
        admin.createTopics,
        {
          requestId: '',
          topics: [topic('a')],
          validateOnly: false
        },
        standby
      )
      expect(topics[0]!.status!.name).to.equal('NONE')
      expect((await fixture.call(admin.listTopics, {}, standby)).topics.map(({ name }) => name)).to.deep.equal(['a'])
      expect(await failureOf(fixture.call(admin.drainBroker, { requestId: '', id: 9 }, standby))).to.include({
        name: 'BROKER_ID_NOT_REGISTERED',
        hint: 'run `weir node list` to list the brokers'
      })
    })

    it('waits for an election to finish', async () => {
      const [standby, other] = fixture.standbys
      await fixture.activeNode!.kill()
      await other!.kill()
      await standby!.kill()
      await standby!.start()
      const call = fixture.network.node('app').dial(standby!.address).call(admin.listTopics, {}, 5_000)
      await fixture.time.advance(1_000)
      await other!.start()
      expect(await fixture.time.result(call)).to.deep.equal({ topics: [] })
    })

    it('is not retried when the active controller is lost during the request', async () => {
      const active = fixture.activeNode!
      const [standby] = fixture.standbys
      const broker = await fixture.broker(1)
      broker.freeze()
      const peer = fixture.network.node('app').dial(standby!.address)
      const call = failureOf(
        peer.call(
          admin.createTopics,
          {
            requestId: '',
            topics: [topic('a')],
            validateOnly: false
          },
          5_000
        )
      )
      // The command is committed, but the response is deferred until the broker has applied it.
      await fixture.time.advance(20)
      await active.kill()
      expect(await fixture.time.result(call)).to.include({
        name: 'NETWORK_EXCEPTION',
        retriable: true,
        hint: 'check whether the request took effect before retrying it'
      })
      await fixture.active()
      expect((await fixture.call(admin.listTopics, {})).topics.map(({ name }) => name)).to.deep.equal(['a'])
    })

    it('is retried if it has a request id when the active controller is lost, and is executed once', async () => {
      const active = fixture.activeNode!
      const [standby] = fixture.standbys
      const broker = await fixture.broker(1)
      broker.freeze()
      const call = fixture.network
        .node('app')
        .dial(standby!.address)
        .call(
          admin.createTopics,
          {
            requestId: 'q-1',
            topics: [topic('a')],
            validateOnly: false
          },
          5_000
        )
      await fixture.time.advance(20)
      await active.kill()
      const { topics } = await fixture.time.result(call)
      expect(topics[0]).to.deep.include({ name: 'a', partitions: 1 })
      expect(topics[0]!.status!.name).to.equal('NONE')
      expect((await fixture.call(admin.describeTopics, { names: ['a'] })).topics[0]!.topic!.topicId).to.equal(
        topics[0]!.topicId
      )
    })

    it('is rejected if its request id is malformed', async () => {
      for (const requestId of ['x'.repeat(65), 'a b', 'ü']) {
        expect(await failureOf(fixture.call(admin.deleteTopics, { requestId, names: ['a'] }))).to.include({
          name: 'INVALID_REQUEST'
        })
      }
    })

    it('is not retried when the active controller loses leadership during the request', async () => {
      const active = fixture.activeNode!
      await fixture.broker(1)
      const [standby, other] = fixture.standbys
      // Cut the links from the active controller to both standbys, so that the command cannot commit.
      for (const node of [standby!, other!]) fixture.network.cut(active.name, node.name)
      const call = failureOf(
        fixture.network
          .node('app')
          .dial(active.address)
          .call(admin.createTopics, { requestId: '', topics: [topic('a')], validateOnly: false }, 5_000)
      )
      await fixture.time.until('the active controller steps down', () => !active.isActive)
      expect(await fixture.time.result(call)).to.include({ name: 'NETWORK_EXCEPTION' })
      fixture.network.healAll()
    })

    it('is retried when it definitely was not executed, such as during a leadership transfer', async () => {
      await fixture.broker(1)
      const [standby, other] = fixture.standbys
      const peer = fixture.network.node('app').dial(fixture.activeNode!.address)
      const transfer = peer.call(admin.transferLeadership, { to: other!.id }, 5_000)
      const created = fixture.network
        .node('app')
        .dial(standby!.address)
        .call(admin.createTopics, { requestId: '', topics: [topic('a')], validateOnly: false }, 5_000)
      expect(await fixture.time.result(transfer)).to.deep.equal({ leaderId: other!.id })
      expect((await fixture.time.result(created)).topics[0]!.status!.name).to.equal('NONE')
      expect(await fixture.active()).to.equal(other)
    })

    it("fails before the caller's deadline when there is no majority, and leaks no timer", async () => {
      const [standby, other] = fixture.standbys
      await fixture.activeNode!.kill()
      await other!.kill()
      await fixture.time.advance(1_000)
      const startMs = fixture.time.monotonicMs()
      const failure = await failureOf(fixture.call(admin.listTopics, {}, standby, 700))
      expect(failure).to.include({ name: 'REQUEST_TIMED_OUT' })
      expect(fixture.time.monotonicMs() - startMs).to.be.within(600, 700)
    })

    it('fails immediately when the standby shuts down', async () => {
      const [standby, other] = fixture.standbys
      await fixture.activeNode!.kill()
      await other!.kill()
      await fixture.time.advance(1_000)
      const call = failureOf(fixture.network.node('app').dial(standby!.address).call(admin.listTopics, {}, 60_000))
      await fixture.time.advance(100)
      await standby!.stop()
      const failure = await fixture.time.result(call)
      expect(failure).to.not.be.instanceOf(NetworkError)
      expect(failure).to.include({ name: 'REQUEST_TIMED_OUT' })
    })
  })
})
