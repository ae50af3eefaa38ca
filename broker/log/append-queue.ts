// Keeps appends from waiting for the disk on the event loop. An append is synchronous, but in an idle log it would open
// the segment and read its last page. Writers therefore queue here while the thread pool loads what the append needs.

import type { Timer } from '../../src/lib/ports.ts'
import type { LogCore } from './log-core.ts'
import { preload } from './segment/cold-reads.ts'

/** A log that was ready is not checked again for this long, so that a busy log pays for few checks. */
const READY_MS = 1_000
/** At either limit, the writers continue although their appends may block. The queue never rejects a writer. */
export const APPEND_WAIT_MS_MAX = 10_000
export const APPEND_WAITERS_MAX = 10_000

export class AppendQueue {
  readonly #core: LogCore
  #readyUntilMs = -Infinity
  #isLoading = false
  #waiters: (() => void)[] | undefined
  #deadline: Timer | undefined

  constructor(core: LogCore) {
    this.#core = core
  }

  get hasWaiters(): boolean {
    return this.#waiters !== undefined
  }

  /** Returns true if the caller must call `wait` instead of appending now. Starts the load if one is needed. */
  mustWait(): boolean {
    if (this.#waiters !== undefined) return true
    const { deps, isTruncating, segments, state } = this.#core
    if (deps.disk.mayBlock !== true) return false
    const nowMs = deps.clock.monotonicMs()
    if (nowMs < this.#readyUntilMs || !state.isOpen || isTruncating) return false
    if (this.#isLoading) return true
    const loading = preload(() => {
      if (!state.isOpen) return
      segments.active.requireAppendable()
      deps.epochJournal.requireWritable(nowMs)
    })
    if (loading === undefined) {
      this.#readyUntilMs = nowMs + READY_MS
      return false
    }
    this.#isLoading = true
    void loading.finally(() => {
      this.#isLoading = false
      this.#resumeAll()
    })
    return true
  }

  /**
   * Call this directly after `mustWait` has returned true. Waiters are resumed in order, possibly before this returns.
   * `resume` must append synchronously or not at all, after rechecking what may have changed. It must not throw.
   */
  wait(resume: () => void): void {
    if (this.#waiters === undefined) {
      this.#waiters = []
      this.#deadline = this.#core.deps.timers.after(APPEND_WAIT_MS_MAX, () => this.#resumeAll())
    }
    if (this.#waiters.push(resume) === APPEND_WAITERS_MAX) this.#resumeAll()
  }

  /** For a writer that appends next, and whose order among other writers does not matter. */
  whenReady(): Promise<void> | undefined {
    return this.mustWait() ? new Promise((resolve) => this.wait(resolve)) : undefined
  }

  /** For writers that cannot wait: keeps a log that has records ready, until the returned function is called. */
  keepReady(): () => void {
    const { deps, segments } = this.#core
    const check = () => {
      if (!segments.isEmpty) this.mustWait()
    }
    deps.files.periodicLoads.add(check)
    check()
    return () => deps.files.periodicLoads.delete(check)
  }

  #resumeAll(): void {
    const { clock, timers } = this.#core.deps
    this.#readyUntilMs = clock.monotonicMs() + READY_MS
    if (this.#deadline === undefined) return
    timers.cancel(this.#deadline)
    this.#deadline = undefined
    // A writer that arrives during this loop joins the list, so that it cannot overtake the others.
    for (const resume of this.#waiters!) resume()
    this.#waiters = undefined
  }
}
