// One replica of a partition, with its log, its role and the transitions between roles.
//
// A replica has one of three roles: offline, follower or leader. It is offline if it has no usable log or has not been
// given a role yet. Leader-only state is in `PartitionLeader`. Each state change is synchronous. The asynchronous steps
// of a role change, such as a truncation or a flush, run in `transitions`. After such a step, the transition checks
// that the partition's metadata has not changed.

import { assert } from '../../src/lib/base/assert.ts'
import { SerialQueue } from '../../src/lib/base/async.ts'
import { ErrorCode } from '../../src/lib/base/error-code.ts'
import type { TopicConfig } from '../../src/lib/config/keys.ts'
import type { PartitionImage } from '../../src/lib/metadata/image.ts'
import { replicationFactor } from '../../src/lib/metadata/reassignment.ts'
import type { RestoreGap } from '../../src/lib/metadata/restore.ts'
import type { MissingRecords } from '../../src/lib/rpc/messages.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { BatchRecompression, type RecompressBatch } from './produce/batch-recompression.ts'
import { PartitionLeader, type PartitionLeaderDependencies } from './partition-leader.ts'
import type { Waiter } from './purgatory.ts'
import type { HeldWrites } from './produce/held-writes.ts'
import { TransactionAdmission } from './produce/transaction-admission.ts'
import { truncateAtGaps } from './recovery/restore-gaps.ts'
import { Watchers } from './watchers.ts'

export interface PartitionDependencies extends PartitionLeaderDependencies {
  /**
   * Sends an ISR proposal to the controller. The result arrives through `update` or `PartitionLeader.onIsrRejected`.
   */
  proposeIsr(partition: Partition, isr: readonly number[]): void
  /** Called when the partition goes offline because its log has failed. */
  onOffline(partition: Partition): void
  readonly recompress: RecompressBatch
}

export type ReplicaRole = 'offline' | 'follower' | 'leader'

export class Partition {
  readonly topicId: string
  readonly topic: string
  readonly index: number
  readonly log: PartitionLog
  readonly transitions = new SerialQueue()
  readonly watchers = new Watchers()
  /** The total bytes that clients have written to and read from this replica since it was opened. */
  producedBytes = 0
  fetchedBytes = 0
  /** True once this replica has redirected a consumer to a follower (KIP-392). */
  hasRedirectedConsumer = false
  /** True if records without a key are rejected. See `ResolvedConfigs`. */
  needsKeys = false
  /** The committed records that this replica has refused to truncate, until a leader has them or they are removed. */
  conflict: MissingRecords | undefined
  /** The highest log start offset that this replica knows to have come from a leader, itself included. */
  confirmedLogStart = 0
  #heldWrites: HeldWrites | undefined
  #recompression: BatchRecompression | undefined
  #admission: TransactionAdmission | undefined
  readonly #deps: PartitionDependencies
  #config: TopicConfig
  #image!: PartitionImage
  // These three fields are derived from the image. They are needed for every batch, and with thousands of partitions
  // each step through the image and its lists is a CPU cache miss.
  #leaderEpoch = -1
  #replicationFactor = 0
  #isFullyInSync = false
  #leader: PartitionLeader | undefined
  /** The waiting batches while this broker passes from one of its leader epochs directly to the next. */
  #survivors: Waiter[] | undefined
  #isFollower = false
  #preparation: AbortController | undefined
  #hasBeenInSync = false
  /** The latest high watermark received from the leader. */
  #leaderHighWatermark = 0
  /** The monotonic time at which the partition last failed over, or had no leader or too few in-sync replicas. */
  #outageEndMs = -Infinity
  /** Called on a follower when `ackableEnd` advances or a new log start offset becomes durable. */
  onAckable: (() => void) | undefined

  constructor(of: {
    readonly topicId: string
    readonly topic: string
    readonly index: number
    readonly log: PartitionLog
    readonly config: TopicConfig
    readonly image: PartitionImage
    readonly deps: PartitionDependencies
  }) {
    this.topicId = of.topicId
    this.topic = of.topic
    this.index = of.index
    this.log = of.log
    this.#config = of.config
    this.#deps = of.deps
    this.#setImage(of.image)
    this.log.onFlushed = () => {
      if (this.#leader === undefined) this.onAckable?.()
      else this.#leader.advanceHighWatermark()
    }
    this.log.compaction.purgeLimit = () => this.#leader?.purgeLimit ?? Infinity
    this.log.onStartMoved = () => {
      this.watchers.logStartMoved()
    }
    this.log.onStartSaved = () => {
      if (this.#leader === undefined) this.onAckable?.()
      else this.#leader.completeDeletions()
    }
    this.log.onOffline = () => {
      this.retire(ErrorCode.KAFKA_STORAGE_ERROR)
      this.#deps.onOffline(this)
    }
  }

  /** Defined while the leader rejects writes, because a hold keeps its disk from being freed. */
  get heldWrites(): HeldWrites | undefined {
    return this.#heldWrites
  }

  /** Rejects writes for this reason, until it is called with undefined. */
  holdWrites(reason: HeldWrites | undefined): void {
    this.#heldWrites = reason
  }

  get recompression(): BatchRecompression {
    return (this.#recompression ??= new BatchRecompression(this.#deps.recompress))
  }

  get admission(): TransactionAdmission {
    return (this.#admission ??= new TransactionAdmission(this.log.producers))
  }
  /** The leader state, or undefined if this replica is not the leader. */
  get leader(): PartitionLeader | undefined {
    return this.#leader
  }
  get role(): ReplicaRole {
    return this.#leader !== undefined ? 'leader' : this.#isFollower ? 'follower' : 'offline'
  }
  get config(): TopicConfig {
    return this.#config
  }
  get image(): PartitionImage {
    return this.#image
  }
  get leaderEpoch(): number {
    return this.#leaderEpoch
  }
  /** True if this replica has been in the ISR under a leader since its log was opened. */
  get hasBeenInSync(): boolean {
    return this.#hasBeenInSync
  }
  /** True if every replica is in the ISR. */
  get isFullyInSync(): boolean {
    return this.#isFullyInSync
  }

  /**
   * The offset up to which this replica may acknowledge records. Unless flush.mode=replicated, a record cannot be
   * acknowledged until it has been flushed.
   */
  get ackableEnd(): number {
    return this.#config['flush.mode'] === 'sync' ? this.log.flushedOffset : this.log.flusher.schedule.ackableEnd
  }

  get minIsr(): number {
    return Math.min(this.#config['min.insync.replicas'], this.#replicationFactor)
  }

  /**
   * The number of committed records that this replica is missing, based on the leader's last reported high watermark.
   */
  get offsetLag(): number {
    return Math.max(this.#leaderHighWatermark - this.log.logEndOffset, 0)
  }

  /**
   * The time since the last outage ended, or Infinity if there was none or the partition still lacks a leader or enough
   * in-sync replicas. A failover, a full disk and a failed log also count as outages.
   */
  get sinceOutageMs(): number {
    if (this.#isUnwritable) return Infinity
    return this.#deps.clock.monotonicMs() - Math.max(this.#outageEndMs, this.log.health.writableAgainMs)
  }

  get #isUnwritable(): boolean {
    return this.#image.leader < 0 || this.#image.isr.length < this.minIsr
  }

  /** Must be called before each change of the image or the configuration, because any of them can end an outage. */
  #trackOutage(next: PartitionImage = this.#image): void {
    const { leader } = this.#image
    const isFailover = next.replicas.includes(leader) && !next.isr.includes(leader)
    if (this.#isUnwritable || isFailover) this.#outageEndMs = this.#deps.clock.monotonicMs()
  }

  /** True if the replica is in the ISR, or if this leader has proposed to add it. */
  isInSync(replicaId: number): boolean {
    return this.#image.isr.includes(replicaId) || this.#leader?.proposedIsr?.includes(replicaId) === true
  }

  setConfig(config: TopicConfig): void {
    this.#trackOutage()
    this.#config = config
    this.#leader?.advanceHighWatermark()
  }

  /**
   * Returns 0 if this replica is the leader in `leaderEpoch`, or an error code. An epoch of -1 skips the epoch check.
   */
  checkLeader(leaderEpoch: number): number {
    return this.#check(leaderEpoch, this.#leader !== undefined)
  }

  /** Like `checkLeader`, but also accepts a follower. */
  checkReplica(leaderEpoch: number): number {
    return this.#check(leaderEpoch, this.role !== 'offline')
  }

  #check(leaderEpoch: number, serves: boolean): number {
    if (leaderEpoch >= 0 && leaderEpoch < this.#leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
    if (leaderEpoch > this.#leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH
    if (serves) return 0
    return this.log.offline ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  // ---- role -----------------------------------------------------------------------------------------------

  /**
   * Makes this replica the leader in the leader epoch of `image`. When the promise resolves, all committed records are
   * on disk and the replica accepts appends.
   */
  lead(image: PartitionImage, logLevel: 'info' | 'debug' = 'info'): Promise<void> {
    assert(image.isr.includes(this.#deps.brokerId), 'a leader must be in the ISR')
    const followsOutage = this.#image.leader === -1
    this.#leaveRole(image, image.leaderEpoch === this.#leaderEpoch + 1)
    return this.transitions.run(async () => {
      if (!this.#canTakeRole(image)) return
      if (this.#endsBeforeCopy) await this.#restartCopy()
      if (!this.#canTakeRole(image)) return
      this.log.beginEpoch(image.leaderEpoch)
      // A replica that was out of sync may have a high watermark beyond its flushed offset. Consumers will read up to
      // the high watermark, so those records must survive a crash.
      if (this.log.highWatermark > this.ackableEnd) await this.log.flusher.flushNow()
      if (!this.#canTakeRole(image)) return
      const leader = new PartitionLeader(this, this.#deps, (isr) => {
        this.#deps.proposeIsr(this, isr)
      })
      this.#leader = leader
      this.#deps.logger[logLevel]('became partition leader', {
        topic: this.topic,
        partition: this.index,
        leaderEpoch: image.leaderEpoch,
        epochStartOffset: leader.epochStartOffset,
        highWatermark: this.log.highWatermark
      })
      for (const waiter of this.#survivors?.splice(0) ?? []) {
        if (!leader.addWaiter(waiter)) waiter.wake(ErrorCode.NOT_LEADER_OR_FOLLOWER)
      }
      if (followsOutage) leader.awaitEligible()
      leader.start()
      // Wake the fetches that arrived before this replica became leader.
      this.watchers.highWatermarkMoved()
    })
  }

  /** Enters the epoch of `image` without a role. The signal is aborted by `lead` and by any other change of role. */
  beginPreparation(image: PartitionImage): AbortSignal {
    this.#leaveRole(image)
    this.#preparation = new AbortController()
    return this.#preparation.signal
  }

  get #endsBeforeCopy(): boolean {
    return this.log.logEndOffset < (this.log.copy?.startOffset ?? 0)
  }

  /**
   * Raises the high watermark without replication. That is safe because the offset is in the metadata, so every replica
   * does the same before it leads or reports its log for an election.
   */
  async #restartCopy(): Promise<void> {
    const quarantine = this.conflict && 'the mirror skipped a gap during a conflict with the leader'
    await this.log.truncation.truncateFullyAndStartAt(this.log.copy!.startOffset, { quarantine })
    // Without a snapshot at the start of the log, recovery would assume that producers were lost.
    await this.log.producers.adopt()
  }

  /** Becomes a follower, even if the partition has no leader yet. The caller starts replication once this resolves. */
  follow(image: PartitionImage, gaps?: readonly RestoreGap[]): Promise<void> {
    this.#leaveRole(image)
    return this.transitions.run(async () => {
      if (this.#endsBeforeCopy) await this.#restartCopy()
      if (gaps !== undefined && this.#canTakeRole(image)) await truncateAtGaps(this.log, this.index, gaps)
      if (this.#canTakeRole(image)) this.#isFollower = true
    })
  }

  /**
   * Applies a change of the ISR or the replicas within a leader epoch. Ignores stale or duplicate partition epochs
   * (KAFKA-13790).
   */
  update(image: PartitionImage): void {
    if (image.partitionEpoch <= this.#image.partitionEpoch) return
    assert(
      image.leaderEpoch === this.#image.leaderEpoch,
      `expected an update in leader epoch ${this.#image.leaderEpoch}, got ${image.leaderEpoch}`
    )
    this.#trackOutage()
    this.#setImage(image)
    this.#leader?.imageChanged()
  }

  /** Takes the replica out of service, and fails all waiting requests and readers. */
  retire(code: number, leadsNextEpoch = false): void {
    const leader = this.#leader
    if (leader !== undefined) this.confirmedLogStart = Math.max(this.confirmedLogStart, this.log.logStartOffset)
    this.#leader = undefined
    this.#isFollower = false
    this.#preparation?.abort()
    this.#preparation = undefined
    // To a producer, an unknown topic means that nothing was written. But an undelete brings the waiting batches back.
    const writeCode = code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ? ErrorCode.NOT_LEADER_OR_FOLLOWER : code
    for (const waiter of this.#survivors?.splice(0) ?? []) waiter.wake(writeCode)
    this.#survivors = leadsNextEpoch ? [] : undefined
    leader?.resign(writeCode, this.#survivors)
    this.watchers.lost(code)
  }

  #setImage(image: PartitionImage): void {
    this.#image = image
    this.#leaderEpoch = image.leaderEpoch
    this.#replicationFactor = replicationFactor(image)
    this.#isFullyInSync = image.replicas.every((id) => image.isr.includes(id))
    const { brokerId } = this.#deps
    if (image.leader === -1 || !image.isr.includes(brokerId) || this.log.offline) return
    this.#hasBeenInSync = true
    this.log.integrity.isVerified = true
    this.conflict = undefined
    // An ISR member has every committed record. A leader that may lack some must report that first; see own-loss.ts.
    if (image.leader !== brokerId || this.log.integrity.storedDamage === undefined) this.log.integrity.reset()
  }

  /**
   * True if a move replaces a serving leader with this replica. The same change can add the replica to the ISR, so it may
   * never have seen itself there as a follower.
   */
  #hasCaughtUpInMove(next: PartitionImage): boolean {
    const { leader, leaderEpoch } = this.#image
    const isHandedOver = leader !== -1 && !next.replicas.includes(leader) && next.leaderEpoch === leaderEpoch + 1
    if (!isHandedOver || next.leader !== this.#deps.brokerId || next.leaderRecovering) return false
    return !this.log.offline && this.log.logEndOffset >= this.log.integrity.lostEnd
  }

  #leaveRole(image: PartitionImage, leadsNextEpoch = false): void {
    this.#trackOutage(image)
    if (this.#hasCaughtUpInMove(image)) this.log.integrity.reset()
    this.#setImage(image)
    this.retire(ErrorCode.NOT_LEADER_OR_FOLLOWER, leadsNextEpoch)
  }

  /** Returns false if, while the role change was waiting, newer partition metadata arrived or the log went offline. */
  #canTakeRole(image: PartitionImage): boolean {
    return this.#image === image && !this.log.offline
  }

  // ---- follower -------------------------------------------------------------------------------------------

  /** Advances the high watermark to the leader's, but not beyond the local log end offset. */
  followHighWatermark(leaderHighWatermark: number): void {
    this.#leaderHighWatermark = leaderHighWatermark
    const offset = Math.min(leaderHighWatermark, this.log.logEndOffset)
    if (offset <= this.log.highWatermark) return
    this.log.setHighWatermark(offset)
    this.watchers.highWatermarkMoved()
  }

  /** Advances the log start offset to the leader's, but not beyond the local log end offset. */
  followLogStart(leaderLogStart: number): void {
    this.confirmedLogStart = Math.max(this.confirmedLogStart, leaderLogStart)
    const start = Math.min(leaderLogStart, this.log.logEndOffset)
    if (start <= this.log.checkpoint.savedLogStart) return
    this.log.retention.deleteRecordsBefore(start)
    void this.log.checkpoint.saveLogStart()
  }
}
