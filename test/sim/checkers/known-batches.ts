// Compares the batches that the replicas of one partition have on disk. An offset and an epoch identify one batch,
// epochs do not decrease within a log, and all replicas agree below the high watermark.

import { checkBatch, partitionLeaderEpoch } from '../../../src/records/batch.ts'
import { crc32c } from '../../../src/records/crc32c.ts'
import { LogScanner, type BatchView } from './log-scanner.ts'
import type { DiskView } from './observed-cluster.ts'

interface Batch {
  readonly base: number
  readonly next: number
  readonly epoch: number
  readonly sum: number
  /** The replica that has it. */
  readonly from: string
}

const EPOCHS = 2 ** 20

export class KnownBatches {
  readonly #fail: (what: string) => void
  /** Every batch that was ever in any log, by offset and epoch. */
  readonly #written = new Map<number, Batch>()
  /** Every batch that was ever below a high watermark, by offset. */
  readonly #committed = new Map<number, Batch>()

  constructor(fail: (what: string) => void) {
    this.#fail = fail
  }

  addWritten(batch: Batch): void {
    const who = batch.from
    const key = batch.base * EPOCHS + batch.epoch
    const known = this.#written.get(key)
    if (known === undefined) this.#written.set(key, batch)
    else if (known.sum !== batch.sum) {
      this.#fail(
        `${who}: the batch at ${batch.base} of epoch ${batch.epoch} differs from the one that ${known.from} has`
      )
    }
  }

  addCommitted(batch: Batch): void {
    const who = batch.from
    const known = this.#committed.get(batch.base)
    if (known === undefined) this.#committed.set(batch.base, batch)
    else if (known.sum !== batch.sum || known.next !== batch.next) {
      this.#fail(
        `${who}: the batch at ${batch.base} (up to ${batch.next}) differs from the one that ${known.from} ` +
          `had below its high watermark (up to ${known.next})`
      )
    }
  }
}

/** Reads the log of one replica as it grows, from one start of its broker to the next. */
export class ReplicaLogReader {
  readonly #who: string
  readonly #walk: LogScanner
  readonly #knownBatches: KnownBatches
  readonly #fail: (what: string) => void
  /** Batches that are not below the high watermark yet. */
  #uncommitted: Batch[] = []
  #epoch = -1
  /** The checksums of batches are only verified at the first reading: recovery has just read the log. */
  #isFirst = true

  constructor(who: string, disk: DiskView, dir: string, knownBatches: KnownBatches, fail: (what: string) => void) {
    this.#who = who
    this.#walk = new LogScanner(disk, dir, false)
    this.#knownBatches = knownBatches
    this.#fail = fail
  }

  /**
   * Reads new batches up to the log end. Batches below `highWatermark` must be equal on all replicas, unless the
   * partition is lossy. Batches before `start` are deleted, though still on disk, and are not compared.
   */
  advance(
    {
      start,
      end,
      highWatermark
    }: {
      readonly start: number
      readonly end: number
      readonly highWatermark: number
    },
    isLossy: boolean
  ): void {
    if (this.#walk.isStale) {
      this.#uncommitted = []
      this.#epoch = -1
    }
    this.#walk.advance(end, (batch) => {
      this.#take(batch)
    })
    if (this.#isFirst) this.#recovered(end)
    let count = 0
    for (; count < this.#uncommitted.length && this.#uncommitted[count]!.next <= highWatermark; count++) {
      const batch = this.#uncommitted[count]!
      if (!isLossy && batch.next > start) this.#knownBatches.addCommitted(batch)
    }
    if (count > 0) this.#uncommitted.splice(0, count)
  }

  #take({ bytes, base, next }: BatchView): void {
    const unsound = this.#isFirst ? checkBatch(bytes, 0, bytes.length) : undefined
    if (unsound !== undefined) this.#fail(`${this.#who}: restarted with a batch at ${base} that is damaged: ${unsound}`)
    const batch = { base, next, epoch: partitionLeaderEpoch(bytes), sum: crc32c(bytes), from: this.#who }
    if (batch.epoch < this.#epoch) {
      this.#fail(`${this.#who}: the batch at ${base} is of epoch ${batch.epoch}, the one before it of ${this.#epoch}`)
    }
    this.#epoch = batch.epoch
    this.#knownBatches.addWritten(batch)
    this.#uncommitted.push(batch)
  }

  /** After a start the files must contain whole batches up to the log end, and nothing else. */
  #recovered(end: number): void {
    this.#isFirst = false
    const { next, rest } = this.#walk
    if (next === end && rest === 0) return
    this.#fail(
      `${this.#who}: restarted with a log up to ${end}, its files have batches up to ${next} and ${rest} bytes`
    )
  }
}
