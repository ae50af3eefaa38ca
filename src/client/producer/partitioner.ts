// Chooses the partitions of records without a key. Like Kafka's default partitioner, it uses a sticky partition.

import type { Random } from '../../lib/ports.ts'

/** The current partitions of one topic, as a producer sees them. */
export interface PartitionChooser {
  count(): number
  /** Returns the partition for records without a key. A new partition is chosen after each batch. */
  withoutKey(): number
}

/** Chooses the partition for records without a key. It uses the same partition until a batch is full or is sent. */
export class StickyPartition {
  readonly #random: Random
  #current = -1

  constructor(random: Random) {
    this.#random = random
  }

  /** Returns the sticky partition. Prefers the partitions that `usable` returns, which are those with a leader. */
  choose(usable: () => readonly number[], partitionCount: number): number {
    if (this.#current < 0 || this.#current >= partitionCount) this.#current = this.#other(usable(), partitionCount)
    return this.#current
  }

  /** Switches to another partition if the closed batch belongs to the current sticky partition. */
  batchClosed(partition: number, usable: () => readonly number[], partitionCount: number): void {
    if (partition === this.#current) this.#current = this.#other(usable(), partitionCount)
  }

  #other(usable: readonly number[], partitionCount: number): number {
    const candidates = usable.filter((partition) => partition !== this.#current)
    if (candidates.length > 0) return candidates[this.#random.below(candidates.length)]!
    return usable.length > 0 ? usable[0]! : this.#random.below(partitionCount)
  }
}
