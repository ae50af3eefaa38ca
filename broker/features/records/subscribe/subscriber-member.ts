// The group side of a Subscribe stream. It commits the client's acks, tells the client which partitions it owns, and
// gives a partition up only when the client has finished with it.

import { deferred, noop, type Deferred } from '../../../../src/lib/base/async.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { HELD_CLIENT_ID_PREFIX, SUBSCRIBER_SESSION_TIMEOUT_MS } from '../../../../src/lib/base/records-service.ts'
import type { ChunkMember } from '../../../../src/client/consumer/chunk-source.ts'
import type { FetchedPartition } from '../../../../src/client/consumer/fetched-partition.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Clock, Timer } from '../../../../src/lib/ports.ts'
import type { SubscribeAssignment, SubscribeRequest } from '../../../../src/lib/rpc/messages.ts'
import { AckWindow } from './ack-window.ts'
import type { RecordList } from './response-cutter.ts'
import type { SubscribeOptions } from './subscribe-options.ts'
import { ackTimeout, assignmentsOf, MEMBERSHIP_LOST } from './subscribe-responses.ts'

/** The acks that arrive within this time share a commit. */
const COMMIT_DELAY_MS = 50
/** The client must learn that its partitions are lost before the coordinator reassigns them. */
const COORDINATOR_SILENCE_MS_MAX = SUBSCRIBER_SESSION_TIMEOUT_MS - 3_000

export interface MemberStream {
  readonly clock: Clock
  readonly boundary: ErrorBoundary
  /** Sends an assignment, and returns the number of its response. */
  announce(assignment: SubscribeAssignment): number
  /** Called when more records may be sent. */
  wake(): void
  stop(failure: Fault): void
}

export class SubscriberMember {
  readonly window: AckWindow
  readonly #stream: MemberStream
  readonly #options: SubscribeOptions
  readonly #member: ChunkMember
  /** The partitions that the client may be processing, and those of them that it has been asked to give up. */
  readonly #owned = new Set<FetchedPartition>()
  readonly #revoked = new Set<FetchedPartition>()
  /** Resolved when the client has finished with all responses. No records are sent until then. */
  #revocation: Deferred<void> | undefined
  #isHandingOver = false
  /** The time of the client's last progress, or at which it received work after being idle. */
  #progressMs = 0
  /** The number of the latest response that is not an assignment. */
  #deliveredNumber = 0
  #commitTimer: Timer | undefined
  #hasUncommittedAcks = false
  #isStopped = false

  constructor(stream: MemberStream, options: SubscribeOptions, member: ChunkMember) {
    this.window = new AckWindow(stream.clock, options)
    this.#stream = stream
    this.#options = options
    this.#member = member
    member.watch({
      assigned: (partitions) => this.#assign(partitions),
      revoking: (partitions) => this.#revoke(partitions),
      lost: () => {
        // A client that holds no records and does not track its partitions can simply continue as a new member.
        if (options.reportsAssignments || this.isBusy) stream.stop(MEMBERSHIP_LOST)
      }
    })
  }

  /** True if the client owes an ack. */
  get isBusy(): boolean {
    return this.window.oldest !== undefined
  }

  get canDeliver(): boolean {
    return !this.window.isFull && this.#revocation === undefined && !this.#isHandingOver
  }

  /** How long the client has owed an ack without making progress. */
  get stalledMs(): number {
    return this.isBusy ? this.#stream.clock.monotonicMs() - this.#progressMs : 0
  }

  /** Tracks a response. Call it before the partition's position advances. */
  deliver(number: number, partition: FetchedPartition, { count, encodedRecords, nextOffset }: RecordList): void {
    this.#expectAck()
    this.#deliveredNumber = number
    this.#member.deliver(partition, nextOffset)
    const ackedOffset = partition.position
    this.window.add({ number, partition, ackedOffset, nextOffset, count, bytes: encodedRecords.length })
  }

  /** Applies a request whose numbers are in range. Returns an error if it contradicts the responses. */
  receive({ ack, ackOffset = 0, discard = 0 }: SubscribeRequest): Fault | undefined {
    for (const { nextOffset, partition } of this.window.acknowledge(ack)) this.#acknowledge(partition, nextOffset)
    const { oldest } = this.window
    if (oldest?.number === ack + 1 && ackOffset > oldest.ackedOffset) {
      if (ackOffset > oldest.nextOffset) return invalidAckOffset(ackOffset, oldest.number, oldest.nextOffset)
      oldest.ackedOffset = ackOffset
      this.#acknowledge(oldest.partition, ackOffset)
    }
    if (discard >= (oldest?.number ?? Infinity)) {
      if (discard <= this.#deliveredNumber) return invalidDiscard(discard)
      this.window.discard(discard)
      this.#progressMs = this.#stream.clock.monotonicMs()
      this.#member.rewind()
    }
    this.#completeRevocationIfIdle()
    this.#stream.wake()
    return undefined
  }

  /** Returns an error if the client has stopped making progress, or its partitions may soon be reassigned. */
  checkTimeouts(): Fault | undefined {
    const { ackTimeoutMs, group, reportsAssignments } = this.#options
    if (this.stalledMs >= ackTimeoutMs) {
      return ackTimeout(`acknowledge response ${this.window.oldest!.number}`, ackTimeoutMs)
    }
    if (!reportsAssignments || this.#owned.size === 0 || this.#member.silenceMs() < COORDINATOR_SILENCE_MS_MAX) {
      return undefined
    }
    const message = `the coordinator of group ${group} has not responded for ${COORDINATOR_SILENCE_MS_MAX} ms`
    return { ...MEMBERSHIP_LOST, message }
  }

  /** Revokes all partitions for good. Resolves when the client has finished with them, and its acks are committed. */
  async handOver(): Promise<void> {
    this.#isHandingOver = true
    await this.#revoke([...this.#owned])
    // `leave` commits again, and reports a failure.
    await this.#member.commit().catch(noop)
  }

  /** Commits the acks and leaves the group. */
  leave(failure: Fault | undefined): Promise<void> {
    this.#stop()
    if (failure !== undefined) this.reportLoss()
    return this.#member.leave()
  }

  /** Commits the acks, and has the coordinator keep the partitions for `timeoutMs`. */
  hold(timeoutMs: number): Promise<void> {
    this.#stop()
    return this.#member.hold(HELD_CLIENT_ID_PREFIX + this.#options.clientId, timeoutMs)
  }

  reportLoss(): void {
    this.#announce('lost', [...this.#owned])
    this.#owned.clear()
  }

  #stop(): void {
    this.#isStopped = true
    if (this.#commitTimer !== undefined) this.#stream.boundary.cancel(this.#commitTimer)
  }

  // ---- partitions -------------------------------------------------------------------------------------------

  #assign(partitions: readonly FetchedPartition[]): void {
    if (this.#isHandingOver || this.#isStopped) return
    for (const partition of partitions) this.#owned.add(partition)
    this.#announce('assigned', partitions)
  }

  #revoke(partitions: readonly FetchedPartition[]): Promise<void> {
    const { promise } = (this.#revocation ??= deferred<void>())
    const added = partitions.filter((partition) => this.#owned.has(partition) && !this.#revoked.has(partition))
    for (const partition of added) this.#revoked.add(partition)
    if (!this.#isStopped) this.#announce('revoked', added)
    this.#completeRevocationIfIdle()
    return promise
  }

  #completeRevocationIfIdle(): void {
    if (this.#revocation === undefined || this.isBusy) return
    for (const partition of this.#revoked) this.#owned.delete(partition)
    this.#revoked.clear()
    this.#revocation.resolve()
    this.#revocation = undefined
  }

  #announce(change: 'assigned' | 'lost' | 'revoked', partitions: readonly FetchedPartition[]): void {
    if (!this.#options.reportsAssignments) return
    for (const assignment of assignmentsOf(this.#member.id(), change, partitions)) {
      const number = this.#stream.announce(assignment)
      if (change === 'lost') continue
      this.#expectAck()
      this.window.add({ number, partition: undefined, ackedOffset: 0, nextOffset: 0, count: 0, bytes: 0 })
    }
  }

  // ---- acks -------------------------------------------------------------------------------------------------

  #expectAck(): void {
    if (!this.isBusy) this.#progressMs = this.#stream.clock.monotonicMs()
  }

  #acknowledge(partition: FetchedPartition | undefined, offset: number): void {
    this.#progressMs = this.#stream.clock.monotonicMs()
    if (partition === undefined) return
    this.#member.acknowledge(partition, offset)
    this.#hasUncommittedAcks = true
    this.#scheduleCommit()
  }

  /** At most one of these commits is pending. The consumer's periodic commit retries and reports a failure. */
  #scheduleCommit(): void {
    const { boundary } = this.#stream
    this.#commitTimer ??= boundary.after(COMMIT_DELAY_MS, () => {
      this.#hasUncommittedAcks = false
      const committed = this.#member.commit().catch(noop)
      boundary.spawn(
        committed.then(() => {
          this.#commitTimer = undefined
          if (this.#hasUncommittedAcks && !this.#isStopped) this.#scheduleCommit()
        })
      )
    })
  }
}

function invalidAckOffset(offset: number, number: number, nextOffset: number): Fault {
  const message = `invalid ack_offset ${offset}: response ${number} has next_offset ${nextOffset}`
  return fault('INVALID_REQUEST', message, '`ack_offset` refers to the response after `ack`')
}

function invalidDiscard(number: number): Fault {
  return fault('INVALID_REQUEST', `invalid discard ${number}: expected the number of a response with \`revoked\``)
}
