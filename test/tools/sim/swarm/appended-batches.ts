// Keeps a copy of every batch that a leader of one partition has appended. The history of a partition is built from
// these copies, because a faulty disk may damage a batch before it is committed.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import {
  baseOffset,
  batchBytes,
  checkBatch,
  lastOffset,
  maxTimestamp,
  partitionLeaderEpoch,
  setLeaderEpoch
} from '../../../../src/lib/records/batch.ts'
import { paddingBatch } from '../../../../src/lib/records/padding.ts'
import { batchesIn, recordsOf } from '../../../../src/lib/records/record.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import type { RetentionHistory } from '../checkers/log-starts.ts'
import type { FilesView } from '../checkers/observed-cluster.ts'
import { copyOf } from '../slab.ts'

export class AppendedBatches implements RetentionHistory {
  readonly log: CommittedLog
  /** The batch that contains each committed offset. */
  readonly committed: Uint8Array[] = []
  /** The batches of all leader epochs, keyed by base offset. */
  readonly #batches = new Map<number, Uint8Array[]>()
  /** The timestamp by which retention must keep each committed offset. */
  readonly #timestamps: number[] = []

  constructor(log: CommittedLog) {
    this.log = log
  }

  add(offset: number, batch: Uint8Array): void {
    getOrCreate(this.#batches, offset, () => []).push(copyOf(batch))
  }

  /** Adds the batches that a mirror has appended to a log that ended at `from`. Padding stands for each gap. */
  addCopied(from: number, bytes: Uint8Array, leaderEpoch: number): void {
    let end = from
    for (const at of batchesIn(bytes)) {
      const batch = copyOf(bytes.subarray(at, at + batchBytes(bytes, at)))
      setLeaderEpoch(batch, 0, leaderEpoch)
      if (baseOffset(batch) > end) this.add(end, paddingBatch(end, baseOffset(batch), leaderEpoch))
      this.add(Math.max(end, baseOffset(batch)), batch)
      end = lastOffset(batch) + 1
    }
  }

  /** Adds the batches of `leaderEpoch` that are in the segments in `dir`. */
  addStored(files: FilesView, dir: string, leaderEpoch: number): void {
    for (const name of files.names(dir).filter((one) => one.endsWith('.log'))) {
      const file = files.peek(`${dir}/${name}`)!
      let rest = new Uint8Array(file.size)
      file.read(rest, 0)
      for (; checkBatch(rest, 0, rest.length) === undefined; rest = rest.subarray(batchBytes(rest))) {
        if (partitionLeaderEpoch(rest) === leaderEpoch) this.add(baseOffset(rest), rest.subarray(0, batchBytes(rest)))
      }
    }
  }

  find(offset: number, leaderEpoch: number): Uint8Array | undefined {
    return this.#batches.get(offset)?.findLast((one) => partitionLeaderEpoch(one) === leaderEpoch)
  }

  /** Returns the batch that was appended at `offset` in `leaderEpoch`, and notes that it is the committed one. */
  commit(offset: number, leaderEpoch: number): Uint8Array | undefined {
    const batch = this.find(offset, leaderEpoch)
    if (batch === undefined) return undefined
    for (let at = offset; at <= lastOffset(batch); at++) {
      this.committed[at] = batch
      this.#timestamps[at] = maxTimestamp(batch)
    }
    // Compaction can remove the newest record of a batch.
    if (this.log.identity.mayBeCompacted)
      for (const one of recordsOf(batch, 0)) this.#timestamps[one.offset] = one.timestamp
    return batch
  }

  lastRequiredSince(from: number, end: number, sinceMs: number): number | undefined {
    for (let offset = end - 1; offset >= from; offset--) {
      const record = this.log.records.get(offset)
      if (record !== undefined && this.log.isRequired(record) && this.#timestamps[offset]! >= sinceMs) return offset
    }
    return undefined
  }

  bytesAfter(offset: number): number {
    const later = [...this.#batches].flatMap(([base, batches]) => (base > offset ? batches : []))
    return later.reduce((sum, { length }) => sum + length, 0)
  }
}
