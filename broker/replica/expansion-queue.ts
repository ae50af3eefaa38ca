// Limits the time that the broker's event loop spends on decompressing batches from producers. Without a limit, a
// request of a few hundred kilobytes could make the broker decompress gigabytes and miss its heartbeats. Each event
// loop iteration has a decompression budget, and batches that exceed it wait in this queue for a later iteration.

import { fault, type Fault } from '../../src/base/error-code.ts'
import { Fifo } from '../../src/base/fifo.ts'
import { PRODUCED_BATCH_BYTES_MAX } from '../../src/base/size-limits.ts'
import type { Timers } from '../../src/ports.ts'
import type { ExpansionBudget } from '../../src/records/validate.ts'
import type { Partition } from './partition.ts'

const WAITING_BATCHES_MAX = 10_000
/** The limit on the total compressed size of the waiting batches. */
const WAITING_BYTES_MAX = 2 * PRODUCED_BATCH_BYTES_MAX

interface DeferredBatch {
  readonly partition: Partition
  readonly bytes: number
  readonly resume: () => void
}

export class ExpansionQueue implements ExpansionBudget {
  readonly #timers: Timers
  readonly #waiting = new Fifo<DeferredBatch>(WAITING_BATCHES_MAX)
  readonly #countByPartition = new Map<Partition, number>()
  #waitingBytes = 0
  #spentBytes = 0

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get isSpent(): boolean {
    return this.#spentBytes >= PRODUCED_BATCH_BYTES_MAX
  }

  spend(bytes: number): void {
    if (this.#spentBytes === 0)
      this.#timers.soon(() => {
        this.#resetBudget()
      })
    this.#spentBytes += bytes
  }

  /** Returns true if a batch of `partition` is waiting. Later batches of that partition must then be queued too. */
  has(partition: Partition): boolean {
    return this.#countByPartition.has(partition)
  }

  /**
   * Queues a batch, or returns an error if the queue is full. `resume` is called in FIFO order, once the decompression
   * budget allows a batch of the maximum size. Call this only while the budget is exhausted or `has(partition)` is
   * true.
   */
  defer(partition: Partition, bytes: number, resume: () => void): Fault | undefined {
    if (this.#waitingBytes + bytes > WAITING_BYTES_MAX || !this.#waiting.push({ partition, bytes, resume })) {
      return fault(
        'THROTTLING_QUOTA_EXCEEDED',
        `the decompression queue is full with ${this.#waiting.length} batches and ${this.#waitingBytes} bytes` +
          ` (limit: ${WAITING_BATCHES_MAX} batches or ${WAITING_BYTES_MAX} bytes); nothing was written`,
        'retry later'
      )
    }
    this.#waitingBytes += bytes
    this.#countByPartition.set(partition, (this.#countByPartition.get(partition) ?? 0) + 1)
    return undefined
  }

  /**
   * Resets the decompression budget, and then resumes waiting batches until the budget is exhausted again. If any
   * batches are left, `spend` has already scheduled the next reset.
   */
  #resetBudget(): void {
    this.#spentBytes = 0
    while (!this.isSpent && this.#waiting.length > 0) {
      const { bytes, partition, resume } = this.#waiting.shift()!
      this.#waitingBytes -= bytes
      const count = this.#countByPartition.get(partition)! - 1
      if (count === 0) this.#countByPartition.delete(partition)
      else this.#countByPartition.set(partition, count)
      resume()
    }
  }
}
