// Divides a rate in bytes per second among several flows, with a token bucket and deficit round robin.
//
// A flow may transfer data while its balance is positive. Batches cannot be split, so a flow can overdraw its balance.
// The excess is taken from the bucket at once, which keeps the total rate exact, and the flow skips turns until it has
// repaid the excess, which keeps the shares equal regardless of batch sizes.

import type { Clock, Timers } from '../../../src/lib/ports.ts'

/** A flow receives this much of the rate per turn. Small turns keep the traffic smooth. */
const QUANTUM_MS = 20
const QUANTUM_BYTES_MIN = 1024
const QUANTUM_BYTES_MAX = 512 * 1024
/** The capacity of the bucket. It compensates for late timers, and limits the burst after an idle period. */
const BURST_MS = 100
const WAIT_MS_MIN = 5
/** How often waiting flows are checked for a changed rate, or for being no longer limited. */
const RECHECK_MS = 100

export interface Flow {
  /** The number of bytes that the flow may transfer. It is negative after an overdraft. Changed by `SharedRate`. */
  balance: number
  /** The number of turns' worth of bytes that the flow collects in advance, to cover a network round trip. */
  readonly turnsAhead: number
  /** Returns false once the rate no longer applies to the flow. */
  isLimited(): boolean
  /** Called when a waiting flow's balance has risen above 0, or the flow is no longer limited. */
  wake(): void
}

export class SharedRate {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #bytesPerSecond: () => number
  /** The flows that are waiting for a turn, in order. */
  readonly #waiting = new Set<Flow>()
  #tokens = 0
  #refilledMs = -Infinity
  #recheckedMs = -Infinity
  #isScheduled = false

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#timers = timers
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Raises the flow's balance if it is low, now or in a later turn. Only a later turn calls its `wake`. */
  request(flow: Flow): void {
    if (this.#waiting.has(flow) || !this.#isLow(flow)) return
    this.#waiting.add(flow)
    this.#serve(flow)
  }

  /**
   * Charges a transfer to the flow. A transfer that began without a balance is not charged. It comes from a sender that
   * does not apply the limit, such as an older release, and would otherwise block all other flows indefinitely.
   */
  spend(flow: Flow, bytes: number): void {
    if (flow.balance <= 0) return
    this.#refill()
    this.#tokens -= Math.max(bytes - flow.balance, 0)
    flow.balance -= bytes
  }

  /** Removes a flow from the queue, and returns its unused balance to the bucket. */
  release(flow: Flow): void {
    this.#waiting.delete(flow)
    this.#tokens += Math.max(flow.balance, 0)
    flow.balance = 0
  }

  get #quantum(): number {
    const bytes = Math.ceil((this.#bytesPerSecond() * QUANTUM_MS) / 1000)
    return Math.min(Math.max(bytes, QUANTUM_BYTES_MIN), QUANTUM_BYTES_MAX)
  }

  #isLow({ balance, turnsAhead }: Flow): boolean {
    return balance <= turnsAhead * this.#quantum
  }

  #refill(): void {
    const nowMs = this.#clock.monotonicMs()
    const perMs = this.#bytesPerSecond() / 1000
    this.#tokens = Math.min(this.#tokens + (nowMs - this.#refilledMs) * perMs, BURST_MS * perMs)
    this.#refilledMs = nowMs
  }

  #serve(requester?: Flow): void {
    this.#refill()
    const quantum = this.#quantum
    let hasGranted = false
    for (const flow of this.#waiting) {
      // A flow that has just been served needs time to return to the queue. Until then, overdrawn flows get no turn,
      // because they would have the queue to themselves and repay their excess for free.
      if (this.#tokens <= 0 || (hasGranted && flow.balance + quantum <= 0)) break
      const granted = Math.min(Math.max(flow.balance + quantum, 0), quantum)
      flow.balance += quantum
      this.#tokens -= granted
      this.#waiting.delete(flow)
      if (this.#isLow(flow)) this.#waiting.add(flow)
      hasGranted ||= granted > 0
      if (granted > 0 && flow !== requester) flow.wake()
    }
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return
    this.#isScheduled = true
    const untilTokensMs = Math.ceil((-this.#tokens * 1000) / this.#bytesPerSecond())
    this.#timers.after(Math.min(Math.max(untilTokensMs, WAIT_MS_MIN), RECHECK_MS), () => {
      this.#isScheduled = false
      this.#releaseUnlimited()
      this.#serve()
    })
  }

  #releaseUnlimited(): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#recheckedMs < RECHECK_MS) return
    this.#recheckedMs = nowMs
    for (const flow of this.#waiting) {
      if (flow.isLimited()) continue
      this.release(flow)
      flow.wake()
    }
  }
}
