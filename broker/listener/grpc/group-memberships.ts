// Groups.Join: the members that are connected by a stream to this broker, the coordinator of their group.

import { refuse, refuseWith, type Result } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import { streamBoundary, type BoundaryDependencies } from '../../../src/error-boundary.ts'
import type { Caller, Random } from '../../../src/ports.ts'
import { methods } from '../../../src/rpc/protos.ts'
import type { CommitAnswer } from '../../group/requests.ts'
import {
  GroupMembership,
  type GroupMembershipDependencies,
  type JoinStream,
  type MemberCommit
} from './group-membership.ts'
import type { CoordinatorRouting } from './coordinator-routing.ts'

export interface GroupMembershipsDependencies extends GroupMembershipDependencies, BoundaryDependencies {
  readonly random: Random
}

export class GroupMemberships {
  readonly #deps: GroupMembershipsDependencies
  readonly #routing: CoordinatorRouting
  /** By group and member id. */
  readonly #members = new Map<string, GroupMembership>()

  constructor(deps: GroupMembershipsDependencies, routing: CoordinatorRouting) {
    this.#deps = deps
    this.#routing = routing
  }

  serve(incoming: JoinStream, caller: Caller): void {
    const boundary = streamBoundary(this.#deps, methods.groups.join.path, incoming)
    let member: GroupMembership | undefined
    incoming.handle({
      message: ({ confirm, heartbeat, join }) => {
        if (member === undefined && join !== null && join !== undefined) {
          const memberId = join.memberId === '' ? this.#deps.random.id() : join.memberId
          const name = nameOf(join.group, memberId)
          const joined: GroupMembership = new GroupMembership({ ...this.#deps, timers: boundary }, this.#routing, {
            memberId,
            join,
            incoming,
            caller,
            hasReturned: () => this.#members.has(name) && this.#members.get(name) !== joined
          })
          member = joined
          // An unauthorized join is rejected by `run`, and must not displace the member whose id it gives.
          if (this.#deps.access.may(caller.principal, 'joinGroup', join.group)) {
            this.#members.get(name)?.replaced()
            this.#members.set(name, joined)
          }
          boundary.spawn(
            joined.run().finally(() => {
              if (this.#members.get(name) === joined) this.#members.delete(name)
            })
          )
        } else if (member !== undefined && typeof confirm === 'number') {
          member.confirm(confirm)
        } else if (member !== undefined && typeof heartbeat === 'number') {
          member.heartbeat(heartbeat)
        } else {
          incoming.destroy('the first message must be `join`, every other one `confirm` or `heartbeat`')
        }
      },
      drain: () => {
        member?.drained()
      },
      end: () => {
        if (member === undefined) incoming.end()
        else member.leave()
      },
      close: () => {
        member?.closed()
      }
    })
  }

  async commit(
    groupId: string,
    memberId: string,
    wanted: MemberCommit,
    who: Principal
  ): Promise<Result<readonly CommitAnswer[]>> {
    const refused = this.#deps.access.fault(who, 'commitOffsets', groupId)
    if (refused !== undefined) return refuseWith(refused)
    return (
      this.#members.get(nameOf(groupId, memberId))?.commit(wanted, who) ??
      refuse('UNKNOWN_MEMBER_ID', `no client is connected as member ${memberId} of group ${groupId}`, 'join again')
    )
  }
}

function nameOf(groupId: string, memberId: string): string {
  return JSON.stringify([groupId, memberId])
}
