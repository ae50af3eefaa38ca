// Sends the sizes and client traffic of this broker's replicas to the active controller, whenever it asks for them.

import { WeirError } from '../../src/lib/base/error-code.ts'
import { LOAD_PAGE_REPLICAS_MAX } from '../../src/lib/base/size-limits.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { NetworkError, type Clock, type Logger } from '../../src/lib/ports.ts'
import type { ReplicaLoad, ReportLoadRequest } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

const TIMEOUT_MS = 2_000
/** Traffic is averaged over at least this time. The average starts at an earlier report, or when the broker starts. */
const WINDOW_MS = 30_000

interface Traffic {
  readonly producedBytes: number
  readonly fetchedBytes: number
}

interface MeasuredReplica extends Traffic {
  readonly topicId: string
  readonly index: number
  readonly log: { readonly offline: boolean; readonly sizeBytes: number }
}

/** The traffic counters at one point in time. A replica that was opened later is absent. */
interface Sample {
  readonly atMs: number
  readonly traffic: WeakMap<MeasuredReplica, Traffic>
}

export interface LoadReporterDependencies {
  readonly brokerId: number
  readonly boundary: ErrorBoundary
  readonly clock: Clock
  readonly logger: Logger
  readonly link: Pick<ControllerLink, 'call'>
  brokerEpoch(): number
  replicas(): readonly MeasuredReplica[]
  capacity(): Pick<ReportLoadRequest, 'spareBytes' | 'sendBytesPerSecond' | 'receiveBytesPerSecond'>
}

export class LoadReporter {
  readonly #deps: LoadReporterDependencies
  #older: Sample
  #newer: Sample
  #isSending = false
  #isClosed = false

  constructor(deps: LoadReporterDependencies) {
    this.#deps = deps
    this.#newer = { atMs: deps.clock.monotonicMs(), traffic: new WeakMap() }
    this.#older = this.#newer
  }

  /** Starts sending a report, unless one is being sent. If it fails, the controller asks again. */
  report(): void {
    if (!this.#isSending) this.#deps.boundary.spawn(this.#send())
  }

  close(): void {
    this.#isClosed = true
  }

  async #send(): Promise<void> {
    const { brokerId, clock, link, logger } = this.#deps
    const header = { brokerId, brokerEpoch: this.#deps.brokerEpoch(), ...this.#deps.capacity() }
    const all = this.#deps.replicas().filter(({ log }) => !log.offline)
    const atMs = clock.monotonicMs()
    const next: Sample | undefined = atMs - this.#newer.atMs >= WINDOW_MS ? { atMs, traffic: new WeakMap() } : undefined
    const base = next === undefined ? this.#older : this.#newer
    this.#isSending = true
    try {
      for (let at = 0, hasMore = true; hasMore && !this.#isClosed; at += LOAD_PAGE_REPLICAS_MAX) {
        const replicas = all.slice(at, at + LOAD_PAGE_REPLICAS_MAX).map((replica) => this.#measure(replica, base, next))
        hasMore = at + replicas.length < all.length
        await link.call(methods.brokerLink.reportLoad, { ...header, replicas, replicasBefore: at, hasMore }, TIMEOUT_MS)
      }
      this.#older = base
      this.#newer = next ?? this.#newer
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
      logger.debug('failed to report load', { reason: error.message })
    } finally {
      this.#isSending = false
    }
  }

  #measure(replica: MeasuredReplica, base: Sample, next: Sample | undefined): ReplicaLoad {
    const { topicId, index, log, producedBytes, fetchedBytes } = replica
    const earlier = base.traffic.get(replica)
    const seconds = Math.max(this.#deps.clock.monotonicMs() - base.atMs, 1) / 1000
    if (producedBytes + fetchedBytes > 0) next?.traffic.set(replica, { producedBytes, fetchedBytes })
    return {
      topicId,
      partition: index,
      sizeBytes: log.sizeBytes,
      producedBytesPerSecond: Math.round((producedBytes - (earlier?.producedBytes ?? 0)) / seconds),
      fetchedBytesPerSecond: Math.round((fetchedBytes - (earlier?.fetchedBytes ?? 0)) / seconds)
    }
  }
}
