// A read-only view of the leader epochs of a partition log.

import type { EpochStart } from '../../src/lib/storage/checkpoint-format.ts'
import type { LogCore } from './log-core.ts'

export class LogEpochs {
  readonly #core: LogCore

  constructor(core: LogCore) {
    this.#core = core
  }

  /** Epochs and start offsets are strictly increasing. The array is live, so copy it to keep it. */
  get entries(): readonly EpochStart[] {
    return this.#core.epochs.entries
  }

  /**
   * The latest leader epoch in the log, or -1 if there is none. On a leader, this epoch may not have any batches yet.
   */
  get latestEpoch(): number {
    return this.#core.epochs.latest?.epoch ?? -1
  }

  /** Returns the leader epoch of the record at `offset`, or -1 if it is unknown. */
  epochAt(offset: number): number {
    return this.#core.epochs.epochAt(offset)
  }

  /**
   * Returns the end offset of `epoch`. If the log does not have that epoch, the largest epoch below it is used instead.
   * Returns undefined if the end offset is unknown.
   */
  endOffsetFor(epoch: number): { readonly epoch: number; readonly endOffset: number } | undefined {
    return this.#core.epochs.endOffsetFor(epoch, this.#core.logEndOffset)
  }
}
