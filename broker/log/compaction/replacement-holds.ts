// Lets queues save the records that they need, just before compaction replaces the segments that contain them.

import { deferred } from '../../../src/base/async.ts'

/** Resolves with false to keep the offsets in [`from`, `end`) as they are. `finished` resolves in either case. */
type ReplacementHold = (from: number, end: number, finished: Promise<void>) => Promise<boolean>

export class ReplacementHolds {
  readonly all = new Set<ReplacementHold>()
  /** Set during a replacement, which does not wait for holds that are added meanwhile. */
  finished: Promise<void> | undefined

  async run<T>(from: number, end: number, replace: (isAllowed: boolean) => Promise<T>): Promise<T> {
    const finished = deferred<void>()
    this.finished = finished.promise
    try {
      const results = await Promise.all(Array.from(this.all, (hold) => hold(from, end, finished.promise)))
      return await replace(!results.includes(false))
    } finally {
      this.finished = undefined
      finished.resolve()
    }
  }
}
