// What the coordinator knows of the members of one consumer group beyond its records: when they were last heard of, how
// long they may take to give partitions up, and who wants to know when there is news for one.

import { StringMap } from '../../../src/base/string-map.ts'
import type { Timer, Timers } from '../../../src/ports.ts'
import type { AssignmentDelivery } from './assignment-delivery.ts'
import type { ConsumerMember } from './consumer-state.ts'
import { MemberSessions, type SessionMember } from '../member-sessions.ts'
import { MemberState } from '../group-records.ts'
import type { GroupClient, RebalanceCause } from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'

interface LiveMember extends SessionMember {
  readonly id: string
  sessionTimeoutMs: number
  /** Runs while the group waits for the member. */
  deadline: Timer | undefined
  delivery: AssignmentDelivery
}

export interface MemberLivenessDependencies {
  readonly timers: Timers
  readonly settings: GroupCoordinatorSettings
  needsReconciliation(memberId: string): boolean
  /** May leave the member in the group, when its end cannot be written now: this asks again. */
  onExpired(memberId: string, cause: RebalanceCause): void
}

export class MemberLiveness {
  readonly #deps: MemberLivenessDependencies
  readonly #live = new StringMap<LiveMember>()
  readonly #sessions: MemberSessions<LiveMember>
  /** By member id. */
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

  // ---- life -------------------------------------------------------------------------------------------------

  renewSession(member: ConsumerMember, client: GroupClient): void {
    this.#sessions.onRequest(this.#liveMember(member), client)
  }

  /** Its coordinator was another broker until now, or another group had it. */
  restore(member: ConsumerMember): void {
    this.#sessions.renew(this.#liveMember(member))
    if (member.current.state === MemberState.unrevokedPartitions) this.scheduleRebalanceTimeout(member)
  }

  #liveMember({ id, metadata }: ConsumerMember): LiveMember {
    const { classicMemberMetadata, instanceId } = metadata
    const sessionTimeoutMs = classicMemberMetadata?.sessionTimeoutMs ?? this.#deps.settings.consumerSessionTimeoutMs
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
    return live
  }

  /**
   * The member has to give up partitions, or to join or sync again, within its rebalance time-out from the first call
   * on. Otherwise it would hold up the group for ever.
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

  /** Whether the connection is closed from which the member was last heard. */
  isDisconnected(memberId: string): boolean {
    return this.#live.get(memberId)?.connection?.aborted === true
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
    let watchers = this.#watchers.get(memberId)
    if (watchers === undefined) this.#watchers.set(memberId, (watchers = new Set()))
    watchers.add(onChange)
    if (this.#deps.needsReconciliation(memberId)) this.notify()
    return () => {
      if (watchers.delete(onChange) && watchers.size === 0 && this.#watchers.get(memberId) === watchers) {
        this.#watchers.delete(memberId)
      }
    }
  }

  /** The group has changed. Its watchers are told in a later turn, so that several changes are one. */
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

  /** The group is gone from this broker, which is news for everybody. */
  stop(): void {
    for (const id of [...this.#live.keys()]) this.remove(id)
    const watchers = [...this.#watchers.values()].flatMap((ofMember) => [...ofMember])
    this.#watchers.clear()
    queueMicrotask(() => {
      for (const onChange of watchers) onChange()
    })
  }
}
