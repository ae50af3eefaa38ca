// Offsets committed in transactions that are still open. They take effect at the commit marker, unless a later offset
// for the same group and partition has taken effect in the meantime.

import { StringMap } from '../../../src/base/string-map.ts'
import type { GroupRecord } from '../group-records.ts'

export type OffsetRecord = Extract<GroupRecord, { readonly kind: 'offset' }>

interface PendingOffset {
  readonly record: OffsetRecord
  readonly offset: number
}

export class PendingOffsets {
  /** The pending offsets, keyed by group and partition, then by producer id. */
  readonly #byPartition = new StringMap<Map<number, PendingOffset>>()
  readonly #producers = new Map<number, StringMap<true>>()

  /** Returns the offsets of `group` for this partition that are pending in open transactions. */
  get(group: string, topic: string, partition: number): readonly OffsetRecord[] {
    if (this.#byPartition.size === 0) return []
    return Array.from(this.#byPartition.get(keyOf({ group, topic, partition }))?.values() ?? [], ({ record }) => record)
  }

  /** The pending offsets of all open transactions. */
  get all(): readonly OffsetRecord[] {
    return [...this.#byPartition.values()].flatMap((byProducer) =>
      Array.from(byProducer.values(), ({ record }) => record)
    )
  }

  add(producerId: number, record: OffsetRecord, offset: number): void {
    const key = keyOf(record)
    const byProducer = this.#byPartition.get(key) ?? new Map<number, PendingOffset>()
    this.#byPartition.set(key, byProducer.set(producerId, { record, offset }))
    const keys = this.#producers.get(producerId) ?? new StringMap<true>()
    this.#producers.set(producerId, keys.set(key, true))
  }

  /**
   * Discards the pending offsets that `record` supersedes: those for the same partition that are earlier in the log.
   */
  replace(record: OffsetRecord, offset: number): void {
    if (this.#byPartition.size === 0) return
    const key = keyOf(record)
    for (const [producerId, pending] of this.#byPartition.get(key) ?? []) {
      if (pending.offset < offset) this.#remove(producerId, key)
    }
  }

  /** Removes the pending offsets of a producer's transaction and returns them in log order. */
  end(producerId: number): readonly PendingOffset[] {
    const ended = [...(this.#producers.get(producerId)?.keys() ?? [])].map((key) => {
      const pending = this.#byPartition.get(key)!.get(producerId)!
      this.#remove(producerId, key)
      return pending
    })
    return ended.sort((a, b) => a.offset - b.offset)
  }

  #remove(producerId: number, key: string): void {
    const byProducer = this.#byPartition.get(key)
    const keys = this.#producers.get(producerId)
    byProducer?.delete(producerId)
    if (byProducer?.size === 0) this.#byPartition.delete(key)
    keys?.delete(key)
    if (keys?.size === 0) this.#producers.delete(producerId)
  }
}

/** Avoids JSON, because escaping a huge name from a request would block the event loop. */
function keyOf({ group, partition, topic }: Pick<OffsetRecord, 'group' | 'topic' | 'partition'>): string {
  return `${partition}:${group.length}:${group}${topic}`
}
