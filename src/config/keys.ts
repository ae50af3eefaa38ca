// The tables of all configuration keys (topic, broker, controller): type, unit, range, default, meaning. They validate
// files, environment and admin requests, define the types of the configuration, and are printed by `weir config list`.
//
// Topic keys keep Kafka's names and defaults, plus `flush.mode`.

import { fault, ok, refuse, type Fault, type Result } from '../base/error-code.ts'
import { nearest } from '../base/spelling.ts'

export interface NodeAddress {
  readonly id: number
  readonly address: string
}

interface Common {
  readonly doc: string
  readonly dynamic?: true
  /** Described only where it is set. */
  readonly internal?: true
}
interface IntKey extends Common {
  readonly type: 'int'
  readonly unit: string
  readonly min: number
  readonly max: number
  readonly default: number
}
interface DoubleKey extends Common {
  readonly type: 'double'
  readonly min: number
  readonly max: number
  readonly default: number
}
interface BoolKey extends Common {
  readonly type: 'bool'
  readonly default: boolean
}
interface TextKey extends Common {
  readonly type: 'text'
  readonly default: string
  readonly form?: RegExp
  readonly like?: string
  readonly list?: true
}
interface EnumKey extends Common {
  readonly type: 'enum'
  readonly values: readonly string[]
  readonly default: string
  /** True when Kafka's tools treat the value as a list. */
  readonly list?: true
}
/** A key that only Kafka's tools know, with a single possible value. */
export interface FixedKey extends Common {
  readonly type: 'fixed'
  readonly default: string
  readonly shape: 'bool' | 'int' | 'long' | 'double' | 'text' | 'enum' | 'list' | 'nodes'
}
/** `1@host:port,2@host:port`: controllers, whose ids begin at 1. */
interface NodesKey extends Common {
  readonly type: 'nodes'
  readonly default: string
}
/** The default of a `required` key is not used. */
export type Key = (IntKey | DoubleKey | BoolKey | TextKey | EnumKey | NodesKey | FixedKey) & {
  readonly required?: true
}
export type KeyTable = Readonly<Record<string, Key>>

export type ValueOf<K extends Key> = K extends { type: 'int' | 'double' }
  ? number
  : K extends { type: 'bool' }
    ? boolean
    : K extends { type: 'nodes' }
      ? readonly NodeAddress[]
      : K extends { list: true }
        ? string
        : K extends { values: readonly (infer V)[] }
          ? V
          : string
export type ConfigOf<T extends KeyTable> = { readonly [Name in keyof T]: ValueOf<T[Name]> }

const FOREVER = Number.MAX_SAFE_INTEGER
/** The value for "forever" in Kafka's tools. */
const KAFKA_FOREVER = '9223372036854775807'
const DAY_MS = 24 * 3600 * 1000
const MIB = 1024 * 1024
const NODE_ID_MAX = 2 ** 31 - 1
const ADDRESS = /^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/
const PATH_OR_NONE = /^(?![~$])[^\0]*$/
const SASL_MECHANISMS = new RegExp('^$|^(M)(,(M))*$'.replaceAll('M', 'PLAIN|SCRAM-SHA-256|SCRAM-SHA-512|OAUTHBEARER'))
const PRINCIPALS = /^$|^ *User:[^;]+(; *User:[^;]+)*$/
const ADDRESS_OR_OFF = /^$|^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/

const KAFKA_LISTENER = '(\\[[0-9a-fA-F:.]+\\]|[A-Za-z0-9._-]+):\\d{1,5}'
const KAFKA_LISTENERS = new RegExp(
  `^$|^${KAFKA_LISTENER}$|^[A-Za-z0-9_-]+://${KAFKA_LISTENER}( *, *[A-Za-z0-9_-]+://${KAFKA_LISTENER})*$`
)
const KAFKA_SECURITY = new RegExp('^$|^P( *, *P)*$'.replaceAll('P', '[A-Za-z0-9_-]*:(SASL_)?(PLAINTEXT|SSL)'))

export const TOPIC_KEYS = {
  'cleanup.policy': {
    type: 'enum',
    list: true,
    values: ['delete', 'compact'],
    default: 'delete',
    dynamic: true,
    doc:
      'What happens to old data: delete by age and size, compact to the newest record of each key, or both; empty ' +
      '= it is kept'
  },
  'compression.gzip.level': {
    type: 'int',
    unit: '',
    min: -1,
    max: 9,
    default: -1,
    dynamic: true,
    doc: 'Level at which the leader recompresses batches with compression.type=gzip: 1 to 9, or -1 for the default'
  },
  'compression.type': {
    type: 'enum',
    values: ['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'],
    default: 'producer',
    dynamic: true,
    doc: 'How batches are stored. producer: as they were sent; otherwise the leader compresses them anew'
  },
  'compression.zstd.level': {
    type: 'int',
    unit: '',
    min: -131_072,
    max: 22,
    default: 3,
    dynamic: true,
    doc: 'Level at which the leader recompresses batches with compression.type=zstd; at most 19 above 4 MiB'
  },
  'delete.retention.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: DAY_MS,
    dynamic: true,
    doc: 'How long compaction keeps records without a value, so that readers see the deletion of their key'
  },
  'file.delete.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 60_000,
    dynamic: true,
    doc: 'How long a deleted segment stays readable for requests under way'
  },
  'flush.messages': {
    type: 'int',
    unit: 'records',
    min: 1,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc:
      'Number of unflushed records at which an acknowledgement waits for a flush, even with acks=1 or ' +
      'flush.mode=replicated'
  },
  'flush.mode': {
    type: 'enum',
    values: ['sync', 'replicated'],
    default: 'sync',
    dynamic: true,
    doc: 'sync: an offset counts only once fdatasync covers it; replicated: page cache and replicas, as Kafka'
  },
  'flush.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc: 'Longest time from an append to the start of a flush with flush.mode=replicated; sync flushes at once'
  },
  'index.interval.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 2 ** 31 - 1,
    default: 4096,
    dynamic: true,
    doc: 'Log bytes between two index entries'
  },
  'internal.segment.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 2 ** 31 - 1,
    default: 0,
    dynamic: true,
    internal: true,
    doc: 'Overrides segment.bytes unless it is 0. Tests written for Kafka use it for tiny segments'
  },
  'max.compaction.lag.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc: 'Age at which a record is compacted even where little can be gained'
  },
  'max.decompressed.message.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1,
    max: 2 ** 31 - 9,
    default: 2 ** 31 - 9,
    dynamic: true,
    doc: 'Largest single record in a compressed batch from a producer, after decompression'
  },
  'max.message.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 2 ** 31 - 1,
    default: MIB + 12,
    dynamic: true,
    doc: 'Largest record batch, compressed, header included. It must also fit in max.request.bytes of the broker'
  },
  'message.timestamp.after.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 3_600_000,
    dynamic: true,
    doc: 'How far a record timestamp may lie in the future'
  },
  'message.timestamp.before.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc: 'How far a record timestamp may lie in the past'
  },
  'message.timestamp.type': {
    type: 'enum',
    values: ['CreateTime', 'LogAppendTime'],
    default: 'CreateTime',
    dynamic: true,
    doc: 'Keep the timestamps of the producer, or stamp with the time of the append'
  },
  'min.cleanable.dirty.ratio': {
    type: 'double',
    min: 0,
    max: 1,
    default: 0.5,
    dynamic: true,
    doc: 'Part of a log that is not compacted yet, above which it is compacted'
  },
  'min.compaction.lag.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    dynamic: true,
    doc: 'Age below which records are not compacted'
  },
  'min.insync.replicas': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 2 ** 31 - 1,
    default: 1,
    dynamic: true,
    doc: 'Smallest ISR with which acks=all is accepted and the high watermark moves'
  },
  'retention.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -FOREVER,
    max: FOREVER,
    default: -1,
    dynamic: true,
    doc: 'Size of a partition above which old segments go; negative = no limit'
  },
  'retention.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: FOREVER,
    default: 7 * DAY_MS,
    dynamic: true,
    doc: 'Age after which a segment is deleted, by its newest timestamp or else its last write; -1 = never'
  },
  'segment.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 2 ** 31 - 1,
    default: 1024 * MIB,
    dynamic: true,
    doc: 'Size at which a new segment is started'
  },
  'segment.index.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 4,
    max: 2 ** 31 - 1,
    default: 10 * MIB,
    dynamic: true,
    doc: 'Size at which an index is full and a new segment is started'
  },
  'segment.jitter.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    dynamic: true,
    doc: 'Each segment rolls up to this much before segment.ms, so that partitions do not all roll at once'
  },
  'segment.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: FOREVER,
    default: 7 * DAY_MS,
    dynamic: true,
    doc: 'Age at which a new segment is started'
  },
  'unclean.leader.election.enable': {
    type: 'bool',
    default: false,
    dynamic: true,
    doc: 'Let a replica outside the ISR lead when no other is left: may lose acknowledged records'
  }
} as const satisfies KeyTable

const NODE_KEYS = {
  'node.id': {
    type: 'int',
    unit: 'id',
    min: 0,
    max: NODE_ID_MAX,
    default: 0,
    required: true,
    doc: 'Unique among the brokers, and among the controllers'
  },
  'cluster.id': {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9_-]{1,64}$/,
    like: '1 to 64 of [A-Za-z0-9_-]',
    required: true,
    doc: 'Nodes of another cluster are refused'
  },
  listen: {
    type: 'text',
    default: '',
    form: ADDRESS,
    like: 'host:port',
    required: true,
    doc: 'host:port of the gRPC listener; port 0 = any free one'
  },
  advertised: {
    type: 'text',
    default: 'auto',
    form: /^auto$|:\d{1,5}$/,
    like: 'auto or host:port',
    doc:
      'Address that a broker tells others; auto = the one listened on, or for 0.0.0.0 and [::] one of this ' +
      'machine. Controllers are known by their entry in controllers'
  },
  http: {
    type: 'text',
    default: '',
    form: ADDRESS_OR_OFF,
    like: 'host:port or empty',
    doc: 'host:port of /metrics and /health; empty = none'
  },
  'tls.mode': {
    type: 'enum',
    values: ['off', 'accepted', 'used', 'required'],
    default: 'off',
    doc:
      'accepted: this node takes connections with TLS, too; used: it also opens its own with TLS; required: it ' +
      'takes no others'
  },
  'tls.cert.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    like: 'a path, with ~ and $HOME written out',
    doc: 'PEM file with the certificate of this node, and those up to its authority'
  },
  'tls.key.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    like: 'a path, with ~ and $HOME written out',
    doc: 'PEM file with the private key of that certificate; empty = the same file'
  },
  'tls.ca.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    like: 'a path, with ~ and $HOME written out',
    doc: 'PEM file with the authorities that nodes and clients have their certificates from'
  },
  'tls.crl.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    like: 'a path, with ~ and $HOME written out',
    doc: 'PEM file with the lists of revoked certificates; empty = none are revoked'
  },
  'tls.client.auth': {
    type: 'enum',
    values: ['required', 'none'],
    default: 'required',
    doc: 'Whether clients must have a certificate, with tls.mode=required; nodes always must'
  },
  'ssl.principal.mapping.rules': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,10000}$/,
    like: 'up to 10000 characters, such as RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT',
    doc:
      "Kafka's rules that turn the subject of a client certificate into a user name; empty = its most specific " +
      'common name'
  },
  'sasl.enabled.mechanisms': {
    type: 'text',
    default: '',
    form: SASL_MECHANISMS,
    like: 'some of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, with commas',
    doc: 'How users log in, with a password or a token; empty = nobody does. Who has a certificate need not'
  },
  'sasl.oauthbearer.jwks.endpoint.url': {
    type: 'text',
    default: '',
    form: /^$|^(https?|file):\/\/\S+$/,
    like: 'https://… or file:///…',
    doc: 'The keys by which the identity provider signs tokens (JWKS)'
  },
  'sasl.oauthbearer.expected.issuer': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,1000}$/,
    like: 'a name or URL',
    doc: 'The provider whose tokens are taken: their claim iss'
  },
  'sasl.oauthbearer.expected.audience': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,1000}$/,
    like: 'a name or URL',
    doc: 'For whom tokens must be made: their claim aud'
  },
  'sasl.oauthbearer.sub.claim.name': {
    type: 'text',
    default: 'sub',
    form: /^[^\s]{1,100}$/,
    like: 'a name',
    doc: 'The claim that names the user'
  },
  'connections.max.reauth.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    doc:
      'How long a login lasts; then the client has to log in again, which Kafka clients do by themselves; 0 = as ' +
      'long as the connection, or the token'
  },
  'super.users': {
    type: 'text',
    default: '',
    form: PRINCIPALS,
    like: 'User:admin;User:ops',
    doc: 'Users who may do everything. When there are any, others may do only what an ACL allows'
  },
  'allow.everyone.if.no.acl.found': {
    type: 'bool',
    default: false,
    doc: 'Allow everything on topics, groups and the cluster as long as no ACL names them, with super.users'
  },
  'data.dir': {
    type: 'text',
    default: '',
    form: /^(?![~$])[^\0]+$/,
    required: true,
    like: 'a path, with ~ and $HOME written out',
    doc: 'Directory of this node alone; locked while it runs'
  },
  'log.level': {
    type: 'enum',
    values: ['debug', 'info', 'warn', 'error', 'silent'],
    default: 'info',
    doc: 'Least severe log line written'
  },
  'max.request.bytes': {
    type: 'int',
    unit: 'bytes',
    min: MIB,
    max: 64 * MIB,
    default: 16 * MIB,
    doc: 'Largest request accepted, of gRPC and of Kafka clients'
  },
  'grpc.max.connections': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 1_000_000,
    default: 20_000,
    doc: 'Most connections to the gRPC port; with tls.mode=required, those of other nodes are exempt'
  },
  'grpc.max.connections.per.ip': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'Most such connections from one address'
  },
  'grpc.max.concurrent.streams': {
    type: 'int',
    unit: 'streams',
    min: 100,
    max: 1_000_000,
    default: 20_000,
    doc: 'Most calls and streams in progress on one gRPC connection; further ones wait in the client'
  }
} as const satisfies KeyTable

export const BROKER_KEYS = {
  ...NODE_KEYS,
  controllers: { type: 'nodes', default: '', required: true, doc: 'All controllers, id@host:port,…' },
  rack: {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9._-]{0,64}$/,
    like: 'up to 64 of [A-Za-z0-9._-]',
    doc: 'Replicas of a partition are spread over racks'
  },
  'kafka.listen': {
    type: 'text',
    default: '',
    form: KAFKA_LISTENERS,
    like: 'host:port or empty',
    doc: 'host:port of the listener for Kafka clients; empty = none; several with names: INSIDE://host:port,…'
  },
  'kafka.advertised': {
    type: 'text',
    default: 'auto',
    form: /^auto$|:\d{1,5}$/,
    like: 'auto or host:port',
    doc: 'Address told to Kafka clients; auto = the one listened on; several with names, as in kafka.listen'
  },
  'kafka.security': {
    type: 'text',
    default: '',
    form: KAFKA_SECURITY,
    like: 'INSIDE:SSL,OUTSIDE:SASL_SSL',
    doc:
      'Security of listeners that differ from what tls.mode and sasl.enabled.mechanisms say, by name: PLAINTEXT, ' +
      'SSL, SASL_PLAINTEXT or SASL_SSL'
  },
  'auto.create.topics.enable': { type: 'bool', default: true, doc: 'Make topics that Kafka clients merely name' },
  'max.connections': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 100_000,
    default: 1_000,
    doc: 'Kafka clients connected at one time'
  },
  'max.connections.per.ip': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 100_000,
    default: 500,
    doc: 'The same from one address'
  },
  'connections.max.idle.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: 86_400_000,
    default: 600_000,
    doc: 'Idle time after which a Kafka client is disconnected'
  },
  'sasl.server.max.receive.size': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 64 * MIB,
    default: 512 * 1024,
    doc: 'Largest request or SASL token accepted from a Kafka client until it has authenticated'
  },
  'broker.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 10,
    max: 60_000,
    default: 100,
    doc: 'Time between two heartbeats to the active controller'
  },
  'replica.lag.time.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 600_000,
    default: 10_000,
    doc: 'A follower not caught up for this long leaves the ISR'
  },
  'replica.fetch.window.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 64 * 1024,
    max: 256 * MIB,
    default: 4 * MIB,
    doc: 'Bytes a leader may send one follower ahead of its acknowledgement, per partition'
  },
  'replica.fetch.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 60_000,
    default: 50,
    doc: 'Wait before a failed replication stream is opened again'
  },
  'fetch.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 32 * MIB,
    default: 8 * MIB,
    doc: 'Most record bytes in one fetch answer'
  },
  'fetch.max.wait.ms': { type: 'int', unit: 'ms', min: 0, max: 600_000, default: 60_000, doc: 'Longest long poll' },
  'max.parked.requests': {
    type: 'int',
    unit: 'requests',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'Produces and fetches waiting at one time; above it produces are refused, and fetches answered early'
  },
  'max.inflight.produce.bytes': {
    type: 'int',
    unit: 'bytes',
    min: MIB,
    max: 4096 * MIB,
    default: 64 * MIB,
    doc: 'Produce bytes of one stream not yet answered; above it the stream is read no further'
  },
  'log.tail.cache.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 1024 * MIB,
    default: 32 * MIB,
    doc: 'Newest bytes of all partitions together kept in memory for tailing readers'
  },
  'log.flush.concurrency': {
    type: 'int',
    unit: 'files',
    min: 1,
    max: 64,
    default: 4,
    doc: 'Files synced at one time; 8 times as many while more than 64 wait'
  },
  'log.cleaner.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: 10,
    max: 86_400_000,
    default: 15_000,
    doc: 'Time between two looks for logs to compact; a log whose compaction failed waits longer each time'
  },
  'log.cleaner.dedupe.buffer.size': {
    type: 'int',
    unit: 'bytes',
    min: 16 * 1024,
    max: 4096 * MIB,
    default: 128 * MIB,
    doc: 'Most memory for the keys of the log that is compacted; more keys take several passes'
  },
  'log.cleaner.io.max.bytes.per.second': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: FOREVER,
    default: 48 * MIB,
    doc: 'Most bytes that compaction reads and writes in a second'
  },
  'log.checkpoint.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 5_000,
    doc: 'Time between checkpoints of recovery points, log starts and high watermarks'
  },
  'log.min.free.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: FOREVER,
    default: -1,
    doc: 'Free space on the volume of data.dir below which no records are taken; -1 = 5 % of it, 256 MiB at most'
  },
  'log.retention.check.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 300_000,
    doc: 'Time between two looks for segments to delete'
  },
  'log.scrub.bytes.per.second': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: FOREVER,
    default: 8 * MIB,
    doc: 'Most bytes that the search for damaged records reads in a second; 0 = only readers find damage'
  },
  'log.scrub.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 21 * DAY_MS,
    default: DAY_MS,
    doc: 'Time between the starts of two searches of a log for damaged records'
  },
  'max.replicas': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 1_000_000,
    default: 100_000,
    doc: 'Replicas on this broker; above it creations are refused'
  },
  'producer.id.expiration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1000,
    max: FOREVER,
    default: DAY_MS,
    doc: "Idle time after which a producer's sequence state is dropped"
  },
  'group.initial.rebalance.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 3_000,
    doc: 'How long the first member of a consumer group waits for others; 0 in `weir up` and in tests'
  },
  'group.min.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 86_400_000,
    default: 6_000,
    doc: 'Shortest session time-out that a member of a classic group may choose'
  },
  'group.max.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 86_400_000,
    default: 1_800_000,
    doc: 'Longest session time-out that a member of a classic group may choose'
  },
  'group.max.size': {
    type: 'int',
    unit: 'members',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'Most members of a consumer group'
  },
  'max.groups': {
    type: 'int',
    unit: 'groups',
    min: 1,
    max: 10_000_000,
    default: 100_000,
    doc: 'Number of groups that this broker coordinates at which it rejects new ones'
  },
  'group.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: 60_000,
    default: -1,
    doc:
      'How long any group member may take to reconnect; 0 = its whole session timeout; -1 = the session timeout ' +
      'for Kafka clients, and group.grpc.connection.loss.grace.ms for gRPC clients'
  },
  'group.grpc.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 60_000,
    default: 200,
    doc:
      'How long a gRPC member may take to reconnect, unless group.connection.loss.grace.ms is set; 0 = its whole ' +
      'session timeout; 100 in `weir up` and in tests'
  },
  'group.consumer.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: 86_400_000,
    default: 45_000,
    doc: 'Silence after which a member of the new group protocol is removed'
  },
  'group.consumer.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 5_000,
    doc:
      'Interval between the heartbeats of such a member, capped at a third of its session timeout; librdkafka ' +
      'also uses it as their timeout'
  },
  'group.consumer.migration.policy': {
    type: 'enum',
    values: ['bidirectional', 'upgrade', 'downgrade', 'disabled'],
    default: 'bidirectional',
    doc: 'Whether a group with members may change to the new protocol (upgrade), and back (downgrade)'
  },
  'offsets.topic.num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000,
    default: 50,
    doc: 'Partitions of __consumer_offsets when it is made: groups are spread over them; 6 in `weir up` and tests'
  },
  'offsets.topic.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    doc: 'Replicas of __consumer_offsets; fewer while there are fewer brokers'
  },
  'offsets.topic.segment.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 2 ** 31 - 1,
    default: 2 * MIB,
    doc: 'segment.bytes of __consumer_offsets when it is made: the newest segment is never compacted'
  },
  'offsets.retention.minutes': {
    type: 'int',
    unit: 'minutes',
    min: 1,
    max: 2 ** 31 - 1,
    default: 7 * 24 * 60,
    doc: 'How long committed offsets are kept after the last member has left'
  },
  'offsets.retention.check.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 600_000,
    doc: 'Time between two looks for offsets to remove'
  },
  'offsets.commit.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 600_000,
    default: 5_000,
    doc: 'Longest wait for the replicas of a committed offset'
  },
  'transaction.state.log.num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000,
    default: 50,
    doc: 'Partitions of __transaction_state when it is made: producers are spread over them; 6 in `weir up`, tests'
  },
  'transaction.state.log.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    doc: 'Replicas of __transaction_state; fewer while there are fewer brokers'
  },
  'transaction.max.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 2 ** 31 - 1,
    default: 900_000,
    doc: 'Longest time that a producer may allow its transactions'
  },
  'transactional.id.expiration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 2 ** 31 - 1,
    default: 7 * DAY_MS,
    doc: 'How long a transactional id is remembered that nobody uses'
  },
  'max.transactional.ids': {
    type: 'int',
    unit: 'ids',
    min: 1,
    max: 10_000_000,
    default: 1_000_000,
    doc: 'Number of transactional ids that this broker coordinates at which it rejects new ones'
  },
  'offset.metadata.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 32_767,
    default: 4_096,
    doc: 'Text that a client may commit with an offset'
  },
  'drain.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 5_000,
    doc: 'Longest wait at SIGTERM for leaderships to move'
  }
} as const satisfies KeyTable

export const CONTROLLER_KEYS = {
  ...NODE_KEYS,
  // Raft uses 0 for "no vote".
  'node.id': {
    type: 'int',
    unit: 'id',
    min: 1,
    max: NODE_ID_MAX,
    default: 1,
    required: true,
    doc: 'Unique among the controllers, and one of those in `controllers`; from 1 on'
  },
  controllers: {
    type: 'nodes',
    default: '',
    required: true,
    doc: 'All voters, id@host:port,…; the same on each controller, fixed for the life of the cluster'
  },
  'raft.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 5,
    max: 10_000,
    default: 60,
    doc: 'Time between two heartbeats of the Raft leader'
  },
  'raft.election.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 20,
    max: 60_000,
    default: 150,
    doc: 'Least silence before an election; each node draws from [this, twice this)'
  },
  'raft.snapshot.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 1024 * MIB,
    default: 8 * MIB,
    doc: 'Raft log bytes after which a snapshot is taken and the log cut'
  },
  'raft.snapshot.entries': {
    type: 'int',
    unit: 'entries',
    min: 1,
    max: 10_000_000,
    default: 20_000,
    doc: 'Raft log entries after which a snapshot is taken and the log cut'
  },
  'controller.queue.max': {
    type: 'int',
    unit: 'commands',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'Commands waiting for their commit; above it they are refused'
  },
  'broker.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 50,
    max: 600_000,
    default: 700,
    doc: 'Silence after which a broker is fenced'
  },
  'broker.fence.on.connection.loss': {
    type: 'bool',
    default: true,
    doc: "Take the loss of a broker's connection as a hint that it is gone"
  },
  'broker.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 60_000,
    default: 20,
    doc: 'How long a broker whose connection was lost may take to connect again before it is fenced'
  },
  'leader.rebalance.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    default: 60_000,
    doc: 'How long a preferred leader must have been in sync before leadership goes back to it; 0 = never'
  },
  'num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 10_000,
    default: 1,
    doc: 'Partitions of a topic created without a number'
  },
  'default.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    doc: 'Replicas of a topic created without a number; fewer when there are fewer brokers'
  },
  'max.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000_000,
    default: 100_000,
    doc: 'Partitions in the cluster; above it creations are refused'
  }
} as const satisfies KeyTable

export type TopicConfig = ConfigOf<typeof TOPIC_KEYS>
export type BrokerConfig = ConfigOf<typeof BROKER_KEYS>
export type ControllerConfig = ConfigOf<typeof CONTROLLER_KEYS>

/** Parses the text of one value. Long.MAX_VALUE, which Kafka tools write for "no limit", is read as 2^53−1. */
export function parseValue(name: string, key: Key, text: string): Result<ValueOf<Key>> {
  const bad = (expected: string) => refuse('INVALID_CONFIG', `${name}=${show(text)}: expected ${expected}`, key.doc)
  switch (key.type) {
    case 'fixed': {
      const isIt = text === key.default || (text === KAFKA_FOREVER && key.default === String(FOREVER))
      return isIt ? ok(key.default) : bad(key.default === '' ? 'nothing' : `${key.default}, always`)
    }
    case 'int': {
      const value = text === KAFKA_FOREVER ? FOREVER : Number(text)
      const within = /^-?\d{1,19}$/.test(text) && Number.isSafeInteger(value) && value >= key.min && value <= key.max
      const unit = key.unit === '' ? '' : ` (${key.unit})`
      return within ? ok(value) : bad(`an integer from ${key.min} to ${key.max}${unit}`)
    }
    case 'double': {
      const value = Number(text)
      const within = /^(\d+(\.\d*)?|\.\d+)$/.test(text) && value >= key.min && value <= key.max
      return within ? ok(value) : bad(`a number from ${key.min} to ${key.max}`)
    }
    case 'bool':
      return text === 'true' || text === 'false' ? ok(text === 'true') : bad('true or false')
    case 'enum': {
      if (key.list === true && text === '') return ok(text)
      const parts = key.list === true ? text.split(',').map((part) => part.trim()) : [text]
      const isValid = parts.every((part, index) => key.values.includes(part) && parts.indexOf(part) === index)
      const many = key.list === true ? 'or more ' : ''
      return isValid ? ok(parts.join(',')) : bad(`one ${many}of ${key.values.join(', ')}`)
    }
    case 'text':
      return key.form === undefined || key.form.test(text) ? ok(text) : bad(key.like ?? 'text')
    case 'nodes': {
      const nodes = text.split(',').map((part) => /^(\d{1,10})@(.+)$/.exec(part.trim()))
      if (nodes.some((node) => node === null || !ADDRESS.test(node[2]!))) return bad('id@host:port,id@host:port,…')
      const value = nodes.map((node) => ({ id: Number(node![1]), address: node![2]! }))
      if (value.some(({ id }) => id < 1 || id > NODE_ID_MAX)) return bad(`ids from 1 to ${NODE_ID_MAX}`)
      return new Set(value.map(({ id }) => id)).size === value.length ? ok(value) : bad('distinct ids')
    }
  }
}

/** The inverse of `parseValue`. */
export function formatValue(value: ValueOf<Key>): string {
  return Array.isArray(value) ? value.map((node: NodeAddress) => `${node.id}@${node.address}`).join(',') : String(value)
}

function show(text: string): string {
  const short = text.length > 60 ? `${text.slice(0, 60)}… (${text.length} characters)` : text
  return JSON.stringify(short)
}

/** Finds own properties only, since `__proto__` is no key. */
export function lookup(table: KeyTable, name: string): Key | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

export function unknownKey(table: KeyTable, what: string, name: string): Fault {
  const near = nearest(Object.keys(table), name)
  return fault(
    'INVALID_CONFIG',
    `unknown ${what} key ${show(name)}`,
    near === undefined ? `\`weir config list --node ${what}\` shows every key` : `did you mean ${near}?`
  )
}

/** The typed configuration of a topic from what was set for it; entries must have passed `checkTopicConfigs`. */
export function topicConfig(entries: ReadonlyMap<string, string>): TopicConfig {
  const config: Record<string, ValueOf<Key>> = {}
  for (const name of Object.keys(TOPIC_KEYS)) config[name] = topicSetting(entries, name as keyof TopicConfig)
  return config as unknown as TopicConfig
}

/** One value of `topicConfig`, cheap enough to ask for each partition. */
export function topicSetting<Name extends keyof TopicConfig>(
  entries: ReadonlyMap<string, string>,
  name: Name
): TopicConfig[Name] {
  const key: Key = TOPIC_KEYS[name]
  const text = entries.get(name)
  const parsed = text === undefined ? undefined : parseValue(name, key, text)
  return (parsed?.ok === true ? parsed.value : key.default) as TopicConfig[Name]
}
