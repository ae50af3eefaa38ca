// The publishers of the `publish` drill. Each has its own producer token and its own keys, and makes one call at a time.
// Every second one uses the distant client.

import { sleep } from '../../lib/base/async.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import { GapTracker } from '../gap-tracker.ts'
import { RECOVERY_MAX_MS } from '../polling.ts'
import { JAVA_PARTITIONS } from './java-partitions.ts'
import {
  isTransient,
  type DrillClients,
  type KeyedRecord,
  type PlacedRecord,
  type RecordsClient
} from './records-client.ts'

export const PUBLISHER_IDS = [0, 1, 2, 3, 4, 5]
export const CALL_INTERVAL_MS = 60

export interface PublisherOptions extends DrillClients {
  /** The records per second of all publishers. Each call has at least one record. */
  readonly rate: number
  readonly clock: Clock
  readonly timers: Timers
}

export interface CallCounts {
  calls: number
  /** The calls that succeeded after the retry policy had repeated them. */
  retriedCalls: number
  /** The calls that the retry policy alone did not complete, by their first status. */
  readonly incompleteCalls: Record<string, number>
}

export class Publishers {
  /** The acknowledged records at their returned positions. The records of each key are in the order of publishing. */
  readonly acked: PlacedRecord[] = []
  readonly counts: CallCounts = { calls: 0, retriedCalls: 0, incompleteCalls: {} }
  /** The times of the responses, by publisher. */
  readonly gaps = new GapTracker()
  /** Why a publisher has given up. */
  failure: string | undefined
  readonly #options: PublisherOptions
  readonly #topic: string
  readonly #running: Promise<unknown>
  #isStopped = false

  constructor(options: PublisherOptions, topic: string) {
    this.#options = options
    this.#topic = topic
    this.#running = Promise.all(PUBLISHER_IDS.map((id) => this.#run(id)))
  }

  /** Resolves when the calls in progress have finished. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #run(id: number): Promise<void> {
    const { clock, rate, timers } = this.#options
    const client = id % 2 === 0 ? this.#options.client : this.#options.distantClient
    const keys = [...JAVA_PARTITIONS.keys()].filter((_, index) => index % PUBLISHER_IDS.length === id)
    const length = Math.ceil((rate * CALL_INTERVAL_MS) / 1000 / PUBLISHER_IDS.length)
    let token = await this.#publish(client, [], new Uint8Array())
    for (let sent = 0; token !== undefined && !this.#isStopped; sent += length) {
      // Consecutive records share a key, which also tests the order within a call.
      const records = Array.from({ length }, (_, index) => ({
        key: keys[Math.floor((sent + index) / 2) % keys.length]!,
        value: `${id}-${sent + index}`
      }))
      const interval = sleep(timers, CALL_INTERVAL_MS)
      token = await this.#publish(client, records, token)
      this.gaps.record(id, clock.monotonicMs())
      await interval
    }
  }

  /** Resolves with the next token, or with undefined after giving up. */
  async #publish(
    client: RecordsClient,
    records: readonly KeyedRecord[],
    token: Uint8Array
  ): Promise<Uint8Array | undefined> {
    const { clock, timers } = this.#options
    const { counts } = this
    const deadlineMs = clock.monotonicMs() + RECOVERY_MAX_MS
    counts.calls++
    let result = await client.publish(this.#topic, records, token)
    if ('status' in result) counts.incompleteCalls[result.status] = (counts.incompleteCalls[result.status] ?? 0) + 1
    else if (result.isRetried) counts.retriedCalls++
    while ('status' in result) {
      if (!isTransient(client, result) || clock.monotonicMs() > deadlineMs) {
        this.failure ??= `Publish failed with ${result.status}: ${result.details}`
        return undefined
      }
      await sleep(timers, CALL_INTERVAL_MS)
      result = await client.publish(this.#topic, records, token)
    }
    for (const [index, record] of records.entries())
      this.acked.push({ ...record, partition: -1, offset: -1, ...result.positions[index] })
    return result.producerToken
  }
}
