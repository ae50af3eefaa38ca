// The gRPC Groups service. It routes each request to the group's coordinator and translates the messages.

import { sleep, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { throwIf, valueOf, WeirError, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { pacer } from '../../../src/lib/base/pacer.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { BoundaryDependencies } from '../../../src/lib/error-boundary.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { stream, unary, type Caller, type Handler } from '../../../src/lib/ports.ts'
import type {
  CommitOffsetsRequest,
  CommitOffsetsResponse,
  FetchOffsetsRequest,
  FetchOffsetsResponse,
  GroupDescription,
  ListGroupsRequest,
  ListGroupsResponse
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { checkRepeatedIds, checkRepeatedOffsets } from '../../../src/lib/metadata/repeated-names.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import { isPending, NOT_A_MEMBER } from '../../group/requests.ts'
import { StreamMemberRegistry } from '../../group/stream/stream-member-registry.ts'
import { describeGroup, NO_DESCRIPTION, wireListing, type GroupDescriptionDependencies } from './group-description.ts'
import { serveJoinStream } from './group-join-stream.ts'
import { serveResetOffsets, type GroupResetDependencies } from './group-reset.ts'
import { summarizeGroups } from './group-summary.ts'
import { CoordinatorRouting, type CoordinatorRoutingDependencies } from '../../cluster/coordinator-routing.ts'

/** The maximum number of groups in one request. */
const GROUPS_MAX = 1_000
/** For pacing, a group counts as this many partitions. */
const GROUP_WEIGHT = 100
const PARTITIONS_MAX = 10_000
const COMMITTED_AT_ONCE = 2_000
/** How long FetchOffsets waits for a pending offset. EndTransaction responds before its marker reaches the group. */
const PENDING_WAIT_MS = 1_000
const PENDING_RETRY_MS = 50

export interface GroupServiceDependencies
  extends CoordinatorRoutingDependencies,
    GroupDescriptionDependencies,
    GroupResetDependencies,
    BoundaryDependencies {}

export function groupService(deps: GroupServiceDependencies): readonly Handler[] {
  const routing = new CoordinatorRouting(deps, OFFSETS_TOPIC)
  const members = new StreamMemberRegistry({ ...deps, coordinatorOf: (groupId) => routing.coordinatorOf(groupId) })
  return [
    stream(methods.groups.join, (incoming, caller) => {
      serveJoinStream(deps, members, incoming, caller)
    }),
    unary(methods.groups.commitOffsets, (request, caller) => {
      checkCount('partitions', request.partitions, PARTITIONS_MAX)
      const local = () => commit(deps, members, request, caller.principal)
      return routing.atCoordinator(request.group, { method: methods.groups.commitOffsets, request, local }, caller)
    }),
    unary(methods.groups.fetchOffsets, (request, caller) => {
      checkCount('partitions', request.partitions, PARTITIONS_MAX)
      const local = () => fetchOffsets(deps, request, caller.principal)
      return routing.atCoordinator(request.group, { method: methods.groups.fetchOffsets, request, local }, caller)
    }),
    unary(methods.groups.listGroups, (request, caller) => listGroups(deps, routing, request, caller)),
    unary(methods.groups.describeGroups, async ({ groups }, caller) => ({
      groups: await mapGroups(
        deps,
        groups,
        caller,
        (group) => {
          const local = async () => ({ groups: [await describeGroup(deps, group, caller)] })
          return routing
            .atCoordinator(
              group,
              { method: methods.groups.describeGroups, request: { groups: [group] }, local },
              caller
            )
            .then((response) => response.groups[0]!)
        },
        (failure, group): GroupDescription => ({
          ...NO_DESCRIPTION,
          status: statusOf(failure),
          listing: {
            group,
            state: '',
            type: '',
            protocolType: '',
            coordinator: -1
          }
        })
      )
    })),
    unary(methods.groups.resetOffsets, (request, caller) => {
      checkCount('partitions', request.partitions, PARTITIONS_MAX)
      const local = () => serveResetOffsets(deps, request, caller)
      return routing.atCoordinator(request.group, { method: methods.groups.resetOffsets, request, local }, caller)
    }),
    unary(methods.groups.deleteGroups, async ({ groups }, caller) => ({
      groups: await mapGroups(
        deps,
        groups,
        caller,
        (group) => {
          const local = async () => {
            throwIf(await deps.groups.delete(group, caller.principal))
            return { groups: [{ group, status: statusOf(undefined) }] }
          }
          return routing
            .atCoordinator(group, { method: methods.groups.deleteGroups, request: { groups: [group] }, local }, caller)
            .then((response) => response.groups[0]!)
        },
        (failure, group) => ({ group, status: statusOf(failure) })
      )
    }))
  ]
}

function checkCount(noun: string, items: readonly unknown[], max: number): void {
  if (items.length > max)
    throw weirError('INVALID_REQUEST', `too many ${noun} in one request: ${items.length} (limit ${max})`)
}

/**
 * Returns one result per group; an error for one group does not affect the others. A forwarded call contains a single
 * group and fails as a whole, so that the forwarding broker can retry it.
 */
function mapGroups<T>(
  { timers }: GroupServiceDependencies,
  groups: readonly string[],
  { forwarded }: Caller,
  handle: (group: string) => Promise<T>,
  onError: (failure: Fault, group: string) => T
): Promise<readonly T[]> {
  checkCount('groups', groups, GROUPS_MAX)
  checkRepeatedIds(groups)
  return pacer(timers)(
    groups,
    async (group) => {
      try {
        return await handle(group)
      } catch (error) {
        if (!(error instanceof WeirError) || forwarded !== undefined) throw error
        return onError(error.fault(), group)
      }
    },
    GROUP_WEIGHT
  )
}

async function commit(
  { groups, timers }: GroupServiceDependencies,
  members: StreamMemberRegistry,
  request: CommitOffsetsRequest,
  principal: Principal
): Promise<CommitOffsetsResponse> {
  // A commit is atomic, so a large one gets its own slice, apart from the decoding of its request.
  if (request.partitions.length > COMMITTED_AT_ONCE) await yieldToEventLoop(timers)
  // In V8, adding a property after a spread is several times slower.
  const offsets = request.partitions.map((one) => ({ leaderEpoch: -1, ignoresDeletion: Boolean(one.topicId), ...one }))
  const transaction = request.transaction ? { ...request.transaction, verifyOnly: false } : undefined
  const committed = valueOf(
    request.memberId === ''
      ? await groups.commit(
          {
            groupId: request.group,
            memberId: '',
            groupInstanceId: null,
            generationIdOrMemberEpoch: -1,
            retentionTimeMs: -1,
            offsets
          },
          principal,
          transaction
        )
      : await members.commit(
          request.group,
          request.memberId,
          { offsets, transaction, sequence: request.sequence },
          principal
        )
  )
  return {
    partitions: committed.map(({ fault: failure, partition, topic }) => ({
      topic,
      partition,
      status: statusOf(failure)
    }))
  }
}

async function fetchOffsets(
  { clock, groups, timers }: GroupServiceDependencies,
  { group, partitions }: FetchOffsetsRequest,
  principal: Principal
): Promise<FetchOffsetsResponse> {
  const request = {
    groupId: group,
    ...NOT_A_MEMBER,
    requireStable: true,
    partitions: partitions.length === 0 ? null : partitions
  }
  const deadlineMs = clock.monotonicMs() + PENDING_WAIT_MS
  let found = valueOf(await groups.fetchOffsets(request, principal))
  while (found.some(isPending) && clock.monotonicMs() < deadlineMs) {
    await sleep(timers, PENDING_RETRY_MS)
    found = valueOf(await groups.fetchOffsets(request, principal))
  }
  throwIf(found.find((one) => one.fault !== undefined)?.fault)
  if (partitions.length > 0) checkRepeatedOffsets(found)
  return {
    partitions: found.map(({ metadata, offset, partition, topic }) => ({ topic, partition, offset, metadata }))
  }
}

async function listGroups(
  deps: GroupServiceDependencies,
  routing: CoordinatorRouting,
  request: ListGroupsRequest,
  caller: Caller
): Promise<ListGroupsResponse> {
  const { summarize } = request
  checkCount('groups', summarize?.groups ?? [], GROUPS_MAX)
  const local = async (): Promise<ListGroupsResponse> => {
    const listed = valueOf(deps.groups.list(caller.principal))
    return summarize
      ? { groups: [], summaries: await summarizeGroups(deps, listed, summarize, caller) }
      : { groups: listed.map((one) => wireListing(one, deps.brokerId)), summaries: [] }
  }
  if (caller.forwarded !== undefined) return local()
  const lists = await routing.retry(caller, (callFor) =>
    Promise.all(
      routing.coordinators().map((id) => routing.at(id, { method: methods.groups.listGroups, request, local }, callFor))
    )
  )
  return {
    groups: lists.flatMap(({ groups }) => groups).sort((a, b) => (a.group < b.group ? -1 : 1)),
    summaries: lists
      .flatMap(({ summaries }) => summaries)
      .sort((a, b) => (a.listing!.group < b.listing!.group ? -1 : 1))
  }
}
