// Kafka's error codes, and the types that represent expected errors. Internal code returns errors as values (see
// `Result`), and API boundaries throw `WeirError`.

import { redactText } from './secrets.ts'
import { shareClass } from './shared-class.ts'

const TABLE = {
  // Each entry has the form `name: [Kafka error code, retriable]`.
  UNKNOWN_SERVER_ERROR: [-1, false],
  NONE: [0, false],
  OFFSET_OUT_OF_RANGE: [1, false],
  CORRUPT_MESSAGE: [2, true],
  UNKNOWN_TOPIC_OR_PARTITION: [3, true],
  LEADER_NOT_AVAILABLE: [5, true],
  NOT_LEADER_OR_FOLLOWER: [6, true],
  REQUEST_TIMED_OUT: [7, true],
  BROKER_NOT_AVAILABLE: [8, false],
  REPLICA_NOT_AVAILABLE: [9, true],
  MESSAGE_TOO_LARGE: [10, false],
  OFFSET_METADATA_TOO_LARGE: [12, false],
  NETWORK_EXCEPTION: [13, true],
  COORDINATOR_LOAD_IN_PROGRESS: [14, true],
  COORDINATOR_NOT_AVAILABLE: [15, true],
  NOT_COORDINATOR: [16, true],
  INVALID_TOPIC_EXCEPTION: [17, false],
  RECORD_LIST_TOO_LARGE: [18, false],
  NOT_ENOUGH_REPLICAS: [19, true],
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: [20, true],
  INVALID_REQUIRED_ACKS: [21, false],
  ILLEGAL_GENERATION: [22, false],
  INCONSISTENT_GROUP_PROTOCOL: [23, false],
  INVALID_GROUP_ID: [24, false],
  UNKNOWN_MEMBER_ID: [25, false],
  INVALID_SESSION_TIMEOUT: [26, false],
  REBALANCE_IN_PROGRESS: [27, false],
  INVALID_COMMIT_OFFSET_SIZE: [28, false],
  TOPIC_AUTHORIZATION_FAILED: [29, false],
  GROUP_AUTHORIZATION_FAILED: [30, false],
  CLUSTER_AUTHORIZATION_FAILED: [31, false],
  INVALID_TIMESTAMP: [32, false],
  UNSUPPORTED_SASL_MECHANISM: [33, false],
  ILLEGAL_SASL_STATE: [34, false],
  UNSUPPORTED_VERSION: [35, false],
  TOPIC_ALREADY_EXISTS: [36, false],
  INVALID_PARTITIONS: [37, false],
  INVALID_REPLICATION_FACTOR: [38, false],
  INVALID_REPLICA_ASSIGNMENT: [39, false],
  INVALID_CONFIG: [40, false],
  NOT_CONTROLLER: [41, true],
  INVALID_REQUEST: [42, false],
  POLICY_VIOLATION: [44, false],
  OUT_OF_ORDER_SEQUENCE_NUMBER: [45, false],
  DUPLICATE_SEQUENCE_NUMBER: [46, false],
  INVALID_PRODUCER_EPOCH: [47, false],
  INVALID_TXN_STATE: [48, false],
  INVALID_PRODUCER_ID_MAPPING: [49, false],
  INVALID_TRANSACTION_TIMEOUT: [50, false],
  CONCURRENT_TRANSACTIONS: [51, true],
  TRANSACTION_COORDINATOR_FENCED: [52, false],
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: [53, false],
  SECURITY_DISABLED: [54, false],
  OPERATION_NOT_ATTEMPTED: [55, false],
  KAFKA_STORAGE_ERROR: [56, true],
  LOG_DIR_NOT_FOUND: [57, false],
  SASL_AUTHENTICATION_FAILED: [58, false],
  UNKNOWN_PRODUCER_ID: [59, false],
  REASSIGNMENT_IN_PROGRESS: [60, false],
  NON_EMPTY_GROUP: [68, false],
  GROUP_ID_NOT_FOUND: [69, false],
  FETCH_SESSION_ID_NOT_FOUND: [70, true],
  INVALID_FETCH_SESSION_EPOCH: [71, true],
  LISTENER_NOT_FOUND: [72, true],
  FENCED_LEADER_EPOCH: [74, true],
  UNKNOWN_LEADER_EPOCH: [75, true],
  UNSUPPORTED_COMPRESSION_TYPE: [76, false],
  STALE_BROKER_EPOCH: [77, false],
  OFFSET_NOT_AVAILABLE: [78, true],
  MEMBER_ID_REQUIRED: [79, false],
  PREFERRED_LEADER_NOT_AVAILABLE: [80, true],
  GROUP_MAX_SIZE_REACHED: [81, false],
  FENCED_INSTANCE_ID: [82, false],
  ELIGIBLE_LEADERS_NOT_AVAILABLE: [83, true],
  ELECTION_NOT_NEEDED: [84, true],
  NO_REASSIGNMENT_IN_PROGRESS: [85, false],
  GROUP_SUBSCRIBED_TO_TOPIC: [86, false],
  INVALID_RECORD: [87, false],
  UNSTABLE_OFFSET_COMMIT: [88, true],
  THROTTLING_QUOTA_EXCEEDED: [89, true],
  PRODUCER_FENCED: [90, false],
  RESOURCE_NOT_FOUND: [91, false],
  DUPLICATE_RESOURCE: [92, false],
  UNACCEPTABLE_CREDENTIAL: [93, false],
  INVALID_UPDATE_VERSION: [95, false],
  UNKNOWN_TOPIC_ID: [100, true],
  DUPLICATE_BROKER_REGISTRATION: [101, false],
  BROKER_ID_NOT_REGISTERED: [102, false],
  INCONSISTENT_TOPIC_ID: [103, true],
  INCONSISTENT_CLUSTER_ID: [104, false],
  TRANSACTIONAL_ID_NOT_FOUND: [105, false],
  FETCH_SESSION_TOPIC_ID_ERROR: [106, true],
  INELIGIBLE_REPLICA: [107, false],
  NEW_LEADER_ELECTED: [108, false],
  FENCED_MEMBER_EPOCH: [110, false],
  UNRELEASED_INSTANCE_ID: [111, false],
  UNSUPPORTED_ASSIGNOR: [112, false],
  STALE_MEMBER_EPOCH: [113, false],
  MISMATCHED_ENDPOINT_TYPE: [114, false],
  UNSUPPORTED_ENDPOINT_TYPE: [115, false],
  TRANSACTION_ABORTABLE: [120, false],
  INVALID_RECORD_STATE: [121, false],
  SHARE_SESSION_NOT_FOUND: [122, true],
  INVALID_SHARE_SESSION_EPOCH: [123, true],
  FENCED_STATE_EPOCH: [124, false],
  DUPLICATE_VOTER: [126, false],
  VOTER_NOT_FOUND: [127, false],
  INVALID_REGULAR_EXPRESSION: [128, false],
  SHARE_SESSION_LIMIT_REACHED: [133, true],
  // Codes from 1000 are Weir's own, and never appear in the Kafka protocol.
  SUBJECT_AUTHORIZATION_FAILED: [1000, false]
} as const satisfies Record<string, readonly [number, boolean]>

export type ErrorName = keyof typeof TABLE

/** Maps error names to Kafka error codes: `ErrorCode.NOT_LEADER_OR_FOLLOWER === 6`. */
export const ErrorCode = Object.freeze(
  Object.fromEntries(Object.entries(TABLE).map(([name, [code]]) => [name, code]))
) as { readonly [Name in ErrorName]: number }

const NAME_BY_CODE = new Map<number, ErrorName>(
  Object.entries(TABLE).map(([name, [code]]) => [code, name as ErrorName])
)

/** Returns the name of an error code, or UNKNOWN_SERVER_ERROR if the code is unknown to this release. */
export function errorName(code: number): ErrorName {
  return NAME_BY_CODE.get(code) ?? 'UNKNOWN_SERVER_ERROR'
}

/** True if the same request may succeed when it is retried. */
export function isRetriable(code: number): boolean {
  return TABLE[errorName(code)][1]
}

/** The current leader of a partition. Included in the error when a request was sent to a different broker. */
export interface LeaderHint {
  /** The leader's broker id, or -1 if the partition has no leader. */
  readonly id: number
  /** The host:port of the leader's gRPC listener, or empty if unknown. */
  readonly address: string
  readonly leaderEpoch: number
}

/** Describes an invalid record in a rejected batch. */
export interface RecordFault {
  /** The zero-based index of the record in its batch. */
  readonly index: number
  readonly message: string
}

/**
 * An expected error, represented as a plain object. `message` says what is wrong, including any relevant value, limit
 * and setting. `hint` says what to do next.
 */
export interface Fault {
  readonly code: number
  readonly message: string
  readonly hint?: string
  readonly leader?: LeaderHint
  /** The invalid records that caused a batch to be rejected, if known. If there are many, only some are listed. */
  readonly records?: readonly RecordFault[]
  /** Facts for programs, which the `Records` service sends as the `metadata` of a `google.rpc.ErrorInfo`. */
  readonly metadata?: Readonly<Record<string, string>>
}

/** The failed variant of `Result`. */
export interface Err {
  readonly ok: false
  readonly fault: Fault
}

/**
 * The return type of a function that produces a value or fails with an expected error. A validation function, which has
 * no value, returns `Fault | undefined`. Per-item results in a response use the same type for their `fault` field.
 * `WeirError` is thrown only at API boundaries: by public SDK methods, by handlers that reject a whole call, and during
 * node startup.
 *
 * Code that runs once per batch may avoid the wrapper object by returning `T | Fault`, or a Kafka error code with 0 for
 * success.
 */
export type Result<T> = { readonly ok: true; readonly value: T } | Err

export function ok<T>(value: T): Result<T> {
  return { ok: true, value }
}

/** Returns a failed `Result` with a new error. */
export function err(name: ErrorName, message: string, hint?: string): Err {
  return { ok: false, fault: fault(name, message, hint) }
}

/** Wraps an existing error in a failed `Result`. */
export function errFrom(reason: Fault): Err {
  return { ok: false, fault: reason }
}

/**
 * Longer error messages are truncated. A message may quote long names from a request, but it must fit in a Kafka
 * protocol string (32,767 bytes).
 */
const MESSAGE_CHARACTERS_MAX = 8_000

/** Creates an error. Secrets are removed from its text. */
export function fault(name: ErrorName, text: string, hint?: string): Fault {
  const code = ErrorCode[name]
  const message = redactText(text.length <= MESSAGE_CHARACTERS_MAX ? text : `${text.slice(0, MESSAGE_CHARACTERS_MAX)}…`)
  return hint === undefined ? { code, message } : { code, message, hint: redactText(hint) }
}

/** The error with which SDK promises reject. Service handlers throw it to reject a whole call. */
export class WeirError extends Error {
  override readonly name: ErrorName
  readonly code: number
  readonly retriable: boolean
  readonly hint: string | undefined
  readonly leader: LeaderHint | undefined
  declare readonly metadata?: Fault['metadata']

  constructor(from: Fault, cause?: unknown) {
    // The error may come from an older node or another system.
    super(redactText(from.message), { cause })
    this.name = errorName(from.code)
    this.code = from.code
    this.retriable = isRetriable(from.code)
    this.hint = from.hint && redactText(from.hint)
    this.leader = from.leader
    if (from.metadata !== undefined) this.metadata = from.metadata
  }

  fault(): Fault {
    return {
      code: this.code,
      message: this.message,
      ...(this.hint === undefined ? {} : { hint: this.hint }),
      ...(this.leader === undefined ? {} : { leader: this.leader }),
      ...(this.metadata === undefined ? {} : { metadata: this.metadata })
    }
  }
}
shareClass(WeirError, 'WeirError')

/** Returns the value of a successful result. Throws WeirError if the result is an error. */
export function valueOf<T>(result: Result<T>): T {
  if (!result.ok) throw new WeirError(result.fault)
  return result.value
}

export function weirError(name: ErrorName, message: string, hint?: string): WeirError {
  return new WeirError(fault(name, message, hint))
}

export function throwIf(error: Fault | undefined): void {
  if (error !== undefined) throw new WeirError(error)
}
