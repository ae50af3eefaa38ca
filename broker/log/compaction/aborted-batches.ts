// Determines which batches of a log belong to aborted transactions. Batches must be queried in offset order.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { baseOffset, isControl, isTransactional, producerId } from '../../../src/lib/records/batch.ts'
import type { AbortedTransaction } from '../../../src/lib/storage/aborted-index.ts'

export class AbortedBatches {
  /** The aborted transactions of each producer id, in offset order. */
  readonly #ranges = new Map<number, AbortedTransaction[]>()

  constructor(aborted: readonly AbortedTransaction[]) {
    for (const transaction of aborted) {
      getOrCreate(this.#ranges, transaction.producerId, () => []).push(transaction)
    }
  }

  has(bytes: Uint8Array, at: number): boolean {
    return this.find(bytes, at) !== undefined
  }

  /** Returns the aborted transaction that contains the batch at `at`. Returns undefined for transaction markers. */
  find(bytes: Uint8Array, at: number): AbortedTransaction | undefined {
    if (this.#ranges.size === 0 || !isTransactional(bytes, at) || isControl(bytes, at)) return undefined
    const offset = baseOffset(bytes, at)
    const ranges = this.#ranges.get(producerId(bytes, at)) ?? []
    while ((ranges[0]?.lastOffset ?? Infinity) < offset) ranges.shift()
    return (ranges[0]?.firstOffset ?? Infinity) <= offset ? ranges[0] : undefined
  }
}
