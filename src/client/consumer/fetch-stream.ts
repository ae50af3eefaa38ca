// The fetch stream from one broker, which is open while at least one partition is subscribed. It uses credit-based flow
// control: the broker stops sending when the granted bytes are used up.

import { assert } from '../../lib/base/assert.ts'
import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import type { Clock, MessageStream, Network, Peer } from '../../lib/ports.ts'
import type { FetchResult, FetchStreamRequest, FetchStreamResponse, Isolation } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { CreditPool } from './fetch-credit.ts'
import type { FetchedPartition } from './fetched-partition.ts'

const FORM_BATCHES = 1
const NEXT_SUBSCRIPTION_MAX = 2 ** 31 - 1

/**
 * The flow control credit of one stream. This object is kept after the stream closes, until all fetched bytes have been
 * released.
 */
export interface CreditGrant {
  /** The bytes that the broker may still send. */
  outstandingBytes: number
  /** The bytes that the consumer has freed from its buffer but has not yet returned to the broker as credit. */
  owedBytes: number
  /** The bytes that have been fetched but not released yet. */
  bufferedBytes: number
  open: boolean
}

export interface FetchStreamEvents {
  /**
   * Called for each fetch result, including errors. The bytes of the result are charged to `grant` until `release` is
   * called.
   */
  fetched(partition: FetchedPartition, result: FetchResult, grant: CreditGrant): void
  /** Called for each subscribed partition when the stream is lost. */
  ended(partition: FetchedPartition, error: WeirError): void
}

type FetchMessageStream = MessageStream<FetchStreamRequest, FetchStreamResponse>

export class FetchStream {
  readonly address: string
  readonly #isolation: Isolation
  readonly #network: Pick<Network, 'dial'>
  readonly #clock: Clock
  readonly #pool: CreditPool
  readonly #events: FetchStreamEvents
  /** The partitions to fetch from this broker, by subscription id. */
  readonly #subscriptions = new Map<number, FetchedPartition>()
  readonly #retryOpen = () => {
    this.#openIfNeeded()
  }
  #peer: Peer | undefined
  #stream: FetchMessageStream | undefined
  #grant: CreditGrant | undefined
  #nextSubscriptionId = 1
  #lastMessageMs = 0
  #closed = false

  constructor(
    { address, isolation }: { readonly address: string; readonly isolation: Isolation },
    network: Pick<Network, 'dial'>,
    clock: Clock,
    pool: CreditPool,
    events: FetchStreamEvents
  ) {
    this.address = address
    this.#isolation = isolation
    this.#network = network
    this.#clock = clock
    this.#pool = pool
    this.#events = events
  }

  /** The time since the last message was received, or 0 if there are no subscriptions. */
  get silentMs(): number {
    return this.#subscriptions.size === 0 ? 0 : this.#clock.monotonicMs() - this.#lastMessageMs
  }

  /** Starts fetching at `partition.fetchOffset`. Returns the subscription id to pass to `unsubscribe`. */
  subscribe(partition: FetchedPartition): number {
    assert(this.#nextSubscriptionId < NEXT_SUBSCRIPTION_MAX, 'ran out of subscription ids')
    const id = this.#nextSubscriptionId++
    if (this.#subscriptions.size === 0) this.#lastMessageMs = this.#clock.monotonicMs()
    this.#subscriptions.set(id, partition)
    if (this.#stream === undefined) this.#openIfNeeded()
    else this.#sendSubscribe(this.#stream, id, partition)
    return id
  }

  unsubscribe(id: number): void {
    if (!this.#subscriptions.delete(id) || this.#stream === undefined) return
    if (this.#subscriptions.size > 0) this.#stream.send({ unsubscribe: id })
    else this.#endStream('no partitions are subscribed')
  }

  /**
   * Releases the credit for data that has been consumed. The credit is either granted to this stream again or given
   * back to the pool.
   */
  release(grant: CreditGrant, bytes: number): void {
    grant.bufferedBytes -= bytes
    const held = grant.outstandingBytes + grant.owedBytes + grant.bufferedBytes + bytes
    if (!grant.open || held > this.#pool.shareBytes) return this.#pool.release(bytes)
    grant.owedBytes += bytes
    if (grant.owedBytes < this.#pool.shareBytes / 4 && grant.outstandingBytes > 0) return
    grant.outstandingBytes += grant.owedBytes
    this.#stream?.send({ creditBytes: grant.owedBytes })
    grant.owedBytes = 0
  }

  /**
   * Adjusts the stream's credit to its share of `maxBufferedBytes`. The share changes with the number of brokers.
   * Credit cannot be taken back from a broker, so a stream with too much credit is closed and reopened.
   */
  adjustCredit(): void {
    const grant = this.#grant
    if (grant === undefined) return
    const unusedBytes = grant.outstandingBytes + grant.owedBytes
    if (this.#subscriptions.size === 0 || unusedBytes > this.#pool.shareBytes) {
      this.#endStream('closing this stream so that other streams can use its flow control credit')
      return this.#openIfNeeded()
    }
    const addedBytes = this.#pool.takeMore(this.#pool.shareBytes - unusedBytes - grant.bufferedBytes)
    if (addedBytes === 0) return
    grant.outstandingBytes += addedBytes
    this.#stream?.send({ creditBytes: addedBytes })
  }

  /** Destroys the stream, which cancels every subscription. */
  reset(reason: string): void {
    this.#stream?.destroy(reason)
  }

  close(): void {
    this.#closed = true
    this.#subscriptions.clear()
    this.#pool.cancelWait(this.#retryOpen)
    this.#endStream('the consumer is closed')
    this.#peer?.close()
    this.#peer = undefined
  }

  #openIfNeeded(): void {
    if (this.#closed || this.#stream !== undefined || this.#subscriptions.size === 0) return
    const creditBytes = this.#pool.take(this.#retryOpen)
    if (creditBytes === 0) return
    this.#peer ??= this.#network.dial(this.address)
    const stream = this.#peer.open(methods.data.fetchStream)
    const grant: CreditGrant = { outstandingBytes: creditBytes, owedBytes: 0, bufferedBytes: 0, open: true }
    this.#stream = stream
    this.#grant = grant
    this.#lastMessageMs = this.#clock.monotonicMs()
    stream.handle({
      message: (response) => {
        if (stream === this.#stream) this.#onResponse(response, grant)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        if (stream === this.#stream) this.#onStreamLost(error?.message ?? 'closed by the broker')
      }
    })
    stream.send({ open: { form: FORM_BATCHES, creditBytes, isolation: this.#isolation } })
    for (const [id, partition] of this.#subscriptions) this.#sendSubscribe(stream, id, partition)
  }

  #sendSubscribe(stream: FetchMessageStream, subscription: number, partition: FetchedPartition): void {
    stream.send({
      subscribe: {
        subscription,
        partition: {
          topic: partition.topic,
          topicId: partition.topicId,
          partition: partition.partition,
          offset: partition.fetchOffset,
          leaderEpoch: partition.leaderEpoch,
          maxBytes: 0
        }
      }
    })
  }

  #onResponse(response: FetchStreamResponse, grant: CreditGrant): void {
    this.#lastMessageMs = this.#clock.monotonicMs()
    for (const result of response.partitions) {
      const size = result.batches.length
      grant.outstandingBytes -= size
      grant.bufferedBytes += size
      const partition = this.#subscriptions.get(result.subscription)
      if (partition === undefined) this.release(grant, size)
      else this.#events.fetched(partition, result, grant)
    }
  }

  /** Removes a subscription that the broker has terminated. */
  removeSubscription(id: number): void {
    this.#subscriptions.delete(id)
  }

  #onStreamLost(reason: string): void {
    this.#releaseGrant()
    const lost = [...this.#subscriptions.values()]
    this.#subscriptions.clear()
    const error = weirError('NETWORK_EXCEPTION', `the fetch stream from ${this.address} was closed: ${reason}`)
    for (const partition of lost) this.#events.ended(partition, error)
  }

  #endStream(reason: string): void {
    const stream = this.#stream
    this.#releaseGrant()
    stream?.destroy(reason)
  }

  #releaseGrant(): void {
    const grant = this.#grant
    this.#stream = undefined
    this.#grant = undefined
    if (grant === undefined) return
    grant.open = false
    this.#pool.release(grant.outstandingBytes + grant.owedBytes)
  }
}
