// The broker settings for the group and transaction coordinators.

import { DAY_MS, MIB, type KeyTable } from './key.ts'

export const COORDINATOR_KEYS = {
  'group.initial.rebalance.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 3_000,
    dynamic: true,
    doc:
      'How long the first rebalance of an empty group waits for more members to join. Applies only to the classic ' +
      'protocol. The value is 0 in test clusters and with `weir up`'
  },
  'group.min.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 86_400_000,
    default: 6_000,
    dynamic: true,
    doc: 'The minimum session timeout allowed for members that use the classic group protocol'
  },
  'group.max.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 86_400_000,
    default: 1_800_000,
    dynamic: true,
    doc: 'The maximum session timeout allowed for members that use the classic group protocol'
  },
  'group.max.size': {
    type: 'int',
    unit: 'members',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    dynamic: true,
    doc: 'The maximum number of members in a consumer group'
  },
  'max.groups': {
    type: 'int',
    unit: 'groups',
    min: 1,
    max: 10_000_000,
    default: 100_000,
    dynamic: true,
    doc: 'The maximum number of groups that this broker coordinates. At the limit, a new group evicts an idle provisional one or is rejected'
  },
  'group.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: 60_000,
    default: -1,
    dynamic: true,
    doc:
      "How long a group member may take to reconnect before it is removed from the group. With 0, the member's " +
      'session timeout applies. With -1, the limit depends on the client. Kafka clients use their session timeout. gRPC clients use ' +
      'group.grpc.connection.loss.grace.ms'
  },
  'group.grpc.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 60_000,
    default: 200,
    dynamic: true,
    doc:
      'How long a gRPC group member may take to reconnect before it is removed from the group. Applies only if ' +
      "group.connection.loss.grace.ms is -1. A grace period of 0 means that the member's session timeout applies. " +
      'Test clusters and `weir up` use a default of 100 ms'
  },
  'group.consumer.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: 86_400_000,
    default: 45_000,
    dynamic: true,
    doc:
      'The session timeout of members that use the consumer protocol (KIP-848). A member that sends no ' +
      'heartbeat for this long is removed from its group'
  },
  'group.consumer.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 5_000,
    dynamic: true,
    doc:
      'The heartbeat interval of members that use the consumer protocol (KIP-848), capped at a third of the ' +
      'session timeout. librdkafka also uses the resulting interval as the timeout of its heartbeat requests'
  },
  'group.consumer.migration.policy': {
    type: 'enum',
    values: ['bidirectional', 'upgrade', 'downgrade', 'disabled'],
    default: 'bidirectional',
    dynamic: true,
    doc:
      'The directions in which a non-empty group may change its protocol. `upgrade` allows a change from the ' +
      'classic protocol to the consumer protocol, `downgrade` allows the reverse, and `bidirectional` allows both'
  },
  'offsets.topic.num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000,
    default: 50,
    doc:
      'The number of partitions to create for the __consumer_offsets topic. Groups are distributed across these ' +
      'partitions. Test clusters and `weir up` use a default of 6'
  },
  'offsets.topic.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    doc: 'The replication factor of __consumer_offsets. A lower factor is used while the cluster has fewer brokers'
  },
  'offsets.topic.segment.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 2 ** 31 - 1,
    default: 2 * MIB,
    doc:
      'The initial value of segment.bytes for __consumer_offsets and __transaction_state. The active segment ' +
      'is never compacted, so small segments speed up coordinator loading'
  },
  'offsets.retention.minutes': {
    type: 'int',
    unit: 'minutes',
    min: 1,
    max: 2 ** 31 - 1,
    default: 7 * 24 * 60,
    dynamic: true,
    doc:
      'How long the committed offsets of a group are retained after its last member has left. Offsets of topics ' +
      'that an active group no longer subscribes to also expire after this time'
  },
  'offsets.retention.check.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 600_000,
    dynamic: true,
    doc: 'The interval between checks for expired committed offsets'
  },
  'offsets.commit.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 600_000,
    default: 5_000,
    dynamic: true,
    doc:
      'The maximum time a coordinator waits for a write to be replicated. Applies to offset commits and other ' +
      'writes to __consumer_offsets, and to writes to __transaction_state'
  },
  'transaction.state.log.num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000,
    default: 50,
    doc:
      'The number of partitions to create for the __transaction_state topic. Transactional ids are distributed ' +
      'across these partitions. Test clusters and `weir up` use a default of 6'
  },
  'transaction.state.log.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    doc: 'The replication factor of __transaction_state. A lower factor is used while the cluster has fewer brokers'
  },
  'transaction.max.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 2 ** 31 - 1,
    default: 900_000,
    dynamic: true,
    doc: 'The maximum transaction timeout that a producer may request'
  },
  'transactional.id.expiration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 2 ** 31 - 1,
    default: 7 * DAY_MS,
    dynamic: true,
    doc: 'How long an unused transactional id is retained before it expires'
  },
  'max.transactional.ids': {
    type: 'int',
    unit: 'ids',
    min: 1,
    max: 10_000_000,
    default: 1_000_000,
    dynamic: true,
    doc: 'The maximum number of transactional ids that this broker coordinates. At the limit, a new id evicts an idle provisional one or is rejected'
  },
  'offset.metadata.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 32_767,
    default: 4_096,
    dynamic: true,
    doc: 'The maximum size of the metadata that a client may commit with an offset'
  }
} as const satisfies KeyTable
