// Identifies the records whose tombstones a read can miss because the leader changed.
//
// As in Kafka, delete.retention.ms starts separately on each replica, when that replica removes the deleted record. A
// reader can therefore get the record from one leader after the next leader's retention period has started.

import { checkBatch } from '../../../../src/lib/records/batch.ts'
import { recordsIn } from '../../../../src/lib/records/record.ts'
import { LogScanner } from './log-scanner.ts'
import type { BrokerNode, ObservedCluster } from './observed-cluster.ts'

/** Observes the replicas of partition 0 of a topic. */
export class CompactionSkew {
  readonly #cluster: Pick<ObservedCluster, 'brokers'>
  readonly #topic: string
  /** For each offset, the last time at which each broker was seen to have the record. */
  readonly #lastHeldMs = new Map<number, Map<BrokerNode, number>>()
  /** The last time at which each broker was seen to be the leader. */
  readonly #lastLeaderMs = new Map<BrokerNode, number>()
  /** The last time at which the reader got each offset. */
  readonly #lastReadMs = new Map<number, number>()
  #observedMs = 0

  constructor(cluster: Pick<ObservedCluster, 'brokers'>, topic: string) {
    this.#cluster = cluster
    this.#topic = topic
  }

  /** Call this before each fetch, and again with the records that it returned. */
  observe(nowMs: number, fetched: readonly { readonly offset: number }[]): void {
    const { brokers } = this.#cluster
    for (const { offset } of fetched) this.#lastReadMs.set(offset, nowMs)
    for (const node of brokers) {
      for (const { role, topic } of node.broker?.replicas.partitions() ?? []) {
        if (topic === this.#topic && role === 'leader') this.#lastLeaderMs.set(node, nowMs)
      }
      for (const offset of offsetsOn(node, this.#topic)) {
        // No replica can have removed a new record before the previous observation.
        const heldMs = this.#lastHeldMs.get(offset) ?? new Map(brokers.map((broker) => [broker, this.#observedMs]))
        this.#lastHeldMs.set(offset, heldMs.set(node, nowMs))
      }
    }
    this.#observedMs = nowMs
  }

  /** Returns true if, since the record was read, some leader had been without it for at least `retentionMs`. */
  affects(offset: number, retentionMs: number): boolean {
    const readMs = this.#lastReadMs.get(offset) ?? Infinity
    return [...(this.#lastHeldMs.get(offset) ?? [])].some(
      ([node, heldMs]) => (this.#lastLeaderMs.get(node) ?? -1) >= Math.max(readMs, heldMs + retentionMs)
    )
  }
}

function offsetsOn({ dir, files }: BrokerNode, topic: string): readonly number[] {
  const offsets: number[] = []
  new LogScanner(files, `${dir}/${topic}-0`).advance(Infinity, ({ bytes }) => {
    if (checkBatch(bytes, 0, bytes.length) !== undefined) return
    for (const { offset } of recordsIn(bytes)) offsets.push(offset)
  })
  return offsets
}
