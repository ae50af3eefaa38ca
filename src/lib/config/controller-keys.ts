// The controller settings. A dynamic controller setting is changed for the whole cluster.

import { GROUP_LIMIT_KEYS } from './group-keys.ts'
import { MIB, NODE_ID_MAX, type ConfigOf, type KeyTable } from './key.ts'
import { NODE_KEYS } from './node-keys.ts'

export const CONTROLLER_KEYS = {
  ...NODE_KEYS,
  // Controller ids start at 1 because Raft uses 0 for "no vote".
  'node.id': {
    type: 'int',
    unit: 'id',
    min: 1,
    max: NODE_ID_MAX,
    default: 1,
    required: true,
    doc:
      'The id of this controller. It must be unique among the controllers, at least 1, and listed in `controllers` ' +
      'unless `quorum.join` is set'
  },
  controllers: {
    type: 'nodes',
    default: '',
    required: true,
    doc:
      'The voters of a new controller quorum, as id@host:port,…. The list must be the same on every controller. ' +
      'After a controller has been added or removed, the voters are stored in the metadata log instead. ' +
      'With `quorum.join`, the list names the seeds: controllers of the quorum to join'
  },
  'quorum.join': {
    type: 'bool',
    default: false,
    doc:
      'If `data.dir` is empty, join the existing quorum as a learner instead of forming a new quorum. ' +
      '`weir quorum add` then makes this controller a voter'
  },
  'initial.feature.level': {
    type: 'int',
    unit: '',
    min: 0,
    max: 32_767,
    default: 0,
    doc:
      'The highest feature level at which a new cluster starts, so that nodes of an older release can join it. With ' +
      '0, it starts at the newest level that all its controllers support. It has no effect on an existing cluster'
  },
  'raft.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 5,
    max: 10_000,
    default: 60,
    doc: 'The interval between heartbeats from the Raft leader'
  },
  'raft.election.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 20,
    max: 60_000,
    default: 150,
    doc:
      'A controller starts an election if it has not heard from the Raft leader for at least this long. Each ' +
      'controller picks a random timeout between this value and twice this value'
  },
  'raft.recovery.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 2_000,
    doc:
      'How long a restarted controller waits for absent voters, whose logs would reveal that its disk was rolled ' +
      'back. It neither votes nor replicates in the meantime'
  },
  'raft.snapshot.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 1024 * MIB,
    default: 8 * MIB,
    dynamic: true,
    doc: 'The number of bytes appended to the Raft log after which a snapshot is taken and the log is compacted'
  },
  'raft.snapshot.entries': {
    type: 'int',
    unit: 'entries',
    min: 1,
    max: 10_000_000,
    default: 20_000,
    dynamic: true,
    doc: 'The number of entries appended to the Raft log after which a snapshot is taken and the log is compacted'
  },
  'controller.queue.max': {
    type: 'int',
    unit: 'commands',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    dynamic: true,
    doc: 'The maximum number of controller commands waiting to be committed. At the limit, new commands are rejected'
  },
  'broker.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 50,
    max: 600_000,
    default: 700,
    dynamic: true,
    doc: 'How long the active controller waits for a heartbeat before it fences a broker'
  },
  'broker.fence.on.connection.loss': {
    type: 'bool',
    default: true,
    dynamic: true,
    doc:
      'Whether to fence a broker before broker.session.timeout.ms expires. If true, a broker is fenced early in two cases: the broker ' +
      'has lost its connection to the active controller, or its heartbeats have stopped while two other brokers ' +
      'cannot reach it'
  },
  'broker.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 60_000,
    default: 20,
    dynamic: true,
    doc:
      'How long a broker that has lost its connection to the active controller may take to reconnect before it ' +
      'is fenced. On a slow network, it gets five measured round trips instead, up to 2 seconds'
  },
  'move.max.concurrent': {
    type: 'int',
    unit: 'partitions',
    min: 0,
    max: 10_000,
    default: 8,
    dynamic: true,
    doc:
      'A queued move starts once its source broker sends, and each of its target brokers receives, fewer than this ' +
      'number of partitions. 0 pauses the queue'
  },
  'balance.mode': {
    type: 'enum',
    values: ['off', 'on-join', 'continuous'],
    default: 'off',
    dynamic: true,
    doc:
      'When the cluster balances itself. `off` only reports an imbalance in `weir cluster health`. `on-join` balances ' +
      'after a new broker has joined. `continuous` also fixes a lasting imbalance and replaces the replicas of brokers ' +
      'that are gone'
  },
  'balance.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 30_000,
    dynamic: true,
    doc:
      'The interval between checks of the balance. Automatic balancing also waits until no broker has started or ' +
      'stopped for this long'
  },
  'balance.broker.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: Number.MAX_SAFE_INTEGER,
    default: 900_000,
    dynamic: true,
    doc: 'How long a broker must be fenced before balance.mode=continuous replaces its replicas'
  },
  'delete.topic.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 365 * 86_400_000,
    default: 86_400_000,
    dynamic: true,
    featureLevel: 3,
    doc: 'How long a deleted topic can be undeleted; 0 erases it at once. A change applies to later deletions'
  },
  'leader.recovery.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    default: 30_000,
    dynamic: true,
    featureLevel: 3,
    doc:
      'How long a partition whose in-sync replicas have all restarted waits for absent replicas, before it trusts a ' +
      'single eligible replica without comparing its log with theirs'
  },
  'leader.rebalance.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    default: 60_000,
    dynamic: true,
    doc:
      'How long a preferred replica must be in sync before leadership moves back to it. 0 disables automatic ' +
      'leader rebalancing'
  },
  ...GROUP_LIMIT_KEYS,
  'num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 10_000,
    default: 1,
    dynamic: true,
    doc: 'The default number of partitions of a new topic'
  },
  'default.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    dynamic: true,
    doc:
      'The default replication factor of a new topic. A lower factor is used if the cluster has fewer brokers. ' +
      'Brokers with the same broker.host.id count as one'
  },
  'max.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000_000,
    default: 100_000,
    dynamic: true,
    doc: 'The maximum number of partitions in the cluster. Requests that would create more are rejected'
  }
} as const satisfies KeyTable

export type ControllerConfig = ConfigOf<typeof CONTROLLER_KEYS>
