// Keeps the file with the leader epochs of a partition log up to date with the list in memory.
//
// No acknowledgement waits for it: recovery reads the epochs of the batches after the recovery point from the batches,
// and the recovery point stays before what the file lacks. An epoch without batches is never in the file.

import type { Disk } from '../../src/ports.ts'
import { encodeEpochs, EPOCH_FILE } from '../../src/storage/checkpoint-format.ts'
import { writeSmallFile } from '../../src/storage/small-file.ts'
import type { LeaderEpochs } from './leader-epochs.ts'

export class EpochFile {
  readonly #place: { readonly disk: Disk; readonly dir: string }
  readonly #epochs: LeaderEpochs
  /** First offsets that changes concern: those since the last write began, and those that it has yet to save. */
  #changedFrom: number | undefined
  #writingFrom: number | undefined

  /** The file in `place.dir` must have the same content as `epochs` now. */
  constructor(place: { readonly disk: Disk; readonly dir: string }, epochs: LeaderEpochs) {
    this.#place = place
    this.#epochs = epochs
  }

  get isStale(): boolean {
    return this.#changedFrom !== undefined
  }
  /** The file on disk has the epochs of all batches before it. */
  get savedEnd(): number {
    return Math.min(this.#changedFrom ?? Infinity, this.#writingFrom ?? Infinity)
  }

  /** Call it when the list has changed: for the batches from `offset` on, or for none that are left. */
  changed(offset = Infinity): void {
    this.#changedFrom = Math.min(this.#changedFrom ?? Infinity, offset)
  }

  /** Every change before the call is durable when it resolves. One call at a time, and none after a DiskError. */
  async save(logEndOffset: number): Promise<void> {
    if (!this.isStale) return
    this.#writingFrom = this.#changedFrom
    this.#changedFrom = undefined
    const text = encodeEpochs(this.#epochs.entries.filter(({ startOffset }) => startOffset < logEndOffset))
    await writeSmallFile(this.#place.disk, `${this.#place.dir}/${EPOCH_FILE}`, text)
    this.#writingFrom = undefined
  }
}
