// The parked records of a share partition, in offset order. Pages split and merge like the leaves of a B-tree, so that
// memory follows the number of records however far apart they are, and one change rewrites one page. It performs no I/O.

import type { Fault } from '../../../../src/lib/base/error-code.ts'
import { SetAside } from '../set-aside.ts'
import { MinTree } from './min-tree.ts'
import {
  PAGE_HISTORY_MAX,
  PAGE_RECORDS_MAX,
  ParkedPage,
  Turn,
  Wait,
  type Instant,
  type ParkedCounts,
  type ParkedRecord,
  type ParkedState
} from './parked-page.ts'

const REASON_LENGTH_MAX = 256
/** Once the histories of a partition have this many characters, further records are parked without their last error. */
const HISTORY_SIZE_MAX = 4 * 1024 * 1024

/** The earliest due times of the timed records on each clock, and of the backlog on the wall clock. */
type Earliest<Value> = Readonly<Record<'backlog' | 'monotonic' | 'wall', Value>>

const NEVER: Instant = { wallMs: Infinity, monotonicMs: Infinity }

interface Slot {
  readonly page: ParkedPage
  /** Covers the records that are not blocked, in line or set aside. Undefined after a change. */
  earliest: Earliest<number> | undefined
}

export class ParkedRecords {
  size = 0
  memoryBytes = 0
  /** The number of records with each `Wait`. */
  readonly sizeByWait: [number, number, number, number] = [0, 0, 0, 0]
  readonly #onChanged: (page: number) => void
  /** In offset order. No page is empty. */
  readonly #slots: Slot[] = []
  readonly #byNumber: (ParkedPage | undefined)[] = []
  #historySize = 0
  /** Indexes `Slot.earliest`. Undefined after a page has been added or removed. */
  #trees: Earliest<MinTree> | undefined
  #setAside = SetAside.NONE
  /** The positions of the slots that have changed since the trees were updated. */
  #outdated: number[] = []

  /** `onChanged` is called when a page must be stored again, or deleted. */
  constructor(onChanged: (page: number) => void) {
    this.#onChanged = onChanged
  }

  /** Infinity if there are no records. */
  get firstOffset(): number {
    return this.#slots[0]?.page.offsetAt(0) ?? Infinity
  }

  loadPage(number: number, bytes: Uint8Array, now: Instant): Fault | undefined {
    const decoded = ParkedPage.decode(number, bytes, now)
    if (!decoded.ok) return decoded.fault
    const page = decoded.value
    this.#attach(this.#positionOf(page.lastOffset), page)
    for (let index = 0; index < page.size; index++) this.sizeByWait[page.waitAt(index)]++
    return undefined
  }

  encodePage(number: number, now: Instant): Uint8Array | undefined {
    return this.#byNumber[number]?.encode(now)
  }

  // ---- changes ----------------------------------------------------------------------------------------------

  /** The offset must not be parked already. */
  add(record: ParkedRecord, turn: Turn): void {
    const { history, offset } = record
    let position = Math.min(this.#positionOf(offset), this.#slots.length - 1)
    let page = this.#slots[position]?.page
    // Records mostly arrive in offset order. A split would leave every page half empty.
    if (page === undefined || (page.size === PAGE_RECORDS_MAX && offset > page.lastOffset)) {
      page = this.#newPage()
      this.#attach(++position, page)
    }
    const length = this.#historySize < HISTORY_SIZE_MAX ? REASON_LENGTH_MAX : 0
    const fits = history.reason.length <= length
    this.#account(page, -1)
    page.insert(fits ? record : { ...record, history: { ...history, reason: history.reason.slice(0, length) } }, turn)
    this.#account(page, 1)
    this.sizeByWait[record.wait]++
    this.#invalidate(position)
    this.#onChanged(page.number)
    if (page.size > PAGE_RECORDS_MAX || page.historySize > PAGE_HISTORY_MAX) this.#rebuild(position, 1)
  }

  /** The offset must be parked. Returns the turn that it had. */
  remove(offset: number): Turn {
    const position = this.#positionOf(offset)
    const { page } = this.#slots[position]!
    const index = page.indexOf(offset)
    const turn = page.turnAt(index)
    this.sizeByWait[page.waitAt(index)]--
    this.size--
    page.removeAt(index)
    this.#invalidate(position)
    this.#onChanged(page.number)
    if (page.size === 0) this.#rebuild(position, 1)
    else if (this.#canMerge(position - 1)) this.#rebuild(position - 1, 2)
    else if (this.#canMerge(position)) this.#rebuild(position, 2)
    return turn
  }

  /** The offset must be parked. */
  setTurn(offset: number, turn: Turn): void {
    const position = this.#positionOf(offset)
    const { page } = this.#slots[position]!
    page.setTurn(page.indexOf(offset), turn)
    this.#invalidate(position)
  }

  /** Does nothing unless the offset is parked. */
  setKey(offset: number, keyHash: number): void {
    if (!this.has(offset)) return
    const { page } = this.#slots[this.#positionOf(offset)]!
    page.setKey(page.indexOf(offset), keyHash)
    this.#onChanged(page.number)
  }

  /** Removes the records from `offset` on. */
  truncateTo(offset: number): void {
    while ((this.#slots.at(-1)?.page.lastOffset ?? -1) >= offset) this.remove(this.#slots.at(-1)!.page.lastOffset)
  }

  /** Stores the deferrals and backoffs again, whose Unix times depend on the wall clock. */
  rewriteRelative(): void {
    for (const { page } of this.#slots) {
      const { monotonicMs } = page.earliest((index) => page.waitAt(index) !== Wait.none)
      if (monotonicMs < Infinity) this.#onChanged(page.number)
    }
  }

  /** Forgets the keys of the records that have no due time. */
  forgetUntimedKeys(): void {
    for (const { page } of this.#slots) {
      for (let index = 0; index < page.size; index++)
        if (page.waitAt(index) === Wait.none) page.setKey(index, undefined)
      this.#onChanged(page.number)
    }
  }

  forgetTurns(): void {
    for (const [position, { page }] of this.#slots.entries()) {
      for (let index = 0; index < page.size; index++) page.setTurn(index, Turn.unknown)
      this.#invalidate(position)
    }
  }

  /** These offsets are still counted and listed, but no other query finds them ready. */
  setAside(offsets: SetAside): void {
    for (const { first, last } of [...this.#setAside.ranges, ...offsets.ranges]) {
      const end = Math.min(this.#positionOf(last) + 1, this.#slots.length)
      for (let position = this.#positionOf(first); position < end; position++) this.#invalidate(position)
    }
    this.#setAside = offsets
  }

  // ---- queries ----------------------------------------------------------------------------------------------

  /** Returns how long it takes until a record that is not blocked is due: 0 if one is, and Infinity if there is none. */
  untilReadyMs(now: Instant): number {
    if (this.size === 0) return Infinity
    return Math.max(Math.min(this.#updateTrees().backlog.min - now.wallMs, -this.overdueMs(now)), 0)
  }

  /** Returns how long the oldest timed record has been ready. It is negative if none is. */
  overdueMs(now: Instant): number {
    if (this.size === 0) return -Infinity
    const { monotonic, wall } = this.#updateTrees()
    return Math.max(now.wallMs - wall.min, now.monotonicMs - monotonic.min)
  }

  hasBacklog(now: Instant): boolean {
    return this.size > 0 && this.#updateTrees().backlog.min <= now.wallMs
  }

  /** Returns up to `limit` of the lowest ready records of the backlog. They are from one page, so there may be more. */
  nextBacklog(now: Instant, limit: number): readonly ParkedRecord[] {
    return this.#readyIn(this.#updateTrees().backlog.firstAtMost(now.wallMs), true, now, limit)
  }

  /** The same for the timed records that were due at `dueBy`. */
  nextTimed(dueBy: Instant, limit: number): readonly ParkedRecord[] {
    const { monotonic, wall } = this.#updateTrees()
    const position = Math.min(wall.firstAtMost(dueBy.wallMs), monotonic.firstAtMost(dueBy.monotonicMs))
    return this.#readyIn(position, false, dueBy, limit)
  }

  #readyIn(position: number, isBacklog: boolean, at: Instant, limit: number): readonly ParkedRecord[] {
    const page = this.#slots[position]?.page
    const ready: ParkedRecord[] = []
    if (page === undefined) return ready
    for (let index = 0; index < page.size && ready.length < limit; index++) {
      if (page.stateAt(index, at) === 'ready' && this.#isCandidate(page, index, isBacklog))
        ready.push(page.recordAt(index))
    }
    return ready
  }

  #isCandidate(page: ParkedPage, index: number, isBacklog: boolean): boolean {
    const turn = page.turnAt(index)
    if (turn === Turn.blocked || turn === Turn.inLine || page.isBacklogAt(index) !== isBacklog) return false
    return !this.#setAside.has(page.offsetAt(index))
  }

  has(offset: number): boolean {
    return this.turnOf(offset) !== undefined
  }

  /** Returns undefined unless the offset is parked. */
  turnOf(offset: number): Turn | undefined {
    const page = this.#slots[this.#positionOf(offset)]?.page
    const index = page?.indexOf(offset) ?? 0
    return page?.offsetAt(index) === offset ? page.turnAt(index) : undefined
  }

  find(offset: number, now: Instant): { readonly record: ParkedRecord; readonly state: ParkedState } | undefined {
    const page = this.#slots[this.#positionOf(offset)]?.page
    const index = page?.indexOf(offset) ?? 0
    if (page?.offsetAt(index) !== offset) return undefined
    return { record: page.recordAt(index), state: page.stateAt(index, now) }
  }

  /** Returns the first `limit` records at or after `from` that match. */
  select(
    from: number,
    limit: number,
    matches: (page: ParkedPage, index: number) => boolean = () => true,
    mayMatch: (page: ParkedPage) => boolean = () => true
  ): readonly ParkedRecord[] {
    const found: ParkedRecord[] = []
    for (let position = this.#positionOf(from); position < this.#slots.length && found.length < limit; position++) {
      const { page } = this.#slots[position]!
      if (!mayMatch(page)) continue
      for (let index = page.indexOf(from); index < page.size && found.length < limit; index++) {
        if (matches(page, index)) found.push(page.recordAt(index))
      }
    }
    return found
  }

  list(state: ParkedState, from: number, limit: number, now: Instant): readonly ParkedRecord[] {
    return this.select(
      from,
      limit,
      (page, index) => page.stateAt(index, now) === state,
      (page) => page.counts(now)[state] > 0
    )
  }

  /** Counts the records before the offset `end`. */
  counts(now: Instant, end = Infinity): ParkedCounts {
    const total = { scheduled: 0, retrying: 0, blocked: 0, ready: 0 }
    const position = this.#positionOf(end)
    const last = this.#slots[position]?.page
    for (let left = last?.indexOf(end) ?? 0; left > 0; left--) total[last!.stateAt(left - 1, now)]++
    for (const { page } of this.#slots.slice(0, position)) {
      const { blocked, ready, retrying, scheduled } = page.counts(now)
      total.scheduled += scheduled
      total.retrying += retrying
      total.blocked += blocked
      total.ready += ready
    }
    return total
  }

  // ---- pages ------------------------------------------------------------------------------------------------

  /** Returns the position of the first page that ends at or after `offset`. */
  #positionOf(offset: number): number {
    let low = 0
    for (let high = this.#slots.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.#slots[middle]!.page.lastOffset < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Numbers are reused, which keeps the number of keys in the coordinator's log small. */
  #newPage(): ParkedPage {
    const isDense = this.#slots.length === this.#byNumber.length
    return new ParkedPage(isDense ? this.#slots.length : this.#byNumber.findIndex((page) => page === undefined))
  }

  #attach(position: number, page: ParkedPage): void {
    this.#slots.splice(position, 0, { page, earliest: undefined })
    this.#byNumber[page.number] = page
    this.#account(page, 1)
    this.#trees = undefined
  }

  #account(page: ParkedPage, sign: -1 | 1): void {
    this.size += sign * page.size
    this.memoryBytes += sign * page.memoryBytes
    this.#historySize += sign * page.historySize
  }

  #canMerge(position: number): boolean {
    if (position < 0 || position + 1 >= this.#slots.length) return false
    const a = this.#slots[position]!.page
    const b = this.#slots[position + 1]!.page
    const size = a.size + b.size
    // Unused histories must not keep nearly empty pages apart.
    return size <= 4 || (size <= PAGE_RECORDS_MAX / 2 && a.historySize + b.historySize <= PAGE_HISTORY_MAX / 2)
  }

  /** Replaces `count` pages with as many as their records need, each with room to grow. */
  #rebuild(from: number, count: number): void {
    const old = this.#slots.splice(from, count).map(({ page }) => page)
    this.#trees = undefined
    for (const page of old) {
      this.#account(page, -1)
      this.#byNumber[page.number] = undefined
      this.#onChanged(page.number)
    }
    const records = old.flatMap((page) =>
      Array.from(
        { length: page.size },
        (_, index) => [page.recordAt(index), page.turnAt(index), page.isBacklogAt(index)] as const
      )
    )
    for (let position = from, next = 0; next < records.length; position++) {
      const page = this.#newPage()
      const hasRoom = () => page.size <= PAGE_RECORDS_MAX / 2 && page.historySize <= 0.75 * PAGE_HISTORY_MAX
      while (next < records.length && hasRoom()) page.insert(...records[next++]!)
      this.#attach(position, page)
      this.#onChanged(page.number)
    }
  }

  #invalidate(position: number): void {
    const slot = this.#slots[position]!
    if (slot.earliest !== undefined) this.#outdated.push(position)
    slot.earliest = undefined
  }

  #updateTrees(): Earliest<MinTree> {
    if (this.#trees === undefined) {
      this.#outdated = []
      this.#trees = {
        backlog: new MinTree(this.#slots.map((slot) => this.#earliestOf(slot).backlog)),
        wall: new MinTree(this.#slots.map((slot) => this.#earliestOf(slot).wall)),
        monotonic: new MinTree(this.#slots.map((slot) => this.#earliestOf(slot).monotonic))
      }
    }
    while (this.#outdated.length > 0) {
      const position = this.#outdated.pop()!
      const { backlog, monotonic, wall } = this.#earliestOf(this.#slots[position]!)
      this.#trees.backlog.set(position, backlog)
      this.#trees.wall.set(position, wall)
      this.#trees.monotonic.set(position, monotonic)
    }
    return this.#trees
  }

  #earliestOf(slot: Slot): Earliest<number> {
    if (slot.earliest !== undefined) return slot.earliest
    const { page } = slot
    const timed = page.backlogSize === page.size ? NEVER : page.earliest((at) => this.#isCandidate(page, at, false))
    const rest = page.backlogSize === 0 ? NEVER : page.earliest((at) => this.#isCandidate(page, at, true))
    // A deferral or backoff in the backlog has ended, and the monotonic clock is never set back.
    const backlog = rest.monotonicMs < Infinity ? 0 : rest.wallMs
    return (slot.earliest = { backlog, monotonic: timed.monotonicMs, wall: timed.wallMs })
  }
}
