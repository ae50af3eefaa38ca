// Tracks whether a partition log is open, closed or offline, and builds the error for appends to a log that is not
// open.
//
// A storage error takes a `PartitionLog` instance offline permanently. Its files are in an unknown state until a new
// instance recovers them.

import { err, type Err } from '../../src/lib/base/error-code.ts'
import { DiskError, type LogFields, type Logger, type Metrics } from '../../src/lib/ports.ts'

/** The DiskError code for a log that is to be replaced with a copy of the leader's. */
export const DISCARDED = 'ENOTRECOVERABLE'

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
  #code: unknown
  #isClosed = false

  constructor(deps: LogStateDependencies, onOffline: () => void) {
    this.#deps = deps
    this.#onOffline = onOffline
  }

  get isOffline(): boolean {
    return this.#isOffline
  }
  /** True when the log is offline because its directory is missing or it was discarded. */
  get isLost(): boolean {
    return this.#code === 'ENOENT' || this.isDiscarded
  }
  get isDiscarded(): boolean {
    return this.#code === DISCARDED
  }
  /** True as soon as the log starts closing. */
  get isClosed(): boolean {
    return this.#isClosed
  }
  get isOpen(): boolean {
    return !this.#isOffline && !this.#isClosed
  }

  close(): void {
    this.#isClosed = true
  }

  /** Takes the log offline if `error` is a DiskError, and rethrows any other error. */
  fail(error: unknown): void {
    if (!(error instanceof DiskError)) throw error
    this.#goOffline({ code: error.code, path: error.path, reason: error.message })
  }

  /** Like `fail`, but takes the log offline on any error, because a partial write cannot be undone. */
  failWrite(error: unknown): void {
    if (!(error instanceof DiskError)) this.#goOffline({ reason: String(error) })
    this.fail(error)
  }

  #goOffline(cause: LogFields): void {
    if (this.#isOffline) return
    this.#isOffline = true
    this.#code = cause['code']
    this.#deps.metrics.count('weir_log_offline_total')
    this.#deps.logger.error('partition log is offline', {
      topic: this.#deps.topic,
      partition: this.#deps.partition,
      ...cause
    })
    this.#onOffline()
  }

  /** Runs `act` unless the log is offline. A DiskError from `act` takes the log offline. */
  async attempt(act: () => Promise<void>): Promise<void> {
    if (this.#isOffline) return
    try {
      await act()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Returns the error for an append to a log that is offline or closed. */
  rejectAppend(): Err {
    const what = `the log of ${this.#deps.topic}-${this.#deps.partition}`
    return this.#isOffline
      ? err(
          'KAFKA_STORAGE_ERROR',
          `${what} is offline after a storage error`,
          "the broker reopens it automatically; see the broker's log for the cause"
        )
      : err('KAFKA_STORAGE_ERROR', `${what} is closed`, 'refresh metadata to find the partition leader, then retry')
  }
}
