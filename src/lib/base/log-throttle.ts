// Limits how often a recurring event is logged.

export class LogThrottle<Key> {
  readonly #intervalMs: number
  readonly #loggedMs = new Map<Key, number>()

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs
  }

  /**
   * Returns true for the first event with this key, and then at most once per interval. Keys are never evicted, so
   * callers must use a bounded set of keys.
   */
  allows(key: Key, nowMs: number): boolean {
    if (nowMs - (this.#loggedMs.get(key) ?? -Infinity) < this.#intervalMs) return false
    this.#loggedMs.set(key, nowMs)
    return true
  }
}
