// Scrubs and repairs one partition log. This work is coordinated with the log's flushes, truncations, retention and
// compaction, so that they do not interfere with each other.

import { DiskError } from '../../../src/ports.ts'
import { CorruptRangeError, type CorruptRange, type KnownEpochs } from '../segment/corruption.ts'
import { STALE, type FilePool } from '../segment/file-pool.ts'
import type { LogReader } from '../log-reader.ts'
import type { LogState } from '../log-state.ts'
import type { ProducerState } from '../producer/producer-state.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { SegmentRead, SegmentReadRequest } from '../segment/segment-reader.ts'
import type { Segment } from '../segment/segment.ts'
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
    try {
      await this.#repairOf(segment, range, fetch).run(range)
    } catch (error) {
      const hasNoCopy = error instanceof CorruptRangeError && error.range === range
      if (!hasNoCopy || !(await this.#hasCompactedCopy(range, fetch))) throw error
      await this.#repairFromCompactedCopy(segment, range, fetch)
    }
  }

  /** Repairs a range with a copy that may lack tombstones and markers that this log has not purged. */
  async #repairFromCompactedCopy(segment: Segment, range: CorruptRange, fetch: FetchCopy): Promise<void> {
    const { compaction } = this.#log
    // Rewriting a segment repairs all of its ranges, so cover the later ones that both replicas have compacted.
    let endOffset = range.to.offset
    for (const later of segment.corruptRanges.filter(({ to }) => to.offset > range.to.offset)) {
      if (later.to.offset > compaction.appliedOffset || !(await this.#hasCompactedCopy(later, fetch))) break
      endOffset = later.to.offset
    }
    if (!this.#isCorrupt(range)) return
    // A follower that still needs the tombstones cannot get past the corruption, so it is rebuilt after the repair.
    compaction.releaseFollowers?.(endOffset)
    if (compaction.purgeLimit() < endOffset) return
    await compaction.raiseRepairedOffset(endOffset)
    if (compaction.appliedOffset >= endOffset) await this.#repairOf(segment, range, fetch).run(range)
    else await compaction.runInsteadOfPass(() => this.#replaceThrough(range, fetch))
  }

  #isCorrupt(range: CorruptRange): boolean {
    return this.#log.segments.all.some(({ corruptRanges }) => corruptRanges.includes(range))
  }

  /** Resolves with true if another replica has compacted the range, and everything that this log has purged. */
  async #hasCompactedCopy({ from, to }: CorruptRange, fetch: FetchCopy): Promise<boolean> {
    const { compaction, epochs, logStartOffset } = this.#log
    const copy = await fetch({
      offset: Math.max(from.offset, logStartOffset),
      endOffset: to.offset,
      leaderEpoch: epochs.epochAt(to.offset - 1),
      minCleanedOffset: Math.max(to.offset, compaction.purgedOffset)
    })
    return copy !== undefined
  }

  /**
   * Repairs a range whose tombstones the other replicas may have purged. The records that those tombstones deleted can
   * be anywhere before the range, so all earlier batches are replaced too. The oldest segment goes first, so that an
   * interruption never leaves a record without its tombstone.
   */
  async #replaceThrough(range: CorruptRange, fetch: FetchCopy): Promise<void> {
    const { logStartOffset, segments } = this.#log
    const startOffset = Math.max(range.replacedOffset ?? 0, logStartOffset)
    for (const segment of segments.all.filter(({ nextOffset }) => nextOffset > startOffset)) {
      if (!this.#isCorrupt(range) || !segments.all.includes(segment)) return
      try {
        await this.#repairOf(segment, range, fetch).replaceThrough(range)
      } catch (error) {
        throw error instanceof CorruptRangeError && error.range.to.offset <= range.to.offset
          ? new CorruptRangeError(range)
          : error
      }
      if (segments.all.includes(segment)) return
      range.replacedOffset = Math.min(segment.nextOffset, range.to.offset)
    }
  }

  #repairOf(segment: Segment, range: CorruptRange, fetch: FetchCopy): SegmentRepair {
    const log = this.#log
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
    return new SegmentRepair(segment, { ...log, runExclusive, seal }, fetch)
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
