// A partition leader's side of a worker. It follows the worker's assignment, applies its settlements, and renews its
// locks. `JobAcquirer` fills its slots. The worker's broker calls it directly or through `Replica.RelayJobs`.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { indexedItems, indexPartitions, type PartitionIndex } from '../../../../src/lib/base/partition-index.ts'
import { principalText, type Principal } from '../../../../src/lib/base/principal.ts'
import { Priority } from '../../../../src/lib/base/scheduler.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Timer } from '../../../../src/lib/ports.ts'
import type {
  RelayAssignment,
  RelayedWorker,
  RelayPartition,
  RelayRequest,
  RelayResponse,
  Settlement
} from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { JOB_NOT_HELD, JobOutcome } from '../../../../src/lib/rpc/work-protocol.ts'
import type { Acknowledgement, Acquisition, ConsumerEnd, PartitionId, ShareConsumer } from '../share-types.ts'
import { HeldJobs, partitionKey, type HeldJob, type JobHolder } from './held-jobs.ts'
import { JobAcquirer, PARTITIONS_PER_ROUND, type JobDependencies, type PendingResponse } from './job-acquirer.ts'
import { PeerClock } from './peer-clock.ts'

/** Locks are renewed only if the worker was reported alive within this time. Reports arrive every second. */
const ALIVE_MS = 2_500
const RENEWAL_CHECK_MS = 1_000
const NO_RECORDS = { maxRecords: 0, isStrict: true, maxBytes: 0, atLeastOneBatch: false }

const ACKNOWLEDGE_TYPES: Readonly<Record<number, Acknowledgement['type']>> = {
  [JobOutcome.ACCEPT]: 'accept',
  [JobOutcome.RETRY]: 'release',
  [JobOutcome.REJECT]: 'reject',
  [JobOutcome.RETURN]: 'return'
}

export class JobSource {
  readonly #deps: JobDependencies
  readonly #boundary: ErrorBoundary
  readonly #open: RelayedWorker
  readonly #principal: Principal
  readonly #send: (response: RelayResponse) => void
  readonly #consumer: ShareConsumer
  readonly #acquirer: JobAcquirer
  readonly #holder: JobHolder
  readonly #relayClock: PeerClock
  /** The unsettled jobs by id, and all jobs by the key of their partition. */
  readonly #held = new Map<number, HeldJob>()
  readonly #lists = new Map<string, HeldJobs>()
  #partitions: PartitionIndex<RelayPartition> = new Map()
  #nextId = 1
  #epoch = 0
  #isReportedReady = false
  #aliveMs = -Infinity
  #response: PendingResponse | undefined
  #renewalTimer: Timer | undefined
  #isClosed = false

  constructor(
    deps: JobDependencies,
    boundary: ErrorBoundary,
    open: RelayedWorker,
    send: (response: RelayResponse) => void
  ) {
    this.#deps = deps
    this.#boundary = boundary
    this.#open = open
    this.#send = send
    this.#principal = principalOf(open)
    this.#relayClock = new PeerClock(deps.clock)
    this.#consumer = deps.shares.open({
      groupId: open.group,
      memberId: open.memberId,
      clientId: open.clientId ?? '',
      principal: principalText(this.#principal),
      protocol: 'grpc',
      settingsOffset: open.settingsOffset,
      onReady: boundary.guard((id) => {
        this.#acquirer.markReady(id)
      }),
      onCanceled: boundary.guard((id, offset) => this.#lists.get(partitionKey(id))?.onCanceled(offset)),
      onLocksLost: boundary.guard((id, ranges) => {
        const list = this.#lists.get(partitionKey(id))
        if (ranges !== undefined) return list?.onLocksLost(ranges)
        list?.onClosed()
        this.#acquirer.retryLater(id)
      })
    })
    this.#holder = {
      clock: deps.clock,
      boundary,
      consumer: this.#consumer,
      principal: this.#principal,
      stream: open.stream ?? 0,
      jobs: this.#held,
      nextId: () => this.#nextId++,
      settled: (id, error) => {
        if (error === undefined) this.#respond().confirmed.push(id)
        else this.#respond().failed.push({ id, status: statusOf(error) })
      },
      renewed: (id, untilMs) =>
        this.#respond().renewed.push({ id, lockedUntilMs: this.#relayClock.translate(untilMs) }),
      lost: (id) => this.#respond().lost.push(id),
      canceled: (id) => this.#respond().canceled.push(id)
    }
    this.#acquirer = new JobAcquirer(deps, this.#holder, {
      open,
      relayClock: this.#relayClock,
      reclaim: (id) => this.#reclaim(id),
      hold: (list, acquisition) => this.#hold(list, acquisition),
      respond: () => this.#respond(),
      reportReady: () => {
        if (!this.#isReportedReady) this.#respond()
      }
    })
  }

  receive({ assignment, clockMs, isAlive, maxBytes, passes, ping, settle, slots }: RelayRequest): void {
    if (this.#isClosed) return
    this.#relayClock.observe(clockMs)
    if (isAlive) this.#aliveMs = this.#deps.clock.monotonicMs()
    if (ping) this.#respond()
    if (settle.length > 0) this.#settle(settle)
    if (assignment !== null) this.#assign(assignment)
    if (passes === true) this.#acquirer.pass()
    if (slots > 0) this.#acquirer.offer(slots, maxBytes)
  }

  close(end: ConsumerEnd = { kind: 'detached' }): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#acquirer.close()
    if (this.#renewalTimer !== undefined) this.#boundary.cancel(this.#renewalTimer)
    for (const list of this.#lists.values()) list.close()
    this.#consumer.close(end)
  }

  #assign({ claims, partitions }: RelayAssignment): void {
    const previous = this.#partitions
    this.#partitions = indexPartitions(partitions, ({ topicId }) => topicId)
    for (const [key, list] of this.#lists) {
      if (includes(this.#partitions, list.partition)) continue
      this.#lists.delete(key)
      list.unassign()
    }
    const removed = indexedItems(previous).filter((id) => this.#assigned(id) === undefined)
    const added = partitions.filter((partition) => !includes(previous, partition))
    for (const { epoch = 0 } of added) this.#epoch = Math.max(this.#epoch, epoch)
    const addedByName = indexPartitions(claims.length === 0 ? [] : added, ({ topic }) => topic)
    for (const claim of claims) {
      const partition = addedByName.get(claim.topic)?.get(claim.partition)
      if (partition !== undefined) this.#listOf(partition).addClaim(claim)
    }
    this.#reconcile(removed.concat(added), 0)
  }

  #listOf(partition: RelayPartition): HeldJobs {
    return getOrCreate(this.#lists, partitionKey(partition), () => new HeldJobs(this.#holder, partition))
  }

  #reclaim(id: PartitionId): HeldJobs | undefined {
    const partition = this.#assigned(id)
    const list = partition && this.#listOf(partition)
    if (list === undefined || !list.mustReclaim) return list
    const result = list.reclaim()
    if (!result.ok) this.#acquirer.retryLater(list.partition, result.fault)
    if (!result.ok || !result.value) return undefined
    this.#renew([list])
    return list
  }

  #hold(list: HeldJobs, acquisition: Acquisition): readonly HeldJob[] {
    const held = list.addAcquired(acquisition)
    if (this.#lists.get(partitionKey(list.partition)) !== list) list.dismiss(held)
    this.#scheduleRenewal()
    return held
  }

  #assigned({ partition, topicId }: PartitionId): RelayPartition | undefined {
    return this.#partitions.get(topicId)?.get(partition)
  }

  /** Starts or stops reading the changed partitions, in slices. Each slice follows the latest assignment. */
  #reconcile(changed: readonly PartitionId[], from: number): void {
    if (this.#isClosed) return
    const end = from + PARTITIONS_PER_ROUND
    for (const id of changed.slice(from, end)) {
      this.#acquirer.forget(id)
      this.#consumer.forget(id)
      if (this.#assigned(id) === undefined) continue
      this.#acquirer.markReady(id)
      // Give the queue a position even if the worker has no free slot, so that its backlog is counted. After an error,
      // the first acquisition loads the partition.
      this.#boundary.spawn(this.#consumer.acquire(this.#principal, id, NO_RECORDS))
    }
    if (end >= changed.length) return
    this.#boundary.schedule({ priority: Priority.client, run: () => this.#reconcile(changed, end) })
  }

  #settle(settlements: readonly Settlement[]): void {
    const byList = new Map<HeldJobs, HeldJob[]>()
    for (const { delayMs: shortDelayMs, id, longDelayMs, outcome, reason } of settlements) {
      const delayMs = longDelayMs ?? shortDelayMs
      const job = this.#held.get(id)
      const type = ACKNOWLEDGE_TYPES[outcome]
      if (job === undefined || type === undefined) {
        this.#holder.settled(id, JOB_NOT_HELD)
        continue
      }
      this.#held.delete(id)
      // A worker returns a job just before its lock expires. Without renewals, every delivery would end that way.
      const isOutOfTime = job.isRenewalRefused && type === 'return' && reason !== '' && delayMs === undefined
      job.outcome = { type: isOutOfTime ? 'release' : type, delayMs, reason: reason === '' ? undefined : reason }
      getOrCreate(byList, job.list, () => []).push(job)
    }
    for (const [list, jobs] of byList) list.settle(jobs)
  }

  #renew(lists: Iterable<HeldJobs>): void {
    const { clock, shares } = this.#deps
    if (clock.monotonicMs() - this.#aliveMs <= ALIVE_MS) {
      for (const list of lists) list.renew(shares.lockDurationMs(this.#open.group))
    }
    this.#scheduleRenewal()
  }

  #scheduleRenewal(): void {
    if (this.#renewalTimer !== undefined || this.#held.size === 0 || this.#isClosed) return
    const delayMs = Math.min(this.#deps.shares.lockDurationMs(this.#open.group) / 6, RENEWAL_CHECK_MS)
    this.#renewalTimer = this.#boundary.after(delayMs, () => {
      this.#renewalTimer = undefined
      this.#renew(new Set(Array.from(this.#held.values(), ({ list }) => list)))
    })
  }

  /** Returns the next response, which is sent in a later tick, so that it combines the results of one write. */
  #respond(): PendingResponse {
    if (this.#response !== undefined) return this.#response
    const response: PendingResponse = {
      jobs: [],
      confirmed: [],
      failed: [],
      lost: [],
      renewed: [],
      canceled: [],
      warnings: [],
      isolated: [],
      slots: 0
    }
    this.#response = response
    this.#boundary.soon(() => {
      this.#response = undefined
      if (this.#isClosed) return
      const jobs = response.jobs.filter(({ id }) => {
        const held = this.#held.get(id)
        if (held !== undefined) held.isSent = true
        return held !== undefined
      })
      this.#isReportedReady = this.#acquirer.isReady
      // V8 creates a new hidden class each time that a property is added to a spread copy.
      this.#send(Object.assign(response, { jobs, epoch: this.#epoch, isReady: this.#isReportedReady }))
    })
    return response
  }
}

export function principalOf({ host, principalName: name, principalType: type }: RelayedWorker): Principal {
  return host === '' ? { type, name } : { type, name, host }
}

function includes(index: PartitionIndex<RelayPartition>, { epoch, partition, topicId }: RelayPartition): boolean {
  const found = index.get(topicId)?.get(partition)
  return found !== undefined && found.epoch === epoch
}
