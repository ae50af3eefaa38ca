// One Subscribe stream with `paced`, `assignments` and `heartbeats`, used as the manual describes. It reads responses
// into a buffer in the background, and passes their records to a handler one at a time.

import { assert } from '../../lib/base/assert.ts'
import { deferred } from '../../lib/base/async.ts'
import { every } from '../../lib/base/background-task.ts'
import { Fifo } from '../../lib/base/fifo.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import type {
  CallStatus,
  PlacedRecord,
  RecordsClient,
  StreamOpen,
  StreamPosition,
  StreamResponse,
  SubscribeStream
} from './records-client.ts'

const HEARTBEAT_MS = 1_000
/** The client gives up a stream that has been silent for this long. */
const SILENCE_MAX_MS = 8_000
/** Far more than the broker's window allows. */
const BUFFERED_RESPONSES_MAX = 1_000_000

/** A record counts as processed when the promise resolves. */
export type RecordHandler = (record: PlacedRecord) => Promise<void>

type StopReason = 'ended' | 'lost' | 'silent' | 'leaving'

export class PacedStream {
  entryBroker: number | undefined
  /** The `previous_member_id` for the next stream. */
  memberId: string | undefined
  /** The number of partitions that are assigned and not revoked. */
  partitionCount = 0
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #stream: SubscribeStream
  readonly #buffer = new Fifo<StreamResponse>(BUFFERED_RESPONSES_MAX)
  #position: StreamPosition = { ack: 0 }
  #latestNumber = 0
  #latestResponseMs: number
  /** The number of the latest revocation. The records of earlier responses are skipped. */
  #skipBefore = 0
  #stopReason: StopReason | undefined
  #changed = deferred<void>()

  constructor(client: RecordsClient, time: { readonly clock: Clock; readonly timers: Timers }, open: StreamOpen) {
    this.#clock = time.clock
    this.#timers = time.timers
    this.#latestResponseMs = time.clock.monotonicMs()
    this.memberId = open.previousMemberId
    this.#stream = client.subscribe(
      { ...open, paced: true, assignments: true, heartbeats: true },
      {
        onOpen: (entryBroker) => {
          this.entryBroker = entryBroker
        },
        onResponse: (response) => this.#receive(response)
      }
    )
  }

  get hasBufferedRecords(): boolean {
    return !this.#isStopped() && (this.#buffer.peek()?.records.length ?? 0) > 0
  }

  /** Resolves when the stream has ended and no record is being processed. */
  async run(handle: RecordHandler): Promise<CallStatus> {
    const ended = this.#stream.ended.finally(() => this.#stop('ended'))
    const stopHeartbeats = every(this.#timers, HEARTBEAT_MS, () => {
      this.#checkSilence()
      this.#stream.send(this.#position)
    })
    while (!this.#isStopped()) {
      const response = this.#buffer.shift()
      if (response === undefined) await (this.#changed = deferred()).promise
      else await this.#process(response, handle)
    }
    stopHeartbeats()
    if (this.#stopReason === 'silent') {
      this.#stream.cancel()
      return { status: 'UNAVAILABLE', details: `no response for ${SILENCE_MAX_MS} ms` }
    }
    if (this.#stopReason === 'leaving') {
      this.#stream.send(this.#position)
      this.#stream.closeRequests()
    }
    return ended
  }

  /** Leaves the group after the running record. */
  leave(): void {
    this.#stop('leaving')
  }

  #receive(response: StreamResponse): void {
    const { assignment, number } = response
    this.#checkSilence()
    this.#latestResponseMs = this.#clock.monotonicMs()
    this.memberId = assignment?.memberId ?? this.memberId
    if (assignment?.change === 'lost') this.#stop('lost')
    if (number <= this.#latestNumber) return
    this.#latestNumber = number
    assert(this.#buffer.push(response), `the broker sent more than ${BUFFERED_RESPONSES_MAX} responses without an ack`)
    if (assignment?.change === 'assigned') this.partitionCount += assignment.partitionCount
    if (assignment?.change === 'revoked') {
      this.partitionCount -= assignment.partitionCount
      this.#skipBefore = number
      this.#stream.send(this.#position)
    }
    this.#changed.resolve()
  }

  async #process({ assignment, number, records }: StreamResponse, handle: RecordHandler): Promise<void> {
    if (assignment?.change === 'revoked') {
      this.#stream.send({ ...this.#position, discard: number })
      this.#position = { ack: number }
      return
    }
    if (number < this.#skipBefore) return
    for (const record of records) {
      if (number < this.#skipBefore || this.#isStopped()) return
      await handle(record)
      this.#position = { ack: this.#position.ack, ackOffset: record.offset + 1 }
    }
    this.#position = { ack: number }
    this.#stream.send(this.#position)
  }

  #isStopped(): boolean {
    this.#checkSilence()
    return this.#stopReason !== undefined
  }

  #checkSilence(): void {
    if (this.#clock.monotonicMs() - this.#latestResponseMs >= SILENCE_MAX_MS) this.#stop('silent')
  }

  #stop(reason: StopReason): void {
    this.#stopReason ??= reason
    this.#changed.resolve()
  }
}
