// Tracks the memory of each group in one shard. A group that has changed is measured again when a size is next read.

import type { Fault } from '../../src/lib/base/error-code.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import { heapBytesOf } from '../coordinator/heap-size.ts'

/** The measured overheads on 64-bit Node.js, in bytes. */
export const GROUP_BYTES = 2_000
export const MEMBER_BYTES = 1_500
export const TOPIC_BYTES = 250
export const OFFSET_BYTES = 120

/** A request from a known member is checked against the memory limit only if its subscription exceeds this. */
const SUBSCRIPTION_BYTES_UNCHECKED = 16 * 1024

export function isLargeSubscription(subscription: unknown): boolean {
  return heapBytesOf(subscription) > SUBSCRIPTION_BYTES_UNCHECKED
}

/** What the groups of a shard need from its `GroupCapacity`. */
export interface GroupLimits {
  /** Returns an error if no more groups may be created. */
  admit(): Fault | undefined
  /** Returns an error if the group may not gain members, offsets or delivery states. */
  checkGrowth(groupId: string): Fault | undefined
  /** Must be called whenever the memory of a group may have changed. */
  onChanged(groupId: string): void
}

export class GroupSizes {
  readonly #measure: (groupId: string) => number
  readonly #sizes = new StringMap<number>()
  /** Undefined during loading, because the log can name many more groups than exist at any one time. */
  #changed: StringMap<true> | undefined
  #bytes = 0

  /** `measure` returns 0 for a group that does not exist. */
  constructor(measure: (groupId: string) => number) {
    this.#measure = measure
  }

  start(groupIds: Iterable<string>): void {
    this.#changed = new StringMap()
    for (const id of groupIds) this.onChanged(id)
  }

  onChanged(groupId: string): void {
    this.#changed?.set(groupId, true)
  }

  get bytes(): number {
    this.#update()
    return this.#bytes
  }

  of(groupId: string): number {
    this.#update()
    return this.#sizes.get(groupId) ?? 0
  }

  #update(): void {
    if (this.#changed === undefined || this.#changed.size === 0) return
    for (const id of this.#changed.keys()) {
      const bytes = this.#measure(id)
      this.#bytes += bytes - (this.#sizes.get(id) ?? 0)
      if (bytes === 0) this.#sizes.delete(id)
      else this.#sizes.set(id, bytes)
    }
    this.#changed.clear()
  }
}
