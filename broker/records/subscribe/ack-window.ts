// Tracks the responses that a subscriber in a group has not acknowledged yet, and limits them.

import { Fifo } from '../../../src/lib/base/fifo.ts'
import type { FetchedPartition } from '../../../src/client/consumer/fetched-partition.ts'

/** A larger window would hide more latency, but a rebalance waits until all of it has been processed. */
const FULL_RESPONSES_MAX = 8
const BYTES_MAX = 8 * 1024 * 1024

export interface SentResponse {
  readonly number: number
  readonly partition: FetchedPartition
  readonly nextOffset: number
  readonly count: number
  readonly bytes: number
}

export class AckWindow {
  readonly #recordsMax: number
  readonly #sent = new Fifo<SentResponse>(Infinity)
  #records = 0
  #bytes = 0

  constructor(maxRecords: number) {
    this.#recordsMax = FULL_RESPONSES_MAX * maxRecords
  }

  /** The number of the oldest unacknowledged response, if there is one. */
  get oldest(): number | undefined {
    return this.#sent.peek()?.number
  }

  get isFull(): boolean {
    return Math.max(this.#records, this.#sent.length) >= this.#recordsMax || this.#bytes >= BYTES_MAX
  }

  add(response: SentResponse): void {
    this.#sent.push(response)
    this.#records += response.count
    this.#bytes += response.bytes
  }

  /** Removes and returns the responses up to `number`. */
  acknowledge(number: number): readonly SentResponse[] {
    const acknowledged: SentResponse[] = []
    while ((this.oldest ?? Infinity) <= number) {
      const response = this.#sent.shift()!
      this.#records -= response.count
      this.#bytes -= response.bytes
      acknowledged.push(response)
    }
    return acknowledged
  }
}
