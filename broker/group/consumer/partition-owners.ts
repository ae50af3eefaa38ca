// Tracks which member of a consumer group owns each partition, including partitions that are pending revocation.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { PartitionFilter, Partitions } from './partition-sets.ts'
import type { CurrentAssignment } from '../group-records.ts'

export class PartitionOwners {
  /** The owner's member id, keyed by topic id and partition. */
  readonly #owners = new Map<string, Map<number, string>>()

  /** Records a change of a member's assignment. `before` is undefined for a new member, `after` for a removed one. */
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
      const owners = getOrCreate(this.#owners, topicId, () => new Map<number, string>())
      for (const partition of partitions) owners.set(partition, memberId)
    }
  }

  /**
   * Returns a filter that accepts the partitions available to `memberId`. A partition is available if it has no owner,
   * if `memberId` owns it, or if its owner is not in `members`.
   */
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
