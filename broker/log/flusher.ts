// Group commit over all partition logs of a broker. A few logs are synced at a time; the next sync of a log covers
// everything appended meanwhile. Logs take turns, so that a busy one does not delay the others.

import { Fifo } from '../../src/base/fifo.ts'

const LOGS_MAX = 1_000_000
/**
 * While more logs than this wait, `BACKLOG_FACTOR` times as many syncs are started. They queue in the thread pool,
 * whose threads then go from one to the next without waiting for the event loop. Reads queue behind them.
 */
const BACKLOG_LOGS = 64
const BACKLOG_FACTOR = 8

/** A partition log as the flusher sees it. */
export interface Flushable {
  /** Makes everything appended so far durable. Never rejects: a log whose disk fails goes offline. */
  flushNow(): Promise<void>
}

export class Flusher {
  readonly #concurrency: number
  readonly #waiting = new Fifo<Flushable>(LOGS_MAX)
  readonly #queued = new Set<Flushable>()
  readonly #running = new Set<Flushable>()
  readonly #soon: (run: () => void) => void
  #scheduled = false

  /**
   * `concurrency`: number of logs synced at a time (>= 1). `soon` runs its argument after the I/O that is ready now, so
   * that all batches of one turn share a sync. Otherwise the first would be synced alone and the others would wait.
   */
  constructor(concurrency: number, soon: (run: () => void) => void = atOnce) {
    this.#concurrency = concurrency
    this.#soon = soon
  }

  /** Flushes `log` soon. A second request before the flush begins has no effect; one during it adds another flush. */
  request(log: Flushable): void {
    if (this.#queued.has(log)) return
    this.#queued.add(log)
    this.#waiting.push(log)
    this.#schedule()
  }

  get #isBusy(): boolean {
    return this.#running.size >= this.#concurrency * (this.#waiting.length > BACKLOG_LOGS ? BACKLOG_FACTOR : 1)
  }

  #schedule(): void {
    if (this.#scheduled || this.#isBusy) return
    this.#scheduled = true
    this.#soon(() => {
      this.#scheduled = false
      this.#next()
    })
  }

  #next(): void {
    for (let tries = this.#waiting.length; tries > 0 && !this.#isBusy; tries--) {
      const log = this.#waiting.shift()!
      if (this.#running.has(log)) {
        this.#waiting.push(log)
        continue
      }
      this.#queued.delete(log)
      this.#running.add(log)
      void log.flushNow().then(() => {
        this.#running.delete(log)
        if (this.#waiting.length > 0) this.#schedule()
      })
    }
  }
}

function atOnce(run: () => void): void {
  run()
}
