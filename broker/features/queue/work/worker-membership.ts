// Keeps a worker in its share group, by sending heartbeats to the group's coordinator on the worker's behalf. A worker
// reads all partitions of its topics, so it ignores the assignment, and keeps its jobs when it has to join again.

import {
  errFrom,
  ErrorCode,
  isRetriable,
  ok,
  valueOf,
  WeirError,
  weirError,
  type Fault,
  type Result
} from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { backoffMs } from '../../../../src/lib/base/retry.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Clock, Random, Timer } from '../../../../src/lib/ports.ts'
import type { WorkerHeartbeatRequest, WorkerHeartbeatResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { WORKER_TOPICS_MAX } from '../../../../src/lib/rpc/work-protocol.ts'
import { JOIN_EPOCH, LEAVE_EPOCH } from '../../../group/consumer/consumer-checks.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import type { CoordinatorRouting } from '../../../cluster/coordinator-routing.ts'
import { principalOf } from './job-source.ts'
import type { WorkerSettings } from './worker-settings.ts'

const CALLER = { principal: NODE, timeoutMs: 2_000 }
const RETRY_BACKOFF = { firstMs: 10, maxMs: 250 }
/** If the coordinator cannot be reached for this long, the stream ends, so that the worker tries another broker. */
const OUTAGE_MS = 10_000
const STREAM_ID_LENGTH_MAX = 64
const REMOVED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND
])

export interface MembershipDependencies {
  readonly clock: Clock
  readonly random: Random
  readonly groups: GroupCoordinator
  readonly routing: CoordinatorRouting
  readonly workerSettings: WorkerSettings
}

export interface MembershipEvents {
  /** Called after every successful heartbeat. */
  joined(response: WorkerHeartbeatResponse): void
  failed(error: Fault): void
}

type Member = Omit<WorkerHeartbeatRequest, 'memberEpoch'>

export class WorkerMembership {
  readonly #deps: MembershipDependencies
  readonly #boundary: ErrorBoundary
  #member: Member
  readonly #events: MembershipEvents
  #epoch = JOIN_EPOCH
  #failures = 0
  #failingSinceMs = 0
  #timer: Timer | undefined
  /** The latest heartbeat, or undefined before the first one. */
  #heartbeat: Promise<void> | undefined
  #hasLeft = false

  constructor(deps: MembershipDependencies, boundary: ErrorBoundary, member: Member, events: MembershipEvents) {
    this.#deps = deps
    this.#boundary = boundary
    this.#member = member
    this.#events = events
  }

  start(): void {
    this.#timer = undefined
    this.#heartbeat = this.#beat()
    this.#boundary.spawn(this.#heartbeat)
  }

  /** Makes one attempt to leave. If that fails, the member's session expires. */
  async leave(): Promise<void> {
    this.#hasLeft = true
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
    if (this.#heartbeat === undefined) return
    // A join that is in progress must not overtake the leave.
    await this.#heartbeat
    await this.#send(LEAVE_EPOCH)
  }

  async #beat(): Promise<void> {
    const result = await this.#send(this.#epoch)
    if (this.#hasLeft) return
    if (!result.ok) return this.#onError(result.fault)
    this.#epoch = result.value.memberEpoch
    this.#failures = 0
    this.#timer = this.#boundary.after(result.value.heartbeatIntervalMs, () => this.start())
    // A later join must not revert the settings that have been changed since.
    this.#member = { ...this.#member, settings: undefined }
    this.#events.joined(result.value)
  }

  #onError(error: Fault): void {
    const { clock, random } = this.#deps
    if (this.#failures === 0) this.#failingSinceMs = clock.monotonicMs()
    if (this.#epoch !== JOIN_EPOCH && REMOVED_ERRORS.has(error.code)) {
      this.#epoch = JOIN_EPOCH
    } else if (!isRetriable(error.code) || clock.monotonicMs() - this.#failingSinceMs >= OUTAGE_MS) {
      return this.#events.failed(error)
    }
    const waitMs = backoffMs(RETRY_BACKOFF, this.#failures++, random)
    this.#timer = this.#boundary.after(waitMs, () => this.start())
  }

  async #send(memberEpoch: number): Promise<Result<WorkerHeartbeatResponse>> {
    const { routing } = this.#deps
    const request = { ...this.#member, memberEpoch, ...(memberEpoch === JOIN_EPOCH ? {} : { topics: [] }) }
    const local = () => serveWorkerHeartbeat(this.#deps, request)
    try {
      const coordinator = valueOf(await routing.coordinatorOf(request.worker!.group))
      return ok(await routing.at(coordinator, { method: methods.replica.workerHeartbeat, request, local }, CALLER))
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return errFrom(error.fault())
    }
  }
}

/** Runs on the coordinator. */
export function serveWorkerHeartbeat(
  { groups, workerSettings }: MembershipDependencies,
  request: WorkerHeartbeatRequest
): Promise<WorkerHeartbeatResponse> {
  return workerSettings.applyBefore(request, () => sendToGroup(groups, request))
}

async function sendToGroup(
  groups: GroupCoordinator,
  { clientId, memberEpoch, streamId, topics, worker }: WorkerHeartbeatRequest
): Promise<WorkerHeartbeatResponse> {
  if (worker === null) throw weirError('INVALID_REQUEST', '`worker` is missing')
  if (topics.length > WORKER_TOPICS_MAX) {
    throw weirError('INVALID_REQUEST', `too many topics: ${topics.length} (limit ${WORKER_TOPICS_MAX})`)
  }
  if (streamId.length > STREAM_ID_LENGTH_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      `the stream id has ${streamId.length} characters (limit ${STREAM_ID_LENGTH_MAX})`
    )
  }
  const { group: groupId, host, memberId } = worker
  const response = valueOf(
    await groups.shareHeartbeat(
      {
        groupId,
        memberId,
        memberEpoch,
        streamId,
        rackId: null,
        subscribedTopicNames: memberEpoch === JOIN_EPOCH ? topics : null
      },
      {
        protocol: 'grpc',
        principal: principalOf(worker),
        clientId,
        host,
        // It is never aborted. A shared signal would keep its members, and with them a stopped broker, in memory.
        signal: new AbortController().signal,
        hasReconnected: () => false
      }
    )
  )
  return { memberEpoch: response.memberEpoch, heartbeatIntervalMs: response.heartbeatIntervalMs }
}
