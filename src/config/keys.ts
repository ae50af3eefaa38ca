// Defines all topic, broker and controller settings with their type, unit, range, default and description. The tables
// validate configuration files, environment variables and admin requests, determine the TypeScript types of the
// configuration, and are printed by `weir config list`.
//
// Topic settings have Kafka's names and defaults. `flush.mode` is specific to Weir.

import { err, fault, ok, type Fault, type Result } from '../base/error-code.ts'
import { nearest } from '../base/spelling.ts'

export interface NodeAddress {
  readonly id: number
  readonly address: string
}

interface KeyBase {
  readonly doc: string
  readonly dynamic?: true
  /** An internal setting is omitted from describe responses unless it has been set. */
  readonly internal?: true
}
interface IntKey extends KeyBase {
  readonly type: 'int'
  readonly unit: string
  readonly min: number
  readonly max: number
  readonly default: number
}
interface DoubleKey extends KeyBase {
  readonly type: 'double'
  readonly min: number
  readonly max: number
  readonly default: number
}
interface BoolKey extends KeyBase {
  readonly type: 'bool'
  readonly default: boolean
}
interface TextKey extends KeyBase {
  readonly type: 'text'
  readonly default: string
  readonly form?: RegExp
  readonly expected?: string
  readonly list?: true
}
interface EnumKey extends KeyBase {
  readonly type: 'enum'
  readonly values: readonly string[]
  readonly default: string
  /** True if the value is a comma-separated list. */
  readonly list?: true
}
/** A setting that exists only for compatibility with Kafka's tools and accepts a single value. */
export interface FixedKey extends KeyBase {
  readonly type: 'fixed'
  readonly default: string
  readonly shape: 'bool' | 'int' | 'long' | 'double' | 'text' | 'enum' | 'list' | 'nodes'
}
/** A list of controllers in the form `1@host:port,2@host:port`. Controller ids start at 1. */
interface NodesKey extends KeyBase {
  readonly type: 'nodes'
  readonly default: string
}
/** The definition of one setting. The default of a `required` setting is ignored. */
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

const PATH_FORMAT = 'a path, with ~ and $HOME written out, because Weir does not expand them'
const FOREVER = Number.MAX_SAFE_INTEGER
/** Java's Long.MAX_VALUE, which Kafka's tools use for "no limit". */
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
      'The cleanup policy for old log segments. `delete` removes segments that exceed the retention time or ' +
      'size, and `compact` retains the latest record for each key. The two can be combined. An empty value retains ' +
      'all records'
  },
  'compression.gzip.level': {
    type: 'int',
    unit: '',
    min: -1,
    max: 9,
    default: -1,
    dynamic: true,
    doc:
      'The compression level used when the leader recompresses batches for compression.type=gzip: 1 to 9, or -1 ' +
      'for the default level'
  },
  'compression.type': {
    type: 'enum',
    values: ['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'],
    default: 'producer',
    dynamic: true,
    doc:
      'The compression codec of stored batches. `producer` retains the codec set by the producer. With any ' +
      'other value, the leader recompresses batches that use a different codec'
  },
  'compression.zstd.level': {
    type: 'int',
    unit: '',
    min: -131_072,
    max: 22,
    default: 3,
    dynamic: true,
    doc:
      'The compression level used when the leader recompresses batches for compression.type=zstd. The level is ' +
      'capped at 19 for batches larger than 4 MiB'
  },
  'delete.retention.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: DAY_MS,
    dynamic: true,
    doc:
      'How long a compacted topic retains tombstones (records with a null value), so that consumers can see ' +
      'that a key was deleted'
  },
  'file.delete.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 60_000,
    dynamic: true,
    doc: 'How long the files of a deleted segment remain readable, so that reads in progress can complete'
  },
  'flush.messages': {
    type: 'int',
    unit: 'records',
    min: 1,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc:
      'When at least this many records are unflushed, the acknowledgment waits for an fsync, even with acks=1 or ' +
      'flush.mode=replicated'
  },
  'flush.mode': {
    type: 'enum',
    values: ['sync', 'replicated'],
    default: 'sync',
    dynamic: true,
    doc:
      'Determines when records are committed. With `sync`, a replica acknowledges records only after fdatasync. With ' +
      '`replicated`, it acknowledges them from the page cache and durability relies on replication, as in Kafka'
  },
  'flush.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc:
      'When flush.mode=replicated, this is the maximum time between an append and the start of an fsync. When ' +
      'flush.mode=sync, the fsync starts immediately'
  },
  'index.interval.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 2 ** 31 - 1,
    default: 4096,
    dynamic: true,
    doc: 'The number of log bytes between consecutive index entries'
  },
  'internal.segment.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 2 ** 31 - 1,
    default: 0,
    dynamic: true,
    internal: true,
    doc: 'A nonzero value overrides segment.bytes. Tests written for Kafka use this setting to create very small segments'
  },
  'max.compaction.lag.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc:
      'The maximum time a record remains uncompacted. After this time the log is compacted regardless of ' +
      'min.cleanable.dirty.ratio'
  },
  'max.decompressed.message.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1,
    max: 2 ** 31 - 9,
    default: 2 ** 31 - 9,
    dynamic: true,
    doc: 'The maximum decompressed size of a single record in a compressed batch from a producer'
  },
  'max.message.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 2 ** 31 - 1,
    default: MIB + 12,
    dynamic: true,
    doc:
      'The maximum size of a record batch after compression, including its header. The batch must also fit ' +
      "within the broker's max.request.bytes"
  },
  'message.timestamp.after.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 3_600_000,
    dynamic: true,
    doc: "The maximum time by which a record timestamp may be ahead of the broker's clock"
  },
  'message.timestamp.before.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: FOREVER,
    dynamic: true,
    doc: "The maximum time by which a record timestamp may be behind the broker's clock"
  },
  'message.timestamp.type': {
    type: 'enum',
    values: ['CreateTime', 'LogAppendTime'],
    default: 'CreateTime',
    dynamic: true,
    doc:
      "The source of record timestamps. `CreateTime` retains the producer's timestamp, and `LogAppendTime` uses " +
      'the time at which the leader appends the record'
  },
  'min.cleanable.dirty.ratio': {
    type: 'double',
    min: 0,
    max: 1,
    default: 0.5,
    dynamic: true,
    doc: 'The fraction of a log that must be uncompacted (dirty) before the log is eligible for compaction'
  },
  'min.compaction.lag.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    dynamic: true,
    doc: 'The minimum time a record remains uncompacted'
  },
  'min.insync.replicas': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 2 ** 31 - 1,
    default: 1,
    dynamic: true,
    doc:
      'The minimum number of in-sync replicas (ISR) required to accept writes with acks=all and to advance the ' +
      'high watermark. It is capped at the replication factor'
  },
  'retention.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -FOREVER,
    max: FOREVER,
    default: -1,
    dynamic: true,
    doc: 'If a partition grows beyond this size, its oldest segments are deleted. A negative value means no limit'
  },
  'retention.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: FOREVER,
    default: 7 * DAY_MS,
    dynamic: true,
    doc:
      'How long a segment is retained before it is deleted, measured from its largest record timestamp, or from ' +
      'its last modification if it has no timestamps. -1 means no limit'
  },
  'segment.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 2 ** 31 - 1,
    default: 1024 * MIB,
    dynamic: true,
    doc: 'The segment size at which the log rolls to a new segment'
  },
  'segment.index.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 4,
    max: 2 ** 31 - 1,
    default: 10 * MIB,
    dynamic: true,
    doc: "The maximum size of a segment's index. The log rolls to a new segment when the index is full"
  },
  'segment.jitter.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    dynamic: true,
    doc: 'The maximum random jitter subtracted from segment.ms, so that partitions do not all roll at the same time'
  },
  'segment.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: FOREVER,
    default: 7 * DAY_MS,
    dynamic: true,
    doc: 'The segment age at which the log rolls to a new segment'
  },
  'unclean.leader.election.enable': {
    type: 'bool',
    default: false,
    dynamic: true,
    doc:
      'Whether a replica outside the ISR may be elected leader as a last resort. Doing so can lose acknowledged ' +
      'records'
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
    doc: 'The id of this node. It must be unique among the brokers; controllers are numbered separately'
  },
  'cluster.id': {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9_-]{1,64}$/,
    expected: '1 to 64 of [A-Za-z0-9_-]',
    required: true,
    doc: 'The id of the cluster. Nodes with a different cluster id are rejected'
  },
  listen: {
    type: 'text',
    default: '',
    form: ADDRESS,
    expected: 'host:port',
    required: true,
    doc: 'The address (host:port) of the gRPC listener. Port 0 selects a free port'
  },
  advertised: {
    type: 'text',
    default: 'auto',
    form: /^auto$|:\d{1,5}$/,
    expected: 'auto or host:port',
    doc:
      'The gRPC address that a broker advertises to clients and other nodes. `auto` uses the listen address, or ' +
      "one of the machine's addresses when listening on 0.0.0.0 or [::]. Controllers are always reached at " +
      'their address in `controllers`'
  },
  http: {
    type: 'text',
    default: '',
    form: ADDRESS_OR_OFF,
    expected: 'host:port or empty',
    doc: 'The address (host:port) of the HTTP endpoint that serves /metrics and /health. An empty value disables it'
  },
  'tls.mode': {
    type: 'enum',
    values: ['off', 'accepted', 'used', 'required'],
    default: 'off',
    doc:
      'How this node uses TLS. With `accepted`, it accepts both TLS and plaintext connections. With `used`, it ' +
      'accepts both and uses TLS for outgoing connections. With `required`, it accepts and opens only TLS connections'
  },
  'tls.cert.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: "The PEM file that contains this node's certificate, followed by any intermediate certificates"
  },
  'tls.key.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: "The PEM file that contains this node's private key. If empty, the key is read from tls.cert.file"
  },
  'tls.ca.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: 'The PEM file that contains the certificate authorities (CAs) trusted to issue node and client certificates'
  },
  'tls.crl.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: 'The PEM file that contains certificate revocation lists (CRLs). If empty, revocation is not checked'
  },
  'tls.client.auth': {
    type: 'enum',
    values: ['required', 'none'],
    default: 'required',
    doc: 'Whether clients must present a certificate when tls.mode=required. Nodes must always present one'
  },
  'ssl.principal.mapping.rules': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,10000}$/,
    expected: 'up to 10000 characters, such as RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT',
    doc:
      "Rules, in Kafka's syntax, that map the subject of a client certificate to a user name. If empty, the " +
      'most specific common name (CN) is used'
  },
  'sasl.enabled.mechanisms': {
    type: 'text',
    default: '',
    form: SASL_MECHANISMS,
    expected: 'some of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, with commas',
    doc:
      'The SASL mechanisms with which clients can authenticate by password or token. An empty value disables ' +
      'SASL. Clients with a certificate can skip SASL'
  },
  'sasl.oauthbearer.jwks.endpoint.url': {
    type: 'text',
    default: '',
    form: /^$|^(https?|file):\/\/\S+$/,
    expected: 'https://… or file:///…',
    doc: 'The URL of the JSON Web Key Set (JWKS) that is used to verify OAuth tokens from the identity provider'
  },
  'sasl.oauthbearer.expected.issuer': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,1000}$/,
    expected: 'a name or URL',
    doc: 'The issuer that OAuth tokens must have in their `iss` claim'
  },
  'sasl.oauthbearer.expected.audience': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,1000}$/,
    expected: 'a name or URL',
    doc: 'The audience that OAuth tokens must have in their `aud` claim'
  },
  'sasl.oauthbearer.sub.claim.name': {
    type: 'text',
    default: 'sub',
    form: /^[^\s]{1,100}$/,
    expected: 'a name',
    doc: 'The OAuth token claim that contains the user name'
  },
  'connections.max.reauth.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 0,
    doc:
      'How long a SASL session lasts before the client must re-authenticate, which Kafka clients do ' +
      'automatically. With 0, the session lasts until the connection closes or the token expires'
  },
  'super.users': {
    type: 'text',
    default: '',
    form: PRINCIPALS,
    expected: 'User:admin;User:ops',
    doc:
      'The users who are allowed to perform any operation. Setting this enables authorization: all other users ' +
      'need an ACL'
  },
  'allow.everyone.if.no.acl.found': {
    type: 'bool',
    default: false,
    doc:
      'Whether all users may access a topic, group or cluster resource that has no ACLs. Applies only when ' +
      'super.users is set'
  },
  'data.dir': {
    type: 'text',
    default: '',
    form: /^(?![~$])[^\0]+$/,
    required: true,
    expected: PATH_FORMAT,
    doc: 'The directory in which this node stores its data. It is locked while the node runs and cannot be shared'
  },
  'log.level': {
    type: 'enum',
    values: ['debug', 'info', 'warn', 'error', 'silent'],
    default: 'info',
    doc: 'The minimum severity of the log lines that are written'
  },
  'max.request.bytes': {
    type: 'int',
    unit: 'bytes',
    min: MIB,
    max: 64 * MIB,
    default: 16 * MIB,
    doc: 'The maximum size of a request from a gRPC or Kafka client'
  },
  'grpc.max.connections': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 1_000_000,
    default: 20_000,
    doc:
      'The maximum number of connections to the gRPC listener. With tls.mode=required, connections from other ' +
      'nodes are exempt'
  },
  'grpc.max.connections.per.ip': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'The maximum number of connections to the gRPC listener from one IP address'
  },
  'grpc.max.concurrent.streams': {
    type: 'int',
    unit: 'streams',
    min: 100,
    max: 1_000_000,
    default: 20_000,
    doc:
      'The maximum number of concurrent calls and streams on one gRPC connection. Additional calls are queued ' +
      'by the client'
  }
} as const satisfies KeyTable

export const BROKER_KEYS = {
  ...NODE_KEYS,
  controllers: { type: 'nodes', default: '', required: true, doc: 'The list of all controllers, as id@host:port,…' },
  rack: {
    type: 'text',
    default: '',
    form: /^[A-Za-z0-9._-]{0,64}$/,
    expected: 'up to 64 of [A-Za-z0-9._-]',
    doc: 'The rack of this broker. The replicas of a partition are spread across racks'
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
  'auto.create.topics.enable': {
    type: 'bool',
    default: true,
    doc: 'Whether to create a topic automatically when a Kafka client first requests it'
  },
  'max.connections': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 100_000,
    default: 1_000,
    doc: 'The maximum number of connections from Kafka clients. The broker lowers this value if the open file limit is too low for it'
  },
  'max.connections.per.ip': {
    type: 'int',
    unit: 'connections',
    min: 1,
    max: 100_000,
    default: 500,
    doc: 'The maximum number of Kafka client connections from one IP address'
  },
  'connections.max.idle.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: 86_400_000,
    default: 600_000,
    doc: 'How long a Kafka client connection may be idle before the broker closes it'
  },
  'sasl.server.max.receive.size': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 64 * MIB,
    default: 512 * 1024,
    doc: 'The maximum size of a request or SASL token from a Kafka client that has not authenticated yet'
  },
  'broker.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 10,
    max: 60_000,
    default: 100,
    doc: "The interval between a broker's heartbeats to the active controller"
  },
  'replica.lag.time.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 600_000,
    default: 10_000,
    doc: 'How long a follower may lag behind the leader before it is removed from the ISR'
  },
  'replica.fetch.window.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 64 * 1024,
    max: 256 * MIB,
    default: 4 * MIB,
    doc: 'The maximum number of unacknowledged bytes that a leader sends to a follower, per partition'
  },
  'replica.fetch.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 60_000,
    default: 50,
    doc: 'The time to wait before reopening a failed replication stream'
  },
  'fetch.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 32 * MIB,
    default: 8 * MIB,
    doc: 'The maximum number of record bytes in a fetch response. The first batch is returned even if it is larger'
  },
  'fetch.max.wait.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 60_000,
    doc: 'The maximum time a fetch request may wait for new records'
  },
  'max.parked.requests': {
    type: 'int',
    unit: 'requests',
    min: 1,
    max: 1_000_000,
    default: 10_000,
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
    doc:
      'The maximum size of the unacknowledged produce requests on one gRPC stream. At the limit, the broker ' +
      'stops reading from the stream'
  },
  'log.tail.cache.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 1024 * MIB,
    default: 32 * MIB,
    doc: 'The total memory used to cache the most recent records of all partitions, for readers at the end of the log'
  },
  'log.flush.concurrency': {
    type: 'int',
    unit: 'files',
    min: 1,
    max: 64,
    default: 4,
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
    doc: 'The maximum number of bytes per second that compaction reads and writes'
  },
  'log.checkpoint.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 5_000,
    doc: 'The interval between checkpoints of recovery points, log start offsets and high watermarks'
  },
  'log.min.free.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: FOREVER,
    default: -1,
    doc:
      'The broker rejects new records when the data.dir volume has less than this amount of free space. -1 means 5% of the ' +
      'volume, up to 256 MiB'
  },
  'log.retention.check.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 300_000,
    doc: 'The interval between retention checks, which delete expired segments'
  },
  'log.scrub.bytes.per.second': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: FOREVER,
    default: 8 * MIB,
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
    doc: 'How often each log is scrubbed (checked for corrupt records), measured from the start of the previous scrub'
  },
  'max.replicas': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 1_000_000,
    default: 100_000,
    doc: 'The maximum number of partition replicas on this broker. Requests that would create more are rejected'
  },
  'producer.id.expiration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1000,
    max: FOREVER,
    default: DAY_MS,
    doc: 'How long a producer may be idle before a partition discards the producer id and its sequence numbers'
  },
  'group.initial.rebalance.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 3_000,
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
    doc: 'The minimum session timeout allowed for members that use the classic group protocol'
  },
  'group.max.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 86_400_000,
    default: 1_800_000,
    doc: 'The maximum session timeout allowed for members that use the classic group protocol'
  },
  'group.max.size': {
    type: 'int',
    unit: 'members',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'The maximum number of members in a consumer group'
  },
  'max.groups': {
    type: 'int',
    unit: 'groups',
    min: 1,
    max: 10_000_000,
    default: 100_000,
    doc: 'The maximum number of groups that this broker coordinates. At the limit, new groups are rejected'
  },
  'group.connection.loss.grace.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: 60_000,
    default: -1,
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
    doc:
      'The heartbeat interval of members that use the consumer protocol (KIP-848), capped at a third of the ' +
      'session timeout. librdkafka also uses the resulting interval as the timeout of its heartbeat requests'
  },
  'group.consumer.migration.policy': {
    type: 'enum',
    values: ['bidirectional', 'upgrade', 'downgrade', 'disabled'],
    default: 'bidirectional',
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
    doc: 'The interval between checks for expired committed offsets'
  },
  'offsets.commit.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 600_000,
    default: 5_000,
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
    doc: 'The maximum transaction timeout that a producer may request'
  },
  'transactional.id.expiration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: 2 ** 31 - 1,
    default: 7 * DAY_MS,
    doc: 'How long an unused transactional id is retained before it expires'
  },
  'max.transactional.ids': {
    type: 'int',
    unit: 'ids',
    min: 1,
    max: 10_000_000,
    default: 1_000_000,
    doc: 'The maximum number of transactional ids that this broker coordinates. At the limit, new ids are rejected'
  },
  'offset.metadata.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: 32_767,
    default: 4_096,
    doc: 'The maximum size of the metadata that a client may commit with an offset'
  },
  'drain.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 5_000,
    doc:
      'The maximum time a broker waits for partition leadership to move to other brokers during a graceful ' +
      'shutdown (SIGTERM)'
  }
} as const satisfies KeyTable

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
    doc: 'The id of this controller. It must be unique among the controllers, at least 1, and listed in `controllers`'
  },
  controllers: {
    type: 'nodes',
    default: '',
    required: true,
    doc:
      'The voters of the controller quorum, as id@host:port,…. The list must be the same on every controller ' +
      'and cannot change during the life of the cluster'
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
  'raft.snapshot.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1024,
    max: 1024 * MIB,
    default: 8 * MIB,
    doc: 'The number of bytes appended to the Raft log after which a snapshot is taken and the log is compacted'
  },
  'raft.snapshot.entries': {
    type: 'int',
    unit: 'entries',
    min: 1,
    max: 10_000_000,
    default: 20_000,
    doc: 'The number of entries appended to the Raft log after which a snapshot is taken and the log is compacted'
  },
  'controller.queue.max': {
    type: 'int',
    unit: 'commands',
    min: 1,
    max: 1_000_000,
    default: 10_000,
    doc: 'The maximum number of controller commands waiting to be committed. At the limit, new commands are rejected'
  },
  'broker.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 50,
    max: 600_000,
    default: 700,
    doc: 'How long the active controller waits for a heartbeat before it fences a broker'
  },
  'broker.fence.on.connection.loss': {
    type: 'bool',
    default: true,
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
    doc:
      'How long a broker that has lost its connection to the active controller may take to reconnect before it ' +
      'is fenced'
  },
  'leader.rebalance.delay.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    default: 60_000,
    doc:
      'How long a preferred replica must be in sync before leadership moves back to it. 0 disables automatic ' +
      'leader rebalancing'
  },
  'num.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 10_000,
    default: 1,
    doc: 'The default number of partitions of a new topic'
  },
  'default.replication.factor': {
    type: 'int',
    unit: 'replicas',
    min: 1,
    max: 32_767,
    default: 3,
    doc: 'The default replication factor of a new topic. A lower factor is used if the cluster has fewer brokers'
  },
  'max.partitions': {
    type: 'int',
    unit: 'partitions',
    min: 1,
    max: 1_000_000,
    default: 100_000,
    doc: 'The maximum number of partitions in the cluster. Requests that would create more are rejected'
  }
} as const satisfies KeyTable

export type TopicConfig = ConfigOf<typeof TOPIC_KEYS>
export type BrokerConfig = ConfigOf<typeof BROKER_KEYS>
export type ControllerConfig = ConfigOf<typeof CONTROLLER_KEYS>

/** Parses and validates one value. Long.MAX_VALUE, which Kafka's tools use for "no limit", is read as 2^53−1. */
export function parseValue(name: string, key: Key, text: string): Result<ValueOf<Key>> {
  const bad = (expected: string) => err('INVALID_CONFIG', `${name}=${show(text)}: expected ${expected}`, key.doc)
  switch (key.type) {
    case 'fixed': {
      const isSupported = text === key.default || (text === KAFKA_FOREVER && key.default === String(FOREVER))
      return isSupported
        ? ok(key.default)
        : bad(key.default === '' ? 'an empty value' : `${key.default}, the only supported value`)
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
      return key.form === undefined || key.form.test(text) ? ok(text) : bad(key.expected ?? 'text')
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

/** Returns the definition of a setting. Ignores inherited properties, so that `__proto__` is not found. */
export function lookup(table: KeyTable, name: string): Key | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

export function unknownKey(table: KeyTable, kind: string, name: string): Fault {
  const near = nearest(Object.keys(table), name)
  return fault(
    'INVALID_CONFIG',
    `unknown ${kind} key ${show(name)}`,
    near === undefined ? `\`weir config list --node ${kind}\` lists all settings` : `did you mean ${near}?`
  )
}

/**
 * Returns the typed configuration of a topic, with defaults applied. `entries` must have passed `checkTopicConfigs`.
 */
export function topicConfig(entries: ReadonlyMap<string, string>): TopicConfig {
  const config: Record<string, ValueOf<Key>> = {}
  for (const name of Object.keys(TOPIC_KEYS)) config[name] = topicSetting(entries, name as keyof TopicConfig)
  return config as unknown as TopicConfig
}

/** Returns a single value of `topicConfig`. Cheap enough to call for every partition. */
export function topicSetting<Name extends keyof TopicConfig>(
  entries: ReadonlyMap<string, string>,
  name: Name
): TopicConfig[Name] {
  const key: Key = TOPIC_KEYS[name]
  const text = entries.get(name)
  const parsed = text === undefined ? undefined : parseValue(name, key, text)
  return (parsed?.ok === true ? parsed.value : key.default) as TopicConfig[Name]
}
