// The rules for ISR membership and for the high watermark.
//
// See KIP-497 (ISR updates by compare-and-set), KIP-841 (fenced brokers cannot join the ISR) and KIP-966 (the high
// watermark does not advance while the ISR is smaller than min.insync.replicas).

/** What a follower's rebuild waits for: its removal from the ISR, a repair or check of the leader's log, or its upgrade. */
export type RebuildWait = 'isr' | 'repair' | 'verification' | 'upgrade'

/** The state that a leader keeps for one follower during its leader epoch. End offsets are exclusive. */
export interface FollowerSyncState {
  readonly id: number
  /** The follower has all records before this offset. They are on its disk, unless flush.mode=replicated. */
  ackOffset: number
  /** The follower's durable log start offset, or -1 if it has not subscribed in this leader epoch. */
  logStartOffset: number
  /** A log start offset up to this one is harmless, even if it is after the leader's. See follower-start.ts. */
  acceptedStart: number
  /** The follower's log start offset, if that was found to be after records which the leader keeps. Otherwise -1. */
  refusedStart: number
  isCheckingStart: boolean
  /** The follower's broker epoch, taken from its acknowledgements, or -1 if the follower has not subscribed. */
  brokerEpoch: number
  /** The last time at which the follower is known to have had all of the leader's records, on the monotonic clock. */
  lastCaughtUpMs: number
  /**
   * A sample of the leader's log end offset, taken at `sampleMs`. When the follower acknowledges this offset,
   * `lastCaughtUpMs` advances to `sampleMs`.
   */
  sampleEnd: number
  sampleMs: number
  /**
   * The monotonic time since which the follower's lag has been within the `CLOSE_FRACTION` threshold. It is undefined
   * while the lag is higher. See `isAwaited`.
   */
  closeSinceMs: number | undefined
  /** True if the follower was found to be lagging and has not sent an acknowledgement since. */
  isSilent: boolean
  /** The last monotonic time at which a throttle held back records for the follower. See `isAwaited`. */
  throttledMs: number
  /** The total size of the batches that were sent to the follower. */
  sentBytes: number
  /** How far the leader has checked its own log for corruption before it rebuilds this follower. */
  verifiedOffset?: number
  rebuildWait?: RebuildWait | undefined
}

/**
 * Creates the initial state of a follower. For an ISR member, pass the current time as `caughtUpMs`, so that the
 * follower has all of replica.lag.time.max.ms to subscribe. For other followers, pass 0.
 */
export function newFollower(id: number, caughtUpMs: number): FollowerSyncState {
  return {
    id,
    ackOffset: -1,
    logStartOffset: -1,
    acceptedStart: -1,
    refusedStart: -1,
    isCheckingStart: false,
    brokerEpoch: -1,
    lastCaughtUpMs: caughtUpMs,
    sampleEnd: 0,
    sampleMs: 0,
    closeSinceMs: undefined,
    isSilent: false,
    throttledMs: -Infinity,
    sentBytes: 0
  }
}

/**
 * Updates the follower's state with an acknowledgement. `leaderEnd` is the leader's current log end offset. The sampled
 * log end offset (`sampleEnd`) is not replaced until the follower reaches it. Otherwise a follower that is always one
 * fsync behind would never count as caught up.
 */
export function recordAck(
  follower: FollowerSyncState,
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
 * Returns the lowest acknowledged offset among the leader and the maximal ISR (the committed ISR plus proposed
 * additions). Returns undefined if the high watermark must not advance, because the committed ISR is smaller than
 * `minIsr` or a member has not subscribed in this epoch.
 */
export function highWatermark(from: {
  readonly leaderId: number
  /** See `Partition.ackableEnd`. */
  readonly ownEnd: number
  readonly isr: readonly number[]
  readonly additions: readonly number[]
  readonly minIsr: number
  readonly followers: ReadonlyMap<number, FollowerSyncState>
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
 * Returns the low watermark. Every member of the maximal ISR has durably deleted all records before this offset, so no
 * future leader can bring them back. Returns -1 if a member has not subscribed in this epoch.
 */
export function lowWatermark(from: {
  readonly leaderId: number
  readonly ownStart: number
  /** The maximal ISR. It may contain duplicates. */
  readonly members: readonly number[]
  readonly followers: ReadonlyMap<number, FollowerSyncState>
}): number {
  const others = from.members.filter((id) => id !== from.leaderId)
  return Math.min(from.ownStart, ...others.map((id) => from.followers.get(id)?.logStartOffset ?? -1))
}

/**
 * A follower must lag for at least this long before the ISR may shrink below min.insync.replicas. If the leader is cut
 * off by a network partition, the controller needs this time to elect a follower, which must still be in the ISR.
 */
const BELOW_MIN_ISR_LAG_MS = 3_000

/** Returns the ISR members that have been lagging for longer than `lagMaxMs`. */
export function findOutOfSync(from: {
  readonly leaderId: number
  /**
   * The leader's `Partition.ackableEnd`. A follower that has reached it does not hold back the high watermark. If the
   * leader's disk is stalled, such a follower must stay in the ISR so that it can take over.
   */
  readonly leaderEnd: number
  readonly isr: readonly number[]
  readonly followers: ReadonlyMap<number, FollowerSyncState>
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
  const lagging = behindFor(from.lagMaxMs)
  return from.isr.length - lagging.length >= from.minIsr
    ? lagging
    : behindFor(Math.max(from.lagMaxMs, BELOW_MIN_ISR_LAG_MS))
}

/**
 * Returns true if the follower may join the ISR. All of the following must hold:
 * - In its current broker epoch, it has reached the high watermark and the start of the leader's epoch (KAFKA-7128).
 * - It is neither fenced nor draining.
 * - Its log start offset has reached the leader's, so that deleted records cannot reappear after a leader change.
 * - It lacks no record at the start of the leader's log, unless that is harmless.
 * - If it was removed for lagging, it has sent an acknowledgement after its removal. Even a dead follower may be at the
 *   high watermark, because the high watermark does not advance while the ISR is smaller than min.insync.replicas.
 */
export function canJoinIsr(
  follower: FollowerSyncState,
  from: {
    readonly highWatermark: number
    readonly epochStartOffset: number
    readonly logStartOffset: number
    /**
     * The follower's broker epoch in the metadata. Undefined if it is unregistered, fenced, draining or disconnected.
     */
    readonly eligibleBrokerEpoch: number | undefined
  }
): boolean {
  return (
    follower.ackOffset >= from.highWatermark &&
    follower.ackOffset >= from.epochStartOffset &&
    follower.logStartOffset >= from.logStartOffset &&
    follower.logStartOffset <= Math.max(from.logStartOffset, follower.acceptedStart) &&
    follower.refusedStart <= from.logStartOffset &&
    !follower.isCheckingStart &&
    !follower.isSilent &&
    from.eligibleBrokerEpoch !== undefined &&
    follower.brokerEpoch === from.eligibleBrokerEpoch
  )
}

/** The maximum lag at which a follower counts as nearly caught up, as a fraction of replica.lag.time.max.ms. */
const CLOSE_FRACTION = 1 / 2
/**
 * Once a follower is nearly caught up, the high watermark starts to wait for it after this delay. The delay is a
 * fraction of replica.lag.time.max.ms. Most followers join the ISR before the delay has passed.
 */
const WAIT_DELAY_FRACTION = 1 / 20

/**
 * Returns true while the high watermark should wait for a follower that is outside the ISR but nearly caught up.
 * Under steady writes, a follower with slower fsyncs than the ISR members would never reach the advancing high
 * watermark. Pausing the high watermark lets the follower catch up and join the ISR. Each wait lasts at most half of
 * `lagMaxMs`, and there is at most one wait per `lagMaxMs`.
 *
 * A follower that has not caught up since it was last throttled is not awaited, because the throttle would then also
 * delay producers.
 */
export function isAwaited(
  follower: FollowerSyncState,
  { lagMaxMs, nowMs }: { readonly nowMs: number; readonly lagMaxMs: number }
): boolean {
  if (nowMs - follower.lastCaughtUpMs > lagMaxMs * CLOSE_FRACTION || follower.lastCaughtUpMs <= follower.throttledMs) {
    follower.closeSinceMs = undefined
    return false
  }
  follower.closeSinceMs ??= nowMs
  const part = ((nowMs - follower.closeSinceMs) % lagMaxMs) / lagMaxMs
  return part >= WAIT_DELAY_FRACTION && part < WAIT_DELAY_FRACTION + CLOSE_FRACTION
}
