// Group commit across all partition logs of a broker. A limited number of logs are synced concurrently, and each fsync
// covers everything appended to the log since the previous one. Logs are flushed in FIFO order, so a busy log cannot
// starve the others.

import { currentBound, Fifo, type Bound } from '../../src/lib/base/fifo.ts'

const LOGS_MAX = 1_000_000
/**
 * While more than this many logs are waiting, the concurrency is multiplied by `BACKLOG_FACTOR`. The extra fsyncs queue
 * in the thread pool, so its threads can run them back to back without waiting for the event loop. The cost is that
 * file reads wait in the same queue.
 */
const BACKLOG_LOGS = 64
const BACKLOG_FACTOR = 8

/** The interface that the flusher needs from a partition log. */
export interface Flushable {
  /** Makes everything appended so far durable. Never rejects, because a disk error takes the log offline instead. */
  flushNow(): Promise<void>
}

export class Flusher {
  readonly #concurrency: Bound
  readonly #waiting = new Fifo<Flushable>(LOGS_MAX)
  readonly #queued = new Set<Flushable>()
  readonly #running = new Set<Flushable>()
  readonly #soon: (run: () => void) => void
  #scheduled = false

  /**
   * `concurrency` is the number of logs to sync at a time (at least 1). `soon` defers its callback until the event loop
   * has handled all I/O that is ready, so that the batches appended in one iteration share an fsync. Otherwise the
   * first batch would be synced alone while the others wait.
   */
  constructor(concurrency: Bound, soon: (run: () => void) => void = runImmediately) {
    this.#concurrency = concurrency
    this.#soon = soon
  }

  /**
   * Queues a flush of `log`, unless one is already queued. If the log is being flushed right now, another flush is
   * queued.
   */
  request(log: Flushable): void {
    if (this.#queued.has(log)) return
    this.#queued.add(log)
    this.#waiting.push(log)
    this.#schedule()
  }

  get #isBusy(): boolean {
    return (
      this.#running.size >= currentBound(this.#concurrency) * (this.#waiting.length > BACKLOG_LOGS ? BACKLOG_FACTOR : 1)
    )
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

function runImmediately(run: () => void): void {
  run()
}
