// Validates the first message of a Subscribe stream, and derives the settings of its consumer.

import { fault, throwIf, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { Position } from '../../../../src/client/consumer/consumer-types.ts'
import { checkTopicLengths, topicNameFault } from '../../../../src/lib/metadata/topic-name.ts'
import type { StartOffset, SubscribeOpen } from '../../../../src/lib/rpc/messages.ts'

const TOPICS_MAX = 1_000
const OFFSETS_MAX = 10_000
/** The defaults are those of max.poll.records and max.poll.interval.ms in Kafka's consumer. */
const MAX_RECORDS = { min: 1, max: 10_000, default: 500 }
export const ACK_TIMEOUT_MS = { min: 1_000, max: 86_400_000, default: 300_000 }
const ID_CHARACTERS = { min: 0, max: 255 }
const CLOCK_SKEW_MS = 60_000
const NOT_NEGATIVE = { min: 0, max: Number.MAX_SAFE_INTEGER }

export interface SubscribeOptions {
  /** The topics to read whole. */
  readonly topics: readonly string[]
  /** Also includes the topics of `offsets`. */
  readonly allTopics: readonly string[]
  readonly group: string | undefined
  readonly offsets: readonly StartOffset[]
  readonly from: Position
  readonly until: Position | undefined
  readonly isolation: 'read_committed' | 'read_uncommitted'
  readonly maxRecords: number
  readonly ackTimeoutMs: number
  readonly isPaced: boolean
  readonly reportsAssignments: boolean
  readonly hasHeartbeats: boolean
  readonly clientId: string
  readonly previousMemberId: string | undefined
}

/** Throws WeirError if the request is invalid. */
export function subscribeOptions(open: SubscribeOpen, host: string, nowMs: number): SubscribeOptions {
  const { clientId = '', previousMemberId = '' } = open
  const { fromEnd, fromTimeMs, group, offsets, topics, untilEnd, untilTimeMs } = open
  const maxRecords = open.maxRecords || MAX_RECORDS.default
  const ackTimeoutMs = open.ackTimeoutMs || ACK_TIMEOUT_MS.default
  throwIf(
    checkRange('number of topics', topics.length, { min: offsets.length === 0 ? 1 : 0, max: TOPICS_MAX }) ??
      checkRange('number of offsets', offsets.length, { min: 0, max: OFFSETS_MAX }) ??
      checkRange('max_records', maxRecords, MAX_RECORDS) ??
      checkRange('ack_timeout_ms', ackTimeoutMs, ACK_TIMEOUT_MS) ??
      checkRange('length of client_id', clientId.length, ID_CHARACTERS) ??
      checkRange('length of previous_member_id', previousMemberId.length, ID_CHARACTERS) ??
      checkRange('from_time_ms', fromTimeMs ?? 0, NOT_NEGATIVE) ??
      checkNotFuture(fromTimeMs ?? 0, nowMs) ??
      checkRange('until_time_ms', untilTimeMs ?? 0, NOT_NEGATIVE) ??
      checkTopicLengths(offsets) ??
      checkOffsets(open)
  )
  const named = [...topics, ...offsets.map(({ topic }) => topic)]
  for (const name of named) throwIf(topicNameFault(name))
  const allTopics = [...new Set(named)]
  throwIf(checkRange('number of topics', allTopics.length, { min: 1, max: TOPICS_MAX }))
  return {
    topics: [...new Set(topics)],
    allTopics,
    group: group === '' ? undefined : group,
    offsets,
    from: positionOf(fromEnd, fromTimeMs) ?? 'start',
    until: positionOf(untilEnd, untilTimeMs),
    isolation: open.readUncommitted ? 'read_uncommitted' : 'read_committed',
    maxRecords,
    ackTimeoutMs,
    isPaced: open.paced === true,
    reportsAssignments: open.assignments === true,
    hasHeartbeats: open.heartbeats === true,
    clientId: clientId || host,
    previousMemberId: previousMemberId || undefined
  }
}

function positionOf(isEnd: boolean | undefined, timestamp: number | undefined): Position | undefined {
  if (timestamp !== undefined) return { timestamp }
  return isEnd === true ? 'end' : undefined
}

/** A time in microseconds would resolve to the end, and a group would commit past its whole backlog. */
function checkNotFuture(fromTimeMs: number, nowMs: number): Fault | undefined {
  if (fromTimeMs <= nowMs + CLOCK_SKEW_MS) return undefined
  return fault(
    'INVALID_REQUEST',
    `from_time_ms=${fromTimeMs} is more than ${CLOCK_SKEW_MS} ms after the broker's time, ${nowMs}`,
    'send milliseconds since the Unix epoch, or use from_end'
  )
}

function checkOffsets({ group, offsets }: SubscribeOpen): Fault | undefined {
  if (group !== '' && offsets.length > 0) {
    return fault('INVALID_REQUEST', '`offsets` cannot be combined with `group`', 'move a group with `weir group reset`')
  }
  const seen = new Set<string>()
  for (const { offset, partition, topic } of offsets) {
    const name = `${topic}-${partition}`
    if (seen.has(name)) return fault('INVALID_REQUEST', `${name} is listed twice in \`offsets\``)
    if (offset < 0) return checkRange(`offset of ${name}`, offset, NOT_NEGATIVE)
    seen.add(name)
  }
  return undefined
}

function checkRange(name: string, value: number, { max, min }: { min: number; max: number }): Fault | undefined {
  if (value >= min && value <= max) return undefined
  return fault('INVALID_REQUEST', `invalid ${name}: expected ${min} to ${max}, got ${value}`)
}
