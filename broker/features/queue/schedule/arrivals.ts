// Remembers when offsets became readable on this leader. Record timestamps cannot tell, because producers choose them.

const MARKS_MAX = 256
/** Older marks are further apart: by at least this fraction of their age. That leaves about 200 marks for a year. */
const SPACING = 1 / 8

/** All times are on the monotonic clock. */
export class Arrivals {
  readonly loadedMs: number
  /** The offsets from `#offsets[n]` on arrived at or after `#timesMs[n]`. */
  #offsets: number[] = []
  #timesMs: number[] = []
  #end: number

  constructor(end: number, nowMs: number) {
    this.#end = end
    this.loadedMs = nowMs
  }

  note(end: number, nowMs: number): void {
    if (end <= this.#end) return
    if (nowMs >= (this.#timesMs.at(-1) ?? -Infinity) + 1) {
      if (this.#offsets.length >= MARKS_MAX) this.#thin(nowMs)
      this.#offsets.push(this.#end)
      this.#timesMs.push(nowMs)
    }
    this.#end = end
  }

  /** Returns the offset after those that had arrived at a time. For a time before loading, it is an upper bound. */
  endAt(timeMs: number): number {
    let low = 0
    for (let high = this.#timesMs.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.#timesMs[middle]! <= timeMs) low = middle + 1
      else high = middle
    }
    return this.#offsets[low] ?? this.#end
  }

  #thin(nowMs: number): void {
    let keptMs = -Infinity
    const isKept = this.#timesMs.map((timeMs) => {
      if (timeMs - keptMs >= (nowMs - timeMs) * SPACING) keptMs = timeMs
      return keptMs === timeMs
    })
    this.#offsets = this.#offsets.filter((_, index) => isKept[index])
    this.#timesMs = this.#timesMs.filter((_, index) => isKept[index])
  }
}
