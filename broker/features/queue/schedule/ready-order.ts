// Orders jobs by the time at which they became ready. It performs no I/O.
//
// A timed job becomes ready when its delay, deferral or backoff ends, or when its key is released (see key-turns.ts).
// Any other job is backlog, and became ready when it arrived. An acquisition takes the lowest available offsets, which is
// the order of the backlog. A timed job therefore stays parked until an acquisition has room for it and for all jobs
// that became ready before it.

import { isAvailable } from '../record-runs.ts'
import { countFound, type Eligibility } from '../record-states.ts'
import type { Arrivals } from './arrivals.ts'
import { Wait, type Instant, type ParkedRecord } from './parked-page.ts'
import { SPARE_RUNS, type Parking } from './parking.ts'

/**
 * In exact order, each job can cost a page write and the read of a batch. A queue that is this far behind would never
 * catch up, so it delivers the jobs that have waited at least half as long as the oldest one in a single round.
 */
const BEHIND = { jobs: 4_096, ms: 1_000 }
/** Covers the rounding error of converting between the clocks. */
const ROUNDING_MS = 0.01

/** The timed jobs that are next. They are delivered in offset order. */
interface Round {
  readonly dueBy: Instant
  /** The backlog before this offset goes first. */
  readonly backlogEnd: number
  /** True if they were due before this leader loaded the partition, so that the backlog may be older or newer. */
  readonly isInherited: boolean
}

export class ReadyOrder<Holder> {
  readonly #parking: Parking<Holder>
  readonly #arrivals: Arrivals
  #round: Round | undefined
  /**
   * The offset after the jobs that were selected for the last acquisition. If its size limit has left some, they go
   * next. Otherwise jobs with lower offsets could overtake them forever.
   */
  #selectedEnd = 0
  /**
   * Inherited timed jobs and the inherited backlog take turns, so that frequent failovers starve neither. So do released
   * keys and the backlog. Otherwise a key would get one job for each pass through the backlog.
   */
  #isBacklogTurn = false
  /** Counting takes a pass over the pages, so it is not repeated for each round. */
  #ready = { count: 0, atMs: -Infinity }

  constructor(parking: Parking<Holder>, arrivals: Arrivals) {
    this.#parking = parking
    this.#arrivals = arrivals
  }

  /**
   * Makes the next `maxRecords` jobs the lowest available ones, or one job if that is 0. Records from `deliverableEnd`
   * on cannot be acquired, so no job waits for them.
   */
  promote(rules: Eligibility<Holder>, maxRecords: number, deliverableEnd: number, now: Instant): void {
    const { states } = this.#parking
    const demand = Math.max(maxRecords, 1)
    this.#promoteBacklog(rules, demand, now)
    if (states.nextDeadlineMs > now.monotonicMs && this.#overdueMs(now) < 0) return
    if (states.available(rules, Math.min(this.#selectedEnd, deliverableEnd), 1) > 0) return
    const end =
      this.#endUnparkedWaits(rules, deliverableEnd, now) ?? this.#promoteTimed(rules, demand, deliverableEnd, now)
    this.#selectedEnd = demand > 1 ? end : 0
    if (maxRecords > 0) this.#isBacklogTurn = !this.#isBacklogTurn
  }

  #promoteBacklog(rules: Eligibility<Holder>, demand: number, now: Instant): void {
    const parking = this.#parking
    const { parked, states } = parking
    while (parked.hasBacklog(now)) {
      const lowest = parked.nextBacklog(now, 1)[0]!.offset
      const spare = states.runs.filter((run) => isAvailable(run) && !states.setAside.has(run.first)).length
      const room = Math.min(rules.unfinishedMax - states.started, rules.unfinishedMax + SPARE_RUNS - spare)
      const missing = demand - states.available(rules, lowest, demand)
      if (room <= 0 || missing <= 0 || lowest >= parking.indexedEnd) break
      const count = Math.min(Math.max(missing, SPARE_RUNS - spare), room)
      for (const [index, record] of parked.nextBacklog(now, count).entries()) {
        if (record.offset >= parking.indexedEnd) break
        // The wall clock could be set back before a spare record is delivered.
        if (index >= missing && record.wait === Wait.header) break
        parking.unpark(record)
      }
      states.commit()
    }
  }

  /** Handles the timed jobs that found no room in a page. Returns undefined unless they are next. */
  #endUnparkedWaits(rules: Eligibility<Holder>, deliverableEnd: number, now: Instant): number | undefined {
    const { states } = this.#parking
    const overdueMs = now.monotonicMs - states.nextDeadlineMs
    if (overdueMs < 0 || (overdueMs < this.#overdueMs(now) && states.started < rules.unfinishedMax)) return undefined
    const end = Math.min(this.#arrivals.endAt(states.nextDeadlineMs), deliverableEnd)
    if (states.available(rules, end, 1) === 0) states.endBackoffs(now.monotonicMs)
    return 0
  }

  /** Returns the offset after the selected jobs, or 0 if no timed job is among them. */
  #promoteTimed(rules: Eligibility<Holder>, demand: number, deliverableEnd: number, now: Instant): number {
    const parking = this.#parking
    const { states } = parking
    const find = states.finder(rules)
    let room = Math.min(demand, rules.unfinishedMax - states.started)
    let selectedEnd = 0
    while (room > 0 && this.#overdueMs(now) >= 0) {
      const { backlogEnd, records } = this.#next(room, now)
      for (const record of records) {
        const end = Math.max(Math.min(backlogEnd, deliverableEnd), record.offset + 1, selectedEnd)
        room = record.offset < parking.indexedEnd ? room - countFound(find, selectedEnd, end, room) : 0
        if (room-- <= 0) break
        parking.unpark(record)
        selectedEnd = end
      }
    }
    if (selectedEnd > 0) states.commit()
    return selectedEnd
  }

  /** Returns how long the oldest timed job has been ready. It is negative if none is. */
  #overdueMs(now: Instant): number {
    const readyMs = this.#parking.firstInLine(now)?.readyMs ?? Infinity
    return Math.max(now.monotonicMs - readyMs, this.#parking.parked.overdueMs(now))
  }

  /** Returns the next timed jobs, and the end of the backlog that goes before them. A timed job must be ready. */
  #next(limit: number, now: Instant): { readonly records: readonly ParkedRecord[]; readonly backlogEnd: number } {
    const inLine = this.#parking.firstInLine(now)
    if (inLine !== undefined && now.monotonicMs - inLine.readyMs > this.#parking.parked.overdueMs(now)) {
      return { records: [inLine.record], backlogEnd: this.#isBacklogTurn ? this.#arrivals.endAt(inLine.readyMs) : 0 }
    }
    const records = this.#nextDue(limit, now)
    const { backlogEnd, isInherited } = this.#round!
    return { records, backlogEnd: isInherited && !this.#isBacklogTurn ? 0 : backlogEnd }
  }

  /** A delay, deferral or backoff must have ended. */
  #nextDue(limit: number, now: Instant): readonly ParkedRecord[] {
    const { parked } = this.#parking
    const dueBy = this.#round?.dueBy
    // After the wall clock was set back, the rest of the round may no longer be due.
    const rest = dueBy !== undefined && dueBy.wallMs <= now.wallMs ? parked.nextTimed(dueBy, limit) : []
    if (rest.length > 0) return rest
    const overdueMs = parked.overdueMs(now)
    const agoMs = Math.max(this.#isBehind(overdueMs, now) ? overdueMs / 2 : overdueMs - ROUNDING_MS, 0)
    const readyMs = now.monotonicMs - overdueMs + ROUNDING_MS
    this.#round = {
      dueBy: { wallMs: now.wallMs - agoMs, monotonicMs: now.monotonicMs - agoMs },
      backlogEnd: this.#arrivals.endAt(readyMs),
      isInherited: readyMs < this.#arrivals.loadedMs
    }
    return parked.nextTimed(this.#round.dueBy, limit)
  }

  #isBehind(overdueMs: number, now: Instant): boolean {
    const { parked } = this.#parking
    if (overdueMs < BEHIND.ms || parked.size - parked.sizeByWait[Wait.none] < BEHIND.jobs) return false
    if (now.monotonicMs >= this.#ready.atMs + BEHIND.ms)
      this.#ready = { count: parked.counts(now).ready, atMs: now.monotonicMs }
    return this.#ready.count >= BEHIND.jobs
  }
}
