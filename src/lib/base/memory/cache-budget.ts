// Lists the caches of a broker, and divides the spare memory of its budget between those that have no share of their own.
//
// A cache holds no lease. It shrinks in the same tick in which the spare memory does, so no request ever waits for one.

const MIB = 1024 * 1024

/** The caches that borrow spare memory, with their parts of it in 32nds, and the sizes beyond which they gain nothing. */
export const BORROWING_CACHES = {
  queueBatchCache: { share: 24, bytesMax: 128 * MIB },
  bufferCache: { share: 7, bytesMax: 32 * MIB },
  deadLetterCache: { share: 1, bytesMax: 4 * MIB }
} as const
/** The caches for which `MemoryBudget` reserves a share. */
export const RESERVED_CACHES = ['tailCache', 'fetchSessionCache', 'remoteCache'] as const

type BorrowingName = keyof typeof BORROWING_CACHES
type ReservedName = (typeof RESERVED_CACHES)[number]

export interface CacheSize {
  readonly bytes: number
  readonly bytesMax: number
}

export interface ResizableCache extends CacheSize {
  /** Sets `bytesMax`, and evicts what no longer fits. The entry that was used last may stay. It must not throw. */
  resize(bytesMax: number): void
}

export class CacheBudget {
  readonly #spareBytes: () => number
  readonly #all = new Map<BorrowingName | ReservedName, CacheSize>()
  readonly #borrowers = new Map<BorrowingName, ResizableCache>()

  constructor(spareBytes: () => number) {
    this.#spareBytes = spareBytes
  }

  /** The names are values of the `cache` label in the metrics. */
  get sizes(): ReadonlyMap<BorrowingName | ReservedName, CacheSize> {
    return this.#all
  }

  /** Adds a cache that keeps itself within its share. */
  addReserved(name: ReservedName, cache: CacheSize): void {
    this.#all.set(name, cache)
    this.rebalance()
  }

  addBorrowing(name: BorrowingName, cache: ResizableCache): void {
    this.#all.set(name, cache)
    this.#borrowers.set(name, cache)
    this.rebalance()
  }

  /** Must be called when the spare memory has changed. */
  rebalance(): void {
    const spareBytes = this.#spareBytes()
    for (const [name, cache] of this.#borrowers) {
      const { bytesMax, share } = BORROWING_CACHES[name]
      const allowedBytes = Math.min(Math.floor((spareBytes * share) / 32), bytesMax)
      if (allowedBytes !== cache.bytesMax) cache.resize(allowedBytes)
    }
  }
}
