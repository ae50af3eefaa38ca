// Tracks the state of each partition across all replicas and restarts, and checks what is durable on the disks.

import { DurableJournal } from './durable-journal.ts'
import { mayBeCompacted } from './keyed-history.ts'
import { KnownBatches } from './known-batches.ts'
import { LogScanner } from './log-scanner.ts'
import type { BrokerNode, ObservedReplica, ObservedCluster } from './observed-cluster.ts'

export interface PartitionHistory {
  /** Maps each leader epoch to its leader and to that leader's log end offset at the start of the epoch. */
  readonly leaders: Map<number, { readonly name: string; readonly startOffset: number }>
  /** The latest leader epoch in which each broker was a follower, keyed by broker id. */
  readonly followerEpochs: Map<number, number>
  /** The flushed offset of each replica, keyed by broker id. A restart must not lose any record below this offset. */
  readonly flushedOffsets: Map<number, { readonly offset: number; readonly partitionEpoch: number }>
  /** The partition epoch in which each broker was last removed from the replica set, which deletes its log. */
  readonly removalEpochs: Map<number, number>
  /** The ISR size in each partition epoch that was observed in the committed metadata, except during a reassignment. */
  readonly isrSizes: Map<number, number>
  readonly knownBatches: KnownBatches
  /** The scanners that read the durable part of each replica's log, keyed by broker id. */
  readonly durable: Map<number, LogScanner>
  /**
   * The maximum high watermark of any confirmed leader. A leader is confirmed while the committed metadata lists it as
   * the leader.
   */
  committedHighWatermark: number
  /** The maximum high watermark of any leader, including deposed leaders. Consumers may have read up to it. */
  visibleHighWatermark: number
  /**
   * True if an unclean election or lost writes may have dropped acknowledged records. Brokers must report such a loss
   * in a log message.
   */
  isLossy: boolean
}

export class PartitionHistories {
  readonly #cluster: ObservedCluster
  /** The histories, keyed by topic id and indexed by partition. */
  readonly #histories = new Map<string, PartitionHistory[]>()
  /** The journal of each broker, keyed by broker id. */
  readonly #journals = new Map<number, DurableJournal>()

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  fail(what: string): void {
    this.#cluster.world.fail('replication', what)
  }

  of({ topicId, index }: Pick<ObservedReplica, 'topicId' | 'index'>): PartitionHistory {
    let ofTopic = this.#histories.get(topicId)
    if (ofTopic === undefined) this.#histories.set(topicId, (ofTopic = []))
    let history = ofTopic[index]
    if (history === undefined) {
      const knownBatches = new KnownBatches((what) => {
        this.fail(what)
      })
      history = {
        leaders: new Map(),
        followerEpochs: new Map(),
        flushedOffsets: new Map(),
        removalEpochs: new Map(),
        knownBatches,
        isrSizes: new Map(),
        durable: new Map(),
        committedHighWatermark: 0,
        visibleHighWatermark: 0,
        isLossy: false
      }
      ofTopic[index] = history
    }
    return history
  }

  #journalOf({ dir, disk, id }: BrokerNode): DurableJournal {
    if (!this.#journals.has(id)) this.#journals.set(id, new DurableJournal(disk, dir))
    return this.#journals.get(id)!
  }

  /** Checks that a replay of the journal would not change the files of an open log (invariant S10). */
  checkReplayIsHarmless(node: BrokerNode, partition: Pick<ObservedReplica, 'topic' | 'index'>): void {
    const journal = this.#journalOf(node)
    journal.update()
    const stale = journal.findStaleEntry(`${partition.topic}-${partition.index}`, node.files)
    if (stale !== undefined) this.fail(`${node.name}: a replay of the journal would change ${stale}`)
  }

  /**
   * Checks that the log is durable up to `offset` in the broker's segment files and journal, ignoring records before
   * the log start.
   */
  checkDurable(
    node: BrokerNode,
    partition: Pick<ObservedReplica, 'topicId' | 'topic' | 'index'>,
    offset: number,
    claim: string
  ): void {
    const { topic, index } = partition
    const { hasLostWrites, isFaulty, isOnlyJournalFaulty } = node.disk
    // Compaction rewrites files and batches, so `KeyedHistory` checks compacted topics for missing records instead.
    if ((isFaulty && !isOnlyJournalFaulty) || hasLostWrites || mayBeCompacted(topic)) return
    const scanners = this.of(partition).durable
    let durable = scanners.get(node.id)
    if (durable === undefined) {
      durable = new LogScanner(node.disk, logDir(node, partition), { disk: node.disk, journal: this.#journalOf(node) })
      scanners.set(node.id, durable)
    }
    durable.advance(offset)
    if (durable.next >= offset) return
    this.fail(
      `${node.name} ${claim} ${topic}-${index} up to ${offset}, but its log is durable only up to ${durable.next}`
    )
  }
}

export function logDir(node: BrokerNode, { topic, index }: Pick<ObservedReplica, 'topic' | 'index'>): string {
  return `${node.dir}/${topic}-${index}`
}
