// What is known of one partition over all replicas and restarts, and what is durable on their disks.

import { mayBeCompacted } from './keyed-history.ts'
import { KnownBatches } from './known-batches.ts'
import { LogScanner } from './log-scanner.ts'
import type { BrokerNode, Replica, ObservedCluster } from './observed-cluster.ts'

export interface PartitionHistory {
  /** By leader epoch: the leader, and its log end offset when the epoch began. */
  readonly leaders: Map<number, { readonly name: string; readonly startOffset: number }>
  /** By broker id: the newest leader epoch in which it has been a follower. */
  readonly followed: Map<number, number>
  /** By broker id: the flushed offset, which its log must still reach after a restart. */
  readonly kept: Map<number, number>
  /** Brokers that were removed from the replicas. Their logs were deleted, whatever was flushed. */
  readonly gone: Set<number>
  readonly knownBatches: KnownBatches
  /** By broker id: reads the part of its log that is durable. */
  readonly durable: Map<number, LogScanner>
  /** Highest high watermark of any leader that the committed metadata names. */
  committedHighWatermark: number
  /** Highest high watermark of any broker that believed to lead: consumers may have read up to it. */
  visibleHighWatermark: number
  /** Acknowledged records may be lost, after an unclean election or lost writes. Such a loss must be logged. */
  isLossy: boolean
}

export class PartitionHistories {
  readonly #cluster: ObservedCluster
  /** By topic id, then by partition. */
  readonly #histories = new Map<string, PartitionHistory[]>()

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  fail(what: string): void {
    this.#cluster.world.fail('replication', what)
  }

  of({ topicId, index }: Pick<Replica, 'topicId' | 'index'>): PartitionHistory {
    let ofTopic = this.#histories.get(topicId)
    if (ofTopic === undefined) this.#histories.set(topicId, (ofTopic = []))
    let history = ofTopic[index]
    if (history === undefined) {
      const knownBatches = new KnownBatches((what) => {
        this.fail(what)
      })
      history = {
        leaders: new Map(),
        followed: new Map(),
        kept: new Map(),
        gone: new Set(),
        knownBatches,
        durable: new Map(),
        committedHighWatermark: 0,
        visibleHighWatermark: 0,
        isLossy: false
      }
      ofTopic[index] = history
    }
    return history
  }

  /** Checks that the disk has the log up to `offset` durably. Records that were deleted at its start do not matter. */
  checkDurable(
    node: BrokerNode,
    partition: Pick<Replica, 'topicId' | 'topic' | 'index'>,
    offset: number,
    says: string
  ): void {
    const { topic, index } = partition
    // Its files are replaced, and its batches change. `KeyedHistory` says whether records are missing.
    if (node.disk.isFaulty || node.disk.hasLostWrites || mayBeCompacted(topic)) return
    const scanners = this.of(partition).durable
    let durable = scanners.get(node.id)
    if (durable === undefined) {
      durable = new LogScanner(node.disk, logDir(node, partition), true)
      scanners.set(node.id, durable)
    }
    durable.advance(offset)
    if (durable.next >= offset) return
    this.fail(`${node.name} ${says} ${topic}-${index} up to ${offset}, its disk has ${durable.next} for certain`)
  }
}

export function logDir(node: BrokerNode, { topic, index }: Pick<Replica, 'topic' | 'index'>): string {
  return `${node.dir}/${topic}-${index}`
}
