// Converts between errors and gRPC statuses. A server rejects a call with a gRPC status and puts the full Fault in the
// `weir-error` trailer. Transport failures (no connection, deadline exceeded, message too large) become a NetworkError.

import { Metadata, status, type StatusObject } from '@grpc/grpc-js'

import {
  ErrorCode,
  errorName,
  isRetriable,
  weirError,
  WeirError,
  type ErrorName,
  type Fault,
  type LeaderHint
} from '../base/error-code.ts'
import { isError } from '../base/realms.ts'
import { isRecordsMethod } from '../base/records-service.ts'
import { NetworkError } from '../ports.ts'
import { DETAILS_TRAILER, encodeErrorDetails } from './error-details.ts'
import { misdirectedError, type Mismatch } from './recipient.ts'

/** The trailer that contains a Fault as JSON, restricted to printable ASCII. */
const TRAILER = 'weir-error'
/** The trailer that marks a call as misdirected. It says whether the `cluster` or only the `node` is wrong. */
const MISMATCH_TRAILER = 'weir-mismatch'
/** Longer messages are truncated to this many UTF-16 code units, because peers limit the size of headers. */
const TEXT_MAX = 1000
/** A `Records` status has its text three times, and nginx accepts only 4 KiB of headers by default. */
const RECORDS_TEXT_BYTES_MAX = 512

/** The gRPC status code of each error, for generic gRPC clients. Errors that are not listed map to INTERNAL. */
const STATUS_BY_NAME: { readonly [Name in ErrorName]?: status } = {
  OFFSET_OUT_OF_RANGE: status.OUT_OF_RANGE,
  CORRUPT_MESSAGE: status.INVALID_ARGUMENT,
  UNKNOWN_TOPIC_OR_PARTITION: status.NOT_FOUND,
  LEADER_NOT_AVAILABLE: status.UNAVAILABLE,
  NOT_LEADER_OR_FOLLOWER: status.FAILED_PRECONDITION,
  REQUEST_TIMED_OUT: status.DEADLINE_EXCEEDED,
  BROKER_NOT_AVAILABLE: status.UNAVAILABLE,
  REPLICA_NOT_AVAILABLE: status.UNAVAILABLE,
  MESSAGE_TOO_LARGE: status.INVALID_ARGUMENT,
  OFFSET_METADATA_TOO_LARGE: status.INVALID_ARGUMENT,
  NETWORK_EXCEPTION: status.UNAVAILABLE,
  COORDINATOR_LOAD_IN_PROGRESS: status.UNAVAILABLE,
  COORDINATOR_NOT_AVAILABLE: status.UNAVAILABLE,
  NOT_COORDINATOR: status.FAILED_PRECONDITION,
  INVALID_TOPIC_EXCEPTION: status.INVALID_ARGUMENT,
  RECORD_LIST_TOO_LARGE: status.INVALID_ARGUMENT,
  NOT_ENOUGH_REPLICAS: status.UNAVAILABLE,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: status.UNAVAILABLE,
  INVALID_REQUIRED_ACKS: status.INVALID_ARGUMENT,
  ILLEGAL_GENERATION: status.FAILED_PRECONDITION,
  INCONSISTENT_GROUP_PROTOCOL: status.FAILED_PRECONDITION,
  INVALID_GROUP_ID: status.INVALID_ARGUMENT,
  UNKNOWN_MEMBER_ID: status.FAILED_PRECONDITION,
  INVALID_SESSION_TIMEOUT: status.INVALID_ARGUMENT,
  REBALANCE_IN_PROGRESS: status.FAILED_PRECONDITION,
  INVALID_COMMIT_OFFSET_SIZE: status.INVALID_ARGUMENT,
  INVALID_TIMESTAMP: status.INVALID_ARGUMENT,
  TOPIC_AUTHORIZATION_FAILED: status.PERMISSION_DENIED,
  GROUP_AUTHORIZATION_FAILED: status.PERMISSION_DENIED,
  CLUSTER_AUTHORIZATION_FAILED: status.PERMISSION_DENIED,
  SECURITY_DISABLED: status.FAILED_PRECONDITION,
  UNSUPPORTED_SASL_MECHANISM: status.INVALID_ARGUMENT,
  SASL_AUTHENTICATION_FAILED: status.UNAUTHENTICATED,
  PRODUCER_FENCED: status.FAILED_PRECONDITION,
  RESOURCE_NOT_FOUND: status.NOT_FOUND,
  DUPLICATE_RESOURCE: status.ALREADY_EXISTS,
  UNACCEPTABLE_CREDENTIAL: status.INVALID_ARGUMENT,
  UNSUPPORTED_VERSION: status.UNIMPLEMENTED,
  TOPIC_ALREADY_EXISTS: status.ALREADY_EXISTS,
  INVALID_PARTITIONS: status.INVALID_ARGUMENT,
  INVALID_REPLICATION_FACTOR: status.INVALID_ARGUMENT,
  INVALID_REPLICA_ASSIGNMENT: status.INVALID_ARGUMENT,
  INVALID_CONFIG: status.INVALID_ARGUMENT,
  NOT_CONTROLLER: status.FAILED_PRECONDITION,
  INVALID_REQUEST: status.INVALID_ARGUMENT,
  POLICY_VIOLATION: status.FAILED_PRECONDITION,
  OUT_OF_ORDER_SEQUENCE_NUMBER: status.FAILED_PRECONDITION,
  DUPLICATE_SEQUENCE_NUMBER: status.ALREADY_EXISTS,
  INVALID_PRODUCER_EPOCH: status.FAILED_PRECONDITION,
  INVALID_TXN_STATE: status.FAILED_PRECONDITION,
  INVALID_PRODUCER_ID_MAPPING: status.FAILED_PRECONDITION,
  INVALID_TRANSACTION_TIMEOUT: status.INVALID_ARGUMENT,
  CONCURRENT_TRANSACTIONS: status.UNAVAILABLE,
  TRANSACTION_COORDINATOR_FENCED: status.FAILED_PRECONDITION,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: status.PERMISSION_DENIED,
  SUBJECT_AUTHORIZATION_FAILED: status.PERMISSION_DENIED,
  OPERATION_NOT_ATTEMPTED: status.FAILED_PRECONDITION,
  KAFKA_STORAGE_ERROR: status.UNAVAILABLE,
  LOG_DIR_NOT_FOUND: status.NOT_FOUND,
  UNKNOWN_PRODUCER_ID: status.FAILED_PRECONDITION,
  REASSIGNMENT_IN_PROGRESS: status.FAILED_PRECONDITION,
  NON_EMPTY_GROUP: status.FAILED_PRECONDITION,
  GROUP_ID_NOT_FOUND: status.NOT_FOUND,
  FETCH_SESSION_ID_NOT_FOUND: status.NOT_FOUND,
  INVALID_FETCH_SESSION_EPOCH: status.FAILED_PRECONDITION,
  LISTENER_NOT_FOUND: status.UNAVAILABLE,
  FENCED_LEADER_EPOCH: status.FAILED_PRECONDITION,
  UNKNOWN_LEADER_EPOCH: status.UNAVAILABLE,
  UNSUPPORTED_COMPRESSION_TYPE: status.INVALID_ARGUMENT,
  STALE_BROKER_EPOCH: status.FAILED_PRECONDITION,
  OFFSET_NOT_AVAILABLE: status.UNAVAILABLE,
  MEMBER_ID_REQUIRED: status.FAILED_PRECONDITION,
  PREFERRED_LEADER_NOT_AVAILABLE: status.UNAVAILABLE,
  GROUP_MAX_SIZE_REACHED: status.RESOURCE_EXHAUSTED,
  FENCED_INSTANCE_ID: status.FAILED_PRECONDITION,
  ELIGIBLE_LEADERS_NOT_AVAILABLE: status.UNAVAILABLE,
  ELECTION_NOT_NEEDED: status.FAILED_PRECONDITION,
  NO_REASSIGNMENT_IN_PROGRESS: status.FAILED_PRECONDITION,
  GROUP_SUBSCRIBED_TO_TOPIC: status.FAILED_PRECONDITION,
  INVALID_RECORD: status.INVALID_ARGUMENT,
  UNSTABLE_OFFSET_COMMIT: status.UNAVAILABLE,
  THROTTLING_QUOTA_EXCEEDED: status.UNAVAILABLE,
  INVALID_UPDATE_VERSION: status.ABORTED,
  UNKNOWN_TOPIC_ID: status.NOT_FOUND,
  DUPLICATE_BROKER_REGISTRATION: status.ALREADY_EXISTS,
  BROKER_ID_NOT_REGISTERED: status.NOT_FOUND,
  INCONSISTENT_TOPIC_ID: status.FAILED_PRECONDITION,
  INCONSISTENT_CLUSTER_ID: status.FAILED_PRECONDITION,
  TRANSACTIONAL_ID_NOT_FOUND: status.NOT_FOUND,
  FETCH_SESSION_TOPIC_ID_ERROR: status.FAILED_PRECONDITION,
  INELIGIBLE_REPLICA: status.FAILED_PRECONDITION,
  NEW_LEADER_ELECTED: status.ABORTED,
  FENCED_MEMBER_EPOCH: status.FAILED_PRECONDITION,
  UNRELEASED_INSTANCE_ID: status.FAILED_PRECONDITION,
  UNSUPPORTED_ASSIGNOR: status.INVALID_ARGUMENT,
  STALE_MEMBER_EPOCH: status.FAILED_PRECONDITION,
  TRANSACTION_ABORTABLE: status.ABORTED,
  INVALID_RECORD_STATE: status.FAILED_PRECONDITION,
  SHARE_SESSION_NOT_FOUND: status.NOT_FOUND,
  INVALID_SHARE_SESSION_EPOCH: status.FAILED_PRECONDITION,
  FENCED_STATE_EPOCH: status.FAILED_PRECONDITION,
  INVALID_REGULAR_EXPRESSION: status.INVALID_ARGUMENT,
  SHARE_SESSION_LIMIT_REACHED: status.UNAVAILABLE
}

/**
 * Maps gRPC status codes to NetworkError codes. CANCELLED is deliberately not listed, so it becomes UNAVAILABLE. Local
 * cancellations are handled elsewhere, so a CANCELLED status here means that the connection was lost.
 */
const NETWORK_CODE: { readonly [Code in status]?: NetworkError['code'] } = {
  [status.DEADLINE_EXCEEDED]: 'TIMEOUT',
  [status.ABORTED]: 'CANCELLED',
  [status.RESOURCE_EXHAUSTED]: 'OVERSIZE'
}

export type PartialStatus = Pick<StatusObject, 'code' | 'details'> & Partial<StatusObject>

/** Encodes a status as text, for direct connections, which have no headers. */
export function statusToText({ code, details, metadata }: PartialStatus): string {
  const [trailer, mismatch] = [TRAILER, MISMATCH_TRAILER].map((name) => metadata?.get(name)[0])
  return JSON.stringify({ code, details: statusDetails(details), trailer, mismatch })
}

/** The inverse of `statusToText`. Any other text becomes the details of an UNKNOWN status. */
export function statusFromText(text: string): StatusObject {
  const { code, details, mismatch, trailer } = parseObject(text) ?? {}
  const known = Object.values(status).find((value): value is status => value === code)
  const metadata = new Metadata()
  if (typeof trailer === 'string') metadata.set(TRAILER, trailer)
  if (mismatch === 'cluster' || mismatch === 'node') metadata.set(MISMATCH_TRAILER, mismatch)
  return { code: known ?? status.UNKNOWN, details: typeof details === 'string' ? details : text, metadata }
}

/** Returns the status code of an error in the `Records` service, where every temporary error is UNAVAILABLE. */
export function recordsStatusCode({ code }: Pick<Fault, 'code'>): status {
  if (code === ErrorCode.CORRUPT_MESSAGE) return status.DATA_LOSS
  const usual = STATUS_BY_NAME[errorName(code)] ?? status.INTERNAL
  return isRetriable(code) && usual !== status.NOT_FOUND ? status.UNAVAILABLE : usual
}

function recordsStatus(fault: Fault): StatusObject {
  // The hint has priority over the end of a long message, because it says what a failed Publish call has stored.
  const hint = fault.hint === undefined ? '' : firstBytes(`; ${fault.hint}`, RECORDS_TEXT_BYTES_MAX)
  const message = firstBytes(fault.message, RECORDS_TEXT_BYTES_MAX - Buffer.byteLength(hint)) + hint
  const code = recordsStatusCode(fault)
  const { details, metadata } = statusOfFault({ code: fault.code, message })
  metadata.set(DETAILS_TRAILER, encodeErrorDetails(code, details, errorName(fault.code), fault.metadata))
  return { code, details, metadata }
}

function firstBytes(text: string, count: number): string {
  return Buffer.from(text).toString('utf8', 0, count)
}

/** Returns the status with which a server rejects a call to `path`. */
export function statusOfFault(fault: Fault, path = ''): StatusObject {
  if (isRecordsMethod(path)) return recordsStatus(fault)
  const { hint, leader } = fault
  const sent: Fault = {
    code: fault.code,
    message: statusDetails(fault.message),
    ...(hint === undefined ? {} : { hint: statusDetails(hint) }),
    ...(leader === undefined ? {} : { leader })
  }
  const metadata = new Metadata()
  metadata.set(TRAILER, ascii(JSON.stringify(sent)))
  return { code: STATUS_BY_NAME[errorName(fault.code)] ?? status.INTERNAL, details: sent.message, metadata }
}

/** Returns the status with which a server rejects a call to `path` that is meant for another node. */
export function statusOfMismatch({ isOtherCluster, reason }: Mismatch, path: string): StatusObject {
  const rejection = statusOfFault({ code: ErrorCode.NETWORK_EXCEPTION, message: reason }, path)
  rejection.metadata.set(MISMATCH_TRAILER, isOtherCluster ? 'cluster' : 'node')
  return rejection
}

export function isMisdirected({ metadata }: StatusObject): boolean {
  return metadata.get(MISMATCH_TRAILER).length > 0
}

/** Returns the client-side error for a call to `path` that failed with the status `from`. */
export function errorOfStatus(from: StatusObject, path: string): WeirError | NetworkError {
  const [mismatch] = from.metadata.get(MISMATCH_TRAILER)
  if (mismatch !== undefined)
    return misdirectedError(path, { isOtherCluster: mismatch === 'cluster', reason: from.details })
  const [trailer] = from.metadata.get(TRAILER)
  const fault = typeof trailer === 'string' ? parseFault(trailer) : undefined
  if (fault !== undefined) return new WeirError(fault)
  const text = `${path}: ${from.details}`
  if (from.code === status.INVALID_ARGUMENT) return weirError('INVALID_REQUEST', text)
  if (from.code === status.UNIMPLEMENTED) {
    return weirError(
      'UNSUPPORTED_VERSION',
      text,
      'the server runs an older release, or is the wrong kind of node for this request'
    )
  }
  const code = NETWORK_CODE[from.code] ?? 'UNAVAILABLE'
  return new NetworkError(
    code,
    code === 'OVERSIZE' ? `${text}: send smaller requests, or increase max.request.bytes on the server` : text
  )
}

/**
 * Like `errorOfStatus`, but for streams, which always fail with a NetworkError. If the server rejected the stream, its
 * WeirError is the cause.
 */
export function streamErrorOfStatus(from: StatusObject, path: string): NetworkError {
  const error = errorOfStatus(from, path)
  if (error instanceof NetworkError) return error
  return new NetworkError('UNAVAILABLE', `${path} was rejected: ${error.name}: ${error.message}`, error)
}

/** Sanitizes text for the details of a status. Invalid text makes grpc-js throw where no handler can catch it. */
export function statusDetails(text: string): string {
  const shorter = text.length <= TEXT_MAX ? text : `${text.slice(0, TEXT_MAX)}…`
  // Truncation may split a surrogate pair. The round trip through UTF-8 replaces the lone half with U+FFFD.
  return Buffer.from(shorter).toString()
}

/** Escapes all characters outside printable ASCII, because HTTP headers cannot contain them. */
function ascii(json: string): string {
  return json.replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Parses the `weir-error` trailer. Returns undefined if it is not a valid Fault. */
function parseFault(json: string): Fault | undefined {
  const { code, message, hint, leader } = parseObject(json) ?? {}
  if (typeof code !== 'number' || typeof message !== 'string') return undefined
  return {
    code,
    message,
    ...(typeof hint === 'string' ? { hint } : {}),
    ...(isLeader(leader) ? { leader } : {})
  }
}

function parseObject(json: string): Record<string, unknown> | undefined {
  let parsed: unknown
  try {
    parsed = JSON.parse(json)
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    return undefined
  }
  return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : undefined
}

function isLeader(value: unknown): value is LeaderHint {
  if (typeof value !== 'object' || value === null) return false
  const { id, address, leaderEpoch } = value as Record<string, unknown>
  return typeof id === 'number' && typeof address === 'string' && typeof leaderEpoch === 'number'
}
