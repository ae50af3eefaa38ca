// Handles requests from members that still use the classic protocol after their group has migrated to the consumer
// protocol. As in Kafka, such a member sees a classic group in which it is never the leader. It joins, syncs to receive
// its partitions, and is told to rejoin for every reconciliation step.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { StringSet } from '../../../src/lib/base/string-map.ts'
import {
  readConsumerSubscription,
  writeConsumerAssignment,
  type ConsumerSubscription
} from '../../../src/lib/kafka/consumer-protocol.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { joinErrorResponse } from '../classic/classic-join.ts'
import { commonProtocols } from '../classic/classic-member.ts'
import { NO_EXPRESSIONS, type ConsumerGroup, type MemberStep } from './consumer-group.ts'
import { findMember } from './consumer-heartbeats.ts'
import { blankMember, type ConsumerMember } from './consumer-state.ts'
import { toTopicIds, toTopicNames } from './consumer-view.ts'
import { UNASSIGNED } from './reconciliation.ts'
import { MemberState, type ConsumerMemberRecord } from '../group-records.ts'
import type {
  GroupClient,
  ClassicJoinResponse,
  ClassicJoinRequest,
  LeavingMember,
  MemberLeaveResult,
  MemberIdentity,
  ClassicSyncResponse,
  ClassicSyncRequest
} from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'

export const CONSUMER = 'consumer'

export interface ClassicRequestDependencies {
  readonly random: Random
  readonly settings: GroupCoordinatorSettings
  image(): MetadataImage
}

// ---- join -------------------------------------------------------------------------------------------------

export async function joinConsumerGroup(
  deps: ClassicRequestDependencies,
  group: ConsumerGroup,
  request: ClassicJoinRequest,
  client: GroupClient
): Promise<ClassicJoinResponse> {
  const { memberId, protocols } = request
  const subscription = readSubscription(group, request)
  if (!subscription.ok) return joinErrorResponse(subscription.fault, '')
  const found = findJoining(deps, group, request)
  if (!found.ok) return joinErrorResponse(found.fault, '')
  const { member } = found.value
  if (memberId === '' && request.groupInstanceId === null && request.requiresKnownMemberId) {
    return joinErrorResponse(
      fault('MEMBER_ID_REQUIRED', 'a member id is required: rejoin with the id in this response'),
      member.id
    )
  }
  const { current, written } = group.advance(
    {
      ...found.value,
      metadata: metadataOf(request, subscription.value, client),
      expressions: NO_EXPRESSIONS,
      owned: toTopicIds(subscription.value.ownedPartitions, deps.image())
    },
    client
  )
  restartRebalanceTimeout(group, member.id)
  const replicated = await written
  return !replicated.ok
    ? joinErrorResponse(replicated.fault, member.id)
    : {
        fault: undefined,
        memberId: member.id,
        generationId: current.memberEpoch,
        protocolType: CONSUMER,
        protocolName: protocols[0]!.name,
        leader: '',
        skipAssignment: false,
        members: []
      }
}

/** Restarts the rebalance timeout after JoinGroup, so that the member has the full timeout to send SyncGroup. */
function restartRebalanceTimeout(group: ConsumerGroup, memberId: string): void {
  const member = group.members.get(memberId)
  if (member === undefined) return
  group.cancelRebalanceTimeout(member)
  group.scheduleRebalanceTimeout(member)
}

function findJoining(
  { random, settings }: ClassicRequestDependencies,
  group: ConsumerGroup,
  request: ClassicJoinRequest
): Result<Pick<MemberStep, 'member' | 'replaced'>> {
  const { groupInstanceId: instanceId, memberId } = request
  const holder = instanceId === null ? group.members.get(memberId) : group.ofInstance(instanceId)
  if (holder !== undefined && instanceId !== null && memberId === '') {
    return ok({ member: { ...holder, id: random.id(), current: UNASSIGNED }, replaced: holder })
  }
  if (holder !== undefined || (instanceId !== null && memberId !== '')) {
    const found = findMember(group, { instanceId, memberId })
    return found.ok ? ok({ member: found.value }) : found
  }
  const { membersMax } = settings
  return group.members.size < membersMax
    ? ok({ member: blankMember(memberId === '' ? random.id() : memberId) })
    : err('GROUP_MAX_SIZE_REACHED', `group ${group.id} has reached its maximum size (group.max.size=${membersMax})`)
}

function readSubscription(
  group: ConsumerGroup,
  { protocolType, protocols }: ClassicJoinRequest
): Result<ConsumerSubscription> {
  const [first] = protocols
  const read = protocolType === CONSUMER && first !== undefined ? readConsumerSubscription(first.metadata) : undefined
  if (read?.ok === true && sharesProtocol(group, protocols)) return read
  return err(
    'INCONSISTENT_GROUP_PROTOCOL',
    `group ${group.id} uses the consumer protocol, so a classic member can join only if it has protocol type "consumer" ` +
      'and supports an assignor that all other classic members support'
  )
}

/** Returns true if the joining member and all classic members support a common protocol, as a downgrade requires. */
function sharesProtocol(group: ConsumerGroup, protocols: ClassicJoinRequest['protocols']): boolean {
  const others = [...group.members.values()].flatMap(({ metadata: { classicMemberMetadata: classic } }) =>
    classic === null ? [] : [{ protocols: classic.supportedProtocols }]
  )
  return commonProtocols([{ protocols }, ...others]).length > 0
}

function metadataOf(
  { groupInstanceId, protocols, rebalanceTimeoutMs, sessionTimeoutMs }: ClassicJoinRequest,
  { rackId, topics }: ConsumerSubscription,
  client: GroupClient
): ConsumerMemberRecord {
  return {
    instanceId: groupInstanceId,
    rackId,
    clientId: client.clientId,
    clientHost: client.host,
    subscribedTopicNames: [...new StringSet(topics)].sort(),
    subscribedTopicRegex: null,
    rebalanceTimeoutMs,
    serverAssignor: null,
    classicMemberMetadata: { sessionTimeoutMs, supportedProtocols: protocols }
  }
}

// ---- after joining ----------------------------------------------------------------------------------------

export function syncWithConsumerGroup(
  deps: ClassicRequestDependencies,
  group: ConsumerGroup,
  request: ClassicSyncRequest,
  client: GroupClient
): Result<ClassicSyncResponse> {
  const found = findClassic(group, request)
  if (!found.ok) return found
  const member = found.value
  const { assignedPartitions, memberEpoch, state } = member.current
  const [protocol] = member.metadata.classicMemberMetadata!.supportedProtocols
  if ((request.protocolType ?? CONSUMER) !== CONSUMER || (request.protocolName ?? protocol!.name) !== protocol!.name) {
    return err('INCONSISTENT_GROUP_PROTOCOL', `protocol mismatch: the member joined with ${CONSUMER}/${protocol!.name}`)
  }
  group.renewSession(member, client)
  const isRevoking = state === MemberState.unrevokedPartitions
  if (group.epoch > memberEpoch && !isRevoking) return errFrom(requestRejoin(group, member))
  if (!isRevoking) group.cancelRebalanceTimeout(member)
  const named = { assignedPartitions: toTopicNames(assignedPartitions, deps.image()), userData: null }
  const assignment = writeConsumerAssignment(named, versionOf(protocol!.metadata))
  return ok({ protocolType: CONSUMER, protocolName: protocol!.name, assignment })
}

export function heartbeatToConsumerGroup(
  group: ConsumerGroup,
  request: MemberIdentity,
  client: GroupClient
): Fault | undefined {
  const found = findClassic(group, request)
  if (!found.ok) return found.fault
  const member = found.value
  group.renewSession(member, client)
  const { memberEpoch, state } = member.current
  const mustJoin = memberEpoch < group.epoch || state === MemberState.unrevokedPartitions || group.canComplete(member)
  return mustJoin ? requestRejoin(group, member) : undefined
}

function findLeaving(group: ConsumerGroup, { groupInstanceId, memberId }: LeavingMember): Result<ConsumerMember> {
  // An administrator can remove a static member by its instance id alone.
  const holder = memberId === '' && groupInstanceId !== null ? group.ofInstance(groupInstanceId) : undefined
  return findMember(group, { instanceId: groupInstanceId, memberId: holder?.id ?? memberId })
}

export function leaveConsumerGroup(group: ConsumerGroup, leaving: readonly LeavingMember[]): MemberLeaveResult[] {
  // As in Kafka, all entries are validated before any member is removed, so a duplicate entry also succeeds.
  const found = leaving.map((one) => findLeaving(group, one))
  const members = new Set(found.flatMap((one) => (one.ok ? [one.value] : [])))
  group.removeInBackground(
    [...members].map(({ id }) => id),
    'left'
  )
  const notWritten = fault('COORDINATOR_NOT_AVAILABLE', `failed to write the state of group ${group.id}`, 'retry')
  return leaving.map(({ groupInstanceId, memberId }, index) => {
    const one = found[index]!
    const error = !one.ok ? one.fault : group.members.has(one.value.id) ? notWritten : undefined
    return { memberId, groupInstanceId, fault: error }
  })
}

function requestRejoin(group: ConsumerGroup, member: ConsumerMember): Fault {
  group.scheduleRebalanceTimeout(member)
  return fault('REBALANCE_IN_PROGRESS', `group ${group.id} is rebalancing and the member must rejoin`)
}

function findClassic(
  group: ConsumerGroup,
  { generationId, groupInstanceId, memberId }: MemberIdentity
): Result<ConsumerMember> {
  const found = findMember(group, { instanceId: groupInstanceId, memberId })
  if (!found.ok) return found
  const {
    current: { memberEpoch },
    metadata
  } = found.value
  if (metadata.classicMemberMetadata === null) {
    return err('UNKNOWN_MEMBER_ID', `member ${memberId} does not use the classic protocol`, 'rejoin the group')
  }
  return generationId === memberEpoch
    ? found
    : err('ILLEGAL_GENERATION', `invalid generation ${generationId}: the member is in generation ${memberEpoch}`)
}

/** Returns the version of the subscription format in which the client encoded `metadata`, capped at 3. */
function versionOf(metadata: Uint8Array): number {
  return Math.min((metadata[0]! << 8) | metadata[1]!, 3)
}
