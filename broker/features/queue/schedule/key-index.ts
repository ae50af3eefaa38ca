// Maps the hash of each key to the offsets of its parked records, in ascending order.

import { HashTable } from './hash-table.ts'

/** The offsets from index `head` on. Removing the first element of a long array would copy all others. */
interface Lane {
  offsets: number[]
  head: number
}

/** One map of a million keys would block the event loop whenever it grows. */
const SHARDS = 32
const KEY_BYTES = 64
const OFFSET_BYTES = 12

export class KeyIndex {
  /** An estimate. */
  memoryBytes = 0
  /** A key with one record, which is the common case, has only that offset. */
  readonly #shards: HashTable<Lane | number>[] = []

  /** Returns Infinity if the key has no parked record. */
  firstOf(keyHash: number): number {
    const lane = this.#shardOf(keyHash).get(keyHash) ?? Infinity
    return typeof lane === 'number' ? lane : lane.offsets[lane.head]!
  }

  add(keyHash: number, offset: number): void {
    const shard = this.#shardOf(keyHash)
    const lane = shard.get(keyHash)
    this.memoryBytes += typeof lane === 'object' ? OFFSET_BYTES : KEY_BYTES
    if (lane === undefined) shard.set(keyHash, offset)
    else if (typeof lane === 'number') {
      shard.set(keyHash, { offsets: [Math.min(lane, offset), Math.max(lane, offset)], head: 0 })
    } else if (offset > lane.offsets.at(-1)!) lane.offsets.push(offset)
    else if (lane.head > 0 && offset < lane.offsets[lane.head]!) lane.offsets[--lane.head] = offset
    else lane.offsets.splice(indexOf(lane, offset), 0, offset)
  }

  /** Does nothing if the offset has not been added. */
  remove(keyHash: number, offset: number): void {
    const shard = this.#shardOf(keyHash)
    const lane = shard.get(keyHash)
    if (lane === offset) {
      shard.delete(keyHash)
      this.memoryBytes -= KEY_BYTES
    }
    if (typeof lane !== 'object') return
    const index = lane.offsets[lane.head] === offset ? lane.head : indexOf(lane, offset)
    if (lane.offsets[index] !== offset) return
    if (index === lane.head) lane.head++
    else lane.offsets.splice(index, 1)
    const left = lane.offsets.length - lane.head
    this.memoryBytes -= left === 1 ? KEY_BYTES : OFFSET_BYTES
    if (left === 1) shard.set(keyHash, lane.offsets[lane.head]!)
    else if (lane.head > left) shard.set(keyHash, { offsets: lane.offsets.slice(lane.head), head: 0 })
  }

  #shardOf(keyHash: number): HashTable<Lane | number> {
    return (this.#shards[keyHash & (SHARDS - 1)] ??= new HashTable())
  }
}

function indexOf({ head, offsets }: Lane, offset: number): number {
  let low = head
  for (let high = offsets.length; low < high;) {
    const middle = (low + high) >>> 1
    if (offsets[middle]! < offset) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * Returns a positive hash of 52 bits. It is stored, so it must never change. Keys with the same hash are ordered as if
 * they were one key, which costs only parallelism.
 */
export function hashKey(bytes: Uint8Array, from: number, end: number): number {
  let low = 0x811c9dc5 | 0
  let high = end - from
  for (let at = from; at < end; at++) {
    low = Math.imul(low ^ bytes[at]!, 0x9e3779b1)
    low ^= low >>> 15
    high = Math.imul(high + low, 0x85ebca6b)
    high ^= high >>> 13
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0) + 1
}
