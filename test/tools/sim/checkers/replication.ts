// Checks partition replication after every event on a broker. Each epoch has exactly one leader, the broker named in
// the committed metadata. The high watermark is within the log, never decreases, and covers only records that are
// durable on every member of the maximal ISR. Acknowledgments from other epochs are ignored, and flushed records
// survive a restart.

import { isDeepStrictEqual } from 'node:util'

import { eligibleOf, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { GroundTruth } from '../history.ts'
import { DataLosses } from './data-losses.ts'
import { ReplicaLogReader } from './known-batches.ts'
import { isDamaged, logDir, PartitionHistories, type PartitionHistory } from './partition-history.ts'
import type { BrokerNode, ObservedReplica, ObservedCluster } from './observed-cluster.ts'

/** The last observed state of one replica. It is reset when the broker restarts. */
interface LastReplicaState {
  image: ObservedReplica['image'] | undefined
  config: ObservedReplica['config'] | undefined
  leaderEpoch: number
  highWatermark: number
  flushedOffset: number
  role: string
  logEndOffset: number
  /** True if the ISR was smaller than min.insync.replicas, so that the high watermark could not advance. */
  frozen: boolean
  /** The leader epoch in which the log was last truncated. */
  cutInEpoch: number
  readonly reader: ReplicaLogReader
}

const LOST = 'data loss detected: flushed records are missing from this disk'
const JOURNAL_CORRUPT = 'the journal is corrupt, so flushed records may be missing from this disk'
const CONFLICT = 'refusing to truncate committed records that the leader lacks'
const REBUILT = "replica cannot resume from the leader's compacted log; rebuilding the replica"
const LATE_START = 'replica has deleted records that the leader keeps, so it must copy the log again'

export class Replication implements GroundTruth {
  readonly losses: DataLosses
  readonly #cluster: ObservedCluster
  readonly #byName = new Map<string, PartitionHistory>()
  readonly #seen = new WeakMap<ObservedReplica, LastReplicaState>()
  readonly #histories: PartitionHistories
  #image: MetadataImage | undefined

  constructor(cluster: ObservedCluster, recoveryTimeoutMs = Infinity) {
    this.#cluster = cluster
    this.#histories = new PartitionHistories(cluster)
    this.losses = new DataLosses(cluster, this.#histories, recoveryTimeoutMs)
  }

  get lossy(): ReadonlySet<string> {
    return this.losses.lossy
  }

  mayBeCompacted(partition: ObservedReplica): boolean {
    return this.#histories.mayBeCompacted(partition)
  }

  highWatermarkOf(log: string): number {
    return this.#byName.get(log)?.visibleHighWatermark ?? 0
  }

  check(node: BrokerNode): void {
    this.losses.observe(node)
    // A torn last frame is not a loss.
    if (node.loggedProblems.has(JOURNAL_CORRUPT) && !node.disk.wasDamaged)
      this.#fail(`${node.name} reports that its intact journal is corrupt`)
    if (node.loggedProblems.has(CONFLICT) && this.lossy.size === 0)
      this.#fail(`D3: ${node.name} reports a conflict, but no record was lost`)
    const inside = node.broker
    if (inside === undefined) return
    for (const partition of inside.replicas.partitions()) this.#checkReplica(node, partition)
  }

  #checkReplica(node: BrokerNode, partition: ObservedReplica): void {
    const { log, role, leaderEpoch, image, config } = partition
    const seen = this.#seen.get(partition) ?? this.#begin(node, partition)
    if (partition.topic.startsWith('__') && (log.segments?.all.length ?? 0) > 1) {
      this.#histories.of(partition).hasCompactableSegment = true
    }
    if (log.offline) {
      // The replica has failed, possibly in the middle of changing its log. Stop checking that the flushed records of
      // this replica survive.
      this.#histories.of(partition).flushedOffsets.delete(node.id)
      return
    }
    const { highWatermark, flushedOffset, logEndOffset } = log
    const cleanedOffset = log.compaction?.cleanedOffset ?? 0
    if (cleanedOffset > highWatermark && !this.losses.isUnprotected) {
      this.#fail(
        `${nameOf(node, partition)}: the log is compacted up to ${cleanedOffset}, past the high watermark ` +
          String(highWatermark)
      )
    }
    const unchanged =
      seen.highWatermark === highWatermark &&
      seen.flushedOffset === flushedOffset &&
      seen.logEndOffset === logEndOffset &&
      seen.image === image &&
      seen.config === config &&
      seen.role === role &&
      seen.leaderEpoch === leaderEpoch
    if (unchanged) return
    const frozen = image.isr.length < partition.minIsr
    const history = this.#histories.of(partition)
    const isMoved = highWatermark > seen.highWatermark || seen.role !== role
    this.#checkOffsets(node, partition, seen, history)
    if (logEndOffset < (history.held.get(node.id)?.offset ?? 0)) history.held.delete(node.id)
    const covered = Math.max(logEndOffset, this.#histories.copyStartOf(partition))
    if (covered < history.committed.offset && role !== 'offline') {
      this.#checkCandidate(node, partition, history)
    }
    if (role === 'leader') this.#checkLeader(node, partition, seen, history)
    if (role !== 'offline' && image.isr.includes(node.id)) history.inSyncStarts.set(node.id, node.startCount)
    if (role === 'follower') history.followerEpochs.set(node.id, leaderEpoch)
    history.logStarts.set(node.id, log.localLogStartOffset ?? log.logStartOffset)
    if (flushedOffset > seen.flushedOffset) {
      this.#histories.checkDurable(node, partition, flushedOffset, 'reports having flushed')
    }
    if (isMoved && role === 'leader') this.#checkHighWatermark(node, partition, highWatermark, history)
    if (!isDamaged(node, partition)) this.#checkFiles(node, partition, seen, history)
    this.#note(partition, seen, frozen)
    history.flushedOffsets.set(node.id, { offset: flushedOffset, partitionEpoch: image.partitionEpoch })
    seen.image = image
    seen.config = config
    seen.leaderEpoch = leaderEpoch
    seen.highWatermark = highWatermark
    seen.flushedOffset = flushedOffset
    seen.role = role
    seen.logEndOffset = logEndOffset
    seen.frozen = frozen
  }

  #checkFiles(
    node: BrokerNode,
    partition: ObservedReplica,
    seen: LastReplicaState,
    { isBeyondRepair, isLossy }: PartitionHistory
  ): void {
    const {
      highWatermark,
      isOpen,
      logEndOffset: end,
      logStartOffset,
      localLogStartOffset: start = logStartOffset
    } = partition.log
    if (isOpen !== false) this.#histories.checkReplayIsHarmless(node, partition)
    if (this.mayBeCompacted(partition) || isBeyondRepair || (isLossy && this.losses.isUnprotected)) return
    if (highWatermark > seen.highWatermark || end > seen.logEndOffset || seen.role !== partition.role) {
      seen.reader.advance({ start, end, highWatermark }, isLossy)
    }
  }

  /** Starts tracking a replica after its broker has started, and checks that previously flushed records survived. */
  #begin(node: BrokerNode, partition: ObservedReplica): LastReplicaState {
    const { knownBatches, flushedOffsets, removalEpochs } = this.#histories.of(partition)
    const name = nameOf(node, partition)
    const fail = (what: string) => {
      this.#fail(what)
    }
    const seen: LastReplicaState = {
      image: undefined,
      config: undefined,
      leaderEpoch: -1,
      highWatermark: -1,
      flushedOffset: -1,
      role: '',
      logEndOffset: -1,
      frozen: false,
      cutInEpoch: -1,
      reader: new ReplicaLogReader(name, node.files, logDir(node, partition), knownBatches, fail)
    }
    this.#seen.set(partition, seen)
    const { offset: promised, partitionEpoch } = flushedOffsets.get(node.id) ?? { offset: 0, partitionEpoch: 0 }
    const wasRemoved = (removalEpochs.get(node.id) ?? -1) >= partitionEpoch
    const { offline, logEndOffset } = partition.log
    const isExcused = isDamaged(node, partition) && (!node.disk.hasLostWrites || node.loggedProblems.has(LOST))
    const covered = Math.max(logEndOffset, this.#histories.copyStartOf(partition))
    if (!offline && covered < promised && !wasRemoved && !isExcused && !this.#isRecreated(node, partition)) {
      this.#fail(
        `${name}: restarted with log end offset ${logEndOffset}, but had flushed up to ${promised}` +
          (node.disk.hasLostWrites ? ', and did not log the data loss' : '')
      )
    }
    return seen
  }

  /**
   * True if a follower whose log started too late has replaced it with an empty one that starts earlier. It may do so only
   * outside the ISR and the eligible replicas, which `#checkCandidate` verifies.
   */
  #isRecreated(node: BrokerNode, partition: ObservedReplica): boolean {
    const { logEndOffset, logStartOffset } = partition.log
    return (
      logEndOffset === logStartOffset &&
      logStartOffset < (this.#histories.of(partition).logStarts.get(node.id) ?? 0) &&
      this.#cluster.brokers.some(({ loggedProblems }) => loggedProblems.has(LATE_START))
    )
  }

  #checkOffsets(
    node: BrokerNode,
    partition: ObservedReplica,
    seen: LastReplicaState,
    { isLossy, isrSizes, removalEpochs }: PartitionHistory
  ): void {
    const {
      log: { highWatermark, logEndOffset, logStartOffset },
      leaderEpoch,
      role,
      image,
      minIsr
    } = partition
    const name = nameOf(node, partition)
    if (highWatermark > logEndOffset) {
      this.#fail(`${name}: high watermark ${highWatermark} is beyond the log end offset ${logEndOffset}`)
    }
    if (logStartOffset > highWatermark) {
      this.#fail(`${name}: log start offset ${logStartOffset} is beyond the high watermark ${highWatermark}`)
    }
    // A follower may clear its copy of a compacted log and replicate it again. `#checkCandidate` verifies that such a
    // follower is no longer in the ISR. The partition can lose its leader before the log has been cleared.
    const mayRebuild = role === 'follower' || (role === 'offline' && !image.isr.includes(node.id))
    const isCleared = mayRebuild && this.mayBeCompacted(partition) && logEndOffset === logStartOffset
    if (isCleared && node.loggedProblems.has(REBUILT)) return
    // A damaged replica may replace its log with the leader's.
    if (mayRebuild && isDamaged(node, partition)) return
    let objection: string | undefined
    if (logEndOffset < seen.highWatermark) {
      const isRemoved = role === 'offline' && (removalEpochs.get(node.id) ?? -1) > image.partitionEpoch
      objection = this.losses.forbidsTruncation(partition)
      if (objection !== undefined && isRemoved) objection = this.losses.forbidsRemoval(node, partition)
    }
    if (objection !== undefined) {
      this.#fail(
        `${name}: the log was truncated to ${logEndOffset}, below the high watermark ${seen.highWatermark}, ${objection}`
      )
    }
    if (seen.leaderEpoch !== leaderEpoch) return
    if (highWatermark < seen.highWatermark && !isLossy) {
      this.#fail(`${name}: the high watermark decreased from ${seen.highWatermark} to ${highWatermark}`)
    }
    if (role !== 'leader' || seen.role !== role) return
    if (logEndOffset < seen.logEndOffset) {
      this.#fail(`${name}: a leader truncated its log from ${seen.logEndOffset} to ${logEndOffset}`)
    }
    if (image.isr.length >= minIsr || !seen.frozen || highWatermark <= seen.highWatermark) return
    // As in Kafka, the ISR changes of a metadata delta apply before its settings, so the old minimum applied to them.
    if (seen.config !== partition.config && image.isr.length >= seen.config!['min.insync.replicas']) return
    // A broker can apply several metadata changes within one event, so the ISR may have been large enough in between.
    const isMinIsrUncertain = seen.config !== partition.config || seen.image!.replicas.join() !== image.replicas.join()
    for (let epoch = seen.image!.partitionEpoch + 1; epoch < image.partitionEpoch; epoch++) {
      if (isMinIsrUncertain || (isrSizes.get(epoch) ?? Infinity) >= minIsr) return
    }
    this.#fail(
      `${name}: the high watermark advanced to ${highWatermark} with ISR ${image.isr.join()} and ` +
        `min.insync.replicas ${minIsr}`
    )
  }

  /** Checks that a replica whose log ends below the committed high watermark is neither in the ISR nor eligible (P7). */
  #checkCandidate(node: BrokerNode, partition: ObservedReplica, history: PartitionHistory): void {
    const committed = this.#committed(partition)
    if (committed === undefined || node.disk.isFaulty || isDamaged(node, partition)) return
    const isEligible = eligibleOf(committed).includes(node.id)
    if (!isEligible && !committed.isr.includes(node.id)) return
    this.losses.checkComplete(node, partition)
    if (history.isLossy) return
    const place = isEligible ? 'an eligible replica' : `in ISR ${committed.isr.join()}`
    const { topic, index, log } = partition
    this.#fail(
      `${node.name} is ${place} of ${topic}-${index} with log end offset ` +
        `${log.logEndOffset}, below the committed high watermark ${history.committed.offset}`
    )
  }

  // ---- leaders --------------------------------------------------------------------------------------------

  #checkLeader(node: BrokerNode, partition: ObservedReplica, seen: LastReplicaState, history: PartitionHistory): void {
    const { leaderEpoch, image } = partition
    const name = `${partition.topic}-${partition.index}`
    if (!history.leaders.has(leaderEpoch)) this.#recordLeader(node, partition, history)
    const leader = history.leaders.get(leaderEpoch)!.name
    if (leader !== node.name)
      this.#fail(`${leader} and ${node.name} are both leader of ${name} in epoch ${leaderEpoch}`)
    const committed = this.#committed(partition)
    if (committed?.leaderEpoch === leaderEpoch) this.losses.committed(partition, committed.isr)
    if (seen.image !== image && committed !== undefined) {
      // Brokers must act only on committed metadata (M6, M7).
      if (committed.partitionEpoch < image.partitionEpoch) {
        this.#fail(
          `${node.name} leads ${name} with partition epoch ${image.partitionEpoch}, but the committed epoch is ` +
            `${committed.partitionEpoch}`
        )
      }
      if (committed.leaderEpoch === leaderEpoch && committed.leader !== node.id) {
        this.#fail(
          `${node.name} leads ${name} in epoch ${leaderEpoch}, but the elected leader is broker ${committed.leader}`
        )
      }
      if (committed.partitionEpoch === image.partitionEpoch && !isDeepStrictEqual(committed, image)) {
        this.#fail(
          `${node.name} leads ${name} with ${JSON.stringify(image)}, but the committed state of that partition epoch ` +
            `is ${JSON.stringify(committed)}`
        )
      }
    }
    const { highWatermark, logEndOffset } = partition.log
    if (committed !== undefined && committed.leader !== node.id && highWatermark < logEndOffset) {
      this.#cluster.world.coverage.reached('a deposed leader is still waiting for acknowledgments')
    }
    for (const { id, ackOffset } of partition.leader?.followers.values() ?? []) {
      if (ackOffset < 0 || (history.followerEpochs.get(id) ?? -1) >= leaderEpoch) continue
      this.#fail(
        `${node.name} ${name}: counted an acknowledgment from broker ${id} in epoch ${leaderEpoch}, ` +
          'before that broker became a follower in this epoch'
      )
    }
  }

  #recordLeader(node: BrokerNode, partition: ObservedReplica, history: PartitionHistory): void {
    const { coverage } = this.#cluster.world
    const { topicId, index, leaderEpoch, log } = partition
    // A new leader may append markers in its first event.
    const hasAppended = log.epochs?.latestEpoch === leaderEpoch
    const startOffset = (hasAppended ? partition.leader?.epochStartOffset : undefined) ?? log.logEndOffset
    history.leaders.set(leaderEpoch, { name: node.name, startOffset })
    if (leaderEpoch > history.committed.leaderEpoch) this.losses.checkComplete(node, partition)
    if (log.highWatermark < log.logEndOffset) {
      coverage.reached('a new leader has records above its high watermark')
    }
    const believes = (other: BrokerNode) =>
      other !== node &&
      [...(other.broker?.replicas.partitions() ?? [])].some(
        (replica) => replica.topicId === topicId && replica.index === index && replica.role === 'leader'
      )
    if (this.#cluster.brokers.some(believes)) coverage.reached('two brokers act as leader of one partition')
  }

  #checkHighWatermark(
    node: BrokerNode,
    partition: ObservedReplica,
    highWatermark: number,
    history: PartitionHistory
  ): void {
    history.visibleHighWatermark = Math.max(history.visibleHighWatermark, highWatermark)
    this.#byName.set(`${partition.topic}-${partition.index}`, history)
    const committed = this.#committed(partition)
    // Ignore a deposed leader. Its high watermark can no longer advance, and was recorded before it was deposed.
    if (committed === undefined || committed.leaderEpoch !== partition.leaderEpoch) return
    if (partition.config['flush.mode'] !== 'sync') return
    for (const id of history.isLossy ? [] : eligibleOf(committed)) {
      this.#histories.checkDurable(this.#broker(id), partition, highWatermark, 'is eligible and must have')
    }
    const members = new Set([...committed.isr, ...partition.image.isr, ...(partition.leader?.proposedIsr ?? [])])
    for (const id of members) {
      this.#histories.checkDurable(
        this.#broker(id),
        partition,
        highWatermark,
        `is in the maximal ISR of leader ${node.name} (epoch ${partition.leaderEpoch}, high watermark ` +
          `${highWatermark}) and must have`
      )
    }
  }

  // ---- members --------------------------------------------------------------------------------------------

  /**
   * Checks that each new ISR member has every record up to the start offset of the leader epoch. This is invariant P8
   * in test/tools/sim/INVARIANTS.md. Call this method after each change of the committed metadata.
   */
  checkIsrMembers(): void {
    const { image } = this.#cluster
    const before = this.#image
    if (image === undefined || image === before) return
    this.#image = image
    if (image.topics === before?.topics) return
    // A restore replaces the image without applying an entry.
    if (before !== undefined) this.recordRemovedReplicas(before, image)
    for (const [topicId, { name: topic, partitions }] of image.topics) {
      const old = before?.topics.get(topicId)?.partitions
      if (old === undefined || old === partitions) continue
      for (const [index, partition] of partitions.entries()) {
        const { replicas, isr, leaderEpoch, leader, partitionEpoch, adding, removing } = partition
        this.losses.changed({ topicId, topic, index }, partition)
        const history = this.#histories.of({ topicId, index })
        if (adding.length + removing.length === 0) history.isrSizes.set(partitionEpoch, isr.length)
        const startOffset = history.leaders.get(leaderEpoch)?.startOffset
        if (old[index] === undefined || isr === old[index].isr || startOffset === undefined) continue
        for (const id of isr) {
          if (old[index].isr.includes(id) || !replicas.includes(id)) continue
          this.#histories.checkDurable(
            this.#broker(id),
            { topicId, topic, index },
            startOffset,
            `joined the ISR of leader ${leader} (epoch ${leaderEpoch}, start offset ${startOffset}) and must have`
          )
        }
      }
    }
  }

  /** Call this method for every applied entry, because one event can remove a replica and add it again. */
  recordRemovedReplicas(before: MetadataImage, after: MetadataImage): void {
    for (const [topicId, { partitions }] of after.topics) {
      const old = before.topics.get(topicId)?.partitions
      if (old === undefined || old === partitions) continue
      for (const [index, { replicas, partitionEpoch }] of partitions.entries()) {
        const removed = old[index]?.replicas.filter((id) => !replicas.includes(id)) ?? []
        const { removalEpochs } = this.#histories.of({ topicId, index })
        // A controller that lags or restarts applies earlier removals again.
        for (const id of removed) removalEpochs.set(id, Math.max(removalEpochs.get(id) ?? -1, partitionEpoch))
      }
    }
  }

  #broker(id: number): BrokerNode {
    return this.#cluster.brokers.find((broker) => broker.id === id)!
  }

  #committed({ topicId, index }: ObservedReplica): ObservedReplica['image'] | undefined {
    return this.#cluster.image?.topics.get(topicId)?.partitions[index]
  }

  /** Counts rare states for the coverage report. Must be called before `seen` is updated. */
  #note({ role, leader, leaderEpoch, log }: ObservedReplica, seen: LastReplicaState, frozen: boolean): void {
    const { coverage } = this.#cluster.world
    if (role === 'leader') {
      if (frozen && !seen.frozen) coverage.reached('the ISR is too small for acks=all')
      if (log.highWatermark > seen.highWatermark && seen.role === role && leader?.proposedIsr !== undefined) {
        coverage.reached('the high watermark advances during an ISR change')
      }
    } else if (log.logEndOffset < seen.logEndOffset) {
      if (seen.cutInEpoch === leaderEpoch) coverage.reached('a log is truncated twice in one leader epoch')
      seen.cutInEpoch = leaderEpoch
    }
  }

  #fail(what: string): void {
    this.#histories.fail(what)
  }
}

function nameOf(node: BrokerNode, { topic, index }: ObservedReplica): string {
  return `${node.name} ${topic}-${index}`
}
