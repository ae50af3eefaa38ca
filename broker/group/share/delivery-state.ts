// The durable delivery state of a share group in one partition. The partition's leader computes it, and the group's
// coordinator stores it. It lists only the records that are not finished, so its size does not depend on the backlog.

import { ByteReader, ByteWriter } from '../../../src/base/bytes.ts'
import { err, ok, type Result } from '../../../src/base/error-code.ts'

/** Consecutive records that are not finished. Acquisitions are not stored, so an acquired record counts as available. */
export interface UnfinishedRange {
  readonly first: number
  readonly last: number
  /** The number of deliveries that have failed. */
  readonly deliveryCount: number
  /** The Unix time in ms before which the records are not delivered again, or 0. */
  readonly notBeforeMs: number
  /** True if the records have failed for good, and are yet to be written to the dead-letter topic. */
  readonly isDead: boolean
  /** Why the records failed. Stored only for dead records, and only while the total size allows. */
  readonly reason: string
}

export interface DeliveryState {
  /** All records before this offset are finished, except those in `unfinished`. No later record has been delivered. */
  readonly endOffset: number
  /** The leader epoch of the log to which the offsets refer, or -1 if an administrator has set them. */
  readonly leaderEpoch: number
  /** The number of records that were written to the dead-letter topic and have not been redriven. */
  readonly deadLetters: number
  /** In offset order. */
  readonly unfinished: readonly UnfinishedRange[]
}

const FORMAT_VERSION = 0
/** The total length of the stored reasons, which keeps the state within one record batch. */
const REASON_CHARACTERS_MAX = 32 * 1024
/** The smallest size of an encoded range. */
const RANGE_BYTES_MIN = 5

/** Returns the state of a group that starts at `offset`. */
export function stateStartingAt(offset: number, deadLetters = 0): DeliveryState {
  return { endOffset: offset, leaderEpoch: -1, deadLetters, unfinished: [] }
}

/** Returns the lowest offset that is not finished, which Kafka calls the share-partition start offset. */
export function startOffsetOf({ endOffset, unfinished }: DeliveryState): number {
  return unfinished[0]?.first ?? endOffset
}

/** Returns the number of offsets before `logEndOffset` that are not finished. */
export function lagOf({ endOffset, unfinished }: DeliveryState, logEndOffset: number): number {
  return unfinished.reduce((sum, { first, last }) => sum + last - first + 1, Math.max(logEndOffset - endOffset, 0))
}

export function encodeDeliveryState(state: DeliveryState): Uint8Array {
  const to = new ByteWriter()
  to.int8(FORMAT_VERSION)
  to.varlong(state.endOffset)
  to.varint(state.leaderEpoch)
  to.varlong(state.deadLetters)
  to.uvarint(state.unfinished.length)
  let previousEnd = 0
  let reasonCharacters = 0
  for (const { deliveryCount, first, isDead, last, notBeforeMs, reason } of state.unfinished) {
    to.varlong(first - previousEnd)
    to.varlong(last - first)
    to.uvarint(deliveryCount)
    to.int8(isDead ? 1 : 0)
    if (isDead) to.string((reasonCharacters += reason.length) <= REASON_CHARACTERS_MAX ? reason : '')
    else to.varlong(Math.ceil(notBeforeMs))
    previousEnd = last + 1
  }
  return to.finish()
}

export function decodeDeliveryState(bytes: Uint8Array): Result<DeliveryState> {
  const from = new ByteReader(bytes)
  const version = from.int8()
  if (version !== FORMAT_VERSION) from.fail(`unknown format version ${version}`)
  const [endOffset, leaderEpoch, deadLetters] = [from.varlong(), from.varint(), from.varlong()]
  const unfinished: UnfinishedRange[] = []
  let previousEnd = 0
  for (let left = from.count(from.uvarint(), RANGE_BYTES_MIN); left > 0 && from.fault === undefined; left--) {
    const first = previousEnd + from.varlong()
    const last = first + from.varlong()
    const [deliveryCount, isDead] = [from.uvarint(), from.int8() === 1]
    const [reason, notBeforeMs] = isDead ? [from.string(), 0] : ['', from.varlong()]
    if (first < previousEnd || last < first || last >= endOffset) from.fail(`invalid range ${first} to ${last}`)
    unfinished.push({ first, last, deliveryCount, notBeforeMs, isDead, reason })
    previousEnd = last + 1
  }
  if (endOffset < 0) from.fail(`negative end offset ${endOffset}`)
  return from.fault === undefined
    ? ok({ endOffset, leaderEpoch, deadLetters, unfinished })
    : err('INVALID_RECORD', `invalid delivery state: ${from.fault}`)
}
