// Reads all logs of a broker slowly, again and again, to find damage in records that nobody else reads. The read itself
// checks the batches and reports what it finds.

import type { Clock, Metrics, Timer, Timers } from '../../../src/ports.ts'
import { DamageError } from '../segment/corruption.ts'
import type { HostedLog } from '../hosted-log.ts'
import { giveBack } from '../buffer-pool.ts'

/** A broker that has just started has other work, ms. */
const FIRST_PASS_MS = 5_000
const READ_BYTES = 1024 * 1024
/** A smaller read counts as this much, since it costs a seek and a file to open all the same. */
const READ_BYTES_MIN = 512 * 1024

export interface ScrubSettings {
  /** log.scrub.bytes.per.second; 0 = no scrub. */
  readonly bytesPerSecond: number
  /** log.scrub.interval.ms */
  readonly intervalMs: number
}

export interface LogScrubberDependencies extends ScrubSettings {
  readonly clock: Clock
  readonly timers: Timers
  readonly metrics: Metrics
}

/** How far the scrub of a log is. */
interface Cursor {
  readonly hosted: HostedLog
  offset: number
  readonly endOffset: number
}

export class LogScrubber {
  readonly #deps: LogScrubberDependencies
  readonly #logs = new Set<HostedLog>()
  /** The logs that this pass has not finished. They take turns, so that a large one does not hold up the others. */
  readonly #unfinished = new Map<HostedLog, Cursor>()
  #nextPassMs: number
  #timer: Timer | undefined
  #isBusy = false
  #closed = false

  constructor(deps: LogScrubberDependencies) {
    this.#deps = deps
    this.#nextPassMs = deps.clock.monotonicMs() + deps.intervalMs
    this.#stepAfter(Math.min(FIRST_PASS_MS, deps.intervalMs), true)
  }

  /** Scrubs the records that the log has now, without waiting for the next pass; then it takes part in every one. */
  add(hosted: HostedLog): void {
    this.#logs.add(hosted)
    const { logEndOffset: endOffset, logStartOffset: offset } = hosted.log
    if (offset === endOffset || this.#unfinished.has(hosted)) return
    this.#unfinished.set(hosted, { hosted, offset, endOffset })
    if (!this.#isBusy) this.#stepAfter(0, true)
  }

  remove(hosted: HostedLog): void {
    this.#logs.delete(hosted)
    this.#unfinished.delete(hosted)
  }

  close(): void {
    this.#closed = true
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
  }

  #stepAfter(delayMs: number, isBusy: boolean): void {
    if (this.#closed || this.#deps.bytesPerSecond === 0) return
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#isBusy = isBusy
    this.#timer = this.#deps.timers.after(delayMs, () => {
      void this.#step()
    })
  }

  async #step(): Promise<void> {
    const { bytesPerSecond, clock, intervalMs, metrics } = this.#deps
    this.#isBusy = true
    if (clock.monotonicMs() >= this.#nextPassMs) {
      this.#nextPassMs = clock.monotonicMs() + intervalMs
      for (const hosted of this.#logs) this.add(hosted)
    }
    const [cursor] = this.#unfinished.values()
    if (cursor === undefined) return this.#stepAfter(Math.max(this.#nextPassMs - clock.monotonicMs(), 1), false)
    const bytes = await readNext(cursor)
    metrics.count('weir_log_scrubbed_bytes_total', bytes)
    if (this.#unfinished.delete(cursor.hosted) && cursor.offset < cursor.endOffset) {
      this.#unfinished.set(cursor.hosted, cursor)
    }
    this.#stepAfter((Math.max(bytes, READ_BYTES_MIN) / bytesPerSecond) * 1000, true)
  }
}

/** Moves the cursor on, and resolves with the bytes read. */
async function readNext(cursor: Cursor): Promise<number> {
  const {
    endOffset,
    hosted: { log }
  } = cursor
  const offset = Math.max(cursor.offset, log.logStartOffset)
  try {
    const { bytes, nextOffset } = await log.healing.scrub({
      offset,
      endOffset,
      maxBytes: READ_BYTES,
      atLeastOneBatch: true,
      borrows: true
    })
    giveBack(bytes)
    cursor.offset = bytes.length === 0 ? endOffset : nextOffset
    return bytes.length
  } catch (error) {
    if (!(error instanceof DamageError)) throw error
    cursor.offset = error.damage.to.offset
    return 0
  }
}
