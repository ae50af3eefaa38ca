// One replica of one partition: its log, its role, and the changes of role.
//
// A replica is offline (no usable log, or no role yet), follower or leader. What only a leader has is in
// `PartitionLeader`. Every change happens in one turn; the awaited parts of a change of role (truncation, a
// flush) run in `transitions`, and look at the image again afterwards.

import { assert } from '../../src/base/assert.ts'
import { SerialQueue } from '../../src/base/async.ts'
import { ErrorCode } from '../../src/base/error-code.ts'
import type { TopicConfig } from '../../src/config/keys.ts'
import type { PartitionImage } from '../../src/metadata/image.ts'
import { replicationFactor } from '../../src/metadata/reassignment.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { BatchRecompression, type RecompressBatch } from './batch-recompression.ts'
import { PartitionLeader, type PartitionLeaderDependencies } from './partition-leader.ts'
import { TransactionAdmission } from './transaction-admission.ts'
import { Watchers } from './watchers.ts'

export interface PartitionDependencies extends PartitionLeaderDependencies {
  /** Sends an ISR proposal. The answer comes as a newer image by `update`, or by `PartitionLeader.isrRefused`. */
  proposeIsr(partition: Partition, isr: readonly number[]): void
  /** Its log has failed, and it no longer serves. */
  onOffline(partition: Partition): void
  readonly recompress: RecompressBatch
}

export type Role = 'offline' | 'follower' | 'leader'

export class Partition {
  readonly topicId: string
  readonly topic: string
  readonly index: number
  readonly log: PartitionLog
  readonly transitions = new SerialQueue()
  readonly watchers = new Watchers()
  #recompression: BatchRecompression | undefined
  #admission: TransactionAdmission | undefined
  readonly #deps: PartitionDependencies
  #config: TopicConfig
  #image: PartitionImage
  #leader: PartitionLeader | undefined
  #isFollower = false
  /** The high watermark that the leader sent last. */
  #leaderHighWatermark = 0
  /** Called on a follower when `ackableEnd` moved, or the start of its log was saved. */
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
    this.#image = of.image
    this.#deps = of.deps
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

  get recompression(): BatchRecompression {
    return (this.#recompression ??= new BatchRecompression(this.#deps.recompress))
  }

  get admission(): TransactionAdmission {
    return (this.#admission ??= new TransactionAdmission(this.log))
  }
  /** Defined only while this replica leads. */
  get leader(): PartitionLeader | undefined {
    return this.#leader
  }
  get role(): Role {
    return this.#leader !== undefined ? 'leader' : this.#isFollower ? 'follower' : 'offline'
  }
  get config(): TopicConfig {
    return this.#config
  }
  get image(): PartitionImage {
    return this.#image
  }
  get leaderEpoch(): number {
    return this.#image.leaderEpoch
  }

  /** Exclusive end of what this replica may acknowledge: durable, or with flush.mode=replicated only appended. */
  get ackableEnd(): number {
    return this.#config['flush.mode'] === 'sync' ? this.log.flushedOffset : this.log.flushSchedule.ackableEnd
  }

  get minIsr(): number {
    return Math.min(this.#config['min.insync.replicas'], replicationFactor(this.#image))
  }

  /** Number of committed records, as the leader last told, that this replica does not have yet. */
  get offsetLag(): number {
    return Math.max(this.#leaderHighWatermark - this.log.logEndOffset, 0)
  }

  setConfig(config: TopicConfig): void {
    this.#config = config
    this.#leader?.advanceHighWatermark()
  }

  /** 0, or why this replica cannot act as leader for a caller that believes in `leaderEpoch` (-1 = unchecked). */
  checkLeader(leaderEpoch: number): number {
    return this.#check(leaderEpoch, this.#leader !== undefined)
  }

  /** The same for a reader that any replica may serve. */
  checkReplica(leaderEpoch: number): number {
    return this.#check(leaderEpoch, this.role !== 'offline')
  }

  #check(leaderEpoch: number, serves: boolean): number {
    if (leaderEpoch >= 0 && leaderEpoch < this.#image.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
    if (leaderEpoch > this.#image.leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH
    if (serves) return 0
    return this.log.offline ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  // ---- role -----------------------------------------------------------------------------------------------

  /**
   * Starts to lead in the epoch of `image`. Resolves once what counts as committed is on disk and appends are
   * accepted.
   */
  lead(image: PartitionImage, logLevel: 'info' | 'debug' = 'info'): Promise<void> {
    this.#leaveRole(image)
    return this.transitions.run(async () => {
      if (!this.#canTakeRole(image)) return
      this.log.beginEpoch(image.leaderEpoch)
      // A replica that was not in sync may know a high watermark that its disk has not reached. Consumers will read up
      // to there, so these records must survive a crash.
      if (this.log.highWatermark > this.ackableEnd) await this.log.flushNow()
      if (!this.#canTakeRole(image)) return
      const leader = new PartitionLeader(this, this.#deps, (isr) => {
        this.#deps.proposeIsr(this, isr)
      })
      this.#leader = leader
      this.#deps.logger[logLevel]('leads partition', {
        topic: this.topic,
        partition: this.index,
        leaderEpoch: image.leaderEpoch,
        epochStartOffset: leader.epochStartOffset,
        highWatermark: this.log.highWatermark
      })
      leader.start()
      // Wakes readers that came before this replica led.
      this.watchers.highWatermarkMoved()
    })
  }

  /** Becomes a follower, or stays ready without a leader. The caller starts to follow when it resolves. */
  follow(image: PartitionImage): Promise<void> {
    this.#leaveRole(image)
    return this.transitions.run(() => {
      if (this.#canTakeRole(image)) this.#isFollower = true
      return Promise.resolve()
    })
  }

  /** A change within one leader epoch: ISR, replicas. Older or repeated partition epochs are ignored (KAFKA-13790). */
  update(image: PartitionImage): void {
    if (image.partitionEpoch <= this.#image.partitionEpoch) return
    assert(
      image.leaderEpoch === this.#image.leaderEpoch,
      `update within leader epoch ${this.#image.leaderEpoch}, got ${image.leaderEpoch}`
    )
    this.#image = image
    this.#leader?.imageChanged()
  }

  /** The replica stops to serve: waiting requests and readers get `code`. */
  retire(code: number): void {
    const leader = this.#leader
    this.#leader = undefined
    this.#isFollower = false
    leader?.resign(code)
    this.watchers.lost(code)
  }

  #leaveRole(image: PartitionImage): void {
    this.#image = image
    this.retire(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  }

  /** False when a newer image came while the transition waited. */
  #canTakeRole(image: PartitionImage): boolean {
    return this.#image === image && !this.log.offline
  }

  // ---- follower -------------------------------------------------------------------------------------------

  /** Takes over the leader's high watermark, at most to the end of this log. */
  followHighWatermark(leaderHighWatermark: number): void {
    this.#leaderHighWatermark = leaderHighWatermark
    const offset = Math.min(leaderHighWatermark, this.log.logEndOffset)
    if (offset <= this.log.highWatermark) return
    this.log.setHighWatermark(offset)
    this.watchers.highWatermarkMoved()
  }

  /** Deletes the records that the leader has deleted, at most to the end of this log. */
  followLogStart(leaderLogStart: number): void {
    const start = Math.min(leaderLogStart, this.log.logEndOffset)
    if (start <= this.log.savedLogStart) return
    this.log.deleteRecordsBefore(start)
    void this.log.saveLogStart()
  }
}
