// The connection from a worker's broker to one partition leader. It tracks the jobs, settlements and slots that are at
// that leader, and reconnects after a failure. With every partition that it adds, it claims the worker's jobs there.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { indexPartitions, type PartitionIndex } from '../../../../src/lib/base/partition-index.ts'
import { backoffMs } from '../../../../src/lib/base/retry.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Timer } from '../../../../src/lib/ports.ts'
import type {
  Job,
  RelayedWorker,
  RelayPartition,
  RelayRequest,
  RelayResponse,
  Settlement
} from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { JobOutcome } from '../../../../src/lib/rpc/work-protocol.ts'
import type { ConsumerEnd } from '../share-types.ts'
import { connectToLeader, EMPTY_REQUEST, type RelayConnection, type RelayDependencies } from './job-relay.ts'
import { PersistentFault } from './persistent-fault.ts'
import type { JobLink, StreamJob, StreamJobs } from './stream-jobs.ts'
import type { WorkResponses } from './work-responses.ts'

const RETRY_BACKOFF = { firstMs: 10, maxMs: 250 }
/** An idle link is pinged after this many ticks without a response, and any link fails after `SILENT_TICKS_MAX`. */
const IDLE_TICKS = 4
const SILENT_TICKS_MAX = 8
/** How long a former leader may take to confirm the settlements that it has received. */
const RETIREMENT_MS = 1_000
/** The same, after the worker has gone. It delays the redelivery of the worker's jobs. */
const CLOSE_MS = 250
/** How long an isolated job is held back if the worker cannot take it. */
const ISOLATION_DELAY_MS = 250

/** The worker's stream, as seen by its links. */
export interface LinkOwner {
  readonly open: RelayedWorker
  readonly boundary: ErrorBoundary
  readonly responses: WorkResponses
  readonly jobs: StreamJobs
  /** Returns a higher `RelayPartition.epoch` with every call. */
  nextEpoch(): number
  isAlive(): boolean
  /** Sends a job to the worker. Returns undefined if the worker has no slot for it. */
  deliver(job: Job, isIsolated: boolean): StreamJob | undefined
  /** Called after the link has added to `responses`, or when its slots or readiness may have changed. */
  changed(): void
}

export class LeaderLink implements JobLink {
  readonly #deps: RelayDependencies
  readonly #owner: LinkOwner
  readonly #leader: number
  readonly #failure: PersistentFault
  /** The unsettled jobs and the unconfirmed settlements, by their id here. A job that the worker never saw is undefined. */
  readonly #jobs = new Map<number, StreamJob>()
  readonly #unconfirmed = new Map<number, StreamJob | undefined>()
  #partitions: readonly RelayPartition[] = []
  /** The partitions that the current connection has been assigned. */
  #byName: PartitionIndex<RelayPartition> = new Map()
  #connection: RelayConnection | undefined
  #settlements: Settlement[] = []
  #timer: Timer | undefined
  #failures = 0
  #silentTicks = 0
  #isRetired = false
  /** True if the leader holds back other workers until this one offers slots or passes. */
  #isAwaited = false
  #lastClaimId = 0
  #end: ConsumerEnd | undefined
  isResponsive = false
  /** True if the leader may have available records. */
  isReady = false
  /** The slots that were offered to the leader, which has not responded to the offer yet. */
  slots = 0

  constructor(deps: RelayDependencies, owner: LinkOwner, leader: number) {
    this.#deps = deps
    this.#owner = owner
    this.#leader = leader
    this.#failure = new PersistentFault(deps.clock)
  }

  /** Replaces the partitions to read. */
  assign(partitions: readonly RelayPartition[]): void {
    const previous = this.#partitions
    const isSame = ({ partition, topicId }: RelayPartition, at: number) =>
      partition === previous[at]!.partition && topicId === previous[at]!.topicId
    if (partitions.length === previous.length && partitions.every(isSame)) return
    this.#partitions = partitions
    if (this.#connection !== undefined) this.#sendAssignment()
    else if (this.#timer === undefined) this.#connect()
  }

  /** Queues a settlement for the next `flush`. */
  settle(job: StreamJob): void {
    job.sendings++
    this.#jobs.delete(job.leaderId)
    this.#unconfirmed.set(job.leaderId, job)
    this.#settlements.push({ ...job.settlement!, id: job.leaderId })
  }

  /** Sends the queued settlements and an offer of `slots` in one message, so that they share a coordinator write. */
  flush(slots: number, maxBytes: number): void {
    if (slots > 0) this.#isAwaited = false
    if (slots === 0 && this.#settlements.length === 0) return
    const settle = this.#settlements
    this.#settlements = []
    this.slots += slots
    this.#send({ settle, slots, maxBytes })
  }

  /** Lets the leader give this worker's turn to others, if it is waiting for slots. */
  pass(): void {
    if (this.#isAwaited) this.#send({ passes: true })
    this.#isAwaited = false
  }

  /** Called once a second. */
  tick(): void {
    this.isResponsive = false
    if (this.#connection === undefined) return
    if (++this.#silentTicks > SILENT_TICKS_MAX) return this.#onFailure(`no response for ${SILENT_TICKS_MAX} s`)
    const isBusy = this.#jobs.size + this.#unconfirmed.size + this.slots > 0
    if (isBusy || this.#silentTicks >= IDLE_TICKS) this.#send({ ping: true })
  }

  /** Closes the link to a broker that leads none of the partitions, after it has confirmed its settlements. */
  retire(): void {
    this.#isRetired = true
    this.#end = { kind: 'detached', isBlameless: true }
    if (this.#isIdle && this.#jobs.size === 0) return this.#disconnect(this.#fault('it is no longer the leader'))
    // The broker may not know yet that it has been replaced. It would count the attempts if the link just closed.
    this.assign([])
    this.#timer = this.#owner.boundary.after(RETIREMENT_MS, () => {
      this.#onFailure('it is no longer the leader')
    })
  }

  /** Closes the link once the jobs that are on their way have been returned, so that their attempts do not count. */
  closeWhenIdle(end: ConsumerEnd): void {
    this.#end = end
    this.#isRetired = true
    this.flush(0, 0)
    if (this.#isIdle) this.#close()
    else this.#timer = this.#owner.boundary.after(CLOSE_MS, () => this.#close())
  }

  get #isIdle(): boolean {
    return this.slots + this.#unconfirmed.size === 0
  }

  #close(): void {
    if (this.#timer !== undefined) this.#owner.boundary.cancel(this.#timer)
    this.#timer = undefined
    this.#connection?.close(this.#end)
    this.#connection = undefined
  }

  #connect(): void {
    const { boundary, open } = this.#owner
    this.#silentTicks = 0
    this.#connection = connectToLeader(this.#deps, boundary, this.#leader, open, {
      response: (response) => this.#onResponse(response),
      failure: (reason) => this.#onFailure(reason)
    })
    this.#sendAssignment()
  }

  #sendAssignment(): void {
    const epoch = this.#owner.nextEpoch()
    const partitions = this.#partitions.map((partition) => {
      const known = this.#byName.get(partition.topic)?.get(partition.partition)
      return known?.topicId === partition.topicId ? known : { ...partition, epoch }
    })
    this.#byName = indexPartitions(partitions, ({ topic }) => topic)
    for (const [id, job] of this.#jobs) if (this.#epochOf(job) >= epoch) this.#unlink(id, job)
    for (const [id, job] of this.#unconfirmed) if (job && this.#epochOf(job) >= epoch) this.#unlink(id, job)
    const claimed = this.#owner.jobs.reclaimable.filter((job) => this.#epochOf(job) === epoch)
    const claims = claimed.map((job) => {
      const { lockId, offset, partition, topic } = job
      this.#link(--this.#lastClaimId, job)
      return { id: job.leaderId, topic, partition, offset, lockId }
    })
    this.#send({ assignment: { partitions, claims } })
    const settled = claimed.filter(({ settlement }) => settlement !== undefined)
    for (const job of settled) this.settle(job)
    this.flush(0, 0)
  }

  /** Returns Infinity if the partition is not assigned. */
  #epochOf({ partition, topic }: Pick<Job, 'partition' | 'topic'>): number {
    return this.#byName.get(topic)?.get(partition)?.epoch ?? Infinity
  }

  #link(leaderId: number, job: StreamJob): void {
    job.link = this
    job.leaderId = leaderId
    this.#jobs.set(leaderId, job)
  }

  /** Leaves a job to the link that claims it next. Without a stored lock, it is lost unless it is already settled. */
  #unlink(leaderId: number, job: StreamJob): void {
    if (this.#jobs.delete(leaderId) && job.lockId === 0) this.#owner.jobs.lose(job)
    if (job.lockId !== 0 && this.#isLinked(leaderId, job)) job.link = undefined
  }

  #isLinked(leaderId: number, job: StreamJob | undefined): job is StreamJob {
    return job?.link === this && job.leaderId === leaderId
  }

  #send(fields: Partial<RelayRequest>): void {
    const clockMs = Math.floor(this.#deps.clock.monotonicMs())
    this.#connection?.send({ ...EMPTY_REQUEST, isAlive: this.#owner.isAlive(), clockMs, ...fields })
  }

  #onResponse(response: RelayResponse): void {
    const { epoch = Number.MAX_SAFE_INTEGER, isAwaited, isolated, isReady, jobs, slots, warnings } = response
    const { responses } = this.#owner
    this.#silentTicks = 0
    this.#failures = 0
    this.#failure.clear()
    this.isResponsive = true
    this.isReady = isReady
    this.#isAwaited = isAwaited === true || (this.#isAwaited && isReady)
    this.slots -= slots
    this.#applyResults(response)
    for (const warning of warnings) responses.warn(warning)
    for (const job of jobs) this.#deliver(job, isolated.includes(job.id), epoch)
    if (this.#isRetired && this.#isIdle) this.#close()
    else if (this.#isRetired) this.flush(0, 0)
    this.#owner.changed()
  }

  /** A job that the leader sent before it received the partition's claims has been released by them. */
  #deliver(job: Job, isIsolated: boolean, epoch: number): void {
    const delivered = this.#epochOf(job) <= epoch ? this.#owner.deliver(job, isIsolated) : undefined
    if (delivered !== undefined) return this.#link(job.id, delivered)
    const delay = isIsolated ? { delayMs: ISOLATION_DELAY_MS } : {}
    this.#unconfirmed.set(job.id, undefined)
    this.#settlements.push({ id: job.id, outcome: JobOutcome.RETURN, reason: '', ...delay })
  }

  #applyResults({ canceled, confirmed, failed, lost, renewed }: RelayResponse): void {
    const { jobs } = this.#owner
    for (const id of confirmed) {
      const job = take(this.#unconfirmed, id)
      if (job !== undefined) jobs.confirm(job)
    }
    for (const { id, status } of failed) {
      const job = take(this.#unconfirmed, id)
      if (this.#isLinked(id, job)) jobs.fail(job, status)
    }
    for (const id of lost) {
      const job = take(this.#jobs, id)
      if (job !== undefined) jobs.lose(job)
    }
    for (const { id, lockedUntilMs } of renewed) {
      const job = this.#jobs.get(id)
      if (job !== undefined) jobs.renew(job, lockedUntilMs)
    }
    for (const id of canceled) {
      const job = this.#jobs.get(id)
      if (job !== undefined) jobs.cancel(job)
    }
  }

  #onFailure(reason: string): void {
    const error = this.#fault(reason)
    this.#end = undefined
    this.#disconnect(error)
    if (!this.#isRetired) {
      if (this.#failure.isDue()) this.#owner.responses.warn(statusOf(error))
      const waitMs = backoffMs(RETRY_BACKOFF, this.#failures++, this.#deps.random)
      this.#timer = this.#owner.boundary.after(waitMs, () => {
        this.#timer = undefined
        this.#connect()
      })
    }
    this.#owner.changed()
  }

  #disconnect(error: Fault): void {
    this.#close()
    for (const [id, job] of this.#jobs) this.#unlink(id, job)
    for (const [id, job] of this.#unconfirmed) {
      if (job?.lockId === 0) this.#owner.jobs.fail(job, statusOf(error))
      else if (job !== undefined) this.#unlink(id, job)
    }
    this.#unconfirmed.clear()
    this.#byName = new Map()
    this.#settlements = []
    this.isReady = false
    this.slots = 0
  }

  #fault(reason: string): Fault {
    return fault(
      'NETWORK_EXCEPTION',
      `broker ${this.#deps.brokerId} lost its link to broker ${this.#leader}: ${reason}`
    )
  }
}

function take<Value>(map: Map<number, Value>, id: number): Value | undefined {
  const value = map.get(id)
  map.delete(id)
  return value
}
