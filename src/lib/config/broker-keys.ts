// The settings of a broker, including those for its coordinators and the defaults of topic settings.

import { CONSOLE_KEYS } from './console-keys.ts'
import { COORDINATOR_KEYS } from './coordinator-keys.ts'
import { DAY_MS, FOREVER, MIB, type ConfigOf, type KeyTable } from './key.ts'
import { NODE_KEYS } from './node-keys.ts'
import { REMOTE_KEYS } from './remote-keys.ts'
import { SCHEMA_KEYS } from './schema-keys.ts'
import { SHARE_KEYS } from './share-keys.ts'
import { TOPIC_DEFAULT_KEYS } from './topic-default-keys.ts'

const KAFKA_LISTENER = '(\\[[0-9a-fA-F:.]+\\]|[A-Za-z0-9._-]+):\\d{1,5}'
const KAFKA_LISTENERS = new RegExp(
  `^$|^${KAFKA_LISTENER}$|^[A-Za-z0-9_-]+://${KAFKA_LISTENER}( *, *[A-Za-z0-9_-]+://${KAFKA_LISTENER})*$`
)
const KAFKA_SECURITY = new RegExp('^$|^P( *, *P)*$'.replaceAll('P', '[A-Za-z0-9_-]*:(SASL_)?(PLAINTEXT|SSL)'))
const LISTENER_FILES = {
  type: 'text',
  default: '',
  list: true,
  form: /^[^\0]*$/,
  expected: 'OUTSIDE:/path,PARTNER:/path'
} as const

export const BROKER_KEYS = {
  ...NODE_KEYS,
  controllers: {
    type: 'nodes',
    default: '',
    required: true,
    doc:
      'The controllers, as id@host:port,…. After a controller has been added or removed, they are only seeds: ' +
      'the broker learns the voters from the cluster and stores them in `data.dir`'
  },
  rack: {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9._-]{0,64}$/,
    expected: 'up to 64 of [A-Za-z0-9._-]',
    doc: 'The rack of this broker. The replicas of a partition are spread across racks'
  },
  'broker.host.id': {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9._-]{0,253}$/,
    expected: 'up to 253 of [A-Za-z0-9._-]',
    doc:
      'The machine that this broker runs on. The replicas of a partition are spread across hosts. If it is empty, ' +
      'and below feature level 3, the host of the advertised address is used'
  },
  'kafka.listen': {
    type: 'text',
    default: '',
    form: KAFKA_LISTENERS,
    expected: 'host:port or empty',
    doc:
      'The address (host:port) of the listener for Kafka clients, or a list of named listeners such as ' +
      'INSIDE://host:port,OUTSIDE://host:port. An empty value disables the Kafka listener'
  },
  'kafka.advertised': {
    type: 'text',
    default: 'auto',
    form: /^auto$|:\d{1,5}$/,
    expected: 'auto or host:port',
    doc:
      'The address advertised to Kafka clients, or a list of named addresses as in kafka.listen. `auto` uses ' +
      'the listen address'
  },
  'kafka.security': {
    type: 'text',
    default: '',
    form: KAFKA_SECURITY,
    expected: 'INSIDE:SSL,OUTSIDE:SASL_SSL',
    doc:
      'The security protocol of each named Kafka listener: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. ' +
      'Listeners that are not listed follow tls.mode and tls.client.auth'
  },
  'kafka.tls.cert.file': {
    ...LISTENER_FILES,
    doc: 'The certificate chain of each listed Kafka listener, in place of tls.cert.file'
  },
  'kafka.tls.key.file': {
    ...LISTENER_FILES,
    doc: 'The private key of each listed Kafka listener. By default, it is read from kafka.tls.cert.file'
  },
  'kafka.tls.ca.file': {
    ...LISTENER_FILES,
    doc:
      'The CAs that each listed Kafka listener trusts for client certificates, in place of tls.ca.file. They can ' +
      'vouch for any user, but never for a node'
  },
  'kafka.tls.crl.file': {
    ...LISTENER_FILES,
    doc: 'The CRLs of each listed Kafka listener. By default, tls.crl.file applies unless the listener has its own CAs'
  },
  'sasl.revoke.connections.enable': {
    type: 'bool',
    default: true,
    doc:
      "Whether changing or deleting a user's password closes that user's Kafka connections. If false, they stay " +
      'open until they must re-authenticate, as in Kafka'
  },
  'auto.create.topics.enable': {
    type: 'bool',
    default: true,
    dynamic: true,
    doc: 'Whether to create a topic automatically when a Kafka client first requests it'
  },
  'max.connections': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 100_000,
    default: 100_000,
    dynamic: true,
    doc:
      'The maximum number of connections from Kafka clients. The broker lowers this value to 55% of the open file ' +
      'limit, and the default also to one connection per 32 KiB of memory.budget.bytes'
  },
  'max.connections.per.ip': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 100_000,
    default: 100_000,
    dynamic: true,
    doc: 'The maximum number of Kafka client connections from one IP address'
  },
  'connections.max.idle.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: 86_400_000,
    default: 600_000,
    dynamic: true,
    doc: 'How long a Kafka client connection may be idle before the broker closes it'
  },
  'socket.receive.buffer.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: 1024 * MIB,
    default: 100 * 1024,
    doc:
      'The receive buffer size for a Kafka connection whose producer has 128 or more batches in progress. A small ' +
      'buffer makes the producer build larger batches, but slows down a distant one. Linux limits it to ' +
      'net.core.rmem_max. With -1 or 0, and for all other connections, the operating system picks the size'
  },
  'sasl.server.max.receive.size': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 64 * MIB,
    default: 512 * 1024,
    dynamic: true,
    doc: 'The maximum size of a request or SASL token from a Kafka client that has not authenticated yet'
  },
  'broker.ping.peers.per.round': {
    type: 'int',
    unit: 'brokers',
    min: 1,
    max: 10_000,
    default: 8,
    doc:
      'How many other brokers a broker pings in turn every 250 ms, besides those that show signs of failure. Below ' +
      'feature level 3, it pings all of them'
  },
  'broker.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 10,
    max: 60_000,
    default: 100,
    doc:
      "The interval between a broker's heartbeats to the active controller. The broker shortens it to a seventh of " +
      "the controller's broker.session.timeout.ms if it is longer than that"
  },
  'replica.lag.time.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 600_000,
    default: 10_000,
    dynamic: true,
    doc: 'How long a follower may lag behind the leader before it is removed from the ISR'
  },
  'replica.fetch.window.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 64 * 1024,
    max: 256 * MIB,
    default: 4 * MIB,
    dynamic: true,
    doc: 'The maximum number of unacknowledged bytes that a leader sends to a follower, per partition'
  },
  'move.max.bytes.per.second': {
    type: 'int',
    unit: 'bytes/s',
    min: 1,
    max: Number.MAX_SAFE_INTEGER,
    default: 100 * MIB,
    dynamic: true,
    doc:
      'The maximum rate at which a broker sends data to the replicas that reassignments are adding, and the maximum ' +
      'rate at which it receives such data. In-sync replicas are never throttled'
  },
  'leader.replication.throttled.rate': {
    type: 'int',
    unit: 'bytes/s',
    min: 1,
    max: Number.MAX_SAFE_INTEGER,
    default: Number.MAX_SAFE_INTEGER,
    dynamic: true,
    doc:
      'If set, this rate replaces move.max.bytes.per.second for the data that this broker ' +
      'sends, and also throttles the replicas in the topic setting leader.replication.throttled.replicas'
  },
  'follower.replication.throttled.rate': {
    type: 'int',
    unit: 'bytes/s',
    min: 1,
    max: Number.MAX_SAFE_INTEGER,
    default: Number.MAX_SAFE_INTEGER,
    dynamic: true,
    doc:
      'If set, this rate replaces move.max.bytes.per.second for the data that this broker ' +
      'receives, and also throttles the replicas in the topic setting follower.replication.throttled.replicas'
  },
  'replica.fetch.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 60_000,
    default: 50,
    dynamic: true,
    doc: 'The time to wait before reopening a failed replication stream'
  },
  ...REMOTE_KEYS,
  'fetch.zero.copy': {
    type: 'enum',
    values: ['verified', 'unverified', 'off'],
    default: 'verified',
    doc:
      'Which batches in the page cache are sent to plaintext Kafka consumers with sendfile on Linux. `verified` sends ' +
      'those that the broker recently wrote or verified. `unverified` sends all, and leaves the check to the client'
  },
  'follower.fetch.enable': {
    type: 'bool',
    default: true,
    dynamic: true,
    featureLevel: 3,
    doc: 'Redirect a Kafka consumer that sets client.rack to an in-sync replica in its rack'
  },
  'fetch.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 32 * MIB,
    default: 8 * MIB,
    dynamic: true,
    doc: 'The maximum number of record bytes in a fetch response. The first batch is returned even if it is larger'
  },
  'fetch.max.wait.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 60_000,
    dynamic: true,
    doc: 'The maximum time a fetch request may wait for new records'
  },
  'max.parked.requests': {
    type: 'int',
    unit: 'requests',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    dynamic: true,
    doc:
      'The maximum number of produce and fetch requests that can wait in the broker at the same time. At the ' +
      'limit, produce requests are rejected and fetch requests return early'
  },
  'max.inflight.produce.bytes': {
    type: 'int',
    unit: 'bytes',
    min: MIB,
    max: 4096 * MIB,
    default: 64 * MIB,
    dynamic: true,
    doc:
      'The maximum size of the unacknowledged produce requests on one gRPC stream. At the limit, the broker ' +
      'stops reading from the stream'
  },
  'memory.budget.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: 1024 * 1024 * MIB,
    default: -1,
    doc:
      'The memory for client requests, responses and caches on all listeners, at least 32 MiB. -1 means half of the ' +
      "machine's memory, or of the lowest limit of the broker's cgroup and its ancestors, up to 2 GiB"
  },
  'log.tail.cache.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 1024 * MIB,
    default: 32 * MIB,
    dynamic: true,
    doc:
      'The total memory used to cache the most recent records of all partitions, for readers at the end of the ' +
      'log. It is limited to an eighth of memory.budget.bytes, unless only the cache size is changed'
  },
  'log.journal.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 16 * 1024 * MIB,
    default: 512 * MIB,
    doc:
      'The maximum size of the write-ahead journal, which flushes the appends of all partitions with one write. It ' +
      'grows only as far as the load requires. With 0, each partition is flushed with an fsync of its own'
  },
  'log.flush.concurrency': {
    type: 'int',
    unit: 'files',
    min: 1,
    max: 64,
    default: 4,
    dynamic: true,
    doc:
      'The maximum number of concurrent fsync calls. The limit is multiplied by 8 while more than 64 files are ' +
      'waiting for an fsync'
  },
  'log.cleaner.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: 10,
    max: 86_400_000,
    default: 15_000,
    dynamic: true,
    doc:
      'The interval between checks for logs to compact. A log whose compaction failed is retried with ' +
      'increasing backoff'
  },
  'log.cleaner.dedupe.buffer.size': {
    type: 'int',
    unit: 'bytes',
    min: 16 * 1024,
    max: 4096 * MIB,
    default: 128 * MIB,
    dynamic: true,
    doc:
      'The maximum memory used to deduplicate keys during compaction. A log whose keys do not fit is compacted ' +
      'in several passes'
  },
  'log.cleaner.io.max.bytes.per.second': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: FOREVER,
    default: 48 * MIB,
    dynamic: true,
    doc: 'The maximum number of bytes per second that compaction reads and writes'
  },
  'log.checkpoint.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 5_000,
    dynamic: true,
    doc: 'The interval between checkpoints of recovery points, log start offsets and high watermarks'
  },
  'log.io.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: FOREVER,
    default: 4_000,
    featureLevel: 3,
    dynamic: true,
    doc: 'How long a disk call may take before the disk counts as hung, and brokers with a working disk take over'
  },
  'log.min.free.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: FOREVER,
    default: -1,
    dynamic: true,
    doc:
      'The broker rejects new records when the data.dir volume has less than this amount of free space. -1 means 5% of the ' +
      'volume, up to 256 MiB'
  },
  'log.quarantine.retention.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 604_800_000,
    dynamic: true,
    featureLevel: 3,
    doc:
      'How long the broker keeps the log data that recovery, a repair or an unclean election has removed. The data is ' +
      'deleted earlier if disk space is low'
  },
  'log.quarantine.retention.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: FOREVER,
    default: -1,
    dynamic: true,
    featureLevel: 3,
    doc: 'The maximum size of the quarantine. -1 means that only the free disk space limits it'
  },
  'log.retention.check.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 300_000,
    dynamic: true,
    doc: 'The interval between retention checks, which delete expired segments'
  },
  'log.cleanup.paused': {
    type: 'bool',
    default: false,
    dynamic: true,
    clusterWide: true,
    doc: 'Suspend retention and compaction in all topics except the internal ones. A restore or a quorum recovery sets it to true'
  },
  'log.scrub.bytes.per.second': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: FOREVER,
    default: 8 * MIB,
    dynamic: true,
    doc:
      'The maximum number of bytes per second that the scrubber reads to detect corrupt records. 0 disables ' +
      'scrubbing, in which case corruption is detected only when records are read'
  },
  'log.scrub.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 21 * DAY_MS,
    default: DAY_MS,
    dynamic: true,
    doc: 'How often each log is scrubbed (checked for corrupt records), measured from the start of the previous scrub'
  },
  'max.replicas': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 1_000_000,
    default: 100_000,
    dynamic: true,
    doc: 'The maximum number of partition replicas on this broker. Requests that would create more are rejected'
  },
  'producer.id.expiration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1000,
    max: FOREVER,
    default: DAY_MS,
    dynamic: true,
    doc: 'How long a producer may be idle before a partition discards the producer id and its sequence numbers'
  },
  ...COORDINATOR_KEYS,
  ...SHARE_KEYS,
  'drain.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 5_000,
    dynamic: true,
    doc:
      'The maximum time a broker waits for partition leadership to move to other brokers, and for its gRPC ' +
      'subscribers to hand over their partitions, during a graceful shutdown (SIGTERM)'
  },
  ...CONSOLE_KEYS,
  ...SCHEMA_KEYS,
  ...TOPIC_DEFAULT_KEYS
} as const satisfies KeyTable

/** The type omits the topic defaults, which components read as topic settings. */
export type BrokerConfig = ConfigOf<typeof BROKER_KEYS>
