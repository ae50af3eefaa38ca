// Lets a backup find a moment at which every transaction has either all of its commit markers or none.

import { deferred, type Deferred } from '../../src/lib/base/async.ts'

export interface CommitHold {
  /** The partition of __transaction_state, and the epoch in which this broker leads it. */
  readonly partition: number
  readonly leaderEpoch: number
  /** Resolves when the commits that were decided before the hold have all their markers, or the hold has ended. */
  readonly drained: Promise<unknown>
  /** Returns false if the hold has ended earlier. */
  release(): boolean
}

export class CommitGate {
  readonly #running = new Set<Promise<unknown>>()
  #hold: Deferred<void> | undefined

  /** Call this as soon as a commit is decided or loaded, because an earlier coordinator may have written markers. */
  async run<T>(writeMarkers: () => Promise<T>): Promise<T> {
    const commit = this.#hold === undefined ? writeMarkers() : this.#hold.promise.then(writeMarkers)
    this.#running.add(commit)
    try {
      return await commit
    } finally {
      this.#running.delete(commit)
    }
  }

  /** Resolves when the commits that have been decided so far have all their markers. */
  drain(): Promise<unknown> {
    return Promise.allSettled(this.#running)
  }

  /** Ends any earlier hold. The caller must limit the duration. */
  hold(): Pick<CommitHold, 'drained' | 'release'> {
    this.#hold?.resolve()
    const hold = (this.#hold = deferred())
    return {
      drained: Promise.race([this.drain(), hold.promise]),
      release: () => {
        if (this.#hold !== hold) return false
        this.open()
        return true
      }
    }
  }

  open(): void {
    this.#hold?.resolve()
    this.#hold = undefined
  }
}
