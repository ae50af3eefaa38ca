// Creates the group coordinator runtime and the definition of its internal topic from the broker configuration.

import type { Access } from '../../src/access/authorizer.ts'
import type { BrokerConfig } from '../../src/config/keys.ts'
import { COORDINATOR_POLICY } from '../../src/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../src/metadata/topic-name.ts'
import type { Ports } from '../../src/ports.ts'
import type { MissingTopic } from '../cluster/topic-creation.ts'
import { createIdLimit } from '../coordinator/id-limit.ts'
import { CoordinatorRuntime } from '../coordinator/runtime.ts'
import { GroupShard } from '../group/group-shard.ts'
import { recordCodec } from '../group/group-record-codec.ts'
import type { GroupRecord } from '../group/group-records.ts'
import type { GroupCoordinatorSettings } from '../group/group-settings.ts'
import { compileTopicPattern } from './topic-pattern.ts'

const MINUTE_MS = 60_000

export function createGroupRuntime(
  config: BrokerConfig,
  ports: Ports,
  image: () => MetadataImage,
  access: Access
): CoordinatorRuntime<GroupRecord, GroupShard> {
  const { clock, timers, random, logger, metrics, onInternalError } = ports
  const settings = groupSettings(config)
  const limit = createIdLimit(
    {
      noun: 'groups',
      setting: 'max.groups',
      max: config['max.groups'],
      error: 'GROUP_MAX_SIZE_REACHED',
      count: () => runtime.sum(({ groups }) => groups.size)
    },
    ports
  )
  const runtime: CoordinatorRuntime<GroupRecord, GroupShard> = new CoordinatorRuntime({
    topic: OFFSETS_TOPIC,
    brokerId: config['node.id'],
    codec: recordCodec,
    clock,
    timers,
    random,
    logger,
    metrics,
    image,
    onInternalError,
    writeTimeoutMs: config['offsets.commit.timeout.ms'],
    newShard: (context) => new GroupShard(context, settings, compileTopicPattern, access, limit)
  })
  return runtime
}

/**
 * Returns the definition of `__consumer_offsets`. The topic keeps the default min.insync.replicas, so that groups stay
 * available with only one broker left. Even so, an offset commit is acknowledged only after every in-sync replica has
 * written it to disk.
 */
export function offsetsTopic(config: BrokerConfig): MissingTopic {
  return {
    name: OFFSETS_TOPIC,
    partitions: config['offsets.topic.num.partitions'],
    replicationFactor: config['offsets.topic.replication.factor'],
    configs: [
      COORDINATOR_POLICY,
      { key: 'compression.type', value: 'producer' },
      { key: 'segment.bytes', value: String(config['offsets.topic.segment.bytes']) }
    ]
  }
}

function groupSettings(config: BrokerConfig): GroupCoordinatorSettings {
  const graceMs = config['group.connection.loss.grace.ms']
  return {
    sessionTimeoutMinMs: config['group.min.session.timeout.ms'],
    sessionTimeoutMaxMs: config['group.max.session.timeout.ms'],
    initialRebalanceDelayMs: config['group.initial.rebalance.delay.ms'],
    membersMax: config['group.max.size'],
    connectionLossGraceMs: {
      kafka: graceMs,
      grpc: graceMs < 0 ? config['group.grpc.connection.loss.grace.ms'] : graceMs
    },
    offsetsRetentionMs: config['offsets.retention.minutes'] * MINUTE_MS,
    offsetsCheckIntervalMs: config['offsets.retention.check.interval.ms'],
    metadataBytesMax: config['offset.metadata.max.bytes'],
    consumerSessionTimeoutMs: config['group.consumer.session.timeout.ms'],
    consumerHeartbeatIntervalMs: config['group.consumer.heartbeat.interval.ms'],
    migrationPolicy: config['group.consumer.migration.policy']
  }
}
