// Reads the batches of a share partition. Workers take a few records at a time, so large batches are kept in decoded
// form, in a cache that all share partitions of a broker share.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import { BORROWING_CACHES, type ResizableCache } from '../../../src/lib/base/memory/cache-budget.ts'
import { baseOffset, batchBytes, codecOf, isControl, recordCount } from '../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../src/lib/records/record.ts'
import { withoutAborted } from '../../replica/fetch/committed-batches.ts'
import type { FetchOutcome, Isolation } from '../../replica/fetch/partition-read.ts'
import { DecodedBatch, type DecodeDependencies } from './decoded-batch.ts'

/** A decoded batch, or the bytes of a stored one. */
export type Batch = DecodedBatch | Uint8Array

export interface BatchSource {
  isolation(): Isolation
  /** False for an offset whose record no longer comes from the partition's log. */
  isInLog(offset: number): boolean
  /** True if `read` may return records that compaction has removed from their batches. */
  hasRedriven(): boolean
  /** Reads at least one batch. Resolves with undefined if the share partition is closed or the read is deferred. */
  read(offset: number, maxBytes: number, defersDownload: boolean): Promise<FetchOutcome | undefined>
}

export interface BatchRead {
  /** Without aborted batches. The caller owns the bytes. */
  readonly batches: readonly Batch[]
  /** The requested offset if nothing could be read. */
  readonly nextOffset: number
  readonly fault?: Fault | undefined
  /** True if the batch is being downloaded, or if the share partition is closed. */
  readonly isDeferred?: boolean
}

/** The cache grows beyond this size only to hold up to `LARGE_BATCHES` batches, since one alone can be larger. */
const ORDINARY_BYTES_MAX = 24 * 1024 * 1024
const LARGE_BATCHES = 8
/** A smaller batch is cheaper to read again than to cache. */
const CACHED_BYTES_MIN = 8 * 1024

/** Limits the memory of all readers, by evicting the least recently used batches. */
export class BatchCache implements ResizableCache {
  bytes = 0
  bytesMax = BORROWING_CACHES.queueBatchCache.bytesMax
  readonly #readers = new Map<DecodedBatch, BatchReader>()

  use(batch: DecodedBatch, reader: BatchReader): void {
    if (!this.#readers.delete(batch)) this.bytes += batch.memoryBytes
    this.#readers.set(batch, reader)
    this.#evict()
  }

  resize(bytesMax: number): void {
    this.bytesMax = bytesMax
    this.#evict()
  }

  /** The latest batch always stays. Otherwise, it would be decoded again for every few records. */
  #evict(): void {
    const ordinaryBytes = Math.min(ORDINARY_BYTES_MAX, this.bytesMax)
    if (this.bytes <= ordinaryBytes) return
    for (const [oldest, owner] of this.#readers) {
      const limit = this.#readers.size > LARGE_BATCHES ? ordinaryBytes : this.bytesMax
      if (this.bytes <= limit || this.#readers.size === 1) break
      owner.evict(oldest)
    }
  }

  delete(batch: DecodedBatch): void {
    if (this.#readers.delete(batch)) this.bytes -= batch.memoryBytes
  }
}

export class BatchReader {
  /** The average stored size of a record in the latest read. */
  recordBytes = 1_024
  /** The total size of the batches that have been decoded, by which callers limit their work in one tick. */
  decodedBytes = 0
  readonly #deps: DecodeDependencies & { readonly batchCache: BatchCache }
  readonly #source: BatchSource
  /** In offset order. */
  readonly #cached: DecodedBatch[] = []
  readonly #recentlyUsed = new Set<DecodedBatch>()
  /** The isolation level with which the cached batches were read. */
  #isolation: Isolation | undefined
  #isClosed = false

  constructor(deps: DecodeDependencies & { readonly batchCache: BatchCache }, source: BatchSource) {
    this.#deps = deps
    this.#source = source
  }

  /**
   * Reads from the batch that contains `offset`. Only with `usesCache` can the result contain a decoded batch. With
   * `defersDownload`, it is empty until the batch has arrived from the bucket, so that other partitions need not wait.
   */
  async read(offset: number, maxBytes: number, usesCache: boolean, defersDownload = false): Promise<BatchRead> {
    const isolation = this.#source.isolation()
    if (isolation !== this.#isolation) this.#clear()
    this.#isolation = isolation
    const cached = usesCache ? this.#find(offset) : undefined
    if (cached !== undefined) return { batches: [cached], nextOffset: cached.last + 1 }
    const outcome = await this.#source.read(offset, maxBytes, defersDownload)
    if (outcome === undefined) return { batches: [], nextOffset: offset, isDeferred: true }
    if (outcome.bytes === 0) return { batches: [], nextOffset: offset, fault: outcome.fault }
    const { aborted, bytes, nextOffset, parts } = outcome
    this.recordBytes = bytes / (nextOffset - baseOffset(parts[0]!))
    const batches: Uint8Array[] = []
    for (const part of withoutAborted(parts, aborted)) {
      for (const at of batchesIn(part)) {
        const batch = part.subarray(at, at + batchBytes(part, at))
        // A cached batch must not pin the whole read. Other copies would only cause full garbage collections.
        batches.push(usesCache ? Buffer.from(batch) : batch)
      }
    }
    return { batches, nextOffset }
  }

  /** Resolves with the stored batch itself if it is corrupt. */
  async decode(stored: Batch): Promise<Batch> {
    if (stored instanceof DecodedBatch) return stored
    const cached = this.#find(baseOffset(stored))
    if (cached !== undefined) return cached
    const batch = await DecodedBatch.decode(this.#deps, stored)
    if (batch === undefined) return stored
    this.decodedBytes += batch.memoryBytes
    const index = this.#indexOf(batch.first)
    const overlaps = (this.#cached[index]?.first ?? Infinity) <= batch.last
    if (this.#isClosed || overlaps || batch.first === batch.last || batch.memoryBytes < CACHED_BYTES_MIN) return batch
    this.#cached.splice(index, 0, batch)
    this.#use(batch)
    return batch
  }

  evict(batch: DecodedBatch): void {
    const index = this.#indexOf(batch.first)
    if (this.#cached[index] === batch) this.#cached.splice(index, 1)
    this.#recentlyUsed.delete(batch)
    this.#deps.batchCache.delete(batch)
  }

  evictBefore(offset: number): void {
    while ((this.#cached[0]?.last ?? Infinity) < offset) this.evict(this.#cached[0]!)
  }

  /** Evicts the batches that have not been used since the last call. */
  evictIdle(): void {
    for (const batch of this.#cached.filter((one) => !this.#recentlyUsed.has(one))) this.evict(batch)
    this.#recentlyUsed.clear()
  }

  close(): void {
    this.#isClosed = true
    this.#clear()
  }

  #clear(): void {
    this.evictBefore(Infinity)
  }

  #find(offset: number): DecodedBatch | undefined {
    const batch = this.#cached[this.#indexOf(offset)]
    if (batch === undefined || batch.first > offset || !this.#source.isInLog(offset)) return undefined
    if (this.#source.hasRedriven() && recordCount(batch.header) <= batch.last - batch.first) return undefined
    this.#use(batch)
    return batch
  }

  #use(batch: DecodedBatch): void {
    this.#recentlyUsed.add(batch)
    this.#deps.batchCache.use(batch, this)
  }

  /** Returns the index of the first cached batch that ends at or after `offset`. */
  #indexOf(offset: number): number {
    let low = 0
    for (let high = this.#cached.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.#cached[middle]!.last < offset) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Returns bytes that start with the batch's header. */
export function headerBytesOf(batch: Batch): Uint8Array {
  return batch instanceof DecodedBatch ? batch.header : batch
}

export function hasRecords(header: Uint8Array): boolean {
  return !isControl(header) && recordCount(header) > 0
}

/** Returns true for a stored batch whose records are too costly to walk for each use. */
export function needsDecoding(batch: Batch): boolean {
  if (batch instanceof DecodedBatch || !hasRecords(batch)) return false
  return codecOf(batch) !== 0 || (batch.length >= CACHED_BYTES_MIN && recordCount(batch) > 1)
}
