// Declares the names of the internal topics and their rules, and validates other topic names, which also appear in
// directory names and metrics.

import { fault, type Fault } from '../base/error-code.ts'
import { quoteValue } from '../base/secrets.ts'
import type { Operation } from './acl.ts'

const LENGTH_MAX = 249
/** The internal topic that stores group membership and committed offsets. */
export const OFFSETS_TOPIC = '__consumer_offsets'
/** The internal topic that stores the state of transactions. */
export const TRANSACTIONS_TOPIC = '__transaction_state'
/** The internal topic that stores the copies of dead jobs that no dead-letter topic has. Users may have this name too. */
export const DEAD_JOBS_TOPIC = '__weir_dead_jobs'
/** The name of that topic if a user has the usual one. */
export const RESERVED_DEAD_JOBS_TOPIC = '__weir~dead_jobs'
export const DEAD_JOBS_NAMES: readonly string[] = [DEAD_JOBS_TOPIC, RESERVED_DEAD_JOBS_TOPIC]
/** The internal topic that stores the schema registry. Because of the `~`, no user's topic can have this name. */
export const SCHEMAS_TOPIC = '__weir~schemas'
/** The name by which Kafka's tools refer to the metadata log, which is not a topic. */
export const METADATA_TOPIC = '__cluster_metadata'

interface InternalTopicRules {
  readonly cleanupPolicy: 'compact' | 'delete'
  /** True if a user's topic may have the name. Any new name that is legal for users needs this. */
  readonly isNameShared?: boolean
  /** True if a client may not create the topic explicitly. */
  readonly isCreatedOnlyByBrokers?: boolean
  /** True if Kafka's list of all topics omits it. */
  readonly isUnlisted?: boolean
  /** True if remote.backup.enable has no effect. */
  readonly ignoresBackupSetting?: boolean
  /** True if every restore of a cluster includes it. */
  readonly isRestored?: boolean
  /** Other ACLs protect the topic's data, so even a wildcard ACL for these operations could bypass a DENY. */
  readonly superUserOperations?: readonly Operation[]
}

const DEAD_JOBS_RULES: InternalTopicRules = {
  cleanupPolicy: 'delete',
  isUnlisted: true,
  isRestored: true,
  superUserOperations: ['READ']
}

/** The rules of each internal topic, by name. For a shared name, they apply only if `isInternalTopic` is true. */
export const INTERNAL_TOPICS: ReadonlyMap<string, InternalTopicRules> = new Map<string, InternalTopicRules>([
  [OFFSETS_TOPIC, { cleanupPolicy: 'compact', isRestored: true }],
  [TRANSACTIONS_TOPIC, { cleanupPolicy: 'compact', ignoresBackupSetting: true }],
  [DEAD_JOBS_TOPIC, { ...DEAD_JOBS_RULES, isNameShared: true }],
  [RESERVED_DEAD_JOBS_TOPIC, { ...DEAD_JOBS_RULES, isCreatedOnlyByBrokers: true }],
  [
    SCHEMAS_TOPIC,
    {
      cleanupPolicy: 'compact',
      isCreatedOnlyByBrokers: true,
      isUnlisted: true,
      ignoresBackupSetting: true,
      isRestored: true,
      superUserOperations: ['READ', 'ALTER_CONFIGS']
    }
  ],
  // Only Kafka uses this topic.
  ['__share_group_state', { cleanupPolicy: 'compact' }]
])

/** True if `name` is reserved for the brokers. To classify a topic, use `isInternalTopic`. */
export function isReservedName(name: string): boolean {
  const rules = INTERNAL_TOPICS.get(name)
  return rules !== undefined && rules.isNameShared !== true
}

/** Returns the error for a client that tries to produce to an internal topic or to delete its records. */
export function internalTopicFault(name: string): Fault {
  return fault('INVALID_TOPIC_EXCEPTION', `topic ${name} is internal and read-only for clients`)
}

export function isTopicName(name: string): boolean {
  if (isReservedName(name)) return true
  return name.length <= LENGTH_MAX && /^[A-Za-z0-9._-]+$/.test(name) && name !== '.' && name !== '..'
}

/** Returns an error if `name` is not a valid topic name. */
export function topicNameFault(name: string): Fault | undefined {
  if (isTopicName(name)) return undefined
  return fault(
    'INVALID_TOPIC_EXCEPTION',
    `invalid topic name ${quoteValue(name, LENGTH_MAX)}: ` +
      `expected 1 to ${LENGTH_MAX} characters from [A-Za-z0-9._-], other than "." and ".."`
  )
}

/** Returns an error if a topic name or id is too long to identify any topic. Use it before keeping them as keys. */
export function checkTopicLengths(
  partitions: readonly { readonly topic?: string; readonly topicId?: string | undefined }[]
): Fault | undefined {
  for (const { topic = '', topicId = '' } of partitions) {
    const length = Math.max(topic.length, topicId.length)
    if (length > LENGTH_MAX) {
      return fault('INVALID_REQUEST', `a topic name or id has ${length} characters, the limit is ${LENGTH_MAX}`)
    }
  }
  return undefined
}

/** Detects topic names that collide in metric names, where both `.` and `_` become an underscore (KAFKA-2337). */
export class TopicCollisions {
  readonly #byFolded = new Map<string, string>()
  #unread: Iterable<string>

  /** `existing` is read lazily, the first time that a name containing `.` or `_` is checked. */
  constructor(existing: Iterable<string>) {
    this.#unread = existing
  }

  add(name: string): void {
    const folded = name.replaceAll('.', '_')
    // Topic names created by earlier releases may already collide with each other. Store '' in that case, so that
    // `check` reports a collision for every spelling of the name.
    this.#byFolded.set(folded, this.#byFolded.has(folded) ? '' : name)
  }

  check(name: string): Fault | undefined {
    if (!/[._]/.test(name)) return undefined
    for (const other of this.#unread) this.add(other)
    this.#unread = []
    return (this.#byFolded.get(name.replaceAll('.', '_')) ?? name) === name
      ? undefined
      : fault('INVALID_TOPIC_EXCEPTION', `topic ${name} collides with a topic whose name differs only in "." and "_"`)
  }
}
