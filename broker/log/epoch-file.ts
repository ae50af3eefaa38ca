// Keeps the leader epoch checkpoint file of a partition log in sync with the epochs in memory, and
// adds new epochs to the broker's epoch journal.
//
// Acknowledgements never wait for this file. Recovery scans all batches beyond the recovery point, and those batches
// contain their epochs. The recovery point never advances past an epoch that is missing from the file. An epoch that
// has no batches is not written to the file.

import { isOutOfSpace, type Disk, type DiskError, type Logger } from '../../src/lib/ports.ts'
import { encodeEpochs, EPOCH_FILE } from '../../src/lib/storage/checkpoint-format.ts'
import { writeSmallFile } from '../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../src/lib/storage/unreadable-file.ts'
import { partitionDirName } from '../../src/lib/storage/file-names.ts'
import { baseOffset, offsetWithin, partitionLeaderEpoch } from '../../src/lib/records/batch.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import type { EpochJournal } from './epoch-journal.ts'

export interface EpochFileDependencies {
  readonly topic: string
  readonly partition: number
  readonly dir: string
  readonly disk: Disk
  readonly epochJournal: EpochJournal
}

export class EpochFile {
  readonly #name: string
  readonly #deps: EpochFileDependencies
  readonly #epochs: LeaderEpochs
  /** The lowest offset whose leader epoch has changed since the last write of the file started. */
  #changedFrom: number | undefined
  /** The lowest offset affected by the changes that are currently being written. */
  #writingFrom: number | undefined
  /** The offset of the log's last entry in the epoch journal, or -1. */
  #journaledOffset: number
  /** The value of `EpochJournal.changes` after that entry. */
  #journalChanges = 0
  /** The last offset at which an epoch or a gap started without being recorded, below feature level 3. */
  #unprotectedOffset = -1

  /** The file in `deps.dir` must already match `epochs`. */
  constructor(deps: EpochFileDependencies, epochs: LeaderEpochs) {
    this.#deps = deps
    this.#epochs = epochs
    this.#name = partitionDirName(deps.topic, deps.partition)
    this.#journaledOffset = deps.epochJournal.entriesOf(this.#name).at(-1)?.startOffset ?? -1
  }

  /** Assigns the epoch of a batch that is about to be appended at `logEndOffset`. Throws DiskError. */
  beforeAppend(bytes: Uint8Array, at: number, logEndOffset: number): void {
    const { epochJournal } = this.#deps
    const epoch = partitionLeaderEpoch(bytes, at)
    const startOffset = offsetWithin(bytes, at, logEndOffset)
    const beginsEpoch = this.#epochs.assign(epoch, startOffset) || this.#epochs.latest?.startOffset === logEndOffset
    if (beginsEpoch) this.changed(logEndOffset)
    if (!epochJournal.isEnabled) {
      if (beginsEpoch || baseOffset(bytes, at) !== logEndOffset) this.#unprotectedOffset = logEndOffset
    } else if (beginsEpoch || this.#journaledOffset >= logEndOffset) {
      // An entry at or after the log end belongs to batches that were removed, and must be superseded.
      if (startOffset > logEndOffset) {
        epochJournal.add(this.#name, { epoch: this.#epochs.epochAt(logEndOffset), startOffset: logEndOffset })
      }
      epochJournal.add(this.#name, { epoch, startOffset })
      this.#journaledOffset = startOffset
      this.#journalChanges = epochJournal.changes
    }
  }

  /** Makes the log's entries in the epoch journal durable, or returns undefined if they are. Rejects with DiskError. */
  syncJournal(): Promise<void> | undefined {
    const { epochJournal } = this.#deps
    return epochJournal.isDurable(this.#journalChanges) ? undefined : epochJournal.sync()
  }

  /** Returns true if every epoch and gap from `offset` onward is recorded, and all future ones will be. */
  isProtectedFrom(offset: number): boolean {
    return this.#deps.epochJournal.isEnabled && offset > this.#unprotectedOffset
  }

  get isStale(): boolean {
    return this.#changedFrom !== undefined
  }
  /** The file on disk contains the epochs of all batches before this offset. */
  get savedEnd(): number {
    return Math.min(this.#changedFrom ?? Infinity, this.#writingFrom ?? Infinity)
  }

  /**
   * Marks the file as stale. `offset` is the first offset whose leader epoch changed. Omit it if the change affects no
   * batch that is still in the log.
   */
  changed(offset = Infinity): void {
    this.#changedFrom = Math.min(this.#changedFrom ?? Infinity, offset)
  }

  /** Resolves once all earlier changes are durable. Calls must not overlap, and none may follow a DiskError. */
  async save(logEndOffset: number): Promise<void> {
    if (!this.isStale) return
    this.#writingFrom = this.#changedFrom
    this.#changedFrom = undefined
    await writeSmallFile(this.#deps.disk, `${this.#deps.dir}/${EPOCH_FILE}`, this.#encode(logEndOffset))
    this.#writingFrom = undefined
  }

  /** Like `save`, but on a full disk it leaves the file stale and returns the error, so that the log stays online. */
  async saveIfSpace(logEndOffset: number): Promise<DiskError | undefined> {
    try {
      await this.save(logEndOffset)
      return undefined
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
      this.changed(this.#writingFrom)
      this.#writingFrom = undefined
      return error
    }
  }

  /** Rewrites the file if it was damaged on disk. The rules of `save` apply. */
  async repair(log: { readonly logEndOffset: number }, logger: Logger): Promise<void> {
    const path = `${this.#deps.dir}/${EPOCH_FILE}`
    const text = (await readTextOrEmpty(this.#deps.disk, path)) ?? encodeEpochs([])
    if (this.isStale || text === this.#encode(log.logEndOffset)) return
    logger.warn('rewriting a missing or corrupt file', { path })
    this.changed()
    await this.saveIfSpace(log.logEndOffset)
  }

  #encode(logEndOffset: number): string {
    return encodeEpochs(this.#epochs.entries.filter(({ startOffset }) => startOffset < logEndOffset))
  }
}
