// Scrubs and repairs one partition log. This work is coordinated with the log's flushes, truncations, retention and
// compaction, so that they do not interfere with each other.

import { DiskError } from '../../../src/lib/ports.ts'
import { decodeProducers } from '../../../src/lib/storage/producer-snapshot.ts'
import { listSnapshots, loadSnapshot, removeSnapshots } from '../producer/producer-snapshots.ts'
import type { PartitionLogDependencies } from '../log-core.ts'
import { LossPlanner, type LossPlan } from './loss-plan.ts'
import { CorruptRangeError, type CorruptRange, type KnownEpochs } from '../segment/corruption.ts'
import { whenCached } from '../segment/cold-reads.ts'
import type { FilePool } from '../segment/file-pool.ts'
import { STALE } from '../segment/pooled-file.ts'
import type { LogReader } from '../log-reader.ts'
import { DISCARDED, type LogState } from '../log-state.ts'
import { ProducerState } from '../producer/producer-state.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { SegmentRead, SegmentReadRequest } from '../segment/segment-reader.ts'
import type { Segment } from '../segment/segment.ts'
import { SegmentRepair, type FetchFromReplica, type SegmentRepairDependencies } from './segment-repair.ts'

/** The components of the partition log, captured at the start of a scrub or repair call. */
export interface LogRepairDependencies
  extends Pick<SegmentRepairDependencies, 'compaction' | 'logStartOffset' | 'segmentOptions'> {
  readonly deps: PartitionLogDependencies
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
   * Reads from the segment files, bypassing the tail cache, and compares the indexes with the batches. An invalid index
   * takes the log offline, so that recovery rebuilds the index.
   */
  async scrub(request: SegmentReadRequest): Promise<SegmentRead> {
    const { logStartOffset, reader, segments } = this.#log
    const segment = segments.find(request.offset)
    const { generation } = segment
    const check = (findFault: () => Promise<string | undefined>) =>
      this.#log.runExclusive(async () => {
        if (segment.generation !== generation || !segments.all.includes(segment)) return
        const fault = await findFault()
        if (fault !== undefined) await this.#rescan(segment, fault)
      })
    if (request.offset === Math.max(segment.baseOffset, logStartOffset)) await check(() => segment.indexFault())
    const read = await reader.read(request, false)
    if (read.bytes.length > 0) await check(() => segment.checkIndexes(request.offset, read.bytes))
    return read
  }

  /** Makes recovery scan `segment` again. Call it within `runExclusive`, which takes the log offline. */
  async #rescan(segment: Segment, reason: string): Promise<never> {
    await segment.removeIndexes()
    throw new DiskError(STALE, this.#log.segmentOptions.dir, reason)
  }

  /** See `SegmentRepair.run`. */
  async repair(range: CorruptRange, fetch: FetchFromReplica): Promise<void> {
    const log = this.#log
    const segment = log.segments.find(range.from.offset)
    if (!segment.corruptRanges.includes(range)) return
    try {
      await this.#repairOf(segment, range, fetch).run(range)
    } catch (error) {
      if (!(error instanceof CorruptRangeError) || !segment.hasReadErrors) throw error
      // A read error can be temporary, in which case this replica has the copy itself.
      for (const known of segment.corruptRanges) if (!(await segment.isReadable(known))) throw error
      await log.runExclusive(() => this.#rescan(segment, 'a segment that had read errors is readable again'))
    }
  }

  /** The offset of the first batch on disk. The first segment can begin with deleted records. */
  get firstStoredOffset(): number {
    return this.#log.segments.all[0]!.baseOffset
  }

  /** A corrupt range of deleted records in a segment that stays. Nothing is lost, but compaction cannot pass it. */
  get deletedCorruptRange(): CorruptRange | undefined {
    const { logStartOffset, segments } = this.#log
    if (logStartOffset >= segments.active.nextOffset) return undefined
    return segments.find(logStartOffset).corruptRanges.find(({ to }) => to.offset <= logStartOffset)
  }

  /** Reads from one segment file, also before the log start offset. See `SegmentReader.read`. */
  async readSegment(request: SegmentReadRequest): Promise<SegmentRead> {
    const { deps, epochs, segments } = this.#log
    try {
      return await segments.find(request.offset).read(request, epochs)
    } catch (error) {
      if (error instanceof CorruptRangeError) deps.onCorruption()
      throw error
    }
  }

  /** Checks the disk, because a restarted broker may not have found the corruption again yet. */
  async isCorruptAt(offset: number): Promise<boolean> {
    if (offset < this.#log.segments.all[0]!.baseOffset) return false
    try {
      await this.readSegment({ offset, endOffset: Infinity, maxBytes: 1, atLeastOneBatch: true })
      return false
    } catch (error) {
      if (!(error instanceof CorruptRangeError)) throw error
      return error.range.to.offset > this.#log.logStartOffset
    }
  }

  /** Resolves with a planner, and an offset from which it sees every transaction that a corrupt range interrupts. */
  async startPlanning(): Promise<{ readonly planner: LossPlanner; readonly startOffset: number }> {
    const { deps, producers, segments } = this.#log
    const first = segments.all[0]!.baseOffset
    const corrupt = segments.all.find(({ corruptRanges }) => corruptRanges.length > 0)?.baseOffset ?? first
    const offsets = (await listSnapshots(deps)).filter((offset) => offset >= first && offset <= corrupt)
    const state = new ProducerState()
    const snapshotOffset = await loadSnapshot(deps, state, offsets)
    const inherited = decodeProducers(state.snapshot()).entries.filter(
      ({ currentTxnFirstOffset: offset }) => offset >= 0 && offset < first
    )
    const startOffset = Math.max(first, Math.min(snapshotOffset, state.transactions.firstOffset))
    return { planner: new LossPlanner(producers, inherited), startOffset: segments.find(startOffset).baseOffset }
  }

  /** Quarantines what `plan` replaces, and marks all of it as corrupt, so that repairs can write the substitutes. */
  giveUp({ overwrites }: LossPlan): Promise<void> {
    const { deps, segments } = this.#log
    const { partition, quarantine, topic } = deps
    return this.#log.runExclusive(async () => {
      for (const { fromOffset, toOffset } of overwrites) {
        if (toOffset <= this.#log.logStartOffset) continue
        const segment = segments.find(toOffset - 1)
        await whenCached(() => segment.markCorrupt(fromOffset, toOffset, 'the outcome of this transaction is lost'))
      }
      for (const segment of segments.all) {
        for (const { from, reason, to } of segment.corruptRanges) {
          const ranges = [{ path: segment.files()[0]!, position: from.position, end: to.position }]
          await quarantine.keep({
            kind: 'committed',
            reason,
            topic,
            partition,
            fromOffset: from.offset,
            toOffset: to.offset,
            ranges
          })
        }
      }
    })
  }

  /** See `SegmentRepairDependencies.invalidateProducers`. `finish` rebuilds the state. */
  async #invalidateProducers({ baseOffset }: Segment): Promise<void> {
    const { deps, producers } = this.#log
    producers.markIncomplete(baseOffset)
    // Otherwise a later flush would write the pending snapshots of sealed segments.
    await this.#log.flush()
    await this.#log.runExclusive(async () => {
      producers.snapshotOffset = (await removeSnapshots(deps, (offset) => offset > baseOffset)).at(-1) ?? 0
      producers.snapshotChecksum = -1
      await deps.disk.syncDir(deps.dir)
      await producers.aborted.removeFilesFrom(deps, baseOffset)
    })
  }

  /** Takes the log offline, to be quarantined and copied from the leader, which must have all committed records. */
  discard(reason: string): void {
    const { segmentOptions, state } = this.#log
    if (state.isOpen) state.fail(new DiskError(DISCARDED, segmentOptions.dir, reason))
  }

  get isDiscarded(): boolean {
    return this.#log.state.isDiscarded
  }

  #repairOf(segment: Segment, range: CorruptRange, fetch: FetchFromReplica): SegmentRepair {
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
    const invalidateProducers = () => this.#invalidateProducers(segment)
    return new SegmentRepair(segment, { ...log, invalidateProducers, runExclusive, seal }, fetch)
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
