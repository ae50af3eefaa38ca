// One page of parked records: its layout in memory, and its stored format. A parked record is unfinished, but is kept
// outside the record states, so that it costs nothing until a consumer can have it.

import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { err, ok, type Result } from '../../../../src/lib/base/error-code.ts'

/** What a record's due time comes from. The values are stored. */
export const Wait = { none: 0, header: 1, deferral: 2, backoff: 3 } as const
export type Wait = (typeof Wait)[keyof typeof Wait]

/** The key hash of a record without a key. Other hashes are positive. */
export const NO_KEY = 0

/** What is known about the earlier deliveries of a record. */
export interface History {
  readonly failures: number
  readonly suspicion: number
  readonly wasAbandoned: boolean
  readonly reason: string
  readonly worker: string
}

export const NO_HISTORY: History = { failures: 0, suspicion: 0, wasAbandoned: false, reason: '', worker: '' }

export interface ParkedRecord {
  readonly offset: number
  readonly wait: Wait
  /** Unix time for a header. A deferral or backoff is a duration, so it ends on the monotonic clock. Otherwise 0. */
  readonly dueMs: number
  /** Undefined if the key has not been read. */
  readonly keyHash: number | undefined
  readonly history: History
  /** True if the record is ordered by its arrival although it has a due time. See `ready-order.ts`. It is not stored. */
  readonly joinsBacklog?: boolean
}

export interface Instant {
  readonly wallMs: number
  readonly monotonicMs: number
}

/**
 * A record's place among the records of its key. It is derived, and not stored. A record in line is the next of its key
 * too, but `KeyTurns` decides when it is delivered.
 */
export const Turn = { unknown: 0, next: 1, blocked: 2, inLine: 3 } as const
export type Turn = (typeof Turn)[keyof typeof Turn]

export type ParkedState = 'blocked' | 'ready' | 'retrying' | 'scheduled'
export type ParkedCounts = Record<ParkedState, number>

export const PAGE_RECORDS_MAX = 256
/** The limit on `historySize`. */
export const PAGE_HISTORY_MAX = 4_096
const HISTORY_OVERHEAD = 32
const PAGE_OVERHEAD_BYTES = 512
const FORMAT_VERSION = 0

// A record takes four numbers. The last one packs its wait (2 bits), its turn (2 bits), whether it is backlog (1 bit)
// and the index of its history.
const DUE = 1
const KEY = 2
const FLAGS = 3
const STRIDE = 4
const BACKLOG_BIT = 16
const HAS_KEY_BIT = 4

export class ParkedPage {
  readonly number: number
  size = 0
  lastOffset = -1
  /** The approximate size of the distinct histories in characters, including those that are no longer used. */
  historySize = 0
  /** The number of records that are backlog. */
  backlogSize = 0
  #cells = new Float64Array(8 * STRIDE)
  readonly #histories = [NO_HISTORY]
  /** Valid until a record changes or becomes due, or the wall clock is set back. */
  #counted: { readonly counts: ParkedCounts; readonly at: Instant; readonly until: Instant } | undefined

  constructor(number: number) {
    this.number = number
  }

  get memoryBytes(): number {
    return PAGE_OVERHEAD_BYTES + this.#cells.byteLength + 2 * this.historySize
  }

  offsetAt(index: number): number {
    return this.#cells[index * STRIDE]!
  }
  waitAt(index: number): Wait {
    return (this.#cells[index * STRIDE + FLAGS]! & 3) as Wait
  }
  turnAt(index: number): Turn {
    return ((this.#cells[index * STRIDE + FLAGS]! >> 2) & 3) as Turn
  }
  isBacklogAt(index: number): boolean {
    return (this.#cells[index * STRIDE + FLAGS]! & BACKLOG_BIT) !== 0
  }

  recordAt(index: number): ParkedRecord {
    const cells = this.#cells
    const at = index * STRIDE
    return {
      offset: cells[at]!,
      wait: this.waitAt(index),
      dueMs: cells[at + DUE]!,
      keyHash: cells[at + KEY]! < 0 ? undefined : cells[at + KEY]!,
      history: this.#histories[cells[at + FLAGS]! >> 5]!
    }
  }

  stateAt(index: number, now: Instant): ParkedState {
    const wait = this.waitAt(index)
    if (this.#cells[index * STRIDE + DUE]! > timeOf(wait, now)) return wait === Wait.backoff ? 'retrying' : 'scheduled'
    return this.turnAt(index) === Turn.blocked ? 'blocked' : 'ready'
  }

  /** Returns the index of the first record at or after `offset`. */
  indexOf(offset: number): number {
    // Offsets are distinct, so this is a lower bound. In a backlog, they are consecutive and it is exact.
    let low = Math.min(Math.max(this.size - 1 - (this.lastOffset - offset), 0), this.size) | 0
    if (low === this.size || this.offsetAt(low) >= offset) return low
    for (let high = this.size; low < high;) {
      const middle = (low + high) >>> 1
      if (this.offsetAt(middle) < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  insert(record: ParkedRecord, turn: Turn, isBacklog = record.joinsBacklog === true || record.dueMs === 0): void {
    const { dueMs, history, keyHash = -1, offset, wait } = record
    const end = this.size * STRIDE
    if (end === this.#cells.length) this.#resize(2 * end)
    const at = offset > this.lastOffset ? end : this.indexOf(offset) * STRIDE
    const cells = this.#cells
    if (at < end) cells.copyWithin(at + STRIDE, at, end)
    cells[at] = offset
    cells[at + DUE] = dueMs
    cells[at + KEY] = keyHash
    cells[at + FLAGS] = wait | (turn << 2) | (isBacklog ? BACKLOG_BIT : 0) | (this.#intern(history) << 5)
    if (isBacklog) this.backlogSize++
    this.lastOffset = this.offsetAt(this.size++)
    this.#counted = undefined
  }

  removeAt(index: number): void {
    if (this.isBacklogAt(index)) this.backlogSize--
    this.#cells.copyWithin(index * STRIDE, (index + 1) * STRIDE, this.size-- * STRIDE)
    this.lastOffset = this.size === 0 ? -1 : this.offsetAt(this.size - 1)
    this.#counted = undefined
  }

  setKey(index: number, keyHash: number | undefined): void {
    this.#cells[index * STRIDE + KEY] = keyHash ?? -1
  }

  setTurn(index: number, turn: Turn): void {
    const at = index * STRIDE + FLAGS
    this.#cells[at] = (this.#cells[at]! & ~12) | (turn << 2)
    this.#counted = undefined
  }

  /** Returns the earliest due time on each clock among the selected records. It stops at one that is always due. */
  earliest(isIncluded: (index: number) => boolean): Instant {
    let wallMs = Infinity
    let monotonicMs = Infinity
    for (let index = 0; index < this.size && wallMs > 0; index++) {
      if (!isIncluded(index)) continue
      const dueMs = this.#cells[index * STRIDE + DUE]!
      if (isRelative(this.waitAt(index))) monotonicMs = Math.min(monotonicMs, dueMs)
      else wallMs = Math.min(wallMs, dueMs)
    }
    return { wallMs, monotonicMs }
  }

  counts(now: Instant): Readonly<ParkedCounts> {
    const known = this.#counted
    if (known !== undefined && now.wallMs >= known.at.wallMs && !hasPassed(known.until, now)) return known.counts
    let scheduled = 0
    let retrying = 0
    let blocked = 0
    const until = this.earliest((index) => {
      const state = this.stateAt(index, now)
      if (state === 'scheduled') scheduled++
      else if (state === 'retrying') retrying++
      else if (state === 'blocked') blocked++
      return state === 'scheduled' || state === 'retrying'
    })
    const counts = { scheduled, retrying, blocked, ready: this.size - scheduled - retrying - blocked }
    this.#counted = { counts, at: now, until }
    return counts
  }

  /** Offsets and due times are stored as differences, and each history with the first record that has it. */
  encode(now: Instant): Uint8Array {
    const to = new ByteWriter(16 + 12 * this.size + this.historySize)
    const written = [NO_HISTORY]
    let previousOffset = -1
    let previousMs = 0
    to.int8(FORMAT_VERSION)
    for (let index = 0; index < this.size; index++) {
      const { dueMs, history, keyHash, offset, wait } = this.recordAt(index)
      const known = history === NO_HISTORY ? 0 : written.indexOf(history)
      to.varlong(offset - previousOffset)
      to.uvarint(wait | (keyHash === undefined ? 0 : HAS_KEY_BIT) | ((known < 0 ? written.length : known) << 3))
      previousOffset = offset
      if (wait !== Wait.none) {
        const unixMs = unixDueMs({ dueMs, wait }, now)
        to.varlong(unixMs - previousMs)
        previousMs = unixMs
      }
      if (keyHash !== undefined) to.int64(keyHash)
      if (known >= 0) continue
      written.push(history)
      writeHistory(to, history)
    }
    return to.finish()
  }

  static decode(number: number, bytes: Uint8Array, now: Instant): Result<ParkedPage> {
    const page = new ParkedPage(number)
    const from = new ByteReader(bytes)
    const histories = [NO_HISTORY]
    const version = from.int8()
    if (version !== FORMAT_VERSION) from.fail(`unknown format version ${version}`)
    let offset = -1
    let unixMs = 0
    do {
      const step = from.varlong()
      const flags = from.uvarint()
      const wait = (flags & 3) as Wait
      offset += step
      if (wait !== Wait.none) unixMs += from.varlong()
      const dueMs = wait === Wait.none ? 0 : unixMs - now.wallMs + timeOf(wait, now)
      const keyHash = (flags & HAS_KEY_BIT) === 0 ? undefined : from.int64()
      if (flags >> 3 === histories.length) histories.push(readHistory(from))
      const history = histories[flags >> 3]
      if (step <= 0 || history === undefined) from.fail(`invalid record at offset ${offset}`)
      else page.insert({ offset, wait, dueMs, keyHash, history }, Turn.unknown)
    } while (from.remaining > 0 && from.fault === undefined)
    if (from.fault === undefined) return ok(page)
    return err('INVALID_RECORD', `invalid page ${number} of parked records: ${from.fault}`)
  }

  #intern(history: History): number {
    const known = history === NO_HISTORY ? 0 : this.#histories.findIndex((other) => isSameHistory(history, other))
    if (known >= 0) return known
    this.historySize += HISTORY_OVERHEAD + history.reason.length + history.worker.length
    // A slice of a string would keep the whole string in memory.
    return this.#histories.push({ ...history, reason: Buffer.from(history.reason).toString() }) - 1
  }

  #resize(length: number): void {
    const cells = new Float64Array(length)
    cells.set(this.#cells)
    this.#cells = cells
  }
}

/** Returns the time on the clock that `wait` uses. */
export function timeOf(wait: Wait, now: Instant): number {
  return isRelative(wait) ? now.monotonicMs : now.wallMs
}

export function unixDueMs({ dueMs, wait }: Pick<ParkedRecord, 'dueMs' | 'wait'>, now: Instant): number {
  return Math.ceil(isRelative(wait) ? dueMs - now.monotonicMs + now.wallMs : dueMs)
}

function hasPassed(due: Instant, now: Instant): boolean {
  return due.wallMs <= now.wallMs || due.monotonicMs <= now.monotonicMs
}

function isRelative(wait: Wait): boolean {
  return wait >= Wait.deferral
}

function isSameHistory(a: History, b: History): boolean {
  return (
    a.failures === b.failures &&
    a.suspicion === b.suspicion &&
    a.wasAbandoned === b.wasAbandoned &&
    a.reason === b.reason &&
    a.worker === b.worker
  )
}

function writeHistory(to: ByteWriter, { failures, reason, suspicion, wasAbandoned, worker }: History): void {
  to.uvarint(failures)
  to.uvarint(suspicion)
  to.int8(wasAbandoned ? 1 : 0)
  to.string(reason)
  to.string(worker)
}

function readHistory(from: ByteReader): History {
  return {
    failures: from.uvarint(),
    suspicion: from.uvarint(),
    wasAbandoned: from.int8() === 1,
    reason: from.string(),
    worker: from.string()
  }
}
