// Segments that are no longer part of a log. Their files are renamed at once and removed after a delay, so that reads
// under way finish.

import { DiskError, type Disk, type Logger, type Timer, type Timers } from '../../../src/ports.ts'
import type { Segment } from './segment.ts'

export interface RetiredSegmentsDependencies {
  readonly dir: string
  readonly disk: Disk
  readonly timers: Timers
  readonly logger: Logger
}

export class RetiredSegments {
  readonly #deps: RetiredSegmentsDependencies
  readonly #waiting = new Map<Segment, Timer>()

  constructor(deps: RetiredSegmentsDependencies) {
    this.#deps = deps
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  /** The new names are durable when it resolves. Rejects with DiskError when the files cannot be renamed. */
  async retire(segments: readonly Segment[], delayMs: number): Promise<void> {
    for (const segment of segments) {
      await segment.markDeleted()
      this.#waiting.set(
        segment,
        this.#deps.timers.after(Math.min(delayMs, 2 ** 31 - 1), () => {
          void this.#remove(segment)
        })
      )
    }
    await this.#deps.disk.syncDir(this.#deps.dir)
  }

  /** Removes all of them now. */
  async removeNow(): Promise<void> {
    for (const [segment, timer] of [...this.#waiting]) {
      this.#deps.timers.cancel(timer)
      await this.#remove(segment)
    }
  }

  /** Closes the files and leaves them on disk: the next process that opens the log removes them. */
  async close(): Promise<void> {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const [, timer] of waiting) this.#deps.timers.cancel(timer)
    await Promise.allSettled(waiting.map(([segment]) => segment.close()))
  }

  async #remove(segment: Segment): Promise<void> {
    this.#waiting.delete(segment)
    try {
      await segment.remove()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.logger.warn('a deleted segment could not be removed', { path: error.path, code: error.code })
    }
  }
}
