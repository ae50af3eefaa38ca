// An open Subscribe stream. It passes the consumer's records to the client, and the client's acks to the consumer.

import type { Quotas } from '../../../../src/lib/access/quotas.ts'
import { withTimeout, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { fault, weirError, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { free } from '../../../../src/lib/base/free.ts'
import type { Lease } from '../../../../src/lib/base/memory/memory-pool.ts'
import { SUBSCRIBER_SESSION_TIMEOUT_MS } from '../../../../src/lib/base/records-service.ts'
import type { FetchedChunk } from '../../../../src/client/consumer/chunk-queue.ts'
import type { ChunkSource } from '../../../../src/client/consumer/chunk-source.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Caller, Clock, Logger, MessageStream } from '../../../../src/lib/ports.ts'
import type { SubscribeAssignment, SubscribeRequest, SubscribeResponse } from '../../../../src/lib/rpc/messages.ts'
import { ResponseCutter, type CutterDependencies, type RecordList } from './response-cutter.ts'
import type { SubscribeOptions } from './subscribe-options.ts'
import {
  ACK_REQUIRED,
  ackTimeout,
  heartbeat,
  LEFT_EARLY,
  noticeOf,
  partitionResponse,
  streamFault
} from './subscribe-responses.ts'
import { SubscriberMember } from './subscriber-member.ts'

/** The interval of the broker's heartbeats, without and with `SubscribeOpen.heartbeats`. */
const HEARTBEAT_MS = 5_000
const MUTUAL_HEARTBEAT_MS = 1_000
/** A client that has been silent for this long is not expected to finish its record. */
const FROZEN_MS = 3 * MUTUAL_HEARTBEAT_MS
/** How long the final commit may take when the stream ends normally, and when it has failed. */
const LEAVE_TIMEOUT_MS = 30_000
const ABORT_TIMEOUT_MS = 2_000
/** The responses that are sent in one event loop iteration. The stream's send buffer limits their size. */
const STEPS_PER_TURN = 200
/** While more of the response memory is in use, nothing is prefetched for a client that is behind. */
const PREFETCH_POOL_FRACTION = 3 / 4
const QUOTA = 'consumer_byte_rate'
const NO_BYTES = new Uint8Array(0)
const CLIENT_SILENT = fault(
  'REQUEST_TIMED_OUT',
  `the subscriber sent no heartbeat for ${SUBSCRIBER_SESSION_TIMEOUT_MS} ms`,
  'with `heartbeats`, send a message every second, also while a record is being processed'
)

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
  /** Undefined without a group. */
  readonly #member: SubscriberMember | undefined
  #number = 0
  #sentMs: number
  /** The time of the latest request, if the client must send heartbeats. */
  #heardMs: number | undefined
  #unsentBytes = 0
  /** The time since which the client has not read its responses. */
  #blockedSinceMs: number | undefined
  #throttledSinceMs: number | undefined
  #lease: Lease | undefined
  #isStopped = false
  /** Set if the coordinator is to keep the member's partitions for this long after the stream has ended. */
  #holdMs: number | undefined
  #failure: Fault | undefined

  constructor(deps: SubscriptionDependencies, subscriber: Subscriber, options: SubscribeOptions, source: ChunkSource) {
    this.#deps = deps
    this.#subscriber = subscriber
    this.#options = options
    this.#source = source
    this.#cutter = new ResponseCutter(deps)
    this.#sentMs = deps.clock.monotonicMs()
    this.#heardMs = options.hasHeartbeats ? this.#sentMs : undefined
    const stream = {
      clock: deps.clock,
      boundary: subscriber.boundary,
      announce: (assignment: SubscribeAssignment) => this.#announce(assignment),
      wake: () => source.wake(),
      stop: (failure: Fault) => this.stop(failure)
    }
    this.#member = source.member && new SubscriberMember(stream, options, source.member)
  }

  /** Delivers until the subscription stops, and then commits and leaves. Resolves with the stream's error, if any. */
  async run(): Promise<Fault | undefined> {
    try {
      await this.#deliver().catch((error: unknown) => this.#fail(error))
      if (this.#member !== undefined) await this.#leave(this.#member)
      return this.#failure
    } finally {
      this.#lease?.release()
    }
  }

  async #leave(member: SubscriberMember): Promise<void> {
    const timeoutMs = this.#failure === undefined ? LEAVE_TIMEOUT_MS : ABORT_TIMEOUT_MS
    const timedOut = () => weirError('REQUEST_TIMED_OUT', `the acks were not committed within ${timeoutMs} ms`)
    const left = this.#holdMs === undefined ? member.leave(this.#failure) : member.hold(this.#holdMs)
    await withTimeout(this.#subscriber.boundary, left, timeoutMs, timedOut).catch((error: unknown) => {
      const cause = this.#failure
      this.#fail(error)
      member.reportLoss()
      const { clientId, group } = this.#options
      const reason = (error as WeirError).message
      this.#deps.logger.warn('subscription ended without its final commit or handover', { group, clientId, reason })
      if (cause === undefined) return
      const message = `${cause.message}; the final commit or handover failed, so acknowledged records may be redelivered`
      this.#failure = { ...cause, message }
    })
  }

  stop(failure?: Fault): void {
    this.#isStopped = true
    this.#failure ??= failure
    this.#source.wake()
  }

  /** Revokes the member's partitions, and resolves when its acks are committed. Returns undefined without a group. */
  handOver(): Promise<void> | undefined {
    return this.#member?.handOver()
  }

  /** Stops a member whose handover has timed out. If `canHold`, one that knows its member id keeps its partitions. */
  abandonHandover(failure: Fault, canHold: boolean): void {
    if (this.#isStopped || this.#member === undefined) return
    if (canHold && this.#options.reportsAssignments && this.#member.isBusy)
      this.#holdMs = this.#timeLeftMs(this.#member)
    const hint = 'finish the current record, and then open a new stream with `previous_member_id`'
    this.stop(this.#holdMs === undefined ? failure : { ...failure, hint })
  }

  /** Returns the time after which this stream would have expelled the member. */
  #timeLeftMs(member: SubscriberMember): number {
    const nowMs = this.#deps.clock.monotonicMs()
    const silenceMs = nowMs - (this.#heardMs ?? nowMs)
    const sessionLeftMs = silenceMs < FROZEN_MS ? Infinity : SUBSCRIBER_SESSION_TIMEOUT_MS - silenceMs
    return Math.max(Math.ceil(Math.min(sessionLeftMs, this.#options.ackTimeoutMs - member.stalledMs)), 1)
  }

  receive(request: SubscribeRequest): void {
    if (this.#isStopped) return
    if (this.#heardMs !== undefined) this.#heardMs = this.#deps.clock.monotonicMs()
    const invalid =
      this.#checkNumber('ack', request.ack) ??
      this.#checkNumber('discard', request.discard ?? 0) ??
      this.#member?.receive(request)
    if (invalid !== undefined) this.stop(invalid)
  }

  #checkNumber(field: string, number: number): Fault | undefined {
    if (number >= 0 && number <= this.#number) return undefined
    const message = `invalid ${field} ${number}: the latest response on this stream has number ${this.#number}`
    return fault('INVALID_REQUEST', message, 'acknowledge only the responses of the same stream')
  }

  /** Called when the client has closed its side of the stream. */
  requestsEnded(): void {
    this.#heardMs = undefined
    if (this.#member === undefined) return
    // A client may open a stream only to release its previous member.
    if (this.#number === 0 && this.#options.previousMemberId === undefined) this.#send(heartbeat(0, LEFT_EARLY))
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
    const overdue = this.#checkClient(nowMs) ?? this.#member?.checkTimeouts()
    if (overdue !== undefined) return this.stop(overdue)
    if (this.#mustFreeMemory()) this.#source.wake()
    const intervalMs = this.#options.hasHeartbeats ? MUTUAL_HEARTBEAT_MS : HEARTBEAT_MS
    if (this.#blockedSinceMs !== undefined || nowMs - this.#sentMs < intervalMs) return
    this.#send(heartbeat(this.#number, this.#waitsForFirstAck ? ACK_REQUIRED : null))
  }

  #checkClient(nowMs: number): Fault | undefined {
    const { ackTimeoutMs } = this.#options
    if (nowMs - (this.#heardMs ?? nowMs) >= SUBSCRIBER_SESSION_TIMEOUT_MS) return CLIENT_SILENT
    const isUnread = this.#member?.isBusy !== true && nowMs - (this.#blockedSinceMs ?? nowMs) >= ackTimeoutMs
    return isUnread ? ackTimeout('read its responses', ackTimeoutMs) : undefined
  }

  get #waitsForFirstAck(): boolean {
    const member = this.#member
    if (member?.window.oldest?.number !== 1 || member.stalledMs < HEARTBEAT_MS) return false
    return !member.canDeliver || this.#source.isFinished()
  }

  async #deliver(): Promise<void> {
    const { clock, quotas } = this.#deps
    const { boundary, caller } = this.#subscriber
    for (let steps = 1; !this.#isStopped; steps++) {
      if (!this.#isClientBehind) this.#source.resume()
      else if (this.#mustFreeMemory()) this.#source.suspend()
      const chunk = this.#source.peek()
      const isTranscoded = this.#cutter.select(chunk)
      if (chunk === undefined && this.#member?.isBusy !== true && this.#source.isFinished()) return this.stop()
      const pauseMs = chunk === undefined || isTranscoded ? 0 : this.#quotaPauseMs()
      if (chunk === undefined || pauseMs > 0 || !this.#canSend(chunk)) {
        this.#leaseBuffers()
        await this.#source.wait(pauseMs > 0 ? clock.monotonicMs() + pauseMs : undefined)
      } else if (steps % STEPS_PER_TURN === 0) await yieldToEventLoop(boundary)
      else if (chunk.bytes.length === 0) {
        this.#respond(chunk, { encodedRecords: NO_BYTES, count: 0, nextOffset: chunk.nextOffset })
      } else if (isTranscoded) this.#respond(chunk, this.#cutter.cut(this.#responseRecordsMax))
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

  get #responseRecordsMax(): number {
    return this.#member?.window.responseRecordsMax ?? this.#options.maxRecords
  }

  get #isClientBehind(): boolean {
    return this.#blockedSinceMs !== undefined || this.#member?.canDeliver === false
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
    return movedFrom <= nextOffset || this.#member?.isBusy !== true
  }

  #respond(chunk: FetchedChunk, list: RecordList): void {
    const { partition } = chunk
    const { count, nextOffset } = list
    // Transaction markers and aborted records only advance the position.
    if (count === 0 && chunk.movedFrom === undefined && list.notice === undefined)
      return this.#source.advance(chunk, nextOffset)
    const number = ++this.#number
    this.#member?.deliver(number, partition, list)
    this.#source.advance(chunk, nextOffset)
    if (nextOffset >= chunk.nextOffset) free(chunk.bytes)
    const notice = list.notice ?? noticeOf(chunk)
    if (notice !== null && notice.previousOffset >= 0) {
      const event = list.notice === undefined ? 'subscription offset out of range' : 'subscription skipped a batch'
      this.#deps.logger.warn(event, { group: this.#options.group, reason: notice.message })
    }
    this.#send(partitionResponse(number, partition, list, notice), list)
  }

  #announce(assignment: SubscribeAssignment): number {
    if (assignment.lost.length === 0) this.#number++
    this.#send({ ...heartbeat(this.#number, null), assignment })
    return this.#number
  }

  #send(response: SubscribeResponse, list?: RecordList): void {
    const recordBytes = list?.encodedRecords.length ?? 0
    const { caller, stream } = this.#subscriber
    this.#sentMs = this.#deps.clock.monotonicMs()
    this.#unsentBytes += recordBytes
    const hasRoom = stream.send(response, () => {
      list?.sent?.(list.count)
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

  #fail(error: unknown): void {
    if (!(error instanceof WeirError)) throw error
    this.stop(streamFault(error))
  }
}
