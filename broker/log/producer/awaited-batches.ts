// Remembers the batches that were rejected with a retriable error, so that no later batch of a producer that the
// partition does not know is accepted before the retry.

/** How long to wait for a client to retry a rejected batch. */
const AWAITED_MS = 10_000
const PARTITION_MAX = 1_000
/** The batches that all partitions of a broker may await beyond `PARTITION_MIN` each. */
const BROKER_MAX = 10_000
const PARTITION_MIN = 8

export interface AwaitedCount {
  awaited: number
}

interface AwaitedBatch {
  readonly epoch: number
  readonly sequence: number
  readonly untilMs: number
}

export class AwaitedBatches {
  /** Keyed by producer id, and ordered by `untilMs`. */
  readonly #batches = new Map<number, AwaitedBatch>()
  readonly #total: AwaitedCount

  /** `total` counts the batches of all partitions. */
  constructor(total: AwaitedCount) {
    this.#total = total
  }

  /** The time at which the first entry can be removed, or Infinity. */
  get firstUntilMs(): number {
    const [first] = this.#batches.values()
    return first?.untilMs ?? Infinity
  }

  /** Returns the sequence number that the producer must send first in `epoch`, if any. */
  sequenceOf(id: number, epoch: number, nowMs: number): number | undefined {
    const awaited = this.#batches.get(id)
    return awaited?.epoch === epoch && nowMs <= awaited.untilMs ? awaited.sequence : undefined
  }

  add(id: number, epoch: number, sequence: number, nowMs: number): void {
    const before = this.#batches.get(id)
    // A rejected batch from a fenced instance must not end the wait for its successor's retry.
    if (before !== undefined && epoch < before.epoch && nowMs <= before.untilMs) return
    const first = before?.epoch === epoch ? Math.min(before.sequence, sequence) : sequence
    this.delete(id)
    this.#batches.set(id, { epoch, sequence: first, untilMs: nowMs + AWAITED_MS })
    this.#total.awaited++
    if (this.#batches.size <= (this.#total.awaited > BROKER_MAX ? PARTITION_MIN : PARTITION_MAX)) return
    const [oldest] = this.#batches.keys()
    this.delete(oldest!)
  }

  delete(id: number): void {
    if (this.#batches.delete(id)) this.#total.awaited--
  }

  /** Removes the entries whose wait ended before `beforeMs`. */
  expire(beforeMs: number): void {
    for (const [id, { untilMs }] of this.#batches) if (untilMs < beforeMs) this.delete(id)
  }
}
