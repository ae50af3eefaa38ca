// Stages changes and faults in a cluster, and checks the cause and the principal that the history gives for each.

import { expect } from 'chai'
import { Kafka, logLevel } from 'kafkajs'

import type { HistoryEntry, HistoryQuery } from '../../../src/client/types.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'

describe('the history of a cluster', () => {
  const fixture = useCluster({
    brokerConfig: { 'auto.create.topics.enable': 'true' },
    controllerConfig: { 'raft.snapshot.entries': '16' }
  })

  /** Waits for an entry that matches, and returns the oldest one. */
  async function first(query: HistoryQuery): Promise<HistoryEntry> {
    let found: HistoryEntry | undefined
    await until(async () => {
      found = (await fixture.weir.admin.listHistory(query)).entries.at(-1)
      return found === undefined ? `no entry matches ${JSON.stringify(query)}` : undefined
    })
    return found!
  }

  it('tells gRPC, the Kafka protocol and automatic creation apart', async () => {
    await fixture.weir.admin.createTopic({ name: 'orders', configs: { 'retention.ms': '60000' } })
    const kafka = new Kafka({ brokers: [...fixture.cluster.kafkaBootstrap], logLevel: logLevel.NOTHING })
    const admin = kafka.admin()
    const producer = kafka.producer()
    try {
      await Promise.all([admin.connect(), producer.connect()])
      await admin.deleteTopics({ topics: ['orders'] })
      await producer.send({ topic: 'typo', messages: [{ value: 'a' }] })
      await admin.fetchOffsets({ groupId: 'g' })
    } finally {
      await Promise.all([admin.disconnect(), producer.disconnect()])
    }
    const { entries } = await fixture.weir.admin.listHistory({
      topic: 'orders',
      types: ['topic-created', 'topic-deleted']
    })
    expect(entries.map(({ type, protocol, principal }) => [type, protocol, principal])).to.deep.equal([
      ['topic-deleted', 'kafka', 'User:ANONYMOUS'],
      ['topic-created', 'grpc', 'User:ANONYMOUS']
    ])
    expect(entries[1]!.settings).to.deep.equal([{ key: 'retention.ms', after: '60000' }])
    expect(await first({ topic: 'typo' })).to.include({ cause: 'auto-creation', protocol: 'kafka' })
    expect(await first({ topic: '__consumer_offsets' }))
      .to.include({ cause: 'internal-topic' })
      .and.not.have.property('principal')
  })

  it('names the principal of each administrative change', async () => {
    const { admin } = fixture.weir
    await admin.createTopic({ name: 'managed', assignment: [[1, 2]] })
    await admin.addPartitions('managed', 2)
    await admin.alterConfigs({ scope: 'topic', name: 'managed' }, { set: { 'retention.ms': '70000' } })
    await admin.movePartitions([{ topic: 'managed', partition: 0, replicas: [2, 1] }])
    await admin.alterReplicationFactor('managed', 3)
    await admin.setQuota({ user: 'carol' }, { producer_byte_rate: 1_000_000 })
    await admin.setUser('carol', 'a long password')
    await admin.removeUser('carol')
    await admin.drainBroker(3)
    await admin.resumeBroker(3)
    const { id } = await fixture.cluster.addController()
    await fixture.cluster.removeController(id)
    const { entries } = await admin.listHistory({ limit: 1_000 })
    const requested = entries.filter(({ principal }) => principal !== undefined)
    expect(requested.map(({ type, cause }) => `${type} ${cause}`)).to.include.members([
      'partitions-added admin-request',
      'config-changed admin-request',
      'move-completed move',
      'move-queued replication-factor',
      'quota-changed admin-request',
      'user-changed admin-request',
      'user-deleted admin-request',
      'broker-draining drain',
      'broker-resumed admin-request',
      'controller-added admin-request',
      'controller-removed admin-request'
    ])
    expect(entries.filter(({ message }) => message.includes('undefined'))).to.deep.equal([])
  })

  for (const [fault, causes] of [
    ['stop', ['controlled-shutdown']],
    // Whichever detector is first is the true cause.
    ['kill', ['connection-lost', 'unreachable', 'session-timeout']]
  ] as const) {
    it(`says which broker took over after a ${fault}, and why`, async () => {
      await fixture.weir.admin.createTopic({ name: fault, replicationFactor: 3 })
      const broker = await fixture.cluster.leaderOf(fault, 0)
      const sinceMs = Date.now()
      await fixture.cluster.broker(broker)[fault]()
      const change = await first({ topic: fault, broker, types: ['leader-changed'], sinceMs })
      expect(change.cause).to.be.oneOf(causes)
      expect(change.partitions[0]!.before).to.deep.equal([broker])
      expect(change.partitions[0]!.after).to.have.length(1)
      expect((await first({ broker, types: ['broker-fenced'], sinceMs })).cause).to.be.oneOf(causes)
    })
  }

  it('is unchanged after all controllers have restarted', async () => {
    const query = { before: (await fixture.weir.admin.listHistory({ limit: 1 })).entries[0]!.id, limit: 1_000 }
    const before = await fixture.weir.admin.listHistory(query)
    await Promise.all(fixture.cluster.controllers.map((controller) => controller.kill()))
    await Promise.all(fixture.cluster.controllers.map((controller) => controller.start()))
    expect(await fixture.weir.admin.listHistory(query)).to.deep.equal(before)
    expect(before.entries.at(-1)).to.include({ id: 1, type: 'cluster-created' })
  })
})
