// Decides whether a loss of committed records is within the fault model (docs/internals/fault-model.md), and which
// losses the cluster may and must report. All exemptions from the durability invariants are in this file.

import { unescapeName } from '../../../../src/lib/storage/escaped-names.ts'
import type { ObjectSpan } from '../../../../src/lib/archive/walk.ts'
import { FEATURE_LEVELS, supports } from '../../../../src/lib/base/features.ts'
import { topicSetting } from '../../../../src/lib/config/resolver.ts'
import { partitionLosses, type DataLoss } from '../../../../src/lib/metadata/data-loss.ts'
import { eligibleOf, partitionOf, type PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { RECOVERY_GAP } from '../../../../src/lib/metadata/recovered-partition.ts'
import type { Exemption } from '../coverage.ts'
import type { BrokerNode, ObservedCluster, ObservedReplica } from './observed-cluster.ts'
import {
  isDamaged,
  keyOf,
  nameOf,
  type LogPosition,
  type PartitionHistories,
  type PartitionHistory,
  type PartitionName
} from './partition-history.ts'

/** A controller's clock runs up to 0.5% fast. */
const CLOCK_RATE_MAX = 1.006

export class DataLosses {
  /** What a restore could not read. The swarm restores only points that pass verification, and leaves this empty. */
  unreadable: readonly ObjectSpan[] = []
  /** The names (`topic-partition`) of the partitions that may have lost acknowledged records. */
  readonly lossy = new Set<string>()
  /** The reasons for which a faulty disk has been allowed to lose records. */
  readonly exemptions = new Set<Exemption>()
  readonly #cluster: ObservedCluster
  readonly #histories: PartitionHistories
  readonly #recoveryTimeoutMs: number
  /** The partitions that have lost the only copy of records from a log that was evidently incomplete or outdated. */
  readonly #mustReport: PartitionName[] = []
  /** The partitions in which a move has removed a replica with records that the leader lacks. */
  readonly #removed: PartitionName[] = []
  /** The healthy replicas that have more than an elected leader, until one of them is in the ISR. */
  readonly #passedOver = new Map<PartitionHistory, readonly BrokerNode[]>()
  #initialLevel: number | undefined

  constructor(cluster: ObservedCluster, histories: PartitionHistories, recoveryTimeoutMs: number) {
    this.#cluster = cluster
    this.#histories = histories
    this.#recoveryTimeoutMs = recoveryTimeoutMs
  }

  /** True if a disk was damaged below feature level 3, where only rule 1 of the fault model applies. */
  get isUnprotected(): boolean {
    return this.exemptions.has('exempt: the feature level is below 3')
  }

  /** Must be called after each event on a broker, before its replicas are checked. */
  observe(node: BrokerNode): void {
    if (node.disk.damagedPaths.size === 0) return
    const image = this.#cluster.image!
    if (supports(image, 'diskFaults') && !this.isUnprotected) return
    for (const { id: topicId, name: topic, partitions } of image.topics.values()) {
      for (const index of partitions.keys()) {
        const partition = { topicId, topic, index }
        if (!isDamaged(node, partition)) continue
        this.#histories.of(partition).isLossUndetectable = true
        this.#exempt(partition, 'exempt: the feature level is below 3')
      }
    }
  }

  /** Must be called for each committed state of a partition. */
  changed(partition: PartitionName, state: PartitionImage): void {
    const { isr, leader, leaderEpoch, leaderRecovering, replicas, unverified } = state
    const history = this.#histories.of(partition)
    this.#initialLevel ??= this.#cluster.image!.featureLevel
    const isNew = unverified !== undefined && unverified.leaderEpoch !== history.state?.unverified?.leaderEpoch
    if (isNew && !this.#isProvenWinner(history, state))
      history.doubtfulEpoch = Math.min(history.doubtfulEpoch, unverified.leaderEpoch)
    history.state = state
    const better = this.#passedOver.get(history)
    if (better !== undefined) {
      const areRemoved = !better.some(({ id }) => replicas.includes(id))
      if (areRemoved) this.#removed.push(partition)
      if (areRemoved || better.some(({ id }) => isr.includes(id))) this.#passedOver.delete(history)
    }
    const { nowMs = 0 } = this.#cluster.world
    const waitedMs = nowMs - (history.leaderlessSinceMs ?? nowMs)
    history.leaderlessSinceMs = leader === -1 ? nowMs - waitedMs : undefined
    if (waitedMs * CLOCK_RATE_MAX >= this.#recoveryTimeoutMs) history.timedOutEpoch = leaderEpoch
    // The first election after a restore is marked like an unclean one, but must not lose any record.
    if (!leaderRecovering || (leaderEpoch >= RECOVERY_GAP && !this.#allowsUncleanElections(partition))) return
    history.hadUncleanElection = true
    // After a disk fault the operator waits for all replicas, so `checkComplete` expects the best log to win.
    if (this.#allowsUncleanElections(partition) || !this.#hasDamagedReplica(partition)) this.#markLossy(partition)
  }

  /** True if the new leader was eligible, and has had neither a crash nor a disk fault since it was in the ISR. */
  #isProvenWinner({ inSyncStarts, state: before }: PartitionHistory, { leader, leaderEpoch }: PartitionImage): boolean {
    const node = this.#cluster.brokers.find(({ id }) => id === leader)
    if (node === undefined || node.disk.wasFaulty === true || leaderEpoch >= RECOVERY_GAP) return false
    if (before?.leaderEpoch !== leaderEpoch - 1 || !eligibleOf(before).includes(leader)) return false
    const since = inSyncStarts.get(leader) ?? -1
    const wasCleanStop = this.#initialLevel! >= FEATURE_LEVELS.lineage && node.lastCleanStop === since
    return node.startCount === since + Number(wasCleanStop)
  }

  /**
   * Must be called before a broker's volume is unmounted. Call the result when it is back. That returns the complete logs
   * of the partitions that have had no leader since, and counts their records again.
   */
  setAside(node: BrokerNode): () => ReadonlySet<string> {
    const complete = [...this.#cluster.image!.topics.values()].flatMap(({ id: topicId, name: topic, partitions }) =>
      partitions.flatMap((state, index) => {
        const partition = { topicId, topic, index }
        const history = this.#histories.of(partition)
        if (![...state.isr, ...eligibleOf(state)].includes(node.id) || this.#hasDamagedReplica(partition)) return []
        return [{ partition, history, held: history.held.get(node.id), leaderEvents: history.leaderEvents }]
      })
    )
    return () => {
      const intact = complete.filter(
        ({ history, leaderEvents }) =>
          history.state?.leader === -1 && history.leaderEvents === leaderEvents && !history.isLossy
      )
      for (const { held, history } of intact) if (held !== undefined) history.held.set(node.id, held)
      return new Set(intact.map(({ partition }) => keyOf(partition)))
    }
  }

  /** Notes that the members of `isr` hold everything below the high watermark of the current leader. */
  committed(leader: ObservedReplica, isr: readonly number[]): void {
    const history = this.#histories.of(leader)
    history.leaderEvents++
    const { epochs, highWatermark: offset, logStartOffset } = leader.log
    const position = { offset, epoch: offset > logStartOffset ? (epochs?.epochAt(offset - 1) ?? -1) : -1 }
    for (const id of isr) if (offset >= (history.held.get(id)?.offset ?? 0)) history.held.set(id, position)
    if (offset >= history.committed.offset) history.committed = { ...position, leaderEpoch: leader.leaderEpoch }
  }

  /** Checks a replica that an election has relied on, if the partition has a damaged replica (D1). */
  checkComplete(node: BrokerNode, replica: ObservedReplica): void {
    const history = this.#histories.of(replica)
    if (!this.#hasDamagedReplica(replica)) return
    const isEvident = replica.log.integrity?.condition === 'incomplete' || node.disk.isOutdated === true
    if (!isEvident && (history.isLossy || lacks(replica, history.committed))) history.isLossUndetectable = true
    if (history.isLossy) return
    // A sole replica cannot tell whether the records that it has lost were committed.
    if (replica.log.integrity?.condition !== 'intact' && replica.image.replicas.length === 1)
      history.mayReportLoss = true
    if (!lacks(replica, history.committed)) return
    const better = this.#healthyHolders(replica, (held) => lacks(replica, held))
    if (better.length === 0) {
      if (isEvident) this.#mustReport.push(replica)
      this.#exempt(replica, 'exempt: only the faulty disk held the records')
    } else if (this.#allowsUncleanElections(replica)) this.#markLossy(replica)
    else if (history.timedOutEpoch > history.committed.leaderEpoch) {
      this.#passedOver.set(history, better)
      this.#exempt(replica, 'exempt: better replicas were absent beyond the timeout')
    } else {
      this.#fail(
        `D1: one faulty disk costs committed records: ${node.name} was elected for ${nameOf(replica)} with log end offset ` +
          `${replica.log.logEndOffset}, but ${history.committed.offset} were committed, and ` +
          `${better.map(({ name }) => name).join()} has more`
      )
    }
  }

  /** Returns true, and exempts the partition, if no healthy replica is known to hold all records before `endOffset`. */
  excusesCorruption(partition: PartitionName, endOffset: number): boolean {
    const isHeld = this.#healthyHolders(partition, ({ offset }) => offset >= endOffset).length > 0
    if (isHeld && !this.#histories.of(partition).isLossy) return false
    this.#histories.of(partition).isBeyondRepair = true
    this.#exempt(partition, 'exempt: only the faulty disk held the records')
    return true
  }

  /** Notes that an operator has given up corrupt records. */
  accepted(partition: PartitionName): void {
    this.#mustReport.push(partition)
  }

  /** Returns why a healthy replica must not truncate below its high watermark, or undefined if it may (D2). */
  forbidsTruncation(partition: PartitionName): string | undefined {
    const { hadUncleanElection, isLossy } = this.#histories.of(partition)
    const image = this.#cluster.image!
    if (isLossy && !image.topics.has(partition.topicId)) return undefined
    if (!isLossy || !(hadUncleanElection || this.#allowsUncleanElections(partition)))
      return 'without an unclean election'
    return partitionLosses(image, partition.topicId, partition.index).length > 0
      ? undefined
      : 'without reporting the loss'
  }

  /** Like `forbidsTruncation`, for a replica that a move has removed. The loss must be reported later (D3). */
  forbidsRemoval({ dir, disk, loggedProblems }: BrokerNode, partition: PartitionName): string | undefined {
    if (!this.#histories.of(partition).isLossy) return 'although no record was lost'
    this.#removed.push(partition)
    const isEntry = (name: string) => name.startsWith(`${nameOf(partition)}.`) && name.endsWith('.committed')
    if (loggedProblems.has('no disk space to quarantine log data')) return undefined
    return disk.names(`${dir}/quarantine`).map(unescapeName).some(isEntry) ? undefined : 'without a quarantine entry'
  }

  /** The partitions whose loss the cluster can know of. A conflict that is still open on some replica is no loss yet. */
  get detectable(): readonly PartitionName[] {
    const replicas = this.#cluster.brokers.flatMap(({ broker }) => [...(broker?.replicas.partitions() ?? [])])
    const conflicts = new Set(replicas.filter(({ conflict }) => conflict !== undefined).map(nameOf))
    return [...this.#mustReport, ...this.#removed.filter((partition) => !conflicts.has(nameOf(partition)))]
  }

  isUndetectable(partition: PartitionName): boolean {
    return this.#histories.of(partition).isLossUndetectable
  }

  wasPossible({ fromOffset, leaderEpoch, partition: index, toOffset, topicId }: DataLoss): boolean {
    const { gaps = [], restored } = this.#cluster.image?.topics.get(topicId) ?? {}
    if (leaderEpoch < (restored?.leaderEpoch ?? -1)) {
      const spans = this.unreadable.filter((span) => span.topicId === topicId && span.partition === index)
      const isDamagedIn = (from: number, to: number) =>
        spans.some((span) => span.fromOffset < to && span.toOffset > from)
      const starts = gaps.flatMap((gap) => (gap.partition === index ? gap.fromOffset : []))
      return isDamagedIn(fromOffset, toOffset) && starts.every((start) => isDamagedIn(start, start + 1))
    }
    const { doubtfulEpoch, hadUncleanElection, isLossy, mayReportLoss } = this.#histories.of({ topicId, index })
    return isLossy || hadUncleanElection || mayReportLoss || (toOffset < 0 && leaderEpoch >= doubtfulEpoch)
  }

  #healthyHolders(partition: PartitionName, matches: (held: LogPosition) => boolean): readonly BrokerNode[] {
    const { held } = this.#histories.of(partition)
    const replicas = partitionOf(this.#cluster.image!, partition.topicId, partition.index)?.replicas ?? []
    return this.#cluster.brokers
      .filter((node) => replicas.includes(node.id) && node.isRetired !== true && !isDamaged(node, partition))
      .filter(({ id }) => held.has(id) && matches(held.get(id)!))
  }

  #hasDamagedReplica(partition: PartitionName): boolean {
    return this.#cluster.brokers.some((node) => isDamaged(node, partition))
  }

  #allowsUncleanElections({ topicId }: PartitionName): boolean {
    return topicSetting(this.#cluster.image!, topicId, 'unclean.leader.election.enable')
  }

  #exempt(partition: PartitionName, reason: Exemption): void {
    if (!this.exemptions.has(reason)) this.#cluster.world.coverage.reached(reason)
    this.exemptions.add(reason)
    this.#markLossy(partition)
  }

  #markLossy(partition: PartitionName): void {
    const history = this.#histories.of(partition)
    if (history.isLossy) return
    history.isLossy = true
    this.lossy.add(nameOf(partition))
    this.#cluster.world.coverage.reached('a partition may lose acknowledged records')
  }

  #fail(what: string): void {
    this.#cluster.world.fail('losses', what)
  }
}

/** A log can be long enough and still lack committed records, if its tail is from an earlier leader epoch. */
function lacks({ log }: ObservedReplica, { epoch, offset }: LogPosition): boolean {
  return (
    log.logEndOffset < offset || (offset > log.logStartOffset && (log.epochs?.epochAt(offset - 1) ?? epoch) < epoch)
  )
}
