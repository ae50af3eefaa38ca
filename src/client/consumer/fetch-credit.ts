// Divides the `maxBufferedBytes` of a consumer among its fetch streams. Each byte is either free, granted to a stream,
// or fetched and not handed out yet.

/** The range that a broker accepts for the first grant of a stream. */
const GRANT_BYTES_MIN = 1024
const GRANT_BYTES_MAX = 64 * 1024 * 1024

export class CreditPool {
  readonly #maxBytes: number
  /** Answers how many streams may be open. */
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

  /** Most bytes that one stream should hold. */
  get shareBytes(): number {
    const fair = Math.floor(this.#maxBytes / Math.max(this.#streams(), 1))
    return Math.min(Math.max(fair, GRANT_BYTES_MIN), GRANT_BYTES_MAX)
  }

  /**
   * Takes the first grant of a stream. Returns 0 when too little is free; then `retry` is called once there is more.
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

  /** Takes up to `bytes` for a stream that is already open. Returns the number taken. */
  takeMore(bytes: number): number {
    const taken = Math.max(Math.min(bytes, this.#freeBytes), 0)
    this.#freeBytes -= taken
    return taken
  }

  /** `bytes` may be negative, since a broker sends a whole batch even when that exceeds the grant. */
  giveBack(bytes: number): void {
    this.#freeBytes += bytes
    if (this.#waiting.size === 0 || this.#freeBytes < GRANT_BYTES_MIN) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const retry of waiting) retry()
  }

  forget(retry: () => void): void {
    this.#waiting.delete(retry)
  }
}
