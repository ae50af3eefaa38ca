// Decides whether this broker is ready to receive traffic. Readiness probes report the result.
//
// A broker that cannot reach a controller does not know whether it has been fenced, so it is not ready. The exception
// is a controller outage, in which all other brokers confirm that they cannot reach a controller either. Partition
// leaders cannot change during such an outage, so the broker stays ready.

import { noop } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import type { Clock, Logger, Timers } from '../../src/lib/ports.ts'
import type { BrokerState } from './broker-lifecycle.ts'

const CHECK_MS = 250
/**
 * The minimum time without a response before the controller counts as lost. It is longer than a controller election.
 */
const SILENCE_MS_MIN = 2_000
const SILENT_HEARTBEATS_MAX = 10

export interface Readiness {
  /** The lifecycle state, or 'disconnected' if the broker was active when it lost contact with the controller. */
  readonly state: BrokerState | 'disconnected'
  readonly ready: boolean
}

export interface BrokerReadinessDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly heartbeatMs: number
  /** `lastResponseMs` is on the monotonic clock. */
  readonly lifecycle: { readonly state: BrokerState; readonly lastResponseMs: number }
  /** See `PeerMonitor.areAllWithoutController`. */
  arePeersWithoutController(): boolean
}

export class BrokerReadiness {
  readonly #deps: BrokerReadinessDependencies
  readonly #silenceMaxMs: number
  #onChange: ((ready: boolean) => void) | undefined
  #reported: Readiness = { state: 'starting', ready: false }
  #stopChecks = noop

  constructor(deps: BrokerReadinessDependencies) {
    this.#deps = deps
    this.#silenceMaxMs = Math.max(SILENCE_MS_MIN, SILENT_HEARTBEATS_MAX * deps.heartbeatMs)
  }

  get current(): Readiness {
    const { state } = this.#deps.lifecycle
    if (state !== 'active' || this.#silenceMs <= this.#silenceMaxMs) return { state, ready: state === 'active' }
    return { state: 'disconnected', ready: this.#deps.arePeersWithoutController() }
  }

  /**
   * True if this broker has had no controller response for half of the readiness timeout. The other half leaves time to
   * inform the other brokers before their own timeouts expire.
   */
  get isWithoutController(): boolean {
    return this.#silenceMs > this.#silenceMaxMs / 2
  }

  get #silenceMs(): number {
    return this.#deps.clock.monotonicMs() - this.#deps.lifecycle.lastResponseMs
  }

  /** Calls `onChange` whenever readiness changes, until `close` is called. The broker is initially not ready. */
  start(onChange: (ready: boolean) => void): void {
    this.#onChange = onChange
    this.#stopChecks = every(this.#deps.timers, CHECK_MS, () => this.check())
  }

  close(): void {
    this.#stopChecks()
    this.#onChange = undefined
  }

  /** Checks readiness now, without waiting for the next periodic check. Calls `onChange` if readiness has changed. */
  check(): void {
    const before = this.#reported
    const now = this.current
    this.#reported = now
    if (now.state === 'disconnected' && (before.state !== now.state || before.ready !== now.ready)) {
      this.#deps.logger.warn('no active controller, serving from the last known metadata', { ready: now.ready })
    } else if (before.state === 'disconnected' && now.state === 'active') {
      this.#deps.logger.info('reconnected to the active controller')
    }
    if (now.ready !== before.ready) this.#onChange?.(now.ready)
  }
}
