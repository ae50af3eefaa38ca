// Reports this broker's log end offsets to the controller after a quorum recovery, until the affected partitions have
// leaders again.

import { WeirError } from '../../src/base/error-code.ts'
import type { MetadataDelta } from '../../src/metadata/delta.ts'
import { partitionOf, type MetadataImage } from '../../src/metadata/image.ts'
import { awaitsLogEnds } from '../../src/metadata/recovered-partition.ts'
import { NetworkError, type Logger, type Timer, type Timers } from '../../src/ports.ts'
import type { LogEnd } from '../../src/rpc/messages.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'
import type { MetadataLoader } from './metadata-loader.ts'

const REPORT_EVERY_MS = 250
const TIMEOUT_MS = 2_000
const PARTITIONS_PER_REQUEST = 5_000

export interface LogEndReportsDependencies {
  readonly brokerId: number
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  readonly metadata: MetadataLoader
  readonly replicas: { partition(topicId: string, index: number): ReportedReplica | undefined }
  brokerEpoch(): number
}

interface ReportedReplica {
  readonly leaderEpoch: number
  readonly log: {
    readonly offline: boolean
    readonly epochs: { readonly latestEpoch: number }
    readonly logEndOffset: number
  }
}

export class LogEndReports {
  readonly #deps: LogEndReportsDependencies
  readonly #waiting = new Map<string, { readonly topicId: string; readonly partition: number }>()
  /** Set while a report is scheduled or in flight. */
  #timer: Timer | undefined
  #closed = false

  constructor(deps: LogEndReportsDependencies) {
    this.#deps = deps
    deps.metadata.subscribe((delta, _previous, next) => Promise.resolve(this.#metadataChanged(delta, next)))
  }

  close(): void {
    this.#closed = true
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
  }

  #metadataChanged(delta: MetadataDelta, next: MetadataImage): void {
    for (const topicId of delta.changedTopicIds) {
      for (const partition of delta.changedPartitions(topicId)) {
        if (this.#needsReport(next, topicId, partition))
          this.#waiting.set(`${topicId}/${partition}`, { topicId, partition })
      }
    }
    this.#schedule()
  }

  #needsReport(image: MetadataImage, topicId: string, partition: number): boolean {
    const state = partitionOf(image, topicId, partition)
    return state !== undefined && awaitsLogEnds(state) && state.replicas.includes(this.#deps.brokerId)
  }

  #schedule(): void {
    if (this.#closed || this.#timer !== undefined || this.#waiting.size === 0) return
    this.#timer = this.#deps.timers.after(REPORT_EVERY_MS, () => {
      void this.#report()
    })
  }

  async #report(): Promise<void> {
    const { brokerId, link, logger } = this.#deps
    const brokerEpoch = this.#deps.brokerEpoch()
    const all = this.#logEnds()
    try {
      while (all.length > 0 && !this.#closed) {
        const logEnds = all.splice(0, PARTITIONS_PER_REQUEST)
        await link.call(methods.brokerLink.reportLogEnds, { brokerId, brokerEpoch, logEnds }, TIMEOUT_MS)
      }
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
      logger.debug('failed to report log end offsets, retrying', { reason: error.message })
    }
    this.#timer = undefined
    this.#schedule()
  }

  /**
   * Returns the log ends to report. An offline log is omitted rather than reported as empty, because it may be the most
   * recent replica.
   */
  #logEnds(): LogEnd[] {
    const ends: LogEnd[] = []
    for (const [key, { topicId, partition }] of this.#waiting) {
      const replica = this.#deps.replicas.partition(topicId, partition)
      if (!this.#needsReport(this.#deps.metadata.image, topicId, partition)) this.#waiting.delete(key)
      else if (replica?.log.offline === false) {
        const { leaderEpoch, log } = replica
        ends.push({ topicId, partition, leaderEpoch, lastEpoch: log.epochs.latestEpoch, endOffset: log.logEndOffset })
      }
    }
    return ends
  }
}
