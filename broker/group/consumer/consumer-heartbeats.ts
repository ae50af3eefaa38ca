// Requests of members that speak the new protocol: one kind for joining, staying and leaving.

import { fault, ok, refuse, refuseWith, type Fault, type Result } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import type { Random } from '../../../src/ports.ts'
import { JOIN_EPOCH, STATIC_LEAVE_EPOCH, checkEpoch } from './consumer-checks.ts'
import type { ConsumerGroup, MatchingTopics, MemberStep } from './consumer-group.ts'
import { blankMember, type ConsumerMember } from './consumer-state.ts'
import { metadataAfter } from './consumer-view.ts'
import { UNASSIGNED } from './reconciliation.ts'
import type { GroupRecord } from '../group-records.ts'
import type { ConsumerHeartbeat, ConsumerHeartbeatResponse, GroupClient } from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'

const HEARTBEATS_PER_SESSION_MIN = 3

export interface HeartbeatDependencies {
  readonly random: Random
  readonly settings: GroupCoordinatorSettings
  /** The topics of the expression to which the member subscribes. */
  readonly expressions: MatchingTopics
  /** Whose ACLs limit that subscription; undefined when ACLs are not enforced. */
  readonly subscriber: Principal | undefined
}

/** `before` are records to write in front. Whatever the group does, it has done when this returns. */
export async function heartbeat(
  deps: HeartbeatDependencies,
  group: ConsumerGroup,
  request: ConsumerHeartbeat,
  client: GroupClient,
  before: readonly GroupRecord[] = []
): Promise<Result<ConsumerHeartbeatResponse>> {
  if (request.memberEpoch < JOIN_EPOCH) return leave(group, request)
  const found =
    request.memberEpoch === JOIN_EPOCH ? findJoiningMember(deps, group, request) : findExistingMember(group, request)
  if (!found.ok) return found
  const { member } = found.value
  const { current, mustSend, written } = group.advance(
    {
      ...found.value,
      metadata: metadataAfter(member.metadata, request, client, deps.subscriber),
      owned: request.topicPartitions,
      expressions: deps.expressions
    },
    client,
    before
  )
  const replicated = await written
  return !replicated.ok
    ? replicated
    : ok({
        memberId: member.id,
        memberEpoch: current.memberEpoch,
        heartbeatIntervalMs: heartbeatIntervalMs(deps.settings),
        assignment: mustSend || isFullRequest(request) ? current.assignedPartitions : null
      })
}

/**
 * The configured interval, unless sessions would expire between heartbeats. librdkafka also uses it as the timeout of
 * its heartbeats, so it is never shortened just to speed up rebalances.
 */
function heartbeatIntervalMs({
  consumerHeartbeatIntervalMs,
  consumerSessionTimeoutMs
}: GroupCoordinatorSettings): number {
  return Math.min(consumerHeartbeatIntervalMs, Math.floor(consumerSessionTimeoutMs / HEARTBEATS_PER_SESSION_MIN))
}

type MemberLookup = Result<Pick<MemberStep, 'member' | 'replaced'>>

/** A new member, one that joins anew, or one that takes the place of a static member that has left. */
function findJoiningMember(
  { random, settings }: HeartbeatDependencies,
  group: ConsumerGroup,
  request: ConsumerHeartbeat
): MemberLookup {
  const { instanceId } = request
  const memberId = request.memberId === '' ? random.id() : request.memberId
  const holder = instanceId === null ? group.members.get(memberId) : group.ofInstance(instanceId)
  if (holder === undefined) {
    const { membersMax } = settings
    if (group.members.size < membersMax) return ok({ member: blankMember(memberId) })
    return refuse('GROUP_MAX_SIZE_REACHED', `group ${group.id} has group.max.size=${membersMax} members`)
  }
  const hasLeft = holder.current.memberEpoch === STATIC_LEAVE_EPOCH
  // A static member, too, joins again under its own id when it was fenced or has missed the response to its join.
  if (instanceId === null || (holder.id === memberId && !hasLeft)) return ok({ member: holder })
  // A client that crashed, or has changed to the new protocol, takes over from its former self.
  const isReleased = hasLeft || group.isDisconnected(holder)
  if (!isReleased && holder.metadata.classicMemberMetadata === null) {
    return refuse(
      'UNRELEASED_INSTANCE_ID',
      `${instanceId} is ${holder.id}, which has not left`,
      'stop that member first'
    )
  }
  return ok({ member: { ...holder, id: memberId, current: UNASSIGNED }, replaced: holder })
}

function findExistingMember(group: ConsumerGroup, request: ConsumerHeartbeat): MemberLookup {
  const found = findMember(group, request)
  if (!found.ok) return found
  const error = checkEpoch(found.value, request)
  return error === undefined ? ok({ member: found.value }) : refuseWith(error)
}

/** A client sends all fields when it joins, and after an error. */
function isFullRequest(request: ConsumerHeartbeat): boolean {
  const { memberEpoch, rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, topicPartitions } = request
  return (
    memberEpoch === JOIN_EPOCH ||
    (rebalanceTimeoutMs >= 0 && (subscribedTopicNames ?? subscribedTopicRegex) !== null && topicPartitions !== null)
  )
}

async function leave(group: ConsumerGroup, request: ConsumerHeartbeat): Promise<Result<ConsumerHeartbeatResponse>> {
  const { memberEpoch, memberId } = request
  const found = findMember(group, request)
  if (!found.ok) return found
  const written = await (memberEpoch === STATIC_LEAVE_EPOCH
    ? group.leaveTemporarily(found.value, memberEpoch)
    : group.remove(memberId, request.leaveCause ?? 'left'))
  return written.ok ? ok({ memberId, memberEpoch, heartbeatIntervalMs: 0, assignment: null }) : written
}

/** The member by its id, which must still be the holder of its instance id. */
export function findMember(
  group: ConsumerGroup,
  { instanceId, memberId }: { readonly instanceId: string | null; readonly memberId: string }
): Result<ConsumerMember> {
  const known = group.members.get(memberId)
  const holder = instanceId === null || known?.metadata.instanceId === instanceId ? known : group.ofInstance(instanceId)
  const error =
    holder === undefined
      ? unknownMemberFault(group, memberId)
      : holder.id === memberId
        ? undefined
        : fault('FENCED_INSTANCE_ID', `${instanceId} is ${holder.id} now, not ${memberId.slice(0, 100)}`)
  return error === undefined ? ok(holder!) : refuseWith(error)
}

function unknownMemberFault(group: ConsumerGroup, memberId: string): Fault {
  return fault('UNKNOWN_MEMBER_ID', `no member ${memberId.slice(0, 100)} in group ${group.id}`, 'join again')
}
