// The long poll of one ShareFetch request. It acquires records from the partitions of a share session in turn.

import { noop, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import type { Fault } from '../../../../src/lib/base/error-code.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { quotaBytesMax, type FetchDependencies } from '../../../replica/fetch/fetch.ts'
import type { AcquireLimits, Acquisition, OffsetRange, PartitionId } from '../share-types.ts'
import type { ConnectionContext } from '../../../listener/kafka/dispatch.ts'
import { partitionKey, type PendingFetch, type SessionPartition, type ShareSession } from './share-sessions.ts'
import { ReadMemory } from '../../../replica/fetch/read-memory.ts'

export interface ShareFetchLimits extends Omit<AcquireLimits, 'atLeastOneBatch'> {
  readonly maxWaitMs: number
}

/**
 * How often a failing partition is tried again. It is also the minimum interval between two responses that only repeat
 * errors, and the longest wait while `max.parked.requests` requests are parked.
 */
const RETRY_MS = 100
const PARTITIONS_PER_TICK = 200
/** The size of an acquisition is not known in advance. This is the default maximum size of a batch. */
const RESERVED_BYTES = 1024 * 1024

export class ShareFetch implements PendingFetch {
  readonly acquisitions = new Map<SessionPartition, Acquisition>()
  readonly faults = new Map<SessionPartition, Fault>()
  readonly #deps: FetchDependencies
  readonly #session: ShareSession
  readonly #client: ConnectionContext
  readonly #timers: Timers
  readonly #memory: ReadMemory | undefined
  #isCanceled = false
  #isWoken = false
  #endWait = noop

  constructor(deps: FetchDependencies, session: ShareSession, client: ConnectionContext, timers: Timers) {
    this.#deps = deps
    this.#session = session
    this.#client = client
    this.#timers = timers
    this.#memory = client.memory && new ReadMemory(client.memory)
  }

  get isCanceled(): boolean {
    return this.#isCanceled
  }

  /**
   * Resolves when `acknowledged` has resolved, and records have been acquired, a partition has a new error, the client
   * is over its quota or the wait is over. It does not wait for `minBytes`, because the locks would be running.
   */
  async run(limits: ShareFetchLimits, acknowledged: Promise<unknown>): Promise<void> {
    const session = this.#session
    const { signal } = this.#client
    const cancel = () => this.cancel()
    session.pending?.cancel()
    session.pending = this
    signal.addEventListener('abort', cancel)
    if (signal.aborted || session.isClosed) cancel()
    try {
      await Promise.all([this.#poll(limits), acknowledged])
    } catch (error) {
      cancel()
      throw error
    } finally {
      signal.removeEventListener('abort', cancel)
      this.#memory?.release()
      if (session.pending === this) session.pending = undefined
    }
  }

  wake(): void {
    this.#isWoken = true
    this.#endWait()
  }

  onLocksLost(id: PartitionId, lost?: readonly OffsetRange[]): void {
    const partition = this.#session.partitions.get(partitionKey(id))
    const acquired = partition && this.acquisitions.get(partition)?.ranges
    const isLost = ({ first, last }: OffsetRange) => lost?.some((one) => one.first <= last && first <= one.last) ?? true
    if (acquired?.some(isLost) === true) this.acquisitions.delete(partition!)
  }

  cancel(): void {
    this.#isCanceled = true
    for (const [partition, { ranges }] of this.acquisitions) {
      const acks = ranges.map(({ first, last }) => ({ first, last, type: 'return' as const }))
      // If this fails, the locks are gone already, or they will expire.
      this.#session.consumer.acknowledge(this.#client.principal, partition, acks).catch(noop)
    }
    this.acquisitions.clear()
    this.faults.clear()
    this.wake()
  }

  async #poll(limits: ShareFetchLimits): Promise<void> {
    const { clock, replicas } = this.#deps
    const startMs = clock.monotonicMs()
    while (!this.#isCanceled && !this.#isThrottled()) {
      this.#isWoken = false
      if (this.#memory !== undefined && !(await this.#reserve(this.#memory, limits))) return
      const hasMore = await this.#acquire(limits)
      this.#memory?.resize([...this.acquisitions.values()].reduce((sum, { bytes }) => sum + bytes, 0))
      const isConfirmed = await this.#confirm()
      if (this.acquisitions.size > 0 || this.#hasNewFault()) return
      this.#memory?.release()
      const { size } = this.#session.partitions
      const isBrief = this.faults.size === size || replicas.waiterLimit.full
      const waitMs = size === 0 ? 0 : Math.min(limits.maxWaitMs, isBrief ? RETRY_MS : Infinity)
      const leftMs = startMs + waitMs - clock.monotonicMs()
      if (leftMs <= 0) return
      if (!hasMore) await this.#wait(this.faults.size > 0 || !isConfirmed ? Math.min(leftMs, RETRY_MS) : leftMs)
      await yieldToEventLoop(this.#timers)
    }
  }

  /** Reserves memory before any record is locked. Returns false if none becomes available in time. */
  async #reserve(memory: ReadMemory, { maxBytes }: ShareFetchLimits): Promise<boolean> {
    if (memory.admit(Math.max(Math.min(maxBytes, RESERVED_BYTES), 0))) return true
    return memory.awaitTurn(this.#deps.timers, this.#client.signal)
  }

  #isThrottled(): boolean {
    const { clock, quotas } = this.#deps
    const client = this.#client
    const isThrottled = quotas.delayMs(client, 'consumer_byte_rate', client.throttledSinceMs) > 0
    client.throttledSinceMs = isThrottled ? (client.throttledSinceMs ?? clock.monotonicMs()) : undefined
    return isThrottled
  }

  #hasNewFault(): boolean {
    for (const [{ sentCode }, { code }] of this.faults) if (code !== sentCode) return true
    return false
  }

  /** Tries each ready partition once. Returns true if one of them stopped before it had examined all of its records. */
  async #acquire({ batchSize, isStrict, ...limits }: ShareFetchLimits): Promise<boolean> {
    const session = this.#session
    const client = this.#client
    const { consumer, ready } = session
    // Permissions, leaders and group settings can change without a notification from the partition.
    const { offset } = this.#deps.image()
    if (session.imageOffset !== offset) for (const partition of session.partitions.values()) ready.add(partition)
    session.imageOffset = offset
    let { maxRecords } = limits
    let maxBytes = Math.min(
      limits.maxBytes,
      quotaBytesMax(this.#deps, client),
      client.memory?.fetchBytesMax ?? Infinity
    )
    let hasMore = false
    for (const [index, partition] of [...ready].entries()) {
      if (index > 0 && index % PARTITIONS_PER_TICK === 0) await yieldToEventLoop(this.#timers)
      if (this.#isCanceled || maxRecords <= 0 || maxBytes <= 0) break
      ready.delete(partition)
      this.faults.delete(partition)
      const atLeastOneBatch = this.acquisitions.size === 0
      const limit = { maxRecords, maxBytes, isStrict, batchSize, atLeastOneBatch }
      const result = await consumer.acquire(client.principal, partition, limit)
      if (!result.ok || result.value.hasMore) this.#markReady(partition)
      if (!result.ok) this.faults.set(partition, result.fault)
      else if (result.value.count > 0) this.acquisitions.set(partition, result.value)
      if (!result.ok) continue
      hasMore ||= result.value.hasMore
      maxRecords -= result.value.count
      maxBytes -= result.value.bytes
      // Charge the quota at once, so that the concurrent fetches of the same user see it.
      this.#deps.quotas.record(client, 'consumer_byte_rate', result.value.bytes)
    }
    if (this.#isCanceled) this.cancel()
    // A partition that had its turn goes behind those whose batches did not fit.
    for (const partition of this.acquisitions.keys()) if (ready.delete(partition)) ready.add(partition)
    return hasMore && this.acquisitions.size === 0
  }

  /** Drops the acquisitions that the coordinator does not confirm. Returns true if there are none. */
  async #confirm(): Promise<boolean> {
    let isConfirmed = true
    for (const [partition, { confirmed }] of [...this.acquisitions]) {
      if (await confirmed) continue
      isConfirmed = false
      this.acquisitions.delete(partition)
      this.#markReady(partition)
    }
    return isConfirmed
  }

  /** A later request may have removed the partition from the session. */
  #markReady(partition: SessionPartition): void {
    const current = this.#session.partitions.get(partitionKey(partition))
    if (current !== undefined) this.#session.ready.add(current)
  }

  async #wait(timeoutMs: number): Promise<void> {
    if (this.#isWoken) return
    const { replicas, timers } = this.#deps
    replicas.waiterLimit.enter()
    const timer = timers.after(timeoutMs, () => this.wake())
    await new Promise<void>((resolve) => (this.#endWait = resolve))
    timers.cancel(timer)
    replicas.waiterLimit.leave()
  }
}
