// What clients sent, what they were promised and what they read, and whether all of that is consistent.

import type { ConsumedRecord, Delivery } from '../../src/client/types.ts'
import { ReadBack, type RecordLocation, type SentRecord } from '../../src/drill/read-back.ts'
import { Readers } from '../support/readers.ts'
import type { World } from './world.ts'

export interface Sent extends SentRecord {
  /** First word of the record's value, unique in a run. */
  readonly value: string
  /** `topic-partition` */
  readonly log: string
  readonly acks: 'all' | 1 | 0
  state: 'waiting' | 'acknowledged' | 'failed'
  location: RecordLocation | undefined
  /** Timestamp of the record once it is acknowledged, else -1. */
  timestamp: number
}

/** What the checkers know of the logs from inside the cluster. Logs are named `topic-partition`. */
export interface GroundTruth {
  /** Logs that may have lost acknowledged records, after an unclean election or lost writes. */
  readonly lossy: ReadonlySet<string>
  /** The highest high watermark that any leader of the log has had. */
  highWatermarkOf(log: string): number
}

export class History {
  groundTruth: GroundTruth | undefined
  readonly sent = new Map<string, Sent>()
  readonly #world: Pick<World, 'fail' | 'coverage'>
  readonly #readers: Readers
  readonly errors = new Map<string, number>()
  acknowledged = 0
  reads = 0

  constructor(world: Pick<World, 'fail' | 'coverage'>) {
    this.#world = world
    this.#readers = new Readers((misreading, what) => {
      world.fail('readers', `${misreading}: ${what}`)
    })
  }

  get waiting(): number {
    let count = 0
    for (const { state } of this.sent.values()) if (state === 'waiting') count++
    return count
  }

  send({
    topic,
    partition,
    producer,
    number,
    acks
  }: {
    readonly topic: string
    readonly partition: number
    readonly producer: string
    readonly number: number
    readonly acks: Sent['acks']
  }): Sent {
    const log = `${topic}-${partition}`
    const sent: Sent = {
      value: `${producer}#${number}`,
      log,
      sequence: `${producer} to ${log}`,
      number,
      acks,
      state: 'waiting',
      location: undefined,
      timestamp: -1
    }
    this.sent.set(sent.value, sent)
    return sent
  }

  delivered(sent: Sent, { offset, timestamp }: Delivery): void {
    sent.state = 'acknowledged'
    sent.location = { log: sent.log, offset }
    sent.timestamp = timestamp
    this.acknowledged++
  }

  failed(sent: Sent, error: unknown): void {
    sent.state = 'failed'
    this.error(error)
  }

  error(error: unknown): void {
    const name = error instanceof Error ? error.name : String(error)
    this.errors.set(name, (this.errors.get(name) ?? 0) + 1)
  }

  /**
   * Checks the records that one consumer reads. `from`: the offset at which it begins in every partition. Returns a
   * function that takes each record.
   */
  reader(name: string, from?: number): (record: ConsumedRecord) => void {
    const see = this.#readers.begin(name, from)
    return (record) => {
      this.reads++
      const log = logOf(record)
      if (this.groundTruth?.lossy.has(log) === true) return
      const highWatermark = this.groundTruth?.highWatermarkOf(log) ?? Infinity
      if (record.offset >= highWatermark) {
        this.#world.fail(
          'readers',
          `unreplicated: ${name} was handed ${log}@${record.offset}, the high watermark is ${highWatermark}`
        )
      }
      const text = textOf(record.value)
      see({ log, offset: record.offset }, text, this.#identify(text)?.log === log)
    }
  }

  /**
   * A reader that looked for the timestamp of `sent` read `first` as its first record. It must not be behind that
   * record. It may be an earlier one: a deposed leader may not have the record yet, and then returns its log end.
   */
  foundByTime({ log, location: place, timestamp }: Sent, first: ConsumedRecord): void {
    if (this.groundTruth?.lossy.has(log) === true || place === undefined) return
    if (first.offset <= place.offset) return
    this.#world.fail(
      'readers',
      `wrong-time: ${timestamp} was looked for in ${log} and found at ${first.offset}; a ` +
        `record of that time is at ${place.offset}`
    )
  }

  /** `records`: the whole partition, read after the cluster has come to rest. */
  checkFinal(topic: string, partition: number, records: readonly ConsumedRecord[]): void {
    const log = logOf({ topic, partition })
    if (this.groundTruth?.lossy.has(log) === true) return
    this.#readers.ended(log, (records.at(-1)?.offset ?? -1) + 1)
    const found = new ReadBack<Sent>((promise, what) => {
      this.#world.fail('acked-is-durable', `${promise}: ${what}`)
    })
    const there = new Set<Sent>()
    for (const { offset, value } of records) {
      const sent = this.#identify(textOf(value))
      if (sent !== undefined) there.add(sent)
      // Only records sent with acks=all were promised to be kept.
      if (sent === undefined || sent.acks === 'all') found.take({ log, offset }, sent)
    }
    for (const sent of this.sent.values()) {
      if (sent.log !== log) continue
      if (sent.state === 'failed' && there.has(sent)) {
        this.#world.coverage.reached('a record is in the log although its send failed')
      } else if (sent.acks === 1 && sent.state === 'acknowledged' && !there.has(sent)) {
        this.#world.coverage.reached('a record with acks=1 is lost with its leader')
      }
    }
    found.end([...this.sent.values()].filter((sent) => sent.log === log && sent.acks === 'all'))
  }

  #identify(text: string): Sent | undefined {
    return this.sent.get(text.split(' ', 1)[0]!)
  }
}

function logOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}-${partition}`
}

export function textOf(value: Uint8Array | null): string {
  return value === null ? '' : Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1')
}
