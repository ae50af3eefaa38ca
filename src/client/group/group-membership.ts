// The client's side of Groups.Join: finds the coordinator of the group, keeps a stream to it, and tells the consumer
// what to read and what to give up. After a lost stream it comes back as the same member.

import { backoffMs, deferred, noop, SerialQueue } from '../../base/async.ts'
import { ErrorCode, weirError, type WeirError } from '../../base/error-code.ts'
import type { MessageStream } from '../../ports.ts'
import type {
  AssignedPartition,
  CommitOffsetsResponse,
  GroupPartition,
  JoinGroup,
  JoinRequest,
  JoinResponse,
  OffsetToCommit,
  Transaction
} from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { errorOf } from '../../rpc/status-codec.ts'
import { asWeirError, worthRetrying } from '../errors.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { GroupHeartbeats } from './group-heartbeats.ts'
import type { Lifetime } from '../lifetime.ts'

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
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.STALE_MEMBER_EPOCH
])

type Stream = MessageStream<JoinRequest, JoinResponse>

interface CommitOptions {
  readonly transaction?: Transaction
}

export interface OffsetSource {
  /** The offsets to commit now. */
  pending(): readonly OffsetToCommit[]
  /** The coordinator has stored what `pending` returned last. */
  committed(): void
}

export interface GroupMembershipEvents {
  /** `lost` is also called for each failed attempt to reach one. */
  readonly coordinator: { lost(reason: string): void; found(): void }
  /** What this client reads, or is about to read. */
  held(): readonly GroupPartition[]
  /** Resolves when `revoked` is given up, and what `assigned` returns after that is held. */
  rebalance(revoked: readonly GroupPartition[], assigned: () => readonly AssignedPartition[]): Promise<void>
  /** The group will not have this client. */
  failed(error: unknown): void
}

export class GroupMembership {
  readonly heartbeats: GroupHeartbeats
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #join: Omit<JoinGroup, 'memberId' | 'partitions'>
  readonly #events: GroupMembershipEvents
  readonly #steps = new SerialQueue()
  /** One request at a time. One that was given up may still arrive: the coordinator tells by its sequence. */
  readonly #commits = new SerialQueue()
  readonly #left = deferred<void>()
  #memberId: string
  #stream: Stream | undefined
  /** Address of the coordinator, once it has accepted this member. */
  #coordinator = ''
  /** Resolved when there is a coordinator; replaced when it is lost. */
  #accepted = deferred<void>()
  /** What is held was assigned to this member id. */
  #holder: string
  /** False until the coordinator has responded, and for earlier releases, which close the stream on a heartbeat. */
  #acceptsHeartbeats = false
  #nextCommitSequence = 0
  #failures = 0
  #leaving = false

  constructor(
    cluster: ClusterClient,
    lifetime: Lifetime,
    join: Omit<JoinGroup, 'memberId' | 'partitions'>,
    events: GroupMembershipEvents
  ) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#join = join
    this.#events = events
    this.#memberId = cluster.ports.random.id()
    this.#holder = this.#memberId
    this.heartbeats = new GroupHeartbeats(lifetime, (heartbeat) => {
      if (this.#acceptsHeartbeats) this.#stream?.send({ heartbeat })
      else if (this.#coordinator !== '') this.heartbeats.acknowledge()
    })
    lifetime.onEnd(() => {
      this.#stream?.end()
    })
    this.#connect(cluster.healthiestBroker ?? '')
  }

  /** Changes when this client has lost its place in the group. */
  get memberId(): string {
    return this.#memberId
  }

  /** Throws when this client is no longer that member: others may have read and committed its partitions since. */
  checkIsMember(memberId: string): void {
    if (memberId === this.#memberId) return
    throw weirError(
      'STALE_MEMBER_EPOCH',
      `this consumer has lost its place in group ${this.#join.group}`,
      'what was not committed comes again'
    )
  }

  /** Resolves when others may have the partitions of this member. */
  async leave(): Promise<void> {
    this.#leaving = true
    if (this.#stream === undefined) return
    this.#stream.end()
    this.#lifetime.after(LEAVE_TIMEOUT_MS, () => {
      this.#left.resolve()
    })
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
      end: () => {
        stream.end()
      },
      close: (error) => {
        answered()
        if (stream !== this.#stream) return
        // Only the connection may be lost. Asking another broker first could take longer than the grace period.
        const coordinator = this.#coordinator === '' ? undefined : this.#coordinator
        this.#lostCoordinator(error?.message ?? `${address} closed the stream`)
        this.#left.resolve()
        if (error !== undefined) this.#cluster.suspect(address)
        this.#connectLater(coordinator)
      }
    })
    const held = this.#holder === this.#memberId ? this.#events.held() : []
    stream.send({
      join: {
        ...this.#join,
        memberId: this.#memberId,
        nextCommitSequence: this.#nextCommitSequence,
        partitions: held.map(({ partition, topic, topicId }) => ({ topic, topicId, partition }))
      }
    })
  }

  #connectLater(address?: string): void {
    const waitMs = backoffMs({
      attempt: this.#failures++,
      firstMs: RETRY_FIRST_MS,
      maxMs: RETRY_MAX_MS,
      unit: this.#cluster.ports.random.uint32() / 2 ** 32
    })
    this.#lifetime.after(waitMs, () => {
      this.#connect(address ?? this.#cluster.healthiestBroker ?? '')
    })
  }

  #lostCoordinator(reason: string): void {
    if (!this.#leaving) this.#events.coordinator.lost(reason)
    this.#stream = undefined
    this.#acceptsHeartbeats = false
    if (this.#coordinator === '') return
    this.#coordinator = ''
    this.#accepted = deferred<void>()
  }

  #take(stream: Stream, address: string, response: JoinResponse): void {
    const error = errorOf(response.status)
    if (error !== undefined) return this.#refused(stream, error)
    const { assigned, heartbeat, number, revoked } = response
    if (number === 0) return this.heartbeats.acknowledge(heartbeat)
    if (this.#coordinator === '') this.heartbeats.acknowledge()
    this.#acceptsHeartbeats = heartbeat !== undefined
    this.#failures = 0
    this.#coordinator = address
    this.#accepted.resolve()
    this.#events.coordinator.found()
    this.runStep(async () => {
      // After a lost stream the coordinator says all this again.
      if (stream !== this.#stream) return
      // The offsets of a lost stream may be out of date.
      await this.#events.rebalance(revoked, () => (stream === this.#stream ? assigned : []))
      if (revoked.length > 0) stream.send({ confirm: number })
    })
  }

  /** Runs a change of the assignment after the earlier ones. The member fails when `step` rejects. */
  runStep(step: () => Promise<void>): void {
    this.#steps.run(step).catch((error: unknown) => {
      if (this.#lifetime.over === undefined) this.#events.failed(asWeirError(error))
    })
  }

  #refused(stream: Stream, error: WeirError): void {
    this.#lostCoordinator(error.message)
    stream.end()
    if (error.code === ErrorCode.NOT_COORDINATOR && error.leader !== undefined && error.leader.address !== '') {
      return this.#connect(error.leader.address)
    }
    if (NO_MEMBER.has(error.code)) {
      const memberId = this.#cluster.ports.random.id()
      this.#memberId = memberId
      this.runStep(async () => {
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
   * Commits what `source` has pending at each attempt, until the coordinator has it. Rejects with the error of one of
   * the partitions, after all others are committed.
   */
  commit(source: OffsetSource, deadlineMs: number): Promise<void> {
    return this.#commit(source, deadlineMs, {})
  }

  /**
   * As `commit`, in a transaction. Rejects when this client is no longer the member that it was when it got the
   * partitions: another one may have read them since.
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

  /** Resolves when the commit requests that are in flight or queued have their responses. */
  commitsSettled(): Promise<void> {
    return this.#commits.idle()
  }

  async #commit(source: OffsetSource, deadlineMs: number, options: CommitOptions): Promise<void> {
    let failure: unknown = weirError('COORDINATOR_NOT_AVAILABLE', `no coordinator of group ${this.#join.group} answers`)
    while (source.pending().length > 0) {
      this.#lifetime.check()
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
        if (!worthRetrying(error) && !isComingBack(error)) throw asWeirError(error)
      }
      await this.#lifetime.sleep(RETRY_FIRST_MS)
    }
  }

  async #sendCommit(
    coordinator: string,
    source: OffsetSource,
    deadlineMs: number,
    options: CommitOptions
  ): Promise<void> {
    const partitions = source.pending()
    if (partitions.length === 0) return
    throwFirst(
      await this.#cluster.callAt(
        coordinator,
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

/** The coordinator has changed, and the new one has not heard of this client yet. */
function isComingBack(error: unknown): boolean {
  return (error as Partial<WeirError>).code === ErrorCode.UNKNOWN_MEMBER_ID
}

/** A deleted topic is no error: its offsets are deleted with it, and nobody can read its records again. */
function throwFirst({ partitions }: CommitOffsetsResponse): void {
  for (const { status } of partitions) {
    const error = errorOf(status)
    if (error !== undefined && error.code !== ErrorCode.UNKNOWN_TOPIC_ID) throw error
  }
}
