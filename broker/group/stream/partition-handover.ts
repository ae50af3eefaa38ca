// Tracks the partitions that the client of a gRPC group member owns. Each assignment change is sent to the client as a
// numbered step. The client must confirm a revocation before the partition can go to another member.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { TopicPartitions } from '../group-records.ts'
import type { MemberPartition } from './stream-messages.ts'

export interface HandoverStep {
  /** The step number, which the client sends back to confirm that it has released the `revoked` partitions. */
  readonly number: number
  readonly revoked: readonly MemberPartition[]
  readonly assigned: readonly MemberPartition[]
}

interface OwnedPartition extends MemberPartition {
  readonly topicId: string
  /** The number of the step that revoked the partition, if any. */
  revokedIn: number | undefined
}

export class PartitionHandover {
  /**
   * The partitions that the client owns, keyed by topic id and partition. A revoked partition stays in this map until
   * the client confirms the revocation.
   */
  readonly #owned = new Map<string, OwnedPartition>()
  #target: ReadonlyMap<string, OwnedPartition> = new Map()
  /**
   * The partitions that the client kept consuming after it was removed from the group. Another member may have consumed
   * them in the meantime. They must be revoked before they are assigned again, so that the client resumes at the
   * group's committed offset.
   */
  readonly #lost = new Map<string, OwnedPartition>()
  #number = 0

  /** Registers the partitions that the client received on its previous stream and is still consuming. */
  resume(partitions: readonly MemberPartition[], image: MetadataImage): void {
    for (const { partition, topic, topicId: heldId = '' } of partitions) {
      const topicId = heldId === '' ? (topicByName(image, topic)?.id ?? '') : heldId
      this.#owned.set(keyOf(topicId, partition), { topicId, topic, partition, revokedIn: undefined })
    }
  }

  /** Marks all owned partitions as lost. Called when the client is no longer a member of the group. */
  loseAll(): void {
    for (const [key, one] of this.#owned) this.#lost.set(key, { ...one, revokedIn: undefined })
    this.#owned.clear()
  }

  /** True until the client has confirmed the revocation of all lost partitions. */
  get hasLost(): boolean {
    return this.#lost.size > 0
  }

  /** Sets the partitions that the coordinator has assigned to the member, replacing the previous assignment. */
  assign(partitions: readonly TopicPartitions[], image: MetadataImage): void {
    this.#target = new Map(
      partitions.flatMap((one) =>
        one.partitions.map((partition) => {
          const { topicId } = one
          const topic = image.topics.get(topicId)?.name ?? ''
          return [keyOf(topicId, partition), { topicId, topic, partition, revokedIn: undefined }] as const
        })
      )
    )
  }

  /**
   * Returns the next step to send to the client, or undefined if nothing changed. The first call always returns one.
   */
  next(): HandoverStep | undefined {
    const revoked = [
      ...this.#lost.values(),
      ...[...this.#owned].flatMap(([key, one]) => (this.#target.has(key) ? [] : [one]))
    ].filter(({ revokedIn }) => revokedIn === undefined)
    // Skip topics whose name is not in this broker's metadata yet. They are assigned after a later heartbeat.
    const assigned = [...this.#target].filter(
      ([key, { topic }]) => !this.#owned.has(key) && !this.#lost.has(key) && topic !== ''
    )
    if (this.#number > 0 && revoked.length + assigned.length === 0) return undefined
    const number = ++this.#number
    for (const one of revoked) one.revokedIn = number
    for (const [key, one] of assigned) this.#owned.set(key, { ...one })
    return {
      number,
      revoked: revoked.map(toMemberPartition),
      assigned: assigned.map(([, one]) => toMemberPartition(one))
    }
  }

  /**
   * Handles the client's confirmation of assignment change `number`. Removes the partitions that were revoked in that
   * change or in an earlier one.
   */
  confirm(number: number): void {
    for (const partitions of [this.#owned, this.#lost]) {
      for (const [key, { revokedIn }] of partitions) {
        if (revokedIn !== undefined && revokedIn <= number) partitions.delete(key)
      }
    }
  }

  /**
   * Returns one entry for each element of `partitions`: the topic id if the client owns the partition, or undefined if
   * it does not. After a topic is deleted and re-created, the client may own the same partition number in the old topic
   * and in the new one. A request without a topic id then refers to the old topic.
   */
  ownedTopicIds(partitions: readonly MemberPartition[]): readonly (string | undefined)[] {
    let byName: ReadonlyMap<string, string> | undefined
    return partitions.map(({ partition, topic, topicId = '' }) => {
      if (topicId !== '') return this.#owned.has(keyOf(topicId, partition)) ? topicId : undefined
      byName ??= new Map(
        [...this.#owned.values()].toReversed().map((one) => [keyOf(one.topic, one.partition), one.topicId])
      )
      return byName.get(keyOf(topic, partition))
    })
  }

  get owned(): readonly TopicPartitions[] {
    const topics = new Map<string, number[]>()
    for (const { partition, topicId } of this.#owned.values()) {
      getOrCreate(topics, topicId, () => []).push(partition)
    }
    return [...topics].map(([topicId, partitions]) => ({ topicId, partitions }))
  }
}

function keyOf(topicId: string, partition: number): string {
  return `${topicId}-${partition}`
}

function toMemberPartition({ partition, topic, topicId }: OwnedPartition): MemberPartition {
  return { topic, topicId, partition }
}
