// Tests how the controller validates and stores broker and cluster settings, and which topic defaults result.

import { expect } from 'chai'

import { publishedSettings } from '../../../../src/lib/config/broker-files.ts'
import { publishedLayers, topicConfig, topicLayers, topicSetting } from '../../../../src/lib/config/resolver.ts'
import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { NO_CONFIGS } from '../../../../src/lib/metadata/image.ts'
import { StateCluster } from './cluster.ts'

type Settings = Readonly<Record<string, string>>

/** Returns the error message, or an empty string. */
function alter(cluster: StateCluster, name: string, settings: Settings): string {
  const set = Object.entries(settings).map(([key, value]) => ({ key, value }))
  const resources = [{ scope: 'broker', name, set, unset: [] }] as const
  return cluster.run({ kind: 'alterConfigs', validateOnly: false, resources })[0]!.fault?.message ?? ''
}

function publish(cluster: StateCluster, brokerId: number, settings: Settings): void {
  const file = new Map(Object.entries(settings))
  cluster.run({ kind: 'publishBrokerFile', brokerId, brokerEpoch: cluster.epoch(brokerId), file })
}

const configOn = ({ image }: StateCluster, brokerId: number, topic = 't') =>
  topicConfig(topicLayers(isInternalTopic(image, topic), NO_CONFIGS, publishedLayers(image, brokerId)))

describe('broker and cluster settings', () => {
  it('are stored as plain numbers, and a broker overrides the cluster, which overrides the file', () => {
    const cluster = new StateCluster().brokers(1, 2)
    publish(cluster, 2, { 'log.roll.hours': '1' })
    expect(configOn(cluster, 2)['segment.ms']).to.equal(3_600_000)
    alter(cluster, '', { 'log.roll.ms': '10s' })
    alter(cluster, '1', { 'log.roll.hours': '60m' })
    expect([...cluster.image.configs.cluster]).to.deep.equal([['log.roll.ms', '10000']])
    expect([1, 2].map((id) => configOn(cluster, id)['segment.ms'])).to.deep.equal([3_600_000, 10_000])
  })

  it('are rejected if they are read-only, cluster-wide, contradictory or would fence the brokers', () => {
    const cluster = new StateCluster().brokers(1, 2)
    publish(cluster, 2, { 'broker.heartbeat.interval.ms': '500' })
    expect(alter(cluster, '1', { 'log.cleaner.max.compaction.lag.ms': '5' })).to.equal('')
    for (const [name, key, value, message] of [
      ['', 'raft.election.timeout.ms', '200', 'cannot be changed dynamically'],
      ['1', 'min.insync.replicas', '2', 'cannot be set for a single broker'],
      ['1', 'num.partitions', '2', 'cannot be set for a single broker'],
      ['', 'log.cleaner.min.compaction.lag.ms', '6', 'is greater than'],
      ['', 'compression.gzip.level', '0', 'expected 1 to 9'],
      ['', 'broker.session.timeout.ms', '1s', 'too short for broker.heartbeat.interval.ms=500']
    ] as const) {
      expect(alter(cluster, name, { [key]: value })).to.include(message)
      expect(cluster.records).to.deep.equal([])
    }
  })

  it('are rejected if no consumer could join or stay in a group', () => {
    const cluster = new StateCluster().brokers(1)
    expect(alter(cluster, '', { 'group.min.session.timeout.ms': '1h' })).to.include('is greater than')
    expect(alter(cluster, '', { 'group.max.session.timeout.ms': '1s' })).to.include('is greater than')
    expect(alter(cluster, '', { 'group.consumer.session.timeout.ms': '5s' })).to.include('must be less than')
    expect(alter(cluster, '1', { 'group.consumer.heartbeat.interval.ms': '1m' })).to.include('must be less than')
    const file = { 'group.min.session.timeout.ms': '100', 'group.consumer.heartbeat.interval.ms': '100' }
    publish(cluster, 1, Object.fromEntries(publishedSettings(Object.entries(file))))
    const short = { 'group.max.session.timeout.ms': '1s', 'group.consumer.session.timeout.ms': '5s' }
    expect(alter(cluster, '', short)).to.equal('')
  })

  it('can be changed while a file contradicts another setting', () => {
    const cluster = new StateCluster().brokers(1)
    alter(cluster, '', { 'log.cleaner.max.compaction.lag.ms': '5' })
    publish(cluster, 1, { 'log.cleaner.min.compaction.lag.ms': '6' })
    expect(alter(cluster, '', { 'log.level': 'debug' })).to.equal('')
    expect(alter(cluster, '', { 'broker.session.timeout.ms': '50' })).to.include('too short')
  })

  it('allow no larger batches at feature level 1 than release 0.2 does, even in a file', () => {
    const cluster = new StateCluster().brokers(1)
    publish(cluster, 1, { 'message.max.bytes': '33554432' })
    expect(configOn(cluster, 1)['max.message.bytes']).to.equal(33_554_432)
    cluster.image = { ...cluster.image, featureLevel: 1 }
    expect(configOn(cluster, 1)['max.message.bytes']).to.equal(8_388_608)
  })

  it('do not reach internal topics, except for min.insync.replicas', () => {
    const cluster = new StateCluster().brokers(1)
    const before = configOn(cluster, 1, '__consumer_offsets')
    const settings = { 'log.flush.mode': 'replicated', 'unclean.leader.election.enable': 'true' }
    expect(alter(cluster, '', { ...settings, 'message.max.bytes': '1', 'min.insync.replicas': '2' })).to.equal('')
    expect(configOn(cluster, 1, '__consumer_offsets')).to.deep.equal({ ...before, 'min.insync.replicas': 2 })
  })

  it('give all nodes the safest value if the files disagree, until the broker is unregistered', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1])
    publish(cluster, 1, { 'min.insync.replicas': '2', 'log.flush.mode': 'replicated' })
    publish(cluster, 2, { 'min.insync.replicas': '10', 'log.flush.mode': 'sync' })
    const views = () => [
      topicSetting(cluster.image, cluster.topicId(), 'min.insync.replicas'),
      ...[1, 3].map((id) => configOn(cluster, id)['min.insync.replicas']),
      configOn(cluster, 1)['flush.mode']
    ]
    expect(views()).to.deep.equal([10, 10, 10, 'sync'])
    cluster.fence(2)
    cluster.run({ kind: 'unregisterBroker', brokerId: 2 })
    expect(views()).to.deep.equal([2, 2, 2, 'replicated'])
  })

  it('forget the file of a decommissioned broker', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1])
    publish(cluster, 1, { 'min.insync.replicas': '1' })
    publish(cluster, 2, { 'min.insync.replicas': '3' })
    cluster.fence(2)
    cluster.decommission(2)
    expect(topicSetting(cluster.image, cluster.topicId(), 'min.insync.replicas')).to.equal(1)
  })

  it('elect leaders for leaderless partitions once a default allows unclean elections (feature level 2)', () => {
    const cluster = new StateCluster(2).brokers(1, 2).topic([1, 2], [1])
    cluster.fence(1)
    alter(cluster, '', { 'unclean.leader.election.enable': 'true' })
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [2] })
  })

  it('need feature level 3 if release 0.3 could neither apply nor unset them', () => {
    const cluster = new StateCluster().brokers(1)
    const settings = { 'log.quarantine.retention.ms': '1000' }
    cluster.image = { ...cluster.image, featureLevel: 2 }
    expect(alter(cluster, '', settings)).to.include('needs feature level 3')
    cluster.image = { ...cluster.image, featureLevel: 3 }
    expect(alter(cluster, '', settings)).to.equal('')
  })

  it('can only repeat a default at feature level 1, and then never override a file', () => {
    const cluster = new StateCluster().brokers(1)
    publish(cluster, 1, { 'log.retention.hours': '2160' })
    cluster.image = { ...cluster.image, featureLevel: 1 }
    expect(alter(cluster, '', { 'log.level': 'debug' })).to.include('needs feature level 2')
    expect(alter(cluster, '', { 'log.retention.ms': '604800000', 'delete.topic.enable': 'true' })).to.equal('')
    expect(alter(cluster, '1', { 'log.retention.hours': '168' })).to.equal('')
    expect(alter(cluster, '', { 'leader.replication.throttled.rate': '9223372036854775807' })).to.equal('')
    // Release 0.2 could not unset these after a rollback.
    expect(alter(cluster, '', { 'log.level': 'info' })).to.include('needs feature level 2')
    expect(alter(cluster, '1', { 'log.retention.minutes': '10080' })).to.include('needs feature level 2')
    expect(configOn(cluster, 1)['retention.ms']).to.equal(2160 * 3_600_000)
    const brokers = [{ id: 1, epoch: cluster.epoch(1), release: { version: '0.3.0', featureLevel: 2 } }]
    cluster.run({ kind: 'finalizeUpgrade', level: 2, validateOnly: false, controllers: [], brokers })
    expect(configOn(cluster, 1)['retention.ms']).to.equal(2160 * 3_600_000)
    expect([...cluster.image.configs.cluster.keys()]).to.deep.equal(['delete.topic.enable'])
  })
})
