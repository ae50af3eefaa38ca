// The checks of share group requests that do not depend on the group's state, with Kafka's error codes.

import { ErrorCode, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { MEMBER_ID_LENGTH_MAX } from '../../../src/lib/kafka/share-protocol.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import { checkStoredStrings, JOIN_EPOCH, LEAVE_EPOCH } from '../consumer/consumer-checks.ts'
import type { GroupClient } from '../requests.ts'
import type { ShareHeartbeat } from './share-requests.ts'

/** A worker's host is relayed in a request from another broker, so it needs a limit before it is stored. */
const HOST_LENGTH_MAX = 255

/** Returns UNSUPPORTED_VERSION while the cluster may contain nodes of a release without share groups. */
export function checkShareGroupsEnabled(image: { readonly featureLevel: number }): Fault | undefined {
  const error = checkFeatureLevel(image, FEATURE_LEVELS.shareGroups, 'a queue (share group)')
  return error && { ...error, code: ErrorCode.UNSUPPORTED_VERSION }
}

const invalid = (message: string) => fault('INVALID_REQUEST', message)

export function checkMemberId(memberId: string, protocol: GroupClient['protocol']): Fault | undefined {
  if (memberId.trim() === '') return invalid('memberId must not be empty')
  // Such a Kafka client could join, but not fetch.
  if (protocol === 'kafka' && memberId.length > MEMBER_ID_LENGTH_MAX) {
    return invalid(`invalid member id length of ${memberId.length}: expected 1 to ${MEMBER_ID_LENGTH_MAX}`)
  }
  return undefined
}

export function checkShareHeartbeat(
  request: ShareHeartbeat,
  { clientId, host, protocol }: GroupClient
): Fault | undefined {
  const { groupId, memberEpoch, memberId, rackId, subscribedTopicNames } = request
  const wrongId = checkMemberId(memberId, protocol)
  if (wrongId !== undefined) return wrongId
  if (host.length > HOST_LENGTH_MAX) {
    return invalid(`invalid client host length of ${host.length}: expected at most ${HOST_LENGTH_MAX}`)
  }
  if (groupId.trim() === '') return invalid('groupId must not be empty')
  if (rackId?.trim() === '') return invalid('rackId must not be empty')
  if (memberEpoch < LEAVE_EPOCH) return invalid(`invalid member epoch ${memberEpoch}: expected at least ${LEAVE_EPOCH}`)
  if (memberEpoch === JOIN_EPOCH && (subscribedTopicNames ?? []).length === 0) {
    return invalid('subscribedTopicNames must not be empty when joining a group')
  }
  return checkStoredStrings({
    'client id': [clientId],
    'member id': [memberId],
    rack: [rackId],
    'topic name': subscribedTopicNames ?? []
  })
}

/** Returns the error for a request of another kind of group that names a share group. */
export function notConsumerGroup(groupId: string): Fault {
  return fault(
    'GROUP_ID_NOT_FOUND',
    `group ${groupId} is a queue (share group), not a consumer group`,
    'use another group id, or see `weir queue describe`'
  )
}
