// What one member of a group reads, between the coordinator, which assigns partitions, and the client, which has to
// give one up before somebody else may have it.

import { topicByName, type MetadataImage } from '../../../src/metadata/image.ts'
import type { TopicPartitions } from '../group-records.ts'
import type { MemberPartition } from './stream-messages.ts'

export interface HandoverStep {
  /** The client confirms with this number that it gave up `revoked`. */
  readonly number: number
  readonly revoked: readonly MemberPartition[]
  readonly assigned: readonly MemberPartition[]
}

interface OwnedPartition extends MemberPartition {
  readonly topicId: string
  /** Number of the step that revoked it. */
  revokedIn: number | undefined
}

export class PartitionHandover {
  /** Until the client has confirmed that it gave them up. By topic id and partition, as `#target`. */
  readonly #owned = new Map<string, OwnedPartition>()
  #target: ReadonlyMap<string, OwnedPartition> = new Map()
  /**
   * What the client reads although it was no member for a while: somebody else may have read it since. It is assigned
   * anew once the client has given it up, from where the group is then.
   */
  readonly #lost = new Map<string, OwnedPartition>()
  #number = 0

  /** The client still reads these partitions, from before it lost its stream. */
  resume(partitions: readonly MemberPartition[], image: MetadataImage): void {
    for (const { partition, topic, topicId: heldId = '' } of partitions) {
      const topicId = heldId === '' ? (topicByName(image, topic)?.id ?? '') : heldId
      this.#owned.set(keyOf(topicId, partition), { topicId, topic, partition, revokedIn: undefined })
    }
  }

  /** The client was no member any more. */
  loseAll(): void {
    for (const [key, one] of this.#owned) this.#lost.set(key, { ...one, revokedIn: undefined })
    this.#owned.clear()
  }

  /** True until the client has confirmed that it gave up what `loseAll` took. */
  get hasLost(): boolean {
    return this.#lost.size > 0
  }

  /** The coordinator wants the client to read these, and no others. */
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

  /** What the client has to be told. Undefined when it knows all; the first step is never undefined. */
  next(): HandoverStep | undefined {
    const revoked = [
      ...this.#lost.values(),
      ...[...this.#owned].flatMap(([key, one]) => (this.#target.has(key) ? [] : [one]))
    ].filter(({ revokedIn }) => revokedIn === undefined)
    // A topic that this broker does not know yet has no name. The next heartbeat brings it again.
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

  /** The client has given up what step `number`, and those before it, revoked. */
  confirm(number: number): void {
    for (const partitions of [this.#owned, this.#lost]) {
      for (const [key, { revokedIn }] of partitions) {
        if (revokedIn !== undefined && revokedIn <= number) partitions.delete(key)
      }
    }
  }

  /**
   * For each partition, the id of the topic in which the client owns it; undefined when it does not own it. During the
   * handover from a deleted topic to a new one of the same name, the name alone refers to the deleted one.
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
      const partitions = topics.get(topicId)
      if (partitions === undefined) topics.set(topicId, [partition])
      else partitions.push(partition)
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
