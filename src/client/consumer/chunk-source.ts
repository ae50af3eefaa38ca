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

export interface ChunkMemberEvents {
  /** Called before the first chunk of these partitions. */
  assigned(partitions: readonly FetchedPartition[]): void
  /** The partitions are revoked once the result resolves. By then, no record may be unacknowledged. */
  revoking(partitions: readonly FetchedPartition[]): Promise<void>
  /** Called when the member is out of the group, so that other members may already own its partitions. */
  lost(): void
}

export interface ChunkMember {
  /** Call it once, right after the consumer is created. */
  watch(events: ChunkMemberEvents): void
  id(): string
  /** Returns the time since the coordinator last responded. */
  silenceMs(): number
  /** Rejoins at `address`, unless the member is connected to it. */
  follow(address: string): void
  /** Keeps the records from the partition's position to `endOffset` from being committed. Call it before `advance`. */
  deliver(partition: FetchedPartition, endOffset: number): void
  /** Marks the delivered records before `offset` as processed. */
  acknowledge(partition: FetchedPartition, offset: number): void
  /** Commits the processed records. */
  commit(): Promise<void>
  /** Delivers the unacknowledged records again. */
  rewind(): void
  /** Commits, and disconnects without leaving the group. See `HELD_CLIENT_ID_PREFIX`. */
  hold(clientId: string, timeoutMs: number): Promise<void>
  /** Leaves the group. Rejects if `onRevoked` or the consumer has failed. */
  leave(): Promise<void>
}
