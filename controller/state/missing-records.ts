// Decides what happens when a replica reports that its partition's leader lacks committed records. See "Recovery
// decisions" in docs/internals/fault-model.md.

import { errFrom } from '../../src/lib/base/error-code.ts'
import { partitionLosses } from '../../src/lib/metadata/data-loss.ts'
import { partitionOf, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { partitionConflicts, removeConflictRecord, storeConflictRecord } from '../../src/lib/metadata/log-conflict.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { isKeptBy } from './abandoned-records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult, type Decision } from './command-result.ts'
import { lossRecords } from './data-loss-commands.ts'
import { uncleanElectionEnabled } from './election.ts'
import { tracksEligibility } from './eligibility.ts'
import { Elector } from './leaders/elector.ts'

/** The committed records in [fromOffset, toOffset), which the leader of `leaderEpoch` lacks. */
export interface MissingRecords {
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly fromOffset: number
  /** -1 if the replica does not know how many of the records were committed. */
  readonly toOffset: number
  /** The leader epoch in which the last of these records was written, or -1 if it is unknown. */
  readonly recordEpoch: number
  readonly leaderHighWatermark: number
  /** True if the replica has already given up the records. */
  readonly discarded?: boolean | undefined
}

export interface ReportMissingRecords {
  readonly kind: 'reportMissingRecords'
  readonly brokerId: number
  readonly brokerEpoch: number
  /** At most one report per partition. */
  readonly reports: readonly MissingRecords[]
}

/**
 * - `lost`: the loss is recorded, and the replica may give up the records.
 * - `conflict`: the replica must keep them until an operator chooses a log.
 * - `superseded`: the partition has a newer leader epoch, in which the logs are compared again.
 */
export type MissingRecordsOutcome = 'lost' | 'conflict' | 'superseded'

export function reportMissingRecords(
  image: MetadataImage,
  { brokerEpoch, brokerId, reports }: ReportMissingRecords
): CommandResult<readonly MissingRecordsOutcome[]> {
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const decisions = reports.map((report) => decide(image, brokerId, report))
  return accept(
    decisions.map(({ reply }) => reply),
    decisions.flatMap(({ records, reply }, at) => [
      ...records,
      ...conflictRecords(image, brokerId, reports[at]!, reply)
    ])
  )
}

function decide(image: MetadataImage, brokerId: number, report: MissingRecords): Decision<MissingRecordsOutcome> {
  if (report.discarded === true) return { reply: 'lost', records: discardedRecords(image, brokerId, report) }
  const { fromOffset, leaderEpoch, partition, toOffset, topicId } = report
  const topic = image.topics.get(topicId)
  const old = topic?.partitions[partition]
  if (
    topic === undefined ||
    old?.leaderEpoch !== leaderEpoch ||
    old.leader === -1 ||
    !old.replicas.includes(brokerId)
  ) {
    return { reply: 'superseded', records: [] }
  }
  const lose = (cause: 'unclean-election' | 'disk-fault', epoch: number): Decision<MissingRecordsOutcome> => ({
    reply: 'lost',
    records: lossRecords(image, { topicId, partition, brokerId, fromOffset, toOffset, leaderEpoch: epoch, cause })
  })
  const uncleanEpoch = old.unclean?.leaderEpoch ?? recordedUncleanEpoch(image, report)
  if (brokerId === old.leader)
    return lose(uncleanEpoch === leaderEpoch ? 'unclean-election' : 'disk-fault', leaderEpoch)
  const isOverruled = uncleanEpoch > report.recordEpoch && old.unclean?.overruled.includes(brokerId) !== false
  if (isOverruled) return lose('unclean-election', uncleanEpoch)
  if (toOffset < 0) return lose('disk-fault', old.unverified?.leaderEpoch ?? leaderEpoch)
  if (tracksEligibility(image) && report.leaderHighWatermark <= fromOffset) {
    const { records } = new Elector(image).decide(topic, partition, { kind: 'repeatElection', brokerId })
    return { reply: 'superseded', records }
  }
  if (uncleanElectionEnabled(image, topicId)) return lose('unclean-election', leaderEpoch)
  return { reply: 'conflict', records: [] }
}

/** Stores a new conflict, or ends one whose records the replica gives up. A repeated report writes nothing. */
function conflictRecords(
  image: MetadataImage,
  brokerId: number,
  { fromOffset, partition, toOffset, topicId }: MissingRecords,
  outcome: MissingRecordsOutcome
): MetadataRecord[] {
  const stored = partitionConflicts(image, topicId, partition).find((one) => one.brokerId === brokerId)
  if (outcome === 'lost' && stored !== undefined && toOffset >= stored.toOffset) return [removeConflictRecord(stored)]
  if (outcome !== 'conflict' || (stored?.fromOffset === fromOffset && stored.toOffset === toOffset)) return []
  const state = partitionOf(image, topicId, partition)!
  const { leaderEpoch } = state.unverified?.uncompared.includes(brokerId) === true ? state.unverified : state
  return [storeConflictRecord({ topicId, partition, brokerId, fromOffset, toOffset, leaderEpoch })]
}

/** Returns no records if the loss is already recorded, or if another replica still keeps the records. */
function discardedRecords(image: MetadataImage, brokerId: number, report: MissingRecords): MetadataRecord[] {
  const { fromOffset, partition, toOffset, topicId } = report
  const state = partitionOf(image, topicId, partition)
  const isRecorded = partitionLosses(image, topicId, partition).some(
    (loss) => loss.leaderEpoch >= report.leaderEpoch && loss.fromOffset <= fromOffset && loss.toOffset >= toOffset
  )
  const others = partitionConflicts(image, topicId, partition).filter((one) => one.brokerId !== brokerId)
  if (state === undefined || isRecorded || isKeptBy(others, report)) return []
  const leaderEpoch = (toOffset < 0 ? state.unverified?.leaderEpoch : undefined) ?? state.leaderEpoch
  return lossRecords(image, { topicId, partition, brokerId, fromOffset, toOffset, leaderEpoch, cause: 'disk-fault' })
}

/** Below feature level 3, only the recorded loss shows that an election was unclean. */
function recordedUncleanEpoch(image: MetadataImage, { partition, topicId }: MissingRecords): number {
  if (tracksEligibility(image)) return -1
  return (
    partitionLosses(image, topicId, partition).findLast(({ cause }) => cause === 'unclean-election')?.leaderEpoch ?? -1
  )
}
