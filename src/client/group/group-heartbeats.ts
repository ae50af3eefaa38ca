// Sends the heartbeats of a group member, and detects when the event loop was blocked.
//
// Buffered records are delivered without a turn of the event loop, so synchronous handlers can block it for the sum of
// their durations. After a stall the consumer therefore waits for the coordinator before it delivers the next record.

import { deferred, type Deferred } from '../../base/async.ts'
import type { Lifetime } from '../lifetime.ts'

const INTERVAL_MS = 1_000
/** A longer gap between two heartbeats is a stall. */
const STALL_MS = 2_000
/** Longest wait for the coordinator after a stall, ms. */
const CATCH_UP_TIMEOUT_MS = 5_000

export class GroupHeartbeats {
  readonly #lifetime: Lifetime
  readonly #send: (number: number) => void
  #number = 0
  #sentMs: number
  #hadGap = false
  #awaited: { readonly number: number; readonly acknowledged: Deferred<void> } | undefined

  constructor(lifetime: Lifetime, send: (number: number) => void) {
    this.#lifetime = lifetime
    this.#send = send
    this.#sentMs = lifetime.clock.monotonicMs()
    this.#beatLater()
  }

  /** True when heartbeats were overdue since the last `catchUp`. */
  get hasStalled(): boolean {
    return this.#hadGap || this.#lifetime.clock.monotonicMs() - this.#sentMs > STALL_MS
  }

  /** Resolves when the coordinator has renewed the session, or has not responded in time. */
  async catchUp(): Promise<void> {
    const acknowledged = deferred<void>()
    this.#awaited = { number: this.#number + 1, acknowledged }
    const cancel = this.#lifetime.after(CATCH_UP_TIMEOUT_MS, () => {
      acknowledged.resolve()
    })
    this.#beat()
    this.#hadGap = false
    await this.#lifetime.within(acknowledged.promise)
    cancel()
  }

  /** The coordinator has received the heartbeat with this number, or without a number has accepted a new stream. */
  acknowledge(number = Infinity): void {
    if (this.#awaited === undefined || number < this.#awaited.number) return
    this.#awaited.acknowledged.resolve()
    this.#awaited = undefined
  }

  #beat(): void {
    this.#hadGap = this.hasStalled
    this.#sentMs = this.#lifetime.clock.monotonicMs()
    this.#send(++this.#number)
  }

  #beatLater(): void {
    this.#lifetime.after(INTERVAL_MS, () => {
      this.#beat()
      this.#beatLater()
    })
  }
}
