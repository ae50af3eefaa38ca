// The members of a classic group, indexed by member id and by instance id. Also tracks pending member ids. An id is
// pending if it was issued to a new member but has not yet been used to join the group.

import { err, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { Timer, Timers } from '../../../src/lib/ports.ts'
import { cachedHeapBytesOf, stringBytes } from '../../coordinator/heap-size.ts'
import { MEMBER_BYTES } from '../group-sizes.ts'
import type { ClassicMember } from './classic-member.ts'
import type { MemberIdentity } from '../requests.ts'

/** The maximum number of pending member ids per group. */
const PENDING_IDS_MAX = 1_000
/** The memory of a pending member id with its timer. */
const PENDING_ID_BYTES = 600

export type ClassicMemberKey = Pick<MemberIdentity, 'groupInstanceId' | 'memberId'>

export class ClassicMemberRegistry {
  readonly #timers: Timers
  readonly #members = new StringMap<ClassicMember>()
  readonly #byInstance = new StringMap<ClassicMember>()
  /** The pending member ids, each with the timer that expires it. */
  readonly #pendingIds = new StringMap<Timer>()
  readonly #onChanged: () => void

  /** `onChanged` is called when a member or a pending id is added or removed. */
  constructor(timers: Timers, onChanged: () => void) {
    this.#timers = timers
    this.#onChanged = onChanged
  }

  get size(): number {
    return this.#members.size
  }
  /** The number of member ids that were issued to new members and have not been used yet. */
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

  /** An estimate of the memory of the members and the pending ids. */
  get bytes(): number {
    let bytes = this.#pendingIds.size * PENDING_ID_BYTES
    for (const { assignment, clientId, id, instanceId, protocols } of this.#members.values()) {
      bytes += MEMBER_BYTES + stringBytes(id) + stringBytes(clientId) + stringBytes(instanceId ?? '')
      bytes += cachedHeapBytesOf(protocols) + assignment.length
    }
    return bytes
  }

  has(member: ClassicMember): boolean {
    return this.#members.get(member.id) === member
  }
  ofInstance(instanceId: string): ClassicMember | undefined {
    return this.#byInstance.get(instanceId)
  }

  add(member: ClassicMember): void {
    this.#onChanged()
    this.#members.set(member.id, member)
    if (member.instanceId !== null) this.#byInstance.set(member.instanceId, member)
  }

  delete(member: ClassicMember): void {
    this.#onChanged()
    this.#members.delete(member.id)
    if (member.instanceId !== null) this.#byInstance.delete(member.instanceId)
  }

  find({ groupInstanceId, memberId }: ClassicMemberKey): Result<ClassicMember> {
    const holder = groupInstanceId === null ? undefined : this.#byInstance.get(groupInstanceId)
    if (holder !== undefined && holder.id !== memberId) {
      return err(
        'FENCED_INSTANCE_ID',
        `instance id ${groupInstanceId} now belongs to member ${holder.id}, not ${memberId.slice(0, 100)}`
      )
    }
    const found = groupInstanceId === null ? this.#members.get(memberId) : holder
    return found === undefined
      ? err('UNKNOWN_MEMBER_ID', `unknown member ${memberId.slice(0, 100)} in this group`, 'rejoin the group')
      : ok(found)
  }

  /** Registers a pending member id, which expires unless the new member uses it to join within `validMs`. */
  addPendingId(memberId: string, validMs: number): void {
    // Evict the oldest id, so that clients that never join cannot exhaust memory. Real clients rejoin immediately.
    const [oldest] = this.#pendingIds.keys()
    if (oldest !== undefined && this.#pendingIds.size >= PENDING_IDS_MAX) this.removePendingId(oldest)
    this.#pendingIds.set(
      memberId,
      this.#timers.after(validMs, () => {
        this.removePendingId(memberId)
      })
    )
    this.#onChanged()
  }

  /** Removes a pending member id. Returns false if `memberId` was not pending. */
  removePendingId(memberId: string): boolean {
    const timer = this.#pendingIds.get(memberId)
    if (timer === undefined) return false
    this.#timers.cancel(timer)
    this.#onChanged()
    return this.#pendingIds.delete(memberId)
  }

  clearPendingIds(): void {
    for (const timer of this.#pendingIds.values()) this.#timers.cancel(timer)
    this.#pendingIds.clear()
  }
}
