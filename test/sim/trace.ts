// The trace of a run: a hash over every event, and the last lines for the diagram.

import { diagram, type Line } from './diagram.ts'

/** Number of texts whose checksums are cached: kinds, nodes and paths repeat. */
const KNOWN_TEXTS_MAX = 10_000

export class Trace {
  readonly #keep: number
  #high = 0x811c9dc5
  #low = 0x9747b28c
  #lines: Line[] = []
  readonly #sums = new Map<string, number>()
  /** Called for every event, for debugging. */
  onEvent: ((atMs: number, node: string, kind: string, detail: string, sum: number) => void) | undefined

  constructor(keep: number) {
    this.#keep = keep
  }

  /** Sixteen hex digits that differ when anything in the run was different. */
  get hash(): string {
    return [this.#high, this.#low].map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('')
  }

  /** `sum`: checksum of the bytes that the event carries, 0 for none. */
  add(atMs: number, node: string, kind: string, detail: string, sum: number): void {
    this.#mix(Math.round(atMs * 1000) | 0)
    this.#mix(this.#sumOf(node))
    this.#mix(this.#sumOf(kind))
    if (detail !== '') this.#mix(this.#sumOf(detail))
    this.#mix(sum)
    this.onEvent?.(atMs, node, kind, detail, sum)
  }

  keep(atMs: number, node: string, kind: string, detail: string): void {
    this.#lines.push({ atMs, node, kind, detail })
    if (this.#lines.length > 2 * this.#keep) this.#lines = this.#lines.slice(-this.#keep)
  }

  /** The last lines as a diagram. */
  diagram(): string {
    return diagram(this.#lines.slice(-this.#keep))
  }

  #sumOf(text: string): number {
    let sum = this.#sums.get(text)
    if (sum === undefined) {
      sum = text.length
      for (let index = 0; index < text.length; index++) sum = Math.imul(sum ^ text.charCodeAt(index), 0x01000193)
      if (this.#sums.size >= KNOWN_TEXTS_MAX) this.#sums.clear()
      this.#sums.set(text, sum)
    }
    return sum
  }

  #mix(word: number): void {
    this.#high = Math.imul(this.#high ^ word, 0x01000193)
    this.#low = Math.imul(this.#low ^ word, 0x01000193) ^ (this.#low >>> 15)
  }
}
