// Runs on the active controller and detects failed brokers, using the monotonic clock. Broker sessions are not
// replicated; a newly active controller starts a fresh session for every broker.
//
// A broker is considered failed, and is fenced, in any of these cases:
// - No heartbeat arrived within the session timeout.
// - Its stream was lost, and the same incarnation did not reconnect within the grace period.
// - Other brokers report it as unreachable. One report is enough if the broker has no stream to this controller. Two
//   reports are required if the broker has a stream but has stopped sending heartbeats, while the reporters have not.

import { DiskState, isSuspectDisk } from '../../src/lib/base/disk-state.ts'
import type { HistoryCause } from '../../src/lib/base/history-kinds.ts'
import { LogThrottle } from '../../src/lib/base/log-throttle.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { NodeRelease } from '../../src/lib/base/release.ts'
import type { Clock, Logger, Timer, Timers } from '../../src/lib/ports.ts'
import type { DamagedRange } from '../../src/lib/rpc/messages.ts'
import type { Origin } from '../history/events.ts'
import { MoveTracker } from '../balancing/move-progress.ts'
import type { BrokerLimits } from '../state/replica-capacity.ts'

/** The interval between session checks. A check that is late by more than this means that the process stalled. */
const TICK_MS = 50
/** Stalls shorter than this are logged at most once in this time, because a throttled process has many. */
const STALL_LOG_MS = 1_000
/** The longest time for which brokers may need to find this controller again after a stall or a reset. */
const RECONNECT_MS_MAX = 2_000
/** The grace period covers this many round trips: the reset, the TCP, TLS and protocol handshakes, and a heartbeat. */
const RECONNECT_ROUND_TRIPS = 5
/** The maximum number of processes that are remembered as waiting for one broker id. */
const CLAIMS_MAX = 16
/** The maximum number of unreachability reports that are kept per broker. */
const REPORTERS_MAX = 16
/**
 * Brokers send at least this many heartbeats per session timeout. A broker then misses two heartbeats before it counts
 * as silent. It also gives up on a paused controller, which takes five intervals, before the successor fences it.
 */
const HEARTBEATS_PER_SESSION = 7

export interface SessionsDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly sessionTimeoutMs: number
  /** If true, a lost stream and reports from other brokers are treated as evidence that a broker has failed. */
  readonly hints: boolean
  readonly graceMs: number
  /** Called when a broker is considered failed, and again on every later check, even if it is already fenced. */
  expire(brokerId: number, brokerEpoch: number, reason: string, origin: Origin): void
  /** Called for each heartbeat. `isResponsive` is true if the broker also receives responses from this controller. */
  onHeartbeat(brokerId: number, isResponsive: boolean): void
}

/** The state of a broker's data directory, as reported by the broker. */
export interface BrokerStorage {
  /** True if the broker is rejecting produce requests because its disk is full. */
  readonly full: boolean
  /** A `DiskState`. Brokers of earlier releases report none. */
  readonly diskState?: number | undefined
  /** The maximum number of replicas that the broker can host, or 0 if no limit is known. */
  readonly replicasMax: number
  /** The number of replicas whose log has failed and has not been reopened yet. */
  readonly failedReplicas: number
  readonly damaged: readonly DamagedRange[]
}

/** The maximum number of corrupt ranges kept per broker. It bounds periodic scans and DescribeCluster responses. */
const CORRUPT_RANGES_MAX = 100
const UNKNOWN_STORAGE: BrokerStorage = { full: false, replicasMax: 0, failedReplicas: 0, damaged: [] }

interface BrokerSession {
  readonly brokerId: number
  readonly brokerEpoch: number
  /** The time of the last message, moved forward by the stalls of this controller since then. */
  lastContactMs: number
  /** The actual time of the last message. */
  lastMessageMs: number
  /** The shortest round trip so far, which load does not inflate. Brokers of earlier releases allow no measurement. */
  roundTripMs?: number
  /** Evidence of a failure that arrived around a stall. It takes effect at `dueMs` unless a message arrives first. */
  deferredHint?: { readonly reason: string; readonly cause: HistoryCause; dueMs?: number } | undefined
  /** The time at which other processes first tried to register with this broker's id, keyed by incarnation id. */
  readonly claims: Map<string, number>
  /** The directory epoch of the last of those processes. */
  claimedEpoch?: number | undefined
  /**
   * True if the broker's last heartbeat confirmed that it receives this controller's responses. Reset to false whenever
   * one of the broker's streams is opened or lost.
   */
  receivesResponses: boolean
  /** True once the broker has requested a controlled shutdown. */
  isShuttingDown?: boolean
  /** The metadata offset that the broker last reported as applied, or -1 if it is not known yet. */
  metadataOffset: number
  /** The release that the broker reported when it opened its stream. */
  release?: NodeRelease
  /** The storage state from the broker's last heartbeat. */
  storage: BrokerStorage
  /** The time at which the broker's disk became full, or undefined while it has space. */
  fullSinceMs: number | undefined
  /** The time at which the broker last reported a full disk. */
  lastFullMs: number
  /** The number of open streams of this registration. There may briefly be two while the broker reconnects. */
  streams: number
  /**
   * The reports that this broker is unreachable. The key is the reporting broker's id, and the value has the times of its
   * latest report, and of its first one since this controller last stalled.
   */
  readonly reports: Map<number, { readonly firstMs: number; readonly lastMs: number }>
  /** The brokers that this broker cannot reach, according to its last heartbeat. */
  disconnectedPeers: readonly number[]
}

interface OffsetWaiter {
  readonly brokers: Set<number>
  readonly offset: number
  done(): void
}

export class BrokerSessions {
  /** The progress of moves, as reported in heartbeats. */
  readonly moves: MoveTracker
  readonly #deps: SessionsDependencies
  readonly #sessions = new Map<number, BrokerSession>()
  // Every heartbeat response needs the next two. Scanning the sessions for them would take quadratic time.
  /** The brokers whose last heartbeat reported a hung or recovering disk. */
  readonly #suspectDisks = new Set<number>()
  /** The peers that each broker suspected in its last heartbeat. No set is empty. */
  readonly #suspectedPeers = new Map<number, ReadonlySet<number>>()
  readonly #waiters = new Set<OffsetWaiter>()
  /** Timers that re-check a suspected broker after the grace period. */
  readonly #scheduledChecks = new Set<Timer>()
  readonly #stallLog = new LogThrottle<string>(STALL_LOG_MS)
  #timer: Timer | undefined
  #running = false
  #dueMs = 0
  /**
   * Fencing a broker that lost its connection or was reported as unreachable is deferred until this time, because a
   * stall of this controller may have made the broker try other controllers.
   */
  #deferHintsUntilMs = -1
  #stallEndMs = -1

  constructor(deps: SessionsDependencies) {
    this.#deps = deps
    this.moves = new MoveTracker(deps.clock)
  }

  /** Called when this controller becomes active. */
  start(): void {
    this.#running = true
    this.#deferHintsUntilMs = -1
    this.#schedule()
  }

  /** Called when this controller stops being active. Discards all sessions. */
  stop(): void {
    this.#running = false
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#timer = undefined
    for (const timer of this.#scheduledChecks) this.#deps.timers.cancel(timer)
    this.#scheduledChecks.clear()
    for (const brokerId of this.#sessions.keys()) this.moves.forget(brokerId)
    this.#sessions.clear()
    this.#suspectDisks.clear()
    this.#suspectedPeers.clear()
    for (const waiter of this.#waiters) waiter.done()
    this.#waiters.clear()
  }

  // ---- events -------------------------------------------------------------------------------------------

  /**
   * Creates a session for a registered broker, even a fenced broker, unless a session exists for this broker epoch. An
   * inactive controller creates no sessions, because they would be stale by the time the controller becomes active.
   */
  ensureSession(brokerId: number, brokerEpoch: number): void {
    if (!this.#running || this.#sessions.get(brokerId)?.brokerEpoch === brokerEpoch) return
    this.#forgetSuspicions(brokerId)
    this.#sessions.set(brokerId, {
      brokerId,
      brokerEpoch,
      lastContactMs: this.#nowMs(),
      lastMessageMs: -Infinity,
      claims: new Map(),
      metadataOffset: -1,
      streams: 0,
      reports: new Map(),
      storage: UNKNOWN_STORAGE,
      fullSinceMs: undefined,
      lastFullMs: -Infinity,
      disconnectedPeers: [],
      receivesResponses: false
    })
  }

  /** Removes the session of a broker that was unregistered. */
  removeSession(brokerId: number): void {
    this.#sessions.delete(brokerId)
    this.#forgetSuspicions(brokerId)
    this.moves.forget(brokerId)
    this.#checkWaiters()
  }

  #forgetSuspicions(brokerId: number): void {
    this.#suspectDisks.delete(brokerId)
    this.#suspectedPeers.delete(brokerId)
  }

  /** Called when a broker is fenced, so that `waitForOffset` stops waiting for it. */
  fenced(brokerId: number): void {
    for (const waiter of this.#waiters) waiter.brokers.delete(brokerId)
    this.#checkWaiters()
  }

  connected(brokerId: number, brokerEpoch: number): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    session.streams++
    session.receivesResponses = false
    this.#renew(session)
    session.reports.clear()
  }

  /** Called when one of the broker's streams is lost. */
  disconnected(brokerId: number, brokerEpoch: number): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    session.streams--
    session.receivesResponses = false
    if (session.streams === 0) this.#scheduleCheck(session, 'connection lost', 'connection-lost')
  }

  heartbeat(brokerId: number, brokerEpoch: number, metadataOffset: number, missesResponses = false): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    this.#renew(session)
    session.metadataOffset = Math.max(session.metadataOffset, metadataOffset)
    session.receivesResponses = !missesResponses
    this.#checkWaiters()
    this.#deps.onHeartbeat(brokerId, session.receivesResponses)
  }

  recordRoundTrip(brokerId: number, brokerEpoch: number, ms: number): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session !== undefined) session.roundTripMs = Math.min(ms, session.roundTripMs ?? ms)
  }

  /** Notes that the broker is shutting down, which is then the cause of its fencing, however that is detected. */
  shuttingDown(brokerId: number, brokerEpoch: number): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session !== undefined) session.isShuttingDown = true
  }

  setRelease(brokerId: number, brokerEpoch: number, release: NodeRelease): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session !== undefined) session.release = release
  }

  /** Records the storage state from a heartbeat. */
  storage(brokerId: number, brokerEpoch: number, storage: BrokerStorage): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    const { damaged, diskState, failedReplicas, full, replicasMax } = storage
    session.storage = { full, diskState, replicasMax, failedReplicas, damaged: damaged.slice(0, CORRUPT_RANGES_MAX) }
    if (isSuspectDisk(this.diskState(brokerId))) this.#suspectDisks.add(brokerId)
    else this.#suspectDisks.delete(brokerId)
    if (storage.full) session.lastFullMs = this.#nowMs()
    session.fullSinceMs = storage.full ? (session.fullSinceMs ?? this.#nowMs()) : undefined
  }

  /** Records the unreachable peers from a heartbeat. Peers without a session are dropped, which bounds the list. */
  setDisconnectedPeers(brokerId: number, brokerEpoch: number, peers: readonly number[]): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session !== undefined) session.disconnectedPeers = [...new Set(peers.filter((id) => this.#sessions.has(id)))]
  }

  /** Like `setDisconnectedPeers`, for the peers that missed the broker's last round of pings. */
  setSuspectedPeers(brokerId: number, brokerEpoch: number, peers: readonly number[]): void {
    if (this.#current(brokerId, brokerEpoch) === undefined) return
    const known = peers.filter((id) => this.#sessions.has(id))
    if (known.length > 0) this.#suspectedPeers.set(brokerId, new Set(known))
    else this.#suspectedPeers.delete(brokerId)
  }

  /** Notes that broker `reporterId` cannot reach broker `brokerId`. */
  unreachable(brokerId: number, reporterId: number): void {
    const session = this.#sessions.get(brokerId)
    if (session === undefined || brokerId === reporterId) return
    if (session.reports.size >= REPORTERS_MAX && !session.reports.has(reporterId)) return
    const lastMs = this.#nowMs()
    const firstMs = session.reports.get(reporterId)?.firstMs ?? lastMs
    session.reports.set(reporterId, { firstMs: firstMs < this.#stallEndMs ? lastMs : firstMs, lastMs })
    if (session.streams === 0) this.#scheduleCheck(session, `unreachable from broker ${reporterId}`, 'unreachable')
  }

  /**
   * Notes that a process asks to register as `brokerId`. Returns true if the registered process was still running one
   * session timeout after the first such request, and is not shutting down. Until then it may be a dead predecessor.
   */
  claim(brokerId: number, incarnationId: string, directoryEpoch?: number): boolean {
    const session = this.#sessions.get(brokerId)
    if (session === undefined || session.isShuttingDown === true) return false
    session.claimedEpoch = directoryEpoch
    const { claims, lastMessageMs } = session
    const firstMs = getOrCreate(claims, incarnationId, () => this.#nowMs())
    if (claims.size > CLAIMS_MAX) claims.delete(claims.keys().next().value!)
    return lastMessageMs - firstMs >= this.#deps.sessionTimeoutMs
  }

  // ---- queries ------------------------------------------------------------------------------------------

  /** The longest heartbeat interval at which failure detection works. Every heartbeat response carries it. */
  get maxHeartbeatIntervalMs(): number {
    return Math.floor(this.#deps.sessionTimeoutMs / HEARTBEATS_PER_SESSION)
  }
  /** True if another process has asked to register with the same directory epoch. */
  isEpochClaimed(brokerId: number, directoryEpoch: number | undefined): boolean {
    return directoryEpoch !== undefined && this.#sessions.get(brokerId)?.claimedEpoch === directoryEpoch
  }
  /** Returns the metadata offset that the broker has applied, or -1 if it is unknown. */
  metadataOffset(brokerId: number): number {
    return this.#sessions.get(brokerId)?.metadataOffset ?? -1
  }
  /** Returns the release of the broker, or undefined if it is not in contact with this controller. */
  releaseOf(brokerId: number, brokerEpoch: number): NodeRelease | undefined {
    const isUp = this.isConnected(brokerId) && this.hasRecentContact(brokerId)
    return isUp ? this.#current(brokerId, brokerEpoch)?.release : undefined
  }
  /** Returns the broker limits that constrain the placement of new partitions. */
  limits(): BrokerLimits {
    const limited = [...this.#sessions.values()].filter(({ storage }) => storage.replicasMax > 0)
    return {
      replicas: new Map(limited.map(({ brokerId, storage }) => [brokerId, storage.replicasMax])),
      full: this.fullFor(0)
    }
  }
  disconnectedPeers(brokerId: number): readonly number[] {
    return this.#sessions.get(brokerId)?.disconnectedPeers ?? []
  }
  /** True if `peerId` missed the last round of pings of `brokerId`, and that report is recent. */
  isSuspecting(brokerId: number, peerId: number): boolean {
    return this.#suspectedPeers.get(brokerId)?.has(peerId) === true && this.hasRecentContact(brokerId)
  }
  /** Returns the brokers that suspect `brokerId`. */
  suspectedBy(brokerId: number): readonly number[] {
    return [...this.#suspectedPeers.keys()].filter((id) => this.isSuspecting(id, brokerId))
  }
  failedReplicas(brokerId: number): number {
    return this.#sessions.get(brokerId)?.storage.failedReplicas ?? 0
  }
  corruptRanges(brokerId: number): readonly DamagedRange[] {
    return this.#sessions.get(brokerId)?.storage.damaged ?? []
  }
  diskState(brokerId: number): number {
    return this.#sessions.get(brokerId)?.storage.diskState ?? DiskState.UNTESTED
  }
  /** Returns the running brokers whose disk is hung, or was a short time ago. */
  suspectDisks(): readonly number[] {
    return [...this.#suspectDisks].filter((id) => this.hasRecentContact(id))
  }
  /** Returns the brokers whose disk was full at any time in the last `ms` milliseconds. */
  fullWithin(ms: number): readonly number[] {
    return [...this.#sessions.values()]
      .filter(({ lastFullMs }) => this.#nowMs() - lastFullMs <= ms)
      .map(({ brokerId }) => brokerId)
  }
  /** Returns the brokers whose disk has been full for at least `ms` milliseconds. */
  fullFor(ms: number): readonly number[] {
    return [...this.#sessions.values()]
      .filter(({ fullSinceMs }) => fullSinceMs !== undefined && this.#nowMs() - fullSinceMs >= ms)
      .map(({ brokerId }) => brokerId)
  }
  /** True if the broker was in contact within the session timeout. Creating a session counts as contact. */
  hasRecentContact(brokerId: number): boolean {
    const session = this.#sessions.get(brokerId)
    return session !== undefined && this.#nowMs() - session.lastContactMs < this.#deps.sessionTimeoutMs
  }
  /** True if the session is new, and has had no message yet. */
  isConnecting(brokerId: number): boolean {
    return this.hasRecentContact(brokerId) && this.#sessions.get(brokerId)!.lastMessageMs === -Infinity
  }
  isConnected(brokerId: number): boolean {
    return (this.#sessions.get(brokerId)?.streams ?? 0) > 0
  }
  /** Returns the brokers that currently have a working two-way connection to this controller. They may be fenced. */
  responsive(): readonly number[] {
    return [...this.#sessions.values()]
      .filter((session) => session.receivesResponses && !this.#isSilent(session))
      .map(({ brokerId }) => brokerId)
  }

  /**
   * Resolves when all `brokers` have applied the metadata up to `offset`, or after `timeoutMs`. Stops waiting for a
   * broker that is fenced or loses its session.
   */
  waitForOffset(offset: number, brokers: Iterable<number>, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const waiter: OffsetWaiter = {
        brokers: new Set(brokers),
        offset,
        done: () => {
          this.#deps.timers.cancel(timer)
          resolve()
        }
      }
      const timer = this.#deps.timers.after(timeoutMs, () => {
        this.#waiters.delete(waiter)
        resolve()
      })
      this.#waiters.add(waiter)
      this.#checkWaiters()
    })
  }

  #checkWaiters(): void {
    for (const waiter of this.#waiters) {
      for (const brokerId of waiter.brokers) {
        const session = this.#sessions.get(brokerId)
        if (session === undefined || session.metadataOffset >= waiter.offset) waiter.brokers.delete(brokerId)
      }
      if (waiter.brokers.size === 0) {
        this.#waiters.delete(waiter)
        waiter.done()
      }
    }
  }

  // ---- failure detection --------------------------------------------------------------------------------

  #current(brokerId: number, brokerEpoch: number): BrokerSession | undefined {
    const session = this.#sessions.get(brokerId)
    return session?.brokerEpoch === brokerEpoch ? session : undefined
  }

  #renew(session: BrokerSession): void {
    session.lastContactMs = session.lastMessageMs = this.#nowMs()
    session.deferredHint = undefined
  }

  /** Checks the broker again after a grace period, so that a broker process that is still running can reconnect. */
  #scheduleCheck(session: BrokerSession, reason: string, cause: HistoryCause): void {
    if (!this.#deps.hints) return
    const { lastMessageMs, roundTripMs = 0 } = session
    const graceMs = Math.max(this.#deps.graceMs, Math.min(RECONNECT_ROUND_TRIPS * roundTripMs, RECONNECT_MS_MAX))
    const timer = this.#deps.timers.after(graceMs, () => {
      this.#scheduledChecks.delete(timer)
      const isCurrent = this.#sessions.get(session.brokerId) === session
      if (!isCurrent || session.streams > 0 || session.lastMessageMs > lastMessageMs) return
      this.#applyHint(session, reason, cause)
    })
    this.#scheduledChecks.add(timer)
  }

  #applyHint(session: BrokerSession, reason: string, cause: HistoryCause): void {
    const nowMs = this.#nowMs()
    // If the periodic session check is overdue, this process has stalled, and that check has yet to measure the stall.
    const isStalled = nowMs - this.#dueMs > TICK_MS
    const mayBeReturning = nowMs < this.#deferHintsUntilMs && !this.#isReportedSinceStall(session)
    if (isStalled || mayBeReturning) session.deferredHint ??= { reason, cause }
    else this.#expire(session, reason, cause)
  }

  /**
   * A stall of this controller explains why a broker has no stream, but not why two others keep reporting it. A single
   * report may be old, or stem from a reset.
   */
  #isReportedSinceStall({ reports, streams }: BrokerSession): boolean {
    const repeated = [...reports.values()].filter(
      ({ firstMs, lastMs }) => firstMs >= this.#stallEndMs && lastMs - firstMs >= TICK_MS
    )
    return streams === 0 && repeated.length >= 2
  }

  #schedule(): void {
    this.#dueMs = this.#nowMs() + TICK_MS
    this.#timer = this.#deps.timers.after(TICK_MS, () => {
      this.#checkSessions()
    })
  }

  #checkSessions(): void {
    const nowMs = this.#nowMs()
    const lateMs = nowMs - this.#dueMs
    this.#schedule()
    if (lateMs > TICK_MS) {
      // Do not count the stall against the brokers, because their heartbeats may still be unread in the socket buffers.
      if (lateMs >= STALL_LOG_MS || this.#stallLog.allows('', nowMs)) {
        this.#deps.logger.warn('controller stalled, extending broker sessions', { stallMs: Math.round(lateMs) })
      }
      this.#stallEndMs = nowMs
      const reconnectMs = Math.min(2 * lateMs, RECONNECT_MS_MAX, this.#deps.sessionTimeoutMs)
      this.#deferHintsUntilMs = Math.max(this.#deferHintsUntilMs, nowMs + reconnectMs)
      for (const session of this.#sessions.values()) {
        session.lastContactMs = Math.min(session.lastContactMs + lateMs, nowMs)
        if (session.deferredHint?.dueMs !== undefined) session.deferredHint.dueMs += lateMs
      }
    }
    for (const session of this.#sessions.values()) this.#checkSession(session, nowMs)
  }

  #checkSession(session: BrokerSession, nowMs: number): void {
    const { sessionTimeoutMs } = this.#deps
    if (nowMs - session.lastContactMs >= sessionTimeoutMs) {
      this.#expire(session, 'session timeout', 'session-timeout')
      return
    }
    for (const [reporterId, { lastMs }] of session.reports) {
      if (nowMs - lastMs > sessionTimeoutMs) session.reports.delete(reporterId)
    }
    // Do not fence a broker that still sends heartbeats, even if other brokers report it as unreachable. Its next
    // heartbeat would unfence it, so it would flap between fenced and unfenced.
    const silent = this.#isSilent(session)
    if (this.#deps.hints && silent && this.#countLiveReporters(session) >= 2) {
      this.#applyHint(session, 'unreachable from at least two brokers', 'unreachable')
    }
    const hint = session.deferredHint
    if (hint === undefined) return
    // Each hint has its own deadline. Otherwise a controller that stalls again and again would never reach it.
    hint.dueMs ??= this.#deferHintsUntilMs
    if (nowMs >= hint.dueMs) this.#expire(session, hint.reason, hint.cause)
  }

  /**
   * Counts the reporters that were still in contact after the broker had missed two heartbeats. If they went silent
   * along with the broker, this controller may be the node that is cut off. Fencing early would then shrink each ISR to
   * whichever broker happened to send the last heartbeat.
   */
  #countLiveReporters({ lastContactMs, reports }: BrokerSession): number {
    const sinceMs = lastContactMs + 2 * this.maxHeartbeatIntervalMs
    return [...reports.keys()].filter((id) => (this.#sessions.get(id)?.lastContactMs ?? -Infinity) >= sinceMs).length
  }

  #isSilent({ lastContactMs }: BrokerSession): boolean {
    return this.#nowMs() - lastContactMs >= this.#deps.sessionTimeoutMs / 3
  }

  #expire(session: BrokerSession, reason: string, cause: HistoryCause): void {
    const detail = cause === 'session-timeout' ? `${this.#deps.sessionTimeoutMs} ms` : reason
    const origin: Origin = session.isShuttingDown === true ? { cause: 'controlled-shutdown' } : { cause, detail }
    this.#deps.expire(session.brokerId, session.brokerEpoch, reason, origin)
  }

  #nowMs(): number {
    return this.#deps.clock.monotonicMs()
  }
}
