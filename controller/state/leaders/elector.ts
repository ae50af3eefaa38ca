// Gives `decidePartition` its facts, and turns its decisions into records. No other file creates a partition change.

import { noop } from '../../../src/base/async.ts'
import { topicSetting } from '../../../src/config/resolver.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../../src/metadata/image.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../../src/metadata/records.ts'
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
  readonly #image: MetadataImage
  readonly observed: Observations
  readonly keepAlive: KeepAlive
  /** The facts of the last topic, with the corrupt replicas of all its partitions. */
  #ofTopic: PartitionFacts | undefined

  constructor(image: MetadataImage, observed = NO_FAULTS, keepAlive: KeepAlive = noop) {
    this.#image = image
    this.observed = observed
    this.keepAlive = keepAlive
  }

  factsOf(topicId: string, partition: number): PartitionFacts {
    if (this.#ofTopic?.topicId !== topicId) {
      const image = this.#image
      const observed = withCorrupt(this.observed, ({ topic }) => image.topicIdByName.get(topic) === topicId)
      this.#ofTopic = { image, observed, topicId, minIsr: topicSetting(image, topicId, 'min.insync.replicas') }
    }
    const observed = withCorrupt(this.#ofTopic.observed, (one) => one.partition === partition)
    return observed === this.#ofTopic.observed ? this.#ofTopic : { ...this.#ofTopic, observed }
  }

  decide(topic: TopicImage, partition: number, intent: Intent): PartitionDecision & { records: MetadataRecord[] } {
    const old = topic.partitions[partition]!
    const { change, loss, reason } = decidePartition(old, this.factsOf(topic.id, partition), intent)
    const records: MetadataRecord[] = change === undefined ? [] : [partitionChange(topic, partition, change)]
    if (loss !== undefined) {
      // The loss precedes its change, because a command may be split between entries.
      const lost = {
        topicId: topic.id,
        partition,
        brokerId: change!.leader!,
        leaderEpoch: old.leaderEpoch + 1,
        ...loss
      }
      records.unshift(...lossRecords(this.#image, { ...lost, cause: 'unclean-election' }))
    }
    return { change, loss, reason, records }
  }

  /** Decides each partition for which `intentOf` returns an intent, and returns the records of the accepted decisions. */
  decideAll(
    intentOf: (old: PartitionImage, topic: TopicImage, partition: number) => Intent | false,
    accepts: (decision: PartitionDecision, old: PartitionImage) => boolean = () => true
  ): MetadataRecord[] {
    const records: MetadataRecord[] = []
    for (const topic of this.#image.topics.values()) {
      for (const [partition, old] of topic.partitions.entries()) {
        this.keepAlive()
        const intent = intentOf(old, topic, partition)
        const decision = intent && this.decide(topic, partition, intent)
        if (decision && accepts(decision, old)) for (const record of decision.records) records.push(record)
      }
    }
    return records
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

function withCorrupt(observed: Observations, isKept: (one: Observations['corrupt'][number]) => boolean): Observations {
  return observed.corrupt.length === 0 ? observed : { ...observed, corrupt: observed.corrupt.filter(isKept) }
}
