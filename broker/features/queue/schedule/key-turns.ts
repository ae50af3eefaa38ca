// Makes the keys of an ordered queue take turns. It performs no I/O.
//
// A job that was blocked becomes ready when its key is released, and joins a line. If it went by its offset, the keys
// with the oldest backlogs would take every slot. The line is not stored: after a failover, each key's first job goes by
// its offset.

import { Turn, Wait, type Instant, type ParkedRecord } from './parked-page.ts'
import type { ParkedRecords } from './parked-records.ts'

/** It is stale unless its record is still parked with `Turn.inLine`. */
interface Place {
  readonly offset: number
  /** When the key was released, on the monotonic clock. */
  readonly readyMs: number
}

/**
 * Turns scatter the jobs over the log, so each can cost a page write and the read of a batch. After this many, jobs go by
 * their offsets for the rest of the second.
 */
const TURNS_PER_SECOND_MAX = 250
/** How many places each release then gives up. All at once could block the event loop. */
const STEP_PLACES = 64
const PLACE_BYTES = 48

export class KeyTurns {
  readonly #parked: ParkedRecords
  /** The line starts at `#head`. */
  #line: Place[] = []
  #head = 0
  #second = { endMs: -Infinity, turns: 0 }

  constructor(parked: ParkedRecords) {
    this.#parked = parked
  }

  get memoryBytes(): number {
    return (this.#line.length - this.#head) * PLACE_BYTES
  }

  /** `offset` is the first parked record of a key that nothing blocks any longer. */
  release(offset: number, now: Instant): void {
    const parked = this.#parked
    const { record, state } = parked.find(offset, now)!
    if (state === 'ready') return
    const isOverLimit = this.#second.turns >= TURNS_PER_SECOND_MAX && now.monotonicMs < this.#second.endMs
    if (isOverLimit) this.#giveUpPlaces()
    // A job that has run before is ordered by the end of its deferral or backoff.
    const hasRun = record.wait === Wait.deferral || record.wait === Wait.backoff
    if (isOverLimit || hasRun || state !== 'blocked') return parked.setTurn(offset, Turn.next)
    parked.setTurn(offset, Turn.inLine)
    this.#line.push({ offset, readyMs: now.monotonicMs })
    // Canceled jobs leave stale places, which a paused queue never reaches.
    if (this.#line.length - this.#head > 2 * parked.size) this.#dropStalePlaces()
  }

  /**
   * Returns the first job in line. One that cannot be delivered gives up its place, so that it holds up no other. That
   * includes a job that is no longer due, because the wall clock was set back.
   */
  first(
    now: Instant,
    canDeliver: (offset: number) => boolean
  ): { readonly record: ParkedRecord; readonly readyMs: number } | undefined {
    while (this.#head < this.#line.length) {
      const { offset, readyMs } = this.#line[this.#head]!
      if (this.#isInLine(offset)) {
        const { record, state } = this.#parked.find(offset, now)!
        if (state === 'ready' && canDeliver(offset)) return { record, readyMs }
      }
      this.#removeFirst()
      if (now.monotonicMs >= this.#second.endMs) this.#second = { endMs: now.monotonicMs + 1_000, turns: 0 }
      this.#second.turns++
    }
    return undefined
  }

  #isInLine(offset: number): boolean {
    return this.#parked.turnOf(offset) === Turn.inLine
  }

  #removeFirst(): void {
    const { offset } = this.#line[this.#head++]!
    if (this.#isInLine(offset)) this.#parked.setTurn(offset, Turn.next)
    if (2 * this.#head < this.#line.length) return
    this.#line = this.#line.slice(this.#head)
    this.#head = 0
  }

  #giveUpPlaces(): void {
    for (let left = STEP_PLACES; left > 0 && this.#head < this.#line.length; left--) this.#removeFirst()
  }

  #dropStalePlaces(): void {
    const kept = new Map<number, Place>()
    for (const place of this.#line.slice(this.#head)) if (this.#isInLine(place.offset)) kept.set(place.offset, place)
    this.#line = [...kept.values()]
    this.#head = 0
  }
}
