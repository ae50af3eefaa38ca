// Finds records of a partition log by timestamp while retention may be deleting them.

import type { LogCore } from './log-core.ts'
import { largestTimestampOf } from './log-reader.ts'
import { searchRemote } from './tier/tiered-reads.ts'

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

  /**
   * Finds the first record with a timestamp at or after `timestamp`. Rejects with CorruptRangeError, DiskError or
   * RemoteReadError.
   */
  async offsetForTimestamp(timestamp: number): Promise<TimestampMatch | undefined> {
    const core = this.#core
    const { localStartOffset, logStartOffset, tierHead } = core
    const mayBeRemote = logStartOffset < localStartOffset && timestamp <= tierHead!.maxTimestamp
    let found = mayBeRemote
      ? await searchRemote(core, (remote) => remote.offsetForTimestamp(timestamp, logStartOffset, localStartOffset))
      : undefined
    if (found === undefined) {
      found = await core.reader.offsetForTimestamp(timestamp)
      // Neither search has seen the segments that left this disk in between.
      if (core.localStartOffset > Math.max(localStartOffset, core.logStartOffset))
        return this.offsetForTimestamp(timestamp)
    }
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
    const { localStartOffset } = core
    const localMs = largestTimestampOf(core.segments.all)
    const remoteMs =
      start < localStartOffset
        ? await searchRemote(core, (remote) => remote.largestTimestamp(start, localStartOffset))
        : -1
    // The largest timestamp of a segment may belong to a deleted record.
    const found =
      (await this.offsetForTimestamp(Math.max(localMs, remoteMs))) ??
      (await this.offsetForTimestamp(Math.max(await core.reader.largestTimestampSinceStart(), remoteMs)))
    const hasMoved = core.logStartOffset > start || core.localStartOffset > localStartOffset
    const isExact = found?.timestamp === Math.max(localMs, remoteMs)
    return hasMoved && !isExact ? this.offsetOfMaxTimestamp() : found
  }
}
