// Validates the messages that a client sends on a `Queues.Work` stream.

import { DELAY_MS_MAX } from '../../../../src/lib/base/due-time.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { topicNameFault } from '../../../../src/lib/metadata/topic-name.ts'
import type { Settlement, WorkOpen, WorkRequest } from '../../../../src/lib/rpc/messages.ts'
import { CLAIMS_MAX, CONCURRENCY_MAX, JobOutcome, WORKER_TOPICS_MAX } from '../../../../src/lib/rpc/work-protocol.ts'

const RESPONSE_BYTES_MIN = 64 * 1024
const GROUP_ID_BYTES_MAX = 32_767
const ID_CHARACTERS_MAX = 255
/** Leaves room to count on from an id or a time. */
const NUMBER_MAX = 2 ** 52

/** Returns an error if a message is malformed, which ends the stream with INVALID_ARGUMENT. */
export function checkRequest({ clockMs, concurrency, open, settle }: WorkRequest, isFirst: boolean): Fault | undefined {
  if (isFirst === (open === null)) return invalid('expected `open` in the first message, and in no other')
  return (
    checkRange('clock_ms', clockMs ?? 0, 0, NUMBER_MAX) ??
    checkRange('concurrency', concurrency ?? 0, 0, CONCURRENCY_MAX) ??
    checkRange('the number of settlements in a message', settle.length, 0, CONCURRENCY_MAX) ??
    firstFault(settle, checkSettlement)
  )
}

/**
 * Returns an error if a worker's options are invalid. It is reported only in a response, because an SDK takes a failed
 * stream for a network error and reconnects.
 */
export function checkOpen(open: WorkOpen): Fault | undefined {
  const { clientId, concurrency, group, maxResponseBytes, memberId, topics } = open
  const groupBytes = Buffer.byteLength(group)
  if (groupBytes === 0 || groupBytes > GROUP_ID_BYTES_MAX) {
    return fault(
      'INVALID_GROUP_ID',
      `invalid group id length of ${groupBytes} bytes: expected 1 to ${GROUP_ID_BYTES_MAX}`
    )
  }
  return (
    checkRange('the number of topics', topics.length, 1, WORKER_TOPICS_MAX) ??
    firstFault(topics, topicNameFault) ??
    checkRange('concurrency', concurrency ?? 0, 0, CONCURRENCY_MAX) ??
    checkRange('the length of client_id', clientId.length, 0, ID_CHARACTERS_MAX) ??
    checkRange('the length of member_id', memberId.length, 0, ID_CHARACTERS_MAX) ??
    checkRange('max_response_bytes', maxResponseBytes || RESPONSE_BYTES_MIN, RESPONSE_BYTES_MIN, 2 ** 31 - 1) ??
    checkClaims(open)
  )
}

function checkClaims({ claims, memberId, streamNumber, topics }: WorkOpen): Fault | undefined {
  if (claims.length > 0 && (streamNumber === undefined || memberId === '')) {
    return invalid('`claims` requires `stream_number` and `member_id`')
  }
  const ids = new Set<number>()
  const known = new Set(topics)
  return (
    checkRange('stream_number', streamNumber ?? 1, 1, 2 ** 31 - 1) ??
    checkRange('the number of claims', claims.length, 0, CLAIMS_MAX) ??
    firstFault(claims, ({ id, lockId, topic }) => {
      if (ids.has(id)) return invalid(`two claims have the id ${id}`)
      if (!known.has(topic)) return invalid(`the topic of claim ${id} is not in \`topics\``)
      ids.add(id)
      return checkRange('the id of a claim', id, 1, NUMBER_MAX) ?? checkRange('lock_id', lockId, 1, NUMBER_MAX)
    })
  )
}

function checkSettlement({ delayMs, id, longDelayMs, outcome }: Settlement): Fault | undefined {
  if (outcome < JobOutcome.ACCEPT || outcome > JobOutcome.RETURN) {
    return invalid(`job ${id} has the outcome ${outcome}: expected ACCEPT, RETRY, REJECT or RETURN`)
  }
  return (
    checkRange('delay_ms', delayMs ?? 0, 0, 2 ** 31 - 1) ??
    checkRange('long_delay_ms', longDelayMs ?? 0, 0, DELAY_MS_MAX)
  )
}

function checkRange(name: string, value: number, min: number, max: number): Fault | undefined {
  return value >= min && value <= max ? undefined : invalid(`${name} is ${value}: expected ${min} to ${max}`)
}

function firstFault<T>(items: readonly T[], check: (item: T) => Fault | undefined): Fault | undefined {
  for (const item of items) {
    const error = check(item)
    if (error !== undefined) return error
  }
  return undefined
}

function invalid(message: string): Fault {
  return fault('INVALID_REQUEST', message)
}
