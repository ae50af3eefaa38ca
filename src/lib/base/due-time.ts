// The due time of a delayed job: the header that carries it, and the limits that producers and brokers both apply.

import { fault, type Fault } from './error-code.ts'

/** The value is a time in milliseconds since the Unix epoch, in decimal digits. If it is repeated, the last one counts. */
export const DUE_TIME_HEADER = 'weir.deliver.at'
/** Ten years. A longer delay is most likely a time in the wrong unit. */
export const DELAY_MS_MAX = 3_650 * 86_400_000

const OR_HOLD = 'or use queue.hold.enable=true at feature level 4'
const DIGITS_MAX = 16
const ZERO = 0x30

export function dueTimeHeader(dueMs: number): { readonly key: string; readonly value: Uint8Array } {
  return { key: DUE_TIME_HEADER, value: Buffer.from(String(Math.ceil(dueMs))) }
}

export function isDueTimeKey(bytes: Uint8Array, at: number, length: number): boolean {
  if (length !== DUE_TIME_HEADER.length) return false
  for (let index = 0; index < length; index++) if (bytes[at + index] !== DUE_TIME_HEADER.charCodeAt(index)) return false
  return true
}

/** Returns the time in a header value, or undefined if the value is malformed. */
export function parseDueTime(value: Uint8Array | null | undefined): number | undefined {
  if (value === null || value === undefined || value.length === 0 || value.length > DIGITS_MAX) return undefined
  let dueMs = 0
  for (const byte of value) {
    const digit = byte - ZERO
    if (digit < 0 || digit > 9) return undefined
    dueMs = dueMs * 10 + digit
  }
  return Number.isSafeInteger(dueMs) ? dueMs : undefined
}

export interface DelayLimits {
  /** True if every broker keeps the topic's jobs until they are finished. */
  readonly isHeld: boolean
  /** -1 if unlimited. */
  readonly retentionMs: number
  readonly isCompacted: boolean
}

/** Returns the limit on delays in a topic, which is 0 only if it is compacted. */
export function maxDelayMs(topic: DelayLimits): number {
  if (topic.isHeld) return DELAY_MS_MAX
  if (topic.isCompacted) return 0
  return topic.retentionMs < 0 ? DELAY_MS_MAX : Math.min(Math.max(topic.retentionMs, 1), DELAY_MS_MAX)
}

/**
 * Returns an error if a record could be deleted before it is due. Like retention, `delayMs` counts from the record's
 * timestamp. `maxMs` is the result of `maxDelayMs`, or undefined if the cluster cannot delay jobs.
 */
export function checkDelay(topic: string, delayMs: number, maxMs: number | undefined): Fault | undefined {
  if (maxMs === undefined) {
    return fault(
      'INVALID_REQUEST',
      'a delayed job needs feature level 3, which the cluster has not reached',
      'upgrade every node to release 0.4 or later, then run `weir cluster upgrade finalize`'
    )
  }
  if (maxMs === 0) {
    return fault(
      'INVALID_REQUEST',
      `topic ${topic} is compacted, so a delayed job could be deleted before it is due`,
      `use a topic with cleanup.policy=delete, ${OR_HOLD}`
    )
  }
  if (delayMs < maxMs) return undefined
  const due = `the job is due ${delayMs} ms after its timestamp`
  return delayMs >= DELAY_MS_MAX
    ? fault('INVALID_REQUEST', `${due}, but the limit is 10 years`, 'specify the time in milliseconds')
    : fault(
        'INVALID_REQUEST',
        `${due}, but topic ${topic} has retention.ms=${maxMs}`,
        `shorten the delay or increase retention.ms, ${OR_HOLD}`
      )
}
