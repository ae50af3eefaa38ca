// Divides a consumer's `maxBufferedBytes` among its fetch streams. Each byte is either free, granted to a stream, or
// occupied by fetched data that has not been delivered yet.

/** The range of initial credit that a broker accepts when a stream is opened. */
const GRANT_BYTES_MIN = 1024
const GRANT_BYTES_MAX = 64 * 1024 * 1024

export class CreditPool {
  readonly #maxBytes: number
  /** Returns the number of streams that may be open at the same time. */
  readonly #streams: () => number
  readonly #waiting = new Set<() => void>()
  #freeBytes: number

  constructor(maxBytes: number, streams: () => number) {
    this.#maxBytes = maxBytes
    this.#streams = streams
    this.#freeBytes = maxBytes
  }

  get freeBytes(): number {
    return this.#freeBytes
  }

  /** The maximum number of bytes that one stream should hold. */
  get shareBytes(): number {
    const fair = Math.floor(this.#maxBytes / Math.max(this.#streams(), 1))
    return Math.min(Math.max(fair, GRANT_BYTES_MIN), GRANT_BYTES_MAX)
  }

  /**
   * Reserves the initial credit of a stream, and returns the number of bytes reserved. If there is not enough free
   * credit, returns 0 and calls `retry` when more becomes available.
   */
  take(retry: () => void): number {
    const bytes = Math.min(this.shareBytes, this.#freeBytes)
    if (bytes < GRANT_BYTES_MIN) {
      this.#waiting.add(retry)
      return 0
    }
    this.#freeBytes -= bytes
    return bytes
  }

  /** Reserves up to `bytes` of additional credit for an open stream. Returns the number of bytes reserved. */
  takeMore(bytes: number): number {
    const taken = Math.max(Math.min(bytes, this.#freeBytes), 0)
    this.#freeBytes -= taken
    return taken
  }

  /**
   * Releases credit back to the pool. `bytes` may be negative, because a broker sends a whole batch even if it exceeds
   * the credit.
   */
  release(bytes: number): void {
    this.#freeBytes += bytes
    if (this.#waiting.size === 0 || this.#freeBytes < GRANT_BYTES_MIN) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const retry of waiting) retry()
  }

  cancelWait(retry: () => void): void {
    this.#waiting.delete(retry)
  }
}
