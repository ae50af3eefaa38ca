// Runs the flushes of one partition log, for its callers and for the broker's flusher and journal.

import type { SerialQueue } from '../../src/lib/base/async.ts'
import type { Timers } from '../../src/lib/ports.ts'
import type { Durability } from './durability.ts'
import { FlushSchedule } from './flush-schedule.ts'
import type { JournalCursor } from './journal/journal-cursor.ts'
import type { JournalFlusher } from './journal/journal-flusher.ts'
import type { LogConfig } from './log-config.ts'
import type { LogState } from './log-state.ts'

interface FlushedLog {
  readonly deps: { readonly timers: Timers; readonly flusher: Pick<JournalFlusher, 'request'> }
  readonly config: LogConfig
  readonly state: LogState
  readonly durability: Durability
  readonly exclusive: SerialQueue
  readonly logEndOffset: number
  readonly flushedOffset: number
  readonly closing: Promise<boolean> | undefined
  runExclusive(act: () => Promise<void>): Promise<void>
}

export class LogFlusher {
  readonly #core: FlushedLog
  readonly schedule: FlushSchedule

  constructor(core: FlushedLog) {
    this.#core = core
    this.schedule = new FlushSchedule(core.deps.timers, core, core.config, () => {
      this.request()
    })
  }

  /** Queues a flush with the broker's flusher. */
  request(): void {
    this.#core.deps.flusher.request(this)
  }

  /** False if the log is offline or closed. */
  get isOpen(): boolean {
    return this.#core.state.isOpen
  }

  get journalCursor(): JournalCursor {
    return this.#core.durability.journalCursor
  }

  /** Syncs the segment files. Resolves once all earlier appends are durable or the log has gone offline. */
  async flushNow(): Promise<void> {
    const core = this.#core
    if (core.state.isClosed) return
    await core.exclusive.run(() => core.durability.flush(core.logEndOffset))
  }

  /** See `JournaledLog.syncSegments`. */
  async syncSegments(): Promise<boolean> {
    const core = this.#core
    if (core.closing !== undefined) return core.closing
    await this.flushNow()
    if (!core.state.isOffline) return true
    await core.exclusive.idle()
    return false
  }

  /**
   * Resolves with true once the records before `offset` are durable, or with false if the log was closed or truncated.
   */
  async flushTo(offset: number): Promise<boolean> {
    const core = this.#core
    await core.runExclusive(async () => {
      if (core.flushedOffset < offset) await core.durability.flush(core.logEndOffset)
    })
    return core.flushedOffset >= offset
  }
}
