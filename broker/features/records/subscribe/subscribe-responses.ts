// Builds the responses, notices and errors of a Subscribe stream.

import { ErrorCode, fault, type Fault, type WeirError } from '../../../../src/lib/base/error-code.ts'
import type { FetchedChunk } from '../../../../src/client/consumer/chunk-queue.ts'
import type { FetchedPartition } from '../../../../src/client/consumer/fetched-partition.ts'
import type { SubscribeAssignment, SubscribeNotice, SubscribeResponse } from '../../../../src/lib/rpc/messages.ts'
import type { WithEncodedRecords } from '../../../../src/lib/rpc/record-encoder.ts'
import type { RecordList } from './response-cutter.ts'

/** Even with the longest topic names, an assignment of this many partitions fits in a response. */
const ASSIGNMENT_PARTITIONS_MAX = 4_000
const MEMBERSHIP_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID
])

export const MEMBERSHIP_LOST = fault(
  'COORDINATOR_NOT_AVAILABLE',
  'this member was removed from its group',
  'open a new stream to rejoin the group'
)

export const ACK_REQUIRED: SubscribeNotice = {
  reason: 'ACK_REQUIRED',
  message: "delivery is paused until earlier responses are acknowledged; send each response's `number` as `ack`",
  previousOffset: 0
}

export const LEFT_EARLY: SubscribeNotice = {
  ...ACK_REQUIRED,
  message: 'the request stream was closed before any records were delivered; in a group, keep it open to send acks'
}

export function heartbeat(number: number, notice: SubscribeNotice | null): SubscribeResponse {
  return { number, topic: '', partition: 0, nextOffset: 0, topicId: '', records: [], notice }
}

export function partitionResponse(
  number: number,
  { partition, topic, topicId }: FetchedPartition,
  { encodedRecords, nextOffset }: RecordList,
  notice: SubscribeNotice | null
): SubscribeResponse & WithEncodedRecords {
  return { number, topic, partition, nextOffset, topicId, records: [], notice, encodedRecords }
}

export function* assignmentsOf(
  memberId: string,
  change: 'assigned' | 'lost' | 'revoked',
  partitions: readonly FetchedPartition[]
): Iterable<SubscribeAssignment> {
  for (let at = 0; at < partitions.length; at += ASSIGNMENT_PARTITIONS_MAX) {
    const some = partitions.slice(at, at + ASSIGNMENT_PARTITIONS_MAX)
    const named = some.map(({ partition, topic }) => ({ topic, partition }))
    yield { memberId, assigned: [], revoked: [], lost: [], [change]: named }
  }
}

export function ackTimeout(duty: string, ackTimeoutMs: number): Fault {
  return fault(
    'POLICY_VIOLATION',
    `the subscriber did not ${duty} within ack_timeout_ms=${ackTimeoutMs}`,
    'if processing takes that long, lower max_records or increase ack_timeout_ms'
  )
}

/** Returns a notice if the chunk reports that the consumer had to leave its offset. */
export function noticeOf({ movedFrom, nextOffset, partition }: FetchedChunk): SubscribeNotice | null {
  if (movedFrom === undefined || movedFrom === nextOffset) return null
  const name = `${partition.topic}-${partition.partition}`
  if (movedFrom < 0) {
    const message = `the group has no committed offset for ${name}, so from_end skips to offset ${nextOffset}`
    return { reason: 'STARTED_AT_END', message, previousOffset: movedFrom }
  }
  if (movedFrom < nextOffset) {
    const message = `offsets ${movedFrom} to ${nextOffset - 1} of ${name} were deleted before they were read`
    return { reason: 'RECORDS_DELETED', message, previousOffset: movedFrom }
  }
  const message = `${name} ends before offset ${movedFrom}, so reading resumes at offset ${nextOffset}`
  return { reason: 'OFFSET_RESET', message, previousOffset: movedFrom }
}

/** Translates an error of the consumer, whose code and hint may suit only a client that is a group member itself. */
export function streamFault(error: WeirError): Fault {
  const { code, hint, message } = error
  if (MEMBERSHIP_ERRORS.has(code)) return { ...MEMBERSHIP_LOST, message }
  if (code === ErrorCode.GROUP_ID_NOT_FOUND) return fault('INCONSISTENT_GROUP_PROTOCOL', message, hint)
  if (code === ErrorCode.OFFSET_OUT_OF_RANGE) return { code, message, hint: 'correct or remove its entry in `offsets`' }
  return error.fault()
}
