// The client's side of Groups.Join: finds the coordinator of the group, keeps a stream to it, and tells the consumer
// what to read and what to give up. After a lost stream it comes back as the same member.

import { backoffMs, deferred, SerialQueue } from '../base/async.ts'
import { ErrorCode, weirError, type WeirError } from '../base/error-code.ts'
import type { MessageStream } from '../ports.ts'
import type {
  AssignedPartition, CommitOffsetsResponse, JoinGroup, JoinRequest, JoinResponse, OffsetToCommit, Transaction
} from '../rpc/messages.ts'
import { methods } from '../rpc/protos.ts'
import { errorOf } from '../rpc/status-codec.ts'
import { asWeirError, worthRetrying } from './errors.ts'
import type { ClusterClient } from './cluster-client.ts'
import type { Lifetime } from './lifetime.ts'
import type { TopicPartition } from './topic-partition.ts'

const RETRY_FIRST_MS = 10
/** Low, since a new coordinator is there within a fraction of a second. */
const RETRY_MAX_MS = 100
/** A broker that is still starting may not know the coordinator for long: then another one is asked. */
const JOIN_TIMEOUT_MS = 5_000
/** How long the coordinator may take to see this member off, ms. */
const LEAVE_TIMEOUT_MS = 1_000
const COMMIT_TIMEOUT_MS = 5_000
/** Errors by which the coordinator says that this client is no member any more. */
const NO_MEMBER: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH, ErrorCode.STALE_MEMBER_EPOCH])

type Stream = MessageStream<JoinRequest, JoinResponse>

export interface GroupMembershipEvents {
  /** What this client reads, or is about to read. */
  held(): readonly TopicPartition[]
  /** Resolves when `revoked` is given up, and what `assigned` names after that is being read. */
  rebalance(revoked: readonly TopicPartition[], assigned: () => readonly AssignedPartition[]): Promise<void>
  /** The group will not have this client. */
  failed(error: unknown): void
}

export class GroupMembership {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #join: Omit<JoinGroup, 'memberId' | 'partitions'>
  readonly #events: GroupMembershipEvents
  readonly #steps = new SerialQueue()
  readonly #left = deferred<void>()
  #memberId: string
  #stream: Stream | undefined
  /** Address of the coordinator, once it has accepted this member. */
  #coordinator = ''
  /** Resolved when there is a coordinator; replaced when it is lost. */
  #accepted = deferred<void>()
  /** What is held was assigned to this member id. */
  #holder: string
  #failures = 0
  #leaving = false

  constructor(cluster: ClusterClient, lifetime: Lifetime, join: Omit<JoinGroup, 'memberId' | 'partitions'>,
    events: GroupMembershipEvents) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#join = join
    this.#events = events
    this.#memberId = cluster.ports.random.id()
    this.#holder = this.#memberId
    lifetime.onEnd(() => { this.#stream?.end() })
    this.#connect(cluster.healthiestBroker ?? '')
  }

  /** Changes when this client has lost its place in the group. */
  get memberId(): string { return this.#memberId }

  /** Resolves when others may have the partitions of this member. */
  async leave(): Promise<void> {
    this.#leaving = true
    if (this.#stream === undefined) return
    this.#stream.end()
    this.#lifetime.after(LEAVE_TIMEOUT_MS, () => { this.#left.resolve() })
    await this.#left.promise
  }

  // ---- stream -----------------------------------------------------------------------------------------------

  #connect(address: string): void {
    if (this.#leaving || this.#lifetime.over !== undefined) return
    if (address === '') return this.#connectLater()
    const stream = this.#cluster.peer(address).open(methods.groups.join)
    this.#stream = stream
    const answered = this.#lifetime.after(JOIN_TIMEOUT_MS, () => {
      if (stream === this.#stream) stream.destroy(`no answer within ${JOIN_TIMEOUT_MS} ms`)
    })
    stream.handle({
      message: (response) => {
        answered()
        if (stream === this.#stream) this.#take(stream, address, response)
      },
      end: () => { stream.end() },
      close: (error) => {
        answered()
        if (stream !== this.#stream) return
        this.#lostCoordinator()
        this.#left.resolve()
        if (error !== undefined) this.#cluster.suspect(address)
        this.#connectLater()
      }
    })
    const held = this.#holder === this.#memberId ? this.#events.held() : []
    stream.send({ join: {
      ...this.#join, memberId: this.#memberId,
      partitions: held.map(({ partition, topic }) => ({ topic, partition })) } })
  }

  #connectLater(): void {
    const waitMs = backoffMs({
      attempt: this.#failures++, firstMs: RETRY_FIRST_MS, maxMs: RETRY_MAX_MS,
      unit: this.#cluster.ports.random.uint32() / 2 ** 32 })
    this.#lifetime.after(waitMs, () => { this.#connect(this.#cluster.healthiestBroker ?? '') })
  }

  #lostCoordinator(): void {
    this.#stream = undefined
    if (this.#coordinator === '') return
    this.#coordinator = ''
    this.#accepted = deferred<void>()
  }

  #take(stream: Stream, address: string, response: JoinResponse): void {
    const error = errorOf(response.status)
    if (error !== undefined) return this.#refused(stream, error)
    this.#failures = 0
    this.#coordinator = address
    this.#accepted.resolve()
    const { assigned, number, revoked } = response
    this.#runStep(async () => {
      // After a lost stream the coordinator says all this again.
      if (stream !== this.#stream) return
      // The offsets of a lost stream may be out of date.
      await this.#events.rebalance(revoked, () => (stream === this.#stream ? assigned : []))
      if (revoked.length > 0) stream.send({ confirm: number })
    })
  }

  #runStep(step: () => Promise<void>): void {
    this.#steps.run(step).catch((error: unknown) => {
      if (this.#lifetime.over === undefined) this.#events.failed(asWeirError(error))
    })
  }

  #refused(stream: Stream, error: WeirError): void {
    this.#lostCoordinator()
    stream.end()
    if (error.code === ErrorCode.NOT_COORDINATOR && error.leader !== undefined && error.leader.address !== '') {
      return this.#connect(error.leader.address)
    }
    if (NO_MEMBER.has(error.code)) {
      const memberId = this.#cluster.ports.random.id()
      this.#memberId = memberId
      this.#runStep(async () => {
        await this.#events.rebalance(this.#events.held(), () => [])
        this.#holder = memberId
      })
      return this.#connect(this.#cluster.healthiestBroker ?? '')
    }
    if (error.retriable) this.#connectLater()
    else this.#events.failed(error)
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  /**
   * Commits what `offsets` says at each attempt, until the coordinator has it. Rejects with what it says about one of
   * the partitions, after all others are committed.
   */
  async commit(offsets: () => readonly OffsetToCommit[], deadlineMs: number): Promise<readonly OffsetToCommit[]> {
    return this.#commit(offsets, deadlineMs, {})
  }

  /**
   * As `commit`, in a transaction. Rejects when this client is no longer the member that it was when it got the
   * partitions: another one may have read them since.
   */
  async commitIn(transaction: Transaction, memberId: string, offsets: readonly OffsetToCommit[], deadlineMs: number):
    Promise<void> {
    await this.#commit(() => {
      if (memberId === this.#memberId) return offsets
      throw weirError('STALE_MEMBER_EPOCH', `this consumer has lost its place in group ${this.#join.group}`,
        'what was not committed comes again')
    }, deadlineMs, { transaction })
  }

  async #commit(offsets: () => readonly OffsetToCommit[], deadlineMs: number,
    options: { readonly transaction?: Transaction }): Promise<readonly OffsetToCommit[]> {
    let failure: unknown = weirError('COORDINATOR_NOT_AVAILABLE', `no coordinator of group ${this.#join.group} answers`)
    for (;;) {
      const partitions = offsets()
      if (partitions.length === 0) return []
      if (this.#cluster.nowMs >= deadlineMs) throw asWeirError(failure)
      if (this.#coordinator === '') {
        await this.#lifetime.within(
          this.#accepted.promise, { atMs: deadlineMs, error: () => asWeirError(failure) as Error })
        continue
      }
      try {
        const answer = await this.#cluster.callAt(this.#coordinator, methods.groups.commitOffsets,
          { group: this.#join.group, memberId: this.#memberId, partitions, ...options },
          Math.min(deadlineMs - this.#cluster.nowMs, COMMIT_TIMEOUT_MS))
        throwFirst(answer)
        return partitions
      } catch (error) {
        failure = error
        if (!worthRetrying(error) && !isComingBack(error)) throw asWeirError(error)
      }
      await this.#lifetime.sleep(RETRY_FIRST_MS)
    }
  }
}

/** The coordinator has changed, and the new one has not heard of this client yet. */
function isComingBack(error: unknown): boolean {
  return (error as Partial<WeirError>).code === ErrorCode.UNKNOWN_MEMBER_ID
}

function throwFirst({ partitions }: CommitOffsetsResponse): void {
  for (const { status } of partitions) {
    const error = errorOf(status)
    if (error !== undefined) throw error
  }
}
