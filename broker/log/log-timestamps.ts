// Finds records of a partition log by timestamp while retention may be deleting them.

import type { LogCore } from './log-core.ts'
import { largestTimestampOf } from './log-reader.ts'

export interface TimestampMatch {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

export class LogTimestamps {
  readonly #core: LogCore

  constructor(core: LogCore) {
    this.#core = core
  }

  /** Finds the first record with a timestamp at or after `timestamp`. Rejects with CorruptRangeError or DiskError. */
  async offsetForTimestamp(timestamp: number): Promise<TimestampMatch | undefined> {
    const core = this.#core
    const found = await core.reader.offsetForTimestamp(timestamp)
    if (found === undefined) return undefined
    // The record may have been deleted during the search.
    if (found.offset < core.logStartOffset) return this.offsetForTimestamp(timestamp)
    return { ...found, leaderEpoch: core.epochs.epochAt(found.offset) }
  }

  /**
   * Finds the first record that has the largest timestamp, ignoring records before the log start offset. As in Kafka,
   * this is the first record if no record has a timestamp.
   */
  async offsetOfMaxTimestamp(): Promise<TimestampMatch | undefined> {
    const core = this.#core
    const start = core.logStartOffset
    if (start >= core.logEndOffset) return undefined
    // The largest timestamp of a segment may belong to a deleted record.
    const found =
      (await this.offsetForTimestamp(largestTimestampOf(core.segments.all))) ??
      (await this.offsetForTimestamp(await core.reader.largestTimestampSinceStart()))
    return found === undefined && core.logStartOffset > start ? this.offsetOfMaxTimestamp() : found
  }
}
