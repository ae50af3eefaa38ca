// Says which fields of Kafka's messages depend on the broker or the run, and how they are made comparable.

import { NO_UUID } from '../../src/kafka/schema.ts'
import type { Struct } from './script.ts'

/** What a field is about, from the enclosing structs and from the request. */
export interface Scope {
  readonly topic: string
  readonly partition: string
  readonly group: string
}

/** Values that a broker generates. A script has a symbol of the same type in their place. */
export interface SymbolKind {
  readonly fields: readonly string[]
  /** False for values with a fixed meaning, such as -1. */
  readonly isGenerated: (value: unknown) => boolean
  /** `number` is 100 × the id of the step that first returned the value, plus a counter. */
  readonly symbol: (number: number) => string | number
  /** Equal values in different scopes are unrelated. Default: one scope. */
  readonly scope?: keyof Scope
}

const isPositive = (value: unknown) => typeof value === 'number' && value > 0

export const PRODUCER_IDS: SymbolKind = {
  fields: ['producerId', 'v3AndBelowProducerId', 'producerIdFilters'],
  isGenerated: (value) => typeof value === 'number' && value >= 0,
  symbol: (number) => 9_000_000_000 + number
}

export const FIRST_EPOCH_SYMBOL = 9_000_000

export const SYMBOL_KINDS: readonly SymbolKind[] = [
  PRODUCER_IDS,
  { fields: ['topicId'], isGenerated: (value) => value !== NO_UUID, symbol: (n) => String(n).padStart(32, 'f') },
  { fields: ['sessionId'], isGenerated: (value) => value !== 0, symbol: (number) => 9_000_000 + number },
  {
    fields: ['memberId', 'leader'],
    isGenerated: (value) => typeof value === 'string' && value !== '',
    symbol: (number) => `member-${number}`
  },
  // Brokers may skip generations and epochs, so only their equality is compared.
  {
    fields: ['generationId', 'memberEpoch', 'groupEpoch', 'assignmentEpoch', 'generationIdOrMemberEpoch'],
    isGenerated: isPositive,
    symbol: (number) => FIRST_EPOCH_SYMBOL + number,
    scope: 'group'
  }
]

/** Response fields that are not compared, with the value that replaces them unless they are null or negative. */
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

/** Fields of one API that are always replaced. The two metadata logs have nothing in common. */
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

/** Texts for people. */
export const REMOVED: ReadonlySet<string> = new Set(['errorMessage', 'batchIndexErrorMessage', 'documentation'])

/** A time from the broker's clock reads as `NOW`. Generators use times that are years away from it. */
export const TIMES: ReadonlySet<string> = new Set([
  'timestamp',
  'maxTimestamp',
  'logAppendTimeMs',
  'lastTimestamp',
  'transactionStartTimeMs'
])
export const NOW = 1_777_777_777_777

/** These count from the first epoch of a re-created topic. */
export const LEADER_EPOCHS: ReadonlySet<string> = new Set([
  'leaderEpoch',
  'currentLeaderEpoch',
  'lastFetchedEpoch',
  'epoch'
])

/** Lists whose order has a meaning. All others are sorted. */
export const ORDERED: ReadonlySet<string> = new Set(['records', 'contents', 'headers', 'filterResults', 'synonyms'])

/** Fields that tell the elements of a list apart. Elements without any keep their order. */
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
