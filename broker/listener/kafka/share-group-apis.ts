// Handlers for the membership of share groups (KIP-932). ListGroups and DeleteGroups are in group-apis.ts.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { errFrom, type Result } from '../../../src/lib/base/error-code.ts'
import { sortedNames } from '../../../src/lib/base/pacer.ts'
import { shareGroupDescribe, shareGroupHeartbeat } from '../../../src/lib/kafka/messages/share-group-messages.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import { checkShareGroupsEnabled } from '../../group/share/share-checks.ts'
import type { VisibleShareGroup } from '../../group/share/share-requests.ts'
import { errorFields } from './admin-requests.ts'
import { EMPTY_GROUP, HIDDEN_TOPICS, withIds } from './consumer-group-apis.ts'
import type { ApiHandler } from './dispatch.ts'
import { faultResponse } from './error-responses.ts'
import { groupClient, OPERATIONS_OMITTED } from './group-apis.ts'
import { pacedHandler } from './paced-handler.ts'
import { distinctNames } from './paced-lists.ts'

export interface ShareGroupApiDependencies {
  readonly access: Access
  readonly groups: GroupCoordinator
  image(): MetadataImage
}

export function shareGroupHandlers(deps: ShareGroupApiDependencies): readonly ApiHandler[] {
  const { access, groups } = deps
  return [
    pacedHandler(shareGroupHeartbeat, async (received, call, mapPaced) => {
      const disabled = checkShareGroupsEnabled(deps.image())
      if (disabled !== undefined) return faultResponse(shareGroupHeartbeat, received, disabled)
      // The coordinator sorts the topic names synchronously, which is fast only if they are already in order.
      const request =
        !call.isLarge || received.subscribedTopicNames === null
          ? received
          : { ...received, subscribedTopicNames: await sortedNames(received.subscribedTopicNames, mapPaced) }
      const result = await groups.shareHeartbeat(request, groupClient(call))
      if (!result.ok) return faultResponse(shareGroupHeartbeat, received, result.fault)
      const { assignment } = result.value
      return {
        ...result.value,
        errorCode: 0,
        errorMessage: null,
        assignment: assignment === null ? null : { topicPartitions: assignment }
      }
    }),
    pacedHandler(shareGroupDescribe, async (request, { client: { principal } }, mapPaced) => ({
      groups: await mapPaced(await distinctNames(request.groupIds, mapPaced), (groupId) => {
        const disabled = checkShareGroupsEnabled(deps.image())
        const found = disabled === undefined ? groups.describeShareGroup(groupId, principal) : errFrom(disabled)
        const group = describe(found, deps.image())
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

function describe(found: Result<VisibleShareGroup>, image: MetadataImage) {
  if (!found.ok) return { ...errorFields(found.fault), ...EMPTY_GROUP }
  const { epoch, groupState, hasHiddenAssignments, members } = found.value
  if (hasHiddenAssignments) return { ...errorFields(HIDDEN_TOPICS), ...EMPTY_GROUP }
  return {
    errorCode: 0,
    errorMessage: null,
    groupState,
    groupEpoch: epoch,
    assignmentEpoch: epoch,
    assignorName: 'simple',
    members: members.map((member) => ({
      ...member,
      clientHost: `/${member.clientHost}`,
      assignment: withIds(member.assignment, image)
    }))
  }
}
