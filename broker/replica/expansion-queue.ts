// Bounds how long highly compressed batches from producers can block the event loop of a broker. One request of a few
// hundred kilobytes could otherwise make it decompress gigabytes, and miss its heartbeats. Each turn of the event loop
// has a budget, and the batches that exceed it wait here for later turns.

import { fault, type Fault } from '../../src/base/error-code.ts'
import { Fifo } from '../../src/base/fifo.ts'
import { PRODUCED_BATCH_BYTES_MAX } from '../../src/base/size-limits.ts'
import type { Timers } from '../../src/ports.ts'
import type { ExpansionBudget } from '../../src/records/validate.ts'
import type { Partition } from './partition.ts'

const WAITING_BATCHES_MAX = 10_000
/** Counts the batches as they were sent. */
const WAITING_BYTES_MAX = 2 * PRODUCED_BATCH_BYTES_MAX

interface Waiting {
  readonly partition: Partition
  readonly bytes: number
  readonly resume: () => void
}

export class ExpansionQueue implements ExpansionBudget {
  readonly #timers: Timers
  readonly #waiting = new Fifo<Waiting>(WAITING_BATCHES_MAX)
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
        this.#startTurn()
      })
    this.#spentBytes += bytes
  }

  /** True while a batch of `partition` waits. Later batches of that partition must queue behind it. */
  has(partition: Partition): boolean {
    return this.#countByPartition.has(partition)
  }

  /**
   * Calls `resume` in the order of the calls, when there is budget for a batch of any allowed size. Use it only while
   * the budget is spent or `has(partition)`. Returns an error instead if the queue is full.
   */
  defer(partition: Partition, bytes: number, resume: () => void): Fault | undefined {
    if (this.#waitingBytes + bytes > WAITING_BYTES_MAX || !this.#waiting.push({ partition, bytes, resume })) {
      return fault(
        'THROTTLING_QUOTA_EXCEEDED',
        `${this.#waiting.length} batches of ${this.#waitingBytes} bytes are waiting for decompression, the limit is ` +
          `${WAITING_BATCHES_MAX} batches or ${WAITING_BYTES_MAX} bytes: nothing was written`,
        'retry later'
      )
    }
    this.#waitingBytes += bytes
    this.#countByPartition.set(partition, (this.#countByPartition.get(partition) ?? 0) + 1)
    return undefined
  }

  /** If batches remain, the budget is spent again, so `spend` has scheduled the next turn. */
  #startTurn(): void {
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
