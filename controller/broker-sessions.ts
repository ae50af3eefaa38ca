// Detects failed brokers on the active controller, on monotonic time. Sessions are not replicated: a new active
// controller begins a new session for every broker.
//
// A broker counts as failed, and is fenced, when one of these happens:
// - no heartbeat came within the session timeout
// - its stream was lost, and the same incarnation opened no other within the grace period
// - other brokers could not reach it: one is enough while it has no stream here, two are needed while it has one but is
//   silent

import type { Clock, Logger, Timer, Timers } from '../src/ports.ts'
import type { DamagedRange } from '../src/rpc/messages.ts'
import type { BrokerLimits } from './state/replica-capacity.ts'

/** Interval of the session checks. If one comes later than another interval, this process was stalled. */
const TICK_MS = 50
/** Most reports of other brokers kept for one broker. */
const REPORTERS_MAX = 16

export interface SessionsDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly sessionTimeoutMs: number
  /** Whether a lost stream and reports of other brokers are hints that a broker failed. */
  readonly hints: boolean
  readonly graceMs: number
  /** Called when a broker counts as failed, and again at each check, also while it is fenced. */
  expire(brokerId: number, brokerEpoch: number, reason: string): void
  /** Called for each heartbeat. See `responsive`. */
  onHeartbeat(brokerId: number, isResponsive: boolean): void
}

/** State of a broker's data directory, as it reports it. */
export interface BrokerStorage {
  /** The broker takes no records for lack of space. */
  readonly full: boolean
  /** Most replicas that it can hold; 0 = no known limit. */
  readonly replicasMax: number
  /** Replicas whose log has failed and is not open again yet. */
  readonly failedReplicas: number
  readonly damaged: readonly DamagedRange[]
}

/** As many as a broker reports. They are scanned periodically, and listed in every DescribeCluster. */
const DAMAGED_RANGES_MAX = 100
const UNKNOWN_STORAGE: BrokerStorage = { full: false, replicasMax: 0, failedReplicas: 0, damaged: [] }

interface Session {
  readonly brokerId: number
  readonly brokerEpoch: number
  lastContactMs: number
  /** Its last heartbeat said that it receives our responses, and no stream was opened or lost since. */
  receivesResponses: boolean
  /** Metadata offset that the broker has applied, as it last said; -1 = not known yet. */
  metadataOffset: number
  /** As of its last heartbeat. */
  storage: BrokerStorage
  /** When its volume became full; undefined while it has space. */
  fullSinceMs: number | undefined
  /** When it last said that it is full. */
  lastFullMs: number
  /** Open streams of this registration. There may be two for a moment while the broker reconnects. */
  streams: number
  /** Id of the reporting broker → time of its last report. */
  readonly reports: Map<number, number>
  /** The brokers that it is disconnected from, as of its last heartbeat. */
  disconnectedPeers: readonly number[]
}

interface Waiter {
  readonly brokers: Set<number>
  readonly offset: number
  done(): void
}

export class BrokerSessions {
  readonly #deps: SessionsDependencies
  readonly #sessions = new Map<number, Session>()
  readonly #waiters = new Set<Waiter>()
  /** Timers that check a suspected broker after the grace period. */
  readonly #scheduledChecks = new Set<Timer>()
  #timer: Timer | undefined
  #running = false
  #dueMs = 0
  /** Ignore lost connections and reports until then: this process was stalled and may have caused them. */
  #ignoreHintsUntilMs = -1

  constructor(deps: SessionsDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  begin(): void {
    this.#running = true
    this.#ignoreHintsUntilMs = -1
    this.#schedule()
  }

  /** Called when it stops being active. Forgets all sessions. */
  end(): void {
    this.#running = false
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#timer = undefined
    for (const timer of this.#scheduledChecks) this.#deps.timers.cancel(timer)
    this.#scheduledChecks.clear()
    this.#sessions.clear()
    for (const waiter of this.#waiters) waiter.done()
    this.#waiters.clear()
  }

  // ---- what is heard ------------------------------------------------------------------------------------

  /**
   * Begins a new session for a registration, unless it has one. The broker may be fenced. Ignored while this controller
   * is not active, since the session would be outdated by the next `begin`.
   */
  started(brokerId: number, brokerEpoch: number): void {
    if (!this.#running || this.#sessions.get(brokerId)?.brokerEpoch === brokerEpoch) return
    this.#sessions.set(brokerId, {
      brokerId,
      brokerEpoch,
      lastContactMs: this.#nowMs(),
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

  /** The broker was unregistered, or registers anew. */
  ended(brokerId: number): void {
    this.#sessions.delete(brokerId)
    this.#checkWaiters()
  }

  /** The broker was fenced: `whenAt` waits for it no longer. */
  fenced(brokerId: number): void {
    for (const waiter of this.#waiters) waiter.brokers.delete(brokerId)
    this.#checkWaiters()
  }

  connected(brokerId: number, brokerEpoch: number): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    session.streams++
    session.receivesResponses = false
    session.lastContactMs = this.#nowMs()
    session.reports.clear()
  }

  /** One stream of this registration was lost. */
  disconnected(brokerId: number, brokerEpoch: number): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    session.streams--
    session.receivesResponses = false
    if (session.streams === 0) this.#scheduleCheck(session, 'connection lost')
  }

  heartbeat(brokerId: number, brokerEpoch: number, metadataOffset: number, missesResponses = false): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    session.lastContactMs = this.#nowMs()
    session.metadataOffset = Math.max(session.metadataOffset, metadataOffset)
    session.receivesResponses = !missesResponses
    this.#checkWaiters()
    this.#deps.onHeartbeat(brokerId, session.receivesResponses)
  }

  /** Comes with each heartbeat. */
  storage(brokerId: number, brokerEpoch: number, storage: BrokerStorage): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session === undefined) return
    const { damaged, failedReplicas, full, replicasMax } = storage
    session.storage = { full, replicasMax, failedReplicas, damaged: damaged.slice(0, DAMAGED_RANGES_MAX) }
    if (storage.full) session.lastFullMs = this.#nowMs()
    session.fullSinceMs = storage.full ? (session.fullSinceMs ?? this.#nowMs()) : undefined
  }

  /** Comes with each heartbeat. Only brokers with a session are kept, which bounds the list. */
  setDisconnectedPeers(brokerId: number, brokerEpoch: number, peers: readonly number[]): void {
    const session = this.#current(brokerId, brokerEpoch)
    if (session !== undefined) session.disconnectedPeers = [...new Set(peers.filter((id) => this.#sessions.has(id)))]
  }

  /** Broker `reporterId` says that it cannot reach `brokerId`. */
  unreachable(brokerId: number, reporterId: number): void {
    const session = this.#sessions.get(brokerId)
    if (session === undefined || brokerId === reporterId) return
    if (session.reports.size >= REPORTERS_MAX && !session.reports.has(reporterId)) return
    session.reports.set(reporterId, this.#nowMs())
    if (session.streams === 0) this.#scheduleCheck(session, `unreachable for broker ${reporterId}`)
  }

  // ---- what is known ------------------------------------------------------------------------------------

  /** Metadata offset that the broker has applied, -1 = unknown. */
  metadataOffset(brokerId: number): number {
    return this.#sessions.get(brokerId)?.metadataOffset ?? -1
  }
  /** Limits for the placement of new partitions. */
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
  failedReplicas(brokerId: number): number {
    return this.#sessions.get(brokerId)?.storage.failedReplicas ?? 0
  }
  damaged(brokerId: number): readonly DamagedRange[] {
    return this.#sessions.get(brokerId)?.storage.damaged ?? []
  }
  /** Brokers whose volume was full at some time within the last so many ms. */
  fullWithin(ms: number): readonly number[] {
    return [...this.#sessions.values()]
      .filter(({ lastFullMs }) => this.#nowMs() - lastFullMs <= ms)
      .map(({ brokerId }) => brokerId)
  }
  /** Brokers whose volume has been full for at least so many ms. */
  fullFor(ms: number): readonly number[] {
    return [...this.#sessions.values()]
      .filter(({ fullSinceMs }) => fullSinceMs !== undefined && this.#nowMs() - fullSinceMs >= ms)
      .map(({ brokerId }) => brokerId)
  }
  /** Whether the broker was heard within the session timeout. A new session counts as contact. */
  isHeard(brokerId: number): boolean {
    const session = this.#sessions.get(brokerId)
    return session !== undefined && this.#nowMs() - session.lastContactMs < this.#deps.sessionTimeoutMs
  }
  isConnected(brokerId: number): boolean {
    return (this.#sessions.get(brokerId)?.streams ?? 0) > 0
  }
  /** Brokers that exchange messages with this controller in both directions at present. They may be fenced. */
  responsive(): readonly number[] {
    return [...this.#sessions.values()]
      .filter((session) => session.receivesResponses && !this.#isSilent(session))
      .map(({ brokerId }) => brokerId)
  }

  /**
   * Resolves when each of `brokers` has applied `offset`, is fenced or has no session any more, or after `timeoutMs`.
   */
  whenAt(offset: number, brokers: Iterable<number>, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const waiter: Waiter = {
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

  // ---- deciding -----------------------------------------------------------------------------------------

  #current(brokerId: number, brokerEpoch: number): Session | undefined {
    const session = this.#sessions.get(brokerId)
    return session?.brokerEpoch === brokerEpoch ? session : undefined
  }

  /** Checks the broker again after the grace period, since the same incarnation may reconnect meanwhile. */
  #scheduleCheck(session: Session, reason: string): void {
    if (!this.#deps.hints) return
    const heardMs = session.lastContactMs
    const timer = this.#deps.timers.after(this.#deps.graceMs, () => {
      this.#scheduledChecks.delete(timer)
      const stillThere = this.#sessions.get(session.brokerId) === session
      if (!stillThere || session.streams > 0 || session.lastContactMs > heardMs) return
      const nowMs = this.#nowMs()
      // An overdue session check means that this process was stalled. That check has to run first.
      if (nowMs >= this.#ignoreHintsUntilMs && nowMs - this.#dueMs <= TICK_MS) this.#expire(session, reason)
    })
    this.#scheduledChecks.add(timer)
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
      // Heartbeats of that time may still be unread in our sockets, so time in which this process was stalled does not
      // count.
      this.#deps.logger.warn('this controller stood still: sessions are extended', { stallMs: Math.round(lateMs) })
      this.#ignoreHintsUntilMs = nowMs + this.#deps.sessionTimeoutMs
      for (const session of this.#sessions.values()) {
        session.lastContactMs = Math.min(session.lastContactMs + lateMs, nowMs)
      }
    }
    for (const session of this.#sessions.values()) this.#checkSession(session, nowMs)
  }

  #checkSession(session: Session, nowMs: number): void {
    const { sessionTimeoutMs } = this.#deps
    if (nowMs - session.lastContactMs >= sessionTimeoutMs) {
      this.#expire(session, 'session timeout')
      return
    }
    for (const [reporterId, atMs] of session.reports) {
      if (nowMs - atMs > sessionTimeoutMs) session.reports.delete(reporterId)
    }
    // A broker that still sends heartbeats here is not fenced because of reports: it would be unfenced at once, and so
    // on.
    const silent = this.#isSilent(session)
    if (this.#deps.hints && silent && session.reports.size >= 2 && nowMs >= this.#ignoreHintsUntilMs) {
      this.#expire(session, 'unreachable for two brokers')
    }
  }

  #isSilent({ lastContactMs }: Session): boolean {
    return this.#nowMs() - lastContactMs >= this.#deps.sessionTimeoutMs / 3
  }

  #expire(session: Session, reason: string): void {
    this.#deps.expire(session.brokerId, session.brokerEpoch, reason)
  }

  #nowMs(): number {
    return this.#deps.clock.monotonicMs()
  }
}
