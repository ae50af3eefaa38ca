// Periodically reads all logs of a broker at a limited rate, to detect corruption in records that no client reads. The
// regular read path validates the batches and reports any corruption.

import { DiskError, type Clock, type Metrics, type Timer, type Timers } from '../../../src/lib/ports.ts'
import { CorruptRangeError } from '../segment/corruption.ts'
import type { HostedLog } from '../hosted-log.ts'
import { releaseBuffer } from '../buffer-pool.ts'

/** The delay before the first scrub, which keeps it from competing with broker startup. */
const FIRST_PASS_MS = 5_000
const READ_BYTES = 1024 * 1024
/**
 * For rate limiting, every read counts as at least this many bytes, because even a small read has to open a file and
 * seek.
 */
const READ_BYTES_MIN = 512 * 1024

export interface ScrubSettings {
  /** The read rate of the scrubber, or 0 to disable it (log.scrub.bytes.per.second). */
  readonly bytesPerSecond: number
  /** The interval between the starts of two scrub passes (log.scrub.interval.ms). */
  readonly intervalMs: number
}

export interface LogScrubberDependencies {
  readonly scrub: ScrubSettings
  readonly clock: Clock
  readonly timers: Timers
  readonly metrics: Metrics
}

/** The scrub position within one log. */
interface ScrubCursor {
  readonly hosted: HostedLog
  offset: number
  readonly endOffset: number
}

export class LogScrubber {
  readonly #deps: LogScrubberDependencies
  readonly #logs = new Set<HostedLog>()
  /**
   * The logs that the current pass has not finished. They are read round-robin, so a large log does not delay others.
   */
  readonly #unfinished = new Map<HostedLog, ScrubCursor>()
  /** The time at which the latest pass started, on the monotonic clock. */
  #passStartMs: number
  #isReading = false
  #timer: Timer | undefined
  #isBusy = false
  #closed = false

  constructor(deps: LogScrubberDependencies) {
    this.#deps = deps
    this.#passStartMs = deps.clock.monotonicMs()
    this.#stepAfter(Math.min(FIRST_PASS_MS, deps.scrub.intervalMs), true)
  }

  /** Must be called when the scrub settings have changed. */
  reschedule(): void {
    if (!this.#isReading) this.#stepAfter(0, true)
  }

  /**
   * Starts scrubbing the log's current records immediately, and includes the log in all later passes. `offset` may be
   * that of a deleted record in the first segment.
   */
  add(hosted: HostedLog, offset = hosted.log.localLogStartOffset): void {
    this.#logs.add(hosted)
    const endOffset = hosted.log.logEndOffset
    // A log whose records were all deleted still has epochs and producer state to check.
    if (endOffset === 0 || this.#unfinished.has(hosted)) return
    this.#unfinished.set(hosted, { hosted, offset, endOffset })
    if (!this.#isBusy) this.#stepAfter(0, true)
  }

  /** Scrubs a log again from its start. */
  restart(hosted: HostedLog): void {
    this.#unfinished.delete(hosted)
    this.add(hosted)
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
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    if (this.#closed || this.#deps.scrub.bytesPerSecond === 0) return
    this.#isBusy = isBusy
    this.#timer = this.#deps.timers.after(delayMs, () => {
      void this.#step()
    })
  }

  async #step(): Promise<void> {
    const { clock, metrics, scrub } = this.#deps
    this.#isBusy = true
    if (clock.monotonicMs() >= this.#passStartMs + scrub.intervalMs) {
      this.#passStartMs = clock.monotonicMs()
      for (const hosted of this.#logs) this.add(hosted)
    }
    const [cursor] = this.#unfinished.values()
    if (cursor === undefined)
      return this.#stepAfter(Math.max(this.#passStartMs + scrub.intervalMs - clock.monotonicMs(), 1), false)
    this.#isReading = true
    const bytes = cursor.offset < cursor.endOffset ? await readNext(cursor) : 0
    if (cursor.offset >= cursor.endOffset) await cursor.hosted.log.checkpoint.scrubFiles(cursor.hosted.topicId)
    this.#isReading = false
    metrics.count('weir_log_scrubbed_bytes_total', bytes)
    if (this.#unfinished.get(cursor.hosted) === cursor) {
      this.#unfinished.delete(cursor.hosted)
      if (cursor.offset < cursor.endOffset) this.#unfinished.set(cursor.hosted, cursor)
    }
    this.#stepAfter((Math.max(bytes, READ_BYTES_MIN) / scrub.bytesPerSecond) * 1000, true)
  }
}

/** Reads the next chunk and advances the cursor. Resolves with the number of bytes read. */
async function readNext(cursor: ScrubCursor): Promise<number> {
  const {
    endOffset,
    hosted: { log }
  } = cursor
  const { localLogStartOffset, repairer } = log
  const offset = Math.max(cursor.offset, repairer.firstStoredOffset)
  const isDeleted = offset < localLogStartOffset && log.isOpen
  const request = { maxBytes: READ_BYTES, atLeastOneBatch: true, borrows: true }
  try {
    const { bytes, nextOffset } = await (isDeleted
      ? repairer.readSegment({ offset, endOffset: localLogStartOffset, ...request })
      : repairer.scrub({ offset: Math.max(offset, localLogStartOffset), endOffset, ...request }))
    releaseBuffer(bytes)
    if (bytes.length > 0) cursor.offset = nextOffset
    else cursor.offset = isDeleted ? localLogStartOffset : endOffset
    return bytes.length
  } catch (error) {
    if (error instanceof CorruptRangeError) cursor.offset = error.range.to.offset
    else if (isDeleted && error instanceof DiskError) cursor.offset = localLogStartOffset
    else throw error
    return 0
  }
}
