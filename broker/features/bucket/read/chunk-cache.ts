// Bounds the memory of the downloaded batches of all partitions, including the downloads in progress.
//
// A chunk is pinned from the start of its download until it has been read. Otherwise, more readers than fit into the
// cache would evict each other's chunks before using them, and none would advance.

import { deferred, type Deferred } from '../../../../src/lib/base/async.ts'
import type { Ports, Timer } from '../../../../src/lib/ports.ts'

/** How long a downloaded chunk stays pinned, and how long a partition counts as being read. */
export const PIN_MS = 5_000
/** How long the rest of a chunk waits for its reader's next request. It is short, because many readers never return. */
const LINGER_MS = 250
const DOWNLOADS_MAX = 64
/**
 * Downloads have their own part of the memory, so that a chunk is evicted only when its replacement arrives. The total
 * size of this thread's buffers then stays constant. If it fluctuated, V8 would run a full garbage collection on each rise.
 */
const DOWNLOAD_SHARE = 1 / 3
/** The parts of the limits that a download may use. Read-ahead leaves room for the reads that are waiting. */
const SHARES = { read: { pinned: 1, downloads: 1 }, 'read-ahead': { pinned: 1 / 2, downloads: 3 / 4 } }
const RECHECK_MS = 250

export interface CacheEntry {
  readonly memoryBytes: number
  evict(): void
}

export class ChunkCache {
  readonly #ports: Pick<Ports, 'clock' | 'timers'>
  readonly #bytesMax: number
  readonly #downloadBytesMax: number
  /** The downloaded entries that are pinned, in the order of their expiry times. */
  readonly #unread = new Map<CacheEntry, number>()
  /** The pinned entries that are partly read, in the order of their earlier expiry times. */
  readonly #lingering = new Map<CacheEntry, number>()
  /** The least recently used entry comes first. */
  readonly #evictable = new Set<CacheEntry>()
  /** The partitions that read ahead, in the order of their expiry times. */
  readonly #streams = new Map<object, number>()
  #bytes = 0
  #pinnedBytes = 0
  #downloads = 0
  #downloadBytes = 0
  #waiting: { readonly change: Deferred<void>; readonly timer: Timer } | undefined

  constructor(ports: Pick<Ports, 'clock' | 'timers'>, bytesMax: number) {
    this.#ports = ports
    this.#downloadBytesMax = bytesMax * DOWNLOAD_SHARE
    this.#bytesMax = bytesMax - this.#downloadBytesMax
  }

  /** Exceeds the limit by at most two entries, so that a batch of any size can be read. */
  get bytes(): number {
    return this.#bytes + this.#downloadBytes
  }

  hasRoom(purpose: keyof typeof SHARES): boolean {
    const nowMs = this.#ports.clock.monotonicMs()
    for (const pins of [this.#unread, this.#lingering]) {
      for (const [entry, expiryMs] of pins) {
        if (expiryMs > nowMs) break
        this.markUsed(entry)
      }
    }
    const { downloads, pinned } = SHARES[purpose]
    return (
      this.#pinnedBytes < this.#bytesMax * pinned &&
      this.#downloads < DOWNLOADS_MAX * downloads &&
      this.#downloadBytes < this.#downloadBytesMax * downloads
    )
  }

  /** Resolves when `hasRoom` should be called again. */
  awaitChange(): Promise<void> {
    this.#waiting ??= { change: deferred(), timer: this.#ports.timers.after(RECHECK_MS, () => this.wake()) }
    return this.#waiting.change.promise
  }

  /** Returns how many bytes `stream` may read ahead, if all current streams get the same. */
  claimReadAhead(stream: object): number {
    const nowMs = this.#ports.clock.monotonicMs()
    this.#streams.delete(stream)
    this.#streams.set(stream, nowMs + PIN_MS)
    for (const [other, expiryMs] of this.#streams) {
      if (expiryMs > nowMs) break
      this.#streams.delete(other)
    }
    return (this.#bytesMax * SHARES['read-ahead'].pinned) / this.#streams.size
  }

  startDownload({ memoryBytes }: CacheEntry): void {
    this.#downloads++
    this.#downloadBytes += memoryBytes
    this.#pinnedBytes += memoryBytes
  }

  finishDownload(entry: CacheEntry, hasSucceeded: boolean): void {
    this.#downloads--
    this.#downloadBytes -= entry.memoryBytes
    if (hasSucceeded) this.#add(entry)
    else {
      this.#pinnedBytes -= entry.memoryBytes
      entry.evict()
    }
    this.wake()
  }

  #add(added: CacheEntry): void {
    this.#unread.set(added, this.#ports.clock.monotonicMs() + PIN_MS)
    this.#bytes += added.memoryBytes
    for (const entry of this.#evictable) {
      if (this.#bytes <= this.#bytesMax) break
      this.#evictable.delete(entry)
      this.#bytes -= entry.memoryBytes
      entry.evict()
    }
  }

  /** `willContinue` means that the reader probably needs more of the entry. */
  markUsed(entry: CacheEntry, willContinue = false): void {
    this.#lingering.delete(entry)
    if (willContinue && this.#unread.has(entry)) {
      this.#lingering.set(entry, this.#ports.clock.monotonicMs() + LINGER_MS)
      return
    }
    this.#evictable.delete(entry)
    this.#evictable.add(entry)
    if (!this.#unread.delete(entry)) return
    this.#pinnedBytes -= entry.memoryBytes
    this.wake()
  }

  wake(): void {
    if (this.#waiting === undefined) return
    this.#ports.timers.cancel(this.#waiting.timer)
    this.#waiting.change.resolve()
    this.#waiting = undefined
  }
}
