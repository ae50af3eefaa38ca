// Decides when a partition log requests a flush (flush.mode, flush.messages, flush.ms), and which records may be
// acknowledged before one.

import type { Timer, Timers } from '../../src/ports.ts'
import type { LogConfig } from './log-config.ts'

type FlushConfig = Pick<LogConfig, 'flushMode' | 'flushMessages' | 'flushMs'>

interface LogOffsets {
  readonly logEndOffset: number
  readonly flushedOffset: number
}

export class FlushSchedule {
  readonly #timers: Timers
  readonly #log: LogOffsets
  readonly #requestFlush: () => void
  #config: FlushConfig
  /** The log end offset when it was last less than flush.messages ahead of the disk. */
  #endWithinLimit = 0
  #timer: Timer | undefined

  constructor(timers: Timers, log: LogOffsets, config: FlushConfig, requestFlush: () => void) {
    this.#timers = timers
    this.#log = log
    this.#config = config
    this.#requestFlush = requestFlush
  }

  /** True when flush.messages or more records are not on disk. As in Kafka, the newest batch then waits for a flush. */
  get isOverMessageLimit(): boolean {
    return this.#log.logEndOffset - this.#log.flushedOffset >= this.#config.flushMessages
  }

  /** Exclusive end of the records that flush.messages allows to be acknowledged. It is the end of a batch. */
  get ackableEnd(): number {
    const { flushedOffset, logEndOffset } = this.#log
    return this.isOverMessageLimit ? Math.max(this.#endWithinLimit, flushedOffset) : logEndOffset
  }

  setConfig(config: FlushConfig): void {
    if (config.flushMs !== this.#config.flushMs) this.cancelTimer()
    this.#config = config
    if (this.#log.flushedOffset < this.#log.logEndOffset) this.appended()
  }

  appended(): void {
    const { flushMode, flushMs } = this.#config
    this.offsetsChanged()
    if (flushMode === 'sync' || this.isOverMessageLimit) this.#requestFlush()
    else if (flushMs < Number.MAX_SAFE_INTEGER) {
      this.#timer ??= this.#timers.after(flushMs, () => {
        this.#timer = undefined
        this.#requestFlush()
      })
    }
  }

  /** Call it after a flush and after a truncation. */
  offsetsChanged(): void {
    const { logEndOffset } = this.#log
    this.#endWithinLimit = this.isOverMessageLimit ? Math.min(this.#endWithinLimit, logEndOffset) : logEndOffset
  }

  cancelTimer(): void {
    if (this.#timer !== undefined) this.#timers.cancel(this.#timer)
    this.#timer = undefined
  }
}
