// The default partitioner. Like Kafka's, it hashes keys with murmur2 and uses a sticky partition for keyless records.

import type { Random } from '../../ports.ts'

const SEED = 0x9747b28c
const MIX = 0x5bd1e995

/** Kafka's murmur2 (seed 0x9747b28c) as a signed 32-bit integer. */
export function murmur2(bytes: Uint8Array, start = 0, end = bytes.length): number {
  const length = end - start
  let hash = SEED ^ length
  const whole = start + (length & ~3)
  for (let at = start; at < whole; at += 4) {
    let word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
    word = Math.imul(word, MIX)
    word ^= word >>> 24
    word = Math.imul(word, MIX)
    hash = Math.imul(hash, MIX) ^ word
  }
  const rest = end - whole
  if (rest > 0) {
    if (rest > 2) hash ^= bytes[whole + 2]! << 16
    if (rest > 1) hash ^= bytes[whole + 1]! << 8
    hash = Math.imul(hash ^ bytes[whole]!, MIX)
  }
  hash ^= hash >>> 13
  hash = Math.imul(hash, MIX)
  return (hash ^ (hash >>> 15)) | 0
}

/** Returns the partition for the key in `bytes`. The result matches the default partitioner of Kafka's Java client. */
export function partitionForKey(bytes: Uint8Array, partitionCount: number, start = 0, end = bytes.length): number {
  return (murmur2(bytes, start, end) & 0x7fffffff) % partitionCount
}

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
