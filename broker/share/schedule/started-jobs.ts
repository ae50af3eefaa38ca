// Stops compaction at the first job that is running, deferred or retrying. Such jobs are normal in a compacted topic, so
// they become dead letters only if they keep too much of the log from being compacted for too long.

import type { Clock } from '../../../src/ports.ts'
import type { Expiry } from './expiry.ts'
import { firstKeptOffset, type LogRetention } from './kept-segments.ts'

export type StartedQueue = Pick<Expiry<unknown>, 'evictBefore' | 'evictedOffset' | 'firstStarted' | 'uncopied'>

interface StartedJobsDependencies {
  readonly clock: Clock
  keptBytesMax(): number
}

/** One pass alone can exceed the limits. This is enough for a job to finish, at twice the default maximum backoff. */
const GRACE_MS = 600_000

/** An instance serves one partition in one leader epoch. */
export class StartedJobs {
  readonly #deps: StartedJobsDependencies
  readonly #log: LogRetention
  /** Set from when the limits are exceeded until compaction has reached `offset`. */
  #excess: { readonly offset: number; readonly sinceMs: number; readonly evicted: WeakSet<StartedQueue> } | undefined

  constructor(deps: StartedJobsDependencies, log: LogRetention) {
    this.#deps = deps
    this.#log = log
  }

  /** Returns how far a pass up to `end` may go. `isIncomplete` means that a queue may be missing from `queues`. */
  hold(queues: readonly StartedQueue[], end: number, isIncomplete: boolean): number {
    const [{ holds, input }, nowMs] = [this.#log, this.#deps.clock.monotonicMs()]
    const start = holds.startOf('compaction')
    const heldFrom = (from: number) =>
      Math.min(end, isIncomplete ? from : end, ...queues.map((queue) => queue.firstStarted(from)))
    if (this.#excess !== undefined && start >= this.#excess.offset) this.#excess = undefined
    const held = heldFrom(input.logStartOffset)
    const offset = firstKeptOffset(this.#log, 'compaction', end, this.#deps.keptBytesMax())
    if (offset <= Math.max(held, start)) return held
    const excess = (this.#excess ??= { offset, sinceMs: nowMs, evicted: new WeakSet() })
    if (nowMs - excess.sinceMs < GRACE_MS) return held
    // A queue is evicted once. Otherwise a steady stream of failures would hold up compaction forever.
    for (const queue of queues) {
      if (!excess.evicted.has(queue)) queue.evictBefore(excess.offset)
      excess.evicted.add(queue)
    }
    return heldFrom(excess.offset)
  }
}
