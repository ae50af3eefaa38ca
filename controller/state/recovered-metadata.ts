// The metadata with which a recovered quorum begins, and the first election of each partition after that.

import { ANY_NAME, withDeletedNames } from '../../src/metadata/deleted-topic-names.ts'
import { isActive, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { awaitsLogEnds } from '../../src/metadata/recovered-partition.ts'
import { PRODUCER_ID_BLOCK } from './broker-commands.ts'
import { accept, type CommandResult } from './command-result.ts'
import { electedChange, partitionChange } from './leadership.ts'

/**
 * `epoch` must lie above every metadata offset of the old quorum. An entry raises an epoch by one at most and gives out
 * one block of producer ids at most, so none of those in the result has been used.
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
    // The survivor may have missed topics of any name.
    deletedTopicNames: withDeletedNames(image.deletedTopicNames, [ANY_NAME]),
    brokers: new Map([...image.brokers].map(([id, broker]) => [id, { ...broker, fenced: true }])),
    topics: new Map(
      [...image.topics].map(([id, topic]) => [id, { ...topic, partitions: topic.partitions.map(recovered) }])
    )
  }
}

/** Where the log of one replica ends. It holds as long as `brokerEpoch` and `leaderEpoch` are the current ones. */
export interface ReportedLogEnd {
  readonly brokerEpoch: number
  readonly leaderEpoch: number
  readonly lastEpoch: number
  readonly endOffset: number
}

export interface ElectNewestLogs {
  readonly kind: 'electNewestLogs'
  /** Each at most once. */
  readonly partitions: readonly {
    readonly topicId: string
    readonly partition: number
    /** By broker id. */
    readonly ends: ReadonlyMap<number, ReportedLogEnd>
  }[]
}

/**
 * Elects the replica with the highest last epoch, and of those the longest log. Every leader had all records that were
 * acknowledged before its epoch, so this log has them all. Any replica may be that one, so all must have reported. The
 * reply is the number of elections.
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
    // The sort is stable, so the preferred replica wins among equals.
    const leader = old.replicas.toSorted((a, b) => newestFirst(ends.get(a)!, ends.get(b)!))[0]!
    if (!isActive(image.brokers.get(leader))) continue
    // As after an unclean election, the leader begins with an ISR of its own.
    records.push(partitionChange(topic, partition, electedChange({ leader, unclean: true }, undefined)))
  }
  return accept(records.length, records)
}

function newestFirst(a: ReportedLogEnd, b: ReportedLogEnd): number {
  return b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset
}
