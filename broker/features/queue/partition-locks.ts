// Decides when the locks of one share partition begin, change hands and end.
//
// A stored lock outlives its consumer and this leader. Only the same member and principal can reclaim it, by its id, and
// never through an older connection than the one that has it.

import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Ports, Timer } from '../../../src/lib/ports.ts'
import type { ShareGroupSettings } from '../../group/share/share-settings.ts'
import type { LockMember } from '../../group/share/stored-locks.ts'
import { totalSize, type Lock } from './record-runs.ts'
import { renewedUntilMs, type RecordStates } from './record-states.ts'
import type {
  Claim,
  ConsumerEnd,
  LockEpoch,
  OffsetRange,
  PartitionId,
  ReclaimedLock,
  ShareConsumerOptions
} from './share-types.ts'

type EndedLocks = ReturnType<RecordStates<Holder>['abandon']>

/** A consumer, as its share partitions see it. */
export interface Holder extends LockMember, Pick<ShareConsumerOptions, 'protocol'> {
  onReady(id: PartitionId): void
  onLocksLost(id: PartitionId, ranges: readonly OffsetRange[]): void
  onCanceled(id: PartitionId, offset: number): void
  onClosed(id: PartitionId): void
}

export interface LockedPartition {
  readonly id: PartitionId
  readonly boundary: ErrorBoundary
  /** Undefined while the partition is loading, and after it has closed. */
  states(): RecordStates<Holder> | undefined
  settings(): ShareGroupSettings
  canStoreLocks(): boolean
  isAttached(holder: Holder): boolean
  onChanged(): void
}

/** The longest time between two checks for expired locks. A check that is late by as much reveals a pause. */
const CHECK_MS = 250
/** How long a new leader waits for the broker of a worker that cannot reclaim its locks through another broker. */
const RELAY_WAIT_MS = 3_000
const NO_EPOCH: LockEpoch = { stream: 0, assignment: 0 }

export class PartitionLocks {
  readonly #deps: Pick<Ports, 'clock' | 'metrics'>
  readonly #partition: LockedPartition
  /** The workers that have reclaimed their locks, and those among them that a newer connection has replaced. */
  readonly #epochs = new Map<Holder, LockEpoch>()
  readonly #replacedBy = new Map<Holder, Holder>()
  #nextId: number
  #timer: Timer | undefined

  constructor(deps: Pick<Ports, 'clock' | 'metrics' | 'random'>, partition: LockedPartition) {
    this.#deps = deps
    this.#partition = partition
    this.#nextId = deps.random.uint32() * 2 ** 19 + 1
  }

  /** False while there may be locks that have yet to expire. */
  get isIdle(): boolean {
    return this.#timer === undefined
  }

  get #isOrdered(): boolean {
    return this.#partition.settings().ordering === 'key'
  }

  /** Starts the timeouts of the stored locks. The previous leader may have renewed them just before this one loaded. */
  resume(): void {
    const nowMs = this.#deps.clock.monotonicMs()
    const { lockDurationMs } = this.#partition.settings()
    for (const { lock } of this.#locked) {
      const mayReturn = this.#isOrdered || lock.stored!.stream > 0
      lock.expiresAtMs = mayReturn ? renewedUntilMs(lock, nowMs, lockDurationMs) : nowMs + RELAY_WAIT_MS
      this.#scheduleCheck(CHECK_MS)
    }
  }

  /** Returns the lock for an acquisition, or undefined if the member has moved to a newer connection. */
  create(holder: Holder): Lock<Holder> | undefined {
    if (this.#replacedBy.has(holder)) return undefined
    const epoch = this.#epochs.get(holder) ?? (this.#isOrdered ? NO_EPOCH : undefined)
    if (epoch === undefined || !this.#partition.canStoreLocks())
      return { holder, memberId: holder.memberId, expiresAtMs: Infinity }
    const { clientId, memberId, owner } = holder
    const { assignment, stream } = epoch
    const durationMs = this.#partition.settings().lockDurationMs
    const stored = { id: this.#nextId++, durationMs, stream, assignment, owner, memberId, clientId }
    return { holder, memberId, expiresAtMs: Infinity, stored }
  }

  /** Starts the timeout of a lock whose records are about to be sent. Otherwise, ends the lock and returns false. */
  start(lock: Lock<Holder>, isConfirmed: boolean): boolean {
    const holder = lock.holder!
    if (!isConfirmed || !this.#partition.isAttached(holder) || this.#replacedBy.has(holder)) {
      this.#end((other) => other === lock)
      return false
    }
    lock.startedAtMs = this.#deps.clock.wallMs()
    lock.expiresAtMs = renewedUntilMs(lock, this.#deps.clock.monotonicMs(), this.#partition.settings().lockDurationMs)
    this.#scheduleCheck(CHECK_MS)
    return true
  }

  /** See `ShareConsumer.reclaim`. The partition must be loaded. */
  reclaim(holder: Holder, epoch: LockEpoch, claims: readonly Claim[]): readonly (ReclaimedLock | undefined)[] {
    const states = this.#partition.states()!
    this.#register(holder, epoch)
    if (this.#replacedBy.has(holder)) return claims.map(() => undefined)
    const kept = new Set<Lock<Holder>>()
    const results = claims.map(({ lockId, offset }) => {
      const held = states.lockedAt(offset)
      if (held?.lock.stored?.id !== lockId || kept.has(held.lock)) return undefined
      const { expiresAtMs, holder: previous, stored } = held.lock
      if (stored.owner !== holder.owner || !isAtOrAfter(epoch, stored) || expiresAtMs === Infinity) return undefined
      const lock = {
        holder,
        memberId: holder.memberId,
        startedAtMs: held.lock.startedAtMs,
        expiresAtMs,
        stored: { ...stored, ...epoch }
      }
      kept.add(lock)
      states.relock(offset, lock)
      if (previous !== holder) this.#reportLost([{ first: offset, last: offset, holder: previous }])
      return { durationMs: stored.durationMs, isCanceled: held.isCanceled }
    })
    const unclaimed = new Set(
      this.#locked.map(({ lock }) => lock).filter((lock) => !kept.has(lock) && this.#isGivenUp(lock, holder, epoch))
    )
    for (const lock of unclaimed) lock.isBlameless = true
    this.#reportLost(this.#end((lock) => unclaimed.has(lock)).filter((ended) => ended.holder !== holder))
    if (kept.size > 0) this.#partition.onChanged()
    return results
  }

  /** Ends the locks of a closed consumer, except those under which its member may still be working. */
  detach(holder: Holder, { isBlameless, kind }: ConsumerEnd): void {
    this.#epochs.delete(holder)
    for (const [older, newer] of this.#replacedBy) {
      if (older === holder || newer === holder) this.#replacedBy.delete(older)
    }
    for (const { lock } of this.#locked) {
      if (lock.holder !== holder) continue
      lock.isBlameless = isBlameless === true
      if (kind === 'left' || lock.stored === undefined || lock.expiresAtMs === Infinity) continue
      if (this.#isOrdered || (kind === 'detached' && lock.stored.stream > 0)) lock.holder = undefined
    }
    this.#end((lock) => lock.holder === holder)
  }

  /** Tells a record's holder to stop. The record is finished when its lock ends. Returns false if it is not locked. */
  cancel(offset: number): boolean {
    const states = this.#partition.states()
    const lock = states?.lockedAt(offset)?.lock
    if (lock === undefined) return false
    states!.cancelHeld(offset)
    this.#partition.onChanged()
    lock.holder?.onCanceled(this.#partition.id, offset)
    return true
  }

  close(): void {
    if (this.#timer !== undefined) this.#partition.boundary.cancel(this.#timer)
    this.#timer = undefined
  }

  get #locked(): RecordStates<Holder>['locked'] {
    return this.#partition.states()?.locked ?? []
  }

  #register(holder: Holder, epoch: LockEpoch): void {
    this.#replacedBy.delete(holder)
    for (const [other, otherEpoch] of this.#epochs) {
      if (other === holder || other.owner !== holder.owner) continue
      if (isAtOrAfter(epoch, otherEpoch)) this.#replacedBy.set(other, holder)
      else if (isAtOrAfter(otherEpoch, epoch)) this.#replacedBy.set(holder, other)
    }
    this.#epochs.set(holder, epoch)
  }

  /** Returns true if a reclaim that does not name `lock` shows that nobody is working under it. */
  #isGivenUp({ expiresAtMs, holder, stored }: Lock<Holder>, member: LockMember, epoch: LockEpoch): boolean {
    if (stored === undefined || expiresAtMs === Infinity || stored.owner !== member.owner) return false
    // Streams without an order lose their jobs when they close, but either of the two may be the older one.
    return isAtOrAfter(epoch, stored) || (stored.stream < 0 && holder === undefined && !this.#isOrdered)
  }

  #end(isEnded: (lock: Lock<Holder>) => boolean): EndedLocks {
    const ended = this.#partition.states()?.abandon(isEnded, this.#partition.settings().deliveryCountLimit) ?? []
    if (ended.length > 0) this.#partition.onChanged()
    return ended
  }

  #scheduleCheck(delayMs: number): void {
    if (this.#timer !== undefined) return
    const dueMs = this.#deps.clock.monotonicMs() + delayMs
    this.#timer = this.#partition.boundary.after(delayMs, () => {
      this.#timer = undefined
      this.#check(dueMs)
    })
  }

  #check(dueMs: number): void {
    const nowMs = this.#deps.clock.monotonicMs()
    // No lock could be renewed or acknowledged while this process was paused, so that time does not count.
    const pausedMs = nowMs - dueMs >= CHECK_MS ? nowMs - dueMs : 0
    let nextMs: number | undefined
    for (const lock of new Set(this.#locked.map((range) => range.lock))) {
      lock.expiresAtMs += pausedMs
      if (lock.expiresAtMs > nowMs) nextMs = Math.min(nextMs ?? CHECK_MS, lock.expiresAtMs - nowMs)
    }
    if (nextMs !== undefined) this.#scheduleCheck(Math.ceil(nextMs))
    const expired = this.#end(({ expiresAtMs }) => expiresAtMs <= nowMs)
    this.#deps.metrics.count('weir_queue_locks_expired_total', totalSize(expired))
    this.#reportLost(expired)
  }

  #reportLost(ended: EndedLocks): void {
    for (const { first, holder, last } of ended) holder?.onLocksLost(this.#partition.id, [{ first, last }])
  }
}

function isAtOrAfter(a: LockEpoch, b: LockEpoch): boolean {
  return a.stream === b.stream ? a.assignment >= b.assignment : a.stream > b.stream && b.stream > 0
}
