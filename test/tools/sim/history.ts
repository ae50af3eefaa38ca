// Records the sends, acknowledgments and reads of all clients, and checks that they are consistent.

import type { ConsumedRecord, Delivery } from '../../../src/client/types.ts'
import { ReadBack, type AcknowledgedLocation, type SentRecord } from '../../../src/drill/read-back.ts'
import { Readers } from '../../support/readers.ts'
import type { World } from './world.ts'

export interface TrackedSend extends SentRecord {
  /** The first word of the record's value. This word is unique within a run. */
  readonly value: string
  /** The partition name, formatted as `topic-partition`. */
  readonly log: string
  readonly acks: 'all' | 1 | 0
  state: 'waiting' | 'acknowledged' | 'failed'
  location: AcknowledgedLocation | undefined
  /** The timestamp of the record, or -1 until it is acknowledged. */
  timestamp: number
}

/** The internal broker state that the checkers have observed. Logs are named `topic-partition`. */
export interface GroundTruth {
  /** The logs that may lack acknowledged records, after an unclean election or after a disk dropped a write. */
  readonly lossy: ReadonlySet<string>
  /** Returns the maximum high watermark that any leader of the log has reached. */
  highWatermarkOf(log: string): number
}

export class History {
  groundTruth: GroundTruth | undefined
  readonly sent = new Map<string, TrackedSend>()
  readonly #world: Pick<World, 'fail' | 'coverage'>
  readonly #readers: Readers
  readonly errors = new Map<string, number>()
  /** The exempt logs whose final content lacks a record that was acknowledged with acks=all. */
  readonly incomplete = new Set<string>()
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
    readonly acks: TrackedSend['acks']
  }): TrackedSend {
    const log = `${topic}-${partition}`
    const sent: TrackedSend = {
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

  delivered(sent: TrackedSend, { offset, timestamp }: Delivery): void {
    sent.state = 'acknowledged'
    sent.location = { log: sent.log, offset }
    sent.timestamp = timestamp
    this.acknowledged++
  }

  failed(sent: TrackedSend, error: unknown): void {
    sent.state = 'failed'
    this.error(error)
  }

  error(error: unknown): void {
    const name = error instanceof Error ? error.name : String(error)
    this.errors.set(name, (this.errors.get(name) ?? 0) + 1)
  }

  /**
   * Returns a function that checks each record that one consumer reads. `from` is the offset at which the consumer
   * starts in every partition.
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
          `unreplicated: ${name} received ${log}@${record.offset}, but the high watermark is ${highWatermark}`
        )
      }
      const text = textOf(record.value)
      see({ log, offset: record.offset }, text, this.#identify(text)?.log === log)
    }
  }

  /**
   * Checks the result of seeking to the timestamp of a sent record. `first` is the first record read after the seek.
   * Its offset must not exceed the offset of the sent record. A lower offset is allowed, because a deposed leader that
   * lacks the sent record returns its log end offset.
   */
  foundByTime({ log, location: target, timestamp }: TrackedSend, first: ConsumedRecord): void {
    if (this.groundTruth?.lossy.has(log) === true || target === undefined) return
    if (first.offset <= target.offset) return
    this.#world.fail(
      'readers',
      `wrong-time: the lookup of timestamp ${timestamp} in ${log} returned offset ${first.offset}, but a ` +
        `record with that timestamp is at offset ${target.offset}`
    )
  }

  /** Checks the final content of a partition. `records` must be the whole partition, read once the cluster is idle. */
  checkFinal(topic: string, partition: number, records: readonly ConsumedRecord[]): void {
    const log = logOf({ topic, partition })
    if (this.groundTruth?.lossy.has(log) === true) {
      if (this.findMissing(this.durableIn(log), records) !== undefined) this.incomplete.add(log)
      return
    }
    this.#readers.ended(log, (records.at(-1)?.offset ?? -1) + 1)
    const found = new ReadBack<TrackedSend>((promise, what) => {
      this.#world.fail('acked-is-durable', `${promise}: ${what}`)
    })
    const there = new Set<TrackedSend>()
    for (const { offset, value } of records) {
      const sent = this.#identify(textOf(value))
      if (sent !== undefined) there.add(sent)
      // Only records sent with acks=all are guaranteed to be durable.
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

  /** Returns the records of a log that have been acknowledged with acks=all so far. */
  durableIn(log: string): readonly TrackedSend[] {
    return [...this.sent.values()].filter(
      (one) => one.log === log && one.acks === 'all' && one.state === 'acknowledged'
    )
  }

  findMissing(expected: readonly TrackedSend[], records: readonly ConsumedRecord[]): TrackedSend | undefined {
    const found = new Set(records.map(({ value }) => this.#identify(textOf(value))))
    return expected.find((sent) => !found.has(sent))
  }

  #identify(text: string): TrackedSend | undefined {
    return this.sent.get(text.split(' ', 1)[0]!)
  }
}

function logOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}-${partition}`
}

export function textOf(value: Uint8Array | null): string {
  return value === null ? '' : Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1')
}
