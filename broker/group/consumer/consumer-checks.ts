// Validates ConsumerGroupHeartbeat requests, with the same order of checks and the same error codes as Kafka.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { ASSIGNORS } from './assignor-registry.ts'
import type { ConsumerMember } from './consumer-state.ts'
import { isSubset } from './partition-sets.ts'
import type { ConsumerHeartbeat } from '../requests.ts'

/** The special member epochs with which a heartbeat joins or leaves the group. */
export const JOIN_EPOCH = 0
export const LEAVE_EPOCH = -1
/** The member epoch with which a static member leaves temporarily. */
export const STATIC_LEAVE_EPOCH = -2

/** The maximum length of a string in Kafka's record format, in bytes. */
export const STRING_BYTES_MAX = 32_767

/** Validates the fields of a heartbeat without consulting the group's state. */
export function checkHeartbeat(request: ConsumerHeartbeat, clientId: string): Fault | undefined {
  const { instanceId, memberEpoch, memberId, rackId, serverAssignor, subscribedTopicNames } = request
  const invalid = (message: string) => fault('INVALID_REQUEST', message)
  const tooLong = checkStoredStrings({
    'client id': [clientId],
    'member id': [memberId],
    'instance id': [instanceId],
    rack: [rackId],
    'topic name': subscribedTopicNames ?? [],
    'regular expression': [request.subscribedTopicRegex]
  })
  if (tooLong !== undefined) return tooLong
  if (instanceId?.trim() === '') return invalid('instanceId must not be empty')
  if (rackId?.trim() === '') return invalid('rackId must not be empty')
  if (memberEpoch < STATIC_LEAVE_EPOCH)
    return invalid(`invalid member epoch ${memberEpoch}: expected at least ${STATIC_LEAVE_EPOCH}`)
  if (memberId === '' && (memberEpoch > JOIN_EPOCH || memberEpoch === LEAVE_EPOCH))
    return invalid('memberId must not be empty')
  if (memberEpoch === STATIC_LEAVE_EPOCH && instanceId === null) {
    return invalid('leaving the group temporarily requires an instanceId')
  }
  if (serverAssignor !== null && !ASSIGNORS.has(serverAssignor)) {
    return fault(
      'UNSUPPORTED_ASSIGNOR',
      `unsupported assignor ${serverAssignor.slice(0, 100)}: expected one of ${[...ASSIGNORS.keys()].join(', ')}`
    )
  }
  return memberEpoch === JOIN_EPOCH ? checkJoin(request, invalid) : undefined
}

/** Checks that each string fits in a record. `stored` has the values of each field. */
export function checkStoredStrings(stored: Readonly<Record<string, readonly (string | null)[]>>): Fault | undefined {
  for (const [field, texts] of Object.entries(stored)) {
    const bytes = Buffer.byteLength(texts.find(isTooLong) ?? '')
    if (bytes > 0) return fault('INVALID_REQUEST', `the ${field} has ${bytes} bytes, the limit is ${STRING_BYTES_MAX}`)
  }
  return undefined
}

/**
 * Returns true if `text` exceeds `STRING_BYTES_MAX` bytes in UTF-8. Short strings do not need to be measured, because a
 * UTF-16 code unit takes at most three bytes.
 */
function isTooLong(text: string | null): boolean {
  return text !== null && text.length * 3 > STRING_BYTES_MAX && Buffer.byteLength(text) > STRING_BYTES_MAX
}

function checkJoin(
  { rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, topicPartitions }: ConsumerHeartbeat,
  invalid: (message: string) => Fault
): Fault | undefined {
  if (rebalanceTimeoutMs < 0) return invalid('rebalanceTimeoutMs is required when joining a group')
  if (topicPartitions?.length !== 0) return invalid('topicPartitions must be an empty list when joining a group')
  if (subscribedTopicNames === null && subscribedTopicRegex === null) {
    return invalid('subscribedTopicNames or subscribedTopicRegex is required when joining a group')
  }
  return undefined
}

/** Returns FENCED_MEMBER_EPOCH if the heartbeat's member epoch is not valid for the member. */
export function checkEpoch(
  { current }: ConsumerMember,
  { memberEpoch, topicPartitions }: ConsumerHeartbeat
): Fault | undefined {
  if (memberEpoch === JOIN_EPOCH || memberEpoch === current.memberEpoch) return undefined
  // The member may have missed the response with its new epoch. Accept the previous epoch if all partitions that the
  // member reports are still assigned to it.
  if (
    memberEpoch === current.previousMemberEpoch &&
    topicPartitions !== null &&
    isSubset(topicPartitions, current.assignedPartitions)
  )
    return undefined
  return fault(
    'FENCED_MEMBER_EPOCH',
    `member epoch ${memberEpoch} is fenced: the current epoch is ${current.memberEpoch}`,
    'release all partitions and rejoin the group'
  )
}
