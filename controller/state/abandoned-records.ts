// Ends log conflicts, and records a loss when a partition gives up a replica that has, or may have, committed records
// which the leader lacks. The loss is part of the same command, so it does not depend on the replica's broker.

import { partitionOf, withChange, type MetadataImage, type PartitionImage } from '../../src/lib/metadata/image.ts'
import {
  conflictsByPartition,
  partitionConflicts,
  removeConflictRecord,
  type StoredConflict
} from '../../src/lib/metadata/log-conflict.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../src/lib/metadata/records.ts'
import { lossRecords, type LossReport } from './data-loss-commands.ts'

type Loss = Omit<LossReport, 'topicId' | 'partition' | 'cause'>

/** Limits what one command adds for partitions that it does not change. The next command handles the rest. */
const OUTDATED_RECORDS_MAX = 1_000

/** Completes the records of a command. A loss precedes its change, because a command may be split between entries. */
export function withAbandonedRecords(
  image: MetadataImage,
  records: readonly MetadataRecord[]
): readonly MetadataRecord[] {
  if (records.length === 0) return records
  const conflicts = conflictsByPartition(image)
  // Deleting a topic does not end its conflicts, and neither does any change by a controller of release 0.3.
  const completed = conflicts.flatMap(([first]) => settle(image, first!)).slice(0, OUTDATED_RECORDS_MAX)
  for (const record of records) {
    if (record.kind === 'partitionChange' && (conflicts.length > 0 || record.replicas !== undefined)) {
      completed.push(...settle(image, record, record))
    }
    completed.push(record)
  }
  return completed
}

function settle(
  image: MetadataImage,
  { partition, topicId }: Pick<StoredConflict, 'topicId' | 'partition'>,
  change?: PartitionChangeRecord
): readonly MetadataRecord[] {
  const conflicts = partitionConflicts(image, topicId, partition)
  const old = partitionOf(image, topicId, partition)
  if (old === undefined) return conflicts.map(removeConflictRecord)
  const next = change === undefined ? old : withChange(old, change)
  // An unclean election records its own loss.
  const isChosen =
    change?.leaderRecovering === true ||
    (old.leader === -1 && conflicts.some(({ brokerId }) => brokerId === next.leader))
  const unsettled = isChosen ? [] : conflicts
  const open = unsettled.filter(({ brokerId }) => next.replicas.includes(brokerId) && !next.isr.includes(brokerId))
  const [lost] = unsettled.filter((one) => !isKeptBy(open, one)).sort((a, b) => b.toOffset - a.toOffset)
  const loss = lost === undefined ? possibleLoss(old, next, conflicts) : { ...lost, leaderEpoch: next.leaderEpoch }
  return [
    ...(loss === undefined ? [] : lossRecords(image, { ...loss, topicId, partition, cause: 'disk-fault' })),
    ...conflicts.filter((one) => !open.includes(one)).map(removeConflictRecord)
  ]
}

/** True if a replica in one of the `open` conflicts has the same records. */
export function isKeptBy(open: readonly StoredConflict[], { toOffset }: Pick<StoredConflict, 'toOffset'>): boolean {
  return open.some((other) => other.toOffset >= toOffset)
}

/** Returns a loss if `next` lacks an uncompared replica, and no other one can verify the election instead. */
function possibleLoss(
  { unverified }: PartitionImage,
  { replicas }: PartitionImage,
  conflicts: readonly StoredConflict[]
): Loss | undefined {
  if (unverified === undefined || unverified.witnesses.some((id) => replicas.includes(id))) return undefined
  const { endOffset: fromOffset, leaderEpoch, uncompared } = unverified
  const brokerId = uncompared.find((id) => !replicas.includes(id) && !conflicts.some((one) => one.brokerId === id))
  return brokerId === undefined ? undefined : { brokerId, leaderEpoch, fromOffset, toOffset: -1 }
}
