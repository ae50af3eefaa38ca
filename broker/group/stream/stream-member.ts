// A group member whose client is connected by a gRPC stream. The broker sends consumer protocol heartbeats to the
// coordinator on the client's behalf, and pushes assignments and revocations to the client.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { deferred, yieldToEventLoop, sleep } from '../../../src/lib/base/async.ts'
import {
  err,
  errFrom,
  ErrorCode,
  fault,
  isRetriable,
  ok,
  type Fault,
  type Result
} from '../../../src/lib/base/error-code.ts'
import { pacer, sortedNames } from '../../../src/lib/base/pacer.ts'
import { hostOf, type Principal } from '../../../src/lib/base/principal.ts'
import { HELD_CLIENT_ID_PREFIX } from '../../../src/lib/base/records-service.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { checkTopicLengths } from '../../../src/lib/metadata/topic-name.ts'
import type { Caller, Clock, Timers } from '../../../src/lib/ports.ts'
import { JOIN_EPOCH, LEAVE_EPOCH, STATIC_LEAVE_EPOCH } from '../consumer/consumer-checks.ts'
import type { CommitTransaction, GroupCoordinator } from '../group-coordinator.ts'
import {
  isPending,
  type PartitionCommitResult,
  type ConsumerHeartbeat,
  type ConsumerHeartbeatResponse,
  type GroupClient,
  type OffsetToCommit
} from '../requests.ts'
import { PartitionHandover } from './partition-handover.ts'
import type {
  AssignedOffset,
  MemberPartition,
  MemberStream,
  MemberUpdate,
  StreamJoinRequest
} from './stream-messages.ts'
import { checkSessionTimeout, StreamSession } from './stream-session.ts'

const REBALANCE_TIMEOUT_MS = 60_000
/** How long to wait for the coordinator to become available before the client receives a retriable error. */
const COORDINATOR_TIMEOUT_MS = 30_000
const RETRY_MS = 10
/**
 * The delay before offsets are fetched again if they are pending in a transaction. Most transactions complete within a
 * few ms.
 */
const UNSTABLE_RETRY_MS = 50
const PARTITIONS_PER_STEP = 10_000
const SORTED_TOPICS_MIN = 1_000
/** The maximum number of subscribed topics. More names would not fit in the member's record. */
const TOPICS_MAX = 200_000
const LOST = fault(
  'STALE_MEMBER_EPOCH',
  'this client dropped out of the group and has not released its partitions yet',
  'another member may be consuming them'
)

export interface StreamMemberDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly groups: GroupCoordinator
  readonly access: Access
  image(): MetadataImage
  /** Resolves with the id of the broker that coordinates the group. */
  coordinatorOf(groupId: string): Promise<Result<number>>
}

export interface StreamMemberOptions {
  readonly memberId: string
  readonly join: StreamJoinRequest
  readonly stream: MemberStream
  readonly caller: Pick<Caller, 'peer' | 'principal' | 'signal'>
  /** Returns true if the same member has rejoined on another stream. */
  hasReconnected(): boolean
}

export interface MemberCommit {
  readonly offsets: readonly OffsetToCommit[]
  readonly transaction: CommitTransaction | undefined
  /** The commit's sequence number. Undefined for a client that does not number its commits. */
  readonly sequence: number | undefined
}

export class StreamMember {
  readonly #deps: StreamMemberDependencies
  readonly #options: StreamMemberOptions
  readonly #client: GroupClient
  readonly #handover = new PartitionHandover()
  /** The client session. Undefined for a client that sends no heartbeats. */
  #session: StreamSession | undefined
  /** The error to report to the client. Set when the session has expired. */
  #expired: Fault | undefined
  /** True if the stream is closed but the member stays in the group until its session expires. */
  #isDetached = false
  #memberEpoch = JOIN_EPOCH
  #heartbeatIntervalMs = 0
  /** The heartbeat that is being prepared or is waiting for the coordinator's response. */
  #heartbeat: Promise<unknown> | undefined
  /** The lowest acceptable commit sequence number. Commits with a lower one have been superseded. */
  #commitSequence: number
  #topics: readonly string[]
  #writeBlocked = false
  #state: 'joined' | 'leaving' | 'closed' = 'joined'
  /** Resolved to trigger a heartbeat before the regular interval has elapsed. */
  #wakeUp = deferred<void>()

  constructor(deps: StreamMemberDependencies, options: StreamMemberOptions) {
    this.#deps = deps
    this.#options = options
    const { caller, join } = options
    this.#topics = join.topics
    this.#commitSequence = join.nextCommitSequence ?? 0
    this.#client = {
      principal: caller.principal,
      clientId: join.clientId,
      host: hostOf(caller.peer),
      signal: caller.signal,
      protocol: 'grpc',
      hasReconnected: () => this.#isDetached || options.hasReconnected()
    }
  }

  // ---- stream events ----------------------------------------------------------------------------------------

  confirm(number: number): void {
    this.#session?.renew()
    this.#handover.confirm(number)
    this.#wakeUp.resolve()
  }

  heartbeat(number: number): void {
    if (this.#session === undefined) return
    this.#session.renew(number)
    if (!this.#writeBlocked) this.#send({ fault: undefined, number: 0, revoked: [], assigned: [] })
  }

  onDrain(): void {
    this.#writeBlocked = false
    this.#wakeUp.resolve()
  }

  leave(): void {
    // A held member must outlive its stream, and the cancellation of a stream can arrive as a half-close.
    if (this.#client.clientId.startsWith(HELD_CLIENT_ID_PREFIX)) return this.#close(undefined)
    if (this.#state === 'joined') this.#state = 'leaving'
    this.#wakeUp.resolve()
  }

  /**
   * Called when the stream has closed. A dynamic member stays in the group for now, and is removed later if the client
   * does not reconnect. A static member leaves temporarily, so that it can rejoin with a new member id.
   */
  onClose(): void {
    if (this.#state === 'joined' && this.#session?.isUnresponsive === true) {
      this.#isDetached = true
      return this.onDrain()
    }
    if (this.#state === 'joined' && this.#options.join.instanceId !== '') return this.leave()
    this.#state = 'closed'
    this.#wakeUp.resolve()
  }

  /** Closes the stream because the same member has rejoined on another stream. */
  fence(): void {
    this.#close(fault('FENCED_MEMBER_EPOCH', `member ${this.#options.memberId} has rejoined on another stream`))
  }

  // ---- membership -------------------------------------------------------------------------------------------

  /** Joins the group and sends heartbeats. Resolves when the membership has ended and the stream is closed. */
  async run(): Promise<void> {
    const { sessionTimeoutMs } = this.#options.join
    if (sessionTimeoutMs !== undefined) {
      const invalid = checkSessionTimeout(sessionTimeoutMs)
      if (invalid !== undefined) return this.#close(invalid)
      this.#session = new StreamSession(this.#deps, sessionTimeoutMs, (expired) => {
        this.#expired = expired
        this.leave()
      })
    }
    const failure = await this.#serve().finally(() => {
      this.#session?.stop()
    })
    this.#close(failure ?? this.#expired)
  }

  async #serve(): Promise<Fault | undefined> {
    const {
      join: { group, instanceId },
      memberId
    } = this.#options
    let failure = await this.#join()
    this.#session?.renew()
    const wakeUp = () => {
      this.#wakeUp.resolve()
    }
    const unwatch = this.#deps.groups.watchMember(group, memberId, wakeUp)
    // After an ACL change, send a heartbeat immediately to check that the member is still authorized.
    const unwatchAccess = this.#deps.access.watch(wakeUp)
    try {
      while (failure === undefined && this.#state === 'joined') {
        failure = await this.#sendAssignment()
        if (failure === undefined) await this.#awaitNextHeartbeat()
        if (failure === undefined && this.#state === 'joined') {
          failure = await this.#sendHeartbeat(() => this.#regularHeartbeat())
        }
      }
    } finally {
      unwatch()
      unwatchAccess()
    }
    if (failure === undefined && this.#state === 'leaving') {
      const leaveCause = this.#expired === undefined ? 'left' : 'timed out'
      const memberEpoch = instanceId === '' || leaveCause === 'timed out' ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH
      await this.#sendHeartbeat(() => ({ ...this.#regularHeartbeat(), memberEpoch, leaveCause }))
    }
    return failure
  }

  /** Commits offsets only for partitions the member owns, so that a late commit cannot overwrite the next owner's. */
  async commit(
    { offsets, sequence, transaction }: MemberCommit,
    principal: Principal
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    // The commit must include the current member epoch, so wait for any heartbeat that could change the epoch.
    while (this.#heartbeat !== undefined) await this.#heartbeat
    if (sequence !== undefined && sequence < this.#commitSequence) {
      return err(
        'REQUEST_TIMED_OUT',
        `commit ${sequence} arrived too late: expected a sequence of at least ${this.#commitSequence}`,
        'commit the current offsets with a higher sequence number'
      )
    }
    // Only the member's own principal advances the sequence number. Otherwise another user could block the member from
    // committing.
    if (principal.name === this.#client.principal.name) this.#commitSequence = sequence ?? this.#commitSequence
    if (this.#handover.hasLost) return ok(offsets.map(({ partition, topic }) => ({ topic, partition, fault: LOST })))
    const {
      join: { group: groupId, instanceId },
      memberId
    } = this.#options
    const topicIds = this.#handover.ownedTopicIds(offsets)
    const committed = await this.#deps.groups.commit(
      {
        groupId,
        memberId,
        groupInstanceId: orNull(instanceId),
        generationIdOrMemberEpoch: this.#memberEpoch,
        retentionTimeMs: -1,
        hasPositionsByTopicId: true,
        offsets: offsets
          .map((one, index) => ({ ...one, topicId: topicIds[index] }))
          .filter(({ topicId }) => topicId !== undefined)
      },
      principal,
      transaction
    )
    if (!committed.ok) return committed
    let next = 0
    return ok(
      offsets.map(({ partition, topic, topicId = '' }, index) => {
        const response = topicIds[index] === undefined ? undefined : committed.value[next++]!
        // A client that sends no topic id would retry forever on UNKNOWN_TOPIC_ID, so report the partition as
        // unassigned.
        const isDeleted = topicId === '' && response?.fault?.code === ErrorCode.UNKNOWN_TOPIC_ID
        return response !== undefined && !isDeleted
          ? response
          : {
              topic,
              partition,
              fault: fault(
                'STALE_MEMBER_EPOCH',
                `${topic.slice(0, 249)}-${partition} is not assigned to this member`,
                'another member may be consuming it'
              )
            }
      })
    )
  }

  /**
   * Joins the group on behalf of the client. A client that is still a member keeps its partitions. Any other client
   * must release its partitions before rejoining. Without this rule, the stream could break between the rejoin and the
   * release, and the next join would treat the client's stale positions as valid.
   */
  async #join(): Promise<Fault | undefined> {
    const { partitions: held, topics } = this.#options.join
    const tooLong = checkTopicLengths(held)
    if (tooLong !== undefined) return tooLong
    // Sort large subscriptions incrementally here. The coordinator sorts synchronously, which is fast on sorted input.
    if (topics.length > SORTED_TOPICS_MIN) {
      const sorted = sortedNames(topics, pacer(this.#deps.timers))
      this.#heartbeat = sorted
      this.#topics = await sorted
      this.#heartbeat = undefined
    }
    if (this.#topics.length > TOPICS_MAX) {
      return fault(
        'INVALID_REQUEST',
        `too many topics in the subscription: ${this.#topics.length}, the limit is ${TOPICS_MAX}`,
        'subscribe with topic_regex instead'
      )
    }
    if (held.length > PARTITIONS_PER_STEP && held.length > partitionCount(this.#deps.image())) {
      // The client reports more partitions than the cluster has, so its list is stale. Revoke the partitions in chunks
      // to avoid blocking the event loop.
      for (let at = 0; at < held.length && this.#state === 'joined'; at += PARTITIONS_PER_STEP) {
        this.#handover.resume(held.slice(at, at + PARTITIONS_PER_STEP), this.#deps.image())
        this.#handover.loseAll()
        await this.#revokeLost()
        await yieldToEventLoop(this.#deps.timers)
      }
    } else {
      const failure = await this.#joinGroup(held)
      if (failure !== LOST) return failure
      await this.#revokeLost()
    }
    return this.#state === 'joined' ? this.#joinGroup([]) : undefined
  }

  /**
   * Tells the client to release the partitions that it lost when it dropped out of the group. Resolves when the client
   * has confirmed the release or the membership has ended.
   */
  async #revokeLost(): Promise<void> {
    await this.#sendAssignment()
    const { timers } = this.#deps
    const timer = timers.after(Math.max(this.#rebalanceTimeoutMs, 0), () => {
      this.#close(LOST)
    })
    while (this.#handover.hasLost && this.#state === 'joined') {
      await this.#wakeUp.promise
      this.#wakeUp = deferred<void>()
    }
    timers.cancel(timer)
  }

  get #rebalanceTimeoutMs(): number {
    const { rebalanceTimeoutMs } = this.#options.join
    return rebalanceTimeoutMs === 0 ? REBALANCE_TIMEOUT_MS : rebalanceTimeoutMs
  }

  #joinGroup(held: readonly MemberPartition[]): Promise<Fault | undefined> {
    const { join, memberId } = this.#options
    let hasResumed = false
    return this.#exchange(() => {
      const group = this.#deps.groups.describe(join.group, this.#client.principal)
      // Until the coordinator has loaded its log, it cannot tell whether the member still exists.
      if (!group.ok && group.fault.code !== ErrorCode.GROUP_ID_NOT_FOUND) return Promise.resolve(group)
      // Resolve topic names only now, because a broker that has just started has no metadata until this point.
      if (!hasResumed) this.#handover.resume(held, this.#deps.image())
      hasResumed = true
      const known = group.ok ? group.value.members.find((member) => member.memberId === memberId) : undefined
      this.#memberEpoch = Math.max(known?.memberEpoch ?? JOIN_EPOCH, JOIN_EPOCH)
      if (this.#memberEpoch === JOIN_EPOCH) this.#handover.loseAll()
      if (this.#handover.hasLost) return Promise.resolve(errFrom(LOST))
      return this.#deps.groups.consumerHeartbeat(
        {
          ...this.#regularHeartbeat(),
          rackId: orNull(join.rack),
          rebalanceTimeoutMs: this.#rebalanceTimeoutMs,
          subscribedTopicNames: this.#topics,
          subscribedTopicRegex: orNull(join.topicRegex)
        },
        this.#client
      )
    })
  }

  #regularHeartbeat(): ConsumerHeartbeat {
    const {
      join: { group: groupId, instanceId },
      memberId
    } = this.#options
    return {
      groupId,
      memberId,
      memberEpoch: this.#memberEpoch,
      instanceId: orNull(instanceId),
      rackId: null,
      rebalanceTimeoutMs: -1,
      subscribedTopicNames: null,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: this.#handover.owned
    }
  }

  async #sendHeartbeat(request: () => ConsumerHeartbeat): Promise<Fault | undefined> {
    const failure = await this.#exchange(() => this.#deps.groups.consumerHeartbeat(request(), this.#client))
    if (failure?.code !== ErrorCode.GROUP_ID_NOT_FOUND) return failure
    // The group was downgraded or deleted after this member's removal. Clients treat the original error as fatal.
    const { join, memberId } = this.#options
    return fault('UNKNOWN_MEMBER_ID', `member ${memberId} was removed from group ${join.group}`, 'join the group again')
  }

  async #exchange(send: () => Promise<Result<ConsumerHeartbeatResponse>>): Promise<Fault | undefined> {
    const sent = this.#atCoordinator(send)
    this.#heartbeat = sent
    const response = await sent
    this.#heartbeat = undefined
    if (!response.ok) return response.fault
    this.#applyResponse(response.value)
    return undefined
  }

  #applyResponse({ assignment, heartbeatIntervalMs, memberEpoch }: ConsumerHeartbeatResponse): void {
    // The negative epoch of a leave would pass the coordinator's check of a commit that has waited for the leave,
    // although another member may own its partitions by then.
    if (memberEpoch >= JOIN_EPOCH) this.#memberEpoch = memberEpoch
    this.#heartbeatIntervalMs = heartbeatIntervalMs
    if (assignment === null) return
    this.#handover.assign(
      assignment.filter(({ topicId }) => this.#isTopicVisible(topicId)),
      this.#deps.image()
    )
  }

  /**
   * Returns true if the topic's name may be revealed to the client. The check is needed because a large group is
   * reassigned after a delay. Until then, a member may have an assignment that was computed for a different user.
   */
  #isTopicVisible(topicId: string): boolean {
    const topic = this.#deps.image().topics.get(topicId)?.name
    return (
      topic === undefined ||
      this.#deps.access.isAuthorized(this.#client.principal, 'describeTopic', topic) ||
      this.#options.join.topics.includes(topic)
    )
  }

  async #sendAssignment(): Promise<Fault | undefined> {
    const step = this.#handover.next()
    if (step === undefined) return undefined
    const offsets = await this.#fetchStableOffsets(step.assigned)
    if (!offsets.ok) return offsets.fault
    const assigned = offsets.value.map((one, index) => ({ ...one, topicId: step.assigned[index]!.topicId }))
    const update = { fault: undefined, number: step.number, revoked: step.revoked, assigned }
    this.#send(this.#handover.hasLost ? { ...update, lost: true } : update)
    return undefined
  }

  /**
   * Fetches the committed offsets. If an open transaction affects them, waits for the transaction to complete.
   * Heartbeats continue during the wait.
   */
  async #fetchStableOffsets(partitions: readonly MemberPartition[]): Promise<Result<readonly AssignedOffset[]>> {
    if (partitions.length === 0) return ok([])
    const { clock, groups, timers } = this.#deps
    const {
      join: { group: groupId },
      memberId
    } = this.#options
    for (let heartbeatMs = clock.monotonicMs(); ;) {
      const found = await this.#atCoordinator(() =>
        groups.fetchOffsets(
          { groupId, memberId, memberEpoch: this.#memberEpoch, requireStable: true, partitions },
          this.#client.principal
        )
      )
      const isStable = !found.ok || !found.value.some(isPending)
      if (isStable || this.#state !== 'joined') return found
      await sleep(timers, UNSTABLE_RETRY_MS)
      if (clock.monotonicMs() - heartbeatMs < this.#heartbeatIntervalMs) continue
      const failure = await this.#sendHeartbeat(() => this.#regularHeartbeat())
      if (failure !== undefined) return errFrom(failure)
      heartbeatMs = clock.monotonicMs()
    }
  }

  /** Calls `send` if this broker is the group's coordinator, retrying while the coordinator is not available yet. */
  async #atCoordinator<T>(send: () => Promise<Result<T>>): Promise<Result<T>> {
    const { brokerId, clock, timers } = this.#deps
    const deadlineMs = clock.monotonicMs() + COORDINATOR_TIMEOUT_MS
    for (;;) {
      const coordinator = await this.#deps.coordinatorOf(this.#options.join.group)
      if (coordinator.ok && coordinator.value !== brokerId) return errFrom(this.#notCoordinatorFault(coordinator.value))
      const response = coordinator.ok ? await send() : coordinator
      if (response.ok || !isRetriable(response.fault.code) || clock.monotonicMs() > deadlineMs) return response
      await sleep(timers, RETRY_MS)
      if (this.#state === 'closed') return response
    }
  }

  #notCoordinatorFault(id: number): Fault {
    const address = this.#deps.image().brokers.get(id)?.address ?? ''
    return {
      ...fault('NOT_COORDINATOR', `the coordinator of the group is broker ${id}`, `join the group at ${address}`),
      leader: { id, address, leaderEpoch: -1 }
    }
  }

  /**
   * Waits until the next heartbeat is due. Heartbeats pause while the client is not reading its stream, so that its
   * session eventually expires.
   */
  async #awaitNextHeartbeat(): Promise<void> {
    const { timers } = this.#deps
    do {
      const timer = timers.after(this.#heartbeatIntervalMs, () => {
        this.#wakeUp.resolve()
      })
      await this.#wakeUp.promise
      timers.cancel(timer)
      this.#wakeUp = deferred<void>()
    } while (this.#writeBlocked && this.#state === 'joined')
  }

  #send(update: Omit<MemberUpdate, 'heartbeat' | 'memberId'>): void {
    if (this.#state === 'closed' || this.#isDetached) return
    const { memberId, stream } = this.#options
    if (!stream.send({ ...update, memberId, heartbeat: this.#session?.lastHeartbeat })) this.#writeBlocked = true
  }

  #close(failure: Fault | undefined): void {
    if (this.#state === 'closed') return
    if (failure !== undefined) this.#send({ fault: failure, number: 0, revoked: [], assigned: [] })
    this.#state = 'closed'
    this.#options.stream.end()
    this.#wakeUp.resolve()
  }
}

function orNull(text: string): string | null {
  return text === '' ? null : text
}

function partitionCount({ topics }: MetadataImage): number {
  return [...topics.values()].reduce((sum, { partitions }) => sum + partitions.length, 0)
}
