// Enforces the rate limit of one share group on its coordinator. This module performs no I/O.
//
// A partition leader gets permits before it acquires records, and reports how many it has used once they are delivered.
// A permit is free again one period after that report, so a delay between grant and delivery cannot cause a burst.

import type { Clock } from '../../../src/lib/ports.ts'
import type { RateLimit } from './share-settings.ts'

/** A leader must deliver within this time of its request. Without a report, all permits count as used at its end. */
export const PERMIT_LEASE_MS = 5_000
/** Uses within this fraction of the period share an entry, which bounds the stored state. */
const ENTRIES_PER_PERIOD = 64
const WAIT_MS_MAX = 1_000
const REPORT_WAIT_MS = 10
/** A partition loses its place in the line if it asks again this much later than it was told to. */
const LATENESS_MS = 250

export interface PermitRequest {
  readonly topicId: string
  readonly partition: number
  /** A random number that identifies the grant. */
  readonly grant: number
  /** The number of permits to grant, or 0 for a report. */
  readonly wanted: number
  readonly used: number
}

export interface Permits {
  readonly granted: number
  /** If nothing is granted, the time until the next request. */
  readonly waitMs: number
}

export const NO_PERMITS: Permits = { granted: 0, waitMs: 0 }

/** The number of permits that were used up to each Unix time. */
export interface RateRecord {
  readonly counts: readonly number[]
  readonly timesMs: readonly number[]
}

interface Use {
  count: number
  atMs: number
}

export class RateWindow {
  readonly #clock: Clock
  /** In order of monotonic time. */
  #uses: Use[]
  /** The grants without a report, each with the end of its lease, in that order. */
  readonly #open = new Map<number, Use>()
  /** The partitions that wait for permits, in order, and when each loses its place. */
  readonly #line = new Map<string, number>()

  constructor(clock: Clock, stored: RateRecord | null) {
    this.#clock = clock
    this.#uses = (stored?.counts ?? [])
      .map((count, index) => ({
        count,
        atMs: clock.monotonicMs() + Math.min(stored!.timesMs[index]! - clock.wallMs(), PERMIT_LEASE_MS)
      }))
      .sort(byTime)
  }

  toStored(): RateRecord {
    const open = [...this.#open.values()]
    const uses = open.length === 0 ? this.#uses : [...this.#uses, { count: total(open), atMs: open.at(-1)!.atMs }]
    const toWallMs = this.#clock.wallMs() - this.#clock.monotonicMs()
    return { counts: uses.map(({ count }) => count), timesMs: uses.map(({ atMs }) => Math.ceil(atMs + toWallMs)) }
  }

  /** Divides the free permits among the waiting partitions. If there are too few, the first in the line get one each. */
  take({ grant, partition, topicId, wanted }: PermitRequest, limit: RateLimit): Permits {
    const nowMs = this.#clock.monotonicMs()
    const key = `${topicId} ${partition}`
    this.#line.set(key, Infinity)
    this.#expire(nowMs, limit)
    const place = [...this.#line.keys()].indexOf(key)
    const free = limit.max - total(this.#uses) - total(this.#open.values())
    if (place >= free) {
      const waitMs = Math.ceil(Math.min(this.#timeUntilFree(place + 1, nowMs, limit), WAIT_MS_MAX))
      this.#line.set(key, nowMs + waitMs + LATENESS_MS)
      return { granted: 0, waitMs }
    }
    const granted = Math.min(wanted, Math.ceil(free / this.#line.size))
    this.#line.delete(key)
    this.#open.set(grant, { count: granted, atMs: nowMs + PERMIT_LEASE_MS })
    return { granted, waitMs: 0 }
  }

  report({ grant, used }: PermitRequest, limit: RateLimit): void {
    const count = Math.min(used, this.#open.get(grant)?.count ?? 0)
    this.#open.delete(grant)
    if (count > 0) this.#add({ count, atMs: this.#clock.monotonicMs() }, limit)
  }

  #add({ atMs, count }: Use, { durationMs }: RateLimit): void {
    const slotOf = (ms: number) => Math.floor((ms * ENTRIES_PER_PERIOD) / durationMs)
    const near = this.#uses.findLast((use) => slotOf(use.atMs) === slotOf(atMs))
    if (near === undefined) this.#uses = [...this.#uses, { count, atMs }].sort(byTime)
    else Object.assign(near, { count: near.count + count, atMs: Math.max(near.atMs, atMs) })
  }

  #expire(nowMs: number, limit: RateLimit): void {
    for (const [grant, use] of this.#open) if (use.atMs <= nowMs && this.#open.delete(grant)) this.#add(use, limit)
    for (const [key, untilMs] of this.#line) if (untilMs < nowMs) this.#line.delete(key)
    this.#uses = this.#uses.filter(({ atMs }) => atMs + limit.durationMs > nowMs)
  }

  /** Returns the earliest time after which a turn may come. Open grants may turn out to be unused. */
  #timeUntilFree(permits: number, nowMs: number, { durationMs, max }: RateLimit): number {
    if (permits > max) return Math.floor((permits - 1) / max) * durationMs
    let missing = permits - (max - total(this.#uses))
    const freeing = missing > 0 ? this.#uses.find(({ count }) => (missing -= count) <= 0) : undefined
    return freeing === undefined ? Math.min(REPORT_WAIT_MS, durationMs) : freeing.atMs + durationMs - nowMs
  }
}

function total(uses: Iterable<Use>): number {
  let sum = 0
  for (const { count } of uses) sum += count
  return sum
}

function byTime(a: Use, b: Use): number {
  return a.atMs - b.atMs
}
