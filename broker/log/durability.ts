// Tracks the durable state of a partition log: the flushed offset, the files that the next flush must sync, and the
// checkpointed log start offset.

import { DiskError, type Disk, type Logger } from '../../src/ports.ts'
import type { LogState } from './log-state.ts'
import { removeSnapshots, saveProducers, saveSnapshot } from './producer/producer-snapshots.ts'
import type { ProducerState } from './producer/producer-state.ts'
import type { LoadedLog } from './recovery.ts'
import type { SegmentList } from './segment/segment-list.ts'
import type { Segment } from './segment/segment.ts'

export interface DurabilityDependencies {
  readonly topic: string
  readonly partition: number
  readonly dir: string
  readonly disk: Disk
  readonly logger: Logger
  /** Resolves once the recovery point on disk is no greater than the log's current flushed offset. */
  lowerRecoveryPoint(): Promise<void>
  /** Resolves once the checkpoint on disk holds the current log start offset or a later one. */
  saveLogStart(): Promise<void>
}

interface UnsyncedSegment {
  readonly segment: Segment
  /** A snapshot of the producer state at the end of the segment, or undefined if that state is incomplete. */
  readonly snapshot: Uint8Array | undefined
}

export class Durability {
  readonly #deps: DurabilityDependencies
  readonly #state: LogState
  readonly #segments: SegmentList
  readonly #producers: ProducerState
  #flushedOffset: number
  #savedLogStart: number
  /** Segments that are sealed but not yet synced. */
  #unsynced: UnsyncedSegment[] = []
  #isDirectoryDirty: boolean

  /** All batches currently in `segments` must be durable. */
  constructor(deps: DurabilityDependencies, state: LogState, segments: SegmentList, loaded: LoadedLog) {
    this.#deps = deps
    this.#state = state
    this.#segments = segments
    this.#producers = loaded.producers
    this.#isDirectoryDirty = loaded.isDirectoryDirty ?? false
    this.#flushedOffset = segments.active.nextOffset
    this.#savedLogStart = loaded.logStartOffset
  }

  /** All records before this offset are durable. */
  get flushedOffset(): number {
    return this.#flushedOffset
  }
  /** The checkpointed log start offset. After a crash, the log starts at or after this offset. */
  get savedLogStart(): number {
    return this.#savedLogStart
  }

  /**
   * Registers a newly sealed segment. The next flush syncs the segment and the directory entry of its successor, and
   * then writes the producer snapshot.
   */
  sealed(segment: Segment): void {
    this.#unsynced.push({ segment, snapshot: this.#snapshot() })
    this.#isDirectoryDirty = true
  }

  /**
   * Makes the log durable up to `end`, the current log end offset. On a disk error, the log goes offline and the
   * promise still resolves.
   */
  async flush(end: number, onFlushed: () => void): Promise<void> {
    const sealed = this.#unsynced
    this.#unsynced = []
    await this.#state.attempt(() => this.#sync(sealed))
    if (this.#state.isOffline) return
    this.#flushedOffset = Math.max(this.#flushedOffset, end)
    onFlushed()
    // Write producer snapshots only after their batches are durable. Otherwise, after a power loss, a snapshot could
    // describe offsets that are reused by different batches.
    for (const { segment, snapshot } of sealed) await this.#saveProducers(segment, segment.nextOffset, snapshot)
  }

  /**
   * Flushes the log and writes a producer snapshot at the offset `end`. Earlier snapshots within the active segment are
   * then deleted.
   */
  async flushWithProducers(end: number, onFlushed: () => void): Promise<void> {
    const { active } = this.#segments
    const before = this.#producers.snapshotOffset
    const snapshot = before === end ? undefined : this.#snapshot()
    await this.flush(end, onFlushed)
    await this.#saveProducers(active, end, snapshot)
    if (snapshot === undefined || before <= active.baseOffset) return
    await this.#state.attempt(async () => {
      await removeSnapshots(this.#deps, (offset) => offset > active.baseOffset && offset < end)
    })
  }

  #snapshot(): Uint8Array | undefined {
    return this.#producers.isComplete ? this.#producers.snapshot() : undefined
  }

  async #saveProducers({ baseOffset }: Segment, end: number, snapshot: Uint8Array | undefined): Promise<void> {
    if (snapshot === undefined) return
    await this.#state.attempt(() => saveProducers(this.#deps, this.#producers, { base: baseOffset, end }, snapshot))
  }

  async #sync(sealed: readonly UnsyncedSegment[]): Promise<void> {
    const { active } = this.#segments
    for (const { segment } of sealed) await segment.seal()
    await this.syncDirectory()
    await active.sync()
  }

  /** Makes the directory entries of all segments durable. Rejects with DiskError. */
  async syncDirectory(): Promise<void> {
    if (!this.#isDirectoryDirty) return
    this.#isDirectoryDirty = false
    await this.#deps.disk.syncDir(this.#deps.dir)
  }

  /**
   * Lowers the flushed offset and the checkpointed recovery point to `end`. Call it before truncating the log, and do
   * not append until it resolves. Otherwise recovery would trust new, unsynced batches at the old offsets.
   */
  async lowerTo(end: number): Promise<void> {
    this.#flushedOffset = Math.min(this.#flushedOffset, end)
    this.#savedLogStart = Math.min(this.#savedLogStart, end)
    await this.#deps.lowerRecoveryPoint()
  }

  /** Cancels the pending syncs and snapshots of segments that were removed or have become active again. */
  segmentsRemoved(): void {
    const { all, active } = this.#segments
    this.#unsynced = this.#unsynced.filter(({ segment }) => segment !== active && all.includes(segment))
    this.#isDirectoryDirty = true
  }

  /**
   * Called after retention has durably removed the segments before `start`. If the producer snapshot at `start` is
   * pending, writes it now, because recovery can no longer derive it from an older snapshot.
   */
  async segmentsRetired(start: number): Promise<void> {
    const snapshot = this.#unsynced.find(({ segment }) => segment.nextOffset === start)?.snapshot
    this.segmentsRemoved()
    if (snapshot !== undefined) await this.saveStartSnapshot(start, snapshot)
  }

  /**
   * Writes the producer snapshot at `start`, the base offset of the first segment.
   *
   * Rejects with DiskError on an I/O failure. If the disk is too full for the snapshot, only a warning is logged,
   * because the log must stay online so that retention can free space.
   */
  async saveStartSnapshot(start: number, snapshot: Uint8Array): Promise<void> {
    const { logger, partition, topic } = this.#deps
    try {
      await saveSnapshot(this.#deps, this.#producers, start, snapshot)
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ENOSPC') throw error
      logger.warn('not enough disk space for a producer snapshot', { topic, partition, path: error.path })
    }
  }

  /** Notes that the log is now empty, starts at `offset`, and is durable. */
  restartedAt(offset: number): void {
    this.#flushedOffset = offset
    this.#savedLogStart = offset
  }

  /**
   * Writes the log start offset to the checkpoint, and resolves with true if `offset` was newly saved. A write failure
   * does not take the log offline, because the checkpoint file is shared by all logs and the next checkpoint will
   * include the offset.
   */
  async saveLogStart(offset: number): Promise<boolean> {
    if (offset <= this.#savedLogStart || !this.#state.isOpen) return false
    try {
      await this.#deps.saveLogStart()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.logger.warn('failed to checkpoint the log start offset, retrying at the next checkpoint', {
        topic: this.#deps.topic,
        partition: this.#deps.partition,
        code: error.code,
        path: error.path
      })
      return false
    }
    return true
  }

  /**
   * Called after `offset` has been saved to the checkpoint file as the log start offset. Returns true if
   * `savedLogStart` advanced.
   */
  logStartSaved(offset: number): boolean {
    if (offset <= this.#savedLogStart || this.#state.isOffline) return false
    this.#savedLogStart = offset
    return true
  }
}
