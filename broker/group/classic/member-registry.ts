// The members of a classic group, found by member id or, for static members, by instance id; and the ids that new
// members were given and have not joined with yet.

import { ok, refuse, type Result } from '../../../src/base/error-code.ts'
import { StringMap } from '../../../src/base/string-map.ts'
import type { Timer, Timers } from '../../../src/ports.ts'
import type { ClassicMember } from './classic-member.ts'
import type { MemberIdentity } from '../requests.ts'

/** Of one group. */
const PENDING_IDS_MAX = 1_000

export type ClassicMemberKey = Pick<MemberIdentity, 'groupInstanceId' | 'memberId'>

export class ClassicMemberRegistry {
  readonly #timers: Timers
  readonly #members = new StringMap<ClassicMember>()
  readonly #byInstance = new StringMap<ClassicMember>()
  /** With the end of their validity. */
  readonly #pendingIds = new StringMap<Timer>()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get size(): number {
    return this.#members.size
  }
  /** Ids that new members are expected to join with. */
  get pendingCount(): number {
    return this.#pendingIds.size
  }
  get all(): readonly ClassicMember[] {
    return [...this.#members.values()]
  }
  get first(): ClassicMember | undefined {
    return this.#members.values().next().value
  }
  get rebalanceTimeoutMs(): number {
    return this.all.reduce((max, { rebalanceTimeoutMs }) => Math.max(max, rebalanceTimeoutMs), 0)
  }

  has(member: ClassicMember): boolean {
    return this.#members.get(member.id) === member
  }
  ofInstance(instanceId: string): ClassicMember | undefined {
    return this.#byInstance.get(instanceId)
  }

  add(member: ClassicMember): void {
    this.#members.set(member.id, member)
    if (member.instanceId !== null) this.#byInstance.set(member.instanceId, member)
  }

  delete(member: ClassicMember): void {
    this.#members.delete(member.id)
    if (member.instanceId !== null) this.#byInstance.delete(member.instanceId)
  }

  find({ groupInstanceId, memberId }: ClassicMemberKey): Result<ClassicMember> {
    const holder = groupInstanceId === null ? undefined : this.#byInstance.get(groupInstanceId)
    if (holder !== undefined && holder.id !== memberId) {
      return refuse('FENCED_INSTANCE_ID', `${groupInstanceId} is ${holder.id} now, not ${memberId.slice(0, 100)}`)
    }
    const found = groupInstanceId === null ? this.#members.get(memberId) : holder
    return found === undefined
      ? refuse('UNKNOWN_MEMBER_ID', `no member ${memberId.slice(0, 100)} in this group`, 'join again')
      : ok(found)
  }

  /** A new member is expected to join with `memberId` within `validMs`. */
  addPendingId(memberId: string, validMs: number): void {
    // Whoever asks for ids and never joins must not fill the memory. Clients that join do so at once.
    const [oldest] = this.#pendingIds.keys()
    if (oldest !== undefined && this.#pendingIds.size >= PENDING_IDS_MAX) this.removePendingId(oldest)
    this.#pendingIds.set(
      memberId,
      this.#timers.after(validMs, () => {
        this.#pendingIds.delete(memberId)
      })
    )
  }

  /** True when `memberId` was given to a new member, once. */
  removePendingId(memberId: string): boolean {
    const timer = this.#pendingIds.get(memberId)
    if (timer === undefined) return false
    this.#timers.cancel(timer)
    return this.#pendingIds.delete(memberId)
  }

  clearPendingIds(): void {
    for (const timer of this.#pendingIds.values()) this.#timers.cancel(timer)
    this.#pendingIds.clear()
  }
}
