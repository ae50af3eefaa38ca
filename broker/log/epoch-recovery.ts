// Recovers the leader epochs of a log, and verifies the epochs of the batches that recovery scans.
//
// Before the recovery point, the epochs come from the checkpointed layout. After it, they come from the epoch journal.
// A log without either is unprotected: leader-epoch-checkpoint stands in for the layout, and later batches are trusted.

import { DiskError, type Logger } from '../../src/lib/ports.ts'
import { baseOffset, lastOffset, partitionLeaderEpoch } from '../../src/lib/records/batch.ts'
import { decodeEpochs, encodeEpochs, EPOCH_FILE, type EpochStart } from '../../src/lib/storage/checkpoint-format.ts'
import { partitionDirName } from '../../src/lib/storage/file-names.ts'
import type { LogLayout } from '../../src/lib/storage/log-layout.ts'
import { readSmallFile, writeSmallFile } from '../../src/lib/storage/small-file.ts'
import type { EpochFileDependencies } from './epoch-file.ts'
import { LeaderEpochs } from './leader-epochs.ts'
import type { Segment } from './segment/segment.ts'

export interface EpochRecoveryDependencies extends EpochFileDependencies {
  readonly logger: Logger
}

interface EpochCheckpoint {
  readonly clean: boolean
  readonly recoveryPoint: number
  readonly layout: LogLayout | undefined
  readonly rejectedOffset?: number
}

export class EpochRecovery {
  readonly #deps: EpochRecoveryDependencies
  readonly #layout: LogLayout | undefined
  readonly #fileText: string | undefined
  readonly #file: LeaderEpochs
  /** The epochs from the layout or the file. They are trusted before `#storedEnd`. */
  readonly #stored: LeaderEpochs
  readonly #storedEnd: number
  readonly #journaled: readonly EpochStart[]
  /** The epochs of the scanned batches that `#stored` does not cover. */
  readonly #scanned = new LeaderEpochs()
  #lastScannedOffset = -1
  readonly #rejectedOffset: number | undefined
  /** True if every epoch and gap after the recovery point was recorded before its batch was flushed. */
  readonly isProtected: boolean

  private constructor(deps: EpochRecoveryDependencies, checkpoint: EpochCheckpoint, fileText: string | undefined) {
    const { clean, layout, recoveryPoint } = checkpoint
    this.#deps = deps
    this.#layout = layout
    this.#rejectedOffset = checkpoint.rejectedOffset
    this.#fileText = fileText
    this.#file = new LeaderEpochs(parseEpochFile(deps, fileText))
    this.#stored = layout === undefined ? this.#file : new LeaderEpochs(layout.epochs)
    this.#storedEnd = clean && layout === undefined ? Infinity : recoveryPoint
    this.#journaled = deps.epochJournal
      .entriesOf(partitionDirName(deps.topic, deps.partition))
      .filter(({ startOffset }) => startOffset >= this.#storedEnd)
    this.isProtected = layout !== undefined || this.#journaled[0]?.startOffset === recoveryPoint
  }

  /** Rejects with DiskError. */
  static async begin(deps: EpochRecoveryDependencies, checkpoint: EpochCheckpoint): Promise<EpochRecovery> {
    const text = await readSmallFile(deps.disk, `${deps.dir}/${EPOCH_FILE}`).catch((error: unknown) => {
      if (!(error instanceof DiskError) || error.code !== 'EIO') throw error
      return ''
    })
    const recovery = new EpochRecovery(deps, checkpoint, text)
    // The recovered batches count as flushed, but a killed process may not have synced their entries.
    if (recovery.#journaled.length > 0) await deps.epochJournal.sync()
    return recovery
  }

  /** Returns true if the stored epochs do not reach back to `start`, so that all batches must be scanned. */
  needsAllBatches(start: number, first: Segment | undefined): boolean {
    const storedStart = this.#stored.entries[0]?.startOffset ?? Infinity
    if (storedStart <= start) return false
    // A replica that has copied a compacted log may have no batches before its first epoch.
    if (this.#layout === undefined) return storedStart !== first?.readFirstBatchOffset()
    return storedStart === Infinity || this.#layout.startOffset > start
  }

  /** Returns the stored epoch of the record at `offset`, or -1 if there is none. */
  epochAt(offset: number): number {
    return offset < this.#storedEnd ? this.#stored.epochAt(offset) : -1
  }

  /** Returns an error message if a batch after the recovery point has the wrong epoch. */
  tailFault(bytes: Uint8Array, at: number): string | undefined {
    const offset = lastOffset(bytes, at)
    const epoch = partitionLeaderEpoch(bytes, at)
    if (baseOffset(bytes, at) === this.#rejectedOffset) return `nothing confirms the batch's leader epoch ${epoch}`
    if (!this.isProtected || offset < this.#storedEnd || epoch === -1) return undefined
    const expected =
      this.#journaled.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? this.epochAt(this.#storedEnd - 1)
    if (epoch === expected || (expected === -1 && offset < (this.#layout?.startOffset ?? 0))) return undefined
    // The journal lacks an epoch if it is damaged, or was pruned after a later checkpoint. Another copy then confirms it.
    if (epoch > expected && [this.#stored, this.#file].some((copy) => copy.epochAt(offset) === epoch)) return undefined
    return `the batch has leader epoch ${epoch}, expected ${expected}`
  }

  /** Must be called for the valid batches that are scanned, in offset order. */
  scanned(bytes: Uint8Array, at: number): void {
    if (this.epochAt(lastOffset(bytes, at)) >= 0) return
    this.#scanned.assign(partitionLeaderEpoch(bytes, at), baseOffset(bytes, at))
    this.#lastScannedOffset = baseOffset(bytes, at)
  }

  /** Returns the offset of the last batch if no other batch and no file has its epoch, which may then be corrupt. */
  findUnconfirmedBatch(): number | undefined {
    const { latest } = this.#scanned
    if (latest?.startOffset !== this.#lastScannedOffset) return undefined
    const { epoch, startOffset } = latest
    const journaled = this.#journaled.findLast((entry) => entry.startOffset <= startOffset)
    return journaled?.epoch === epoch || this.#file.epochAt(startOffset) === epoch ? undefined : startOffset
  }

  /** Returns the epochs of a log whose batches end at `end`. */
  result(end: number): LeaderEpochs {
    const scanned = this.#scanned.entries
    const stored = this.#stored.entries.filter(({ startOffset }) => startOffset < this.#storedEnd)
    const epochs = new LeaderEpochs()
    const all = [...stored, ...this.#journaled, ...scanned].filter(({ startOffset }) => startOffset < end)
    for (const { epoch, startOffset } of all.sort((a, b) => a.startOffset - b.startOffset))
      epochs.assign(epoch, startOffset)
    return epochs
  }

  /** Rewrites leader-epoch-checkpoint unless it matches `epochs`. Rejects with DiskError. */
  async save({ entries }: LeaderEpochs): Promise<void> {
    const text = encodeEpochs(entries)
    if (this.#fileText === undefined ? entries.length === 0 : this.#fileText === text) return
    await writeSmallFile(this.#deps.disk, `${this.#deps.dir}/${EPOCH_FILE}`, text)
  }
}

function parseEpochFile(deps: EpochRecoveryDependencies, text: string | undefined): readonly EpochStart[] {
  if (text === undefined) return []
  const entries = decodeEpochs(text)
  if (entries.ok) return entries.value
  deps.logger.error('corrupt leader epoch checkpoint, rebuilding it from the log', {
    topic: deps.topic,
    partition: deps.partition,
    reason: entries.fault.message
  })
  return []
}
