// The leader's side of one follower's stream: checks the position of each subscription, limits how much is sent ahead
// of the acknowledgements, and passes these on to the partitions.

import { ErrorCode, errorName, ok, refuseWith, type Fault, type Result } from '../../src/base/error-code.ts'
import { Fifo } from '../../src/base/fifo.ts'
import type { ErrorBoundary } from '../../src/error-boundary.ts'
import type { Partition } from './partition.ts'
import { PushStream, type PushPolicy, type Subscription } from './push-stream.ts'

/** Most pushes without acknowledgement in one subscription. The limit in bytes is reached long before. */
const UNACKED_MAX = 65_536
/** How long a new high watermark may wait for records to be sent with, ms. */
const HIGH_WATERMARK_DELAY_MS = 10

/** What was pushed in one subscription and is not yet acknowledged. */
class InflightWindow {
  readonly #unacked = new Fifo<{ readonly endOffset: number; readonly bytes: number }>(UNACKED_MAX)
  #bytes = 0

  get bytes(): number {
    return this.#bytes
  }
  get full(): boolean {
    return this.#unacked.full
  }

  sent(endOffset: number, bytes: number): void {
    this.#unacked.push({ endOffset, bytes })
    this.#bytes += bytes
  }

  acknowledged(offset: number): void {
    for (;;) {
      const first = this.#unacked.peek()
      if (first === undefined || first.endOffset > offset) return
      this.#unacked.shift()
      this.#bytes -= first.bytes
    }
  }
}

/** What a follower has: durable up to `ackOffset`, beginning at `logStartOffset` or later. */
export interface FollowerProgress {
  readonly ackOffset: number
  readonly logStartOffset: number
}

export interface FollowRequest extends FollowerProgress {
  readonly subscription: number
  readonly leaderEpoch: number
  readonly fetchOffset: number
  /** Leader epoch of the follower's last batch; -1 when its log is empty. */
  readonly lastFetchedEpoch: number
  /** See `LogCompaction.purgedOffset`. Undefined from a release that cannot rebuild a replica. */
  readonly purgedOffset?: number | undefined
}

/** The follower has other records than this log, and has to truncate its own: `epoch` ends here at `endOffset`. */
export interface Divergence {
  readonly epoch: number
  readonly endOffset: number
}

/** Why a subscription is refused, or has ended. */
export function subscriptionFault(code: number): Fault {
  return { code, message: `replica fetch: ${errorName(code)}` }
}

/**
 * Compares the follower's epoch, range and last batch with this log, as Kafka's fetch does since KIP-320. Undefined
 * when the leader can send from there on.
 */
export function checkPosition(
  partition: Partition,
  replicaId: number,
  request: FollowRequest
): Result<Divergence | undefined> {
  const code = partition.checkLeader(request.leaderEpoch)
  if (code !== 0) return refuseWith(subscriptionFault(code))
  // One of the two brokers has older metadata. The code makes the follower try again.
  if (!partition.image.replicas.includes(replicaId)) {
    return refuseWith(subscriptionFault(ErrorCode.UNKNOWN_LEADER_EPOCH))
  }
  const { log } = partition
  if (request.fetchOffset < log.logStartOffset) return refuseWith(subscriptionFault(ErrorCode.OFFSET_OUT_OF_RANGE))
  if (request.lastFetchedEpoch >= 0) {
    const end = log.endOffsetFor(request.lastFetchedEpoch)
    if (end === undefined) return refuseWith(subscriptionFault(ErrorCode.OFFSET_OUT_OF_RANGE))
    if (end.epoch < request.lastFetchedEpoch || end.endOffset < request.fetchOffset) {
      return ok(end)
    }
  } else if (request.fetchOffset > log.logEndOffset) {
    return ok({ epoch: -1, endOffset: log.logEndOffset })
  }
  return ok(undefined)
}

/**
 * True when a follower whose position is valid must clear its log and take over the purged offset of this one. Without
 * the tombstones and markers that compaction has purged, it would keep deleted keys and open transactions for ever.
 */
export function mustRebuild(partition: Partition, replicaId: number, request: FollowRequest): Result<boolean> {
  const { purgedOffset } = partition.log.compaction
  const leader = partition.leader!
  if (request.purgedOffset === undefined) return ok(false)
  // The high watermark, and so the log start offset, never passes a record in which a member of the ISR differs.
  if (mayDivergeBeforeStart(partition, request) && !leader.otherMembers.includes(replicaId)) {
    leader.forgetProgress(replicaId)
    return ok(true)
  }
  if (request.fetchOffset >= purgedOffset) return ok(false)
  const isEmpty = request.lastFetchedEpoch < 0
  if (isEmpty ? request.purgedOffset >= purgedOffset : leader.hasKeptFor(replicaId, request.fetchOffset)) {
    return ok(false)
  }
  // A member of the ISR may be elected at any time. It lags, so it will have left the ISR by a later attempt.
  if (leader.otherMembers.includes(replicaId)) return refuseWith(subscriptionFault(ErrorCode.UNKNOWN_LEADER_EPOCH))
  leader.forgetProgress(replicaId)
  return ok(true)
}

/**
 * True when the epoch of the follower's last record has been deleted here, so that the logs cannot be compared. The
 * follower may have records, producers and open transactions that this log never had.
 */
function mayDivergeBeforeStart({ log }: Partition, request: FollowRequest): boolean {
  const { fetchOffset, lastFetchedEpoch, logStartOffset } = request
  return (
    lastFetchedEpoch >= 0 &&
    logStartOffset < fetchOffset &&
    log.epochAt(fetchOffset - 1) < 0 &&
    log.epochAt(fetchOffset) !== lastFetchedEpoch
  )
}

export class FollowerStream {
  readonly replicaId: number
  readonly #brokerEpoch: number
  readonly #pushes: PushStream
  readonly #windows = new Map<number, InflightWindow>()

  constructor(of: {
    readonly replicaId: number
    /** Registration of the follower that opened the stream. */
    readonly brokerEpoch: number
    /** Most bytes without acknowledgement in one subscription. */
    readonly windowBytes: number
    readonly boundary: ErrorBoundary
    readonly emit: PushPolicy['emit']
  }) {
    this.replicaId = of.replicaId
    this.#brokerEpoch = of.brokerEpoch
    this.#pushes = new PushStream(
      {
        bound: (partition) => partition.log.logEndOffset,
        followsAppends: true,
        budget: ({ id }) => {
          const window = this.#windows.get(id)
          return window === undefined || window.full ? 0 : of.windowBytes - window.bytes
        },
        spent: ({ id, offset }, bytes) => {
          this.#windows.get(id)?.sent(offset, bytes)
        },
        highWatermarkDelayMs: HIGH_WATERMARK_DELAY_MS,
        emit: of.emit
      },
      of.boundary
    )
  }

  /** Number of subscriptions. */
  get size(): number {
    return this.#pushes.size
  }

  /** Starts to push. `checkPosition` has just accepted the position, so the progress counts as acknowledged. */
  subscribe(partition: Partition, request: FollowRequest): void {
    const { subscription: id, leaderEpoch, fetchOffset: offset, ackOffset, logStartOffset } = request
    const subscription = { id, partition, leaderEpoch, offset, sentHighWatermark: -1, sentLogStart: -1 }
    this.#windows.set(id, new InflightWindow())
    this.#pushes.add(subscription)
    this.#report(subscription, Math.min(ackOffset, offset), logStartOffset)
  }

  unsubscribe(id: number): void {
    this.#windows.delete(id)
    this.#pushes.remove(id)
  }

  acknowledge(id: number, { ackOffset, logStartOffset }: FollowerProgress): void {
    const subscription = this.#pushes.find(id)
    // Records that were not sent cannot be acknowledged.
    if (subscription === undefined || ackOffset > subscription.offset) return
    this.#windows.get(id)?.acknowledged(ackOffset)
    this.#report(subscription, ackOffset, logStartOffset)
    this.#pushes.replenished(id)
  }

  drained(): void {
    this.#pushes.drained()
  }
  close(): void {
    this.#pushes.close()
  }

  #report({ leaderEpoch, partition }: Subscription, offset: number, logStartOffset: number): void {
    partition.leader?.acknowledge({
      replicaId: this.replicaId,
      brokerEpoch: this.#brokerEpoch,
      leaderEpoch,
      offset,
      logStartOffset
    })
  }
}
