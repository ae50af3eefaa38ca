// Online migration of a group between protocols. A classic group is upgraded when the first consumer protocol member
// joins, and downgraded again when the last such member leaves.

import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import { StringSet } from '../../src/lib/base/string-map.ts'
import {
  readConsumerAssignment,
  readConsumerSubscription,
  writeConsumerAssignment
} from '../../src/lib/kafka/consumer-protocol.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { ClassicGroup } from './classic/classic-group.ts'
import { metadataOf, type ClassicMember } from './classic/classic-member.ts'
import { commonProtocols } from './classic/classic-member.ts'
import { CONSUMER } from './consumer/classic-member-requests.ts'
import type { ConsumerGroup } from './consumer/consumer-group.ts'
import { toTopicIds, toTopicNames } from './consumer/consumer-view.ts'
import { MemberState, type ClassicGroupRecord, type GroupRecord } from './group-records.ts'
import type { GroupCoordinatorSettings } from './group-settings.ts'

// ---- upgrade ----------------------------------------------------------------------------------------------

/** Returns the records that convert `group` to the consumer protocol, preserving its members and their assignments. */
export function upgradeRecords(
  group: ClassicGroup,
  { membersMax, migrationPolicy }: GroupCoordinatorSettings,
  image: MetadataImage
): Result<readonly GroupRecord[]> {
  const reject = (reason: string) =>
    err(
      'GROUP_ID_NOT_FOUND',
      `cannot upgrade classic group ${group.id} to the consumer protocol: ${reason}`,
      'stop the members of the group first'
    )
  if (migrationPolicy !== 'bidirectional' && migrationPolicy !== 'upgrade') {
    return reject(`group.consumer.migration.policy=${migrationPolicy}`)
  }
  if (group.protocolType !== CONSUMER) return reject(`the group's protocol type is ${group.protocolType}`)
  if (group.members.size >= membersMax)
    return reject(`the group has reached its maximum size (group.max.size=${membersMax})`)
  const epoch = Math.max(group.generation, 1)
  const members = group.members.all.map((member) => memberRecords(group, member, epoch, image))
  if (members.includes(undefined)) return reject('the group uses a custom partition assignor')
  const of = { group: group.id }
  return ok([
    ...group.tombstones(),
    ...members.flatMap((records) => records ?? []),
    { kind: 'targetAssignmentEpoch', ...of, value: { assignmentEpoch: epoch } },
    { kind: 'groupEpoch', ...of, value: { epoch, metadataHash: 0 } }
  ])
}

/**
 * Returns the records of one upgraded member. Returns undefined if its metadata cannot be decoded, or if its assignment
 * has user data from a custom assignor, which the upgrade would lose.
 */
function memberRecords(
  group: ClassicGroup,
  member: ClassicMember,
  epoch: number,
  image: MetadataImage
): readonly GroupRecord[] | undefined {
  const { clientHost, clientId, id: memberId, instanceId, protocols, sessionTimeoutMs } = member
  const assignment = member.clearedAssignment ?? member.assignment
  const metadata = group.protocol === null ? protocols[0]?.metadata : metadataOf(member, group.protocol)
  const subscription = metadata === undefined ? undefined : readConsumerSubscription(metadata)
  const assigned = assignment.length === 0 ? undefined : readConsumerAssignment(assignment)
  if (subscription?.ok !== true || assigned?.ok === false) return undefined
  if ((assigned?.value.userData?.length ?? 0) > 0) return undefined
  const topicPartitions = toTopicIds(assigned?.value.assignedPartitions ?? [], image)
  const of = { group: group.id, memberId }
  return [
    {
      kind: 'member',
      ...of,
      value: {
        instanceId,
        rackId: subscription.value.rackId,
        clientId,
        clientHost,
        subscribedTopicNames: [...new StringSet(subscription.value.topics)].sort(),
        subscribedTopicRegex: null,
        rebalanceTimeoutMs: member.rebalanceTimeoutMs,
        serverAssignor: null,
        classicMemberMetadata: { sessionTimeoutMs, supportedProtocols: protocols }
      }
    },
    { kind: 'targetAssignment', ...of, value: { topicPartitions } },
    {
      kind: 'currentAssignment',
      ...of,
      value: {
        memberEpoch: epoch,
        previousMemberEpoch: epoch,
        state: MemberState.stable,
        assignedPartitions: topicPartitions,
        partitionsPendingRevocation: []
      }
    }
  ]
}

// ---- downgrade --------------------------------------------------------------------------------------------

export function allowsDowngrade({ migrationPolicy }: GroupCoordinatorSettings): boolean {
  return migrationPolicy === 'bidirectional' || migrationPolicy === 'downgrade'
}

/** Returns the classic group record for `group`. All of its members must use the classic protocol. */
export function classicRecordOf(group: ConsumerGroup, image: MetadataImage, nowMs: number): ClassicGroupRecord {
  const members = [...group.members.values()].map(({ current, id, metadata }) => ({
    id,
    metadata,
    classic: metadata.classicMemberMetadata!,
    current
  }))
  const [first] = members
  const protocol = commonProtocols(members.map(({ classic }) => ({ protocols: classic.supportedProtocols })))[0]!
  return {
    // No member has seen the current epoch, which was bumped when the last consumer protocol member left.
    generation: Math.max(group.epoch - 1, ...members.map(({ current }) => current.memberEpoch)),
    protocolType: CONSUMER,
    protocol,
    leader: first!.id,
    currentStateTimestamp: nowMs,
    members: members.map(({ classic, current, id, metadata }) => ({
      memberId: id,
      groupInstanceId: metadata.instanceId,
      clientId: metadata.clientId,
      clientHost: metadata.clientHost,
      rebalanceTimeout: metadata.rebalanceTimeoutMs,
      sessionTimeout: classic.sessionTimeoutMs,
      subscription: classic.supportedProtocols.find(({ name }) => name === protocol)!.metadata,
      assignment: writeConsumerAssignment({
        assignedPartitions: toTopicNames(current.assignedPartitions, image),
        userData: null
      })
    }))
  }
}
