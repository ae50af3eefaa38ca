// The durable delivery state of a share group in one partition. The partition's leader computes it, and the group's
// coordinator stores it. It lists only the records that are not finished, so its size does not depend on the backlog.
//
// Format 1 is format 0 followed by the optional fields. Records that wait for a long time are in pages instead.

import { ByteReader, ByteWriter } from '../../../src/lib/base/bytes.ts'
import { err, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { readLocks, writeLocks, type StoredLock } from './stored-locks.ts'
import { readLosses, writeLosses, type PendingLoss } from './stored-losses.ts'

/** Consecutive records that are not finished. Format 0 omits the optional fields. */
export interface UnfinishedRange {
  readonly first: number
  readonly last: number
  /** The number of deliveries that have failed. */
  readonly deliveryCount: number
  /** The Unix time in ms before which the records are not delivered again, or 0. */
  readonly notBeforeMs: number
  /** True if the records have failed for good, and are yet to be written to the dead-letter topic. */
  readonly isDead: boolean
  /** Why the records failed. Stored only while the total size allows, and in format 0 only for dead records. */
  readonly reason: string
  readonly lock?: StoredLock | undefined
  /** True if the records are finished as soon as their lock ends. */
  readonly isCanceled?: boolean | undefined
  /** The name of the worker that had the records last. Stored only while the total size allows. */
  readonly worker?: string | undefined
  /** How strongly the records are suspected of crashing their worker. */
  readonly suspicion?: number | undefined
  /** True if the last delivery ended without an acknowledgement. */
  readonly wasAbandoned?: boolean | undefined
  /** True if the records have been deferred, or have waited for a due time. */
  readonly isScheduled?: boolean | undefined
  /** True if the due times of the records have not been read. It needs `FEATURE_LEVELS.unscannedRanges`. */
  readonly isUnscanned?: boolean | undefined
  /** The hash of each record's key, or one hash for all of them. Undefined if the keys have not been read. */
  readonly keyHashes?: readonly number[] | undefined
}

/** The kinds of pages. The numbers are stored. `blockedKeys` needs feature level 4, and the later ones level 5. */
export const PageKind = { parked: 0, dead: 1, redriven: 2, blockedKeys: 3, canceled: 4, redriveSteps: 5 } as const
export type PageKind = (typeof PageKind)[keyof typeof PageKind]
export const PAGE_BYTES_MAX = 64 * 1024

/** Summarizes the pages of one kind, so that a queue can be described without reading them. */
export interface PageTotals {
  readonly kind: number
  /** The number of unfinished records that are listed only in these pages. */
  readonly unfinished: number
  /** The lowest offset of those records. It is ignored if there are none. */
  readonly firstOffset: number
  /** Safe integers, whose meaning depends on the kind. */
  readonly counts: readonly number[]
  /** Covers the numbers and contents of the pages. Releases before 0.5 omit it. */
  readonly checksum?: number
}

export interface DeliveryState {
  /** All records before this offset are finished, except those in `unfinished` and in pages. No later one was delivered. */
  readonly endOffset: number
  /** The leader epoch of the log to which the offsets refer, or -1 if an administrator has set them. */
  readonly leaderEpoch: number
  /** The number of records that were written to the dead-letter topic and have not been redriven. */
  readonly deadLetters: number
  /** In offset order. */
  readonly unfinished: readonly UnfinishedRange[]
  /** True once a gRPC worker has used the partition. */
  readonly isWorkerQueue?: boolean
  /** One entry for each kind that has pages. The coordinator deletes the pages of all other kinds. */
  readonly pages?: readonly PageTotals[]
  readonly losses?: readonly PendingLoss[] | undefined
}

/** The optional fields of a range. A stored bit mask says which are present, so new ones go at the end. */
const OPTIONAL_FIELDS = [
  ['isCanceled', 'boolean'],
  ['worker', 'text'],
  ['reason', 'text'],
  ['suspicion', 'number'],
  ['wasAbandoned', 'boolean'],
  ['isScheduled', 'boolean'],
  ['isUnscanned', 'boolean']
] as const satisfies readonly (readonly [keyof UnfinishedRange, string])[]
/** The total length of the stored reasons, which keeps the state within one record batch. */
const REASON_CHARACTERS_MAX = 32 * 1024
/** The smallest size of an encoded range. */
const RANGE_BYTES_MIN = 5
/** This and the checksum follow the counts of a kind, where earlier releases ignore them. No count has this value. */
const CHECKSUM_TAG = -64

/** Returns the state of a group that starts at `offset`. */
export function stateStartingAt(offset: number, deadLetters = 0): DeliveryState {
  return { endOffset: offset, leaderEpoch: -1, deadLetters, unfinished: [] }
}

export function totalsOf({ pages }: DeliveryState, kind: PageKind): PageTotals | undefined {
  return pages?.find((totals) => totals.kind === kind)
}

/** False for the steps of redrives, which outlast their jobs and have no meaning in another cluster. */
export function listsJobs({ kind }: { readonly kind: number }): boolean {
  return kind !== PageKind.redriveSteps
}

/** Returns the lowest offset that is not finished, which Kafka calls the share-partition start offset. */
export function startOffsetOf({ endOffset, pages = [], unfinished }: DeliveryState): number {
  const paged = pages.filter((totals) => totals.unfinished > 0).map(({ firstOffset }) => firstOffset)
  return Math.min(unfinished[0]?.first ?? endOffset, ...paged)
}

/** Returns the number of offsets before `logEndOffset` that are not finished. */
export function lagOf({ endOffset, pages = [], unfinished }: DeliveryState, logEndOffset: number): number {
  const unlisted = pages.reduce((sum, totals) => sum + totals.unfinished, Math.max(logEndOffset - endOffset, 0))
  return unfinished.reduce((sum, { first, last }) => sum + last - first + 1, unlisted)
}

/** Returns the number of offsets whose jobs are finished, or dead with a letter. */
export function finishedCountOf(state: DeliveryState): number {
  return state.endOffset - lagOf(state, 0)
}

export function encodeDeliveryState(state: DeliveryState, format: 0 | 1 = 0): Uint8Array {
  const to = new ByteWriter()
  to.int8(format)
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
  if (format === 1) {
    writeOptionalFields(to, state.unfinished)
    writeLocks(to, state.unfinished)
    writeKeyHashes(to, state.unfinished)
    to.int8(state.isWorkerQueue ? 1 : 0)
    writeTotals(to, state.pages ?? [])
  }
  if (state.losses !== undefined) writeLosses(to, state.losses)
  return to.finish()
}

/** A text is written as its index among the distinct texts. Its first use is followed by the text itself. */
function writeOptionalFields(to: ByteWriter, ranges: readonly UnfinishedRange[]): void {
  const texts = new Map<string, number>()
  let characters = 0
  for (const range of ranges) {
    const values: (string | number | boolean)[] = []
    let mask = 0
    for (let bit = 0; bit < OPTIONAL_FIELDS.length; bit++) {
      const name = OPTIONAL_FIELDS[bit]![0]
      const value = range[name]
      if (value === undefined || value === '' || (name === 'reason' && range.isDead)) continue
      const isNewDetail = typeof value === 'string' && !texts.has(value)
      if (isNewDetail && (characters += value.length) > REASON_CHARACTERS_MAX) continue
      mask |= 1 << bit
      values.push(value)
    }
    to.uvarint(mask)
    for (const value of values) {
      to.varlong(typeof value === 'string' ? (texts.get(value) ?? texts.size) : Math.ceil(Number(value)))
      if (typeof value !== 'string' || texts.has(value)) continue
      texts.set(value, texts.size)
      to.string(value)
    }
  }
}

function readOptionalFields(from: ByteReader, ranges: readonly UnfinishedRange[]): void {
  const texts: string[] = []
  for (const range of ranges as unknown as readonly Record<string, unknown>[]) {
    const mask = from.uvarint()
    if (mask >= 2 ** OPTIONAL_FIELDS.length) from.fail(`unknown fields ${mask}`)
    for (let bit = 0; mask >> bit > 0 && from.fault === undefined; bit++) {
      if ((mask & (1 << bit)) === 0) continue
      const [name, type] = OPTIONAL_FIELDS[bit]!
      const value = from.varlong()
      if (type === 'text' && value === texts.length) texts.push(from.string())
      range[name] = type === 'text' ? texts[value] : type === 'number' ? value : value === 1
      if (range[name] === undefined) from.fail(`unknown text ${value}`)
    }
  }
}

function writeKeyHashes(to: ByteWriter, ranges: readonly UnfinishedRange[]): void {
  for (const { keyHashes = [] } of ranges) {
    to.uvarint(keyHashes.length)
    for (const hash of keyHashes) to.int64(hash)
  }
}

function readKeyHashes(
  from: ByteReader,
  ranges: readonly { first: number; last: number; keyHashes?: readonly number[] | undefined }[]
): void {
  for (const range of ranges) {
    const count = from.count(from.uvarint(), 8)
    if (count === 0) continue
    if (count !== 1 && count !== range.last - range.first + 1) from.fail(`${count} key hashes at offset ${range.first}`)
    const hashes: number[] = []
    while (hashes.length < count) hashes.push(from.int64())
    range.keyHashes = hashes
  }
}

function writeTotals(to: ByteWriter, pages: readonly PageTotals[]): void {
  to.uvarint(pages.length)
  for (const { checksum, counts, firstOffset, kind, unfinished } of pages) {
    to.int8(kind)
    to.varlong(unfinished)
    to.varlong(unfinished === 0 ? -1 : firstOffset)
    const values = checksum === undefined ? counts : [...counts, CHECKSUM_TAG, checksum]
    to.uvarint(values.length)
    for (const value of values) to.varlong(value)
  }
}

function readTotals(from: ByteReader): readonly PageTotals[] {
  const pages: PageTotals[] = []
  for (let left = from.uvarint(); left > 0 && from.fault === undefined; left--) {
    const kind = from.int8()
    const unfinished = from.varlong()
    const firstOffset = from.varlong()
    const counts = Array.from({ length: from.count(from.uvarint(), 1) }, () => from.varlong())
    const isValid = unfinished === 0 ? firstOffset === -1 : unfinished > 0 && firstOffset >= 0
    if (!isValid || pages.some((other) => other.kind === kind)) from.fail(`invalid totals of page kind ${kind}`)
    const tagged = counts.at(-2) === CHECKSUM_TAG && { counts: counts.slice(0, -2), checksum: counts.at(-1)! }
    pages.push({ kind, unfinished, firstOffset, counts, ...tagged })
  }
  return pages
}

export function decodeDeliveryState(bytes: Uint8Array): Result<DeliveryState> {
  const from = new ByteReader(bytes)
  const version = from.int8()
  if (version !== 0 && version !== 1) from.fail(`unknown format version ${version}`)
  const endOffset = from.varlong()
  const leaderEpoch = from.varint()
  const deadLetters = from.varlong()
  const unfinished: UnfinishedRange[] = []
  let previousEnd = 0
  for (let left = from.count(from.uvarint(), RANGE_BYTES_MIN); left > 0 && from.fault === undefined; left--) {
    const first = previousEnd + from.varlong()
    const last = first + from.varlong()
    const deliveryCount = from.uvarint()
    const isDead = from.int8() === 1
    const [reason, notBeforeMs] = isDead ? [from.string(), 0] : ['', from.varlong()]
    if (first < previousEnd || last < first || last >= endOffset) from.fail(`invalid range ${first} to ${last}`)
    unfinished.push({ first, last, deliveryCount, notBeforeMs, isDead, reason })
    previousEnd = last + 1
  }
  if (endOffset < 0) from.fail(`negative end offset ${endOffset}`)
  if (version === 1) {
    readOptionalFields(from, unfinished)
    readLocks(from, unfinished)
    readKeyHashes(from, unfinished)
  }
  const added = version === 1 && { isWorkerQueue: from.int8() === 1, pages: readTotals(from) }
  const lost = from.remaining > 0 && { losses: readLosses(from) }
  return from.fault === undefined
    ? ok({ endOffset, leaderEpoch, deadLetters, unfinished, ...added, ...lost })
    : err('INVALID_RECORD', `invalid delivery state: ${from.fault}`)
}
