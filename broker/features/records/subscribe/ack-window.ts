// Tracks the responses that a subscriber in a group has not acknowledged yet, and limits them.

import { Fifo } from '../../../../src/lib/base/fifo.ts'
import type { FetchedPartition } from '../../../../src/client/consumer/fetched-partition.ts'
import type { Clock } from '../../../../src/lib/ports.ts'
import { Pace } from './pace.ts'
import type { SubscribeOptions } from './subscribe-options.ts'

/** Without `paced`, the window is fixed. A client may rely on that size, and acknowledge only every few responses. */
const FIXED = { responses: 8, bytes: 8 * 1024 * 1024 }
/** With `paced`, the window is divided into several responses, so that the client has work while an ack travels. */
const PACED = { responses: 4, bytes: 16 * 1024 * 1024 }
/** The most responses that are tracked for a paced stream. Each may have only one record. */
const PACED_RESPONSES_MAX = 10_000

export interface SentResponse {
  readonly number: number
  /** Undefined for an assignment. */
  readonly partition: FetchedPartition | undefined
  /** The offset before which the records are acknowledged. It starts at the partition's previous position. */
  ackedOffset: number
  readonly nextOffset: number
  readonly count: number
  readonly bytes: number
}

export class AckWindow {
  readonly #clock: Clock
  readonly #maxRecords: number
  readonly #pace: Pace | undefined
  readonly #sent = new Fifo<SentResponse>(Infinity)
  #records = 0
  #bytes = 0
  /** The time at which the client could start on the oldest response. */
  #startedMs = 0

  constructor(clock: Clock, { isPaced, maxRecords }: Pick<SubscribeOptions, 'isPaced' | 'maxRecords'>) {
    this.#clock = clock
    this.#maxRecords = maxRecords
    this.#pace = isPaced ? new Pace() : undefined
  }

  get oldest(): SentResponse | undefined {
    return this.#sent.peek()
  }

  get isFull(): boolean {
    const held = Math.max(this.#records, this.#sent.length)
    if (this.#pace === undefined) return held >= FIXED.responses * this.#maxRecords || this.#bytes >= FIXED.bytes
    return held >= this.#pacedRecordsMax || this.#bytes >= PACED.bytes || this.#sent.length >= PACED_RESPONSES_MAX
  }

  /** The most records that the next response may have. */
  get responseRecordsMax(): number {
    return Math.min(this.#maxRecords, Math.ceil(this.#pacedRecordsMax / PACED.responses))
  }

  get #pacedRecordsMax(): number {
    return this.#pace?.recordsMax(this.#sent.length === 0 ? 0 : this.#clock.monotonicMs() - this.#startedMs) ?? Infinity
  }

  add(response: SentResponse): void {
    if (this.#sent.length === 0) this.#startedMs = this.#clock.monotonicMs()
    this.#sent.push(response)
    this.#records += response.count
    this.#bytes += response.bytes
  }

  /** Removes and returns the responses up to `number`, which the client has processed. */
  acknowledge(number: number): readonly SentResponse[] {
    return this.#remove(number, true)
  }

  /** Removes the responses up to `number`, which the client has skipped. */
  discard(number: number): void {
    this.#remove(number, false)
  }

  #remove(number: number, isProcessed: boolean): readonly SentResponse[] {
    const removed: SentResponse[] = []
    const recordsBefore = this.#records
    while ((this.oldest?.number ?? Infinity) <= number) {
      const response = this.#sent.shift()!
      this.#records -= response.count
      this.#bytes -= response.bytes
      removed.push(response)
    }
    if (removed.length === 0) return removed
    const nowMs = this.#clock.monotonicMs()
    this.#pace?.add(isProcessed ? recordsBefore - this.#records : 0, nowMs - this.#startedMs)
    this.#startedMs = nowMs
    return removed
  }
}
