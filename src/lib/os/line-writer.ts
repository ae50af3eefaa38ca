// Writes lines to a destination that may be full, slow or closed, and never blocks. Lines that cannot be written
// immediately are buffered and retried. When the buffer is full, further lines are dropped and counted.

import { errnoOf } from './disk-error.ts'
import { blockFor } from './system.ts'

/** The buffer limit, which is about 5,000 log lines. */
const WAITING_BYTES_MAX = 1024 * 1024
const RETRY_MS = 100
const PAUSE_MS = 5

/** Writes without blocking and returns the number of bytes written. Throws if the system call fails. */
export type WriteNow = (bytes: Uint8Array) => number

/** Receives notifications about dropped lines. */
export interface LossReport {
  /** Called for each dropped line. */
  lost(): void
  /** Called when writes succeed again, with the number of lines that were dropped. */
  recovered(lines: number): void
}

export class LineWriter {
  readonly #writeNow: WriteNow
  #report: LossReport
  /** The buffered lines, in order. The first may be the remainder of a partially written line. */
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #lost = 0
  /** True if the last write failed only because the destination is slow (EAGAIN). */
  #isBusy = false
  #retry: NodeJS.Timeout | undefined

  constructor(writeNow: WriteNow, report: LossReport) {
    this.#writeNow = writeNow
    this.#report = report
  }

  /** Replaces the callbacks that are notified about dropped lines. */
  reportTo(report: LossReport): void {
    this.#report = report
  }

  /**
   * Writes or buffers a line. Never blocks or throws. Once a line has been dropped, all further lines are dropped until
   * the buffer is empty, so that the output has a single gap.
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

  /** Writes as much as possible without blocking. Returns true if the buffer is now empty. */
  flush(): boolean {
    if (this.#waiting.length > 0) {
      const bytes = this.#waiting.length === 1 ? this.#waiting[0]! : Buffer.concat(this.#waiting)
      const rest = bytes.subarray(this.#tryWrite(bytes))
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

  #tryWrite(bytes: Uint8Array): number {
    let written = 0
    this.#isBusy = false
    try {
      while (written < bytes.length) written += this.#writeNow(bytes.subarray(written))
    } catch (error) {
      const code = errnoOf(error)
      if (code === undefined) throw error
      this.#isBusy = code === 'EAGAIN'
    }
    return written
  }

  /** Resolves when the buffer is empty, or when a write fails with an error other than EAGAIN. */
  async whenFlushed(): Promise<void> {
    while (!this.flush() && this.#isBusy)
      await new Promise((resolve) => {
        setTimeout(resolve, PAUSE_MS)
      })
  }

  /** Blocks the process for up to `waitMs` while a slow reader drains the buffer. Call it just before exiting. */
  finish(waitMs: number): void {
    const untilMs = performance.now() + waitMs
    while (!this.flush() && this.#isBusy && performance.now() < untilMs) blockFor(PAUSE_MS)
  }
}
