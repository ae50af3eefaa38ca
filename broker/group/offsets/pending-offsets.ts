// Offsets committed in transactions that are still open. They take effect at the commit marker, unless a later offset
// for the same group and partition has taken effect in the meantime.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { ProducerIdAndEpoch } from '../../../src/lib/base/producer-id-and-epoch.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { GroupRecord } from '../group-records.ts'
import { offsetBytes } from './committed-offsets.ts'

/** The memory of a pending offset's record and index entries. */
const PENDING_BYTES = 400

export type OffsetRecord = Extract<GroupRecord, { readonly kind: 'offset' }>

interface PendingOffset {
  readonly record: OffsetRecord
  readonly offset: number
  readonly producerEpoch: number
}

type OffsetsByProducer = Map<number, PendingOffset>

export class PendingOffsets {
  /**
   * The pending offsets by group, topic, partition and producer id. With a combined key, a request would copy and hash
   * a long group id once per partition.
   */
  readonly #byGroup = new StringMap<Map<string, Map<number, OffsetsByProducer>>>()
  readonly #byProducer = new Map<number, Set<PendingOffset>>()

  has(group: string): boolean {
    return this.#byGroup.has(group)
  }

  /** Returns the offsets of `group` for this partition that are pending in open transactions. */
  get(group: string, topic: string, partition: number): readonly OffsetRecord[] {
    const producers = this.#find(group, topic, partition)
    return producers === undefined ? [] : Array.from(producers.values(), ({ record }) => record)
  }

  bytesOf(group: string): number {
    let bytes = 0
    for (const partitions of this.#byGroup.get(group)?.values() ?? []) {
      for (const producers of partitions.values())
        for (const { record } of producers.values()) bytes += PENDING_BYTES + offsetBytes(record.value)
    }
    return bytes
  }

  /** The pending offsets of all open transactions. */
  get all(): readonly OffsetRecord[] {
    return [...this.#byProducer.values()].flatMap((offsets) => Array.from(offsets, ({ record }) => record))
  }

  /** Like `get`, but with the producer ids, and in log order. */
  byProducer(group: string, topic: string, partition: number): readonly (readonly [number, PendingOffset])[] {
    return [...(this.#find(group, topic, partition) ?? [])].sort(([, a], [, b]) => a.offset - b.offset)
  }

  /** The producer must have a pending offset. */
  producerOf(producerId: number): ProducerIdAndEpoch {
    return { producerId, producerEpoch: [...this.#byProducer.get(producerId)!].at(-1)!.producerEpoch }
  }

  add({ producerEpoch, producerId }: ProducerIdAndEpoch, record: OffsetRecord, offset: number): void {
    const topics = getOrCreate(this.#byGroup, record.group, () => new Map())
    const partitions = getOrCreate(topics, record.topic, () => new Map())
    const producers = getOrCreate(partitions, record.partition, () => new Map())
    const offsets = getOrCreate(this.#byProducer, producerId, () => new Set())
    const previous = producers.get(producerId)
    if (previous !== undefined) offsets.delete(previous)
    const pending = { record, offset, producerEpoch }
    producers.set(producerId, pending)
    offsets.add(pending)
  }

  /**
   * Discards the pending offsets that `record` supersedes: those for the same partition that are earlier in the log.
   */
  replace(record: OffsetRecord, offset: number): void {
    for (const [producerId, pending] of this.#find(record.group, record.topic, record.partition) ?? []) {
      if (pending.offset < offset) this.#remove(producerId, pending)
    }
  }

  /** Removes the pending offsets of a producer's transaction and returns them in log order. */
  end(producerId: number): readonly PendingOffset[] {
    const ended = [...(this.#byProducer.get(producerId) ?? [])]
    for (const pending of ended) this.#remove(producerId, pending)
    return ended.sort((a, b) => a.offset - b.offset)
  }

  #find(group: string, topic: string, partition: number): OffsetsByProducer | undefined {
    return this.#byGroup.get(group)?.get(topic)?.get(partition)
  }

  #remove(producerId: number, pending: PendingOffset): void {
    const { group, partition, topic } = pending.record
    const topics = this.#byGroup.get(group)!
    const partitions = topics.get(topic)!
    const producers = partitions.get(partition)!
    producers.delete(producerId)
    if (producers.size === 0) partitions.delete(partition)
    if (partitions.size === 0) topics.delete(topic)
    if (topics.size === 0) this.#byGroup.delete(group)
    const offsets = this.#byProducer.get(producerId)!
    offsets.delete(pending)
    if (offsets.size === 0) this.#byProducer.delete(producerId)
  }
}
