// Why a heartbeat of the new protocol is refused, in Kafka's order and with its codes.

import { fault, type Fault } from '../../../src/base/error-code.ts'
import { ASSIGNORS } from './assignor-registry.ts'
import type { ConsumerMember } from './consumer-state.ts'
import { isSubset } from './partition-sets.ts'
import type { ConsumerHeartbeat } from '../requests.ts'

/** Member epochs with a meaning of their own. */
export const JOIN_EPOCH = 0
export const LEAVE_EPOCH = -1
/** A static member leaves, and will come back. */
export const STATIC_LEAVE_EPOCH = -2

/** The longest string that the records can hold. */
export const STRING_BYTES_MAX = 32_767

/** What is wrong with the request by itself. */
export function checkHeartbeat(request: ConsumerHeartbeat, clientId: string): Fault | undefined {
  const { instanceId, memberEpoch, memberId, rackId, serverAssignor, subscribedTopicNames } = request
  const invalid = (message: string) => fault('INVALID_REQUEST', message)
  const stored = {
    'client id': [clientId],
    'member id': [memberId],
    'instance id': [instanceId],
    rack: [rackId],
    'topic name': subscribedTopicNames ?? [],
    'regular expression': [request.subscribedTopicRegex]
  }
  for (const [field, texts] of Object.entries(stored)) {
    const bytes = Buffer.byteLength(texts.find(isTooLong) ?? '')
    if (bytes > 0) return invalid(`the ${field} has ${bytes} bytes, the limit is ${STRING_BYTES_MAX}`)
  }
  if (instanceId?.trim() === '') return invalid('an empty instanceId: leave it out')
  if (rackId?.trim() === '') return invalid('an empty rackId: leave it out')
  if (memberEpoch < STATIC_LEAVE_EPOCH) return invalid(`member epoch ${memberEpoch}: at least ${STATIC_LEAVE_EPOCH}`)
  if (memberId === '' && memberEpoch !== JOIN_EPOCH) return invalid('memberId is empty')
  if (memberEpoch === STATIC_LEAVE_EPOCH && instanceId === null) {
    return invalid('only a member with an instanceId comes back')
  }
  if (serverAssignor !== null && !ASSIGNORS.has(serverAssignor)) {
    return fault(
      'UNSUPPORTED_ASSIGNOR',
      `there is no assignor ${serverAssignor.slice(0, 100)}: there are ${[...ASSIGNORS.keys()].join(', ')}`
    )
  }
  return memberEpoch === JOIN_EPOCH ? checkJoin(request, invalid) : undefined
}

/** A UTF-16 code unit takes at most three bytes. */
function isTooLong(text: string | null): boolean {
  return text !== null && text.length * 3 > STRING_BYTES_MAX && Buffer.byteLength(text) > STRING_BYTES_MAX
}

function checkJoin(
  { rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, topicPartitions }: ConsumerHeartbeat,
  invalid: (message: string) => Fault
): Fault | undefined {
  if (rebalanceTimeoutMs < 0) return invalid('a joining member names its rebalanceTimeoutMs')
  if (topicPartitions?.length !== 0) return invalid('a joining member has no partitions: topicPartitions must be empty')
  if (subscribedTopicNames === null && subscribedTopicRegex === null) {
    return invalid('a joining member names subscribedTopicNames or subscribedTopicRegex')
  }
  return undefined
}

/** Whether the member and its coordinator know the same epoch. */
export function checkEpoch(
  { current }: ConsumerMember,
  { memberEpoch, topicPartitions }: ConsumerHeartbeat
): Fault | undefined {
  if (memberEpoch === JOIN_EPOCH || memberEpoch === current.memberEpoch) return undefined
  // The answer with the new epoch was lost.
  if (
    memberEpoch === current.previousMemberEpoch &&
    topicPartitions !== null &&
    isSubset(topicPartitions, current.assignedPartitions)
  )
    return undefined
  return fault(
    'FENCED_MEMBER_EPOCH',
    `member epoch ${memberEpoch}: the coordinator has ${current.memberEpoch}`,
    'give up all partitions and join again'
  )
}
