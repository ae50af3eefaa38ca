// Caches the latest batches that were read from dead-letter topics, because letters are mostly read in order.

import { BORROWING_CACHES, type ResizableCache } from '../../../../src/lib/base/memory/cache-budget.ts'
import { baseOffset, lastOffset } from '../../../../src/lib/records/batch.ts'
import type { PartitionId } from '../share-types.ts'

/** A larger batch is not cached. */
export const LETTER_BATCH_BYTES_MAX = 512 * 1024
const BATCHES_MAX = 8

interface LetterLog extends PartitionId {
  readonly leaderEpoch: number
}

export class LetterCache implements ResizableCache {
  bytesMax = BORROWING_CACHES.deadLetterCache.bytesMax
  /** Newest first. */
  #entries: { readonly log: LetterLog; readonly batch: Uint8Array }[] = []

  get bytes(): number {
    return this.#entries.reduce((sum, { batch }) => sum + batch.length, 0)
  }

  find(wanted: LetterLog, offset: number): Uint8Array | undefined {
    for (const { batch, log } of this.#entries) {
      const isSameLog = isSamePartition(log, wanted) && log.leaderEpoch === wanted.leaderEpoch
      if (isSameLog && baseOffset(batch) <= offset && offset <= lastOffset(batch)) return batch
    }
    return undefined
  }

  add(log: LetterLog, batch: Uint8Array): void {
    if (batch.length > LETTER_BATCH_BYTES_MAX) return
    this.#entries = [{ log, batch }, ...this.#entries].slice(0, BATCHES_MAX)
    this.#evict()
  }

  deletePartition(id: PartitionId): void {
    this.#entries = this.#entries.filter(({ log }) => !isSamePartition(log, id))
  }

  resize(bytesMax: number): void {
    this.bytesMax = bytesMax
    this.#evict()
  }

  #evict(): void {
    while (this.#entries.length > 1 && this.bytes > this.bytesMax) this.#entries.pop()
  }
}

function isSamePartition(a: PartitionId, b: PartitionId): boolean {
  return a.topicId === b.topicId && a.partition === b.partition
}
