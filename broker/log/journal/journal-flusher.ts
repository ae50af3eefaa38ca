// Group commit through the journal. All logs that request a flush while one frame is being written share the next
// frame. A log with much unflushed data syncs its own segment instead, which is cheaper than writing the data twice.

import { DiskError, type Timers } from '../../../src/lib/ports.ts'
import type { Flushable, Flusher } from '../flusher.ts'
import type { JournalCursor } from './journal-cursor.ts'
import type { Journal } from './journal.ts'
import type { EpochJournal } from '../epoch-journal.ts'

/** While at most this many logs are waiting, their syncs run nearly in parallel, so a smaller flush justifies one. */
const FEW_LOGS = 8
/** The flush sizes from which a log syncs its own segment, while few logs are waiting and otherwise. */
const SYNC_BYTES_FEW_LOGS = 64 * 1024
const SYNC_BYTES_MANY_LOGS = 256 * 1024

export interface JournalFlushable extends Flushable {
  readonly journalCursor: JournalCursor
}

export class JournalFlusher {
  readonly #journal: Journal
  readonly #epochs: EpochJournal
  readonly #fallback: Flusher
  readonly #timers: Timers
  readonly #waiting = new Set<JournalFlushable>()
  /** True while a round is scheduled or its frame is being written. */
  #isBusy = false

  /** `fallback` syncs the segment files of the logs that do not use the journal. */
  constructor(journal: Journal, epochs: EpochJournal, fallback: Flusher, timers: Timers) {
    this.#journal = journal
    this.#epochs = epochs
    this.#fallback = fallback
    this.#timers = timers
  }

  /** Queues a flush of everything that has been appended to `log`. */
  request(log: JournalFlushable): void {
    if (this.#journal.isActive) {
      this.#waiting.add(log)
      this.#schedule()
      return
    }
    if (log.journalCursor.unflushedBytes < SYNC_BYTES_MANY_LOGS) this.#journal.start()
    this.#fallback.request(log)
  }

  /** The round starts after the event loop has handled all I/O that is ready, so that those appends share a frame. */
  #schedule(): void {
    if (this.#isBusy || this.#waiting.size === 0) return
    this.#isBusy = true
    this.#timers.soon(() => {
      void this.#round()
    })
  }

  async #round(): Promise<void> {
    const logs = this.#fillFrame()
    const isDurable = logs.length === 0 || (await this.#commit())
    this.#isBusy = false
    this.#schedule()
    for (const log of logs) {
      if (isDurable) log.journalCursor.committed()
      else this.#fallback.request(log)
    }
  }

  /** Writes the frame, and in parallel syncs the leader epochs that start in it. Resolves with false on an error. */
  #commit(): Promise<boolean> {
    const committed = this.#journal.commit()
    if (this.#epochs.isDurable(this.#epochs.changes)) return committed
    return this.#epochs.sync().then(
      () => committed,
      async (error: unknown) => {
        if (!(error instanceof DiskError)) throw error
        await committed
        return false
      }
    )
  }

  /** Adds the waiting logs to the next frame in FIFO order, and returns them. */
  #fillFrame(): JournalFlushable[] {
    const syncBytes = this.#waiting.size <= FEW_LOGS ? SYNC_BYTES_FEW_LOGS : SYNC_BYTES_MANY_LOGS
    const added: JournalFlushable[] = []
    for (const log of this.#waiting) {
      const cursor = log.journalCursor
      const bytes = cursor.unflushedBytes
      const isSmall = bytes < syncBytes
      const fits = isSmall && this.#journal.fits(cursor.name, bytes)
      if (isSmall && !fits && added.length > 0) break
      this.#waiting.delete(log)
      if (bytes === 0) continue
      if (!fits) this.#fallback.request(log)
      else if (cursor.addTo(this.#journal)) added.push(log)
    }
    return added
  }
}
