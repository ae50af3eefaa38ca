// Creates the group coordinator runtime and the definition of its internal topic from the broker configuration.

import type { Access } from '../../src/lib/access/authorizer.ts'
import type { TableBudget } from '../../src/lib/base/memory/table-budget.ts'
import type { BrokerConfig, GroupKeyName } from '../../src/lib/config/keys.ts'
import { internalPolicy } from '../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import type { Ports } from '../../src/lib/ports.ts'
import type { MissingTopic } from '../cluster/topic-creation.ts'
import { IdLimit } from '../coordinator/id-limit.ts'
import { CoordinatorRuntime } from '../coordinator/runtime.ts'
import { GroupShard } from '../group/group-shard.ts'
import { recordCodec } from '../group/group-record-codec.ts'
import type { GroupRecord } from '../group/group-records.ts'
import type { GroupCoordinatorSettings } from '../group/group-settings.ts'
import { createShareSettings } from './share-settings.ts'
import { compileTopicPattern } from './topic-pattern.ts'

const MINUTE_MS = 60_000

export function createGroupRuntime(
  config: BrokerConfig,
  ports: Ports,
  image: () => MetadataImage,
  access: Access,
  tables: TableBudget
): CoordinatorRuntime<GroupRecord, GroupShard> {
  const { clock, timers, random, logger, metrics, onInternalError } = ports
  const settings = groupSettings(config, image)
  const limit = new IdLimit(
    {
      table: 'groups',
      tables,
      error: 'GROUP_MAX_SIZE_REACHED',
      max: () => config['max.groups'],
      shards: () => runtime.servingShards()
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
    get writeTimeoutMs() {
      return config['offsets.commit.timeout.ms']
    },
    newShard: (context) => new GroupShard(context, settings, compileTopicPattern, access, limit)
  })
  return runtime
}

/**
 * Returns the definition of `__consumer_offsets`. The topic inherits min.insync.replicas from the cluster, so by default
 * groups stay available with only one broker left. Even so, an offset commit is acknowledged only after every in-sync
 * replica has written it to disk.
 */
export function offsetsTopic(config: BrokerConfig): MissingTopic {
  return {
    name: OFFSETS_TOPIC,
    partitions: config['offsets.topic.num.partitions'],
    replicationFactor: config['offsets.topic.replication.factor'],
    configs: [
      internalPolicy(OFFSETS_TOPIC),
      { key: 'compression.type', value: 'producer' },
      { key: 'segment.bytes', value: String(config['offsets.topic.segment.bytes']) }
    ]
  }
}

function groupSettings(config: BrokerConfig, image: () => MetadataImage): GroupCoordinatorSettings {
  return {
    shareSettingsOf: createShareSettings(config, image),
    overridesOf: (groupId) => {
      const entries = image().configs.groups.get(groupId)
      const numberOf = (name: GroupKeyName) => (entries?.has(name) === true ? Number(entries.get(name)) : undefined)
      return {
        consumerSessionTimeoutMs: numberOf('consumer.session.timeout.ms'),
        consumerHeartbeatIntervalMs: numberOf('consumer.heartbeat.interval.ms')
      }
    },
    get sessionTimeoutMinMs() {
      return config['group.min.session.timeout.ms']
    },
    get sessionTimeoutMaxMs() {
      return config['group.max.session.timeout.ms']
    },
    get initialRebalanceDelayMs() {
      return config['group.initial.rebalance.delay.ms']
    },
    get membersMax() {
      return config['group.max.size']
    },
    connectionLossGraceMs: {
      get kafka() {
        return config['group.connection.loss.grace.ms']
      },
      get grpc() {
        return this.kafka < 0 ? config['group.grpc.connection.loss.grace.ms'] : this.kafka
      }
    },
    get offsetsRetentionMs() {
      return config['offsets.retention.minutes'] * MINUTE_MS
    },
    get offsetsCheckIntervalMs() {
      return config['offsets.retention.check.interval.ms']
    },
    get metadataBytesMax() {
      return config['offset.metadata.max.bytes']
    },
    get consumerSessionTimeoutMs() {
      return config['group.consumer.session.timeout.ms']
    },
    get consumerHeartbeatIntervalMs() {
      return config['group.consumer.heartbeat.interval.ms']
    },
    get migrationPolicy() {
      return config['group.consumer.migration.policy']
    }
  }
}
