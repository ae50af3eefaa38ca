// Remembers jobs that succeeded, but whose locks expired because the event loop was blocked. If such a job returns to
// this worker, it is accepted without running again.
//
// `StartQueue` cannot prevent this for handlers that block after an `await`, because Node.js may resume all of them in
// one iteration. Running them again would block the loop again, until the jobs were dead.

import { isDeepStrictEqual } from 'node:util'

import { every } from '../../lib/base/background-task.ts'
import type { ConsumedRecord } from '../consumer/consumer-types.ts'
import type { Lifetime } from '../lifetime.ts'
import type { RunningJob } from './running-job.ts'

const CHECK_MS = 1_000
/** The event loop counts as blocked if two checks are this far apart. */
const BLOCKED_MS = 2_000
/** A job that has not returned after this many checks has gone to another worker. */
const KEPT_CHECKS = 60

export class LateAccepts {
  readonly #lifetime: Lifetime
  readonly #jobsMax: number
  readonly #jobs = new Map<string, ConsumedRecord>()
  #checkedMs: number
  #checksLeft = 0
  #unblockedMs = -Infinity

  constructor(lifetime: Lifetime, jobsMax: number) {
    this.#lifetime = lifetime
    this.#jobsMax = jobsMax
    this.#checkedMs = lifetime.clock.monotonicMs()
    every(this.#lifetime, CHECK_MS, () => {
      this.#check()
      if (--this.#checksLeft === 0) this.#jobs.clear()
    })
  }

  /** Call this for a job whose settlement has failed. */
  add({ hasSucceeded, job, receivedMs }: RunningJob): void {
    this.#check()
    if (!hasSucceeded || this.#unblockedMs <= receivedMs) return
    this.#jobs.set(keyOf(job), job)
    if (this.#jobs.size > this.#jobsMax) this.#jobs.delete(this.#jobs.keys().next().value!)
    this.#checksLeft = KEPT_CHECKS
  }

  /** Returns true if the job has already succeeded, and forgets it. */
  take(job: ConsumedRecord): boolean {
    const done = this.#jobs.size === 0 ? undefined : this.#jobs.get(keyOf(job))
    // An offset holds another record after the topic has been re-created or truncated.
    return done !== undefined && this.#jobs.delete(keyOf(job)) && isDeepStrictEqual(contentOf(done), contentOf(job))
  }

  #check(): void {
    const nowMs = this.#lifetime.clock.monotonicMs()
    if (nowMs - this.#checkedMs >= BLOCKED_MS) this.#unblockedMs = nowMs
    this.#checkedMs = nowMs
  }
}

function keyOf({ offset, partition, topic }: ConsumedRecord): string {
  return `${topic} ${partition} ${offset}`
}

function contentOf({ headers, key, timestamp, value }: ConsumedRecord): readonly unknown[] {
  return [timestamp, key, value, headers]
}
