// Gives `decidePartition` its facts, and turns its decisions into records. No other file creates a partition change.

import { noop } from '../../../src/lib/base/async.ts'
import { topicSetting } from '../../../src/lib/config/resolver.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../../src/lib/metadata/image.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../../src/lib/metadata/records.ts'
import type { KeepAlive } from '../command-result.ts'
import { lossRecords } from '../data-loss-commands.ts'
import { decidePartition, type Intent } from './decide-partition.ts'
import {
  NO_FAULTS,
  type Observations,
  type PartitionDecision,
  type PartitionFacts,
  type PartitionUpdate
} from './facts.ts'

/** Serves one command, which may change each partition only once. */
export class Elector {
  readonly image: MetadataImage
  readonly observed: Observations
  readonly keepAlive: KeepAlive
  /** The facts of the last topic, with the corrupt replicas of all its partitions. */
  #ofTopic: PartitionFacts | undefined

  constructor(image: MetadataImage, observed = NO_FAULTS, keepAlive: KeepAlive = noop) {
    this.image = image
    this.observed = observed
    this.keepAlive = keepAlive
  }

  factsOf(topicId: string, partition: number): PartitionFacts {
    const { image } = this
    if (this.#ofTopic?.topicId !== topicId) {
      const corrupt = this.observed.corrupt.filter(({ topic }) => image.topicIdByName.get(topic) === topicId)
      const minIsr = topicSetting(image, topicId, 'min.insync.replicas')
      this.#ofTopic = { image, observed: { ...this.observed, corrupt }, topicId, minIsr }
    }
    const { observed } = this.#ofTopic
    if (observed.corrupt.length === 0) return this.#ofTopic
    const corrupt = observed.corrupt.filter((one) => one.partition === partition)
    return { ...this.#ofTopic, observed: { ...observed, corrupt } }
  }

  decide(topic: TopicImage, partition: number, intent: Intent): PartitionDecision & { records: MetadataRecord[] } {
    const decision = decidePartition(topic.partitions[partition]!, this.factsOf(topic.id, partition), intent)
    const records: MetadataRecord[] = []
    this.#append(records, topic, partition, decision)
    return { records, ...decision }
  }

  /** Decides each partition for which `intentOf` returns an intent, and returns the records of the accepted decisions. */
  decideAll(
    intentOf: (old: PartitionImage, topic: TopicImage, partition: number) => Intent | false,
    accepts?: (decision: PartitionDecision, old: PartitionImage) => boolean
  ): MetadataRecord[] {
    const records: MetadataRecord[] = []
    for (const topic of this.image.topics.values()) {
      topic.partitions.forEach((old, partition) => {
        this.keepAlive()
        const intent = intentOf(old, topic, partition)
        const decision = intent && decidePartition(old, this.factsOf(topic.id, partition), intent)
        if (decision && accepts?.(decision, old) !== false) this.#append(records, topic, partition, decision)
      })
    }
    return records
  }

  /** A loss precedes its change, because a command may be split between entries. */
  #append(records: MetadataRecord[], topic: TopicImage, partition: number, { change, loss }: PartitionDecision): void {
    if (change === undefined) return
    if (loss !== undefined) {
      const leaderEpoch = topic.partitions[partition]!.leaderEpoch + 1
      const lost = { topicId: topic.id, partition, brokerId: change.leader!, leaderEpoch, ...loss }
      records.push(...lossRecords(this.image, { ...lost, cause: 'unclean-election' }))
    }
    records.push(partitionChange(topic, partition, change))
  }
}

/** Returns the record that starts a new leader epoch with the same leader. */
export function renewLeaderEpoch(topic: TopicImage, partition: number): PartitionChangeRecord {
  return partitionChange(topic, partition, { leader: topic.partitions[partition]!.leader })
}

function partitionChange(topic: TopicImage, partition: number, change: PartitionUpdate): PartitionChangeRecord {
  const partitionEpoch = topic.partitions[partition]!.partitionEpoch + 1
  return { kind: 'partitionChange', topicId: topic.id, partition, partitionEpoch, ...change }
}
