// Read-only views of a classic group: its stored record, its description and its subscribed topics.

import { StringSet } from '../../../src/lib/base/string-map.ts'
import { readConsumerAssignment, readSubscribedTopics } from '../../../src/lib/kafka/consumer-protocol.ts'
import { metadataOf, type ClassicMember } from './classic-member.ts'
import type { ClassicMemberRegistry } from './member-registry.ts'
import type { ClassicGroupRecord } from '../group-records.ts'
import type { GroupDescription, GroupState, MemberDescription, RebalanceSummary } from '../requests.ts'

/** The protocol type of consumer groups. The member metadata of other protocol types is opaque to the broker. */
export const CONSUMER = 'consumer'

export interface ClassicGroupView {
  readonly id: string
  readonly state: GroupState
  /** The wall-clock time at which the group entered its current state. */
  readonly stateSinceMs: number
  readonly generation: number
  readonly protocolType: string
  readonly protocol: string | null
  readonly leader: string | null
  readonly members: ClassicMemberRegistry
}

export function classicGroupRecord(
  group: ClassicGroupView,
  assigned: (member: ClassicMember) => Uint8Array
): ClassicGroupRecord {
  const { generation, leader, members, protocol, protocolType, stateSinceMs } = group
  return {
    protocolType,
    generation,
    protocol,
    leader,
    currentStateTimestamp: stateSinceMs,
    members: members.all.map((member) => ({
      memberId: member.id,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: metadataOf(member, protocol),
      assignment: assigned(member)
    }))
  }
}

/** Returns the topics that the members subscribe to, or undefined if their metadata cannot be decoded. */
export function subscribedTopics(group: ClassicGroupView): StringSet | undefined {
  const { members, protocolType } = group
  if (members.size === 0) return new StringSet()
  if (protocolType !== CONSUMER) return undefined
  const subscriptions = members.all.map((member) => topicsOf(group, member))
  return subscriptions.includes(undefined) ? undefined : new StringSet(subscriptions.flatMap((topics) => topics ?? []))
}

/** Compares only the topics, because other subscription fields, such as owned partitions, change on every restart. */
export function hasSameTopics(group: ClassicGroupView, one: ClassicMember, other: ClassicMember): boolean {
  if (group.protocolType !== CONSUMER) return true
  const topics = new StringSet(topicsOf(group, one))
  const otherTopics = new StringSet(topicsOf(group, other))
  return topics.size === otherTopics.size && [...topics].every((topic) => otherTopics.has(topic))
}

function topicsOf({ protocol }: ClassicGroupView, member: ClassicMember): readonly string[] | undefined {
  const metadata = protocol === null ? member.protocols[0]?.metadata : metadataOf(member, protocol)
  return metadata === undefined ? undefined : readSubscribedTopics(metadata)
}

export function describeClassicGroup(
  group: ClassicGroupView,
  rebalances: readonly RebalanceSummary[]
): GroupDescription {
  const { generation, id, members, protocol, protocolType, state } = group
  return {
    groupId: id,
    protocolType,
    groupState: state,
    groupType: 'classic',
    epoch: generation,
    assignmentEpoch: -1,
    assignor: protocol ?? '',
    rebalances,
    members: members.all.map((member) => describeMember(group, member))
  }
}

function describeMember(group: ClassicGroupView, member: ClassicMember): MemberDescription {
  const { assignment: bytes, clientHost, clientId, id, instanceId } = member
  const read = group.protocolType === CONSUMER && bytes.length > 0 ? readConsumerAssignment(bytes) : undefined
  const assignment = read?.ok === true ? read.value.assignedPartitions : []
  return {
    memberId: id,
    instanceId,
    clientId,
    clientHost,
    memberEpoch: -1,
    rackId: null,
    subscribedTopicNames: topicsOf(group, member) ?? [],
    subscribedTopicRegex: null,
    assignment,
    targetAssignment: assignment,
    classic: { metadata: metadataOf(member, group.protocol), assignment: bytes },
    isClassic: true
  }
}
