// Translates Weir's error codes to the codes that a Kafka broker would send. Clients expect specific codes for each API
// and version. An unexpected code can make them stop retrying, throw, or wrongly report records as lost.

import { ErrorCode, type ErrorName, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import {
  alterClientQuotas,
  alterUserScramCredentials,
  createAcls,
  deleteAcls,
  describeAcls,
  describeClientQuotas,
  describeUserScramCredentials
} from '../../../src/lib/kafka/messages/access-messages.ts'
import {
  describeConfigs,
  alterConfigs,
  incrementalAlterConfigs
} from '../../../src/lib/kafka/messages/config-messages.ts'
import { describeQuorum, updateFeatures } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  consumerGroupHeartbeat,
  deleteGroups,
  heartbeat,
  joinGroup,
  offsetCommit,
  offsetDelete,
  syncGroup
} from '../../../src/lib/kafka/messages/group-messages.ts'
import {
  deleteRecords,
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  offsetForLeaderEpoch,
  produce
} from '../../../src/lib/kafka/messages/record-messages.ts'
import { shareGroupHeartbeat } from '../../../src/lib/kafka/messages/share-group-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders,
  listPartitionReassignments,
  unregisterBroker
} from '../../../src/lib/kafka/messages/topic-messages.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  endTxn,
  txnOffsetCommit
} from '../../../src/lib/kafka/messages/transaction-messages.ts'
import type { Shape } from '../../../src/lib/kafka/schema.ts'

interface TranslationRule {
  readonly apis: readonly { readonly key: number }[]
  readonly errors: readonly ErrorName[]
  readonly sentAs: ErrorName
  /** The first version that the rule applies to. By default there is no lower bound. */
  readonly from?: number
  /** The last version that the rule applies to. By default there is no upper bound. */
  readonly upTo?: number
}

/** The APIs that are forwarded to the active controller, except CreateTopics, DeleteTopics and CreatePartitions. */
const FORWARDED_APIS = [
  electLeaders,
  alterPartitionReassignments,
  listPartitionReassignments,
  describeConfigs,
  unregisterBroker,
  alterConfigs,
  incrementalAlterConfigs,
  describeQuorum,
  updateFeatures,
  describeAcls,
  createAcls,
  deleteAcls,
  describeUserScramCredentials,
  alterUserScramCredentials,
  describeClientQuotas,
  alterClientQuotas
]

/** Errors without a rule are sent unchanged. At most one rule may match a given API, version and error. */
const RULES: readonly TranslationRule[] = [
  // Kafka does not return LEADER_NOT_AVAILABLE for these APIs, and the Java client retries DescribeProducers only after
  // NOT_LEADER_OR_FOLLOWER.
  {
    apis: [produce, fetch, listOffsets, offsetForLeaderEpoch, deleteRecords, describeProducers],
    errors: ['LEADER_NOT_AVAILABLE'],
    sentAs: 'NOT_LEADER_OR_FOLLOWER'
  },
  // Clients that use these versions may not know KAFKA_STORAGE_ERROR, and they do not retry unknown error codes.
  { apis: [produce], upTo: 3, errors: ['KAFKA_STORAGE_ERROR'], sentAs: 'NOT_LEADER_OR_FOLLOWER' },
  { apis: [fetch], upTo: 5, errors: ['KAFKA_STORAGE_ERROR'], sentAs: 'NOT_LEADER_OR_FOLLOWER' },
  // On UNKNOWN_SERVER_ERROR, librdkafka reports an error to the application, and Java retries without backoff.
  { apis: [fetch], errors: ['UNKNOWN_SERVER_ERROR'], sentAs: 'NOT_LEADER_OR_FOLLOWER' },
  { apis: [listOffsets], upTo: 4, errors: ['OFFSET_NOT_AVAILABLE'], sentAs: 'LEADER_NOT_AVAILABLE' },
  // NOT_ENOUGH_REPLICAS tells the client that nothing was written and that it can retry without refreshing metadata.
  { apis: [produce], errors: ['THROTTLING_QUOTA_EXCEEDED'], sentAs: 'NOT_ENOUGH_REPLICAS' },
  // After an internal error, the batch may or may not have been written. REQUEST_TIMED_OUT is the only code that every
  // client treats as an unknown outcome and retries.
  { apis: [produce], errors: ['UNKNOWN_SERVER_ERROR'], sentAs: 'REQUEST_TIMED_OUT' },
  // The batch of an evicted producer may already be in the log. On UNKNOWN_PRODUCER_ID, Java and franz-go would resend
  // it in a new epoch, and librdkafka would fail for good. With this code, all three fail the batch and continue.
  { apis: [produce], errors: ['UNKNOWN_PRODUCER_ID'], sentAs: 'UNKNOWN_SERVER_ERROR' },
  // On UNKNOWN_SERVER_ERROR, librdkafka would reset the consumer's offset according to auto.offset.reset.
  { apis: [listOffsets], errors: ['UNKNOWN_SERVER_ERROR'], sentAs: 'LEADER_NOT_AVAILABLE' },
  // Neither kafkajs nor the Java client (versions 2.8 to 3.3.1) retries InitProducerId after these errors.
  {
    apis: [initProducerId],
    sentAs: 'COORDINATOR_LOAD_IN_PROGRESS',
    errors: [
      'REQUEST_TIMED_OUT',
      'NETWORK_EXCEPTION',
      'BROKER_ID_NOT_REGISTERED',
      'THROTTLING_QUOTA_EXCEEDED',
      'UNKNOWN_SERVER_ERROR'
    ]
  },
  // These versions predate PRODUCER_FENCED, and report a fenced producer as INVALID_PRODUCER_EPOCH.
  { apis: [initProducerId], upTo: 3, errors: ['PRODUCER_FENCED'], sentAs: 'INVALID_PRODUCER_EPOCH' },
  {
    apis: [addPartitionsToTxn, addOffsetsToTxn, endTxn],
    upTo: 1,
    errors: ['PRODUCER_FENCED'],
    sentAs: 'INVALID_PRODUCER_EPOCH'
  },
  // The partition was not added to the transaction. Clients that use these versions recover by aborting the
  // transaction.
  { apis: [produce], from: 11, upTo: 11, errors: ['INVALID_TXN_STATE'], sentAs: 'TRANSACTION_ABORTABLE' },
  { apis: [txnOffsetCommit], from: 4, upTo: 4, errors: ['INVALID_TXN_STATE'], sentAs: 'TRANSACTION_ABORTABLE' },
  // Producers older than Kafka 2.3 treat COORDINATOR_LOAD_IN_PROGRESS as fatal.
  { apis: [txnOffsetCommit], upTo: 1, errors: ['COORDINATOR_LOAD_IN_PROGRESS'], sentAs: 'COORDINATOR_NOT_AVAILABLE' },
  // Producers abort the transaction on ILLEGAL_GENERATION, but treat STALE_MEMBER_EPOCH as fatal.
  { apis: [txnOffsetCommit], errors: ['STALE_MEMBER_EPOCH'], sentAs: 'ILLEGAL_GENERATION' },
  // Java consumers throw if Heartbeat or SyncGroup returns COORDINATOR_LOAD_IN_PROGRESS. Heartbeat can simply succeed,
  // because the consumer will send another heartbeat after the group has loaded. SyncGroup tells the consumer to
  // restart the rebalance.
  { apis: [heartbeat], errors: ['COORDINATOR_LOAD_IN_PROGRESS'], sentAs: 'NONE' },
  { apis: [syncGroup], errors: ['COORDINATOR_LOAD_IN_PROGRESS'], sentAs: 'REBALANCE_IN_PROGRESS' },
  // Clients expect these size errors only in Produce responses.
  {
    apis: [
      joinGroup,
      syncGroup,
      consumerGroupHeartbeat,
      shareGroupHeartbeat,
      offsetCommit,
      txnOffsetCommit,
      offsetDelete,
      deleteGroups,
      addPartitionsToTxn,
      addOffsetsToTxn,
      endTxn
    ],
    errors: ['RECORD_LIST_TOO_LARGE', 'MESSAGE_TOO_LARGE'],
    sentAs: 'UNKNOWN_SERVER_ERROR'
  },
  { apis: [consumerGroupHeartbeat, shareGroupHeartbeat], errors: ['INVALID_GROUP_ID'], sentAs: 'INVALID_REQUEST' },
  // Clients older than Kafka 2.8 do not know BROKER_ID_NOT_REGISTERED.
  {
    apis: [describeConfigs, alterConfigs, incrementalAlterConfigs],
    errors: ['BROKER_ID_NOT_REGISTERED'],
    sentAs: 'INVALID_REQUEST'
  },
  // Clients expect NETWORK_EXCEPTION only as a local error. They expect THROTTLING_QUOTA_EXCEEDED only from the topic
  // mutation APIs, in the versions that support it (KIP-599).
  {
    apis: [...FORWARDED_APIS, deleteRecords],
    errors: ['THROTTLING_QUOTA_EXCEEDED', 'NETWORK_EXCEPTION'],
    sentAs: 'REQUEST_TIMED_OUT'
  },
  { apis: [createTopics, deleteTopics, createPartitions], errors: ['NETWORK_EXCEPTION'], sentAs: 'REQUEST_TIMED_OUT' },
  { apis: [createTopics], upTo: 5, errors: ['THROTTLING_QUOTA_EXCEEDED'], sentAs: 'REQUEST_TIMED_OUT' },
  { apis: [deleteTopics], upTo: 4, errors: ['THROTTLING_QUOTA_EXCEEDED'], sentAs: 'REQUEST_TIMED_OUT' },
  { apis: [createPartitions], upTo: 2, errors: ['THROTTLING_QUOTA_EXCEEDED'], sentAs: 'REQUEST_TIMED_OUT' }
]

type CodeTranslations = ReadonlyMap<number, number>

/** A cache of translation tables, keyed by `(apiKey << 16) | version`. */
const translationCache = new Map<number, CodeTranslations>()

function translationsOf({ key }: Api, version: number): CodeTranslations {
  const id = (key << 16) | version
  let codes = translationCache.get(id)
  if (codes === undefined) {
    const rules = RULES.filter(
      ({ apis, from = 0, upTo = Infinity }) => version >= from && version <= upTo && apis.some((api) => api.key === key)
    )
    codes = new Map(rules.flatMap(({ errors, sentAs }) => errors.map((error) => [ErrorCode[error], ErrorCode[sentAs]])))
    translationCache.set(id, codes)
  }
  return codes
}

/** Returns the code to send to the client instead of `errorCode` for the given API and version. */
export function clientErrorCode(api: Api, version: number, errorCode: number): number {
  return translationsOf(api, version).get(errorCode) ?? errorCode
}

/** The partition errors that the Java client and librdkafka expect in a ShareFetch response. They fail on others. */
const SHARE_FETCH_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CORRUPT_MESSAGE
])

/**
 * Translates a partition's error in a ShareFetch or ShareAcknowledge response. An unexpected error, such as one from the
 * coordinator, is sent as NOT_LEADER_OR_FOLLOWER. Clients then fetch again, but do not repeat the acknowledgements,
 * which may have been applied and would fail with INVALID_RECORD_STATE.
 */
export function sharePartitionFault(error: Fault, operation: 'fetch' | 'acknowledge'): Fault {
  const { code } = error
  const isInvalid = code === ErrorCode.INVALID_RECORD_STATE || code === ErrorCode.INVALID_REQUEST
  if (SHARE_FETCH_ERRORS.has(code) || (isInvalid && operation === 'acknowledge')) return error
  // Retrying does not help if the group is not a share group. Kafka sends the same code.
  const isPermanent = isInvalid || code === ErrorCode.GROUP_ID_NOT_FOUND || code === ErrorCode.INVALID_GROUP_ID
  return { ...error, code: isPermanent ? ErrorCode.UNKNOWN_SERVER_ERROR : ErrorCode.NOT_LEADER_OR_FOLLOWER }
}

// ---- responses --------------------------------------------------------------------------------------------

type ResponseStruct = Record<string, unknown>

/** The fields of a response, or of an item in it, that contain error codes. */
interface CodeLayout {
  readonly code: string | undefined
  /** The lists whose items contain error codes. */
  readonly lists: readonly { readonly name: string; readonly items: CodeLayout }[]
}

const layouts = new Map<number, CodeLayout>()
const NO_ITEMS: readonly ResponseStruct[] = []

/** Translates every error code in `response`, in place. */
export function translateErrors(api: Api, version: number, response: unknown): void {
  const codes = translationsOf(api, version)
  if (codes.size > 0) translate(layoutOf(api), response as ResponseStruct, codes)
}

/** Returns the first error code in `response`, or 0 if it reports no error. */
export function firstErrorCode(api: Api, response: unknown): number {
  return findError(layoutOf(api), response as ResponseStruct)
}

function translate({ code, lists }: CodeLayout, struct: ResponseStruct, codes: CodeTranslations): void {
  if (code !== undefined && struct[code] !== 0) struct[code] = codes.get(struct[code] as number) ?? struct[code]
  for (const { name, items } of lists) {
    for (const item of (struct[name] ?? NO_ITEMS) as readonly ResponseStruct[]) translate(items, item, codes)
  }
}

function findError({ code, lists }: CodeLayout, struct: ResponseStruct): number {
  const own = code === undefined ? 0 : ((struct[code] as number | undefined) ?? 0)
  if (own !== 0) return own
  for (const { name, items } of lists) {
    for (const item of (struct[name] ?? NO_ITEMS) as readonly ResponseStruct[]) {
      const found = findError(items, item)
      if (found !== 0) return found
    }
  }
  return 0
}

function layoutOf(api: Api): CodeLayout {
  let layout = layouts.get(api.key)
  if (layout === undefined) layouts.set(api.key, (layout = createLayout(api.response)))
  return layout
}

function createLayout(shape: Shape): CodeLayout {
  const lists = Object.entries(shape).flatMap(([name, { traits }]) => {
    const { type } = traits
    return type.kind === 'list' && type.of.kind === 'struct' && holdsCodes(type.of.shape)
      ? [{ name, items: createLayout(type.of.shape) }]
      : []
  })
  return { code: codeField(shape), lists }
}

function codeField(shape: Shape): string | undefined {
  return ['errorCode', 'partitionErrorCode'].find((name) => name in shape)
}

function holdsCodes(shape: Shape): boolean {
  return (
    codeField(shape) !== undefined ||
    Object.values(shape).some(
      ({ traits: { type } }) => type.kind === 'list' && type.of.kind === 'struct' && holdsCodes(type.of.shape)
    )
  )
}
