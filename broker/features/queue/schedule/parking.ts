// Moves records between the record states and the parked records, and enforces order by key. It performs no I/O.
//
// Each unfinished offset before the end offset is in exactly one of the two. Under ordering, a key is active while it has
// a record in the record states that is not dead. Its parked records are then all blocked; otherwise, all but the first
// one are. A dead job blocks only the later jobs of its key.

import { hasSameState, isAvailable, newRun, sizeOf, type Run } from '../record-runs.ts'
import type { RecordStates } from '../record-states.ts'
import { ActiveKeys, isKey } from './active-keys.ts'
import { KeyIndex } from './key-index.ts'
import { KeyTurns } from './key-turns.ts'
import { NO_HISTORY, NO_KEY, timeOf, Turn, Wait, type Instant, type ParkedRecord } from './parked-page.ts'
import type { ParkedRecords } from './parked-records.ts'

/** The number of available runs that are kept in the record states beyond demand, so that few writes include a page. */
export const SPARE_RUNS = 16
/** The number of records that one call parks or indexes. */
export const STEP_RECORDS = 4_096

export class Parking<Holder> {
  readonly states: RecordStates<Holder>
  readonly parked: ParkedRecords
  /** The dead jobs that block the later jobs of their keys. Call `updateKey` after a change. */
  deadKeys: Pick<KeyIndex, 'firstOf'> & { readonly firstOffset: number } = {
    firstOffset: Infinity,
    firstOf: () => Infinity
  }
  /** Undefined without ordering. */
  #keys: KeyIndex | undefined
  #active = new ActiveKeys()
  readonly #turns: KeyTurns
  /** The number of parked records that are missing from `#keys`, and a lower bound of their offsets. */
  #unindexed = 0
  #unindexedFrom = 0
  #hasUnkeyedRuns = false

  /** Drops the parked records that a truncation of the log has put beyond the end offset. */
  constructor(states: RecordStates<Holder>, parked: ParkedRecords) {
    this.states = states
    this.parked = parked
    this.#turns = new KeyTurns(parked)
    states.parked = parked
    parked.truncateTo(states.endOffset)
  }

  get isOrdered(): boolean {
    return this.#keys !== undefined
  }
  /** The order is known only before this offset, so no later record may be delivered. See `indexKeys`. */
  get indexedEnd(): number {
    if (!this.isOrdered) return Infinity
    const end = !this.isIndexing ? Infinity : this.#hasUnkeyedRuns ? 0 : this.#unindexedFrom
    return Math.min(end, this.states.unscanned[0]?.first ?? Infinity)
  }
  get isIndexing(): boolean {
    return this.isOrdered && (this.#unindexed > 0 || this.#hasUnkeyedRuns)
  }
  get memoryBytes(): number {
    return this.parked.memoryBytes + (this.#keys?.memoryBytes ?? 0) + this.#turns.memoryBytes
  }

  /** Returns the ready job whose key has waited longest for its next turn. */
  firstInLine(now: Instant): ReturnType<KeyTurns['first']> {
    return this.#turns.first(now, (offset) => offset < this.indexedEnd && !this.states.setAside.has(offset))
  }

  /** Returns how long it takes until a parked record is ready: 0 if one is, and Infinity if all are blocked. */
  untilReadyMs(now: Instant): number {
    return this.firstInLine(now) === undefined ? this.parked.untilReadyMs(now) : 0
  }

  /** Call `settle` afterward. A redriven record must not be scanned again, because it may be missing from the log. */
  setOrdered(isOrdered: boolean, hasRedriven: boolean): void {
    if (isOrdered === this.isOrdered) return
    if (!isOrdered) this.parked.forgetTurns()
    // A backlog that was scanned without its keys is scanned again. Parking all of it could exceed the limits.
    const tail = this.states.runs.at(-1)
    const isBacklog = tail?.last === this.states.endOffset - 1 && hasSameState(tail, newRun(0, 0))
    if (isOrdered && isBacklog && !hasRedriven && sizeOf(tail) > STEP_RECORDS) this.states.truncateTo(tail.first)
    this.#keys = isOrdered ? new KeyIndex() : undefined
    this.#active = new ActiveKeys()
    this.#unindexed = this.parked.size
    this.#unindexedFrom = 0
  }

  /** Must follow each change to the record states. Without room, records wait for their backoff in the record states. */
  settle(hasRoom: () => boolean, now: Instant): void {
    const { states } = this
    if (states.nextDeadlineMs < Infinity && hasRoom()) {
      for (const run of states.runs) {
        while (run.notBeforeMs > 0 && !run.isFinished && hasRoom()) this.#parkFirst(run)
      }
      states.commit()
    }
    if (this.#keys !== undefined) this.#enforceOrder(this.#keys, now)
  }

  /** Returns true if a record at the end offset would have to wait for an earlier one. */
  isKeyBusy(keyHash: number | undefined): boolean {
    if (this.#keys === undefined || !isKey(keyHash)) return false
    return this.#isBlocked(keyHash, Infinity) || this.#keys.firstOf(keyHash) < Infinity
  }

  updateKey(keyHash: number): void {
    if (this.isOrdered) this.#updateFirst(keyHash)
  }

  // ---- single records ---------------------------------------------------------------------------------------

  /** Adds an available record to the record states. Call `states.commit` afterward. */
  activate(offset: number, keyHash: number | undefined): Run<Holder> {
    const run = this.#addRun(offset, keyHash)
    if (isKey(run.keyHash)) this.#updateFirst(run.keyHash)
    return run
  }

  /** Moves a parked record to the record states. Call `states.commit` afterward. */
  unpark(record: ParkedRecord): Run<Holder> {
    const run = this.#addRun(record.offset, record.keyHash)
    if (record.history !== NO_HISTORY) Object.assign(run, record.history)
    run.isScheduled = record.wait === Wait.header || record.wait === Wait.deferral
    // If it was this record's turn, the other records of its key are already blocked.
    if (!isFirstOfKey(this.#forget(record)) && isKey(run.keyHash)) this.#updateFirst(run.keyHash)
    return run
  }

  park(record: ParkedRecord): void {
    const { keyHash, offset } = record
    const turn = this.#keys === undefined || keyHash === undefined ? Turn.unknown : this.#enter(keyHash, offset)
    this.parked.add(record, turn)
    if (turn !== Turn.unknown) return
    this.#unindexedFrom = this.#unindexed++ === 0 ? offset : Math.min(this.#unindexedFrom, offset)
  }

  remove(record: ParkedRecord): void {
    if (isFirstOfKey(this.#forget(record)) && isKey(record.keyHash)) this.#updateFirst(record.keyHash)
  }

  makeDue(record: ParkedRecord, now: Instant): void {
    this.remove(record)
    this.park({ ...record, dueMs: Math.min(record.dueMs, timeOf(record.wait, now)), joinsBacklog: true })
  }

  #addRun(offset: number, keyHash: number | undefined): Run<Holder> {
    const run = newRun<Holder>(offset, offset)
    if (this.isOrdered) run.keyHash = keyHash
    this.states.insert(run)
    if (isKey(run.keyHash)) this.#active.add(offset, run.keyHash)
    return run
  }

  #forget({ keyHash, offset }: ParkedRecord): Turn {
    const turn = this.parked.remove(offset)
    if (turn === Turn.unknown) this.#unindexed--
    else if (isKey(keyHash)) this.#keys!.remove(keyHash, offset)
    return turn
  }

  #parkFirst(run: Run<Holder>): void {
    const { failures, isScheduled, keyHash, notBeforeMs: dueMs, reason, suspicion, wasAbandoned, worker } = run
    const wait = isScheduled ? Wait.deferral : dueMs > 0 ? Wait.backoff : Wait.none
    const isNew = failures === 0 && suspicion === 0 && !wasAbandoned
    const history = isNew ? NO_HISTORY : { failures, reason, suspicion, wasAbandoned, worker }
    this.park({ offset: run.first, wait, dueMs, keyHash, history })
    if (run.first === run.last) run.isFinished = true
    else run.first++
  }

  // ---- order ------------------------------------------------------------------------------------------------

  /**
   * Indexes some of the parked records after loading, after a redrive, or after ordering has been enabled. Returns the
   * offsets, in ascending order, whose keys must be read and passed to `setKey`. Call `settle` afterward.
   */
  indexKeys(): readonly number[] {
    const limit = Math.min(this.#unindexed, STEP_RECORDS)
    const records = this.parked.select(this.#unindexedFrom, limit, (page, at) => page.turnAt(at) === Turn.unknown)
    const unkeyed: number[] = []
    for (const { keyHash, offset } of records) {
      if (unkeyed.length === 0) this.#unindexedFrom = offset
      if (keyHash === undefined) unkeyed.push(offset)
      else {
        this.parked.setTurn(offset, this.#enter(keyHash, offset))
        this.#unindexed--
      }
    }
    for (const run of this.states.runs) {
      if (run.keyHash !== undefined || run.isDead || run.isUnscanned || isAvailable(run)) continue
      for (let offset = run.first; offset <= run.last; offset++) unkeyed.push(offset)
    }
    return unkeyed.sort((a, b) => a - b)
  }

  /** Does nothing if the record has been finished. */
  setKey(offset: number, keyHash: number): void {
    this.parked.setKey(offset, keyHash)
    for (const run of this.states.within({ first: offset, last: offset })) run.keyHash = keyHash
  }

  /** Has the waiting records read again before any is delivered, also by a new leader. Call `setOrdered` afterward. */
  forgetKeys(): void {
    this.setOrdered(false, false)
    this.parked.forgetUntimedKeys()
    for (const run of this.states.runs) if (isAvailable(run)) run.keyHash = undefined
    this.states.commit()
  }

  /** Does nothing unless the record is parked without a due time, and has never failed. */
  setDueTime(offset: number, dueMs: number): void {
    const [record] = this.parked.select(offset, 1)
    if (record?.offset !== offset || record.wait !== Wait.none || record.history.failures > 0) return
    this.remove(record)
    this.park({ ...record, wait: Wait.header, dueMs })
  }

  /** Parks the available records whose turn it may not be, and passes each free key on to its next record. */
  #enforceOrder(keys: KeyIndex, now: Instant): void {
    const { parked, states } = this
    const sizeBefore = parked.size
    this.#updateActive(keys, now)
    this.#hasUnkeyedRuns = false
    for (const run of states.runs) {
      const { keyHash } = run
      if (keyHash === undefined) {
        while (isAvailable(run) && !run.isFinished && parked.size - sizeBefore < STEP_RECORDS) this.#parkFirst(run)
        this.#hasUnkeyedRuns ||= !run.isFinished && !run.isUnscanned && !run.isDead
      } else if (keyHash !== NO_KEY && isAvailable(run)) {
        const first = Math.min(keys.firstOf(keyHash), this.#firstDeadOf(keyHash))
        if (this.#active.countOf(keyHash) === 1 && first > run.first) continue
        while (!run.isFinished) this.#parkFirst(run)
      }
    }
    if (parked.size === sizeBefore) return
    states.commit()
    this.#updateActive(keys, now)
  }

  #isBlocked(keyHash: number, offset: number): boolean {
    return this.#active.countOf(keyHash) > 0 || this.#firstDeadOf(keyHash) < offset
  }

  #firstDeadOf(keyHash: number): number {
    return Math.min(this.#active.firstDeadOf(keyHash), this.deadKeys.firstOf(keyHash))
  }

  #updateActive(keys: KeyIndex, now: Instant): void {
    for (const keyHash of this.#active.update(this.states.runs)) {
      const first = keys.firstOf(keyHash)
      if (first === Infinity) continue
      if (this.#isBlocked(keyHash, first)) this.parked.setTurn(first, Turn.blocked)
      else this.#turns.release(first, now)
    }
  }

  /** Adds a record to the index, and returns its turn. */
  #enter(keyHash: number, offset: number): Turn {
    if (keyHash === NO_KEY) return Turn.next
    const first = this.#keys!.firstOf(keyHash)
    this.#keys!.add(keyHash, offset)
    if (first < offset || this.#isBlocked(keyHash, offset)) return Turn.blocked
    if (first < Infinity) this.parked.setTurn(first, Turn.blocked)
    return Turn.next
  }

  #updateFirst(keyHash: number): void {
    const first = this.#keys!.firstOf(keyHash)
    if (first < Infinity) this.parked.setTurn(first, this.#isBlocked(keyHash, first) ? Turn.blocked : Turn.next)
  }
}

function isFirstOfKey(turn: Turn): boolean {
  return turn === Turn.next || turn === Turn.inLine
}
