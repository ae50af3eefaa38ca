// Records losses of committed records, and acknowledges them.
//
// An acknowledged loss stays in the metadata, so that a replica that reports it again does not reopen it. The number of
// losses is limited by merging them, so an unacknowledged one never disappears.

import {
  dataLosses,
  isSelected,
  partitionLosses,
  removeLossRecord,
  storeLossRecord,
  type DataLoss,
  type LossFilter
} from '../../src/lib/metadata/data-loss.ts'
import type { MetadataImage, PartitionImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { accept, type CommandResult } from './command-result.ts'

/** At this limit, the oldest loss of a partition also covers all earlier ones. */
export const PARTITION_LOSSES_MAX = 8
/** Further losses of deleted topics are replaced by `OTHER_DELETED_TOPICS`. */
export const DELETED_TOPIC_LOSSES_MAX = 1_000
/** Keeps the records of one command within a Raft entry. The next command of its kind handles the rest. */
const COMMAND_LOSSES_MAX = 10_000

const OTHER_DELETED_TOPICS = {
  ...{ topic: '*', topicId: '', partition: -1, leaderEpoch: -1 },
  ...{ fromOffset: -1, toOffset: -1, brokerId: -1, acknowledged: false }
}

export type LossReport = Omit<DataLoss, 'topic' | 'fencesProducers' | 'acknowledged'>

/**
 * Returns the records that add a loss or widen its offsets, which also reopens it. Returns none if the report adds
 * nothing, its range is empty, or the partition does not exist. The records are valid at every feature level.
 */
export function lossRecords(image: MetadataImage, report: LossReport): MetadataRecord[] {
  const { topicId, partition, leaderEpoch, fromOffset, toOffset } = report
  const topic = image.topics.get(topicId)
  if (topic?.partitions[partition] === undefined || (toOffset >= 0 && toOffset <= Math.max(fromOffset, 0))) return []
  const fencesProducers = topic.name === TRANSACTIONS_TOPIC && !isOnlyUnverified(topic.partitions[partition], report)
  const loss: DataLoss = { ...report, topic: topic.name, fencesProducers, acknowledged: false }
  const known = partitionLosses(image, topicId, partition)
  const isFull = known.length >= PARTITION_LOSSES_MAX
  const same =
    isFull && leaderEpoch < known[0]!.leaderEpoch ? known[0] : known.find((one) => one.leaderEpoch === leaderEpoch)
  if (same !== undefined) {
    const wider = merge(same, loss)
    const isNew = wider.fromOffset !== same.fromOffset || wider.toOffset !== same.toOffset
    return isNew ? [storeLossRecord({ ...wider, brokerId: loss.brokerId })] : []
  }
  if (!isFull) return [storeLossRecord(loss)]
  const [oldest, next] = known as [DataLoss, DataLoss]
  const stored = leaderEpoch < next.leaderEpoch ? [merge(loss, oldest)] : [loss, merge(next, oldest)]
  return [...stored.map(storeLossRecord), removeLossRecord(oldest)]
}

/** True if the report says only that an election could not be verified, which happens without any disk fault. */
function isOnlyUnverified({ unverified }: PartitionImage, { cause, leaderEpoch, toOffset }: LossReport): boolean {
  return cause === 'disk-fault' && toOffset < 0 && leaderEpoch === unverified?.leaderEpoch
}

/** Returns `loss`, widened to the known offsets of `other`. */
function merge(loss: DataLoss, other: DataLoss): DataLoss {
  const starts = [loss.fromOffset, other.fromOffset].filter((offset) => offset >= 0)
  return {
    ...loss,
    fromOffset: starts.length === 0 ? -1 : Math.min(...starts),
    toOffset: Math.max(loss.toOffset, other.toOffset),
    fencesProducers: loss.fencesProducers === true || other.fencesProducers === true,
    acknowledged: loss.acknowledged && other.acknowledged
  }
}

/** Returns the records that limit the losses of deleted topics, once the topics `deletedIds` are deleted too. */
export function deletedTopicLossRecords(image: MetadataImage, deletedIds: ReadonlySet<string>): MetadataRecord[] {
  const orphans = dataLosses(image)
    .filter(({ topicId }) => deletedIds.has(topicId) || !image.topics.has(topicId))
    .slice(0, DELETED_TOPIC_LOSSES_MAX + COMMAND_LOSSES_MAX)
  const excess = orphans.filter(({ acknowledged }) => !acknowledged).slice(DELETED_TOPIC_LOSSES_MAX)
  const records = [...orphans.filter(({ acknowledged }) => acknowledged), ...excess].map(removeLossRecord)
  if (excess.length > 0) records.push(storeLossRecord({ ...OTHER_DELETED_TOPICS, cause: excess[0]!.cause }))
  return records
}

export interface AcknowledgeDataLosses extends LossFilter {
  readonly kind: 'acknowledgeDataLosses'
}

export function acknowledgeDataLosses(
  image: MetadataImage,
  command: AcknowledgeDataLosses
): CommandResult<{ readonly acknowledged: number; readonly remaining: number }> {
  const selected = dataLosses(image).filter((loss) => !loss.acknowledged && isSelected(loss, command))
  const records = selected.slice(0, COMMAND_LOSSES_MAX).map((loss) => storeLossRecord({ ...loss, acknowledged: true }))
  return accept({ acknowledged: records.length, remaining: selected.length - records.length }, records)
}
