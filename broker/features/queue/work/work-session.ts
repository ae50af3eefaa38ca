// One worker on the broker that it is connected to. The session keeps a link to every leader of the worker's
// partitions. A leader only reports that it is ready, and the session then offers it some of the worker's free slots.
// Records are therefore never acquired for a worker that cannot start them.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { actionOf } from '../../../../src/lib/access/operations.ts'
import type { Quotas } from '../../../../src/lib/access/quotas.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { every } from '../../../../src/lib/base/background-task.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { AUTHENTICATION_ENDED, hostOf } from '../../../../src/lib/base/principal.ts'
import { DEAD_LETTER_TOPIC_KEY } from '../../../../src/lib/config/keys.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Caller, MessageStream, Timer } from '../../../../src/lib/ports.ts'
import type {
  Job,
  RelayedWorker,
  RelayPartition,
  WorkerHeartbeatResponse,
  WorkOpen,
  WorkRequest,
  WorkResponse
} from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import {
  CLAIMS_MAX,
  HEARTBEAT_MS,
  isTemporaryRefusal,
  JobOutcome,
  RESPONSE_BYTES_MAX,
  truncateReason
} from '../../../../src/lib/rpc/work-protocol.ts'
import { FIRST_BATCH_BYTES } from '../../../replica/fetch/record-decoder.ts'
import { payloadBytes } from './job-decoder.ts'
import type { ConsumerEnd } from '../share-types.ts'
import { JobIsolation } from './job-isolation.ts'
import type { RelayDependencies } from './job-relay.ts'
import { LeaderLink, type LinkOwner } from './leader-link.ts'
import { StreamJobs, type StreamJob } from './stream-jobs.ts'
import { emptyResponse, WorkResponses } from './work-responses.ts'
import { WorkerMembership, type MembershipDependencies } from './worker-membership.ts'

/** The default message limit of gRPC libraries. */
const RESPONSE_BYTES_DEFAULT = 4 * 1024 * 1024
/** A worker that promised heartbeats counts as frozen after this long without a message. */
const SILENCE_MS = 3 * HEARTBEAT_MS
/** A frozen worker is removed from its group after this long, or after the lock duration if that is longer. */
const SESSION_TIMEOUT_MS = 45_000
/** After this long without a response, the next tick sends an empty one. Proxies do not count pings as activity. */
const IDLE_MS = 4 * HEARTBEAT_MS
/** A topic must be missing for this many ticks before a warning, because this broker's metadata may be behind. */
const MISSING_TOPIC_TICKS = 2
/** A stream that closes after this much silence may have been closed by the transport's keepalive. */
const KEEPALIVE_SILENCE_MS = 9_000
/** How long a worker whose connection breaks has to reclaim its jobs. It delays the jobs of a killed worker. */
const RECONNECT_MS = 400
/** A worker is sent to another broker if the leader of one of its jobs cannot be reached for this many ticks. */
const STRANDED_TICKS_MAX = 5

export interface WorkSessionDependencies extends RelayDependencies, MembershipDependencies {
  readonly access: Access
  readonly quotas: Quotas
  image(): MetadataImage
  /** False if this broker is starting, shutting down, or cut off from the controller. */
  isReady(): boolean
  nextStreamId(): string
}

export class WorkSession implements LinkOwner {
  open: RelayedWorker
  readonly boundary: ErrorBoundary
  readonly responses: WorkResponses
  readonly jobs: StreamJobs
  readonly #deps: WorkSessionDependencies
  readonly #stream: MessageStream<WorkResponse, WorkRequest>
  readonly #caller: Caller
  readonly #topics: readonly string[]
  readonly #sendsHeartbeats: boolean
  readonly #canReclaim: boolean
  readonly #isolation: JobIsolation
  readonly #membership: WorkerMembership
  /** The links by broker id, in the order in which they are offered slots. */
  readonly #links = new Map<number, LeaderLink>()
  /** The number of ticks for which each topic that the worker has named has been missing. */
  readonly #missingTicks = new Map<string, number>()
  /** The metadata of `#topics` from which the links were last assigned. */
  #assignedFrom: readonly unknown[] = []
  #concurrency: number
  #epoch = 0
  #isWorkerClosing = false
  /** True if a job has been delivered since the last tick. */
  #hasDelivered = false
  #heardMs: number
  #sentMs = Infinity
  #throttledSinceMs: number | undefined
  #stopTicks = noop
  #quotaTimer: Timer | undefined
  #isFull = false
  #state: 'joining' | 'working' | 'ending' | 'closed' = 'joining'

  constructor(
    deps: WorkSessionDependencies,
    boundary: ErrorBoundary,
    stream: MessageStream<WorkResponse, WorkRequest>,
    caller: Caller,
    {
      claims,
      clientId,
      concurrency,
      group,
      heartbeats,
      maxResponseBytes,
      memberId,
      settings,
      streamNumber,
      topics
    }: WorkOpen
  ) {
    const { principal } = caller
    const bytesMax = Math.min(maxResponseBytes || RESPONSE_BYTES_DEFAULT, RESPONSE_BYTES_MAX)
    this.#deps = deps
    this.boundary = boundary
    this.#stream = stream
    this.#caller = caller
    this.#topics = [...new Set(topics)]
    for (const topic of topics) this.#missingTicks.set(topic, 0)
    const deadLetterTopic = settings?.entries.find(({ key }) => key === DEAD_LETTER_TOPIC_KEY)?.value
    if (deadLetterTopic && deps.access.isAuthorized(principal, 'describeTopic', deadLetterTopic)) {
      this.#missingTicks.set(deadLetterTopic, 0)
    }
    this.#sendsHeartbeats = heartbeats
    this.#concurrency = concurrency ?? 1
    this.#heardMs = deps.clock.monotonicMs()
    this.responses = new WorkResponses(bytesMax)
    this.jobs = new StreamJobs(deps.clock, this.responses, claims)
    this.#isolation = new JobIsolation(this.jobs, this.responses)
    this.#canReclaim = streamNumber !== undefined
    this.open = {
      group,
      memberId: memberId || deps.random.id(),
      principalType: principal.type,
      principalName: principal.name,
      host: principal.host ?? hostOf(caller.peer),
      canPass: true,
      maxJobBytes: bytesMax,
      clientId,
      stream: streamNumber ?? -1 - deps.random.uint32()
    }
    this.#membership = new WorkerMembership(
      deps,
      boundary,
      { worker: this.open, topics: this.#topics, clientId, settings, streamId: deps.nextStreamId() },
      {
        joined: (response) => this.#onJoined(response),
        failed: (error) => this.fail(error)
      }
    )
  }

  start(): void {
    this.checkAccess()
    if (this.#state === 'closed') return
    this.#membership.start()
    this.#stopTicks = every(this.boundary, HEARTBEAT_MS, () => this.#tick())
    this.metadataChanged()
  }

  receive({ clockMs, closing, concurrency, detach, open, settle }: WorkRequest): void {
    if (this.#state === 'closed') return
    this.#heardMs = this.#deps.clock.monotonicMs()
    this.#concurrency = concurrency ?? this.#concurrency
    this.#isWorkerClosing ||= closing === true
    this.jobs.workerClock.observe(clockMs)
    for (const settlement of settle) this.jobs.settle({ ...settlement, reason: truncateReason(settlement.reason) })
    if (detach === true) return this.fail(fault('NETWORK_EXCEPTION', 'the worker has detached from this stream'))
    const isHeartbeat = open === null && concurrency === undefined && settle.length === 0
    if (isHeartbeat && this.#sendsHeartbeats) this.responses.heartbeat()
    this.changed()
  }

  drained(): void {
    this.#isFull = false
    this.#stream.resume()
    this.changed()
  }

  /** Called when the client has half-closed the stream. The stream ends once its settlements have their results. */
  end(): void {
    if (this.#state === 'closed') return
    this.#state = 'ending'
    this.#concurrency = 0
    this.changed()
  }

  fail(error: Fault, { isMalformed = false } = {}): void {
    if (this.#state === 'closed') return
    this.#send()
    this.#stream.send({ ...emptyResponse(), status: statusOf(error) })
    if (isMalformed) this.#stream.destroy(error)
    else this.#stream.end()
    const isTemporary = isTemporaryRefusal(error.code)
    this.boundary.spawn(
      this.#close({ kind: isTemporary ? 'detached' : 'dropped', isBlameless: isTemporary && this.isAlive() })
    )
  }

  /** Called when the stream has closed. */
  close(): void {
    if (this.#state === 'closed') return
    // An expired token or a broker that shuts down is no fault of the running jobs.
    const isBlameless = this.#caller.signal.reason === AUTHENTICATION_ENDED || !this.#deps.isReady()
    const isSilent = this.#sendsHeartbeats && this.#deps.clock.monotonicMs() - this.#heardMs >= KEEPALIVE_SILENCE_MS
    if (isBlameless || isSilent) this.boundary.spawn(this.#close({ kind: 'detached', isBlameless }))
    else this.boundary.spawn(this.#close({ kind: 'dropped' }, this.#canReclaim && this.jobs.reclaimable.length > 0))
  }

  nextEpoch(): number {
    return ++this.#epoch
  }

  checkAccess(): void {
    const { access } = this.#deps
    const { principal } = this.#caller
    let error = access.authorize(principal, actionOf('Queues/Work'), this.open.group)
    for (const topic of this.#topics) error ??= access.authorize(principal, 'fetch', topic)
    if (error !== undefined) this.fail(error)
  }

  /** Points the links at the current leaders of the worker's partitions. */
  metadataChanged(): void {
    // Jobs that the worker reclaims need their links before it has joined the group.
    if (this.#state === 'closed' || (this.#state !== 'working' && this.jobs.reclaimable.length === 0)) return
    const image = this.#deps.image()
    const topics = this.#topics.map((name) => topicByName(image, name))
    if (topics.every((topic, at) => topic === this.#assignedFrom[at])) return
    this.#assignedFrom = topics
    const byLeader = new Map<number, RelayPartition[]>()
    for (const topic of topics) {
      for (const [partition, { leader }] of topic?.partitions.entries() ?? []) {
        if (leader < 0) continue
        if (!byLeader.has(leader)) byLeader.set(leader, [])
        byLeader.get(leader)!.push({ topic: topic!.name, topicId: topic!.id, partition })
      }
    }
    for (const [leader, link] of this.#links) {
      if (byLeader.has(leader)) continue
      this.#links.delete(leader)
      link.retire()
    }
    for (const [leader, partitions] of byLeader) {
      if (!this.#links.has(leader)) this.#links.set(leader, new LeaderLink(this.#deps, this, leader))
      this.#links.get(leader)!.assign(partitions)
    }
    this.changed()
  }

  isAlive(): boolean {
    return !this.#sendsHeartbeats || this.#deps.clock.monotonicMs() - this.#heardMs < SILENCE_MS
  }

  deliver(job: Job, isIsolated: boolean): StreamJob | undefined {
    if (this.jobs.size >= this.#concurrency || this.#isolation.isActive) return undefined
    const delivered = isIsolated ? this.#isolation.admit(job) : this.jobs.deliver(job)
    if (delivered === undefined) return undefined
    this.#hasDelivered = true
    if (!this.#deps.quotas.isEmpty) this.#deps.quotas.record(this.#caller, 'consumer_byte_rate', payloadBytes(job))
    return delivered
  }

  changed(): void {
    if (this.#state === 'closed') return
    this.#isolation.advance(this.#concurrency > 0 && this.isAlive())
    this.#send()
    this.#offerSlots()
    if (this.#state !== 'ending' || this.responses.unconfirmed > 0) return
    this.boundary.spawn(this.#close({ kind: 'left' }).then(() => this.#stream.end()))
  }

  #onJoined({ replaced, settingsOffset }: WorkerHeartbeatResponse): void {
    if (this.#state !== 'joining') return
    this.#state = 'working'
    this.open = { ...this.open, settingsOffset }
    this.responses.join(this.open.memberId, settingsOffset !== undefined, supports(this.#deps.image(), 'queueHolds'))
    if (replaced) this.responses.warn(replaced)
    this.metadataChanged()
    this.changed()
  }

  #send(): void {
    for (const response of this.responses.take()) {
      this.#sentMs = this.#deps.clock.monotonicMs()
      if (this.#stream.send(response)) continue
      // Stop reading requests and acquiring records while the client is not reading its responses.
      this.#isFull = true
      this.#stream.pause()
    }
  }

  /** Divides the free slots among the ready leaders. No leader gets more than its share, in case it has stalled. */
  #offerSlots(): void {
    const limit = this.#state === 'working' ? Math.min(this.#concurrency, CLAIMS_MAX - this.responses.unconfirmed) : 0
    let free = this.#isolation.isActive ? 0 : limit - this.jobs.size
    let ready = 0
    for (const link of this.#links.values()) {
      free -= link.slots
      if (link.isReady) ready++
    }
    if (free > 0 && ready > 0 && (this.#isFull || !this.isAlive() || this.#isThrottled())) free = 0
    const share = Math.ceil(this.#concurrency / ready)
    const maxBytes = Math.ceil(
      Math.min(FIRST_BATCH_BYTES, this.#deps.quotas.perSecond(this.#caller, 'consumer_byte_rate'))
    )
    for (const [leader, link] of [...this.#links]) {
      const slots = link.isReady ? Math.max(Math.min(free, share - link.slots), 0) : 0
      free -= slots
      link.flush(slots, maxBytes)
      if (slots === 0) continue
      this.#links.delete(leader)
      this.#links.set(leader, link)
    }
    // A link that still has slots may return them unused.
    for (const link of this.#links.values()) if (link.slots > 0) return
    for (const link of this.#links.values()) link.pass()
  }

  #isThrottled(): boolean {
    if (this.#quotaTimer !== undefined) return true
    const pauseMs = this.#deps.quotas.pauseMs(this.#caller, 'consumer_byte_rate', this.#throttledSinceMs)
    this.#throttledSinceMs = pauseMs === 0 ? undefined : (this.#throttledSinceMs ?? this.#deps.clock.monotonicMs())
    if (pauseMs === 0) return false
    this.#quotaTimer = this.boundary.after(pauseMs, () => {
      this.#quotaTimer = undefined
      this.changed()
    })
    return true
  }

  #tick(): void {
    this.#isolation.tick(this.#deps.clock.monotonicMs())
    const stranded = this.jobs.tick()
    for (const link of [...this.#links.values()]) link.tick()
    this.#warnOfMissingTopics()
    if (!this.#isFull && this.#deps.clock.monotonicMs() - this.#sentMs >= IDLE_MS) this.responses.heartbeat()
    const error = this.#checkSilence() ?? this.#checkBroker() ?? this.#checkStranded(stranded)
    this.#hasDelivered = false
    if (error === undefined) this.changed()
    else this.fail(error)
  }

  #checkSilence(): Fault | undefined {
    if (this.isAlive()) return undefined
    const timeoutMs = Math.max(SESSION_TIMEOUT_MS, this.#deps.shares.lockDurationMs(this.open.group))
    if (this.#deps.clock.monotonicMs() - this.#heardMs < timeoutMs) return undefined
    return fault('REQUEST_TIMED_OUT', `the worker sent no heartbeat for ${timeoutMs} ms`, 'open a new stream')
  }

  /** A broker that is not ready may not know the current leaders, so it sends an idle worker to another broker. */
  #checkBroker(): Fault | undefined {
    const isIdle = !this.#hasDelivered && this.jobs.size + this.responses.unconfirmed === 0
    if (!isIdle || this.#deps.isReady()) return undefined
    return fault('NETWORK_EXCEPTION', `broker ${this.#deps.brokerId} is not ready`, 'connect to another broker')
  }

  /** Handles the jobs whose locks this broker cannot renew. A worker that can reclaim them watches the time itself. */
  #checkStranded(jobs: readonly StreamJob[]): Fault | undefined {
    const { brokerId, clock } = this.#deps
    for (const job of jobs) {
      const { lockedUntilMs, partition, settlement, strandedTicks, topic } = job
      const isMissing = topicByName(this.#deps.image(), topic)?.partitions[partition] === undefined
      const isExpiring = !this.#canReclaim && !settlement && lockedUntilMs < clock.monotonicMs() + HEARTBEAT_MS
      if (isExpiring || (isMissing && strandedTicks >= MISSING_TOPIC_TICKS && this.#deps.isReady())) {
        this.jobs.giveUp(job)
      } else if (this.#canReclaim && strandedTicks >= STRANDED_TICKS_MAX) {
        const message = `broker ${brokerId} cannot reach the leader of ${topic}-${partition}`
        return fault('NETWORK_EXCEPTION', message, 'connect to another broker')
      }
    }
    return undefined
  }

  #warnOfMissingTopics(): void {
    const image = this.#deps.image()
    for (const [topic, before] of this.#missingTicks) {
      const ticks = image.topicIdByName.has(topic) ? 0 : before + 1
      this.#missingTicks.set(topic, ticks)
      if (ticks !== MISSING_TOPIC_TICKS) continue
      const message = `topic ${JSON.stringify(topic)} does not exist`
      this.responses.warn(statusOf(fault('UNKNOWN_TOPIC_OR_PARTITION', message, 'create it with `weir topic create`')))
    }
  }

  async #close({ isBlameless, kind }: ConsumerEnd, awaitsReconnect = false): Promise<void> {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#concurrency = 0
    this.#stopTicks()
    if (this.#quotaTimer !== undefined) this.boundary.cancel(this.#quotaTimer)
    this.#isolation.giveBack()
    const end = { kind, isBlameless: isBlameless === true || this.#isWorkerClosing }
    // A leader of release 0.3 ignores `end`.
    for (const { id, lockId } of end.isBlameless ? this.jobs.unsettled : []) {
      if (lockId === 0) this.jobs.settle({ id, outcome: JobOutcome.RETURN, reason: '' })
    }
    const closeLinks = () => {
      for (const link of this.#links.values()) link.closeWhenIdle(end)
      this.#links.clear()
    }
    if (awaitsReconnect) this.boundary.after(RECONNECT_MS, closeLinks)
    else closeLinks()
    await this.#membership.leave()
  }
}
