// Notices when members of a group are gone: no request within the session time-out, or a lost connection.

import { AUTHENTICATION_ENDED } from '../../src/base/principal.ts'
import type { Timer, Timers } from '../../src/ports.ts'
import type { GroupClient, RebalanceCause } from './requests.ts'
import type { GroupCoordinatorSettings } from './group-settings.ts'

/** A new member that waits in its first JoinGroup cannot send heartbeats. It is given up after this long, ms. */
const FIRST_JOIN_MAX_MS = 300_000

export interface SessionMember {
  readonly instanceId: string | null
  readonly sessionTimeoutMs: number
  /** Ends the membership unless the member is heard of before. */
  session: Timer | undefined
  /** The connection from which it was last heard; undefined when lost connections say nothing. */
  connection: AbortSignal | undefined
}

export interface MemberSessionsDependencies<M extends SessionMember> {
  readonly timers: Timers
  readonly connectionLossGraceMs: GroupCoordinatorSettings['connectionLossGraceMs']
  /** Whether a request of the member waits for its answer: then it is alive. */
  isWaiting?(member: M): boolean
  onExpired(member: M, cause: RebalanceCause): void
}

/** For each connection, the members that watch it and what its loss means for each. One listener serves all of them. */
const watchers = new WeakMap<AbortSignal, Map<SessionMember, () => void>>()

function notifyWatchers(this: AbortSignal): void {
  for (const onLost of watchers.get(this)?.values() ?? []) onLost()
}

function watch(member: SessionMember, signal: AbortSignal, onLost: () => void): void {
  watchers.set(signal, (watchers.get(signal) ?? new Map<SessionMember, () => void>()).set(member, onLost))
  // A listener that is already registered is not added again.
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

  /** A request of the member came: its session begins anew. */
  onRequest(member: M, client: GroupClient): void {
    this.#watchConnection(member, client)
    this.renew(member)
  }

  renew(member: M): void {
    this.#expireAfter(member, member.sessionTimeoutMs, () => {
      if (this.#deps.isWaiting?.(member) === true) this.renew(member)
      else this.#deps.onExpired(member, 'timed out')
    })
  }

  /** The member waits in its first JoinGroup. */
  onFirstJoin(member: M, client: GroupClient): void {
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
   * A client that was killed loses its connections at once. The SDK reconnects at once if it is alive, but a Kafka
   * client may not do so before its next heartbeat, so by default only gRPC members have a grace period. Static members
   * may take their whole session to restart, and so may a member that the broker disconnected itself.
   */
  #watchConnection(member: M, client: GroupClient): void {
    const { protocol, signal } = client
    const graceMs = this.#deps.connectionLossGraceMs[protocol]
    if (member.connection === signal) return
    unwatch(member)
    member.connection = graceMs === 0 ? undefined : signal
    if (graceMs <= 0 || member.instanceId !== null) return
    watch(member, signal, () => {
      if (signal.reason === AUTHENTICATION_ENDED) return
      this.#deps.timers.after(graceMs, () => {
        if (member.connection === signal && !client.hasReconnected()) this.#deps.onExpired(member, 'disconnected')
      })
    })
  }
}
