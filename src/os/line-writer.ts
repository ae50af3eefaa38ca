// Writes lines to a destination that may be full, slow or gone, without blocking. Lines that cannot be written now are
// kept up to a limit and retried; lines beyond the limit are dropped and counted.

import { errnoOf } from './disk-error.ts'
import { blockFor } from './system.ts'

/** Most bytes that are kept: about 5,000 log lines. */
const WAITING_BYTES_MAX = 1024 * 1024
const RETRY_MS = 100
const PAUSE_MS = 5

/** Writes without blocking and returns the number of bytes written. Throws the error of the system call. */
export type WriteNow = (bytes: Uint8Array) => number

/** Told about lines that are dropped. */
export interface LossReport {
  /** A line was dropped. */
  lost(): void
  /** Writing works again after `lines` dropped lines. */
  recovered(lines: number): void
}

export class LineWriter {
  readonly #writeNow: WriteNow
  #report: LossReport
  /** Unwritten lines in order; the first may be the rest of a line. */
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #lost = 0
  /** True when the destination is only slow (EAGAIN). */
  #isBusy = false
  #retry: NodeJS.Timeout | undefined

  constructor(writeNow: WriteNow, report: LossReport) {
    this.#writeNow = writeNow
    this.#report = report
  }

  /** Replaces the receiver of reports. */
  reportTo(report: LossReport): void {
    this.#report = report
  }

  /**
   * Neither blocks nor throws. After a dropped line all others are dropped until the kept ones are written, to leave
   * one gap.
   */
  write(line: string): void {
    const bytes = Buffer.from(line)
    if (this.#lost > 0 || this.#waitingBytes + bytes.length > WAITING_BYTES_MAX) {
      this.#lost++
      this.#report.lost()
      return
    }
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
    if (this.#retry === undefined) this.flush()
  }

  /** Writes as much as possible without blocking. True when nothing is left. */
  flush(): boolean {
    if (this.#waiting.length > 0) {
      const bytes = this.#waiting.length === 1 ? this.#waiting[0]! : Buffer.concat(this.#waiting)
      const rest = bytes.subarray(this.#taken(bytes))
      this.#waiting = rest.length === 0 ? [] : [rest]
      this.#waitingBytes = rest.length
    }
    clearTimeout(this.#retry)
    this.#retry = undefined
    if (this.#waitingBytes > 0) {
      this.#retry = setTimeout(() => {
        this.flush()
      }, RETRY_MS).unref()
      return false
    }
    const lines = this.#lost
    this.#lost = 0
    if (lines > 0) this.#report.recovered(lines)
    return true
  }

  #taken(bytes: Uint8Array): number {
    let taken = 0
    this.#isBusy = false
    try {
      while (taken < bytes.length) taken += this.#writeNow(bytes.subarray(taken))
    } catch (error) {
      const code = errnoOf(error)
      if (code === undefined) throw error
      this.#isBusy = code === 'EAGAIN'
    }
    return taken
  }

  /** Resolves when everything is written, or when the destination is not just slow but failing. */
  async whenTaken(): Promise<void> {
    while (!this.flush() && this.#isBusy)
      await new Promise((resolve) => {
        setTimeout(resolve, PAUSE_MS)
      })
  }

  /** Call it before an exit: blocks the process for up to `waitMs` until a slow reader has taken everything. */
  finish(waitMs: number): void {
    const untilMs = performance.now() + waitMs
    while (!this.flush() && this.#isBusy && performance.now() < untilMs) blockFor(PAUSE_MS)
  }
}
