// Groups that change from one protocol to the other while their members live. The first member of the new protocol
// makes a classic group one of the new; when the last of them has left, the group is classic again.

import { ok, refuse, type Result } from '../../src/base/error-code.ts'
import {
  readConsumerAssignment,
  readConsumerSubscription,
  writeConsumerAssignment
} from '../../src/kafka/consumer-protocol.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { ClassicGroup } from './classic/classic-group.ts'
import { metadataOf, type ClassicMember } from './classic/classic-member.ts'
import { commonProtocols } from './classic/classic-member.ts'
import { CONSUMER } from './consumer/classic-member-requests.ts'
import type { ConsumerGroup } from './consumer/consumer-group.ts'
import { toTopicIds, toTopicNames } from './consumer/consumer-view.ts'
import { MemberState, type ClassicGroupRecord, type GroupRecord } from './group-records.ts'
import type { GroupCoordinatorSettings } from './group-settings.ts'

// ---- upgrade ----------------------------------------------------------------------------------------------

/** The records that make `group` one of the new protocol, with all members and what they have. */
export function upgradeRecords(
  group: ClassicGroup,
  { membersMax, migrationPolicy }: GroupCoordinatorSettings,
  image: MetadataImage
): Result<readonly GroupRecord[]> {
  const reject = (reason: string) =>
    refuse('GROUP_ID_NOT_FOUND', `group ${group.id} has the classic protocol, and ${reason}`, 'stop its members first')
  if (migrationPolicy !== 'bidirectional' && migrationPolicy !== 'upgrade') {
    return reject(`group.consumer.migration.policy=${migrationPolicy}`)
  }
  if (group.protocolType !== CONSUMER) return reject(`its members are of type ${group.protocolType}`)
  if (group.members.size >= membersMax) return reject(`group.max.size=${membersMax} members`)
  const epoch = Math.max(group.generation, 1)
  const members = group.members.all.map((member) => memberRecords(group, member, epoch, image))
  if (members.includes(undefined)) return reject('its members use a partition assignor that only they know')
  const of = { group: group.id }
  return ok([
    ...group.tombstones(),
    ...members.flatMap((records) => records ?? []),
    { kind: 'targetAssignmentEpoch', ...of, value: { assignmentEpoch: epoch } },
    { kind: 'groupEpoch', ...of, value: { epoch, metadataHash: 0 } }
  ])
}

/** Undefined when the member's protocol cannot be read, or holds data of a custom assignor, which would be lost. */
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
        subscribedTopicNames: [...new Set(subscription.value.topics)].sort(),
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

/** The classic group of the members of `group`, which all speak that protocol. */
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
    // No member has seen the last epoch, which the departure of the last other member began.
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
