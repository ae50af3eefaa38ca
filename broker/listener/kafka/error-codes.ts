// Translates this broker's error codes to those that Kafka's brokers send. Clients expect certain codes for each API
// and version; any other makes them give up, throw, or report records as lost that are not.

import { ErrorCode, type ErrorName } from '../../../src/base/error-code.ts'
import type { Api } from '../../../src/kafka/api.ts'
import {
  alterClientQuotas,
  alterUserScramCredentials,
  createAcls,
  deleteAcls,
  describeAcls,
  describeClientQuotas,
  describeUserScramCredentials
} from '../../../src/kafka/messages/access-messages.ts'
import { describeConfigs, alterConfigs, incrementalAlterConfigs } from '../../../src/kafka/messages/config-messages.ts'
import { describeQuorum } from '../../../src/kafka/messages/cluster-messages.ts'
import {
  consumerGroupHeartbeat,
  deleteGroups,
  heartbeat,
  joinGroup,
  offsetCommit,
  offsetDelete,
  syncGroup
} from '../../../src/kafka/messages/group-messages.ts'
import {
  deleteRecords,
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  offsetForLeaderEpoch,
  produce
} from '../../../src/kafka/messages/record-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders,
  listPartitionReassignments
} from '../../../src/kafka/messages/topic-messages.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  endTxn,
  txnOffsetCommit
} from '../../../src/kafka/messages/transaction-messages.ts'
import type { Shape } from '../../../src/kafka/schema.ts'

interface Rule {
  readonly apis: readonly { readonly key: number }[]
  readonly errors: readonly ErrorName[]
  readonly told: ErrorName
  /** First version to which the rule applies; default: every version. */
  readonly from?: number
  /** Last version to which the rule applies; default: every version. */
  readonly upTo?: number
}

/** APIs that are forwarded to the active controller. */
const BY_CONTROLLER = [
  electLeaders,
  alterPartitionReassignments,
  listPartitionReassignments,
  describeConfigs,
  alterConfigs,
  incrementalAlterConfigs,
  describeQuorum,
  describeAcls,
  createAcls,
  deleteAcls,
  describeUserScramCredentials,
  alterUserScramCredentials,
  describeClientQuotas,
  alterClientQuotas
]

/** An error without a rule is sent as it is. No two rules may name the same error of one version. */
const RULES: readonly Rule[] = [
  // In Kafka only Metadata answers LEADER_NOT_AVAILABLE. Java's DescribeProducers retries NOT_LEADER_OR_FOLLOWER alone.
  {
    apis: [produce, fetch, listOffsets, offsetForLeaderEpoch, deleteRecords, describeProducers],
    errors: ['LEADER_NOT_AVAILABLE'],
    told: 'NOT_LEADER_OR_FOLLOWER'
  },
  // Clients of these versions may not know KAFKA_STORAGE_ERROR, and do not retry after an unknown code.
  { apis: [produce], upTo: 3, errors: ['KAFKA_STORAGE_ERROR'], told: 'NOT_LEADER_OR_FOLLOWER' },
  { apis: [fetch], upTo: 5, errors: ['KAFKA_STORAGE_ERROR'], told: 'NOT_LEADER_OR_FOLLOWER' },
  // After UNKNOWN_SERVER_ERROR librdkafka fails the application's call, and Java retries without a pause.
  { apis: [fetch], errors: ['UNKNOWN_SERVER_ERROR'], told: 'NOT_LEADER_OR_FOLLOWER' },
  { apis: [listOffsets], upTo: 4, errors: ['OFFSET_NOT_AVAILABLE'], told: 'LEADER_NOT_AVAILABLE' },
  // Means that nothing was written and the client should retry. Clients keep their metadata after this code.
  { apis: [produce], errors: ['THROTTLING_QUOTA_EXCEEDED'], told: 'NOT_ENOUGH_REPLICAS' },
  // After an unexpected error the batch may have been written. Only this code makes every client assume so, and retry.
  { apis: [produce], errors: ['UNKNOWN_SERVER_ERROR'], told: 'REQUEST_TIMED_OUT' },
  // After UNKNOWN_SERVER_ERROR librdkafka would reset the offset as auto.offset.reset says.
  { apis: [listOffsets], errors: ['UNKNOWN_SERVER_ERROR'], told: 'LEADER_NOT_AVAILABLE' },
  // Java 2.8 to 3.3.1 and kafkajs do not retry after any other code.
  {
    apis: [initProducerId],
    told: 'COORDINATOR_LOAD_IN_PROGRESS',
    errors: [
      'REQUEST_TIMED_OUT',
      'NETWORK_EXCEPTION',
      'BROKER_ID_NOT_REGISTERED',
      'THROTTLING_QUOTA_EXCEEDED',
      'UNKNOWN_SERVER_ERROR'
    ]
  },
  // Clients of these versions know no other code for a producer that was replaced.
  { apis: [initProducerId], upTo: 3, errors: ['PRODUCER_FENCED'], told: 'INVALID_PRODUCER_EPOCH' },
  {
    apis: [addPartitionsToTxn, addOffsetsToTxn, endTxn],
    upTo: 1,
    errors: ['PRODUCER_FENCED'],
    told: 'INVALID_PRODUCER_EPOCH'
  },
  // The partition is not in the transaction. Clients of these versions recover by aborting it.
  { apis: [produce], from: 11, upTo: 11, errors: ['INVALID_TXN_STATE'], told: 'TRANSACTION_ABORTABLE' },
  { apis: [txnOffsetCommit], from: 4, upTo: 4, errors: ['INVALID_TXN_STATE'], told: 'TRANSACTION_ABORTABLE' },
  // Producers older than Kafka 2.3 fail at the other code.
  { apis: [txnOffsetCommit], upTo: 1, errors: ['COORDINATOR_LOAD_IN_PROGRESS'], told: 'COORDINATOR_NOT_AVAILABLE' },
  // In these versions commits are for groups of the classic protocol alone.
  { apis: [offsetCommit], upTo: 8, errors: ['GROUP_ID_NOT_FOUND'], told: 'ILLEGAL_GENERATION' },
  // Producers abort the transaction after ILLEGAL_GENERATION, and fail for good after the other two.
  { apis: [txnOffsetCommit], errors: ['GROUP_ID_NOT_FOUND', 'STALE_MEMBER_EPOCH'], told: 'ILLEGAL_GENERATION' },
  // Java consumers throw after COORDINATOR_LOAD_IN_PROGRESS in these two. The next heartbeat finds the group loaded,
  // but a rebalance that was in progress has to start again.
  { apis: [heartbeat], errors: ['COORDINATOR_LOAD_IN_PROGRESS'], told: 'NONE' },
  { apis: [syncGroup], errors: ['COORDINATOR_LOAD_IN_PROGRESS'], told: 'REBALANCE_IN_PROGRESS' },
  // Clients expect these only after Produce.
  {
    apis: [
      joinGroup,
      syncGroup,
      consumerGroupHeartbeat,
      offsetCommit,
      txnOffsetCommit,
      offsetDelete,
      deleteGroups,
      addPartitionsToTxn,
      addOffsetsToTxn,
      endTxn
    ],
    errors: ['RECORD_LIST_TOO_LARGE', 'MESSAGE_TOO_LARGE'],
    told: 'UNKNOWN_SERVER_ERROR'
  },
  { apis: [consumerGroupHeartbeat], errors: ['INVALID_GROUP_ID'], told: 'INVALID_REQUEST' },
  // Clients older than Kafka 2.8 do not know BROKER_ID_NOT_REGISTERED.
  {
    apis: [describeConfigs, alterConfigs, incrementalAlterConfigs],
    errors: ['BROKER_ID_NOT_REGISTERED'],
    told: 'INVALID_REQUEST'
  },
  // Clients expect NETWORK_EXCEPTION only from themselves, and THROTTLING_QUOTA_EXCEEDED only after changes of topics,
  // in versions that tell them how long to wait (KIP-599).
  {
    apis: [...BY_CONTROLLER, deleteRecords],
    errors: ['THROTTLING_QUOTA_EXCEEDED', 'NETWORK_EXCEPTION'],
    told: 'REQUEST_TIMED_OUT'
  },
  { apis: [createTopics, deleteTopics, createPartitions], errors: ['NETWORK_EXCEPTION'], told: 'REQUEST_TIMED_OUT' },
  { apis: [createTopics], upTo: 5, errors: ['THROTTLING_QUOTA_EXCEEDED'], told: 'REQUEST_TIMED_OUT' },
  { apis: [deleteTopics], upTo: 4, errors: ['THROTTLING_QUOTA_EXCEEDED'], told: 'REQUEST_TIMED_OUT' },
  { apis: [createPartitions], upTo: 2, errors: ['THROTTLING_QUOTA_EXCEEDED'], told: 'REQUEST_TIMED_OUT' }
]

type Codes = ReadonlyMap<number, number>

/** Translations by API key and version, both in one number. */
const known = new Map<number, Codes>()

function translationsOf({ key }: Api, version: number): Codes {
  const id = (key << 16) | version
  let codes = known.get(id)
  if (codes === undefined) {
    const rules = RULES.filter(
      ({ apis, from = 0, upTo = Infinity }) => version >= from && version <= upTo && apis.some((api) => api.key === key)
    )
    codes = new Map(rules.flatMap(({ errors, told }) => errors.map((error) => [ErrorCode[error], ErrorCode[told]])))
    known.set(id, codes)
  }
  return codes
}

/** The code to send in `version` of `api` in place of `errorCode`. */
export function clientErrorCode(api: Api, version: number, errorCode: number): number {
  return translationsOf(api, version).get(errorCode) ?? errorCode
}

// ---- responses --------------------------------------------------------------------------------------------

type Struct = Record<string, unknown>
type Visitor = (struct: Struct, codes: Codes) => void

const visitors = new Map<number, Visitor>()

/** Translates every error code in `response`, in place. */
export function translateErrors(api: Api, version: number, response: unknown): void {
  const codes = translationsOf(api, version)
  if (codes.size === 0) return
  let visitor = visitors.get(api.key)
  if (visitor === undefined) visitors.set(api.key, (visitor = visitorOf(api.response)))
  visitor(response as Struct, codes)
}

/** Made once for each API: it visits only the lists that can hold error codes. */
function visitorOf(shape: Shape): Visitor {
  const code = codeField(shape)
  const lists = Object.entries(shape).flatMap(
    ([
      name,
      {
        traits: { type }
      }
    ]) =>
      type.kind === 'list' && type.of.kind === 'struct' && holdsCodes(type.of.shape)
        ? [{ name, visit: visitorOf(type.of.shape) }]
        : []
  )
  return (struct, codes) => {
    if (code !== undefined && struct[code] !== 0) struct[code] = codes.get(struct[code] as number) ?? struct[code]
    for (const { name, visit } of lists) {
      for (const element of (struct[name] ?? []) as readonly Struct[]) visit(element, codes)
    }
  }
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
