// The constants of the `Queues.Work` stream that the broker and the SDK share.

import { ErrorCode, fault, isRetriable } from '../base/error-code.ts'
import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'

export const JobOutcome = { ACCEPT: 1, RETRY: 2, REJECT: 3, RETURN: 4 } as const

export const CONCURRENCY_MAX = 10_000
/** A worker may have an unconfirmed settlement beside each running job. */
export const CLAIMS_MAX = 2 * CONCURRENCY_MAX
export const WORKER_TOPICS_MAX = 1_000
/** The largest response that a broker sends, whatever the client accepts. */
export const RESPONSE_BYTES_MAX = STORED_BATCH_BYTES_MAX
export const HEARTBEAT_MS = 1_000
const REASON_CHARACTERS_MAX = 1_000

export const JOB_NOT_HELD = fault(
  'INVALID_RECORD_STATE',
  'the worker does not hold this job: it is already settled, or its lock has ended'
)
export const OUTCOME_UNKNOWN = fault(
  'NOT_LEADER_OR_FOLLOWER',
  "the settlement's confirmation was lost with a connection or leader; the job may already be settled"
)

/** Kafka does not retry these, but they end without any change to the worker. */
const PASSING_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.GROUP_MAX_SIZE_REACHED,
  ErrorCode.BROKER_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_SERVER_ERROR
])

/** Returns true if a worker opens a new stream after this error. */
export function isTemporaryRefusal(code: number): boolean {
  return isRetriable(code) || PASSING_ERRORS.has(code)
}

export function truncateReason(reason: string): string {
  if (reason.length <= REASON_CHARACTERS_MAX) return reason
  // Do not leave half of a surrogate pair, which has no UTF-8 encoding.
  return reason.slice(0, REASON_CHARACTERS_MAX).replace(/[\uD800-\uDBFF]$/, '')
}
