// Compares the batches on the disks of a partition's replicas. Batches with the same offset and leader epoch must be
// equal. Epochs must not decrease within a log. All replicas must be identical below the high watermark.

import { checkBatch, partitionLeaderEpoch } from '../../../../src/lib/records/batch.ts'
import { crc32c } from '../../../../src/lib/records/crc32c.ts'
import { isLossPadding, isSubstituteMarker } from '../../../../src/lib/records/padding.ts'
import { LogScanner, type BatchView } from './log-scanner.ts'
import type { FilesView } from './observed-cluster.ts'

interface BatchSummary {
  readonly base: number
  readonly next: number
  readonly epoch: number
  readonly sum: number
  readonly isSubstitute: boolean
  /** The name of the replica from which the batch was read. */
  readonly from: string
}

const EPOCHS = 2 ** 20

export class KnownBatches {
  readonly #fail: (what: string) => void
  /** Every batch that was ever in any replica's log, keyed by offset and epoch. */
  readonly #written = new Map<number, BatchSummary>()
  /** Every batch that was ever below a high watermark, keyed by offset. */
  readonly #committed = new Map<number, BatchSummary>()
  /** The substitutes in a restore's committed gaps. They may differ only from originals that were never committed. */
  readonly #substitutes = new Map<number, BatchSummary>()
  readonly #isInGap: (base: number, next: number) => boolean

  constructor(fail: (what: string) => void, isInGap: (base: number, next: number) => boolean) {
    this.#isInGap = isInGap
    this.#fail = fail
  }

  addWritten(batch: BatchSummary): void {
    const replica = batch.from
    const key = batch.base * EPOCHS + batch.epoch
    const written = batch.isSubstitute && this.#isInGap(batch.base, batch.next) ? this.#substitutes : this.#written
    const known = written.get(key)
    if (known === undefined) written.set(key, batch)
    else if (known.sum !== batch.sum) {
      this.#fail(
        `${replica}: the batch at offset ${batch.base} in epoch ${batch.epoch} differs from the batch on ${known.from}`
      )
    }
  }

  addCommitted(batch: BatchSummary): void {
    const replica = batch.from
    const known = this.#committed.get(batch.base)
    if (known === undefined) this.#committed.set(batch.base, batch)
    else if (known.sum !== batch.sum || known.next !== batch.next) {
      this.#fail(
        `${replica}: the batch at offset ${batch.base} (next offset ${batch.next}) differs from the committed batch ` +
          `on ${known.from} (next offset ${known.next})`
      )
    }
  }
}

/** Incrementally reads the log of one replica. Each restart of the broker gets a new reader. */
export class ReplicaLogReader {
  readonly #replica: string
  readonly #scanner: LogScanner
  readonly #knownBatches: KnownBatches
  readonly #fail: (what: string) => void
  /** The batches that are not yet below the high watermark. */
  #uncommitted: BatchSummary[] = []
  #epoch = -1
  /** True until the first read has finished. Checksums are verified only in that read, which follows log recovery. */
  #isFirst = true

  constructor(
    replica: string,
    files: FilesView,
    dir: string,
    knownBatches: KnownBatches,
    fail: (what: string) => void
  ) {
    this.#replica = replica
    this.#scanner = new LogScanner(files, dir)
    this.#knownBatches = knownBatches
    this.#fail = fail
  }

  /**
   * Reads new batches up to the log end offset. Batches below `highWatermark` must be identical on all replicas, unless
   * the partition may have lost acknowledged records. Batches before `start` are logically deleted and are not
   * compared.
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
    if (this.#scanner.isStale) {
      this.#uncommitted = []
      this.#epoch = -1
    }
    const add = (batch: BatchView) => this.#addBatch(batch)
    this.#scanner.advance(end, add)
    if (this.#scanner.next < start) {
      this.#scanner.skipDeleted(start)
      this.#scanner.advance(end, add)
    }
    if (this.#isFirst) this.#checkRecovered(end)
    let count = 0
    for (; count < this.#uncommitted.length && this.#uncommitted[count]!.next <= highWatermark; count++) {
      const batch = this.#uncommitted[count]!
      if (!isLossy && batch.next > start) this.#knownBatches.addCommitted(batch)
    }
    if (count > 0) this.#uncommitted.splice(0, count)
  }

  #addBatch({ bytes, base, next }: BatchView): void {
    const corruption = this.#isFirst ? checkBatch(bytes, 0, bytes.length) : undefined
    if (corruption !== undefined)
      this.#fail(`${this.#replica}: restarted with a corrupt batch at offset ${base}: ${corruption}`)
    const isSubstitute = isLossPadding(bytes) || isSubstituteMarker(bytes)
    const batch = {
      base,
      next,
      epoch: partitionLeaderEpoch(bytes),
      sum: crc32c(bytes),
      isSubstitute,
      from: this.#replica
    }
    if (batch.epoch < this.#epoch) {
      this.#fail(`${this.#replica}: the leader epoch decreased from ${this.#epoch} to ${batch.epoch} at offset ${base}`)
    }
    this.#epoch = batch.epoch
    this.#knownBatches.addWritten(batch)
    this.#uncommitted.push(batch)
  }

  /** Checks that after recovery the files contain complete batches up to the log end offset and nothing else. */
  #checkRecovered(end: number): void {
    this.#isFirst = false
    const { next, rest } = this.#scanner
    if (next === end && rest === 0) return
    this.#fail(
      `${this.#replica}: restarted with log end offset ${end}, but its files end at ${next} ` +
        `with ${rest} trailing bytes`
    )
  }
}
