// Sends the heartbeats of a group member, and detects when the event loop was blocked.
//
// Buffered records are delivered without yielding to the event loop, so synchronous handlers can block it for their
// combined duration. After such a stall, the consumer waits for a heartbeat response before it delivers the next
// record.

import { deferred, type Deferred } from '../../lib/base/async.ts'
import { every } from '../../lib/base/background-task.ts'
import type { Lifetime } from '../lifetime.ts'

const INTERVAL_MS = 1_000
/** A gap between two heartbeats that exceeds this time is considered a stall. */
const STALL_MS = 2_000
/** The maximum time to wait for the coordinator after the event loop was blocked. */
const CATCH_UP_TIMEOUT_MS = 5_000

export class GroupHeartbeats {
  readonly #lifetime: Lifetime
  readonly #send: (number: number) => void
  #number = 0
  #sentMs: number
  #acknowledgedMs: number
  #hadGap = false
  #awaited: { readonly number: number; readonly acknowledged: Deferred<void> } | undefined

  constructor(lifetime: Lifetime, send: (number: number) => void) {
    this.#lifetime = lifetime
    this.#send = send
    this.#sentMs = this.#acknowledgedMs = lifetime.clock.monotonicMs()
    every(this.#lifetime, INTERVAL_MS, () => this.#sendHeartbeat())
  }

  /** True if a stall has occurred since the last `catchUp`. */
  get hasStalled(): boolean {
    return this.#hadGap || this.#lifetime.clock.monotonicMs() - this.#sentMs > STALL_MS
  }

  /** The time since the coordinator last responded. */
  get silenceMs(): number {
    return this.#lifetime.clock.monotonicMs() - this.#acknowledgedMs
  }

  /** Sends a heartbeat immediately. Resolves when the coordinator has acknowledged it, or after a timeout. */
  async catchUp(): Promise<void> {
    const acknowledged = deferred<void>()
    this.#awaited = { number: this.#number + 1, acknowledged }
    const cancel = this.#lifetime.after(CATCH_UP_TIMEOUT_MS, () => {
      acknowledged.resolve()
    })
    this.#sendHeartbeat()
    this.#hadGap = false
    await this.#lifetime.within(acknowledged.promise)
    cancel()
  }

  /**
   * Called when the coordinator acknowledges heartbeat `number`. Also called, without `number`, when the coordinator
   * accepts a stream.
   */
  acknowledge(number = Infinity): void {
    this.#acknowledgedMs = this.#lifetime.clock.monotonicMs()
    if (this.#awaited === undefined || number < this.#awaited.number) return
    this.#awaited.acknowledged.resolve()
    this.#awaited = undefined
  }

  #sendHeartbeat(): void {
    this.#hadGap = this.hasStalled
    this.#sentMs = this.#lifetime.clock.monotonicMs()
    this.#send(++this.#number)
  }
}
