// Handlers for the classic group protocol, group administration and FindCoordinator. FindCoordinator also creates the
// coordinator's internal topic on first use.

import type { ActionName } from '../../../src/lib/access/actions.ts'
import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { ErrorCode, fault, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import {
  deleteGroups,
  describeGroups,
  findCoordinator,
  heartbeat,
  joinGroup,
  leaveGroup,
  listGroups,
  syncGroup
} from '../../../src/lib/kafka/messages/group-messages.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type { InternalTopics } from '../../cluster/internal-topic-creator.ts'
import { coordinatorPartition } from '../../coordinator/coordinator-location.ts'
import type { GroupClient, GroupDescription, MemberLeaveResult } from '../../group/requests.ts'
import { errorFields } from './admin-requests.ts'
import { handler, type RequestContext, type ApiHandler } from './dispatch.ts'
import { brokerEndpoints, type BrokerEndpoint } from './endpoints.ts'
import { offsetHandlers, type OffsetDependencies } from './offset-apis.ts'
import { distinctNames } from './paced-lists.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'

export interface GroupDependencies extends OffsetDependencies {
  readonly internalTopics: InternalTopics
}

/** The internal topic and required permission for each FindCoordinator key type. */
const KEY_TYPES: ReadonlyMap<number, { readonly topic: string; readonly action: ActionName }> = new Map([
  [0, { topic: OFFSETS_TOPIC, action: 'describeGroup' }],
  [1, { topic: TRANSACTIONS_TOPIC, action: 'describeTransaction' }]
])
/** The first JoinGroup version in which a new member must obtain a member id before it joins (KIP-394). */
const KNOWN_IDS_FROM = 4
/** The first JoinGroup version in which a static leader can be told to skip assignment (KIP-814). */
const SKIP_ASSIGNMENT_FROM = 9
/** The first SyncGroup version that must include the protocol type and name. */
const NAMED_PROTOCOL_FROM = 5
/** The first FindCoordinator version that supports multiple keys. */
const MANY_COORDINATORS_FROM = 4

/** Returns the client details that the group coordinator needs. */
export function groupClient({ client }: RequestContext): GroupClient {
  const { clientId, isFranzGo, peer, principal, signal } = client
  const hasReconnected = () => client.hasReconnected()
  return { protocol: 'kafka', principal, clientId, isFranzGo, host: peer, signal, hasReconnected }
}

export function groupHandlers(deps: GroupDependencies): readonly ApiHandler[] {
  return [findCoordinatorHandler(deps), ...memberHandlers(deps), ...offsetHandlers(deps), ...adminHandlers(deps)]
}

// ---- FindCoordinator --------------------------------------------------------------------------------------

function findCoordinatorHandler(deps: GroupDependencies): ApiHandler {
  return pacedHandler(findCoordinator, async (request, { client, version }, mapPaced) => {
    const { coordinatorKeys, key, keyType } = request
    const kind = KEY_TYPES.get(keyType)
    if (kind !== undefined) await deps.internalTopics.ensure(kind.topic)
    const endpoints = new Map(brokerEndpoints(deps.image(), client).map((one) => [one.nodeId, one]))
    const find = (id: string) => {
      const found =
        kind === undefined
          ? fault('INVALID_REQUEST', `unsupported key type ${keyType}: expected 0 (group) or 1 (transaction)`)
          : (deps.access.authorize(client.principal, kind.action, id) ??
            coordinatorOf(deps.image(), id, kind.topic, endpoints))
      return 'nodeId' in found
        ? { key: id, ...found, errorCode: 0, errorMessage: null }
        : { key: id, nodeId: -1, host: '', port: -1, ...errorFields(found) }
    }
    if (version >= MANY_COORDINATORS_FROM) return { coordinators: await mapPaced(coordinatorKeys, find) }
    const { key: _key, ...coordinator } = find(key)
    return coordinator
  })
}

function coordinatorOf(
  image: MetadataImage,
  id: string,
  topic: string,
  endpoints: ReadonlyMap<number, BrokerEndpoint>
): Fault | { readonly nodeId: number; readonly host: string; readonly port: number } {
  const partition = coordinatorPartition(image, topic, id)
  const endpoint = endpoints.get(partition?.leader ?? -1)
  return (
    endpoint ??
    fault(
      'COORDINATOR_NOT_AVAILABLE',
      `no coordinator is available for ${id}: its ${topic} partition has no leader`,
      'retry'
    )
  )
}

// ---- members ----------------------------------------------------------------------------------------------

function memberHandlers({ access, groups }: GroupDependencies): readonly ApiHandler[] {
  return [
    handler(joinGroup, async (request, call) => {
      const { protocols, rebalanceTimeoutMs, sessionTimeoutMs } = request
      const { fault: error, ...joined } = await groups.join(
        {
          ...request,
          protocols: protocols.map((one) => ({ ...one, metadata: copyOf(one.metadata) })),
          rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
          requiresKnownMemberId: call.version >= KNOWN_IDS_FROM,
          supportsSkippingAssignment: call.version >= SKIP_ASSIGNMENT_FROM
        },
        groupClient(call)
      )
      return { ...joined, errorCode: error?.code ?? 0 }
    }),
    handler(syncGroup, async (request, call) => {
      const { assignments, protocolName, protocolType } = request
      const isUnnamed = call.version >= NAMED_PROTOCOL_FROM && (protocolType === null || protocolName === null)
      if (isUnnamed && access.isAuthorized(call.client.principal, 'joinGroup', request.groupId)) {
        return { errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL, assignment: NO_BYTES }
      }
      const synced = await groups.sync(
        {
          ...request,
          assignments: assignments.map((one) => ({ ...one, assignment: copyOf(one.assignment) }))
        },
        groupClient(call)
      )
      return synced.ok ? { errorCode: 0, ...synced.value } : { errorCode: synced.fault.code, assignment: NO_BYTES }
    }),
    handler(heartbeat, (request, call) => ({ errorCode: groups.heartbeat(request, groupClient(call))?.code ?? 0 })),
    handler(leaveGroup, async ({ groupId, memberId, members }, { client, timers, version }) => {
      const isSingleMember = version < MANY_MEMBERS_FROM
      const leaving = isSingleMember ? [{ memberId, groupInstanceId: null, reason: null }] : members
      const left: MemberLeaveResult[] = []
      for (let at = 0; at === 0 || at < leaving.length; at += LEAVING_PER_TURN) {
        if (at > 0) await yieldToEventLoop(timers)
        const part = groups.leave(groupId, leaving.slice(at, at + LEAVING_PER_TURN), client.principal)
        if (!part.ok) return { errorCode: part.fault.code, members: [] }
        left.push(...part.value)
      }
      if (isSingleMember) return { errorCode: left[0]?.fault?.code ?? 0, members: [] }
      return {
        errorCode: 0,
        members: left.map(({ fault: error, ...member }) => ({ ...member, errorCode: error?.code ?? 0 }))
      }
    })
  ]
}

/** Copies bytes that the group retains. A view would keep the whole request buffer in memory. */
function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes)
}

const NO_BYTES = new Uint8Array(0)
const LEAVING_PER_TURN = 500
/** The first LeaveGroup version that supports multiple members. */
const MANY_MEMBERS_FROM = 3

// ---- administration ---------------------------------------------------------------------------------------

/** The value of an authorized operations field when the client did not request it. */
export const OPERATIONS_OMITTED = -(2 ** 31)

function adminHandlers({ access, groups }: GroupDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(listGroups, async ({ statesFilter, typesFilter }, { client }, mapPaced) => {
      const hasState = await matcherOf(statesFilter, mapPaced)
      const hasType = await matcherOf(typesFilter, mapPaced)
      const found = groups.list(client.principal)
      if (!found.ok) return { errorCode: found.fault.code, groups: [] }
      const shares = groups.listShareGroups(client.principal)
      if (!shares.ok) return { errorCode: shares.fault.code, groups: [] }
      return {
        errorCode: 0,
        groups: [...found.value, ...shares.value].filter(
          ({ groupState, groupType }) => hasState(groupState) && hasType(groupType)
        )
      }
    }),
    pacedHandler(describeGroups, async (request, { client: { principal }, version }, mapPaced) => ({
      groups: await mapPaced(await distinctNames(request.groups, mapPaced), (groupId) => {
        const group = describeGroup(groups.describe(groupId, principal), version)
        return {
          groupId,
          ...group,
          authorizedOperations:
            request.includeAuthorizedOperations && group.errorCode === 0
              ? access.authorizedOperations(principal, 'GROUP', groupId)
              : OPERATIONS_OMITTED
        }
      })
    })),
    pacedHandler(deleteGroups, async ({ groupsNames }, { client }, mapPaced) => ({
      results: await mapPaced(groupsNames, async (groupId) => ({
        groupId,
        errorCode: (await groups.delete(groupId, client.principal))?.code ?? 0
      }))
    }))
  ]
}

/** Returns a case-insensitive matcher for the values in `filter`. An empty filter matches everything. */
async function matcherOf(filter: readonly string[], mapPaced: MapPaced): Promise<(value: string) => boolean> {
  const accepted = new StringMap<true>()
  await mapPaced(filter, (one) => accepted.set(one.toLowerCase(), true))
  return (value) => accepted.size === 0 || accepted.has(value.toLowerCase())
}

/** The first DescribeGroups version that returns an error for an unknown group, rather than only the state Dead. */
const UNKNOWN_GROUPS_FROM = 6

function describeGroup(found: Result<GroupDescription>, version: number) {
  const isUnknown = found.ok ? found.value.groupType !== 'classic' : found.fault.code === ErrorCode.GROUP_ID_NOT_FOUND
  if (isUnknown) {
    const errorCode = version >= UNKNOWN_GROUPS_FROM ? ErrorCode.GROUP_ID_NOT_FOUND : 0
    return { errorCode, groupState: 'Dead', protocolType: '', protocolData: '', members: [] }
  }
  if (!found.ok) {
    return { errorCode: found.fault.code, groupState: '', protocolType: '', protocolData: '', members: [] }
  }
  const { assignor, groupState, members, protocolType } = found.value
  // The protocol and member metadata are reported only when the group is stable.
  const isStable = groupState === 'Stable'
  return {
    errorCode: 0,
    groupState,
    protocolType,
    protocolData: isStable ? assignor : '',
    members: members.map(({ classic, clientHost, clientId, instanceId, memberId }) => ({
      memberId,
      groupInstanceId: instanceId,
      clientId,
      clientHost: `/${clientHost}`,
      memberMetadata: isStable ? (classic?.metadata ?? NO_BYTES) : NO_BYTES,
      memberAssignment: classic?.assignment ?? NO_BYTES
    }))
  }
}
