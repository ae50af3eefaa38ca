// Divides a broker's memory budget between requests, responses, caches and tables, for all of its listeners.
//
// The budget cannot deadlock. A request is reserved whole, so a partly received one needs no more memory. A request may
// wait for response memory, but that is a separate pool, whose leases only wait for the disk and the client. Replication
// and the controller link are exempt, so a request that waits for them always completes.

import { CacheBudget } from './cache-budget.ts'
import { ClientMemory, type Pools } from './client-memory.ts'
import { MemoryPool, type MemoryDependencies } from './memory-pool.ts'
import { TableBudget, type TableMemory } from './table-budget.ts'
import { WindowBudget } from './window-budget.ts'

/** The shares in 32nds. With a budget of 512 MiB and no bucket, two requests of 100 MiB fit. */
const SHARES = { requests: 4, largeRequests: 13, unauthenticated: 1, responses: 8, tailCache: 4, fetchSessions: 2 }
export const REMOTE_CACHE_BYTES_MAX = 192 * 1024 * 1024
const REMOTE_TRANSFER_BYTES_MAX = 256 * 1024 * 1024

export class MemoryBudget {
  readonly bytes: number
  readonly pools: Pools
  /** HTTP/2 windows borrow from the share for large requests. */
  readonly windows: WindowBudget
  readonly caches = new CacheBudget(() => this.#spareBytes())
  readonly tables: TableBudget
  /** The cache for remote reads. A broker with a bucket takes it from the share for responses. */
  readonly remoteCacheBytes: number
  /**
   * The buffers of tiering (13/32), backup and restore (8/32 each), and verification. An upload counts twice, because the
   * store copies it. A broker with a bucket takes this from the share for large requests.
   */
  readonly remoteTransferBytes: number
  readonly #onEvicted: (peer: string) => void

  constructor(
    deps: MemoryDependencies,
    bytes: number,
    onEvicted: (peer: string) => void,
    hasBucket = false,
    tableMemory?: TableMemory
  ) {
    this.bytes = bytes
    this.tables = new TableBudget(bytes, tableMemory)
    this.remoteCacheBytes = Math.min(Math.floor(this.shareOf('responses') / 2), REMOTE_CACHE_BYTES_MAX)
    this.remoteTransferBytes = Math.min(Math.floor((bytes * 6) / 32), REMOTE_TRANSFER_BYTES_MAX)
    this.#onEvicted = onEvicted
    const pool = (name: keyof Pools, remoteBytes = 0, onUsageChanged?: () => void) =>
      new MemoryPool(deps, this.shareOf(name) - (hasBucket ? remoteBytes : 0), onUsageChanged)
    this.pools = {
      requests: pool('requests'),
      largeRequests: pool('largeRequests', this.remoteTransferBytes, () => this.caches.rebalance()),
      unauthenticated: pool('unauthenticated'),
      responses: pool('responses', this.remoteCacheBytes)
    }
    this.windows = new WindowBudget(this.pools.largeRequests)
  }

  shareOf(name: keyof typeof SHARES): number {
    return Math.floor((this.bytes * SHARES[name]) / 32)
  }

  /** The memory that large requests are not using, and the part of its share that the tail cache cannot use. */
  #spareBytes(): number {
    const tailBytes = this.caches.sizes.get('tailCache')?.bytesMax ?? Infinity
    return Math.max(this.pools.largeRequests.freeBytes, 0) + Math.max(this.shareOf('tailCache') - tailBytes, 0)
  }

  /** The bytes that all connections hold. */
  get usedBytes(): number {
    return Object.values(this.pools).reduce((sum, { usedBytes }) => sum + usedBytes, 0)
  }

  /** Opens the accounts of a connection. `disconnect` is called at most once, to reclaim the connection's memory. */
  open(peer: string, disconnect: () => void): ClientMemory {
    let isEvicted = false
    return new ClientMemory(this.pools, () => {
      if (isEvicted) return
      isEvicted = true
      this.#onEvicted(peer)
      disconnect()
    })
  }
}
