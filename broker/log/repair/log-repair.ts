// Scrubs and repairs one partition log. This work is coordinated with the log's flushes, truncations, retention and
// compaction, so that they do not interfere with each other.

import { DiskError } from '../../../src/ports.ts'
import type { CorruptRange, KnownEpochs } from '../segment/corruption.ts'
import { STALE, type FilePool } from '../segment/file-pool.ts'
import type { LogReader } from '../log-reader.ts'
import type { LogState } from '../log-state.ts'
import type { ProducerState } from '../producer/producer-state.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { SegmentRead, SegmentReadRequest } from '../segment/segment-reader.ts'
import { SegmentRepair, type FetchCopy, type SegmentRepairDependencies } from './segment-repair.ts'

/** The components of the partition log, captured at the start of a scrub or repair call. */
export interface LogRepairDependencies
  extends Pick<SegmentRepairDependencies, 'compaction' | 'logStartOffset' | 'segmentOptions'> {
  readonly files: FilePool
  readonly epochs: KnownEpochs
  readonly state: LogState
  readonly segments: SegmentList
  readonly reader: LogReader
  readonly producers: ProducerState
  /**
   * Runs `act` under the lock shared by flushes, truncations and retention. Does nothing if the log is closed or
   * offline.
   */
  runExclusive(act: () => Promise<void>): Promise<void>
  roll(): void
  flush(): Promise<void>
}

export class LogRepairer {
  readonly #log: LogRepairDependencies

  constructor(log: LogRepairDependencies) {
    this.#log = log
  }

  /**
   * Reads from the segment files, bypassing the tail cache. A read at the start of a segment also validates its
   * indexes. An invalid index takes the log offline, so that recovery rebuilds the index.
   */
  async scrub(request: SegmentReadRequest): Promise<SegmentRead> {
    const { logStartOffset, segmentOptions, reader, segments } = this.#log
    await this.#log.runExclusive(async () => {
      const segment = segments.find(request.offset)
      const isAtStart = request.offset === Math.max(segment.baseOffset, logStartOffset)
      const fault = isAtStart ? await segment.indexFault() : undefined
      if (fault !== undefined) throw new DiskError(STALE, segmentOptions.dir, fault)
    })
    return reader.read(request, false)
  }

  /** See `SegmentRepair.run`. */
  async repair(range: CorruptRange, fetch: FetchCopy): Promise<void> {
    const log = this.#log
    const segment = log.segments.find(range.from.offset)
    if (!segment.corruptRanges.includes(range)) return
    const runExclusive = (act: () => Promise<void> | void) =>
      log.runExclusive(async () => {
        if (log.segments.all.includes(segment)) await act()
      })
    const seal = async () => {
      await runExclusive(() => {
        // A truncation during the fetch may have removed the range, and an empty segment cannot be rolled.
        if (segment === log.segments.active && segment.corruptRanges.includes(range)) log.roll()
      })
      await log.flush()
    }
    await new SegmentRepair(segment, { ...log, runExclusive, seal }, fetch).run(range)
  }

  /**
   * Must be called after all corruption has been repaired. If the producer state does not include the repaired batches,
   * this method takes the log offline so that recovery replays them.
   */
  finish(): void {
    const { segmentOptions, producers, state } = this.#log
    if (producers.isComplete || !state.isOpen) return
    state.fail(new DiskError(STALE, segmentOptions.dir, 'the log must be reopened to replay the repaired batches'))
  }
}
