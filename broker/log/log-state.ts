// Whether a partition log is open, closed or offline, and the error that callers get when it is not open.
//
// A storage error takes the log offline for good: its files are in an unknown state until they are recovered by the
// next log that is opened on them.

import { refuse, type Refused } from '../../src/base/error-code.ts'
import { DiskError, type LogFields, type Logger, type Metrics } from '../../src/ports.ts'

export interface LogStateDependencies {
  readonly topic: string
  readonly partition: number
  readonly logger: Logger
  readonly metrics: Metrics
}

export class LogState {
  readonly #deps: LogStateDependencies
  readonly #onOffline: () => void
  #isOffline = false
  #isLost = false
  #isClosed = false

  constructor(deps: LogStateDependencies, onOffline: () => void) {
    this.#deps = deps
    this.#onOffline = onOffline
  }

  get isOffline(): boolean {
    return this.#isOffline
  }
  /** True when the log is offline because some of its files are missing. */
  get isLost(): boolean {
    return this.#isLost
  }
  /** True from the moment the log begins to close. */
  get isClosed(): boolean {
    return this.#isClosed
  }
  get isOpen(): boolean {
    return !this.#isOffline && !this.#isClosed
  }

  close(): void {
    this.#isClosed = true
  }

  /** Takes the log offline because of a DiskError; throws every other error. */
  fail(error: unknown): void {
    if (!(error instanceof DiskError)) throw error
    this.#goOffline({ code: error.code, path: error.path, reason: error.message })
  }

  /** As `fail`, but any error takes the log offline: the request that gets it cannot undo half of a write. */
  failWrite(error: unknown): void {
    if (!(error instanceof DiskError)) this.#goOffline({ reason: String(error) })
    this.fail(error)
  }

  #goOffline(cause: LogFields): void {
    if (this.#isOffline) return
    this.#isOffline = true
    this.#isLost = cause['code'] === 'ENOENT'
    this.#deps.metrics.count('weir_log_offline_total')
    this.#deps.logger.error('partition log is offline', {
      topic: this.#deps.topic,
      partition: this.#deps.partition,
      ...cause
    })
    this.#onOffline()
  }

  /** Does nothing when the log is offline; a DiskError takes it offline. */
  async attempt(act: () => Promise<void>): Promise<void> {
    if (this.#isOffline) return
    try {
      await act()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Why an append is refused when the log is not open. */
  refusal(): Refused {
    const what = `the log of ${this.#deps.topic}-${this.#deps.partition}`
    return this.#isOffline
      ? refuse(
          'KAFKA_STORAGE_ERROR',
          `${what} is offline after a storage error`,
          'it is opened again by itself; the log of this broker says what failed'
        )
      : refuse('KAFKA_STORAGE_ERROR', `${what} is closed`, "find the partition's leader again")
  }
}
