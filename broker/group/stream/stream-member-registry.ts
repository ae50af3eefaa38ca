// Tracks the stream members that are connected to this broker, which is the coordinator of their groups.

import { err, errFrom, type Result } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Random } from '../../../src/lib/ports.ts'
import type { PartitionCommitResult } from '../requests.ts'
import {
  StreamMember,
  type MemberCommit,
  type StreamMemberDependencies,
  type StreamMemberOptions
} from './stream-member.ts'

export interface StreamMemberRegistryDependencies extends StreamMemberDependencies {
  readonly random: Random
}

export class StreamMemberRegistry {
  readonly #deps: StreamMemberRegistryDependencies
  /** The connected members, keyed by group id and member id. */
  readonly #members = new StringMap<StreamMember>()

  constructor(deps: StreamMemberRegistryDependencies) {
    this.#deps = deps
  }

  /**
   * Creates the member for a new stream and runs it inside `boundary`. An existing member with the same id is fenced.
   */
  join(options: Omit<StreamMemberOptions, 'hasReconnected' | 'memberId'>, boundary: ErrorBoundary): StreamMember {
    const { caller, join } = options
    const memberId = join.memberId === '' ? this.#deps.random.id() : join.memberId
    const key = keyOf(join.group, memberId)
    const member: StreamMember = new StreamMember(
      { ...this.#deps, timers: boundary },
      { ...options, memberId, hasReconnected: () => this.#members.has(key) && this.#members.get(key) !== member }
    )
    // Only an authorized client may replace an existing member with the same id. `run` rejects unauthorized clients.
    if (this.#deps.access.isAuthorized(caller.principal, 'joinGroup', join.group)) {
      this.#members.get(key)?.fence()
      this.#members.set(key, member)
    }
    boundary.spawn(
      member.run().finally(() => {
        if (this.#members.get(key) === member) this.#members.delete(key)
      })
    )
    return member
  }

  async commit(
    groupId: string,
    memberId: string,
    request: MemberCommit,
    principal: Principal
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const error = this.#deps.access.authorize(principal, 'commitOffsets', groupId)
    if (error !== undefined) return errFrom(error)
    return (
      this.#members.get(keyOf(groupId, memberId))?.commit(request, principal) ??
      err('UNKNOWN_MEMBER_ID', `no client is connected as member ${memberId} of group ${groupId}`, 'rejoin the group')
    )
  }
}

/** Avoids JSON, because escaping a huge name from a request would block the event loop. */
function keyOf(groupId: string, memberId: string): string {
  return `${groupId.length}:${groupId}${memberId}`
}
