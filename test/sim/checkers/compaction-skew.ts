// Identifies the records whose tombstones a read can miss because the leader changed.
//
// As in Kafka, delete.retention.ms starts separately on each replica, when that replica removes the deleted record. A
// reader can therefore get the record from one leader after the next leader's retention period has started or ended.

import { checkBatch } from '../../../src/records/batch.ts'
import { recordsIn } from '../../../src/records/record.ts'
import { LogScanner } from './log-scanner.ts'
import type { BrokerNode } from './observed-cluster.ts'

/** Observes partition 0 of a topic during one read. Construct it when the read starts. */
export class CompactionSkew {
  readonly #topic: string
  readonly #removedAtStart: ReadonlyMap<BrokerNode, ReadonlySet<number>>
  readonly #leaders = new Set<BrokerNode>()

  constructor(brokers: readonly BrokerNode[], topic: string) {
    this.#topic = topic
    this.#removedAtStart = new Map(brokers.map((node) => [node, removedOffsets(node, topic)]))
  }

  /** Records the current leaders. Call it before and after each fetch. */
  observeLeaders(): void {
    for (const node of this.#removedAtStart.keys()) {
      for (const { role, topic } of node.broker?.replicas.partitions() ?? []) {
        if (topic === this.#topic && role === 'leader') this.#leaders.add(node)
      }
    }
  }

  /** Returns true if some leaders, but not all, had removed the record at `offset` before the read started. */
  affects(offset: number): boolean {
    const removed = [...this.#leaders].map((node) => this.#removedAtStart.get(node)!.has(offset))
    return removed.includes(true) && removed.includes(false)
  }
}

/** Returns the offsets that are missing from a replica's log, up to its end or its first corrupt batch. */
function removedOffsets({ dir, files }: BrokerNode, topic: string): ReadonlySet<number> {
  const removed = new Set<number>()
  let end = 0
  let isIntact = true
  new LogScanner(files, `${dir}/${topic}-0`).advance(Infinity, ({ bytes, next }) => {
    isIntact &&= checkBatch(bytes, 0, bytes.length) === undefined
    if (!isIntact) return
    while (end < next) removed.add(end++)
    for (const { offset } of recordsIn(bytes)) removed.delete(offset)
  })
  return removed
}
