// Builds the gRPC description of a group: its members and their assignments, its lag, and its recent rebalances.

import { valueOf, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Clock } from '../../../src/lib/ports.ts'
import { wireMember } from '../../../src/lib/rpc/member-codec.ts'
import type {
  GroupDescription as WireDescription,
  GroupLag,
  GroupListing as WireListing,
  PartitionLag
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { okStatus, statusOf } from '../../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls, BrokerCaller } from '../../cluster/broker-calls.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import { NOT_A_MEMBER, type FetchedOffset, type GroupListing, type MemberDescription } from '../../group/requests.ts'

export interface GroupDescriptionDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly groups: GroupCoordinator
  readonly brokerCalls: BrokerCalls
}

export const NO_DESCRIPTION: Omit<WireDescription, 'status' | 'listing'> = {
  assignor: '',
  members: [],
  partitions: [],
  rebalances: []
}

/** Throws a WeirError if the group does not exist on this broker. */
export async function describeGroup(
  deps: GroupDescriptionDependencies,
  groupId: string,
  callFor: BrokerCaller
): Promise<WireDescription> {
  const group = valueOf(deps.groups.describe(groupId, callFor.principal))
  const committed = valueOf(
    await deps.groups.fetchOffsets({ groupId, ...NOT_A_MEMBER, partitions: null }, callFor.principal)
  )
  const { assignor, members, rebalances } = group
  return {
    status: okStatus,
    listing: wireListing(group, deps.brokerId),
    assignor,
    members: members.map(wireMember),
    partitions: await lagsOf(deps, committed, members, callFor),
    rebalances: rebalances.map(({ cause, durationMs, memberId, members: count, startedMs }) => ({
      started: startedMs,
      durationMs,
      cause,
      memberId,
      members: count
    }))
  }
}

export function wireListing(
  { groupId, groupState, groupType, protocolType }: GroupListing,
  coordinator: number
): WireListing {
  return { group: groupId, state: groupState, type: groupType, protocolType, coordinator }
}

// ---- lag --------------------------------------------------------------------------------------------------

interface GroupPartitionOffsets {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly memberId: string
}

/** Returns the lag of every partition that is assigned or has a committed offset, sorted by topic and partition. */
export async function lagsOf(
  deps: GroupDescriptionDependencies,
  committed: readonly FetchedOffset[],
  members: readonly MemberDescription[],
  callFor: BrokerCaller
): Promise<readonly GroupLag[]> {
  const partitions = progressOf(committed, members).sort((a, b) =>
    a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1
  )
  const lags = await deps.brokerCalls.callLeaders(methods.data.describeLag, partitions, callFor)
  return partitions.map((one, index) => wireLag(one, lags[index]!, deps.clock.wallMs()))
}

/** Returns the committed offset and the member of every partition that has either. */
export function progressOf(
  committed: readonly FetchedOffset[],
  members: readonly MemberDescription[]
): GroupPartitionOffsets[] {
  const progress = new Map<string, GroupPartitionOffsets>(
    committed.map(({ offset, partition, topic }) => [
      `${topic}-${partition}`,
      { topic, partition, offset, memberId: '' }
    ])
  )
  for (const { assignment, memberId } of members) {
    for (const { topic, partitions } of assignment) {
      for (const partition of partitions) {
        const name = `${topic}-${partition}`
        progress.set(name, { topic, partition, offset: progress.get(name)?.offset ?? -1, memberId })
      }
    }
  }
  return [...progress.values()]
}

function wireLag(progress: GroupPartitionOffsets, lag: PartitionLag | Fault, nowMs: number): GroupLag {
  if (!('status' in lag)) {
    return { ...progress, status: statusOf(lag), logStartOffset: -1, highWatermark: -1, records: -1, behindMs: -1 }
  }
  const { highWatermark, logStartOffset, records, status, timestamp } = lag
  // Clamp to zero, because a producer's clock may be ahead of this broker's.
  const behindMs = records === 0 ? 0 : timestamp < 0 ? -1 : Math.max(nowMs - timestamp, 0)
  return { ...progress, status, logStartOffset, highWatermark, records, behindMs }
}
