// Which replicas are in sync, which may join the ISR or must leave it, and how far the high watermark may go.
//
// Source: KIP-497 (ISR by compare-and-set), KIP-841 (fenced brokers stay out), KIP-966 (an ISR smaller than
// min.insync.replicas stops the high watermark).

/** What a partition leader knows of one follower in its own leader epoch. Offsets are exclusive ends. */
export interface FollowerState {
  readonly id: number
  /** The follower has all the leader's records before it: on disk, or with flush.mode=replicated only appended. */
  ackOffset: number
  /** Its log begins here or later, even after a crash; -1 while it has not subscribed in this leader epoch. */
  logStartOffset: number
  /** Epoch of the broker registration that sent the acknowledgements; -1 while it has not subscribed. */
  brokerEpoch: number
  /** Last known moment (monotonic ms) at which it had all records of the leader. */
  lastCaughtUpMs: number
  /** The leader's log end offset at `sampleMs`: once acknowledged, the follower was caught up at that moment. */
  sampleEnd: number
  sampleMs: number
  /** Since when it has been close behind the leader (monotonic ms); undefined while it is not. See `isAwaited`. */
  closeSinceMs: number | undefined
  /** True from when it was found to lag until its next acknowledgement. */
  isSilent: boolean
}

/** `caughtUpMs` is now for a member of the ISR, which gets a full replica.lag.time.max.ms to subscribe, else 0. */
export function newFollower(id: number, caughtUpMs: number): FollowerState {
  return {
    id,
    ackOffset: -1,
    logStartOffset: -1,
    brokerEpoch: -1,
    lastCaughtUpMs: caughtUpMs,
    sampleEnd: 0,
    sampleMs: 0,
    closeSinceMs: undefined,
    isSilent: false
  }
}

/**
 * `leaderEnd` is the leader's log end offset now. A sample is kept until the follower has reached it: with a new sample
 * at each acknowledgement, a follower that is always one sync behind would never count as caught up.
 */
export function recordAck(
  follower: FollowerState,
  ack: {
    readonly offset: number
    readonly logStartOffset: number
    readonly leaderEnd: number
    readonly nowMs: number
  }
): void {
  follower.isSilent = false
  follower.ackOffset = Math.max(follower.ackOffset, ack.offset)
  follower.logStartOffset = Math.max(follower.logStartOffset, ack.logStartOffset)
  if (follower.ackOffset < follower.sampleEnd) return
  const isAtEnd = follower.ackOffset >= ack.leaderEnd
  follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, isAtEnd ? ack.nowMs : follower.sampleMs)
  follower.sampleEnd = ack.leaderEnd
  follower.sampleMs = ack.nowMs
}

/**
 * The least acknowledged end over the leader and the maximal ISR (committed ISR plus proposed additions). Undefined
 * while the high watermark must not move: the committed ISR is smaller than `minIsr`, or a member has not subscribed in
 * this epoch.
 */
export function highWatermark(from: {
  readonly leaderId: number
  /** See `Partition.ackableEnd`. */
  readonly ownEnd: number
  readonly isr: readonly number[]
  readonly additions: readonly number[]
  readonly minIsr: number
  readonly followers: ReadonlyMap<number, FollowerState>
}): number | undefined {
  if (from.isr.length < from.minIsr) return undefined
  let least = from.ownEnd
  for (const members of [from.isr, from.additions]) {
    for (const id of members) {
      if (id === from.leaderId) continue
      const follower = from.followers.get(id)
      if (follower === undefined || follower.ackOffset < 0) return undefined
      if (follower.ackOffset < least) least = follower.ackOffset
    }
  }
  return least
}

/**
 * Records before it are deleted for good: no member of the maximal ISR has them even after a crash, so no later leader
 * can bring them back. -1 while a member has not subscribed in this epoch.
 */
export function lowWatermark(from: {
  readonly leaderId: number
  readonly ownStart: number
  /** The maximal ISR, with or without repetitions. */
  readonly members: readonly number[]
  readonly followers: ReadonlyMap<number, FollowerState>
}): number {
  const others = from.members.filter((id) => id !== from.leaderId)
  return Math.min(from.ownStart, ...others.map((id) => from.followers.get(id)?.logStartOffset ?? -1))
}

/**
 * Least lag for which the ISR shrinks below min.insync.replicas, ms. If the followers lag because this leader is cut
 * off from them, the controller needs this long to elect one of them, and they must still be in the ISR then.
 */
const BELOW_MIN_ISR_LAG_MS = 3_000

/** Members of the ISR that have been behind for longer than `lagMaxMs`. */
export function outOfSync(from: {
  readonly leaderId: number
  readonly leaderEnd: number
  readonly isr: readonly number[]
  readonly followers: ReadonlyMap<number, FollowerState>
  readonly nowMs: number
  readonly lagMaxMs: number
  readonly minIsr: number
}): readonly number[] {
  const behindFor = (lagMs: number) =>
    from.isr.filter((id) => {
      if (id === from.leaderId) return false
      const follower = from.followers.get(id)
      if (follower === undefined) return true
      return follower.ackOffset < from.leaderEnd && from.nowMs - follower.lastCaughtUpMs > lagMs
    })
  const late = behindFor(from.lagMaxMs)
  return from.isr.length - late.length >= from.minIsr ? late : behindFor(Math.max(from.lagMaxMs, BELOW_MIN_ISR_LAG_MS))
}

/**
 * A follower may join when it has reached the high watermark *and* the start of the leader's epoch (KAFKA-7128), with
 * acknowledgements of its current registration, and is neither fenced nor draining. It must also have deleted the
 * records that the leader has deleted: as leader it would bring them back. One that was removed for its lag must have
 * acknowledged something since: below min.insync.replicas the high watermark stands still, so that reaching it is no
 * sign of life.
 */
export function mayJoinIsr(
  follower: FollowerState,
  from: {
    readonly highWatermark: number
    readonly epochStartOffset: number
    readonly logStartOffset: number
    /** The broker epoch the image names for it; undefined when it is unregistered, fenced, draining or disconnected. */
    readonly eligibleBrokerEpoch: number | undefined
  }
): boolean {
  return (
    follower.ackOffset >= from.highWatermark &&
    follower.ackOffset >= from.epochStartOffset &&
    follower.logStartOffset >= from.logStartOffset &&
    !follower.isSilent &&
    from.eligibleBrokerEpoch !== undefined &&
    follower.brokerEpoch === from.eligibleBrokerEpoch
  )
}

/** Followers that are behind by at most this part of replica.lag.time.max.ms count as close. */
const CLOSE_PART = 1 / 2
/** During this part of replica.lag.time.max.ms the high watermark does not wait: most followers join by themselves. */
const UNAIDED_PART = 1 / 20

/**
 * True while the high watermark waits for this follower, which is close behind but not in sync. A follower whose disk
 * syncs more slowly than those of the ISR never reaches a high watermark that moves on under steady writes. While the
 * high watermark waits, the follower reaches it and may join. The wait is bounded: after half of `lagMaxMs` the high
 * watermark moves on, and the next wait begins when `lagMaxMs` is over.
 */
export function isAwaited(
  follower: FollowerState,
  { lagMaxMs, nowMs }: { readonly nowMs: number; readonly lagMaxMs: number }
): boolean {
  if (nowMs - follower.lastCaughtUpMs > lagMaxMs * CLOSE_PART) {
    follower.closeSinceMs = undefined
    return false
  }
  follower.closeSinceMs ??= nowMs
  const part = ((nowMs - follower.closeSinceMs) % lagMaxMs) / lagMaxMs
  return part >= UNAIDED_PART && part < UNAIDED_PART + CLOSE_PART
}
