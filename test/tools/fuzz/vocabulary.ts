// Valid field values by field name, so that generated requests pass validation. A field that is not listed gets a small
// number or arbitrary text.

import { MESSAGE_KINDS } from '../../../controller/raft/types.ts'
import { HISTORY_TYPES } from '../../../src/lib/base/history-kinds.ts'
import { GROUP_KEYS, TOPIC_KEYS } from '../../../src/lib/config/keys.ts'
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from '../../../src/lib/metadata/acl.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { IP_QUOTA_KEY, QUOTA_KEYS } from '../../../src/lib/metadata/quota.ts'
import { COMPATIBILITY_LEVELS, REGISTRY_MODES, SCHEMA_TYPES } from '../../../src/lib/schema/types.ts'
import type { FuzzField, Sample } from './message.ts'

/**
 * The resources that a request sequence uses. Each sequence has its own group and transactional id, so that the
 * sequence can be replayed.
 */
export interface ConversationResources {
  readonly topic: string
  readonly topicId: string
  readonly leaderEpoch: number
  /** A name that no earlier request sequence has used. */
  readonly fresh: string
  readonly clusterId: string
  readonly brokerAddress: string
  /**
   * The epoch of broker 2. That broker is registered but has no process, so the fuzzer can send requests on its behalf.
   */
  readonly brokerEpoch: number
}

/**
 * The units that are repeated to build long strings: ASCII, multi-byte characters, invalid UTF-8, and characters that
 * are special to parsers.
 */
export const TEXT_UNITS = [
  'a',
  'a',
  'a',
  'a',
  '\xc3\xa9',
  '\xf0\x9f\x98\x80',
  '\xff',
  '\xff',
  '\0',
  '\x01',
  ' ',
  ',',
  '=',
  '9',
  '"',
  '(',
  '.*',
  'a{999}',
  '(a|b)',
  '\\pL',
  '[^a]'
]
export const ODD_WORDS = [
  '',
  '.',
  '..',
  '*',
  '-1',
  '0',
  '1',
  'NaN',
  '1e999',
  '9223372036854775807',
  '__proto__',
  'constructor',
  'toString',
  '__consumer_offsets',
  '__transaction_state',
  '__cluster_metadata',
  '\u001b[2J',
  '\r\n',
  '%',
  '%00',
  '\ufeff',
  'User:',
  '::',
  '[::1',
  '(a{1000}){1000}',
  '{}',
  '[]',
  'null'
]

/**
 * Values for string fields that match no rule in `STRINGS`. These fields usually accept any text, so a node checks only
 * their length.
 */
const FREE_TEXTS = ['word', 'other', 'word', '', 'x'.repeat(32_767), 'x'.repeat(32_768)]
const CONFIG_VALUES = [
  '1',
  '0',
  '1024',
  '-1',
  'true',
  'compact',
  'gzip',
  'LogAppendTime',
  '0.5',
  '2147483647',
  '50000',
  'ERROR'
]

/** The queue that has a dead-letter topic. Unlike other groups, it is shared by all request sequences. */
export const SHARED_QUEUE = 't-queue'
/** The id of a group and of a transactional producer that exist before the first request sequence. */
export const EXISTING_ID = 't-first'

export const SCHEMA_TEXTS = {
  AVRO: [
    '{"type":"record","name":"a.R","fields":[{"name":"next","type":["null","R"],"default":null}]}',
    '{"type":"record","name":"a.R","fields":[{"name":"e","type":{"type":"enum","name":"E","symbols":["A"]}}]}',
    '{"type":"map","values":{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}}'
  ],
  JSON: [
    '{"type":"object","properties":{"a":{"type":"string","pattern":"^a+$"},"next":{"$ref":"#"}}}',
    '{"oneOf":[{"type":"array","items":{"enum":[1,"a"]}},{"type":"number","minimum":0.5}]}'
  ],
  PROTOBUF: [
    'syntax = "proto3"; package a; message M { map<string, M> m = 1; oneof o { int64 n = 2; } }',
    'syntax = "proto2"; message M { enum E { A = 0; } optional E e = 1 [default = A]; reserved 2 to 4; }',
    // The descriptor of `message M {}`.
    'IgMKAU1iBnByb3RvMw=='
  ]
} as const

type SampleRule = readonly [
  path: RegExp,
  samples: readonly Sample[] | ((subject: ConversationResources) => readonly Sample[])
]

/** Sample values for string fields. The first rule whose pattern matches `Message:path.of.field` applies. */
const STRINGS: readonly SampleRule[] = [
  [/(endpoint|urls?)$/i, ['']],
  [/address(es)?$/i, ({ brokerAddress }) => [brokerAddress]],
  [/\/console\/api\/queue.*\.id$/, [SHARED_QUEUE]],
  [/\/console\/api\/(group|transaction).*\.id$/, ({ fresh }) => [EXISTING_ID, fresh]],
  [/\/console\/api\/schemas.*\.subject$/, ({ fresh }) => [EXISTING_ID, fresh]],
  [/[:.]subject$/, ({ fresh }) => [fresh, fresh, 't-shared']],
  [/schema\.type$/, SCHEMA_TYPES],
  [/schema\.text$/, Object.values(SCHEMA_TEXTS).flat()],
  [/^Schemas\/.*\.(default|override)?metadata$/i, ['{"properties":{"owner":"a"}}', '{}']],
  [/^Schemas\/.*ruleSet$/i, ['{}', '{"domainRules":[{"name":"mask","type":"CEL","expr":"true"}]}']],
  [/^Schemas\/.*guid$/, [null, null, '00000000-0000-4000-8000-000000000000']],
  [/\.compatibility$/, COMPATIBILITY_LEVELS],
  [/\.compatibilityPolicy$/, ['STRICT', 'LENIENT']],
  [/SetSchemaConfig:clear$/, ['normalize', 'compatibilityPolicy', 'compatibility']],
  [/^(Schemas\/|PUT \/mode).*mode$/, REGISTRY_MODES],
  [/^Schemas\/.*(prefix|pageToken)$/, ['', 't']],
  [/votersHash$/, ['1']],
  [/Raft.*\.kind$/, [...MESSAGE_KINDS, 'census', 'snapshot', 'snapshot']],
  [/topicIds?$/, ({ topicId }) => [topicId]],
  [/clusterId$/, ({ clusterId }) => [clusterId]],
  [/(incarnation|directory)Id$/i, ['f'.repeat(32), 'e'.repeat(32)]],
  [/Produce:transactionalId$/, ({ fresh }) => [null, fresh]],
  [/Queues\/Work:open\.group$|(RedriveQueue|Jobs?):group$/, ({ fresh }) => [SHARED_QUEUE, fresh]],
  [/Subscribe:open\.group$/, ({ fresh }) => [fresh, '', '', '']],
  [/(Jobs:|jobs:query\.)state$/, ['ready', 'running', 'scheduled', 'retrying', 'blocked', 'dead']],
  [/(group|groupIds?|groups|groupsNames|transactionalIds?|:key|coordinatorKeys)$/i, ({ fresh }) => [fresh]],
  [/(ConsumerGroupHeartbeat|Share\w+):memberId$|(Work|RelayJobs|WorkerHeartbeat):.*memberId$/, ['member', 'other']],
  [/RelayJobs:end$/, ['', '', '', 'left', 'dropped', 'detached']],
  [/settings\.entries\.key$/, ['share.retry.backoff.max.ms', ...Object.keys(GROUP_KEYS)]],
  [/settings\.entries\.value$/, ['300000', '1', 'key', '']],
  [/principalType$/, ['User']],
  [/principalName$/, ['admin', 'bob']],
  [/(memberId|requestId)$/, ['']],
  [/VerifyBackup:depth$/, ['', 'existence', 'downloads', 'content']],
  [/archiveId$/, ['', 'a'.repeat(32)]],
  [/backupId$/, ['', 'unknown']],
  [/query\.sort$/, ['', '-lag']],
  [/ListHistory:types$/, ['topic-created', ...HISTORY_TYPES]],
  [/\.where$/, ['order.total>=10', 'status="paid"']],
  [/search:body\.cursor$/, ({ topicId }) => [`${topicId}~0:0-1,1:0-0`, `${topicId}~tail~0:1`]],
  [/export:query\.ranges$/, ['0:0-1,1:0-0']],
  [/instanceId$/i, [null, null, 'instance']],
  [/regex$/i, [null, null, 't.*', '.*']],
  [/(ops|[Qq]uotas:.*)\.(key|unset)$/, [...QUOTA_KEYS, IP_QUOTA_KEY]],
  [/(entityType|entity\.type)$/, ['user', 'client-id', 'ip']],
  [
    /(configs\.(name|key)|set\.key|unset|configurationKeys|\/settings.*\.key)$/,
    ['retention.ms', 'root', ...Object.keys({ ...TOPIC_KEYS, ...GROUP_KEYS })]
  ],
  [/(configs|set|\/settings.*)\.value$/, CONFIG_VALUES],
  [
    /(user|(users|deletions|upsertions|entity)\.name|entityName|match|\/users:body\.name)$/,
    ['bob', 'carol', '127.0.0.1']
  ],
  [/mechanism$|users\.remove$/, ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN', 'OAUTHBEARER']],
  [/principal(Filter)?$/, ['User:bob', 'User:*']],
  [/host(Filter)?$/, ['*', '127.0.0.1']],
  [/resourceType$/, Object.keys(RESOURCE_TYPES)],
  [/patternType$/, Object.keys(PATTERN_TYPES)],
  [/operations?$/, Object.keys(OPERATIONS)],
  [/permission$/, Object.keys(PERMISSIONS).toReversed()],
  [/protocolType$/, ['consumer', 'consumer', 'connect']],
  [/(protocols\.name|protocolName|serverAssignor)$/, ['range', 'uniform']],
  [/compression$/, ['', 'gzip', 'snappy', 'lz4', 'zstd']],
  [/(states?|types)Filters?$/, ['Stable', 'Empty', 'Ongoing', 'consumer']],
  [/CreateTopics:topics\.name$|^POST .*\/topics:body\.name$/, ({ fresh }) => [fresh]],
  [/DeleteTopics:/, ({ fresh, topic }) => [fresh, fresh, topic]],
  [/featureUpdates\.feature$/, ['weir.version', 'transaction.version']],
  [/DescribeQuorum:/, ['__cluster_metadata']],
  [/(topics?|names?|NameFilter)$/i, ({ fresh, topic }) => [topic, topic, topic, fresh]]
]

const NUMBERS: readonly SampleRule[] = [
  [/maxVersionLevel$|FinalizeUpgrade:level$/, [2]],
  [/^Schemas\/(?!RegisterSchema:version).*version$/, [1, -1, 2, 0]],
  [/upgradeType$/, [1]],
  [/featureLevel$/, [NEWEST_FEATURE_LEVEL]],
  // The only voter is the controller itself.
  [/Raft.*\.(from|to)$/, [1]],
  // A controller deliberately exits if a peer reports that it is a member of a different quorum.
  [/hello\.(origin|membershipIndex)$/, [0]],
  [/snapshot\.position$/, [0, 10]],
  [/snapshot\.totalBytes$/, [10, 20]],
  [/(sessionTimeout|transactionTimeout|InitProducerId:timeout)Ms$/, [10_000, 6_000]],
  [/ShareFetch:maxWaitMs$/, [100, 0]],
  [/ShareFetch:(maxRecords|batchSize)$/, [500, 1]],
  [/(concurrency|slots)$/, [10, 1, 0]],
  [/(streamNumber|lockId|claims\W+id)$/, [1, 2, 3]],
  [/ResetQueue:execute$|partitions\.owner$/, [1, 2, 0]],
  [/settle\.id$/, [1, 2, 0]],
  [/max(Job|Response)Bytes$/, [1024 * 1024, 65_536]],
  [/isRenewAck$/, [0, 0, 0, 1]],
  [/acknowledgeTypes$/, [1, 2, 3, 0, 4]],
  [/maxWaitMs$/, [0, 10]],
  [/ackTimeoutMs$/, [0, 1_000]],
  [/timeoutMs$/i, [5_000, 100]],
  [/(ListHistory|RedriveQueue|Jobs):limit$/, [100, 1]],
  [/(maxBytes|creditBytes|Limit|replicasMax)$/i, [1024 * 1024, 100]],
  [/acks$/, [-1, 1, 1, -1, 0]],
  [/(open\.replicaId|brokerId|from)$/, [2, 1]],
  [/(brokerIds|brokers|replicas|replicationFactor|leaderId|endpointType|:id|to)$/, [1, 1, 2]],
  [/(replicaId|currentLeaderEpoch|lastFetchedEpoch|producerId|producerEpoch|previousBrokerEpoch)$/, [-1]],
  [/brokerEpoch$/, ({ brokerEpoch }) => [brokerEpoch]],
  [/\.leaderEpoch$|:leaderEpoch$/, ({ leaderEpoch }) => [leaderEpoch]],
  [/generationId/, [-1, 0]],
  [/(Epoch|sessionId)$/, [0]],
  [/CreateTopics:topics\.(numP|p)artitions$/, [1, 2, -1]],
  [/(count|total)$/, [3, 4]],
  [/ListOffsets:.*timestamp$/, [-1, -2, -3, -4, 0]],
  [/iterations$/, [4_096]],
  [/mechanism$/, [1, 2]],
  [/resourceType(s|Filter)?$/, [2, 3, 4, 5, 8, 32]],
  [/patternType(Filter)?$/i, [3, 4]],
  [/[:.]operation$/, Object.values(OPERATIONS)],
  [/permissionType$/, [3, 2]],
  [/configOperation$/, [0, 1, 2, 3]],
  [/\.value$/, [1e9, 1_000]]
]

export function samplesOf(field: FuzzField, path: string, subject: ConversationResources): readonly Sample[] {
  if (field.samples !== undefined) return field.samples
  const isText = field.kind === 'string' || field.kind === 'uuid'
  const [, samples = isText ? FREE_TEXTS : [0, 1]] =
    (isText ? STRINGS : NUMBERS).find(([pattern]) => pattern.test(path)) ?? []
  return typeof samples === 'function' ? samples(subject) : samples
}

/** The ids and epochs that responses have returned during one conversation. */
export class IssuedValues {
  /** The tokens of `Records/Publish`, newest first. */
  readonly producerTokens: Uint8Array[] = []
  readonly #values = new Map<string, string | number>()

  learn(response: unknown): void {
    if (typeof response !== 'object' || response === null || response instanceof Uint8Array) return
    const entries = Object.entries(Array.isArray(response) ? response.slice(0, 1) : response) as [string, unknown][]
    for (const [name, value] of entries) {
      if (name === 'producerToken' && value instanceof Uint8Array && value.length > 0)
        this.producerTokens.unshift(value)
      const key = issuedKey(name)
      const isValid =
        (typeof value === 'string' && value !== '') || (typeof value === 'number' && value >= this.#minimum(key))
      if (key !== undefined && isValid) this.#values.set(key, value)
      else this.learn(value)
    }
  }

  #minimum(key: string | undefined): number {
    // A response without an assignment has assignment number 0.
    if (key === 'assignment') return 1
    // The response to a duplicate batch repeats an earlier offset.
    return key === 'baseOffset' ? Number(this.#values.get(key) ?? 0) : 0
  }

  get(name: string): string | number | undefined {
    return this.#values.get(issuedKey(name) ?? '')
  }
}

function issuedKey(name: string): string | undefined {
  if (/generationId|memberEpoch/.test(name)) return 'generation'
  if (name === 'number' || name === 'confirm' || name === 'ack') return 'assignment'
  if (/^(sessionEpoch|shareSessionEpoch|baseSequence|baseOffset|firstOffset|lastOffset)$/.test(name)) return name
  return /(memberId|producerId|producerEpoch|sessionId|brokerEpoch|protocolName)$/i.exec(name)?.[0].toLowerCase()
}
