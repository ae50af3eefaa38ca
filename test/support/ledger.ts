// A verifiable workload. It produces keyed, numbered records at a fixed rate and tracks every acknowledgment. It then
// reads the topic back and reports lost, duplicated, reordered and corrupt records.

import { sleep } from '../../src/lib/base/async.ts'
import { WeirError } from '../../src/lib/base/error-code.ts'
import type { ConsumedRecord, Producer, ProducerOptions, Weir } from '../../src/client/types.ts'
import {
  ReadBack,
  type ViolationCounts,
  type AcknowledgedLocation,
  type SentRecord
} from '../../src/drill/read-back.ts'
import { systemClock, systemTimers } from '../../src/lib/os/system.ts'
import { crc32c } from '../../src/lib/records/crc32c.ts'
import { Readers } from './readers.ts'

const TICK_MS = 4
/** Limits bursts after a delay. One tick sends at most this many milliseconds' worth of records. */
const BURST_MS = 20
const POLL_MS = 10
/** The workload pauses while this many records are in flight. */
const IN_FLIGHT_MAX = 20_000
const KEYS_PER_PARTITION = 3
/** The producer's delivery timeout, which is longer than any fault that a test injects. */
const DELIVERY_TIMEOUT_MS = 60_000

export interface LedgerOptions {
  readonly topic: string
  readonly partitions: number
  /** The number of records to write per second, across all partitions. Default: 1000. */
  readonly perSecond?: number
  /** The length of each value, at least 64. Default: 100. */
  readonly valueBytes?: number
  /** The producer options. Default: acks=all and idempotent. */
  readonly producer?: ProducerOptions
}

export interface LedgerReport extends ViolationCounts {
  /** The number of acknowledged records. */
  readonly acked: number
  /** The number of records whose `send` was rejected. They may or may not have been written. */
  readonly failed: number
  /** The longest time for which a partition had records in flight but none was acknowledged. */
  readonly unavailableMs: number
}

interface LedgerRecord extends SentRecord {
  readonly partition: number
  location: AcknowledgedLocation | undefined
}

export class Ledger {
  readonly #weir: Weir
  readonly #options: Required<Omit<LedgerOptions, 'producer'>>
  readonly #producer: Producer
  readonly #sent: LedgerRecord[] = []
  /** The records that were sent, grouped by key. Each array is indexed by the record's number. */
  readonly #byKey = new Map<string, LedgerRecord[]>()
  readonly #readers = new Readers((misreading, what) => {
    this.misread.push(`${misreading}: ${what}`)
  })
  /** Descriptions of the inconsistencies that readers have observed. */
  readonly misread: string[] = []
  readonly #failures: WeirError[] = []
  /** The time at which each partition with records in flight started waiting for its next acknowledgment. */
  readonly #waitingSince = new Map<number, number>()
  readonly #inFlightByPartition = new Map<number, number>()
  readonly #padding: string
  #longestGapMs = 0
  #inFlight = 0
  #running: Promise<void> | undefined
  #stopping = false

  constructor(weir: Weir, options: LedgerOptions) {
    this.#weir = weir
    this.#options = { perSecond: 1000, valueBytes: 100, ...options }
    this.#producer = weir.producer({ deliveryTimeoutMs: DELIVERY_TIMEOUT_MS, ...options.producer })
    this.#padding = '.'.repeat(this.#options.valueBytes)
  }

  get ackedCount(): number {
    return this.#sent.reduce((sum, { location }) => sum + (location === undefined ? 0 : 1), 0)
  }
  get failures(): readonly WeirError[] {
    return this.#failures
  }
  /** The value of `LedgerReport.unavailableMs` so far. `resetGap` restarts the measurement. */
  get unavailableMs(): number {
    const nowMs = systemClock().monotonicMs()
    return Math.max(this.#longestGapMs, ...[...this.#waitingSince.values()].map((sinceMs) => nowMs - sinceMs))
  }

  resetGap(): void {
    this.#longestGapMs = 0
    const nowMs = systemClock().monotonicMs()
    for (const partition of this.#waitingSince.keys()) this.#waitingSince.set(partition, nowMs)
  }

  /** Starts producing, and continues until `stop` is called. */
  start(): this {
    this.#stopping = false
    this.#running ??= this.#run()
    return this
  }

  /** Stops producing, and resolves when every sent record has been acknowledged or has failed. */
  async stop(): Promise<void> {
    this.#stopping = true
    await this.#running
    this.#running = undefined
    await this.#producer.flush()
  }

  /** Resolves when `count` more records have been acknowledged in every partition. */
  progress(count = 5, timeoutMs = 15_000): Promise<void> {
    const from = this.#sent.length
    return until(() => {
      const byPartition = new Array<number>(this.#options.partitions).fill(0)
      for (let index = from; index < this.#sent.length; index++) {
        const { location, partition } = this.#sent[index]!
        if (location !== undefined) byPartition[partition]!++
      }
      return Promise.resolve(
        byPartition.every((acked) => acked >= count)
          ? undefined
          : `acknowledged by partition: ${byPartition.join(', ')}; failure: ${this.#failures.at(-1)?.message ?? 'none'}`
      )
    }, timeoutMs)
  }

  /** Stops producing, reads every partition from start to end, and reports the violations. */
  async check(): Promise<LedgerReport> {
    await this.stop()
    const found = new ReadBack<LedgerRecord>()
    const ends = new Map<string, number>()
    const see = this.reader('the final reader')
    const consumer = this.#weir.consumer({ topics: [this.#options.topic], from: 'start', until: 'end' })
    for await (const record of consumer) {
      const location = locationOf(record)
      see(record)
      found.take(location, this.#identify(record))
      ends.set(location.log, location.offset + 1)
    }
    await consumer.close()
    for (let partition = 0; partition < this.#options.partitions; partition++) {
      this.#readers.ended(String(partition), ends.get(String(partition)) ?? 0)
    }
    return {
      acked: this.ackedCount,
      failed: this.#failures.length,
      ...found.end(this.#sent),
      unavailableMs: Math.round(this.unavailableMs)
    }
  }

  /**
   * Returns a callback that checks each record of a consumer that starts at offset 0. Problems are added to `misread`.
   */
  reader(name: string): (record: ConsumedRecord) => void {
    const see = this.#readers.begin(name, 0)
    return (record) => {
      see(locationOf(record), textOf(record.value), this.#identify(record) !== undefined)
    }
  }

  /** Returns the sent record that matches a consumed record, or undefined if no such record was sent. */
  #identify({ key, value, partition }: ConsumedRecord): LedgerRecord | undefined {
    const read = parse(textOf(value), textOf(key))
    const sent = read === undefined ? undefined : this.#byKey.get(read.key)?.[read.number]
    return sent?.partition === partition ? sent : undefined
  }

  async #run(): Promise<void> {
    const { perSecond, partitions } = this.#options
    const startMs = systemClock().monotonicMs()
    let generated = 0
    while (!this.#stopping) {
      const due = Math.floor(((systemClock().monotonicMs() - startMs) * perSecond) / 1000)
      // On a busy machine, let the rate drop. Catching up would only add more load.
      generated = Math.max(generated, due - Math.ceil((BURST_MS * perSecond) / 1000))
      for (; generated < due; generated++) {
        if (this.#inFlight < IN_FLIGHT_MAX) this.#send(this.#sent.length % partitions, this.#sent.length)
      }
      await pause(TICK_MS)
    }
  }

  #send(partition: number, turn: number): void {
    const key = `p${partition}k${Math.floor(turn / this.#options.partitions) % KEYS_PER_PARTITION}`
    const line = this.#byKey.get(key) ?? []
    this.#byKey.set(key, line)
    const number = line.length
    const sent: LedgerRecord = { sequence: key, number, partition, location: undefined }
    line.push(sent)
    this.#sent.push(sent)
    this.#inFlight++
    const waiting = this.#inFlightByPartition.get(partition) ?? 0
    this.#inFlightByPartition.set(partition, waiting + 1)
    if (waiting === 0) this.#waitingSince.set(partition, systemClock().monotonicMs())
    const value = format(key, number, this.#padding, this.#options.valueBytes)
    this.#producer.send({ topic: this.#options.topic, partition, key, value }).then(
      (delivery) => {
        sent.location = locationOf(delivery)
        this.#onSendCompleted(partition, true)
      },
      (error: unknown) => {
        if (!(error instanceof WeirError)) throw error
        this.#failures.push(error)
        this.#onSendCompleted(partition, false)
      }
    )
  }

  #onSendCompleted(partition: number, acknowledged: boolean): void {
    this.#inFlight--
    const left = this.#inFlightByPartition.get(partition)! - 1
    this.#inFlightByPartition.set(partition, left)
    const sinceMs = this.#waitingSince.get(partition)
    const nowMs = systemClock().monotonicMs()
    if (acknowledged) {
      if (sinceMs !== undefined) this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - sinceMs)
      this.#waitingSince.set(partition, nowMs)
    }
    if (left === 0) this.#waitingSince.delete(partition)
  }
}

/** The counts of a report without violations. Use as `expect(report).to.include(NO_VIOLATIONS)`. */
export const NO_VIOLATIONS = { ackedLost: 0, duplicated: 0, reordered: 0, corrupt: 0 } as const

export function pause(ms: number): Promise<void> {
  return sleep(systemTimers(), ms)
}

/**
 * Calls `reason` every 10 ms until it returns undefined, and throws with the last reason after `timeoutMs`. Each
 * attempt uses up no more than 20 ms of the timeout, even if it takes longer, so that a busy machine does not cause a
 * timeout.
 */
export async function until(
  reason: () => Promise<string | undefined> | string | undefined,
  timeoutMs = 10_000
): Promise<void> {
  const clock = systemClock()
  let leftMs = timeoutMs
  for (let lastMs = clock.monotonicMs(); ; lastMs = clock.monotonicMs()) {
    const unmet = await reason()
    if (unmet === undefined) return
    if (leftMs <= 0) throw new Error(`timed out after ${timeoutMs} ms: ${unmet}`)
    await pause(POLL_MS)
    leftMs -= Math.min(clock.monotonicMs() - lastMs, 2 * POLL_MS)
  }
}

/** Returns a value of `length` characters in the form `<crc32c> <key> <number> <padding>`. */
function format(key: string, number: number, padding: string, length: number): string {
  const body = `${key} ${number} ${padding}`.slice(0, length - 9)
  return `${checksum(body)} ${body}`
}

function parse(text: string, key: string): { readonly key: string; readonly number: number } | undefined {
  const body = text.slice(9)
  const [named, number] = body.split(' ')
  return checksum(body) === text.slice(0, 8) && named === key ? { key, number: Number(number) } : undefined
}

function locationOf({
  partition,
  offset
}: {
  readonly partition: number
  readonly offset: number
}): AcknowledgedLocation {
  return { log: String(partition), offset }
}

function textOf(bytes: Uint8Array | null): string {
  return bytes === null ? '' : new TextDecoder().decode(bytes)
}

function checksum(text: string): string {
  return (crc32c(new TextEncoder().encode(text)) >>> 0).toString(16).padStart(8, '0')
}
