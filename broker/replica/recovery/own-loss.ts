// Handles a replica that is elected with a damaged log that was not compared with any other. This happens to a sole
// replica, and below feature level 3 to the last member of an ISR.

import { sleep } from '../../../src/lib/base/async.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import type { MetadataImage, PartitionImage } from '../../../src/lib/metadata/image.ts'
import type { Ports } from '../../../src/lib/ports.ts'
import { REPORT_RETRY_MS, type ReportMissingRecords } from '../../cluster/missing-records-reporter.ts'
import type { Partition } from '../partition.ts'

const reporting = new WeakSet<NonNullable<Partition['leader']>>()

/** True while the replica leads with a loss that it has yet to get recorded. */
export function isReportingLoss({ leader }: Partition): boolean {
  return leader !== undefined && reporting.has(leader)
}

/** True if the replica must decline its election, because another replica may have the records that it lost. */
export function mustDecline({ log }: Partition, elected: PartitionImage, { featureLevel }: MetadataImage): boolean {
  const wasCompared = featureLevel >= FEATURE_LEVELS.diskFaults || elected.leaderRecovering
  return log.integrity.condition === 'incomplete' && elected.replicas.length > 1 && !wasCompared
}

/** Retries for as long as the replica leads. The log stays marked as damaged until the loss is recorded. */
export async function reportOwnLoss(
  deps: { readonly ports: Pick<Ports, 'timers'>; readonly reportMissingRecords: ReportMissingRecords },
  partition: Partition
): Promise<void> {
  const { image, index, leader, leaderEpoch, log, topicId } = partition
  if (image.replicas.length === 1) {
    const fromOffset = leader!.epochStartOffset
    const toOffset = log.integrity.lostEnd > fromOffset ? log.integrity.lostEnd : -1
    const report = { topicId, partition: index, leaderEpoch, fromOffset, toOffset, recordEpoch: -1 }
    reporting.add(leader!)
    while (!(await deps.reportMissingRecords({ ...report, leaderHighWatermark: log.highWatermark }))) {
      await sleep(deps.ports.timers, REPORT_RETRY_MS)
      if (partition.leader !== leader) return
    }
    reporting.delete(leader!)
  }
  log.integrity.reset()
}
