// The client side of Groups.Join. It finds the group coordinator, keeps a stream open to it, and passes assignments and
// revocations to the consumer. If the stream is lost, it rejoins with the same member id.

import { deferred, noop, SerialQueue } from '../../lib/base/async.ts'
import { ErrorCode, weirError, type WeirError } from '../../lib/base/error-code.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import type { MessageStream } from '../../lib/ports.ts'
import type {
  AssignedPartition,
  CommitOffsetsResponse,
  GroupPartition,
  JoinGroup,
  JoinRequest,
  JoinResponse,
  OffsetToCommit,
  Transaction
} from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { GroupHeartbeats } from './group-heartbeats.ts'
import type { Lifetime } from '../lifetime.ts'

/** The maximum backoff is short, because a coordinator failover takes only a fraction of a second. */
const RETRY_BACKOFF = { firstMs: 10, maxMs: 100 }
/**
 * How long to wait for a response to a join request before trying another broker. A broker that is starting may not
 * know the coordinator yet.
 */
const JOIN_TIMEOUT_MS = 5_000
/** The maximum time to wait for the coordinator to confirm that this member has left. */
const LEAVE_TIMEOUT_MS = 1_000
const COMMIT_TIMEOUT_MS = 5_000
/** The errors that mean that this client is no longer a member of the group. */
const MEMBERSHIP_LOST_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.STALE_MEMBER_EPOCH
])

type JoinStream = MessageStream<JoinRequest, JoinResponse>

interface CommitRequestOptions {
  readonly transaction?: Transaction
}

export interface OffsetSource {
  /** Returns the offsets that are ready to be committed. */
  pending(): readonly OffsetToCommit[]
  /** Called when the coordinator has stored the offsets that `pending` last returned. */
  committed(): void
}

export interface GroupMembershipEvents {
  /** Tracks the coordinator's availability. `lost` is also called after each failed attempt to reach it. */
  readonly coordinator: { lost(reason: string): void; found(): void }
  /** Returns the partitions that this client owns, including those whose start offset is still being looked up. */
  owned(): readonly GroupPartition[]
  /** Releases the `revoked` partitions, then takes ownership of the partitions that `assigned` returns. */
  rebalance(revoked: readonly GroupPartition[], assigned: () => readonly AssignedPartition[]): Promise<void>
  /** Called as soon as the member is known to be out of the group. `rebalance` then revokes its partitions. */
  lost(): void
  /** Called after a fatal error, such as a non-retriable rejection by the coordinator. */
  failed(error: unknown): void
}

export class GroupMembership {
  readonly heartbeats: GroupHeartbeats
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #events: GroupMembershipEvents
  readonly #steps = new SerialQueue()
  /**
   * Runs commit requests one at a time. A request that timed out may still reach the coordinator later. The coordinator
   * recognizes such a request by its sequence number.
   */
  readonly #commits = new SerialQueue()
  readonly #left = deferred<void>()
  #join: Omit<JoinGroup, 'memberId' | 'partitions'>
  #memberId: string
  #stream: JoinStream | undefined
  /** The broker to which the latest stream was opened. */
  #address = ''
  /** Earlier streams stay open until a new one is accepted, because a member without a connection is soon removed. */
  readonly #replaced = new Set<JoinStream>()
  /** The coordinator's address, or an empty string until a coordinator has accepted this member. */
  #coordinator = ''
  /** Resolved when a coordinator accepts this member, and replaced when the coordinator is lost. */
  #accepted = deferred<void>()
  /** The member id to which the currently owned partitions were assigned. */
  #ownerMemberId: string
  /** True once the coordinator is known to support heartbeats. Older releases close the stream if they receive one. */
  #acceptsHeartbeats = false
  #nextCommitSequence = 0
  #failures = 0
  #leaving = false

  constructor(
    cluster: ClusterClient,
    lifetime: Lifetime,
    join: Omit<JoinGroup, 'memberId' | 'partitions'>,
    events: GroupMembershipEvents,
    memberId = cluster.ports.random.id()
  ) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#join = join
    this.#events = events
    this.#memberId = memberId
    this.#ownerMemberId = memberId
    this.heartbeats = new GroupHeartbeats(lifetime, (heartbeat) => {
      if (this.#acceptsHeartbeats) this.#stream?.send({ heartbeat })
      else if (this.#coordinator !== '') this.heartbeats.acknowledge()
    })
    lifetime.onEnd(() => {
      for (const stream of [...this.#replaced, this.#stream]) stream?.end()
    })
  }

  /** Joins the group. Call it once. */
  start(): void {
    this.#connect(this.#cluster.healthiestBroker ?? '')
  }

  /** The current member id. A new one is generated when this client is removed from the group. */
  get memberId(): string {
    return this.#memberId
  }

  /**
   * Throws if `memberId` is no longer this member's id. In that case, other members may already have consumed the same
   * partitions and committed offsets for them.
   */
  checkIsMember(memberId: string): void {
    if (memberId === this.#memberId) return
    throw weirError(
      'STALE_MEMBER_EPOCH',
      `this consumer was removed from group ${this.#join.group}`,
      'its uncommitted records will be redelivered'
    )
  }

  /** Leaves the group. Resolves when the coordinator has closed the stream, or after a timeout. */
  async leave(): Promise<void> {
    this.#leaving = true
    if (this.#stream === undefined) return
    this.#stream.end()
    this.#lifetime.after(LEAVE_TIMEOUT_MS, () => {
      this.#left.resolve()
    })
    await this.#left.promise
  }

  /** Rejoins with other values. Once the coordinator has stored them, drops the stream without leaving the group. */
  async detach(changes: Pick<JoinGroup, 'clientId' | 'rebalanceTimeoutMs'>): Promise<void> {
    this.#join = { ...this.#join, ...changes }
    this.#replaceStream(this.#address)
    await this.#lifetime.within(this.#accepted.promise)
    this.#leaving = true
    this.#stream?.destroy('the member has detached')
  }

  /** Moves to the coordinator that the metadata names. An isolated or frozen coordinator cannot redirect its members. */
  follow(address: string): void {
    if (address !== this.#address && !this.#leaving) this.#replaceStream(address)
  }

  // ---- stream -----------------------------------------------------------------------------------------------

  #replaceStream(address: string): void {
    // Without a stream, the next attempt is already scheduled.
    if (this.#stream === undefined) return
    this.#replaced.add(this.#stream)
    this.#onCoordinatorLost(`the member is rejoining at ${address}`)
    this.#connect(address)
  }

  #connect(address: string): void {
    if (this.#leaving || this.#lifetime.endError !== undefined) return
    if (address === '') return this.#scheduleConnect()
    const stream = this.#cluster.openAt(this.#cluster.brokerAt(address), methods.groups.join)
    this.#stream = stream
    this.#address = address
    const cancelTimeout = this.#lifetime.after(JOIN_TIMEOUT_MS, () => {
      if (stream === this.#stream || this.#replaced.has(stream))
        stream.destroy(`no response within ${JOIN_TIMEOUT_MS} ms`)
    })
    stream.handle({
      message: (response) => {
        cancelTimeout()
        if (stream === this.#stream) this.#onResponse(stream, address, response)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        cancelTimeout()
        this.#replaced.delete(stream)
        if (stream !== this.#stream) return
        // The coordinator may still be alive, so reconnect to it directly. Looking it up through another broker could
        // take longer than the coordinator's grace period for reconnecting.
        const coordinator = this.#coordinator === '' ? undefined : this.#coordinator
        this.#onCoordinatorLost(error?.message ?? `${address} closed the stream`)
        if (this.#leaving) this.#left.resolve()
        if (error !== undefined) this.#cluster.markSuspect(address)
        this.#scheduleConnect(coordinator)
      }
    })
    const owned = this.#ownerMemberId === this.#memberId ? this.#events.owned() : []
    stream.send({
      join: {
        ...this.#join,
        memberId: this.#memberId,
        nextCommitSequence: this.#nextCommitSequence,
        partitions: owned.map(({ partition, topic, topicId }) => ({ topic, topicId, partition }))
      }
    })
  }

  #scheduleConnect(address?: string): void {
    const waitMs = backoffMs(RETRY_BACKOFF, this.#failures++, this.#cluster.ports.random)
    this.#lifetime.after(waitMs, () => {
      this.#connect(address ?? this.#cluster.healthiestBroker ?? '')
    })
  }

  #onCoordinatorLost(reason: string): void {
    if (!this.#leaving) this.#events.coordinator.lost(reason)
    this.#stream = undefined
    this.#acceptsHeartbeats = false
    if (this.#coordinator === '') return
    this.#coordinator = ''
    this.#accepted = deferred<void>()
  }

  #onResponse(stream: JoinStream, address: string, response: JoinResponse): void {
    const error = errorOf(response.status)
    if (error !== undefined) return this.#onJoinError(stream, error)
    const { assigned, heartbeat, lost, number, revoked } = response
    if (number === 0) return this.heartbeats.acknowledge(heartbeat)
    if (this.#coordinator === '') this.heartbeats.acknowledge()
    this.#acceptsHeartbeats = heartbeat !== undefined
    this.#failures = 0
    this.#coordinator = address
    for (const replaced of this.#replaced) replaced.destroy('the member has rejoined')
    this.#accepted.resolve()
    this.#events.coordinator.found()
    if (lost === true) this.#events.lost()
    this.runStep(async () => {
      // Skip responses from a lost stream. The coordinator resends the assignment on the new stream.
      if (stream !== this.#stream) return
      // If the stream is lost during the revocation, ignore the assignment. The offsets in it may be outdated.
      await this.#events.rebalance(revoked, () => (stream === this.#stream ? assigned : []))
      if (revoked.length > 0) stream.send({ confirm: number })
    })
  }

  /** Queues an assignment change to run after the earlier ones. If `step` rejects, the member fails. */
  runStep(step: () => Promise<void>): void {
    this.#steps.run(step).catch((error: unknown) => {
      if (this.#lifetime.endError === undefined) this.#events.failed(asWeirError(error))
    })
  }

  #onJoinError(stream: JoinStream, error: WeirError): void {
    this.#onCoordinatorLost(error.message)
    stream.end()
    if (error.code === ErrorCode.NOT_COORDINATOR && error.leader !== undefined && error.leader.address !== '') {
      return this.#connect(error.leader.address)
    }
    if (MEMBERSHIP_LOST_ERRORS.has(error.code)) {
      const memberId = this.#cluster.ports.random.id()
      this.#memberId = memberId
      this.#events.lost()
      this.runStep(async () => {
        await this.#events.rebalance(this.#events.owned(), () => [])
        this.#ownerMemberId = memberId
      })
      return this.#connect(this.#cluster.healthiestBroker ?? '')
    }
    if (error.retriable) this.#scheduleConnect()
    else this.#events.failed(error)
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  /**
   * Commits the pending offsets of `source`. The offsets are read again for each attempt. If the commit fails for one
   * partition, the other partitions are still committed, and the promise then rejects with that partition's error.
   */
  commit(source: OffsetSource, deadlineMs: number): Promise<void> {
    return this.#commit(source, deadlineMs, {})
  }

  /**
   * Like `commit`, but as part of a transaction. Rejects if `memberId` is outdated, because another member may have
   * consumed the partitions after that member id was replaced.
   */
  commitIn(
    transaction: Transaction,
    memberId: string,
    offsets: readonly OffsetToCommit[],
    deadlineMs: number
  ): Promise<void> {
    const pending = () => {
      this.checkIsMember(memberId)
      return offsets
    }
    return this.#commit({ pending, committed: noop }, deadlineMs, { transaction })
  }

  /** Resolves when all in-flight and queued commit requests have completed. */
  commitsSettled(): Promise<void> {
    return this.#commits.idle()
  }

  async #commit(source: OffsetSource, deadlineMs: number, options: CommitRequestOptions): Promise<void> {
    let failure: unknown = weirError(
      'COORDINATOR_NOT_AVAILABLE',
      `the coordinator of group ${this.#join.group} is not available`
    )
    while (source.pending().length > 0) {
      this.#lifetime.throwIfEnded()
      if (this.#cluster.nowMs >= deadlineMs) throw asWeirError(failure)
      const coordinator = this.#coordinator
      if (coordinator === '') {
        await this.#lifetime.within(this.#accepted.promise, {
          atMs: deadlineMs,
          error: () => asWeirError(failure) as Error
        })
        continue
      }
      try {
        return await this.#commits.run(() => this.#sendCommit(coordinator, source, deadlineMs, options))
      } catch (error) {
        failure = error
        if (!isRetriableError(error) && !isRejoinPending(error)) throw asWeirError(error)
      }
      await this.#lifetime.sleep(RETRY_BACKOFF.firstMs)
    }
  }

  async #sendCommit(
    coordinator: string,
    source: OffsetSource,
    deadlineMs: number,
    options: CommitRequestOptions
  ): Promise<void> {
    const partitions = source.pending()
    if (partitions.length === 0) return
    throwFirstError(
      await this.#cluster.callAt(
        this.#cluster.brokerAt(coordinator),
        methods.groups.commitOffsets,
        {
          group: this.#join.group,
          memberId: this.#memberId,
          partitions,
          sequence: this.#nextCommitSequence++,
          ...options
        },
        Math.min(deadlineMs - this.#cluster.nowMs, COMMIT_TIMEOUT_MS)
      )
    )
    source.committed()
  }
}

/**
 * Returns true for UNKNOWN_MEMBER_ID. A new coordinator responds with this error until this client has rejoined the
 * group.
 */
function isRejoinPending(error: unknown): boolean {
  return (error as Partial<WeirError>).code === ErrorCode.UNKNOWN_MEMBER_ID
}

/** Throws the first partition error. Ignores deleted topics, whose offsets and records no longer exist. */
function throwFirstError({ partitions }: CommitOffsetsResponse): void {
  for (const { status } of partitions) {
    const error = errorOf(status)
    if (error !== undefined && error.code !== ErrorCode.UNKNOWN_TOPIC_ID) throw error
  }
}
