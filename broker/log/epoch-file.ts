// Keeps the leader epoch checkpoint file of a partition log in sync with the epochs in memory.
//
// Acknowledgements never wait for this file. Recovery scans all batches beyond the recovery point, and those batches
// contain their epochs. The recovery point never advances past an epoch that is missing from the file. An epoch that
// has no batches is not written to the file.

import type { Disk } from '../../src/ports.ts'
import { encodeEpochs, EPOCH_FILE } from '../../src/storage/checkpoint-format.ts'
import { writeSmallFile } from '../../src/storage/small-file.ts'
import type { LeaderEpochs } from './leader-epochs.ts'

export class EpochFile {
  readonly #location: { readonly disk: Disk; readonly dir: string }
  readonly #epochs: LeaderEpochs
  /** The lowest offset whose leader epoch has changed since the last write of the file started. */
  #changedFrom: number | undefined
  /** The lowest offset affected by the changes that are currently being written. */
  #writingFrom: number | undefined

  /** The file in `location.dir` must already match `epochs`. */
  constructor(location: { readonly disk: Disk; readonly dir: string }, epochs: LeaderEpochs) {
    this.#location = location
    this.#epochs = epochs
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
    const text = encodeEpochs(this.#epochs.entries.filter(({ startOffset }) => startOffset < logEndOffset))
    await writeSmallFile(this.#location.disk, `${this.#location.dir}/${EPOCH_FILE}`, text)
    this.#writingFrom = undefined
  }
}
