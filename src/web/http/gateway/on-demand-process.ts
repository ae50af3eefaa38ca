// Starts a host process at its first use, stops it when it has been idle, and delays its restart after a crash.

import { ErrorBoundary } from '../../../lib/error-boundary.ts'
import { RestartBackoff } from '../../../lib/os/child-policy.ts'
import type { Ports, Timer } from '../../../lib/ports.ts'

const RESTART_BACKOFF = { firstMs: 2_000, maxMs: 2_000 }

type Dependencies = Pick<Ports, 'clock' | 'logger' | 'timers' | 'onInternalError'>

interface Options<Process> {
  readonly name: string
  readonly idleMs: number
  start(onCrash: () => void): Process
}

export class OnDemandProcess<Process extends { stop(): void }> {
  readonly #deps: Dependencies
  readonly #options: Options<Process>
  readonly #boundary: ErrorBoundary
  readonly #restarts = new RestartBackoff(RESTART_BACKOFF)
  #process: Process | undefined
  #holds = 0
  #idleTimer: Timer | undefined
  #isClosed = false

  constructor(deps: Dependencies, options: Options<Process>) {
    this.#deps = deps
    this.#options = options
    this.#boundary = new ErrorBoundary(deps, { task: options.name })
  }

  get current(): Process | undefined {
    return this.#process
  }

  /** The number of `hold` calls without a `release`. The process is idle while this is 0. */
  get holds(): number {
    return this.#holds
  }

  hold(): void {
    this.#holds++
    this.#cancelIdleTimer()
  }

  release(): void {
    if (--this.#holds > 0 || this.#process === undefined) return
    this.#idleTimer = this.#boundary.after(this.#options.idleMs, () => {
      this.#deps.logger.info(`stopping the idle ${this.#options.name} process`)
      this.#stop()
    })
  }

  /** Starts the process if necessary. Returns the reason if that is not possible. */
  running(): Process | string {
    const { clock, logger } = this.#deps
    const { name } = this.#options
    const crashed = `the ${name} process is not running: retry in a few seconds, and see the broker's log for the reason`
    if (this.#isClosed) return 'the broker is shutting down'
    if (!this.#restarts.canStart(clock.monotonicMs())) return crashed
    const onCrash = () => {
      this.#restarts.next(clock.monotonicMs())
      this.#stop()
    }
    try {
      return (this.#process ??= this.#options.start(onCrash))
    } catch (error) {
      // Node.js throws some errors of `fork`, such as ENOMEM, and reports the others as an event.
      logger.warn(`failed to start the ${name} process`, { reason: String(error) })
      onCrash()
      return crashed
    }
  }

  close(): void {
    this.#isClosed = true
    this.#stop()
  }

  #cancelIdleTimer(): void {
    if (this.#idleTimer !== undefined) this.#boundary.cancel(this.#idleTimer)
    this.#idleTimer = undefined
  }

  #stop(): void {
    const running = this.#process
    this.#process = undefined
    this.#cancelIdleTimer()
    running?.stop()
  }
}
