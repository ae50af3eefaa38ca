// Limits how often a recurring event is logged.

export class LogThrottle<Key> {
  readonly #intervalMs: number
  readonly #loggedMs = new Map<Key, number>()

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs
  }

  /** True for the first event of a key, then once per interval. Keys are never evicted, so callers must bound them. */
  allows(key: Key, nowMs: number): boolean {
    if (nowMs - (this.#loggedMs.get(key) ?? -Infinity) < this.#intervalMs) return false
    this.#loggedMs.set(key, nowMs)
    return true
  }
}
