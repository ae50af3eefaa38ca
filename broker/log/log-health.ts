// Tracks whether a partition log makes progress: how long commits have been stalled, and whether its disk has space.

import type { Fault } from '../../src/lib/base/error-code.ts'
import type { LogCore } from './log-core.ts'

export class LogHealth {
  readonly #core: LogCore
  /** The last time that the high watermark advanced or was at the log end offset, on the monotonic clock. */
  #commitProgressMs: number
  /** True if the latest write in this leader epoch was rejected for lack of disk space. */
  #wasDiskFull = false
  #writableAgainMs = -Infinity

  constructor(core: LogCore) {
    this.#core = core
    this.#commitProgressMs = core.deps.clock.monotonicMs()
  }

  /**
   * How long the high watermark has been stuck below the log end offset, or 0 if all records are committed. A change of
   * leader does not reset this time.
   */
  get stalledMs(): number {
    const core = this.#core
    return core.highWatermark >= core.logEndOffset ? 0 : core.deps.clock.monotonicMs() - this.#commitProgressMs
  }

  restartStallTimer(): void {
    this.#commitProgressMs = this.#core.deps.clock.monotonicMs()
  }

  epochStarted(): void {
    this.#wasDiskFull = false
  }

  /** Returns the reason to reject `bytes` from a producer, or undefined if there is enough disk space. */
  admitProduced(bytes: number, isCoordinator = false): Fault | undefined {
    const full = this.#core.deps.space.lowSpaceFault(bytes, isCoordinator)
    if (full !== undefined) this.#wasDiskFull = true
    else if (this.#wasDiskFull) this.markWritableAgain()
    return full
  }

  /** Returns false if there is too little disk space to append `bytes` from the leader. */
  admitReplicated(bytes: number): boolean {
    return this.#core.deps.space.admitAppend(bytes)
  }

  /** True if the volume has less than log.min.free.bytes free. */
  get isDiskFull(): boolean {
    return this.#core.deps.space.isFull
  }

  /** The monotonic time at which the log last resumed accepting writes after a full disk or a failure, or -Infinity. */
  get writableAgainMs(): number {
    return this.#writableAgainMs
  }

  markWritableAgain(): void {
    this.#wasDiskFull = false
    this.#writableAgainMs = this.#core.deps.clock.monotonicMs()
  }
}
