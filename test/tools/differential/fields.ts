// Lists the fields of Kafka messages that depend on the broker or the run, and how each is normalized.

import { NO_UUID } from '../../../src/lib/kafka/schema.ts'
import type { Struct } from './script.ts'

/** The topic, partition and group that a field refers to, taken from the enclosing structs and the request. */
export interface FieldScope {
  readonly topic: string
  readonly partition: string
  readonly group: string
}

/**
 * A kind of broker-generated value, such as a producer id. Scripts store a placeholder of the same type, called a
 * symbol, instead of the actual value.
 */
export interface SymbolKind {
  readonly fields: readonly string[]
  /** Returns false for values with a fixed meaning, such as -1. */
  readonly isGenerated: (value: unknown) => boolean
  /**
   * Creates the symbol with the given number. The number is `100 * stepId + counter`, where `stepId` identifies the
   * step that first returned the value.
   */
  readonly symbol: (number: number) => string | number
  /** The scope in which values are unique. Equal values in different scopes are unrelated. Default: global. */
  readonly scope?: keyof FieldScope
}

const isPositive = (value: unknown) => typeof value === 'number' && value > 0

export const PRODUCER_IDS: SymbolKind = {
  fields: ['producerId', 'v3AndBelowProducerId', 'producerIdFilters'],
  isGenerated: (value) => typeof value === 'number' && value >= 0,
  symbol: (number) => 9_000_000_000 + number
}

export const FIRST_EPOCH_SYMBOL = 9_000_000

/**
 * Brokers may skip generations and epochs. The comparison therefore ignores the actual numbers, and checks only which
 * of them are equal to each other.
 */
export const GROUP_EPOCHS: SymbolKind = {
  fields: ['generationId', 'memberEpoch', 'groupEpoch', 'assignmentEpoch', 'generationIdOrMemberEpoch'],
  isGenerated: isPositive,
  symbol: (number) => FIRST_EPOCH_SYMBOL + number,
  scope: 'group'
}

export const SYMBOL_KINDS: readonly SymbolKind[] = [
  PRODUCER_IDS,
  { fields: ['topicId'], isGenerated: (value) => value !== NO_UUID, symbol: (n) => String(n).padStart(32, 'f') },
  { fields: ['sessionId'], isGenerated: (value) => value !== 0, symbol: (number) => 9_000_000 + number },
  {
    fields: ['memberId', 'leader'],
    isGenerated: (value) => typeof value === 'string' && value !== '',
    symbol: (number) => `member-${number}`
  },
  GROUP_EPOCHS
]

/**
 * Response fields that are not compared, mapped to their replacement values. Null, empty and negative values are not
 * replaced.
 */
export const MASKED: Struct = {
  throttleTimeMs: 0,
  host: 'host',
  port: 9092,
  clusterId: 'cluster',
  logDir: 'dir',
  totalBytes: 0,
  usableBytes: 0,
  finalizedFeaturesEpoch: 0
}

/**
 * Response fields that are always replaced by fixed values, keyed by API. These fields describe the metadata log, which
 * differs between Kafka and Weir.
 */
export const MASKED_IN: Readonly<Record<string, Struct>> = {
  DescribeQuorum: {
    leaderEpoch: 0,
    highWatermark: 0,
    logEndOffset: 0,
    lastFetchTimestamp: 0,
    lastCaughtUpTimestamp: 0,
    replicaDirectoryId: NO_UUID,
    observers: []
  }
}

/** Human-readable text fields, which are removed from responses. */
export const REMOVED: ReadonlySet<string> = new Set([
  'errorMessage',
  'acknowledgeErrorMessage',
  'batchIndexErrorMessage',
  'documentation'
])

/**
 * Timestamp fields. A value near the current time is replaced by `NOW`. Generators use timestamps that are years away.
 */
export const TIMES: ReadonlySet<string> = new Set([
  'timestamp',
  'maxTimestamp',
  'logAppendTimeMs',
  'lastTimestamp',
  'transactionStartTimeMs'
])
export const NOW = 1_777_777_777_777

/**
 * The fields that hold a leader epoch. For a re-created topic, their values are compared relative to the topic's first
 * epoch.
 */
export const LEADER_EPOCHS: ReadonlySet<string> = new Set([
  'leaderEpoch',
  'currentLeaderEpoch',
  'lastFetchedEpoch',
  'epoch'
])

/** Lists whose order is significant. All other lists are sorted. */
export const ORDERED: ReadonlySet<string> = new Set(['records', 'contents', 'headers', 'filterResults', 'synonyms'])

/** Fields that identify the elements of a list. Elements without any of these fields keep their order. */
const IDENTITY = [
  'name',
  'topic',
  'topicName',
  'topicId',
  'index',
  'partition',
  'partitionIndex',
  'partitionId',
  'groupId',
  'key',
  'memberId',
  'transactionalId',
  'producerId',
  'firstOffset',
  'resourceType',
  'resourceName',
  'patternType',
  'principal',
  'operation',
  'permissionType',
  'host',
  'apiKey',
  'user',
  'mechanism',
  'entity',
  'entityType',
  'entityName'
]

export function identityOf(element: Struct): unknown[] {
  return IDENTITY.filter((field) => field in element).map((field) => element[field])
}
