// Builds the initial metadata of a recovered quorum, and runs each partition's first leader election after the
// recovery.

import { ANY_NAME, withDeletedNames } from '../../src/metadata/deleted-topic-names.ts'
import { isActive, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { awaitsLogEnds } from '../../src/metadata/recovered-partition.ts'
import { PRODUCER_ID_BLOCK } from './broker-commands.ts'
import { accept, type CommandResult } from './command-result.ts'
import { electedChange, partitionChange } from './leadership.ts'

/**
 * Returns the metadata image that the recovered quorum starts from. `epoch` must exceed every metadata offset of the
 * old quorum. This guarantees that the new epochs and producer ids have never been used, because one Raft entry raises
 * an epoch by at most one and allocates at most one block of producer ids.
 */
export function recoveredImage(image: MetadataImage, epoch: number): MetadataImage {
  const recovered = (old: PartitionImage): PartitionImage => ({
    ...old,
    leader: -1,
    isr: [],
    leaderEpoch: epoch,
    partitionEpoch: epoch,
    // A partition that had lost its last in-sync replica still needs an unclean election.
    leaderRecovering: old.isr.length > 0 || awaitsLogEnds(old)
  })
  return {
    ...image,
    offset: epoch,
    nextProducerId: epoch * PRODUCER_ID_BLOCK,
    // Treat every topic name as previously used, because the surviving controller may have missed topic creations.
    deletedTopicNames: withDeletedNames(image.deletedTopicNames, [ANY_NAME]),
    brokers: new Map([...image.brokers].map(([id, broker]) => [id, { ...broker, fenced: true }])),
    topics: new Map(
      [...image.topics].map(([id, topic]) => [id, { ...topic, partitions: topic.partitions.map(recovered) }])
    )
  }
}

/** The end of one replica's log. The report is valid only while `brokerEpoch` and `leaderEpoch` are current. */
export interface ReportedLogEnd {
  readonly brokerEpoch: number
  readonly leaderEpoch: number
  readonly lastEpoch: number
  readonly endOffset: number
}

export interface ElectNewestLogs {
  readonly kind: 'electNewestLogs'
  /** The partitions to elect leaders for, without duplicates. */
  readonly partitions: readonly {
    readonly topicId: string
    readonly partition: number
    /** The reported log ends, keyed by broker id. */
    readonly ends: ReadonlyMap<number, ReportedLogEnd>
  }[]
}

/**
 * Elects the replica whose log ends in the highest leader epoch, breaking ties by the longest log. This replica has all
 * acknowledged records, because every leader had all records that were acknowledged before its epoch. A partition is
 * skipped until all of its replicas have reported. The reply is the number of leaders elected.
 */
export function electNewestLogs(image: MetadataImage, command: ElectNewestLogs): CommandResult<number> {
  const records: PartitionChangeRecord[] = []
  for (const { topicId, partition, ends } of command.partitions) {
    const topic = image.topics.get(topicId)
    const old = topic?.partitions[partition]
    if (topic === undefined || old === undefined || !awaitsLogEnds(old)) continue
    const hasReported = (id: number) =>
      ends.get(id)?.leaderEpoch === old.leaderEpoch && ends.get(id)?.brokerEpoch === image.brokers.get(id)?.epoch
    if (!old.replicas.every(hasReported)) continue
    if (old.replicas.some((id) => isAheadOfRecovery(ends.get(id)!))) continue
    // The sort is stable, so the preferred replica wins a tie.
    const leader = old.replicas.toSorted((a, b) => newestFirst(ends.get(a)!, ends.get(b)!))[0]!
    if (!isActive(image.brokers.get(leader))) continue
    // As after an unclean election, the ISR initially contains only the leader.
    records.push(partitionChange(topic, partition, electedChange({ leader, unclean: true }, undefined)))
  }
  return accept(records.length, records)
}

/**
 * True if a log has records from a leader epoch that is still to come, which an earlier recovery from the same metadata can
 * cause. A leader would reuse those epochs, and replicas could then diverge or truncate acknowledged records.
 */
export function isAheadOfRecovery(end: Pick<ReportedLogEnd, 'lastEpoch' | 'leaderEpoch'>): boolean {
  return end.lastEpoch > end.leaderEpoch
}

function newestFirst(a: ReportedLogEnd, b: ReportedLogEnd): number {
  return b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset
}
