// Generates numbered records for a workload and tracks their acknowledgments. Afterwards, it compares them with the
// contents of the topic and counts lost, duplicated, reordered and corrupt records.

import { assert } from '../lib/base/assert.ts'
import type { ConsumedRecord, Delivery } from '../client/types.ts'
import { ReadBack, type ViolationCounts, type AcknowledgedLocation, type SentRecord } from './read-back.ts'
import { GapTracker } from './gap-tracker.ts'

/** The number of distinct keys. Records with the same key must stay in order. */
export const KEYS = 120

export interface LedgerVerdict extends ViolationCounts {
  readonly acked: number
  /** The number of failed sends. Their records may or may not be in the log. */
  readonly failed: number
}

interface LedgerRecord extends SentRecord {
  location: AcknowledgedLocation | undefined
}

export class Ledger {
  readonly #payload: number
  /** All sent records, indexed by record number. */
  readonly #sent: LedgerRecord[] = []
  #acked = 0
  #failed = 0
  /** Tracks the gaps between acknowledgments in each partition. */
  readonly ackGaps = new GapTracker()

  /** `payload` is the size of each value, at least 64 bytes. */
  constructor(payload: number) {
    assert(payload >= 64, `payload ${payload} >= 64`)
    this.#payload = payload
  }

  get sent(): number {
    return this.#sent.length
  }
  get acked(): number {
    return this.#acked
  }
  get failed(): number {
    return this.#failed
  }

  /** Returns the next record to send, and registers it as sent. */
  next(): { readonly number: number; readonly key: string; readonly value: string } {
    const number = this.#sent.length
    const key = keyOf(number)
    this.#sent.push({ sequence: key, number, location: undefined })
    return { number, key, value: valueOf(number, this.#payload) }
  }

  acknowledged(number: number, { partition, offset }: Delivery, nowMs: number): void {
    this.#acked++
    this.#sent[number]!.location = { log: String(partition), offset }
    this.ackGaps.record(partition, nowMs)
  }

  rejected(): void {
    this.#failed++
  }

  // ---- reading back ---------------------------------------------------------------------------------------

  /** Compares all records in the topic, given in offset order per partition, with what was sent. */
  async evaluate(records: AsyncIterable<ConsumedRecord>): Promise<LedgerVerdict> {
    return { acked: this.#acked, failed: this.#failed, ...(await this.#compare(records, this.#sent)) }
  }

  /** Compares a copy of the topic with what was sent. Offsets are ignored, because they differ in the copy. */
  evaluateCopy(records: AsyncIterable<ConsumedRecord>): Promise<ViolationCounts> {
    return this.#compare(
      records,
      this.#sent.map((one) => ({
        ...one,
        location: one.location === undefined ? undefined : { ...one.location, offset: -1 }
      }))
    )
  }

  async #compare(records: AsyncIterable<ConsumedRecord>, sent: readonly LedgerRecord[]): Promise<ViolationCounts> {
    const found = new ReadBack<LedgerRecord>()
    for await (const record of records) {
      found.take({ log: String(record.partition), offset: record.offset }, this.#identify(record, sent))
    }
    return found.end(sent)
  }

  /** Returns the sent record that `record` matches exactly, or undefined if there is none. */
  #identify(record: ConsumedRecord, sent: readonly LedgerRecord[]): LedgerRecord | undefined {
    const key = record.key === null ? '' : Buffer.from(record.key).toString()
    const value = record.value === null ? '' : Buffer.from(record.value).toString()
    const number = Number(value.slice(0, value.indexOf(' ')))
    return value === valueOf(number, this.#payload) && key === keyOf(number) ? sent[number] : undefined
  }
}

export function isGreen(verdict: LedgerVerdict): boolean {
  return verdict.acked > 0 && hasNoViolations(verdict)
}

export function hasNoViolations({ ackedLost, corrupt, duplicated, reordered }: ViolationCounts): boolean {
  return ackedLost + duplicated + reordered + corrupt === 0
}

function keyOf(number: number): string {
  return `key-${number % KEYS}`
}

/** Returns the deterministic value of a record, in the form `number checksum padding`. */
function valueOf(number: number, bytes: number): string {
  const head = `${number} ${Math.imul(number ^ 0x5bd1e995, 0x9e3779b1) >>> 0} `
  return head.padEnd(bytes, String.fromCharCode(97 + (number % 26)))
}
