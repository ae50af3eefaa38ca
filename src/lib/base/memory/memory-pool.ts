// One part of a broker's memory budget. Connections lease bytes from it, and wait in turn while it is exhausted. If that
// lasts, the pool closes the connections that hold memory without making progress.

/** A connection can always lease this much from each pool, so heartbeats, commits and small batches never wait. */
export const ALLOWANCE_BYTES = 64 * 1024
/** How long a request may be processed, for example in a long poll, before its memory may be reclaimed. */
export const PROCESSING_MS = 10_000
/** Memory is reclaimed once a lease has waited this long. */
const STARVATION_MS = 500
const CHECK_INTERVAL_MS = 250
/** A larger lease counts as this fraction of the pool. It can then be granted, but never together with a second one. */
export const LEASE_FRACTION_MAX = 3 / 4
/** Memory that is already allocated is leased even beyond the limit. Above this factor, no grace period applies. */
const OVERDRAFT_FACTOR = 2

export interface MemoryDependencies {
  readonly clock: { monotonicMs(): number }
  readonly timers: { after(delayMs: number, fire: () => void): unknown; soon(run: () => void): void }
}

/** The share of one connection in one pool. */
export interface Account {
  readonly pool: MemoryPool
  bytes: number
  /** The size of the last transfer that the client completed, or 0. */
  transferredBytes: number
  /** Closes the connection. It may be called repeatedly until the leases have been released. */
  readonly evict: () => void
}

export class Lease {
  readonly account: Account
  readonly bytes: number
  /** Only the pool changes this and `sinceMs`, the time at which the lease started to wait or was granted. */
  isHeld = false
  sinceMs = 0
  /** True if the lease was granted beyond its connection's allowance. */
  isLarge = false
  /** The time by which the client must make progress. Undefined while the broker is not waiting for the client. */
  dueMs: number | undefined

  constructor(account: Account, bytes: number) {
    this.account = account
    this.bytes = Math.min(bytes, Math.floor(account.pool.limitBytes * LEASE_FRACTION_MAX))
  }

  /** Marks work that continues without its client, such as an append. Closing the connection would free nothing. */
  clearDeadline(): void {
    this.dueMs = Infinity
  }

  /** Returns the memory, or stops waiting for it. Further calls do nothing. */
  release(): void {
    this.account.pool.release(this)
  }
}

type WaitQueue = Map<Lease, () => void>

export class MemoryPool {
  readonly limitBytes: number
  readonly #deps: MemoryDependencies
  readonly #onUsageChanged: (() => void) | undefined
  #usedBytes = 0
  /** The part of `usedBytes` that large leases hold. */
  #largeBytes = 0
  /** Oldest first. */
  readonly #held = new Set<Lease>()
  /**
   * Clients that have completed a transfer take turns with those that have not. A burst of new connections that stall
   * therefore does not delay established clients, and neither kind starves.
   */
  readonly #established: WaitQueue = new Map()
  readonly #newcomers: WaitQueue = new Map()
  #isNewcomersTurn = false
  #isGrantScheduled = false
  #isCheckScheduled = false

  constructor(deps: MemoryDependencies, limitBytes: number, onUsageChanged?: () => void) {
    this.#deps = deps
    this.#onUsageChanged = onUsageChanged
    this.limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }
  get freeBytes(): number {
    return this.limitBytes - this.#usedBytes
  }
  get waitingCount(): number {
    return this.#established.size + this.#newcomers.size
  }
  get nowMs(): number {
    return this.#deps.clock.monotonicMs()
  }

  /** True if `account` may lease `bytes` without waiting. */
  hasRoom(account: Account, bytes: number): boolean {
    if (account.bytes + bytes <= ALLOWANCE_BYTES) return true
    return bytes <= this.freeBytes && !this.#exceedsShare(account) && this.#nextInTurn() === undefined
  }

  /** Leases memory at once, even beyond the limit. */
  hold(account: Account, bytes: number): Lease {
    const lease = new Lease(account, bytes)
    this.#grant(lease)
    return lease
  }

  /** If the returned lease is not held yet, `onGranted` is called when it is. `onGranted` must not throw. */
  reserve(account: Account, bytes: number, onGranted: () => void): Lease {
    if (this.hasRoom(account, bytes)) return this.hold(account, bytes)
    const lease = new Lease(account, bytes)
    lease.sinceMs = this.nowMs
    const queue = account.transferredBytes > 0 ? this.#established : this.#newcomers
    queue.set(lease, onGranted)
    this.#scheduleGrants()
    this.#scheduleCheck()
    return lease
  }

  release(lease: Lease): void {
    if (lease.isHeld) {
      lease.isHeld = false
      this.#held.delete(lease)
      this.#usedBytes -= lease.bytes
      if (lease.isLarge) this.#largeBytes -= lease.bytes
      lease.account.bytes -= lease.bytes
      this.#onUsageChanged?.()
    } else if (!this.#established.delete(lease)) this.#newcomers.delete(lease)
    this.#scheduleGrants()
  }

  #grant(lease: Lease): void {
    lease.isHeld = true
    lease.sinceMs = this.nowMs
    this.#held.add(lease)
    this.#usedBytes += lease.bytes
    lease.account.bytes += lease.bytes
    lease.isLarge = lease.account.bytes > ALLOWANCE_BYTES
    if (lease.isLarge) this.#largeBytes += lease.bytes
    this.#onUsageChanged?.()
    if (this.freeBytes < 0) this.#scheduleCheck()
  }

  /** Allowances never wait and can fill the pool indefinitely, so part of it is guaranteed to the leases that do wait. */
  #canGrant({ bytes }: Lease): boolean {
    return bytes <= this.freeBytes || this.#largeBytes < this.limitBytes * (1 - LEASE_FRACTION_MAX)
  }

  /** A connection that holds more than is left for all others waits for its own leases, and does not block the queue. */
  #exceedsShare({ bytes }: Account): boolean {
    return bytes > ALLOWANCE_BYTES && bytes > this.freeBytes
  }

  #firstOf(queue: WaitQueue): Lease | undefined {
    if (queue.size === 0) return undefined
    for (const lease of queue.keys()) if (!this.#exceedsShare(lease.account)) return lease
    return undefined
  }

  #nextInTurn(): Lease | undefined {
    const newcomer = this.#firstOf(this.#newcomers)
    return this.#isNewcomersTurn && newcomer !== undefined ? newcomer : (this.#firstOf(this.#established) ?? newcomer)
  }

  /** Grants are deferred, so that memory can pass from one lease to the next, such as from a read to its response. */
  #scheduleGrants(): void {
    if (this.#isGrantScheduled || this.waitingCount === 0) return
    this.#isGrantScheduled = true
    this.#deps.timers.soon(() => {
      this.#isGrantScheduled = false
      for (let next = this.#nextInTurn(); next !== undefined && this.#canGrant(next); next = this.#nextInTurn()) {
        this.#isNewcomersTurn = this.#established.has(next)
        const queue = this.#isNewcomersTurn ? this.#established : this.#newcomers
        const onGranted = queue.get(next)!
        queue.delete(next)
        this.#grant(next)
        onGranted()
      }
    })
  }

  #scheduleCheck(): void {
    if (this.#isCheckScheduled) return
    this.#isCheckScheduled = true
    const expectedMs = this.nowMs + CHECK_INTERVAL_MS
    this.#deps.timers.after(CHECK_INTERVAL_MS, () => {
      this.#isCheckScheduled = false
      this.#extendDeadlines(Math.max(this.nowMs - expectedMs, 0))
      this.#reclaim()
      if (this.waitingCount > 0 || this.freeBytes < 0) this.#scheduleCheck()
    })
  }

  /** The time for which the broker's event loop was busy does not count against clients. */
  #extendDeadlines(lagMs: number): void {
    for (const lease of this.#held) {
      lease.sinceMs += lagMs
      if (lease.dueMs !== undefined) lease.dueMs += lagMs
    }
  }

  /** Evicts the holders of overdue leases, oldest first, until the leases that have waited too long would fit. */
  #reclaim(): void {
    const { nowMs } = this
    let missingBytes = -this.freeBytes
    for (const { account, bytes, sinceMs } of [...this.#established.keys(), ...this.#newcomers.keys()]) {
      if (nowMs - sinceMs >= STARVATION_MS && !this.#exceedsShare(account)) missingBytes += bytes
    }
    let excessBytes = -OVERDRAFT_FACTOR * this.limitBytes
    for (const { bytes, dueMs, isLarge } of this.#held) if (isLarge && dueMs !== Infinity) excessBytes += bytes
    const evicted = new Set<Account>()
    for (const lease of this.#held) {
      if (missingBytes <= 0) break
      const { account } = lease
      if (evicted.has(account) || nowMs < deadlineOf(lease, excessBytes > 0)) continue
      evicted.add(account)
      missingBytes -= account.bytes
      excessBytes -= account.bytes
    }
    for (const account of evicted) account.evict()
  }
}

function deadlineOf({ account, dueMs, sinceMs }: Lease, isOverdrawn: boolean): number {
  if (account.bytes <= ALLOWANCE_BYTES || dueMs === Infinity) return dueMs ?? Infinity
  return isOverdrawn ? sinceMs + CHECK_INTERVAL_MS : (dueMs ?? sinceMs + PROCESSING_MS)
}
