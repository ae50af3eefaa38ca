// Holds segments that have been removed from a log. Their files are renamed immediately and deleted after a delay, so
// that in-flight reads can finish.

import { DiskError, type Disk, type Logger, type Timer, type Timers } from '../../../src/lib/ports.ts'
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

  /** Durably renames the segment files and schedules their deletion. Rejects with DiskError if a rename fails. */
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

  /** Deletes all retired segments immediately, without waiting for the deletion delay to elapse. */
  async removeNow(): Promise<void> {
    for (const [segment, timer] of [...this.#waiting]) {
      this.#deps.timers.cancel(timer)
      await this.#remove(segment)
    }
  }

  /** Closes the files without deleting them. They are deleted the next time the log is opened. */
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
      this.#deps.logger.warn('failed to remove the files of a deleted segment', { path: error.path, code: error.code })
    }
  }
}
