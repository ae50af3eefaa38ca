// What only the leader of a partition has: the progress of its followers, the ISR proposal under way, and the requests
// that wait for the high watermark. It exists from the moment this replica leads until it stops.

import { assert } from '../../src/base/assert.ts'
import type { PartitionImage } from '../../src/metadata/image.ts'
import type { Clock, Logger } from '../../src/ports.ts'
import type { AppendResult, PartitionLog } from '../log/partition-log.ts'
import {
  highWatermark,
  isAwaited,
  lowWatermark,
  mayJoinIsr,
  newFollower,
  outOfSync,
  recordAck,
  type FollowerState
} from './isr.ts'
import { Purgatory, type WaiterLimit, type Wake } from './purgatory.ts'
import type { Watchers } from './watchers.ts'

/** What a leader uses of its partition. */
export interface LedPartition {
  readonly topic: string
  readonly index: number
  readonly log: PartitionLog
  readonly watchers: Watchers
  readonly image: PartitionImage
  readonly ackableEnd: number
  readonly minIsr: number
}

export interface PartitionLeaderDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly logger: Logger
  readonly waiterLimit: WaiterLimit
  /** The leaders whose ISR may have to change as time passes. They add and remove themselves. */
  readonly unsettled: Set<PartitionLeader>
  /** Most requests that may wait in one partition. */
  readonly parkedMax: number
  /** replica.lag.time.max.ms */
  readonly lagMaxMs: number
  /** Epoch of the broker's registration; undefined when it is unregistered, fenced, draining or disconnected. */
  eligibleBrokerEpoch(brokerId: number): number | undefined
  /** When the active controller last sent a message, on the monotonic clock. */
  lastControllerResponseMs(): number
}

/** A follower's acknowledgement: everything before `offset` is safe there. */
export interface FollowerAck {
  readonly replicaId: number
  readonly brokerEpoch: number
  /** Leader epoch in which the position of its subscription was verified. */
  readonly leaderEpoch: number
  readonly offset: number
  readonly logStartOffset: number
}

const NOBODY: readonly number[] = []

export class PartitionLeader {
  /** The log end offset when this epoch began. */
  readonly epochStartOffset: number
  readonly #partition: LedPartition
  readonly #deps: PartitionLeaderDependencies
  /** Sends a proposal. The answer is a newer image, or `isrRefused`. */
  readonly #proposeIsr: (isr: readonly number[]) => void
  readonly #followers = new Map<number, FollowerState>()
  /** Requests that wait for the high watermark. */
  readonly #produces: Purgatory
  /** Requests that wait until all in-sync replicas have deleted old records. */
  readonly #deletions: Purgatory
  #proposedIsr: readonly number[] | undefined
  /** When the high watermark last moved or was at the log end, on the monotonic clock. */
  #progressMs: number

  /** `start` follows once the partition knows this leader. */
  constructor(
    partition: LedPartition,
    deps: PartitionLeaderDependencies,
    proposeIsr: (isr: readonly number[]) => void
  ) {
    this.#partition = partition
    this.#deps = deps
    this.#proposeIsr = proposeIsr
    this.#produces = new Purgatory(deps.waiterLimit, deps.parkedMax)
    this.#deletions = new Purgatory(deps.waiterLimit, deps.parkedMax)
    this.epochStartOffset = partition.log.logEndOffset
    const { isr, replicas } = partition.image
    const nowMs = deps.clock.monotonicMs()
    this.#progressMs = nowMs
    for (const id of replicas) {
      if (id !== deps.brokerId) this.#followers.set(id, newFollower(id, isr.includes(id) ? nowMs : 0))
    }
  }

  get followers(): ReadonlyMap<number, FollowerState> {
    return this.#followers
  }
  /** The ISR proposed to the controller and not yet decided. */
  get proposedIsr(): readonly number[] | undefined {
    return this.#proposedIsr
  }

  /** The maximal ISR, which is the committed one and proposed additions, without this broker. */
  get otherMembers(): readonly number[] {
    const members = new Set([...this.#partition.image.isr, ...(this.#proposedIsr ?? [])])
    members.delete(this.#deps.brokerId)
    return [...members]
  }

  /** Until the high watermark has passed the start of the epoch, more may be committed than this leader knows. */
  get knowsCommittedEnd(): boolean {
    return this.#partition.log.highWatermark >= this.epochStartOffset
  }

  /** True when acks=all can be promised now. */
  get hasMinIsr(): boolean {
    return this.#partition.image.isr.length >= this.#partition.minIsr
  }

  /** How long records have been waiting without any being committed; 0 when all are committed. */
  get stalledMs(): number {
    const { log } = this.#partition
    return log.highWatermark >= log.logEndOffset ? 0 : this.#deps.clock.monotonicMs() - this.#progressMs
  }

  /** False while too many requests wait: `awaitHighWatermark` would refuse. */
  get mayWait(): boolean {
    return !this.#produces.isFull
  }

  start(): void {
    this.#deps.unsettled.add(this)
    this.advanceHighWatermark()
    this.#expandIsr()
  }

  /** This replica stops leading: all waiting requests get `code`. */
  resign(code: number): void {
    this.#deps.unsettled.delete(this)
    this.#proposedIsr = undefined
    this.#followers.clear()
    this.#produces.fail(code)
    this.#deletions.fail(code)
  }

  /** The partition has a new image of the same leader epoch: another ISR, or other replicas. */
  imageChanged(): void {
    this.#proposedIsr = undefined
    const { replicas } = this.#partition.image
    for (const id of replicas) {
      if (id !== this.#deps.brokerId && !this.#followers.has(id)) this.#followers.set(id, newFollower(id, 0))
    }
    for (const id of this.#followers.keys()) {
      if (!replicas.includes(id)) this.#followers.delete(id)
    }
    this.start()
  }

  // ---- records --------------------------------------------------------------------------------------------

  /**
   * Appends one validated batch. The caller has checked `Partition.checkLeader`. The batch's base offset and leader
   * epoch are patched in place; the bytes are the caller's again on return.
   */
  append(batch: Uint8Array): AppendResult {
    const { image, log, watchers } = this.#partition
    const endBefore = log.logEndOffset
    const result = log.append(batch, image.leaderEpoch)
    if (log.logEndOffset !== endBefore) {
      const nowMs = this.#deps.clock.monotonicMs()
      if (log.highWatermark >= endBefore) this.#progressMs = nowMs
      for (const follower of this.#followers.values()) {
        if (follower.ackOffset === endBefore) follower.lastCaughtUpMs = nowMs
      }
      this.#deps.unsettled.add(this)
      watchers.appended()
      this.advanceHighWatermark()
    }
    return result
  }

  /** See `Purgatory.park`. Wakes in this turn when the high watermark is there already. */
  awaitHighWatermark(endOffset: number, wake: Wake): (() => void) | undefined {
    if (this.#partition.log.highWatermark >= endOffset) {
      wake(0)
      return nothingToCancel
    }
    return this.#produces.park(endOffset, wake)
  }

  /**
   * Deletes all records before `offset`, which is at most the high watermark; the followers do the same. Wakes when no
   * in-sync replica has them on its disk any more. See `Purgatory.park`.
   */
  deleteRecordsBefore(offset: number, wake: Wake): (() => void) | undefined {
    const { log } = this.#partition
    assert(offset <= log.highWatermark, 'only committed records are deleted')
    log.deleteRecordsBefore(offset)
    const cancel = this.#deletions.park(log.logStartOffset, wake)
    void log.saveLogStart().then(() => {
      this.completeDeletions()
    })
    return cancel
  }

  /** Wakes the requests whose records all members of the maximal ISR have deleted. */
  completeDeletions(): void {
    if (this.#deletions.isEmpty) return
    const { image, log } = this.#partition
    const members = [...image.isr, ...(this.#proposedIsr ?? [])]
    this.#deletions.reach(
      lowWatermark({
        leaderId: this.#deps.brokerId,
        ownStart: log.savedLogStart,
        members,
        followers: this.#followers
      })
    )
  }

  /** Call it after every change on which the high watermark depends. */
  advanceHighWatermark(): void {
    this.completeDeletions()
    const { ackableEnd, image, log, minIsr, watchers } = this.#partition
    const offset = highWatermark({
      leaderId: this.#deps.brokerId,
      ownEnd: ackableEnd,
      isr: image.isr,
      additions: this.#proposedIsr ?? this.#awaited(),
      minIsr,
      followers: this.#followers
    })
    if (offset === undefined || offset <= log.highWatermark) return
    log.setHighWatermark(offset)
    this.#progressMs = this.#deps.clock.monotonicMs()
    this.#produces.reach(offset)
    watchers.highWatermarkMoved()
  }

  /** Followers outside the ISR for which the high watermark waits, so that they can join. */
  #awaited(): readonly number[] {
    const { isr, replicas } = this.#partition.image
    if (isr.length === replicas.length) return NOBODY
    const { clock, lagMaxMs } = this.#deps
    const nowMs = clock.monotonicMs()
    return replicas.filter((id) => {
      const follower = isr.includes(id) ? undefined : this.#followers.get(id)
      return (
        follower !== undefined &&
        follower.brokerEpoch === this.#deps.eligibleBrokerEpoch(id) &&
        isAwaited(follower, { nowMs, lagMaxMs })
      )
    })
  }

  // ---- followers ------------------------------------------------------------------------------------------

  /** Compaction keeps the tombstones and markers that a follower of this epoch lacks, in sync or not. */
  get purgeLimit(): number {
    return Math.min(...Array.from(this.#followers.values(), ({ ackOffset }) => (ackOffset < 0 ? Infinity : ackOffset)))
  }

  /** True when `purgeLimit` has not passed `offset` since this follower first subscribed. */
  hasKeptFor(replicaId: number, offset: number): boolean {
    const ackOffset = this.#followers.get(replicaId)?.ackOffset ?? -1
    return ackOffset >= 0 && ackOffset <= offset
  }

  /** The follower, which is not in the ISR, is about to clear its log. */
  forgetProgress(replicaId: number): void {
    if (this.#followers.has(replicaId)) this.#followers.set(replicaId, newFollower(replicaId, 0))
  }

  /** An acknowledgement of another leader epoch says nothing about this log (KAFKA-9338). */
  acknowledge(ack: FollowerAck): void {
    const { image, index, log, topic } = this.#partition
    if (ack.leaderEpoch !== image.leaderEpoch) return
    const follower = this.#followers.get(ack.replicaId)
    if (follower === undefined || ack.brokerEpoch < follower.brokerEpoch) return
    const nowMs = this.#deps.clock.monotonicMs()
    if (ack.brokerEpoch > follower.brokerEpoch) {
      // The broker was restarted, and may have lost what it acknowledged before.
      follower.brokerEpoch = ack.brokerEpoch
      follower.ackOffset = -1
      follower.logStartOffset = -1
      follower.lastCaughtUpMs = image.isr.includes(follower.id) ? nowMs : 0
    }
    const leaderEnd = log.logEndOffset
    if (ack.offset > leaderEnd) {
      this.#deps.logger.error('acknowledgement beyond the log end offset ignored', {
        topic,
        partition: index,
        replica: ack.replicaId,
        offset: ack.offset,
        leaderEnd
      })
      return
    }
    this.#deps.unsettled.add(this)
    recordAck(follower, { offset: ack.offset, logStartOffset: ack.logStartOffset, leaderEnd, nowMs })
    if (!image.isr.includes(follower.id)) this.#expandIsr()
    this.advanceHighWatermark()
  }

  // ---- ISR ------------------------------------------------------------------------------------------------

  /**
   * Proposes an ISR without the members that have lagged for too long, or repeats an expansion that was refused. Also
   * lets the high watermark go on when its wait for a follower is over. Called by timer, and when a broker was fenced,
   * unfenced, disconnected or reconnected.
   */
  checkIsr(): void {
    if (this.#proposedIsr !== undefined) return
    this.advanceHighWatermark()
    const {
      image: { isr },
      index,
      log,
      minIsr,
      topic
    } = this.#partition
    // Lag counts only up to the controller's last response. To a leader that receives nothing every follower seems to
    // lag, and it would remove the replicas that have to take over from it.
    const late = outOfSync({
      leaderId: this.#deps.brokerId,
      leaderEnd: log.logEndOffset,
      isr,
      followers: this.#followers,
      nowMs: this.#deps.lastControllerResponseMs(),
      lagMaxMs: this.#deps.lagMaxMs,
      minIsr
    })
    if (late.length === 0) {
      this.#expandIsr()
      if (this.#isSettled) this.#deps.unsettled.delete(this)
      return
    }
    this.#deps.logger.warn('followers lag: asks to shrink the ISR', {
      topic,
      partition: index,
      late: late.join(','),
      isr: isr.join(',')
    })
    for (const follower of this.#followers.values()) follower.isSilent ||= late.includes(follower.id)
    this.#propose(isr.filter((id) => !late.includes(id)))
  }

  /** All members have all records, and no other follower has subscribed: time alone changes nothing. */
  get #isSettled(): boolean {
    const {
      image: { isr },
      log
    } = this.#partition
    return (
      this.#proposedIsr === undefined &&
      [...this.#followers.values()].every(({ ackOffset, id }) =>
        isr.includes(id) ? ackOffset === log.logEndOffset : ackOffset < 0
      )
    )
  }

  /** The controller refused the proposal. The next acknowledgement or check proposes again. */
  isrRefused(): void {
    this.#proposedIsr = undefined
    this.advanceHighWatermark()
  }

  /** Proposes to add every follower that may join now. A leader elected uncleanly first proposes itself alone. */
  #expandIsr(): void {
    if (this.#proposedIsr !== undefined) return
    const { image, log } = this.#partition
    if (image.leaderRecovering) {
      this.#propose([this.#deps.brokerId])
      return
    }
    const joining: number[] = []
    for (const follower of this.#followers.values()) {
      if (
        !image.isr.includes(follower.id) &&
        mayJoinIsr(follower, {
          highWatermark: log.highWatermark,
          epochStartOffset: this.epochStartOffset,
          logStartOffset: log.logStartOffset,
          eligibleBrokerEpoch: this.#deps.eligibleBrokerEpoch(follower.id)
        })
      )
        joining.push(follower.id)
    }
    if (joining.length > 0) this.#propose([...image.isr, ...joining])
  }

  #propose(isr: readonly number[]): void {
    this.#proposedIsr = isr
    this.#proposeIsr(isr)
  }
}

function nothingToCancel(): void {
  /* woken at once */
}
