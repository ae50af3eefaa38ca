// Describes this broker's logs of leaderless partitions to the controller, until those partitions have leaders again.

import { WeirError } from '../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { MetadataChanges } from '../../src/lib/metadata/changes.ts'
import { partitionOf, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { NetworkError, type Logger, type Timer, type Timers } from '../../src/lib/ports.ts'
import type { LogEnd } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'
import type { MetadataLoader } from './metadata-loader.ts'

/** The interval between rounds of reports, for each request that a round needs. */
const REPORT_EVERY_MS = 250
const TIMEOUT_MS = 2_000
const PARTITIONS_PER_REQUEST = 2_000

export interface LogEndReportsDependencies {
  readonly brokerId: number
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  readonly metadata: MetadataLoader
  readonly replicas: { logEnd(topicId: string, index: number): LogEnd | undefined }
  brokerEpoch(): number
}

export class LogEndReports {
  readonly #deps: LogEndReportsDependencies
  /** The leaderless partitions of each topic id. */
  readonly #waiting = new Map<string, Set<number>>()
  #timer: Timer | undefined
  #isReporting = false
  /** True if the next round has something new to report, so it must not wait. */
  #isUrgent = false
  #closed = false

  /** Must be created after the replica manager, so that the logs are open when a metadata change arrives here. */
  constructor(deps: LogEndReportsDependencies) {
    this.#deps = deps
    deps.metadata.subscribe((delta, _previous, next) => Promise.resolve(this.#metadataChanged(delta, next)))
  }

  close(): void {
    this.#closed = true
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
  }

  #metadataChanged(delta: MetadataChanges, next: MetadataImage): void {
    this.#isUrgent ||= [...delta.changedBrokers].includes(this.#deps.brokerId)
    for (const topicId of delta.changedTopicIds) {
      for (const partition of delta.changedPartitions(topicId)) {
        if (!this.#needsReport(next, topicId, partition)) continue
        getOrCreate(this.#waiting, topicId, () => new Set<number>()).add(partition)
        this.#isUrgent = true
      }
    }
    if (this.#isUrgent) this.#schedule(0)
  }

  #needsReport(image: MetadataImage, topicId: string, partition: number): boolean {
    const state = partitionOf(image, topicId, partition)
    return state?.leader === -1 && state.replicas.includes(this.#deps.brokerId)
  }

  #schedule(delayMs: number): void {
    const { brokerId, metadata, timers } = this.#deps
    // The controller ignores the reports of a fenced broker.
    const isFenced = metadata.image.brokers.get(brokerId)?.fenced !== false
    if (this.#closed || this.#isReporting || this.#waiting.size === 0 || isFenced) return
    if (this.#timer !== undefined) timers.cancel(this.#timer)
    this.#timer = timers.after(delayMs, () => {
      void this.#report()
    })
  }

  async #report(): Promise<void> {
    const { brokerId, link, logger } = this.#deps
    const brokerEpoch = this.#deps.brokerEpoch()
    const all = this.#logEnds()
    const intervalMs = REPORT_EVERY_MS * Math.max(all.length / PARTITIONS_PER_REQUEST, 1)
    this.#timer = undefined
    this.#isReporting = true
    this.#isUrgent = false
    try {
      while (all.length > 0 && !this.#closed) {
        const logEnds = all.splice(0, PARTITIONS_PER_REQUEST)
        await link.call(methods.brokerLink.reportLogEnds, { brokerId, brokerEpoch, logEnds }, TIMEOUT_MS)
      }
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
      logger.debug('failed to report log end offsets, retrying', { reason: error.message })
    }
    this.#isReporting = false
    this.#schedule(this.#isUrgent ? 0 : intervalMs)
  }

  #logEnds(): LogEnd[] {
    const { metadata, replicas } = this.#deps
    const ends: LogEnd[] = []
    for (const [topicId, partitions] of this.#waiting) {
      for (const partition of partitions) {
        if (!this.#needsReport(metadata.image, topicId, partition)) partitions.delete(partition)
        const end = partitions.has(partition) ? replicas.logEnd(topicId, partition) : undefined
        if (end !== undefined) ends.push(end)
      }
      if (partitions.size === 0) this.#waiting.delete(topicId)
    }
    return ends
  }
}
