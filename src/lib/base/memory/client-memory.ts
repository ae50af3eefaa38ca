// The accounts of one client connection in the pools of the memory budget.

import { ALLOWANCE_BYTES, type Account, type Lease, type MemoryPool } from './memory-pool.ts'

export type Pools = Readonly<Record<'requests' | 'largeRequests' | 'unauthenticated' | 'responses', MemoryPool>>

/** Larger requests have a pool of their own, so that the usual ones of about 1 MiB never wait behind them. */
export const ORDINARY_REQUEST_BYTES = 2 * 1024 * 1024
/** Fetches shrink while more than this fraction of the response pool is in use. */
const PRESSURE_FRACTION = 1 / 4
/** The fraction of the free response memory that one fetch may then use. */
const FETCH_FRACTION = 1 / 8

export class ClientMemory {
  readonly responses: Account
  readonly unauthenticated: Account
  readonly #requests: Account
  readonly #largeRequests: Account

  constructor(pools: Pools, evict: () => void) {
    const accountIn = (pool: MemoryPool) => ({ pool, bytes: 0, transferredBytes: 0, evict })
    this.responses = accountIn(pools.responses)
    this.unauthenticated = accountIn(pools.unauthenticated)
    this.#requests = accountIn(pools.requests)
    this.#largeRequests = accountIn(pools.largeRequests)
  }

  accountFor(requestBytes: number): Account {
    return requestBytes > ORDINARY_REQUEST_BYTES ? this.#largeRequests : this.#requests
  }

  /** False if the connection should complete its requests in progress before it starts another one. */
  get canPipeline(): boolean {
    return this.#requests.pool.hasRoom(this.#requests, 0)
  }

  /**
   * The size to which a fetch is limited now. Under pressure, it starts small and doubles with each response that the
   * client reads, so a client that reads nothing holds little.
   */
  get fetchBytesMax(): number {
    const { pool, transferredBytes } = this.responses
    if (pool.usedBytes <= pool.limitBytes * PRESSURE_FRACTION) return Infinity
    return Math.max(Math.min(2 * transferredBytes, Math.floor(pool.freeBytes * FETCH_FRACTION)), ALLOWANCE_BYTES)
  }

  holdRequest(bytes: number): Lease {
    const account = this.accountFor(bytes)
    return account.pool.hold(account, bytes)
  }

  holdResponse(bytes: number): Lease {
    return this.responses.pool.hold(this.responses, bytes)
  }
}
