// The internal interface through which a broker relays a consumer's records to a `Records.Subscribe` stream. Unlike the
// public methods, it leaves the batches encoded, and several deliveries can be unprocessed at once.

import type { FetchedChunk } from './chunk-queue.ts'
import type { FetchedPartition } from './fetched-partition.ts'

export interface ChunkSource {
  /** Returns the chunk to deliver next, from its partition's position on. Throws if the consumer has failed. */
  peek(): FetchedChunk | undefined
  /** Moves the partition of the chunk that `peek` has just returned to `offset`. */
  advance(chunk: FetchedChunk, offset: number): void
  /** Resolves when `peek` may have another result, at the deadline, or after `wake`. */
  wait(deadlineMs: number | undefined): Promise<void>
  wake(): void
  bufferedBytes(): number
  /** Discards the prefetched records and stops fetching. `resume` fetches them again. */
  suspend(): void
  resume(): void
  /** True if every record before `until` has been delivered. */
  isFinished(): boolean
  /** Undefined without a group. */
  readonly member?: ChunkMember
}

export interface ChunkMember {
  /** Keeps the records from the partition's position to `endOffset` from being committed. Call it before `advance`. */
  deliver(partition: FetchedPartition, endOffset: number): void
  /** Marks the delivered records before `offset` as processed. */
  acknowledge(partition: FetchedPartition, offset: number): void
  /** Commits the processed records. */
  commit(): Promise<void>
  /** True while a rebalance waits for acknowledgments. */
  isRevoking(): boolean
  /** Leaves the group. Rejects if `onRevoked` or the consumer has failed. */
  leave(): Promise<void>
}
