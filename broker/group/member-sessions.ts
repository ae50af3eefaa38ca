// Detects failed group members, either by session timeout or by a lost connection.

import { AUTHENTICATION_ENDED } from '../../src/lib/base/principal.ts'
import type { Timer, Timers } from '../../src/lib/ports.ts'
import type { GroupClient, RebalanceCause } from './requests.ts'
import type { GroupCoordinatorSettings } from './group-settings.ts'

/** The session timeout of a new member while it waits in its first JoinGroup and cannot send heartbeats. */
const FIRST_JOIN_MAX_MS = 300_000

export interface SessionMember {
  readonly instanceId: string | null
  readonly sessionTimeoutMs: number
  /** See `HELD_CLIENT_ID_PREFIX`. */
  readonly isHeld?: boolean
  /** Whether the last request came from franz-go. It is not stored, so the next coordinator learns it from a heartbeat. */
  isFranzGo?: boolean | undefined
  /** The timer that expires the member's session unless another request arrives first. */
  session: Timer | undefined
  /** The abort signal of the connection that carried the last request. Undefined if lost connections are ignored. */
  connection: AbortSignal | undefined
}

export interface MemberSessionsDependencies<M extends SessionMember> {
  readonly timers: Timers
  readonly connectionLossGraceMs: GroupCoordinatorSettings['connectionLossGraceMs']
  /** Returns true if the member has a pending request, in which case its session does not expire. */
  isWaiting?(member: M): boolean
  onExpired(member: M, cause: RebalanceCause): void
}

/** The disconnect callback of each member, grouped by connection. Each connection needs only one abort listener. */
const watchers = new WeakMap<AbortSignal, Map<SessionMember, () => void>>()

function notifyWatchers(this: AbortSignal): void {
  for (const onLost of watchers.get(this)?.values() ?? []) onLost()
}

function watch(member: SessionMember, signal: AbortSignal, onLost: () => void): void {
  watchers.set(signal, (watchers.get(signal) ?? new Map<SessionMember, () => void>()).set(member, onLost))
  // `addEventListener` ignores a listener that is already registered.
  signal.addEventListener('abort', notifyWatchers, { once: true })
}

function unwatch(member: SessionMember): void {
  const signal = member.connection
  if (signal === undefined) return
  const ofSignal = watchers.get(signal)
  if (ofSignal?.delete(member) === true && ofSignal.size === 0) signal.removeEventListener('abort', notifyWatchers)
}

export class MemberSessions<M extends SessionMember> {
  readonly #deps: MemberSessionsDependencies<M>

  constructor(deps: MemberSessionsDependencies<M>) {
    this.#deps = deps
  }

  /** Renews the member's session after a request, and watches the connection that carried the request. */
  onRequest(member: M, client: GroupClient): void {
    member.isFranzGo = client.isFranzGo
    this.#watchConnection(member, client)
    this.renew(member)
  }

  renew(member: M): void {
    this.#expireAfter(member, member.sessionTimeoutMs, () => {
      if (this.#deps.isWaiting?.(member) === true) this.renew(member)
      else this.#deps.onExpired(member, 'timed out')
    })
  }

  /** Starts the longer session timeout that applies while a new member waits in its first JoinGroup. */
  onFirstJoin(member: M, client: GroupClient): void {
    member.isFranzGo = client.isFranzGo
    this.#watchConnection(member, client)
    this.#expireAfter(member, FIRST_JOIN_MAX_MS, () => {
      this.#deps.onExpired(member, 'timed out')
    })
  }

  end(member: M): void {
    if (member.session !== undefined) this.#deps.timers.cancel(member.session)
    member.session = undefined
    unwatch(member)
    member.connection = undefined
  }

  #expireAfter(member: M, delayMs: number, onExpired: () => void): void {
    if (member.session !== undefined) this.#deps.timers.cancel(member.session)
    member.session = this.#deps.timers.after(delayMs, onExpired)
  }

  /**
   * Expires a member that loses its connection and does not reconnect within the grace period. This detects a killed
   * client quickly, because its connections close immediately.
   *
   * By default, the grace period applies only to gRPC members, because the SDK reconnects immediately. A healthy Kafka
   * client might not reconnect until its next heartbeat. Static and held members keep their full session timeout. So
   * do members that the broker disconnected because their authentication expired or was revoked.
   */
  #watchConnection(member: M, client: GroupClient): void {
    const { protocol, signal } = client
    const graceMs = this.#deps.connectionLossGraceMs[protocol]
    if (member.connection === signal) return
    unwatch(member)
    member.connection = graceMs === 0 ? undefined : signal
    if (graceMs <= 0 || member.instanceId !== null || member.isHeld === true) return
    watch(member, signal, () => {
      if (signal.reason === AUTHENTICATION_ENDED) return
      this.#deps.timers.after(graceMs, () => {
        if (member.connection === signal && !client.hasReconnected()) this.#deps.onExpired(member, 'disconnected')
      })
    })
  }
}
