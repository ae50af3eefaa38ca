// Which part of a partition log is on disk: up to where it was flushed, what the next flush has to sync, and which log
// start the checkpoint has.

import { DiskError, type Disk, type Logger } from '../../src/ports.ts'
import type { LogState } from './log-state.ts'
import { removeSnapshots, saveProducers } from './producer/producer-snapshots.ts'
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
  /** Resolves when no checkpoint on disk has a recovery point above the log's flushed offset of now. */
  lowerRecoveryPoint(): Promise<void>
  /** Resolves when the checkpoint on disk has the log start offset of now, or a later one. */
  saveLogStart(): Promise<void>
}

interface SealedSegment {
  readonly segment: Segment
  /** Snapshot of the producer state at the end of the segment; undefined when that state is not complete. */
  readonly snapshot: Uint8Array | undefined
}

export class Durability {
  readonly #deps: DurabilityDependencies
  readonly #state: LogState
  readonly #segments: SegmentList
  readonly #producers: ProducerState
  #flushedOffset: number
  #savedLogStart: number
  /** Sealed and not yet synced. */
  #unsynced: SealedSegment[] = []
  #isDirectoryDirty: boolean

  /** All batches that are in `segments` now must be durable. */
  constructor(deps: DurabilityDependencies, state: LogState, segments: SegmentList, loaded: LoadedLog) {
    this.#deps = deps
    this.#state = state
    this.#segments = segments
    this.#producers = loaded.producers
    this.#isDirectoryDirty = loaded.isDirectoryDirty ?? false
    this.#flushedOffset = segments.active.nextOffset
    this.#savedLogStart = loaded.logStartOffset
  }

  /** Everything before it is on disk. */
  get flushedOffset(): number {
    return this.#flushedOffset
  }
  /** After any crash the log starts here or later. */
  get savedLogStart(): number {
    return this.#savedLogStart
  }

  /** The next flush makes `segment` and its successor's directory entry durable, and then saves the producers. */
  sealed(segment: Segment): void {
    this.#unsynced.push({ segment, snapshot: this.#snapshot() })
    this.#isDirectoryDirty = true
  }

  /** Makes the log durable up to `end`, its end offset of now, unless the log goes offline. */
  async flush(end: number, onFlushed: () => void): Promise<void> {
    const sealed = this.#unsynced
    this.#unsynced = []
    await this.#state.attempt(() => this.#sync(sealed))
    if (this.#state.isOffline) return
    this.#flushedOffset = Math.max(this.#flushedOffset, end)
    onFlushed()
    // Only now that the batches are durable: after a power loss other batches may take their offsets.
    for (const { segment, snapshot } of sealed) await this.#saveProducers(segment, segment.nextOffset, snapshot)
  }

  /** As `flush`; then saves the producers at `end`, in the place of earlier snapshots within the active segment. */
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

  async #sync(sealed: readonly SealedSegment[]): Promise<void> {
    const { active } = this.#segments
    for (const { segment } of sealed) await segment.seal()
    if (this.#isDirectoryDirty) {
      this.#isDirectoryDirty = false
      await this.#deps.disk.syncDir(this.#deps.dir)
    }
    await active.sync()
  }

  /**
   * Call it before the log is truncated to `end`, and append nothing until it resolves: recovery would otherwise trust
   * new, unsynced batches at the old offsets.
   */
  async lowerTo(end: number): Promise<void> {
    this.#flushedOffset = Math.min(this.#flushedOffset, end)
    this.#savedLogStart = Math.min(this.#savedLogStart, end)
    await this.#deps.lowerRecoveryPoint()
  }

  /** Call it when segments have left the list, or a sealed one is active again: their state is not saved any more. */
  segmentsRemoved(): void {
    const { all, active } = this.#segments
    this.#unsynced = this.#unsynced.filter(({ segment }) => segment !== active && all.includes(segment))
    this.#isDirectoryDirty = true
  }

  /** An empty log that starts at `offset` is durable. */
  restartedAt(offset: number): void {
    this.#flushedOffset = offset
    this.#savedLogStart = offset
  }

  /**
   * Resolves with true when the checkpoint on disk has this log start offset. When it cannot be written the log works
   * on, since it is a file of all logs, and the next checkpoint has the offset.
   */
  async saveLogStart(offset: number): Promise<boolean> {
    if (offset <= this.#savedLogStart || !this.#state.isOpen) return false
    try {
      await this.#deps.saveLogStart()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.logger.warn('the start of a log could not be saved yet', {
        topic: this.#deps.topic,
        partition: this.#deps.partition,
        code: error.code,
        path: error.path
      })
      return false
    }
    return true
  }

  /** The checkpoint on disk has this log start offset. True when `savedLogStart` has moved. */
  logStartSaved(offset: number): boolean {
    if (offset <= this.#savedLogStart || this.#state.isOffline) return false
    this.#savedLogStart = offset
    return true
  }
}
