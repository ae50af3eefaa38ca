// Checks that a paced stream holds no more records than its client has recently processed (H4). Time is measured in
// the client's handlers, so an idle client keeps its pace.

/** Two seconds, and one more for the round trip and for the granularity of the broker's estimate. */
const PACE_MS = 3_000
/** The response that fills the window may exceed it, and has up to a quarter of its size. */
const OVERSHOOT = 1.25

export class HeldRecords {
  /** The total of the acknowledged records after each ack. */
  readonly #acks: { readonly busyMs: number; readonly total: number }[] = []
  #acknowledged = 0
  #acknowledgedBefore = 0
  #held = 0

  acknowledged(count: number, busyMs: number): void {
    this.#held -= count
    this.#acknowledged += count
    this.#acks.push({ busyMs, total: this.#acknowledged })
  }

  discarded(): void {
    this.#held = 0
  }

  /** Returns a description of the violation, if the stream now holds too much. */
  received(count: number, busyMs: number): string | undefined {
    this.#held += count
    while ((this.#acks[0]?.busyMs ?? Infinity) < busyMs - PACE_MS) this.#acknowledgedBefore = this.#acks.shift()!.total
    const recent = this.#acknowledged - this.#acknowledgedBefore
    if (count === 0 || this.#held <= OVERSHOOT * (1 + recent)) return undefined
    return `H4: a paced member holds too much: ${this.#held} records, after ${recent} in ${PACE_MS} ms of work`
  }
}
