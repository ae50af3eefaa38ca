// An open Subscribe stream. It passes the consumer's records to the client, and the client's acks to the consumer.

import type { Quotas } from '../../../src/lib/access/quotas.ts'
import { noop, withTimeout, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { fault, weirError, WeirError, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Lease } from '../../../src/lib/base/memory/memory-pool.ts'
import type { FetchedChunk } from '../../../src/client/consumer/chunk-queue.ts'
import type { ChunkSource } from '../../../src/client/consumer/chunk-source.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Caller, Clock, Logger, MessageStream, Timer } from '../../../src/lib/ports.ts'
import type { SubscribeRequest, SubscribeResponse } from '../../../src/lib/rpc/messages.ts'
import { AckWindow } from './ack-window.ts'
import { ResponseCutter, type CutterDependencies, type RecordList } from './response-cutter.ts'
import type { SubscribeOptions } from './subscribe-options.ts'
import { ACK_REQUIRED, heartbeat, LEFT_EARLY, noticeOf, partitionResponse, streamFault } from './subscribe-responses.ts'

const HEARTBEAT_MS = 5_000
/** The acks that arrive within this time share a commit. */
const COMMIT_DELAY_MS = 50
/** How long the final commit may take when the stream ends normally, and when it has failed. */
const LEAVE_TIMEOUT_MS = 30_000
const ABORT_TIMEOUT_MS = 2_000
/** The responses that are sent in one event loop iteration. The stream's send buffer limits their size. */
const STEPS_PER_TURN = 200
/** While more of the response memory is in use, nothing is prefetched for a client that is behind. */
const PREFETCH_POOL_FRACTION = 3 / 4
const QUOTA = 'consumer_byte_rate'
const NO_BYTES = new Uint8Array(0)

export interface SubscriptionDependencies extends CutterDependencies {
  readonly clock: Clock
  readonly logger: Logger
  readonly quotas: Quotas
}

export interface Subscriber {
  readonly stream: MessageStream<SubscribeResponse, SubscribeRequest>
  readonly caller: Caller
  readonly boundary: ErrorBoundary
}

export class Subscription {
  readonly #deps: SubscriptionDependencies
  readonly #subscriber: Subscriber
  readonly #options: SubscribeOptions
  readonly #source: ChunkSource
  readonly #cutter: ResponseCutter
  /** It stays empty without a group. */
  readonly #window: AckWindow
  #number = 0
  #sentMs: number
  #unsentBytes = 0
  /** The times since which the client has owed an ack, has not read, and has delayed a rebalance. */
  #ackDueSinceMs: number | undefined
  #blockedSinceMs: number | undefined
  #revokingSinceMs: number | undefined
  #throttledSinceMs: number | undefined
  #commitTimer: Timer | undefined
  #lease: Lease | undefined
  #isStopped = false
  #failure: Fault | undefined

  constructor(deps: SubscriptionDependencies, subscriber: Subscriber, options: SubscribeOptions, source: ChunkSource) {
    this.#deps = deps
    this.#subscriber = subscriber
    this.#options = options
    this.#source = source
    this.#cutter = new ResponseCutter(deps)
    this.#window = new AckWindow(options.maxRecords)
    this.#sentMs = deps.clock.monotonicMs()
  }

  /** Delivers until the subscription stops, and then commits and leaves. Resolves with the stream's error, if any. */
  async run(): Promise<Fault | undefined> {
    const { boundary } = this.#subscriber
    try {
      await this.#deliver().catch((error: unknown) => this.#fail(error))
      const timeoutMs = this.#failure === undefined ? LEAVE_TIMEOUT_MS : ABORT_TIMEOUT_MS
      const timedOut = () => weirError('REQUEST_TIMED_OUT', `the acks were not committed within ${timeoutMs} ms`)
      const left = this.#source.member?.leave() ?? Promise.resolve()
      await withTimeout(boundary, left, timeoutMs, timedOut).catch((error: unknown) => this.#fail(error))
      return this.#failure
    } finally {
      if (this.#commitTimer !== undefined) boundary.cancel(this.#commitTimer)
      this.#lease?.release()
    }
  }

  stop(failure?: Fault): void {
    this.#isStopped = true
    this.#failure ??= failure
    this.#source.wake()
  }

  acknowledge(number: number): void {
    if (number < 0 || number > this.#number) {
      const message = `invalid ack ${number}: the latest response on this stream has number ${this.#number}`
      return this.stop(fault('INVALID_REQUEST', message, 'acknowledge only the responses of the same stream'))
    }
    const { member } = this.#source
    if (member === undefined || this.#isStopped || number < (this.#window.oldest ?? Infinity)) return
    for (const { nextOffset, partition } of this.#window.acknowledge(number)) member.acknowledge(partition, nextOffset)
    this.#ackDueSinceMs = this.#window.oldest === undefined ? undefined : this.#deps.clock.monotonicMs()
    this.#source.wake()
    this.#scheduleCommit()
  }

  /** Called when the client has closed its side of the stream. */
  requestsEnded(): void {
    if (this.#source.member === undefined) return
    if (this.#number === 0) this.#send(heartbeat(0, LEFT_EARLY))
    this.stop()
  }

  drained(): void {
    this.#blockedSinceMs = undefined
    this.#source.wake()
  }

  /** Enforces the timeouts and sends heartbeats. It must be called periodically. */
  tick(): void {
    if (this.#isStopped) return
    const nowMs = this.#deps.clock.monotonicMs()
    const isAckDue = this.#ackDueSinceMs !== undefined
    const delaysRebalance = isAckDue && this.#source.member!.isRevoking()
    this.#revokingSinceMs = delaysRebalance ? (this.#revokingSinceMs ?? nowMs) : undefined
    const overdue =
      this.#checkTimeout(this.#ackDueSinceMs, `acknowledge response ${this.#window.oldest}`) ??
      this.#checkTimeout(this.#revokingSinceMs, 'acknowledge all responses before a rebalance') ??
      (isAckDue ? undefined : this.#checkTimeout(this.#blockedSinceMs, 'read its responses'))
    if (overdue !== undefined) return this.stop(overdue)
    if (this.#mustFreeMemory()) this.#source.wake()
    if (this.#blockedSinceMs !== undefined || nowMs - this.#sentMs < HEARTBEAT_MS) return
    const isPaused = this.#window.isFull || delaysRebalance || this.#source.isFinished()
    this.#send(heartbeat(this.#number, isPaused && this.#window.oldest === 1 ? ACK_REQUIRED : null))
  }

  #checkTimeout(sinceMs: number | undefined, duty: string): Fault | undefined {
    const { ackTimeoutMs } = this.#options
    if (sinceMs === undefined || this.#deps.clock.monotonicMs() - sinceMs < ackTimeoutMs) return undefined
    return fault(
      'POLICY_VIOLATION',
      `the subscriber did not ${duty} within ack_timeout_ms=${ackTimeoutMs}`,
      'if processing takes that long, lower max_records or increase ack_timeout_ms'
    )
  }

  async #deliver(): Promise<void> {
    const { clock, quotas } = this.#deps
    const { boundary, caller } = this.#subscriber
    for (let steps = 1; !this.#isStopped; steps++) {
      if (!this.#isClientBehind) this.#source.resume()
      else if (this.#mustFreeMemory()) this.#source.suspend()
      const chunk = this.#source.peek()
      const isTranscoded = this.#cutter.select(chunk)
      if (chunk === undefined && this.#window.oldest === undefined && this.#source.isFinished()) return this.stop()
      const pauseMs = chunk === undefined || isTranscoded ? 0 : this.#quotaPauseMs()
      if (chunk === undefined || pauseMs > 0 || !this.#canSend(chunk)) {
        this.#leaseBuffers()
        await this.#source.wait(pauseMs > 0 ? clock.monotonicMs() + pauseMs : undefined)
      } else if (steps % STEPS_PER_TURN === 0) await yieldToEventLoop(boundary)
      else if (chunk.bytes.length === 0) {
        this.#respond(chunk, { encodedRecords: NO_BYTES, count: 0, nextOffset: chunk.nextOffset })
      } else if (isTranscoded) this.#respond(chunk, this.#cutter.cut(this.#options.maxRecords))
      else {
        const addedBytes = await this.#cutter.transcode(caller.memory?.fetchBytesMax ?? Infinity)
        quotas.record(caller, QUOTA, addedBytes)
        this.#throttledSinceMs = addedBytes > 0 ? clock.monotonicMs() : undefined
      }
    }
  }

  /** Leaders throttle the stored bytes, so this broker waits only after it has charged for decompression. */
  #quotaPauseMs(): number {
    if (this.#throttledSinceMs === undefined) return 0
    return this.#deps.quotas.pauseMs(this.#subscriber.caller, QUOTA, this.#throttledSinceMs)
  }

  get #isClientBehind(): boolean {
    return this.#blockedSinceMs !== undefined || this.#window.isFull
  }

  /** Otherwise, the budget would close the connection of a client that is still within its `ack_timeout_ms`. */
  #mustFreeMemory(): boolean {
    const pool = this.#subscriber.caller.memory?.responses.pool
    if (pool === undefined || this.#source.bufferedBytes() === 0) return false
    return pool.waitingCount > 0 || pool.usedBytes > pool.limitBytes * PREFETCH_POOL_FRACTION
  }

  #canSend({ movedFrom = 0, nextOffset }: FetchedChunk): boolean {
    if (this.#isClientBehind) return false
    // After a move backward, the ack of an earlier response would commit records that are yet to be processed.
    return movedFrom <= nextOffset || this.#window.oldest === undefined
  }

  #respond(chunk: FetchedChunk, list: RecordList): void {
    const { partition } = chunk
    const { count, encodedRecords, nextOffset } = list
    // Transaction markers and aborted records only advance the position.
    if (count === 0 && chunk.movedFrom === undefined) return this.#source.advance(chunk, nextOffset)
    const number = ++this.#number
    const { member } = this.#source
    if (member !== undefined) {
      member.deliver(partition, nextOffset)
      this.#window.add({ number, partition, nextOffset, count, bytes: encodedRecords.length })
      this.#ackDueSinceMs ??= this.#deps.clock.monotonicMs()
    }
    this.#source.advance(chunk, nextOffset)
    const notice = noticeOf(chunk)
    if (notice !== null && notice.previousOffset >= 0) {
      this.#deps.logger.warn('subscription offset out of range', { group: this.#options.group, reason: notice.message })
    }
    this.#send(partitionResponse(number, partition, list, notice), encodedRecords.length)
  }

  #send(response: SubscribeResponse, recordBytes = 0): void {
    const { caller, stream } = this.#subscriber
    this.#sentMs = this.#deps.clock.monotonicMs()
    this.#unsentBytes += recordBytes
    const hasRoom = stream.send(response, () => {
      this.#unsentBytes -= recordBytes
      if (recordBytes > 0 && this.#unsentBytes === 0 && this.#blockedSinceMs !== undefined) this.drained()
    })
    // While memory is short, a client that does not read must not fill the stream's whole send buffer.
    if (!hasRoom || 2 * this.#unsentBytes > (caller.memory?.fetchBytesMax ?? Infinity))
      this.#blockedSinceMs = this.#sentMs
  }

  #leaseBuffers(): void {
    const bytes = this.#source.bufferedBytes() + this.#cutter.heldBytes
    if (bytes === (this.#lease?.bytes ?? 0)) return
    this.#lease?.release()
    this.#lease = bytes === 0 ? undefined : this.#subscriber.caller.memory?.holdResponse(bytes)
  }

  /** At most one of these commits is pending. The consumer's periodic commit retries and reports a failure. */
  #scheduleCommit(): void {
    this.#commitTimer ??= this.#subscriber.boundary.after(COMMIT_DELAY_MS, () => {
      const acknowledged = this.#acknowledged
      const committed = this.#source.member!.commit().catch(noop)
      this.#subscriber.boundary.spawn(
        committed.then(() => {
          this.#commitTimer = undefined
          if (this.#acknowledged > acknowledged && !this.#isStopped) this.#scheduleCommit()
        })
      )
    })
  }

  get #acknowledged(): number {
    return (this.#window.oldest ?? this.#number + 1) - 1
  }

  #fail(error: unknown): void {
    if (!(error instanceof WeirError)) throw error
    this.stop(streamFault(error))
  }
}
