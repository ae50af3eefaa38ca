// Predicates that inspect the earlier requests of a test case and Kafka's responses. They help decide whether a
// difference between Weir and Kafka is intentional.

import type { ErrorName } from '../../../src/lib/base/error-code.ts'
import { readConsumerAssignment } from '../../../src/lib/kafka/consumer-protocol.ts'
import { decodeBatches } from './batches.ts'
import type { Difference } from './compare.ts'
import { callsOf, errorAt, structsIn, type RecordedCall } from './difference-patterns.ts'
import { FIRST_EPOCH_SYMBOL } from './fields.ts'
import { isStruct, toJson, type Struct } from './script.ts'

const EPOCH_FIELDS = ['memberEpoch', 'groupEpoch', 'assignmentEpoch', 'generationId']

// ---- consumer protocol members ----------------------------------------------------------------------------

/** Returns the earlier successful heartbeats of the member that sent `request`. */
function heartbeats({ history, request }: Difference): RecordedCall[] {
  return callsOf(history, 'ConsumerGroupHeartbeat').filter(
    ({ response }) => response['errorCode'] === 0 && response['memberId'] === request['memberId']
  )
}

function partitionsIn(value: unknown): string[] {
  return structsIn(value)
    .flatMap(({ topicId, partitions }) =>
      Array.isArray(partitions) ? partitions.map((partition) => `${String(topicId)}-${String(partition)}`) : []
    )
    .sort()
}

function lastAssignment(one: Difference): string[] {
  return partitionsIn(heartbeats(one).findLast(({ response }) => response['assignment'] !== null)?.response)
}

export function isStaticRejoin(one: Difference): boolean {
  return (
    one.request['memberEpoch'] === 0 &&
    typeof one.request['instanceId'] === 'string' &&
    Number(heartbeats(one).at(-1)?.response['memberEpoch']) > 0
  )
}

/**
 * True if Weir repeated the assignment that Kafka last sent to the member, and the member has not yet acknowledged that
 * assignment.
 */
export function isUnacknowledgedAssignment(one: Difference): boolean {
  const earlier = heartbeats(one)
  const assigned = lastAssignment(one).join()
  const since = earlier.slice(earlier.findLastIndex(({ response }) => response['assignment'] !== null) + 1)
  const report = [...since, one].map(({ request }) => request['topicPartitions']).findLast(Array.isArray)
  return (
    partitionsIn(one.weir).join() === assigned && (report === undefined || partitionsIn(report).join() !== assigned)
  )
}

/**
 * True if the heartbeat has the member's previous epoch and reports only partitions that are assigned to the member.
 */
export function isPreviousEpoch(one: Difference): boolean {
  const { memberEpoch, topicPartitions } = one.request
  const epochs = [...new Set(heartbeats(one).map(({ response }) => response['memberEpoch']))]
  return (
    epochs.at(-2) === memberEpoch &&
    Array.isArray(topicPartitions) &&
    partitionsIn(topicPartitions).every((partition) => lastAssignment(one).includes(partition))
  )
}

/** True if the heartbeat unsubscribes from a topic while the member still owns partitions that Kafka has revoked. */
export function dropsTopicWhileRevoking(one: Difference): boolean {
  const { subscribedTopicNames: topics, topicPartitions } = one.request
  const before =
    heartbeats(one)
      .map(({ request }) => request['subscribedTopicNames'])
      .findLast(Array.isArray) ?? []
  return (
    Array.isArray(topics) &&
    before.some((topic) => !topics.includes(topic)) &&
    partitionsIn(topicPartitions).some((partition) => !lastAssignment(one).includes(partition))
  )
}

/** True if Kafka or Weir returned an epoch that had already been used before the group was deleted. */
export function isEpochOfDeletedGroup({ history, path, kafka, weir }: Difference): boolean {
  const deleted = history.findLastIndex((one) =>
    callsOf([one], 'DeleteGroups').some(({ response }) => errorAt(structsIn(response)) === 'NONE')
  )
  const former = new Set(
    structsIn(history.slice(0, Math.max(deleted, 0)).map(({ outcome }) => outcome)).flatMap((one) =>
      EPOCH_FIELDS.flatMap((field) => (Number(one[field]) > 0 ? [one[field]] : []))
    )
  )
  return EPOCH_FIELDS.includes(path.split('.').at(-1)!) && (former.has(kafka) || former.has(weir))
}

/** True if a joining member got an epoch from Kafka that had been used before, and a new epoch from Weir. */
export function isEpochReusedByKafka({ history, request, path, kafka, weir }: Difference): boolean {
  const used = new Set(
    structsIn(history.map(({ outcome }) => outcome)).flatMap((one) => EPOCH_FIELDS.map((field) => one[field]))
  )
  return (
    path === 'memberEpoch' &&
    request['memberEpoch'] === 0 &&
    Math.min(Number(kafka), Number(weir)) > FIRST_EPOCH_SYMBOL &&
    used.has(kafka) &&
    !used.has(weir)
  )
}

// ---- classic groups ---------------------------------------------------------------------------------------

/** Returns the classic group's states in order. The state was polled after each request that could change it. */
export function classicStates({ history }: Difference): unknown[] {
  return callsOf(
    history.filter(({ step }) => step.kind === 'poll'),
    'DescribeGroups'
  ).map(({ response }) => structsIn(response).find((one) => 'groupState' in one)?.['groupState'])
}

/**
 * True if a rebalance of a classic group was interrupted before SyncGroup, and a member that uses the consumer protocol
 * (KIP-848) is now joining that group or has joined it.
 */
export function isUpgradeAfterInterruption(one: Difference): boolean {
  const states = classicStates(one).filter((state) => state !== 'Dead' && state !== '')
  const isInterrupted =
    states.includes('Stable') &&
    states.at(-1) !== 'Empty' &&
    states.slice(states.lastIndexOf('Stable'), -1).includes('CompletingRebalance')
  return (
    isInterrupted &&
    (one.api === 'ConsumerGroupHeartbeat' ||
      callsOf(one.history, 'ConsumerGroupHeartbeat').some(({ response }) => response['errorCode'] === 0))
  )
}

/** LeaveGroup responses before version 3 list no members. */
function hasOnlyFailedMembers(response: Struct): boolean {
  const members = structsIn(response['members'])
  return members.length > 0 && members.every(({ errorCode = 0 }) => errorCode !== 0)
}

/** True if a member has left a consumer protocol group, and no request has made Kafka compute an assignment since. */
export function followsLeave(one: Difference): boolean {
  const last = callsOf(one.history, 'ConsumerGroupHeartbeat', 'JoinGroup', 'LeaveGroup').findLast(
    ({ request, response }) =>
      request['groupId'] === one.request['groupId'] &&
      response['errorCode'] === 0 &&
      response['memberEpoch'] !== -2 &&
      !hasOnlyFailedMembers(response)
  )
  // DescribeGroups reports a consumer protocol group as dead.
  return classicStates(one).at(-1) === 'Dead' && (last?.api === 'LeaveGroup' || last?.response['memberEpoch'] === -1)
}

/** True if the last consumer protocol member has left and the classic members have not completed a rebalance since. */
export function isAfterDowngrade({ history }: Difference): boolean {
  const members = new Set<unknown>()
  const memberByInstance = new Map<string, unknown>()
  let hasClassic = false
  let isAfter = false
  for (const { api, request, response } of callsOf(history, 'ConsumerGroupHeartbeat', 'DescribeGroups', 'JoinGroup')) {
    const { errorCode, memberEpoch, memberId } = response
    const state = structsIn(response).find((one) => 'groupState' in one)?.['groupState']
    if (state === 'Stable' || state === 'Empty') [hasClassic, isAfter] = [state === 'Stable', false]
    if (api === 'DescribeGroups' || errorCode !== 0) continue
    // A static member replaces the earlier member with the same instance id.
    if (request['memberEpoch'] === 0 && typeof request['instanceId'] === 'string') {
      const instance = toJson([request['groupId'], request['instanceId']])
      members.delete(memberByInstance.get(instance))
      memberByInstance.set(instance, memberId)
    }
    if (api === 'JoinGroup') hasClassic = true
    else if (memberEpoch !== -1) members.add(memberId)
    else if (members.delete(memberId) && members.size === 0) isAfter = hasClassic
  }
  return isAfter
}

/**
 * True if Kafka and Weir chose different members as the group leader after the previous leader left or the group
 * changed its protocol.
 */
export function isSuccessorOfLeader({ history, kafka, weir }: Difference): boolean {
  const last = history.findLastIndex(({ outcome }) => isStruct(outcome) && Boolean(outcome['leader']))
  const since = history.slice(last + 1)
  const former = structsIn(history[last]?.outcome)[0]?.['leader']
  const members = new Set(structsIn(callsOf(history, 'DescribeGroups').at(-1)?.response).map((one) => one['memberId']))
  return (
    members.has(kafka) &&
    members.has(weir) &&
    (callsOf(since, 'ConsumerGroupHeartbeat').length > 0 ||
      (callsOf(since, 'LeaveGroup').length > 0 && !members.has(former)))
  )
}

/**
 * True if an empty consumer protocol group received a JoinGroup request with an unknown member id, and no member has
 * joined since then.
 */
export function followsStaleJoin({ history }: Difference): boolean {
  const members = new Set<unknown>()
  let isEmpty = false
  let isForgotten = false
  for (const { api, request, response } of callsOf(history, 'ConsumerGroupHeartbeat', 'DescribeGroups', 'JoinGroup')) {
    const { errorCode, memberEpoch, memberId } = response
    if (api === 'DescribeGroups') {
      // DescribeGroups shows only classic groups. This includes groups that were downgraded to the classic protocol
      // when their last consumer protocol member left.
      if (structsIn(response).some(({ groupState }) => Boolean(groupState) && groupState !== 'Dead')) isEmpty = false
    } else if (api === 'JoinGroup' && errorAt([response]) === 'UNKNOWN_MEMBER_ID') {
      isForgotten ||= isEmpty && request['memberId'] !== ''
    } else if (errorCode === 0) {
      if (memberEpoch === -1) members.delete(memberId)
      else if (api !== 'JoinGroup') members.add(memberId)
      isEmpty = memberEpoch === -1 && members.size === 0
      isForgotten = false
    }
  }
  return isEmpty && isForgotten
}

export function sortedAssignment(bytes: unknown): string | undefined {
  const read = bytes instanceof Uint8Array ? readConsumerAssignment(bytes) : undefined
  return read?.ok !== true
    ? undefined
    : read.value.assignedPartitions
        .flatMap(({ partitions, topic }) => partitions.map((partition) => `${topic}-${partition}`))
        .sort()
        .join()
}

// ---- offsets and transactions -----------------------------------------------------------------------------

/** True if Weir returned the partition's last committed offset, and that commit was not transactional. */
export function isSuperseded({ history, weirParents: [partition, topic] }: Difference): boolean {
  const find = (message: Struct, { name, topicId }: Struct) =>
    structsIn(
      structsIn(message).find((one) => 'partitions' in one && (one['name'] === name || one['topicId'] === topicId))
    )
  const isPartition = ({ partitionIndex }: Struct) => partitionIndex === partition!['partitionIndex']
  const last = callsOf(history, 'OffsetCommit', 'TxnOffsetCommit').findLast(({ request, response }) => {
    const [sent] = find(request, topic!)
    return (
      String(request['groupId']).endsWith('group') &&
      sent !== undefined &&
      find(response, sent).some((one) => isPartition(one) && one['errorCode'] === 0)
    )
  })
  return (
    last?.api === 'OffsetCommit' &&
    find(last.request, topic!).find(isPartition)?.['committedOffset'] === partition!['committedOffset']
  )
}

/**
 * True if an offset commit with oversized metadata was rejected for an unused group. A group is unused if it has had no
 * members and no successful commits. Events before the group's last deletion are ignored.
 */
export function followsOversizedCommit({ history }: Difference): boolean {
  const isUnstored = new Map<unknown, boolean>()
  const apis = ['OffsetCommit', 'TxnOffsetCommit', 'JoinGroup', 'ConsumerGroupHeartbeat', 'DeleteGroups']
  for (const {
    api,
    request: { groupId },
    response
  } of callsOf(history, ...apis)) {
    for (const item of structsIn(response)) {
      const error = errorAt([item])
      if (error === 'NONE' && api === 'DeleteGroups') isUnstored.delete(item['groupId'])
      else if (error === 'NONE') isUnstored.set(groupId, false)
      else if (error === 'OFFSET_METADATA_TOO_LARGE' && !isUnstored.has(groupId)) isUnstored.set(groupId, true)
    }
  }
  return [...isUnstored.values()].includes(true)
}

/** True if the first JoinGroup came after `followsOversizedCommit` held, and no SyncGroup has succeeded since. */
export function isJoinedAfterOversizedCommit(one: Difference): boolean {
  const firstJoin = one.history.findIndex(({ step }) => 'api' in step && step.api === 'JoinGroup')
  return (
    firstJoin >= 0 &&
    followsOversizedCommit({ ...one, history: one.history.slice(0, firstJoin) }) &&
    !callsOf(one.history, 'SyncGroup').some(({ response }) => errorAt([response]) === 'NONE')
  )
}

/**
 * True if a static member has replaced an earlier instance, and now commits offsets with an epoch from before the
 * replacement.
 */
export function isEpochOfPredecessor({ history, request }: Difference): boolean {
  const joins = callsOf(history, 'JoinGroup', 'ConsumerGroupHeartbeat')
  const instanceOf = (call: RecordedCall) => call.request['groupInstanceId'] ?? call.request['instanceId']
  const join = joins.find(({ response }) => response['errorCode'] === 0 && response['memberId'] === request['memberId'])
  if (join === undefined || typeof instanceOf(join) !== 'string') return false
  const epoch = Number(request['generationIdOrMemberEpoch'])
  // Epochs are replaced by symbols that are numbered in order of first appearance, so a smaller number is an earlier
  // epoch.
  return (
    joins.find((call) => instanceOf(call) === instanceOf(join)) !== join &&
    epoch > 0 &&
    epoch < Number(join.response['generationId'] ?? join.response['memberEpoch'])
  )
}

/** True if the request carries the producer epoch of an aborted transaction, and no new transaction has begun. */
export function hasAbortedEpoch({ history, request }: Difference): boolean {
  const state = callsOf(history, 'DescribeTransactions')
    .flatMap(({ response }) => structsIn(response))
    .findLast(({ producerId }) => producerId === request['producerId'])
  return (
    state?.['transactionState'] === 'CompleteAbort' && state['producerEpoch'] === Number(request['producerEpoch']) + 1
  )
}

/** True if the request's producer has since received a higher epoch, and belongs to another transactional id. */
export function hasOldEpochAndWrongId({ history, request }: Difference): boolean {
  return callsOf(history, 'InitProducerId', 'EndTxn').some(
    (call) =>
      call.response['producerId'] === request['producerId'] &&
      Number(call.response['producerEpoch']) > Number(request['producerEpoch']) &&
      call.request['transactionalId'] !== request['transactionalId']
  )
}

/** Returns the header and partition of the only batch in a Produce request. */
function batchIn(request: Struct): Struct {
  const [, topic, partition] = structsIn(request)
  const place = toJson([topic!['name'], partition!['index']])
  return { ...decodeBatches(partition!['records'] as Uint8Array)[0], place }
}

/** Returns the producer's earlier batches for the same partition whose response had one of `errors`. */
function earlierBatches({ history, request }: Difference, ...errors: ErrorName[]): Struct[] {
  const now = batchIn(request)
  return callsOf(history, 'Produce')
    .flatMap((call, order): Struct[] =>
      errors.some((error) => errorAt(structsIn(call.response)) === error) ? [{ ...batchIn(call.request), order }] : []
    )
    .filter(({ place, producerId }) => place === now['place'] && producerId === now['producerId'])
}

/**
 * Returns the base sequence numbers of the batches that the partition has already accepted. Only batches with the same
 * producer epoch as the current batch are included. Each transactional batch has one record.
 */
function acceptedSequences(one: Difference): number[] {
  const { producerEpoch } = batchIn(one.request)
  return earlierBatches(one, 'NONE')
    .filter((batch) => batch['producerEpoch'] === producerEpoch)
    .map(({ baseSequence }) => Number(baseSequence))
}

/**
 * True if the partition has already rejected a batch from this producer, and the epoch of that batch was higher than
 * the epoch of the current batch.
 */
export function followsRejectedEpoch(one: Difference): boolean {
  const now = batchIn(one.request)
  const sequences = acceptedSequences(one)
  return (
    earlierBatches(one, 'INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_ID_MAPPING').some(
      ({ producerEpoch, baseSequence }) =>
        Number(producerEpoch) > Number(now['producerEpoch']) && Number(baseSequence) < Number(now['baseSequence'])
    ) &&
    (sequences.length === 0 || now['baseSequence'] === Math.max(...sequences) + 1)
  )
}

/**
 * True if the batch has the next sequence number, and an earlier batch was retried since the last one was stored. The
 * retry either succeeded, or was rejected because its transaction had ended.
 */
export function followsDuplicate(one: Difference): boolean {
  const sequences = acceptedSequences(one)
  const { baseSequence, producerEpoch } = batchIn(one.request)
  const accepted = earlierBatches(one, 'NONE').filter((batch) => batch['producerEpoch'] === producerEpoch)
  const lastStored = accepted[sequences.indexOf(Math.max(...sequences))]
  return (
    baseSequence === Math.max(...sequences) + 1 &&
    earlierBatches(one, 'NONE', 'INVALID_TXN_STATE', 'TRANSACTION_ABORTABLE').some(
      (batch) =>
        Number(batch['order']) > Number(lastStored!['order']) &&
        batch['producerEpoch'] === producerEpoch &&
        sequences.includes(Number(batch['baseSequence']))
    )
  )
}

/** True if Kafka treated the batch as a duplicate of an earlier batch, and a transaction was aborted in between. */
export function repeatsAbortedBatch({ history, kafkaParents: [partition], request: sent }: Difference): boolean {
  const calls = callsOf(history, 'Produce', 'EndTxn', 'WriteTxnMarkers')
  const first = calls.findIndex(
    ({ api, request, response }) =>
      api === 'Produce' &&
      batchIn(request)['place'] === batchIn(sent)['place'] &&
      structsIn(response).some(
        ({ index, baseOffset }) => index === partition!['index'] && baseOffset === partition!['baseOffset']
      )
  )
  return (
    first >= 0 &&
    calls
      .slice(first)
      .some(
        ({ api, request, response }) =>
          errorAt(structsIn(response)) === 'NONE' && (api === 'WriteTxnMarkers' || request['committed'] === false)
      )
  )
}

/** True if the previous request was a fenced InitProducerId. Before version 4, its error is INVALID_PRODUCER_EPOCH. */
export function followsFencedInit({ history }: Difference): boolean {
  return callsOf(history.slice(-1), 'InitProducerId').some(({ response }) => {
    const error = errorAt([response])
    return error === 'PRODUCER_FENCED' || error === 'INVALID_PRODUCER_EPOCH'
  })
}

/** True if Weir lists the same topics as Kafka, except that Weir omits those for which the test created no ACL. */
export function listsGrantedTopics({ history, kafka, weir }: Difference): boolean {
  const granted = new Set(
    callsOf(history, 'CreateAcls')
      .flatMap(({ request }) => structsIn(request))
      .map(({ resourceName }) => resourceName)
  )
  return toJson(weir) === toJson((kafka as string[]).filter((topic) => granted.has(topic)))
}
