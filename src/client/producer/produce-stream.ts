// The produce stream to one broker, opened when there is something to send. It matches responses to requests, which
// come in the same order, and measures how long the broker has been silent.

import { fault, type Fault } from '../../base/error-code.ts'
import { Fifo } from '../../base/fifo.ts'
import type { Clock, MessageStream, Network, NetworkError, Peer } from '../../ports.ts'
import type { ProduceRequest, ProduceResponse, ProduceResult } from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import type { Batch } from './batches.ts'
import type { PartitionQueue } from './partition-queue.ts'

/** Most requests without a response; a broker ends a stream at 10 000. */
const PENDING_MAX = 1_000

/** One attempt of one batch. */
export interface InflightBatch {
  readonly queue: PartitionQueue
  readonly batch: Batch
  readonly attempt: number
}

export interface ProduceStreamEvents {
  answered(sentBatch: InflightBatch, result: ProduceResult): void
  /** The stream ended before these had a response. */
  lost(sentBatches: readonly InflightBatch[], why: Fault): void
  /** It is no longer `blocked`. */
  ready(stream: ProduceStream): void
}

interface Pending {
  readonly sentBatches: readonly InflightBatch[]
  readonly sentMs: number
}

export class ProduceStream {
  readonly address: string
  /** Queues that may have a batch for this broker. */
  readonly ready = new Set<PartitionQueue>()
  scheduled = false
  readonly #network: Network
  readonly #clock: Clock
  readonly #events: ProduceStreamEvents
  readonly #pending = new Fifo<Pending>(PENDING_MAX)
  #peer: Peer | undefined
  #stream: MessageStream<ProduceRequest, ProduceResponse> | undefined
  #writeBlocked = false
  #lastAnswerMs = 0
  #idle: (() => void) | undefined

  constructor(address: string, network: Network, clock: Clock, events: ProduceStreamEvents) {
    this.address = address
    this.#network = network
    this.#clock = clock
    this.#events = events
  }

  get blocked(): boolean {
    return this.#writeBlocked || this.#pending.full
  }

  /** How long a response has been due without any arriving, ms; 0 when none is due. */
  get silentMs(): number {
    const oldest = this.#pending.peek()
    return oldest === undefined ? 0 : this.#clock.monotonicMs() - Math.max(oldest.sentMs, this.#lastAnswerMs)
  }

  /** How long the oldest request has been waiting, ms. */
  get oldestMs(): number {
    const oldest = this.#pending.peek()
    return oldest === undefined ? 0 : this.#clock.monotonicMs() - oldest.sentMs
  }

  /** Call it only when not `blocked`. `sentBatches` are those of `request.partitions`, in the same order. */
  send(request: ProduceRequest, sentBatches: readonly InflightBatch[]): void {
    const stream = this.#stream ?? this.#open()
    this.#pending.push({ sentBatches, sentMs: this.#clock.monotonicMs() })
    if (!stream.send(request)) this.#writeBlocked = true
  }

  /** Drops the stream and reports unanswered batches as lost. The next `send` opens another one. */
  reset(why: string): void {
    this.#stream?.destroy(why)
  }

  /** Resolves when no response is due. */
  idle(): Promise<void> {
    if (this.#pending.length === 0) return Promise.resolve()
    return new Promise((resolve) => {
      this.#idle = resolve
    })
  }

  close(): void {
    this.#stream?.end()
    this.#peer?.close()
  }

  #open(): MessageStream<ProduceRequest, ProduceResponse> {
    this.#peer ??= this.#network.dial(this.address)
    const stream = this.#peer.open(methods.data.produceStream)
    this.#stream = stream
    this.#writeBlocked = false
    stream.handle({
      message: (response) => {
        this.#answer(stream, response)
      },
      drain: () => {
        if (stream !== this.#stream) return
        this.#writeBlocked = false
        this.#events.ready(this)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        if (stream === this.#stream) this.#lost(error)
      }
    })
    return stream
  }

  #answer(stream: MessageStream<ProduceRequest, ProduceResponse>, response: ProduceResponse): void {
    if (stream !== this.#stream) return
    const wasFull = this.#pending.full
    const pending = this.#pending.peek()
    if (pending === undefined) return stream.destroy('an answer without a request')
    const { sentBatches } = pending
    // With acks 0 a broker may leave the results out.
    const agrees =
      response.partitions.length === 0 ||
      (response.partitions.length === sentBatches.length &&
        sentBatches.every(
          ({ batch }, index) =>
            response.partitions[index]!.topic === batch.topic &&
            response.partitions[index]!.partition === batch.partition
        ))
    if (!agrees) return stream.destroy('an answer that does not fit its request')
    this.#pending.shift()
    this.#lastAnswerMs = this.#clock.monotonicMs()
    for (const [index, result] of response.partitions.entries()) this.#events.answered(sentBatches[index]!, result)
    if (this.#pending.length === 0) this.#wakeIdle()
    if (wasFull) this.#events.ready(this)
  }

  #lost(error: NetworkError | undefined): void {
    const lost: InflightBatch[] = []
    for (let pending = this.#pending.shift(); pending !== undefined; pending = this.#pending.shift()) {
      lost.push(...pending.sentBatches)
    }
    this.#stream = undefined
    this.#writeBlocked = false
    this.#wakeIdle()
    this.#events.lost(
      lost,
      fault(
        error?.code === 'OVERSIZE' ? 'MESSAGE_TOO_LARGE' : 'NETWORK_EXCEPTION',
        `the stream to ${this.address} ended: ${error?.message ?? 'the broker ended it'}`
      )
    )
    this.#events.ready(this)
  }

  #wakeIdle(): void {
    this.#idle?.()
    this.#idle = undefined
  }
}
