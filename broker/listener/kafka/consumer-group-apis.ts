// Handlers for the consumer protocol (KIP-848). The APIs that it shares with the classic protocol are in group-apis.ts
// and offset-apis.ts.

import { sortedNames } from '../../../src/lib/base/pacer.ts'
import type { Access } from '../../../src/lib/access/authorizer.ts'
import { errFrom, fault, type Result } from '../../../src/lib/base/error-code.ts'
import { consumerGroupDescribe, consumerGroupHeartbeat } from '../../../src/lib/kafka/messages/group-messages.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { MemberDescription } from '../../group/requests.ts'
import type { VisibleDescription } from '../../group/visible-description.ts'
import { errorFields } from './admin-requests.ts'
import type { ApiHandler } from './dispatch.ts'
import { groupClient, OPERATIONS_OMITTED } from './group-apis.ts'
import { distinctNames } from './paced-lists.ts'
import { pacedHandler } from './paced-handler.ts'

export interface ConsumerGroupApiDependencies {
  readonly access: Access
  readonly groups: GroupCoordinator
  image(): MetadataImage
}

/** The first ConsumerGroupHeartbeat version in which the client generates its own member id. */
const CLIENT_MEMBER_IDS_FROM = 1

export function consumerGroupHandlers(deps: ConsumerGroupApiDependencies): readonly ApiHandler[] {
  const { access, groups } = deps
  return [
    pacedHandler(consumerGroupHeartbeat, async (received, call, mapPaced) => {
      // The coordinator sorts the topic names synchronously, which is fast only if they are already in order. Sort a
      // large list here first, while yielding to the event loop.
      const request =
        !call.isLarge || received.subscribedTopicNames === null
          ? received
          : { ...received, subscribedTopicNames: await sortedNames(received.subscribedTopicNames, mapPaced) }
      const result =
        request.memberId === '' && call.version >= CLIENT_MEMBER_IDS_FROM
          ? errFrom(fault('INVALID_REQUEST', 'memberId must not be empty in version 1 and later'))
          : await groups.consumerHeartbeat(request, groupClient(call))
      if (!result.ok) {
        return {
          ...errorFields(result.fault),
          memberId: null,
          memberEpoch: 0,
          heartbeatIntervalMs: 0,
          assignment: null
        }
      }
      const { assignment } = result.value
      return {
        ...result.value,
        errorCode: 0,
        errorMessage: null,
        assignment: assignment === null ? null : { topicPartitions: assignment }
      }
    }),
    pacedHandler(consumerGroupDescribe, async (request, { client: { principal } }, mapPaced) => ({
      groups: await mapPaced(await distinctNames(request.groupIds, mapPaced), (groupId) => {
        const group = describe(groups.describe(groupId, principal), groupId, deps.image())
        return {
          groupId,
          ...group,
          authorizedOperations:
            request.includeAuthorizedOperations && group.errorCode === 0
              ? access.authorizedOperations(principal, 'GROUP', groupId)
              : OPERATIONS_OMITTED
        }
      })
    }))
  ]
}

export const EMPTY_GROUP = { groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] }
export const HIDDEN_TOPICS = fault(
  'TOPIC_AUTHORIZATION_FAILED',
  'not authorized to describe one or more of the topics assigned to the group'
)

function describe(found: Result<VisibleDescription>, groupId: string, image: MetadataImage) {
  if (!found.ok) return { ...errorFields(found.fault), ...EMPTY_GROUP }
  if (found.value.groupType !== 'consumer') {
    return { ...errorFields(fault('GROUP_ID_NOT_FOUND', `group ${groupId} uses the classic protocol`)), ...EMPTY_GROUP }
  }
  if (found.value.hasHiddenAssignments) return { ...errorFields(HIDDEN_TOPICS), ...EMPTY_GROUP }
  const { assignmentEpoch, assignor, epoch, groupState, members } = found.value
  return {
    errorCode: 0,
    errorMessage: null,
    groupState,
    groupEpoch: epoch,
    assignmentEpoch,
    assignorName: assignor,
    members: members.map((member) => ({
      ...member,
      clientHost: `/${member.clientHost}`,
      memberType: member.isClassic ? 0 : 1,
      subscribedTopicRegex: member.subscribedTopicRegex ?? '',
      assignment: withIds(member.assignment, image),
      targetAssignment: withIds(member.targetAssignment, image)
    }))
  }
}

export function withIds(assignment: MemberDescription['assignment'], image: MetadataImage) {
  return {
    topicPartitions: assignment.map(({ partitions, topic }) => ({
      topicId: image.topicIdByName.get(topic)!,
      topicName: topic,
      partitions
    }))
  }
}
