// Decides what happens when a replica reports that its partition's leader lacks committed records. See "Recovery
// decisions" in docs/fault-model.md.

import { errFrom } from '../../src/base/error-code.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult, type Decision } from './command-result.ts'
import { lossRecords } from './data-loss-commands.ts'
import { uncleanElectionEnabled } from './election.ts'
import { tracksEligibility } from './eligibility.ts'
import { partitionChange } from './partition-change.ts'

/** The committed records in [fromOffset, toOffset), which the leader of `leaderEpoch` lacks. */
export interface MissingRecords {
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly fromOffset: number
  readonly toOffset: number
  /** The leader epoch in which the last of these records was written, or -1 if it is unknown. */
  readonly recordEpoch: number
  readonly leaderHighWatermark: number
  /** An unclean election that this controller has seen. The metadata stores none below feature level 3. */
  readonly seenUncleanEpoch?: number | undefined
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
    decisions.flatMap(({ records }): readonly MetadataRecord[] => records)
  )
}

function decide(image: MetadataImage, brokerId: number, report: MissingRecords): Decision<MissingRecordsOutcome> {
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
  const uncleanEpoch = old.uncleanEpoch ?? report.seenUncleanEpoch ?? -1
  if (brokerId === old.leader)
    return lose(uncleanEpoch === leaderEpoch ? 'unclean-election' : 'disk-fault', leaderEpoch)
  if (uncleanEpoch > report.recordEpoch) return lose('unclean-election', uncleanEpoch)
  if (tracksEligibility(image) && report.leaderHighWatermark <= fromOffset) {
    // The ISR has proved to be incomplete, so the next election must not take place without this replica.
    const change = partitionChange(topic, partition, { leader: -1, isr: [], eligible: [brokerId] })
    return { reply: 'superseded', records: [change] }
  }
  if (uncleanElectionEnabled(image, topicId)) return lose('unclean-election', leaderEpoch)
  return { reply: 'conflict', records: [] }
}
