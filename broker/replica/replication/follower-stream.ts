// The leader's side of a follower's replication stream. It validates the position of each subscription, limits the
// amount of unacknowledged data, applies the throttles of both brokers, and passes acknowledgements to the partitions.

import { errFrom, ErrorCode, errorName, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { LogVerifier } from './log-verifier.ts'
import type { Partition } from '../partition.ts'
import type { PushPolicy, PushSubscription } from '../push-policy.ts'
import { PushStream } from '../push-stream.ts'
import type { ReplicationThrottle, ThrottleShare } from './replication-throttle.ts'

/** The maximum number of unacknowledged pushes per subscription. The byte limit is normally reached much earlier. */
const UNACKED_MAX = 65_536
/** How long a high watermark update may be delayed so that it can be sent together with records. */
const HIGH_WATERMARK_DELAY_MS = 10
/** See `PushPolicy.busyHighWatermarkDelayMs`. */
const BUSY_HIGH_WATERMARK_DELAY_MS = 250

interface UnackedPush {
  readonly endOffset: number
  readonly bytes: number
  next: UnackedPush | undefined
}

/** A subscription with the state that limits how much is sent for it. */
class FollowerSubscription implements PushSubscription {
  readonly id: number
  readonly partition: Partition
  readonly leaderEpoch: number
  readonly canRecreate: boolean
  offset: number
  sentHighWatermark = -1
  sentLogStart = -1
  /** The subscription's share of this broker's throttle. */
  readonly share: ThrottleShare
  sentBytes = 0
  /** See `FollowerProgress.sendLimit`. */
  sendLimit: number | undefined
  #unackedBytes = 0
  #unackedCount = 0
  #oldestUnacked: UnackedPush | undefined
  #newestUnacked: UnackedPush | undefined

  constructor(partition: Partition, request: FollowRequest, share: ThrottleShare) {
    this.id = request.subscription
    this.partition = partition
    this.leaderEpoch = request.leaderEpoch
    this.canRecreate = request.confirmedLogStart !== undefined
    this.offset = request.fetchOffset
    this.share = share
    this.sendLimit = request.sendLimit
  }

  /** Returns how many more bytes fit in a window of `windowBytes` unacknowledged bytes. */
  freeWindowBytes(windowBytes: number): number {
    return this.#unackedCount >= UNACKED_MAX ? 0 : windowBytes - this.#unackedBytes
  }

  /** Notes a push that ends at the current `offset`. */
  recordSent(bytes: number): void {
    const push: UnackedPush = { endOffset: this.offset, bytes, next: undefined }
    if (this.#newestUnacked === undefined) this.#oldestUnacked = push
    else this.#newestUnacked.next = push
    this.#newestUnacked = push
    this.#unackedCount++
    this.#unackedBytes += bytes
    this.sentBytes += bytes
    this.share.spend(bytes)
  }

  recordAck(offset: number): void {
    for (let push = this.#oldestUnacked; push !== undefined && push.endOffset <= offset; push = this.#oldestUnacked) {
      this.#oldestUnacked = push.next
      push.next = undefined
      this.#unackedCount--
      this.#unackedBytes -= push.bytes
    }
    if (this.#oldestUnacked === undefined) this.#newestUnacked = undefined
  }
}

/**
 * The progress that a follower reports. Its log is durable up to `ackOffset`, and starts at or after `logStartOffset`.
 */
export interface FollowerProgress {
  readonly ackOffset: number
  readonly logStartOffset: number
  /** The total number of bytes that the follower's throttle allows for the subscription. Undefined if unlimited. */
  readonly sendLimit?: number | undefined
}

export interface FollowRequest extends FollowerProgress {
  readonly subscription: number
  readonly leaderEpoch: number
  readonly fetchOffset: number
  /** The leader epoch of the follower's last batch, or -1 if its log is empty. */
  readonly lastFetchedEpoch: number
  /** True if that batch is in the bucket, and the follower has no local ones. */
  readonly isOnlyRemote?: boolean | undefined
  /** See `LogCompaction.purgedOffset`. Undefined if the follower runs a release that cannot rebuild a replica. */
  readonly purgedOffset?: number | undefined
  /** See `Partition.confirmedLogStart`. Undefined if the follower runs a release that cannot re-create its log. */
  readonly confirmedLogStart?: number | undefined
}

/** Tells a follower with a diverging log where to truncate: in the leader's log, `epoch` ends at `endOffset`. */
export interface Divergence {
  readonly epoch: number
  readonly endOffset: number
}

/** Returns the error with which a subscription is rejected or closed. */
export function subscriptionFault(code: number): Fault {
  return { code, message: `replica fetch failed: ${errorName(code)}` }
}

/**
 * Validates the follower's leader epoch, fetch offset and last fetched epoch against this log, as in KIP-320. On
 * success, the result holds the point at which the two logs diverge, or undefined if the leader can send from the fetch
 * offset.
 */
export function checkPosition(
  partition: Partition,
  replicaId: number,
  request: FollowRequest
): Result<Divergence | undefined> {
  const code = partition.checkLeader(request.leaderEpoch)
  if (code !== 0) return errFrom(subscriptionFault(code))
  // One of the two brokers has stale metadata. This error code makes the follower retry.
  if (!partition.image.replicas.includes(replicaId)) {
    return errFrom(subscriptionFault(ErrorCode.UNKNOWN_LEADER_EPOCH))
  }
  const { log } = partition
  if (request.fetchOffset < log.localLogStartOffset) return errFrom(subscriptionFault(ErrorCode.OFFSET_OUT_OF_RANGE))
  if (request.lastFetchedEpoch >= 0) {
    const end = log.epochs.endOffsetFor(request.lastFetchedEpoch)
    if (end === undefined) return errFrom(subscriptionFault(ErrorCode.OFFSET_OUT_OF_RANGE))
    if (end.epoch < request.lastFetchedEpoch || end.endOffset < request.fetchOffset) {
      return ok(end)
    }
  } else if (request.fetchOffset > log.logEndOffset) {
    return ok({ epoch: -1, endOffset: log.logEndOffset })
  }
  return ok(undefined)
}

export class FollowerStream {
  readonly replicaId: number
  readonly verifier: LogVerifier
  readonly #brokerEpoch: number
  readonly #pushes: PushStream<FollowerSubscription>
  readonly #windowBytes: () => number
  readonly #throttle: ReplicationThrottle
  readonly #boundary: ErrorBoundary
  /** The throttle shares by subscription ID. A share outlives a failed subscription until the follower cancels it. */
  readonly #shares = new Map<number, ThrottleShare>()

  constructor(of: {
    readonly replicaId: number
    /** The broker epoch of the follower when it opened the stream. */
    readonly brokerEpoch: number
    /** The maximum number of unacknowledged bytes per subscription. */
    readonly windowBytes: number
    readonly throttle: ReplicationThrottle
    readonly boundary: ErrorBoundary
    readonly emit: PushPolicy['emit']
  }) {
    this.replicaId = of.replicaId
    this.verifier = new LogVerifier(of.replicaId, of.boundary)
    this.#brokerEpoch = of.brokerEpoch
    this.#windowBytes = () => of.windowBytes
    this.#throttle = of.throttle
    this.#boundary = of.boundary
    this.#pushes = new PushStream<FollowerSubscription>(
      {
        bound: (partition) => partition.log.logEndOffset,
        followsAppends: true,
        budget: (subscription) => this.#budget(subscription),
        spent: (subscription, bytes) => {
          subscription.recordSent(bytes)
          subscription.partition.leader?.recordSent(this.replicaId, bytes)
        },
        highWatermarkDelayMs: HIGH_WATERMARK_DELAY_MS,
        busyHighWatermarkDelayMs: BUSY_HIGH_WATERMARK_DELAY_MS,
        emit: of.emit
      },
      of.boundary
    )
  }

  /** The number of subscriptions. */
  get size(): number {
    return this.#pushes.size
  }

  /**
   * Starts pushing records. The request must have passed `checkPosition`. The offsets in the request count as an
   * acknowledgement.
   */
  subscribe(partition: Partition, request: FollowRequest): void {
    const { subscription: id, fetchOffset, ackOffset, logStartOffset } = request
    const wake = this.#boundary.guard(() => {
      this.#pushes.replenished(id)
    })
    this.#shares.get(id)?.close()
    const share = this.#throttle.open(partition, this.replicaId, wake)
    this.#shares.set(id, share)
    const subscription = new FollowerSubscription(partition, request, share)
    this.#pushes.add(subscription)
    this.#report(subscription, Math.min(ackOffset, fetchOffset), logStartOffset)
  }

  unsubscribe(id: number): void {
    this.#shares.get(id)?.close()
    this.#shares.delete(id)
    this.#pushes.remove(id)
  }

  acknowledge(id: number, { ackOffset, logStartOffset, sendLimit }: FollowerProgress): void {
    const subscription = this.#pushes.find(id)
    // Records that were not sent cannot be acknowledged.
    if (subscription === undefined || ackOffset > subscription.offset) return
    const verdict = subscription.partition.leader?.judgeStart(this.replicaId, logStartOffset) ?? 'complete'
    // The follower is told what to do when it subscribes again.
    if (verdict !== 'complete' && subscription.canRecreate) return this.#pushes.end(id, ErrorCode.UNKNOWN_LEADER_EPOCH)
    subscription.recordAck(ackOffset)
    subscription.sendLimit = sendLimit
    this.#report(subscription, ackOffset, logStartOffset)
    if (subscription.offset < subscription.partition.log.logEndOffset) this.#pushes.replenished(id)
  }

  drained(): void {
    this.#pushes.drained()
  }
  close(): void {
    this.#pushes.close()
    this.verifier.close()
    for (const share of this.#shares.values()) share.close()
  }

  #budget(subscription: FollowerSubscription): number {
    const { partition, sendLimit = Infinity, sentBytes, share } = subscription
    const windowBytes = subscription.freeWindowBytes(this.#windowBytes())
    // The follower learns that it is in sync later than the leader does, so its limit may be out of date.
    if (windowBytes <= 0 || partition.isFullyInSync || partition.isInSync(this.replicaId)) return windowBytes
    const allowed = sentBytes < sendLimit ? Math.min(sendLimit - sentBytes, share.allowance()) : 0
    if (allowed === 0) partition.leader?.recordThrottled(this.replicaId)
    return Math.min(windowBytes, allowed)
  }

  #report({ leaderEpoch, partition }: PushSubscription, offset: number, logStartOffset: number): void {
    partition.leader?.acknowledge({
      replicaId: this.replicaId,
      brokerEpoch: this.#brokerEpoch,
      leaderEpoch,
      offset,
      logStartOffset
    })
  }
}
