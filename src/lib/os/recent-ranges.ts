// Estimates which bytes of a file are cached where the system cannot tell: those that were read or written just now.

/** The kernel rarely evicts a page this soon after its use. */
const CACHED_MS = 5_000
const RANGES_MAX = 16

interface ByteRange {
  readonly from: number
  to: number
}

export class RecentRanges {
  /** Oldest first. They all expire together, so that a range that keeps growing does not keep its old bytes. */
  #ranges: ByteRange[] = []
  #expiresMs = -Infinity

  add(from: number, to: number, nowMs: number): void {
    if (nowMs >= this.#expiresMs) {
      this.#ranges = []
      this.#expiresMs = nowMs + CACHED_MS
    }
    const last = this.#ranges.at(-1)
    if (last !== undefined && last.from <= from && from <= last.to) last.to = Math.max(last.to, to)
    else if (this.#ranges.push({ from, to }) > RANGES_MAX) this.#ranges.shift()
  }

  has(from: number, to: number, nowMs: number): boolean {
    return nowMs < this.#expiresMs && this.#ranges.some((range) => range.from <= from && to <= range.to)
  }
}
