// Reports committed records that a partition's leader lacks to the controller. Concurrent reports share one request.

import { sleep } from '../../src/lib/base/async.ts'
import { WeirError } from '../../src/lib/base/error-code.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { partitionLosses } from '../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { NetworkError, type Timers } from '../../src/lib/ports.ts'
import type { MissingRecords } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

const TIMEOUT_MS = 2_000
const POLL_MS = 20
const REPORTS_PER_REQUEST = 1_000
/** The interval at which a replica repeats a report whose loss has not been recorded. */
export const REPORT_RETRY_MS = 500

/** Resolves with true if the controller has recorded the loss. Each replica has at most one report in progress. */
export type ReportMissingRecords = (report: MissingRecords) => Promise<boolean>

export function createMissingRecordsReporter(deps: {
  readonly brokerId: number
  readonly timers: Timers
  readonly link: ControllerLink
  brokerEpoch(): number
  image(): MetadataImage
}): ReportMissingRecords {
  let next: { readonly reports: MissingRecords[]; readonly recorded: Promise<readonly boolean[]> } | undefined
  const send = async (reports: readonly MissingRecords[]) => {
    await new Promise<void>((resolve) => {
      deps.timers.soon(resolve)
    })
    if (next?.reports === reports) next = undefined
    try {
      const request = { brokerId: deps.brokerId, brokerEpoch: deps.brokerEpoch(), reports }
      return (await deps.link.call(methods.brokerLink.reportMissingRecords, request, TIMEOUT_MS)).recorded
    } catch (error) {
      if (error instanceof WeirError || error instanceof NetworkError) return []
      throw error
    }
  }
  return async (report) => {
    if (next === undefined || next.reports.length === REPORTS_PER_REQUEST) {
      const reports: MissingRecords[] = []
      next = { reports, recorded: send(reports) }
    }
    const index = next.reports.push(report) - 1
    if ((await next.recorded)[index] !== true) return false
    for (let waitedMs = 0; isUnseenByCoordinator(deps.image(), deps.brokerId, report); waitedMs += POLL_MS) {
      if (waitedMs >= TIMEOUT_MS) return false
      await sleep(deps.timers, POLL_MS)
    }
    return true
  }
}

/** A coordinator would treat its state as complete until its own metadata shows its loss. */
function isUnseenByCoordinator(image: MetadataImage, brokerId: number, report: MissingRecords): boolean {
  const { fromOffset, leaderEpoch, partition, toOffset, topicId } = report
  const topic = image.topics.get(topicId)
  const state = topic !== undefined && isInternalTopic(image, topic.name) ? topic.partitions[partition] : undefined
  if (state?.leader !== brokerId || state.leaderEpoch !== leaderEpoch || report.discarded === true) return false
  return !partitionLosses(image, topicId, partition).some(
    (loss) => loss.leaderEpoch === leaderEpoch && loss.fromOffset <= fromOffset && loss.toOffset >= toOffset
  )
}
