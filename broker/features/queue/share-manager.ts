// Holds the share partitions of this broker. One is loaded when a consumer first asks for its records, and is unloaded
// when it has had no consumer for a while.

import { ownerDigest } from '../../../src/lib/authentication/owner-digest.ts'
import { noop, withTimeout, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import {
  errFrom,
  ErrorCode,
  fault,
  ok,
  throwIf,
  valueOf,
  type Fault,
  type Result
} from '../../../src/lib/base/error-code.ts'
import { LogThrottle } from '../../../src/lib/base/log-throttle.ts'
import { RESERVE_SHARES, type TableBudget } from '../../../src/lib/base/memory/table-budget.ts'
import { NODE, type Principal } from '../../../src/lib/base/principal.ts'
import { Priority } from '../../../src/lib/base/scheduler.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Timer } from '../../../src/lib/ports.ts'
import type { RedriveStepId } from '../../../src/lib/rpc/messages.ts'
import { authorizeAndFindLeader } from '../../replica/lookup.ts'
import type { Partition } from '../../replica/partition.ts'
import { BatchCache } from './batch-reader.ts'
import { DeliveryGate, type DeliveryGateDependencies } from './delivery-gate.ts'
import { LoadedHolds } from './hold/loaded-holds.ts'
import type { Holder } from './partition-locks.ts'
import { cancelShareJob, retryShareJob } from './jobs/job-changes.ts'
import type { JobView, JobViews } from './jobs/job-view.ts'
import type { ChangedJob, ExpectedJob } from './job-types.ts'
import { notHeld, SharePartition, type SharePartitionDependencies } from './share-partition.ts'
import type {
  DeliveryStatus,
  IndexEntry,
  OffsetRange,
  PartitionId,
  ShareConsumer,
  ShareConsumerOptions,
  SharePartitionStatus,
  Shares
} from './share-types.ts'

export type ShareManagerDependencies = Omit<
  SharePartitionDependencies,
  'batchCache' | 'loadedHolds' | 'nextTick' | 'mayWarn'
> &
  Pick<DeliveryGateDependencies, 'requestPermits'> & { readonly tables: TableBudget }

const SWEEP_MS = 10_000
const SWEPT_PER_TURN = 200
/** The measured memory of a share partition without jobs. */
const PARTITION_BYTES = 16_000
const EVICT_EVERY_MS = 1_000
const WARN_EVERY_MS = 10_000
/** After a share partition has failed to load, requests get the same error for this long. */
const LOAD_FAULT_MS = 200
const LOAD_TIMEOUT_MS = 2_000
/** Longer than the interval of the queue metrics, so that they do not load and scan a partition each time. */
const KEEP_VIEWED_MS = 60_000
/** How long a view waits for the scan of new records. */
const CATCH_UP_MS = 200
const SHUTTING_DOWN = fault('NOT_LEADER_OR_FOLLOWER', 'this broker is shutting down')
const CONSUMER_CLOSED = fault('SHARE_SESSION_NOT_FOUND', 'the session has been closed')
const SETTINGS_PENDING = fault(
  'NOT_LEADER_OR_FOLLOWER',
  "the leader has not received the queue's settings yet",
  'retry'
)
const UNLOADED = fault('COORDINATOR_NOT_AVAILABLE', 'the delivery state was unloaded', 'retry')

export class ShareManager implements Shares, JobViews {
  readonly batchCache = new BatchCache()
  readonly loadedHolds = new LoadedHolds()
  readonly #deps: SharePartitionDependencies & DeliveryGateDependencies
  readonly #boundary: ErrorBoundary
  /** Includes closed share partitions until they are replaced or swept. */
  readonly #partitions = new StringMap<SharePartition>()
  readonly #gates = new WeakMap<SharePartition, DeliveryGate<Holder>>()
  #groupConfigs: unknown
  readonly #viewedUntilMs = new WeakMap<SharePartition, number>()
  #tick: Promise<void> | undefined
  #sweep: Timer | undefined
  #isClosed = false
  readonly #tables: TableBudget
  #evictedMs = -Infinity

  constructor(deps: ShareManagerDependencies) {
    const warnings = new LogThrottle<string>(WARN_EVERY_MS)
    this.#boundary = new ErrorBoundary(deps, { task: 'share partitions' })
    this.#tables = deps.tables
    const partitions = this.#partitions
    deps.tables.add('sharePartitions', {
      get entries() {
        return partitions.size
      },
      get bytes() {
        return partitions.size * PARTITION_BYTES
      }
    })
    this.#deps = {
      ...deps,
      batchCache: this.batchCache,
      loadedHolds: this.loadedHolds,
      mayWarn: (kind) => warnings.allows(kind, deps.clock.monotonicMs()),
      nextTick: () =>
        (this.#tick ??= yieldToEventLoop(deps.timers).then(() => {
          this.#tick = undefined
        }))
    }
  }

  open(options: ShareConsumerOptions): ShareConsumer {
    const { clientId = '', groupId, memberId, protocol } = options
    const attached = new Map<string, SharePartition>()
    /** The partitions whose state has been verified since this consumer started reading them. */
    const verified = new Set<string>()
    let isOpen = true
    const holder: Holder = {
      protocol,
      memberId,
      clientId,
      owner: ownerDigest(options.principal ?? '', memberId),
      onReady: this.#boundary.guard((id) => {
        if (isOpen) options.onReady(id)
      }),
      onCanceled: this.#boundary.guard((id, offset) => options.onCanceled?.(id, offset)),
      onLocksLost: this.#boundary.guard((id, ranges) => options.onLocksLost?.(id, ranges)),
      onClosed: this.#boundary.guard((id) => {
        attached.delete(keyOf(id))
        options.onLocksLost?.(id)
      })
    }
    const attach = (principal: Principal, id: PartitionId): Result<SharePartition> => {
      if (this.#deps.image().offset < (options.settingsOffset ?? -1)) return errFrom(SETTINGS_PENDING)
      const found = isOpen ? this.#load(principal, groupId, id, protocol) : errFrom(CONSUMER_CLOSED)
      if (!found.ok) return found
      const key = keyOf(id)
      const share = found.value
      attached.set(key, share)
      share.attach(holder)
      if (!verified.has(key)) share.verify()
      verified.add(key)
      return found
    }
    return {
      acquire: (principal, id, limits) => {
        const found = attach(principal, id)
        return found.ok ? this.#gates.get(found.value)!.acquire(holder, limits) : Promise.resolve(found)
      },
      reclaim: (principal, id, epoch, claims) => {
        const found = attach(principal, id)
        return found.ok ? ok(found.value.reclaim(holder, epoch, claims)) : found
      },
      acknowledge: async (principal, id, acks) => {
        const found = this.#findLeader(principal, id)
        if (!found.ok) return found.fault
        // As in Kafka, any member may acknowledge the offsets below the start offset, which changes nothing.
        const share = protocol === 'kafka' ? this.#partitions.get(keyOf(id, groupId)) : attached.get(keyOf(id))
        const error = await (share?.acknowledge(holder, acks) ?? notHeld())
        return error && asLeadershipFault(error)
      },
      forget: (id) => {
        verified.delete(keyOf(id))
        attached.get(keyOf(id))?.stopNotifying(holder)
      },
      close: (end = { kind: 'left' }) => {
        isOpen = false
        for (const share of attached.values()) share.detach(holder, end)
        attached.clear()
      }
    }
  }

  get letters(): ShareManagerDependencies['letters'] {
    return this.#deps.letters
  }

  lockDurationMs(groupId: string): number {
    return this.#deps.settingsOf(groupId).lockDurationMs
  }

  statusOf(groupId: string, id: PartitionId): (SharePartitionStatus & DeliveryStatus) | undefined {
    const share = this.#partitions.get(keyOf(id, groupId))
    const status = share?.status
    return status && { ...status, ...this.#gates.get(share)!.status }
  }

  availableIn(groupId: string, id: PartitionId): number {
    const { isPaused, rateLimit } = this.#deps.settingsOf(groupId)
    const ready = this.#partitions.get(keyOf(id, groupId))?.readyCount ?? 0
    return isPaused ? 0 : Math.min(ready, rateLimit?.max ?? Infinity)
  }

  metadataChanged(): void {
    const { groups } = this.#deps.image().configs
    if (groups === this.#groupConfigs) return
    this.#groupConfigs = groups
    for (const share of this.#partitions.values()) this.#gates.get(share)!.settingsChanged()
  }

  resume(groupId: string, id: PartitionId): void {
    this.#load(NODE, groupId, id, 'kafka')
  }

  viewOf(groupId: string, id: PartitionId): JobView | undefined {
    const view = this.#partitions.get(keyOf(id, groupId))?.view
    return view?.ok === true ? view.value : undefined
  }

  async openView(groupId: string, id: PartitionId, asWorker = false, mayReload = true): Promise<JobView> {
    const share = valueOf(this.#load(NODE, groupId, id, asWorker ? 'grpc' : 'kafka'))
    this.#viewedUntilMs.set(share, this.#deps.clock.monotonicMs() + KEEP_VIEWED_MS)
    await share.whenLoaded(LOAD_TIMEOUT_MS)
    if (asWorker) share.useWorkerDefaults()
    const { view } = share
    const error = view.ok ? await view.value.writer.confirm() : view.fault
    // The queue may have been reset since the state was loaded.
    if (share.isClosed && mayReload) return this.openView(groupId, id, asWorker, false)
    throwIf(error && asLeadershipFault(error))
    await withTimeout(this.#boundary, valueOf(view).schedule.catchUp(), CATCH_UP_MS, () => new Error()).catch(noop)
    return valueOf(share.view)
  }

  async changeJob(
    groupId: string,
    id: PartitionId,
    offset: number,
    change: 'retry' | 'cancel',
    { isForWorkers, ...expected }: ExpectedJob & { readonly isForWorkers?: boolean | undefined } = {}
  ): Promise<ChangedJob | undefined> {
    const view = await this.openView(groupId, id, isForWorkers)
    return (change === 'retry' ? retryShareJob : cancelShareJob)(view, offset, expected)
  }

  async requeue(
    principal: Principal,
    groupId: string,
    id: PartitionId,
    ranges: readonly OffsetRange[],
    forgotten = 0,
    copies: readonly IndexEntry[] = []
  ): Promise<Result<number>> {
    const found = this.#load(principal, groupId, id, 'kafka')
    if (!found.ok) return found
    await found.value.whenLoaded(LOAD_TIMEOUT_MS)
    const offsets = ranges.map(({ first }) => first)
    const copyOf = new Map(copies.map((copy) => [copy.offset, copy]))
    const due = await found.value.deadJobs.readDueTimes(offsets.map((offset) => copyOf.get(offset) ?? { offset }))
    const changed = await found.value.changeDeadJobs((jobs) => jobs.redriveUnindexed(offsets, copies, forgotten, due))
    if (!changed.ok) return errFrom(asLeadershipFault(changed.fault))
    const error = await changed.value.stored
    return error === undefined ? ok(changed.value.outcome) : errFrom(asLeadershipFault(error))
  }

  async redriveOldest(
    groupId: string,
    id: PartitionId,
    limit: number,
    step?: RedriveStepId
  ): ReturnType<Shares['redriveOldest']> {
    const found = this.#load(NODE, groupId, id, 'kafka')
    if (!found.ok) return found
    await found.value.whenLoaded(LOAD_TIMEOUT_MS)
    const { chunk, due, expired } = await found.value.deadJobs.prepareRedrive(limit)
    const changed = await found.value.changeDeadJobs((jobs) =>
      jobs.redriveSteps.once(step, expired, () => {
        const { deleted, fault: error, offsets } = jobs.redriveOldest(limit, chunk, due)
        const handled = [...offsets, ...deleted.map(({ offset }) => offset)]
        return { redriven: offsets.length, deleted, offsets: handled, fault: error }
      })
    )
    if (!changed.ok) return errFrom(asLeadershipFault(changed.fault))
    return ok({ ...changed.value.outcome, stored: changed.value.stored })
  }

  close(): void {
    this.#isClosed = true
    if (this.#sweep !== undefined) this.#boundary.cancel(this.#sweep)
    for (const share of this.#partitions.values()) {
      share.close(SHUTTING_DOWN)
      this.#gates.get(share)!.close()
    }
    this.#partitions.clear()
  }

  #findLeader(principal: Principal, id: PartitionId): Result<Partition> {
    if (this.#isClosed) return errFrom(SHUTTING_DOWN)
    const topic = this.#deps.image().topics.get(id.topicId)?.name ?? ''
    return authorizeAndFindLeader(this.#deps, principal, 'fetch', {
      topicId: id.topicId,
      partition: id.partition,
      topic,
      leaderEpoch: -1
    })
  }

  /** Returns the share partition, which may still be loading. */
  #load(principal: Principal, groupId: string, id: PartitionId, protocol: Holder['protocol']): Result<SharePartition> {
    const found = this.#findLeader(principal, id)
    if (!found.ok) return found
    const key = keyOf(id, groupId)
    const known = this.#partitions.get(key)
    if (known?.isClosed === false) return ok(known)
    const failure = known?.loadFault(found.value, this.#deps.clock.monotonicMs() - LOAD_FAULT_MS)
    if (failure !== undefined) return errFrom(asLeadershipFault(failure))
    const exceeded = known === undefined ? this.#makeRoom() : undefined
    if (exceeded !== undefined) return errFrom(exceeded)
    const share = new SharePartition(this.#deps, groupId, found.value, protocol)
    this.#partitions.set(key, share)
    this.#gates.set(share, new DeliveryGate(this.#deps, this.#boundary, groupId, share))
    this.#scheduleSweep()
    return ok(share)
  }

  /** Unloads unused share partitions ahead of the sweep if memory is short. Returns an error if that does not suffice. */
  #makeRoom(): Fault | undefined {
    const tables = this.#tables
    if (tables.hasRoom('sharePartitions')) return undefined
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs - this.#evictedMs >= EVICT_EVERY_MS) {
      this.#evictedMs = nowMs
      let count = 0
      for (const [key, share] of this.#partitions) {
        if (this.#unloadIfUnused(key, share) && ++count === SWEPT_PER_TURN) break
      }
      tables.countEvictions('sharePartitions', count)
    }
    // A new leader cannot tell the queues that it takes over from new ones, so all of them may use the reserve.
    if (tables.hasRoom('sharePartitions', tables.limitBytes('sharePartitions') * RESERVE_SHARES)) return undefined
    tables.countRejection('sharePartitions')
    return fault(
      'COORDINATOR_NOT_AVAILABLE',
      `this broker already has ${this.#partitions.size} queue partitions in use (limit: ${tables.memoryLimitText('sharePartitions')})`,
      'use fewer queues or partitions, or increase memory.budget.bytes'
    )
  }

  #unloadIfUnused(key: string, share: SharePartition): boolean {
    const isViewed = (this.#viewedUntilMs.get(share) ?? -Infinity) > this.#deps.clock.monotonicMs()
    if (share.isUnused && !isViewed) share.close(UNLOADED)
    return share.isClosed && this.#partitions.delete(key)
  }

  #scheduleSweep(): void {
    this.#sweep ??= this.#boundary.after(SWEEP_MS, () => {
      this.#sweep = undefined
      this.#sweepFrom([...this.#partitions.keys()], 0)
    })
  }

  #sweepFrom(keys: readonly string[], from: number): void {
    const end = from + SWEPT_PER_TURN
    for (const key of keys.slice(from, end)) {
      const share = this.#partitions.get(key)
      if (share !== undefined && !this.#unloadIfUnused(key, share)) share.verify()
    }
    if (end < keys.length) this.#boundary.schedule({ priority: Priority.client, run: () => this.#sweepFrom(keys, end) })
    else if (this.#partitions.size > 0) this.#scheduleSweep()
  }
}

function keyOf({ partition, topicId }: PartitionId, groupId = ''): string {
  return `${topicId} ${partition} ${groupId}`
}

/** As in Kafka, a fenced state is reported as a leader change, after which clients refresh their metadata and retry. */
function asLeadershipFault(error: Fault): Fault {
  const isFenced = error.code === ErrorCode.FENCED_LEADER_EPOCH || error.code === ErrorCode.FENCED_STATE_EPOCH
  return isFenced ? fault('NOT_LEADER_OR_FOLLOWER', error.message, 'retry') : error
}
