// Which member has a partition of a consumer group, or has yet to give it up.

import type { PartitionFilter, Partitions } from './partition-sets.ts'
import type { CurrentAssignment } from '../group-records.ts'

export class PartitionOwners {
  /** Member ids by topic id and partition. */
  readonly #owners = new Map<string, Map<number, string>>()

  /** The member's current assignment has changed. Undefined = it was, or is, no member. */
  update(memberId: string, before: CurrentAssignment | undefined, after: CurrentAssignment | undefined): void {
    if (before === after) return
    for (const { partitions, topicId } of heldIn(before)) {
      const owners = this.#owners.get(topicId)
      for (const partition of partitions) {
        if (owners?.get(partition) === memberId) owners.delete(partition)
      }
      if (owners?.size === 0) this.#owners.delete(topicId)
    }
    for (const { partitions, topicId } of heldIn(after)) {
      let owners = this.#owners.get(topicId)
      if (owners === undefined) this.#owners.set(topicId, (owners = new Map<number, string>()))
      for (const partition of partitions) owners.set(partition, memberId)
    }
  }

  /** Whether `memberId` could have a partition, because nobody else of `members` has it. */
  freeFor(memberId: string, members: ReadonlyMap<string, unknown>): PartitionFilter {
    return (topicId, partition) => {
      const owner = this.#owners.get(topicId)?.get(partition)
      return owner === undefined || owner === memberId || !members.has(owner)
    }
  }
}

function heldIn(current: CurrentAssignment | undefined): Partitions {
  return current === undefined ? [] : [...current.assignedPartitions, ...current.partitionsPendingRevocation]
}
