// The holds of the share partitions that are loaded on this broker. After a queue has opened or has redriven a job, its
// hold is lower than the one that its coordinator has reported.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import type { Partition } from '../../../replica/partition.ts'

export class LoadedHolds {
  readonly #offsets = new WeakMap<Partition, StringMap<number>>()
  readonly #versions = new WeakMap<Partition, number>()

  /** Returns a copy of the first held offset of each loaded queue. */
  offsetsIn(partition: Partition): readonly (readonly [group: string, offset: number])[] {
    return [...(this.#offsets.get(partition) ?? [])]
  }

  /** A coordinator's report is valid while this returns the same number as before the request. */
  versionOf(partition: Partition): number {
    return this.#versions.get(partition) ?? 0
  }

  invalidate(partition: Partition): void {
    this.#versions.set(partition, this.versionOf(partition) + 1)
  }

  /** An `offset` of Infinity removes the hold. Returns true if the hold is new or lower than before. */
  set(partition: Partition, group: string, offset: number): boolean {
    const offsets = getOrCreate(this.#offsets, partition, () => new StringMap<number>())
    const isLower = offset < (offsets.get(group) ?? Infinity)
    if (offset === Infinity) offsets.delete(group)
    else offsets.set(group, offset)
    if (isLower) this.invalidate(partition)
    return isLower
  }
}
