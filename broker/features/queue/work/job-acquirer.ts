// Fills the slots that a worker's broker offers to a partition leader: it acquires records and decodes them into jobs.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { TaskQueue } from '../../../../src/lib/base/task-queue.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Clock, Timer } from '../../../../src/lib/ports.ts'
import type { FailedSettlement, Job, RelayedWorker, RenewedLock, Status } from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { CONCURRENCY_MAX } from '../../../../src/lib/rpc/work-protocol.ts'
import type { RecompressBatch } from '../../../replica/produce/batch-recompression.ts'
import { FIRST_BATCH_BYTES, RecordDecoder } from '../../../replica/fetch/record-decoder.ts'
import type { Acquisition, PartitionId, Shares } from '../share-types.ts'
import { partitionKey, RETRY_MS, type HeldJob, type HeldJobs, type JobHolder } from './held-jobs.ts'
import { decodeJobs } from './job-decoder.ts'
import type { PeerClock } from './peer-clock.ts'
import { PersistentFault } from './persistent-fault.ts'
import type { WorkerTurn, WorkerTurns } from './worker-turns.ts'

/** The number of partitions that one acquisition round tries, which bounds the time that it blocks the event loop. */
export const PARTITIONS_PER_ROUND = 200

export interface JobDependencies {
  readonly clock: Clock
  readonly shares: Shares
  readonly turns: WorkerTurns
  readonly decodings: TaskQueue
  readonly recompress: RecompressBatch
}

export interface PendingResponse {
  readonly jobs: Job[]
  readonly confirmed: number[]
  readonly failed: FailedSettlement[]
  readonly lost: number[]
  readonly renewed: RenewedLock[]
  readonly canceled: number[]
  readonly warnings: Status[]
  readonly isolated: number[]
  slots: number
  isAwaited?: true
}

/** The `JobSource`, as seen by its acquirer. */
export interface AcquirerOwner {
  readonly open: RelayedWorker
  readonly relayClock: PeerClock
  /** Returns undefined if the partition is not assigned, or if its locks are not reclaimed yet and `markReady` follows. */
  reclaim(id: PartitionId): HeldJobs | undefined
  /** Takes over the locks of an acquisition, and returns one job for each offset. */
  hold(list: HeldJobs, acquisition: Acquisition): readonly HeldJob[]
  respond(): PendingResponse
  reportReady(): void
}

export class JobAcquirer {
  readonly #deps: JobDependencies
  readonly #boundary: ErrorBoundary
  readonly #holder: JobHolder
  readonly #owner: AcquirerOwner
  readonly #turn: WorkerTurn
  readonly #failure: PersistentFault
  /** The partitions that may have available records, by key, in the order in which they are tried. */
  readonly #ready = new Map<string, PartitionId>()
  readonly #failed = new Map<string, PartitionId>()
  /** The slots that have been offered and not yet used in a round. */
  #slots = 0
  #maxBytes = 0
  #isAcquiring = false
  #retryTimer: Timer | undefined
  #isClosed = false

  constructor(deps: JobDependencies, holder: JobHolder, owner: AcquirerOwner) {
    const { boundary } = holder
    const { open } = owner
    this.#deps = deps
    this.#boundary = boundary
    this.#holder = holder
    this.#owner = owner
    this.#failure = new PersistentFault(deps.clock)
    this.#turn = deps.turns.join(open.group, {
      boundary,
      canPass: open.canPass === true,
      heldJobs: () => this.#holder.jobs.size,
      isReady: (key) => this.#ready.has(key),
      markReady: (id) => this.markReady(id),
      available: (id) => deps.shares.availableIn(open.group, id),
      ask: () => {
        this.#owner.respond().isAwaited = true
      }
    })
  }

  /** True if a partition may have available records. */
  get isReady(): boolean {
    return this.#ready.size > 0
  }

  offer(slots: number, maxBytes: number): void {
    this.#slots = Math.min(this.#slots + slots, CONCURRENCY_MAX)
    this.#maxBytes = Math.min(Math.max(maxBytes, 1), FIRST_BATCH_BYTES)
    if (!this.#isAcquiring) this.#boundary.spawn(this.#acquire())
  }

  pass(): void {
    this.#turn.pass()
  }

  markReady(id: PartitionId): void {
    if (this.#owner.reclaim(id) === undefined) return
    this.#ready.set(partitionKey(id), id)
    this.#owner.reportReady()
  }

  forget(id: PartitionId): void {
    this.#ready.delete(partitionKey(id))
  }

  close(): void {
    this.#isClosed = true
    this.#turn.leave()
    if (this.#retryTimer !== undefined) this.#boundary.cancel(this.#retryTimer)
  }

  async #acquire(): Promise<void> {
    this.#isAcquiring = true
    while (this.#slots > 0 && !this.#isClosed) {
      const slots = this.#slots
      this.#slots = 0
      await this.#acquireRound(slots)
    }
    this.#isAcquiring = false
  }

  /** Fills up to `slots` from the ready partitions. It does not wait for the coordinator, so that rounds overlap. */
  async #acquireRound(slots: number): Promise<void> {
    const maxBytes = this.#maxBytes
    const decoder = new RecordDecoder(maxBytes, this.#deps.recompress)
    const deliveries: Promise<void>[] = []
    let left = slots
    let storedBytes = 0
    for (let tried = 0; tried < PARTITIONS_PER_ROUND && left > 0 && !this.#isClosed; tried++) {
      const [next] = this.#ready
      if (next === undefined || Math.max(storedBytes, decoder.bytes) >= maxBytes) break
      const [key, id] = next
      this.#ready.delete(key)
      const list = this.#owner.reclaim(id)
      if (list === undefined) continue
      const { partition } = list
      const maxRecords = this.#turn.begin(key, partition, left)
      if (maxRecords === 0) continue
      const limits = { maxRecords, isStrict: true, maxBytes: maxBytes - storedBytes, atLeastOneBatch: true }
      const result = await this.#holder.consumer.acquire(this.#holder.principal, partition, limits)
      this.#turn.end(result.ok ? result.value.count : 0)
      if (!result.ok) {
        this.retryLater(partition, result.fault)
        continue
      }
      const acquisition = result.value
      if (acquisition.hasMore) this.markReady(partition)
      if (acquisition.count === 0) continue
      left -= acquisition.count
      storedBytes += acquisition.bytes
      const jobs = await this.#decode(list, acquisition, decoder)
      deliveries.push(this.#deliver(partition, jobs, acquisition))
    }
    // If a size limit ended the round, keep the unused slots until the jobs are sent. That bounds the memory in use.
    const returnUnused = () => {
      if (left > 0) this.#owner.respond().slots += left
    }
    const delivered = Promise.all(deliveries)
    if (this.#ready.size === 0) returnUnused()
    this.#boundary.spawn(this.#ready.size === 0 ? delivered : delivered.then(returnUnused))
  }

  /** Returns the jobs to send, and acknowledges all other acquired offsets. */
  async #decode(list: HeldJobs, acquisition: Acquisition, decoder: RecordDecoder): Promise<readonly Job[]> {
    const { partition } = list
    const held = this.#owner.hold(list, acquisition)
    const offsets = await this.#deps.decodings.run(decodeJobs(decoder, acquisition, this.#owner.open.maxJobBytes))
    const { partition: index, topic } = partition
    const jobs: Job[] = []
    const others: HeldJob[] = []
    for (const [at, decoded] of offsets.entries()) {
      const job = held[at]!
      if (decoded.type === 'job') {
        const { headers, key, offset, timestamp, value } = decoded.record
        jobs.push({
          id: job.id,
          topic,
          partition: index,
          offset,
          timestamp,
          key,
          value,
          headers,
          attempt: decoded.attempt,
          ordered: (acquisition.isOrdered && key !== undefined) || undefined,
          ...(job.lockId !== 0 && {
            lockId: job.lockId,
            lockedUntilMs: this.#owner.relayClock.translate(job.renewedMs + job.durationMs)
          })
        })
        continue
      }
      others.push(job)
      job.outcome = { type: decoded.type }
      if (decoded.type === 'release') {
        const message = `cannot deliver offset ${job.offset} of ${topic}-${index}: ${decoded.fault.message}`
        this.#owner.respond().warnings.push(statusOf({ ...decoded.fault, message }))
        job.outcome = { type: 'release', reason: message }
      }
    }
    list.dismiss(others)
    if (others.length > 0) this.markReady(partition)
    return jobs
  }

  async #deliver(id: PartitionId, jobs: readonly Job[], { confirmed, count, isIsolated }: Acquisition): Promise<void> {
    const isConfirmed = await confirmed
    const response = this.#owner.respond()
    response.slots += count
    if (isConfirmed) this.#failure.clear()
    else this.retryLater(id, fault('COORDINATOR_NOT_AVAILABLE', "the group's coordinator does not respond"))
    for (const job of jobs) {
      const held = this.#holder.jobs.get(job.id)
      if (held === undefined) continue
      if (isConfirmed) response.jobs.push(job)
      else held.list.delete(held)
      if (isIsolated === true) response.isolated.push(job.id)
    }
  }

  retryLater(id: PartitionId, reason?: Fault): void {
    if (this.#isClosed) return
    if (reason !== undefined && this.#failure.isDue()) this.#owner.respond().warnings.push(statusOf(reason))
    this.#failed.set(partitionKey(id), id)
    this.#retryTimer ??= this.#boundary.after(RETRY_MS, () => {
      this.#retryTimer = undefined
      const failed = [...this.#failed.values()]
      this.#failed.clear()
      for (const partition of failed) this.markReady(partition)
    })
  }
}
