// The committed offsets of all groups in one shard.

import { StringMap } from '../../../src/lib/base/string-map.ts'
import { stringBytes } from '../../coordinator/heap-size.ts'
import type { CommittedOffset, GroupRecord } from '../group-records.ts'
import { OFFSET_BYTES, TOPIC_BYTES } from '../group-sizes.ts'

type OffsetRecord = Extract<GroupRecord, { readonly kind: 'offset' }>

export interface StoredOffset {
  readonly topic: string
  readonly partition: number
  readonly committed: CommittedOffset
}

type ByPartition = Map<number, CommittedOffset>

export class CommittedOffsets {
  /** The committed offsets, keyed by group id, topic name and partition. */
  readonly #groups = new StringMap<Map<string, ByPartition>>()

  get groups(): Iterable<string> {
    return this.#groups.keys()
  }

  replay({ group, partition, topic, value }: OffsetRecord): void {
    if (value === null) return this.#delete(group, topic, partition)
    let topics = this.#groups.get(group)
    if (topics === undefined) this.#groups.set(group, (topics = new Map<string, ByPartition>()))
    let partitions = topics.get(topic)
    if (partitions === undefined) topics.set(topic, (partitions = new Map<number, CommittedOffset>()))
    partitions.set(partition, value)
  }

  #delete(group: string, topic: string, partition: number): void {
    const topics = this.#groups.get(group)
    const partitions = topics?.get(topic)
    if (partitions?.delete(partition) !== true || partitions.size > 0) return
    topics!.delete(topic)
    if (topics!.size === 0) this.#groups.delete(group)
  }

  has(group: string): boolean {
    return this.#groups.has(group)
  }

  get(group: string, topic: string, partition: number): CommittedOffset | undefined {
    return this.#groups.get(group)?.get(topic)?.get(partition)
  }

  firstOf(group: string): CommittedOffset | undefined {
    return this.#groups.get(group)?.values().next().value?.values().next().value
  }

  /** Returns the time of the group's latest commit, or 0 if it has no offsets. */
  lastCommitMs(group: string): number {
    let lastMs = 0
    for (const partitions of this.#groups.get(group)?.values() ?? [])
      for (const { commitTimestamp } of partitions.values()) lastMs = Math.max(lastMs, commitTimestamp)
    return lastMs
  }

  /** Returns by how many bytes `record` would change the memory of an offset. */
  growthOf({ group, partition, topic, value }: OffsetRecord): number {
    return offsetBytes(value) - offsetBytes(this.get(group, topic, partition))
  }

  bytesOf(group: string): number {
    let bytes = 0
    for (const [topic, partitions] of this.#groups.get(group) ?? []) {
      bytes += TOPIC_BYTES + stringBytes(topic)
      for (const committed of partitions.values()) bytes += offsetBytes(committed)
    }
    return bytes
  }

  /** Returns the offsets, across all groups, that satisfy `matches`. */
  find(matches: (committed: CommittedOffset, topic: string) => boolean): readonly OffsetRecord[] {
    const found: OffsetRecord[] = []
    for (const [group, topics] of this.#groups) {
      for (const [topic, partitions] of topics) {
        for (const [partition, value] of partitions) {
          if (matches(value, topic)) found.push({ kind: 'offset', group, topic, partition, value })
        }
      }
    }
    return found
  }

  topicsOf(group: string): Iterable<string> {
    return this.#groups.get(group)?.keys() ?? []
  }

  /** Returns all committed offsets of `group`. */
  of(group: string): readonly StoredOffset[] {
    return [...(this.#groups.get(group) ?? [])].flatMap(([topic, partitions]) =>
      [...partitions].map(([partition, committed]) => ({ topic, partition, committed }))
    )
  }
}

export function offsetBytes(committed: CommittedOffset | null | undefined): number {
  return committed ? OFFSET_BYTES + stringBytes(committed.metadata) : 0
}

/** Returns the tombstone that deletes a committed offset. */
export function offsetTombstone(group: string, { partition, topic }: Omit<StoredOffset, 'committed'>): GroupRecord {
  return { kind: 'offset', group, topic, partition, value: null }
}
