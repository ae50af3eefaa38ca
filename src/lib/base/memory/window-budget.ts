// Reserves memory for the connections whose HTTP/2 stream windows are open. See src/lib/rpc/receive-windows.ts.

import { noop } from '../async.ts'
import { LEASE_FRACTION_MAX, type Account, type MemoryPool } from './memory-pool.ts'

/** At a round trip of 20 ms, this carries at least 200 MB/s, because a window is renewed when half of it is used. */
const WINDOW_BYTES_MAX = 8 * 1024 * 1024
/** The limit of a node that has no memory budget. */
const UNBUDGETED_BYTES = 64 * 1024 * 1024

export class WindowBudget {
  /** The size of an open window. */
  readonly windowBytes: number
  /** The size of a reservation: a window, and a margin for the data that shows that the window must be closed. */
  readonly reservationBytes: number
  /** Counts the calls of `reserve` that failed. */
  refusals = 0
  readonly #limitBytes: number
  readonly #account: Account | undefined
  #reservedBytes = 0

  constructor(pool?: MemoryPool) {
    // A reservation can wait for a request, so all of them together must leave room for the largest one.
    this.#limitBytes = pool === undefined ? UNBUDGETED_BYTES : pool.limitBytes * (1 - LEASE_FRACTION_MAX)
    this.#account = pool && { pool, bytes: 0, transferredBytes: 0, evict: noop }
    this.windowBytes = Math.min(Math.floor(this.#limitBytes / 3), WINDOW_BYTES_MAX)
    this.reservationBytes = Math.floor(this.windowBytes * 1.25)
  }

  /** Never waits. Returns the function that releases the reservation, or undefined if memory is short. */
  reserve(): (() => void) | undefined {
    const bytes = this.reservationBytes
    const account = this.#account
    const isPoolShort = account !== undefined && (account.pool.waitingCount > 0 || account.pool.freeBytes < bytes)
    if (isPoolShort || this.#reservedBytes + bytes >= this.#limitBytes) {
      this.refusals++
      return undefined
    }
    this.#reservedBytes += bytes
    const lease = account?.pool.hold(account, bytes)
    lease?.clearDeadline()
    return () => {
      this.#reservedBytes -= bytes
      lease?.release()
    }
  }
}
