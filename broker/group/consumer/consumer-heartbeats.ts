// Handles ConsumerGroupHeartbeat. In the consumer protocol, a member uses this one request to join a group, to keep its
// session alive, and to leave.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { JOIN_EPOCH, STATIC_LEAVE_EPOCH, checkEpoch } from './consumer-checks.ts'
import type { ConsumerGroup, MatchingTopics, MemberStep } from './consumer-group.ts'
import { blankMember, type ConsumerMember } from './consumer-state.ts'
import { metadataAfter } from './consumer-view.ts'
import { UNASSIGNED } from './reconciliation.ts'
import type { GroupRecord } from '../group-records.ts'
import type { ConsumerHeartbeat, ConsumerHeartbeatResponse, GroupClient } from '../requests.ts'
import { consumerSessionTimeoutOf, type GroupCoordinatorSettings } from '../group-settings.ts'

const HEARTBEATS_PER_SESSION_MIN = 3

export interface HeartbeatDependencies {
  readonly random: Random
  readonly settings: GroupCoordinatorSettings
  /** The topics that match the regular expression in the request, if it has one. */
  readonly expressions: MatchingTopics
  /** The principal whose ACLs limit the regex subscription. Undefined if ACLs are not enforced. */
  readonly subscriber: Principal | undefined
}

/**
 * Handles a heartbeat. The records in `before` and the heartbeat's own records are written as one batch, in that order.
 * The group is updated synchronously; only the response waits for replication.
 */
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
        heartbeatIntervalMs: heartbeatIntervalMs(deps.settings, group.id),
        assignment: mustSend || isFullRequest(request) ? current.assignedPartitions : null
      })
}

/**
 * Returns the configured heartbeat interval, capped at a third of the session timeout. The interval is never shortened
 * to speed up a rebalance, because librdkafka also uses it as the timeout for heartbeat requests.
 */
function heartbeatIntervalMs(settings: GroupCoordinatorSettings, groupId: string): number {
  const intervalMs = settings.overridesOf(groupId).consumerHeartbeatIntervalMs ?? settings.consumerHeartbeatIntervalMs
  return Math.min(intervalMs, Math.floor(consumerSessionTimeoutOf(settings, groupId) / HEARTBEATS_PER_SESSION_MIN))
}

type MemberLookup = Result<Pick<MemberStep, 'member' | 'replaced'>>

/** Determines who is joining: a new member, an existing member, or the replacement for a static member. */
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
    return err(
      'GROUP_MAX_SIZE_REACHED',
      `group ${group.id} has reached its maximum size (group.max.size=${membersMax})`
    )
  }
  const hasLeft = holder.current.memberEpoch === STATIC_LEAVE_EPOCH
  // A member that was fenced or missed its join response rejoins with the same member id, even if it is static.
  if (instanceId === null || (holder.id === memberId && !hasLeft)) return ok({ member: holder })
  // A static member can be replaced if it has left, has lost its connection, or uses the classic protocol.
  const isReleased = hasLeft || group.isDisconnected(holder)
  if (!isReleased && holder.metadata.classicMemberMetadata === null) {
    return err(
      'UNRELEASED_INSTANCE_ID',
      `instance id ${instanceId} is still in use by member ${holder.id}`,
      'stop that member first'
    )
  }
  return ok({ member: { ...holder, id: memberId, current: UNASSIGNED }, replaced: holder })
}

function findExistingMember(group: ConsumerGroup, request: ConsumerHeartbeat): MemberLookup {
  const found = findMember(group, request)
  if (!found.ok) return found
  const error = checkEpoch(found.value, request)
  return error === undefined ? ok({ member: found.value }) : errFrom(error)
}

/** Returns true if the heartbeat has all fields set. Clients send such a heartbeat when joining and after an error. */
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

/** Finds a member by id. Returns FENCED_INSTANCE_ID if another member now holds the instance id. */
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
        : fault(
            'FENCED_INSTANCE_ID',
            `instance id ${instanceId} now belongs to member ${holder.id}, not ${memberId.slice(0, 100)}`
          )
  return error === undefined ? ok(holder!) : errFrom(error)
}

function unknownMemberFault(group: ConsumerGroup, memberId: string): Fault {
  return fault('UNKNOWN_MEMBER_ID', `unknown member ${memberId.slice(0, 100)} in group ${group.id}`, 'rejoin the group')
}
