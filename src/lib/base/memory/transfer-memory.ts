// Leases memory for the request that is arriving on a connection or stream, and for its unsent responses. The deadlines
// in this file only apply while other clients lack memory.

import type { ClientMemory } from './client-memory.ts'
import type { ResponsePart } from '../file-range.ts'
import { ALLOWANCE_BYTES, PROCESSING_MS, type Account, type Lease } from './memory-pool.ts'

/** How long a transfer may make no progress. */
const STALL_MS = 2_000
/** A request must arrive at a rate that completes it within this time, the default request timeout of Kafka clients. */
const RECEIVE_MS = 30_000
/** The progress within a write is unknown, so a response gets the time that it takes at this rate. */
const SEND_BYTES_PER_MS = 1_000
/** Smaller responses are not worth a lease. The high-water mark of the transport bounds them. */
const LEASED_RESPONSE_BYTES_MIN = 1024

export class TransferMemory {
  readonly client: ClientMemory
  readonly #resume: () => void
  #request: Lease | undefined
  /** The bytes of the request that had arrived at the last check. Undefined while the broker is not reading it. */
  #receivedBytes: number | undefined
  #responses: Set<Lease> | undefined
  #isClosed = false

  /** `resume` is called when reading may continue after `admit` returned false. It must not throw. */
  constructor(client: ClientMemory, resume: () => void) {
    this.client = client
    this.#resume = resume
  }

  /**
   * Reports the progress of an incomplete request, and returns false if reading must pause. The whole request is
   * reserved once its start has arrived, so that a length prefix alone reserves nothing.
   */
  admit(length: number, receivedBytes: number, account: Account = this.client.accountFor(length)): boolean {
    if (this.#isClosed || receivedBytes < ALLOWANCE_BYTES) {
      this.suspend()
      return true
    }
    const lease = (this.#request ??= account.pool.reserve(account, length, this.#resume))
    if (!lease.isHeld) return false
    const previous = this.#receivedBytes
    const earnedMs = previous === undefined ? Infinity : (RECEIVE_MS * (receivedBytes - previous)) / length
    lease.dueMs = Math.min((lease.dueMs ?? 0) + earnedMs, account.pool.nowMs + STALL_MS)
    this.#receivedBytes = receivedBytes
    return true
  }

  /** Reports that the broker has stopped reading, so the client is not to blame for a lack of progress. */
  suspend(): void {
    if (this.#request === undefined || this.#receivedBytes === undefined) return
    this.#receivedBytes = undefined
    this.#request.dueMs = this.#request.account.pool.nowMs + PROCESSING_MS
  }

  /** Returns the lease of a complete request. The caller releases it after processing, even if the client has gone. */
  received(length: number, account: Account = this.client.accountFor(length)): Lease {
    this.#request?.release()
    this.#request = undefined
    this.#receivedBytes = undefined
    if (length > ALLOWANCE_BYTES) account.transferredBytes = length
    return account.pool.hold(account, length)
  }

  /** Leases memory for a response. Returns the callback to use in place of `whenSent`. */
  sending(parts: readonly ResponsePart[], whenSent?: () => void): (() => void) | undefined {
    let bytes = 0
    for (const part of parts) bytes += part.length
    if (bytes < LEASED_RESPONSE_BYTES_MIN || this.#isClosed) return whenSent
    const lease = this.client.holdResponse(bytes)
    lease.dueMs = lease.sinceMs + STALL_MS + lease.account.bytes / SEND_BYTES_PER_MS
    const responses = (this.#responses ??= new Set())
    responses.add(lease)
    return () => {
      responses.delete(lease)
      lease.account.transferredBytes = bytes
      lease.release()
      whenSent?.()
    }
  }

  /** Releases the incomplete request and the unsent responses. Call it when the transport has dropped them. */
  close(): void {
    this.#isClosed = true
    this.#request?.release()
    for (const lease of this.#responses ?? []) lease.release()
  }
}
