// The transient state of a consumer protocol group's members: session timeouts, rebalance timeouts, assignment
// delivery, and the watchers to notify when a member needs reconciliation.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import {
  HELD_CLIENT_ID_PREFIX,
  SUBSCRIBER_CLIENT_ID_PREFIX,
  SUBSCRIBER_SESSION_TIMEOUT_MS
} from '../../../src/lib/base/records-service.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { Timer, Timers } from '../../../src/lib/ports.ts'
import type { AssignmentDelivery } from './assignment-delivery.ts'
import type { ConsumerMember } from './consumer-state.ts'
import { MemberSessions, type SessionMember } from '../member-sessions.ts'
import { MemberState } from '../group-records.ts'
import type { GroupClient, RebalanceCause } from '../requests.ts'
import { consumerSessionTimeoutOf, type GroupCoordinatorSettings } from '../group-settings.ts'

interface LiveMember extends SessionMember {
  readonly id: string
  sessionTimeoutMs: number
  isHeld?: boolean
  /** The rebalance timeout, which runs while the group is waiting for this member. */
  deadline: Timer | undefined
  delivery: AssignmentDelivery
}

export interface MemberLivenessDependencies {
  readonly groupId: string
  readonly timers: Timers
  readonly settings: GroupCoordinatorSettings
  needsReconciliation(memberId: string): boolean
  /**
   * Removes an expired member. If the removal cannot be written, this is called again after another session timeout.
   */
  onExpired(memberId: string, cause: RebalanceCause): void
}

export class MemberLiveness {
  readonly #deps: MemberLivenessDependencies
  readonly #live = new StringMap<LiveMember>()
  readonly #sessions: MemberSessions<LiveMember>
  /** The watcher callbacks, keyed by member id. */
  readonly #watchers = new StringMap<Set<() => void>>()
  #willNotify = false

  constructor(deps: MemberLivenessDependencies) {
    const { settings, timers } = deps
    this.#deps = deps
    this.#sessions = new MemberSessions({
      timers,
      connectionLossGraceMs: settings.connectionLossGraceMs,
      onExpired: (member, cause) => {
        if (this.#live.get(member.id) === member) this.#expire(member, cause)
      }
    })
  }

  #expire(member: LiveMember, cause: RebalanceCause): void {
    this.#deps.onExpired(member.id, cause)
    if (this.#live.get(member.id) === member) this.#sessions.renew(member)
  }

  // ---- sessions ---------------------------------------------------------------------------------------------

  renewSession(member: ConsumerMember, client: GroupClient): void {
    this.#sessions.onRequest(this.#liveMember(member), client)
  }

  /** Starts the timeouts of a member that was loaded from the log or migrated from a classic group. */
  resume(member: ConsumerMember): void {
    const live = this.#liveMember(member)
    // The previous coordinator may have been the subscriber's entry broker. The log does not have a stream's timeout.
    if (member.metadata.clientId.startsWith(SUBSCRIBER_CLIENT_ID_PREFIX))
      live.sessionTimeoutMs = Math.min(live.sessionTimeoutMs, SUBSCRIBER_SESSION_TIMEOUT_MS)
    this.#sessions.renew(live)
    if (member.current.state === MemberState.unrevokedPartitions) this.scheduleRebalanceTimeout(member)
  }

  #liveMember({ id, metadata }: ConsumerMember): LiveMember {
    const { classicMemberMetadata, clientId, instanceId, rebalanceTimeoutMs } = metadata
    const { groupId, settings } = this.#deps
    const isHeld = clientId.startsWith(HELD_CLIENT_ID_PREFIX)
    const sessionTimeoutMs = isHeld
      ? rebalanceTimeoutMs
      : (classicMemberMetadata?.sessionTimeoutMs ?? consumerSessionTimeoutOf(settings, groupId))
    let live = this.#live.get(id)
    if (live === undefined) {
      live = {
        id,
        instanceId,
        sessionTimeoutMs,
        session: undefined,
        connection: undefined,
        deadline: undefined,
        delivery: 'unconfirmed'
      }
      this.#live.set(id, live)
    }
    live.sessionTimeoutMs = sessionTimeoutMs
    live.isHeld = isHeld
    return live
  }

  /**
   * Starts the member's rebalance timeout unless it is already running. Within the timeout, the member must take its
   * next step (revoking partitions, rejoining or syncing). Otherwise it is removed, so that it cannot block the group.
   */
  scheduleRebalanceTimeout({ id, metadata: { rebalanceTimeoutMs } }: ConsumerMember): void {
    const live = this.#live.get(id)
    if (live === undefined) return
    live.deadline ??= this.#deps.timers.after(Math.max(rebalanceTimeoutMs, 0), () => {
      live.deadline = undefined
      this.#expire(live, 'timed out')
    })
  }

  cancelRebalanceTimeout(memberId: string): void {
    const live = this.#live.get(memberId)
    if (live?.deadline === undefined) return
    this.#deps.timers.cancel(live.deadline)
    live.deadline = undefined
  }

  deliveryOf(memberId: string): AssignmentDelivery {
    return this.#live.get(memberId)?.delivery ?? 'unconfirmed'
  }

  setDelivery(member: ConsumerMember, delivery: AssignmentDelivery): void {
    this.#liveMember(member).delivery = delivery
  }

  /** Returns true if the connection that carried the member's last request is closed. */
  isDisconnected(memberId: string): boolean {
    return this.#live.get(memberId)?.connection?.aborted === true
  }

  get hasFranzGoMember(): boolean {
    return [...this.#live.values()].some(({ isFranzGo }) => isFranzGo)
  }

  remove(memberId: string): void {
    const live = this.#live.get(memberId)
    if (live === undefined) return
    this.cancelRebalanceTimeout(memberId)
    this.#live.delete(memberId)
    this.#sessions.end(live)
  }

  // ---- watchers ---------------------------------------------------------------------------------------------

  watch(memberId: string, onChange: () => void): () => void {
    const watchers = getOrCreate(this.#watchers, memberId, () => new Set())
    watchers.add(onChange)
    if (this.#deps.needsReconciliation(memberId)) this.notify()
    return () => {
      if (watchers.delete(onChange) && watchers.size === 0 && this.#watchers.get(memberId) === watchers) {
        this.#watchers.delete(memberId)
      }
    }
  }

  /**
   * For each member that needs reconciliation, notifies that member's watchers. The notifications are sent in a later
   * tick, so that several changes are coalesced.
   */
  notify(): void {
    if (this.#willNotify || this.#watchers.size === 0) return
    this.#willNotify = true
    this.#deps.timers.soon(() => {
      this.#willNotify = false
      for (const [memberId, watchers] of [...this.#watchers]) {
        if (this.#deps.needsReconciliation(memberId)) for (const onChange of [...watchers]) onChange()
      }
    })
  }

  /** Cancels all timeouts and notifies every watcher, because this broker no longer coordinates the group. */
  stop(): void {
    for (const id of [...this.#live.keys()]) this.remove(id)
    const watchers = [...this.#watchers.values()].flatMap((ofMember) => [...ofMember])
    this.#watchers.clear()
    queueMicrotask(() => {
      for (const onChange of watchers) onChange()
    })
  }
}
