// Tracks the heartbeats of a client that has joined a group over a gRPC stream. When the stream closes, the client has
// either exited or become unresponsive, for example because its event loop is blocked. The session tells these cases
// apart. An unresponsive client keeps its partitions, but a client that has exited loses them.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Clock, Timer, Timers } from '../../../src/lib/ports.ts'

const TIMEOUT_MS_MIN = 6_000
const TIMEOUT_MS_MAX = 1_800_000
/**
 * A client that is silent for this long counts as unresponsive. This is slightly less than the time after which an
 * unacknowledged HTTP/2 ping closes the connection.
 */
const UNRESPONSIVE_MS = 9_000

export interface StreamSessionDependencies {
  readonly clock: Clock
  readonly timers: Timers
}

export function checkSessionTimeout(timeoutMs: number): Fault | undefined {
  if (timeoutMs >= TIMEOUT_MS_MIN && timeoutMs <= TIMEOUT_MS_MAX) return undefined
  return fault(
    'INVALID_SESSION_TIMEOUT',
    `invalid session_timeout_ms=${timeoutMs}: expected ${TIMEOUT_MS_MIN} to ${TIMEOUT_MS_MAX}`
  )
}

export class StreamSession {
  /** The number of the latest heartbeat, or 0 before the first one. */
  lastHeartbeat = 0
  readonly #deps: StreamSessionDependencies
  readonly #timeoutMs: number
  readonly #onExpired: (expired: Fault) => void
  #renewedMs: number
  #timer: Timer

  constructor(deps: StreamSessionDependencies, timeoutMs: number, onExpired: (expired: Fault) => void) {
    this.#deps = deps
    this.#timeoutMs = timeoutMs
    this.#onExpired = onExpired
    this.#renewedMs = deps.clock.monotonicMs()
    this.#timer = this.#checkAfter(timeoutMs)
  }

  /**
   * True if the client has sent nothing for `UNRESPONSIVE_MS`. After that long, a ping timeout may have closed its
   * connection.
   */
  get isUnresponsive(): boolean {
    return this.#silentMs >= UNRESPONSIVE_MS
  }

  renew(heartbeat = this.lastHeartbeat): void {
    this.lastHeartbeat = heartbeat
    this.#renewedMs = this.#deps.clock.monotonicMs()
  }

  stop(): void {
    this.#deps.timers.cancel(this.#timer)
  }

  get #silentMs(): number {
    return this.#deps.clock.monotonicMs() - this.#renewedMs
  }

  #checkAfter(delayMs: number): Timer {
    return this.#deps.timers.after(delayMs, () => {
      const leftMs = Math.ceil(this.#timeoutMs - this.#silentMs)
      if (leftMs > 0) this.#timer = this.#checkAfter(leftMs)
      else {
        this.#onExpired(
          fault(
            'UNKNOWN_MEMBER_ID',
            `session expired: no heartbeat within session_timeout_ms=${this.#timeoutMs}`,
            'rejoin the group'
          )
        )
      }
    })
  }
}
