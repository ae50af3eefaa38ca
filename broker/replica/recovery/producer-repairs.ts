// Fetches the producers of deleted batches from another replica, after a log has lost the snapshots that describe
// them. The log still has all of its records, so it may be elected, and this works in either role.

import { ErrorCode, WeirError, weirError } from '../../../src/lib/base/error-code.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { PartitionImage } from '../../../src/lib/metadata/image.ts'
import type { Ports, Timer } from '../../../src/lib/ports.ts'
import type { ReadProducersRequest, ReadProducersResponse } from '../../../src/lib/rpc/messages.ts'
import type { HostedLog } from '../../log/hosted-log.ts'
import type { Partition } from '../partition.ts'

const RETRY_MS = 500
/** How long a leader rejects idempotent writes while no ISR member has the producers. It keeps asking afterward. */
const REJECT_MS = 10_000

export interface ProducerRepairsDependencies extends Pick<Ports, 'clock' | 'logger' | 'onInternalError' | 'timers'> {
  readonly brokerId: number
  partitionOf(topicId: string, partition: number): Pick<PartitionImage, 'isr' | 'leader' | 'replicas'> | undefined
  minIsrOf(topicId: string, partition: number): number
  /** Rejects with a WeirError if that broker or its replica is unavailable. */
  readProducers(brokerId: number, request: ReadProducersRequest): Promise<ReadProducersResponse>
}

export class ProducerRepairs {
  readonly #deps: ProducerRepairsDependencies
  readonly #boundary: ErrorBoundary
  /** The logs to repair, and for a leader the monotonic time at which it stops rejecting writes. */
  readonly #pending = new Map<HostedLog, number | undefined>()
  /** Set while a round is scheduled or running. */
  #timer: Timer | undefined
  #closed = false

  constructor(deps: ProducerRepairsDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'producer repairs' })
  }

  /** Does nothing unless the log has lost producers. */
  add(hosted: HostedLog): void {
    if (hosted.log.producers.lostBefore === undefined || this.#pending.has(hosted)) return
    this.#pending.set(hosted, undefined)
    hosted.log.producers.setAwaitingRepair(true)
    this.#scheduleRound(0)
  }

  close(): void {
    this.#closed = true
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
  }

  #scheduleRound(delayMs: number): void {
    if (this.#closed || this.#pending.size === 0) return
    this.#timer ??= this.#deps.timers.after(delayMs, () => {
      this.#boundary.spawn(this.#round())
    })
  }

  async #round(): Promise<void> {
    const unresponsive = new Set<number>()
    for (const hosted of this.#pending.keys()) {
      if (this.#closed) return
      const { log } = hosted
      if (log.isOpen) await this.#repair(hosted, unresponsive).catch((error: unknown) => this.#boundary.fail(error))
      if (!log.isOpen || log.producers.lostBefore === undefined) this.#pending.delete(hosted)
    }
    this.#timer = undefined
    this.#scheduleRound(RETRY_MS)
  }

  async #repair(hosted: HostedLog, unresponsive: Set<number>): Promise<void> {
    const { brokerId, logger } = this.#deps
    const { log, partition, topic, topicId } = hosted
    const state = this.#deps.partitionOf(topicId, partition)
    const offset = log.producers.lostBefore
    if (state === undefined || offset === undefined) return
    const mayHaveThem: number[] = []
    for (const peer of state.replicas.filter((id) => id !== brokerId)) {
      const response = await this.#read(peer, { topicId, partition, offset }, unresponsive)
      if (response?.isLost === false) {
        logger.info('restoring the producers of deleted batches from another replica', { topic, partition, peer })
        return log.producers.repair(offset, response.snapshot)
      }
      if (response === undefined) mayHaveThem.push(peer)
    }
    if (mayHaveThem.length > 0) return this.#limitRejection(hosted, mayHaveThem)
    logger.warn('no replica has a producer snapshot of the deleted batches', { topic, partition, offset })
    await log.producers.repair(offset, undefined)
  }

  async #read(peer: number, request: ReadProducersRequest, unresponsive: Set<number>) {
    if (unresponsive.has(peer) || this.#closed) return undefined
    try {
      return await this.#deps.readProducers(peer, request)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      if (error.fault().code !== ErrorCode.REPLICA_NOT_AVAILABLE) unresponsive.add(peer)
      return undefined
    }
  }

  /** True if this broker leads, and can commit writes without any of `peers`. */
  #commitsWithout({ partition, topicId }: HostedLog, peers: readonly number[]): boolean {
    const state = this.#deps.partitionOf(topicId, partition)
    if (state?.leader !== this.#deps.brokerId) return false
    return state.isr.length >= this.#deps.minIsrOf(topicId, partition) && !peers.some((id) => state.isr.includes(id))
  }

  #limitRejection(hosted: HostedLog, mayHaveThem: readonly number[]): void {
    const { log, partition, topic } = hosted
    const nowMs = this.#deps.clock.monotonicMs()
    const untilMs = this.#commitsWithout(hosted, mayHaveThem)
      ? (this.#pending.get(hosted) ?? nowMs + REJECT_MS)
      : undefined
    this.#pending.set(hosted, untilMs)
    if (untilMs === undefined) return log.producers.setAwaitingRepair(true)
    if (nowMs < untilMs) return
    this.#pending.set(hosted, Infinity)
    log.producers.setAwaitingRepair(false)
    this.#deps.logger.warn('accepting writes without the producers of deleted batches', { topic, partition })
  }
}

/** Serves `ReadProducers`. Only an ISR member's committed batches are known to be those that the caller has deleted. */
export function readProducers(
  replica: Partition | undefined,
  brokerId: number,
  offset: number
): Promise<ReadProducersResponse> {
  if (replica?.log.isOpen === true) {
    const { highWatermark, producers } = replica.log
    if (producers.lostBefore !== undefined) return Promise.resolve({ isLost: true })
    if (
      replica.image.isr.includes(brokerId) &&
      highWatermark >= offset &&
      producers.isComplete &&
      !producers.isReloading
    ) {
      return Promise.resolve({ isLost: false, snapshot: producers.snapshotBefore(offset) })
    }
  }
  return Promise.reject(
    weirError('REPLICA_NOT_AVAILABLE', `this replica is not in sync up to offset ${offset}`, 'retry')
  )
}
