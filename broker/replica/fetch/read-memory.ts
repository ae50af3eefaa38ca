// Leases response memory for a consumer's log reads, before their buffers are allocated. The transport leases it again
// when it sends the records.

import type { ClientMemory } from '../../../src/lib/base/memory/client-memory.ts'
import type { Lease } from '../../../src/lib/base/memory/memory-pool.ts'
import type { Timers } from '../../../src/lib/ports.ts'

/**
 * How long a fetch waits for memory before it returns no records. It is below the request timeouts of clients. The
 * client's own maximum wait is too short: the fetch would leave the queue before any memory is reclaimed for it.
 */
const WAIT_MS = 5_000

export class ReadMemory {
  readonly #client: ClientMemory
  readonly #leases: Lease[] = []
  /** The place in the pool's queue. Once it is granted, it admits the next read. */
  #turn: Lease | undefined
  #deniedBytes = 0

  constructor(client: ClientMemory) {
    this.#client = client
  }

  get bytesMax(): number {
    return this.#client.fetchBytesMax
  }
  get isDenied(): boolean {
    return this.#deniedBytes > 0
  }
  get isWaiting(): boolean {
    return this.#turn?.isHeld === false
  }

  /** See `SegmentReadRequest.admit`. After one denial all reads are denied, or small batches would starve large ones. */
  readonly admit = (bytes: number): boolean => {
    const { responses } = this.#client
    if (this.#turn?.isHeld === true) this.release()
    else if (this.isDenied || !responses.pool.hasRoom(responses, bytes)) {
      this.#deniedBytes ||= bytes
      return false
    }
    this.#leases.push(this.#client.holdResponse(bytes))
    return true
  }

  /** Releases all memory and queues for the denied read. Calls `onGranted`, possibly at once, when it may be retried. */
  queue(onGranted: () => void): void {
    const { responses } = this.#client
    const bytes = this.#deniedBytes
    this.release()
    this.#turn = responses.pool.reserve(responses, bytes, onGranted)
    if (this.#turn.isHeld) onGranted()
  }

  /** Like `queue`, but resolves with false after `WAIT_MS` or when `signal` is aborted. */
  awaitTurn(timers: Timers, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve(false)
      const finish = () => {
        timers.cancel(timer)
        signal.removeEventListener('abort', finish)
        resolve(!this.isWaiting)
      }
      const timer = timers.after(WAIT_MS, finish)
      signal.addEventListener('abort', finish)
      this.queue(finish)
    })
  }

  /** Replaces an estimate with the size that was read. */
  resize(bytes: number): void {
    this.release()
    if (bytes > 0) this.#leases.push(this.#client.holdResponse(bytes))
  }

  release(): void {
    this.#turn?.release()
    this.#turn = undefined
    this.#deniedBytes = 0
    while (this.#leases.length > 0) this.#leases.pop()!.release()
  }
}
