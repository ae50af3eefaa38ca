// The intended differences in share groups. They are part of the list in intended-differences.ts.

import { ErrorCode, type ErrorName } from '../../../src/lib/base/error-code.ts'
import { NO_UUID } from '../../../src/lib/kafka/schema.ts'
import { AcknowledgeTypeCode, ShareSessionEpoch } from '../../../src/lib/kafka/share-protocol.ts'
import type { Difference } from './compare.ts'
import type { IntendedDifference } from './difference-entry.ts'
import { callsOf, errorAt, hasErrors, structsIn } from './difference-patterns.ts'
import { isStruct, toJson, type Struct } from './script.ts'
import {
  acknowledgesAborted,
  acknowledgesTwice,
  BEYOND_LOG,
  countsLockedDeleted,
  endsBeyondFinished,
  endsBeyondLog,
  endsInUnacquiredPart,
  isSuccess,
  itemsOf,
  lacksOnlyDeleted,
  lastTrimOf,
  renewsDeletedWhileDisabled,
  sentForPartition,
  validBatchesOf
} from './share-history.ts'

const OFFSETS = 'DescribeShareGroupOffsets'

/** True if only one broker lists a topic or a partition, and the group has no position in it. */
function listsNoPosition(one: Difference): boolean {
  const { api, kafka, path, weir } = one
  const element = kafka ?? weir
  return (
    api === OFFSETS &&
    /\.(topics|partitions)$/.test(path) &&
    (kafka === undefined || weir === undefined) &&
    structsIn(element)
      .filter((partition) => 'startOffset' in partition)
      .every(
        (partition) => partition['startOffset'] === -1 || (weir === undefined && isUnread(one, partition, element))
      )
  )
}

/** True if Kafka reports offset 0 for a partition that the conversation has neither fetched nor reset. */
function isUnread({ history, kafkaParents }: Difference, partition: Struct, element?: unknown): boolean {
  const { topicId } = [element, ...kafkaParents].filter(isStruct).find((parent) => 'topicId' in parent)!
  const sinceDeletion = history.slice(
    history.findLastIndex(
      (exchange) =>
        callsOf([exchange], 'DeleteGroups').some(({ response }) => structsIn(response).some(isSuccess)) ||
        callsOf([exchange], 'DeleteShareGroupOffsets').some(({ response }) =>
          itemsOf(response, topicId).some(isSuccess)
        )
    ) + 1
  )
  const groupId = kafkaParents.find((parent) => 'groupId' in parent)!['groupId']
  return (
    partition['startOffset'] === 0 &&
    !callsOf(sinceDeletion, 'AlterShareGroupOffsets', 'ShareFetch')
      .filter(({ request }) => request['groupId'] === groupId)
      .flatMap(({ response }) => itemsOf(response, topicId))
      .some((item) => item['partitionIndex'] === partition['partitionIndex'] && isSuccess(item))
  )
}

const isUnreadable = (item: Struct) =>
  ['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID', 'TOPIC_AUTHORIZATION_FAILED'].includes(errorAt([item])!)

/** True if the field that differs is an `errorCode` or `acknowledgeErrorCode` with these two values. */
function isErrorPair(one: Difference, kafka: ErrorName, weir: ErrorName): boolean {
  return /errorCode$/i.test(one.path) && one.kafka === ErrorCode[kafka] && one.weir === ErrorCode[weir]
}

/**
 * True if Kafka's start offset was set by a reset, and its lag is the distance from there back to the end of the log.
 */
function isBeyondLog({ history, kafka, kafkaParents: [partition] }: Difference): boolean {
  const startOffset = Number(partition!['startOffset'])
  const resets = structsIn(callsOf(history, 'AlterShareGroupOffsets').map(({ request }) => request))
  return startOffset + Number(kafka) >= 0 && resets.some((reset) => reset['startOffset'] === startOffset)
}

function omitsDeleted({ history, kafka, path, weir }: Difference): boolean {
  return (
    path.endsWith('.lag') &&
    Number(weir) >= 0 &&
    Number(weir) < Number(kafka) &&
    callsOf(history, 'DeleteRecords', 'EndTxn').some(({ request }) => request['committed'] !== true)
  )
}

/** True if the responses differ in the records that they deliver, and not in an error or a delivery count. */
function isAboutDeliveries({ kafka, path, weir }: Difference): boolean {
  if (!/^responses(\.partitions)?$/.test(path))
    return /\.(records|acquiredRecords(\.(firstOffset|lastOffset))?)$/.test(path)
  return structsIn(kafka ?? weir).every(
    ({ acknowledgeErrorCode = 0, errorCode = 0 }) => errorCode === 0 && acknowledgeErrorCode === 0
  )
}

const releases = ({ acknowledgeTypes: types }: Struct) =>
  Array.isArray(types) && types.includes(AcknowledgeTypeCode.RELEASE)

/**
 * True if every partition that only Weir lists has been trimmed, and Weir delivers only records that remain. Unless a
 * session has ended, one of the requests in `sent` must also release records of that partition.
 */
function isAboutTrimmed({ history, kafkaParents, weir }: Difference, sent: Struct[], hasEnded: boolean): boolean {
  const { topicId } = [weir, ...kafkaParents].filter(isStruct).find((parent) => 'topicId' in parent) ?? {}
  const released = sent.flatMap((request) => itemsOf(request, topicId)).filter((one) => structsIn(one).some(releases))
  const listed = structsIn(weir).filter((one) => 'partitionIndex' in one)
  return (
    listed.length > 0 &&
    listed.every(({ acquiredRecords, partitionIndex }) => {
      const trim = lastTrimOf(history, topicId, partitionIndex)
      return (
        trim !== undefined &&
        (hasEnded || released.some((one) => one['partitionIndex'] === partitionIndex)) &&
        structsIn(acquiredRecords).every(({ firstOffset }) => Number(firstOffset) >= Number(trim['lowWatermark']))
      )
    })
  )
}

/** True if Kafka has delivered nothing from a partition in which a member may have released deleted records. */
function stallsAtDeleted(one: Difference): boolean {
  const { history, kafkaParents } = one
  const deletion = history.findLastIndex((exchange) => callsOf([exchange], 'DeleteRecords').length > 0)
  const sent = callsOf(history.slice(deletion), 'ShareFetch', 'ShareAcknowledge').map(({ request }) => request)
  const hasEnded =
    sent.some(({ shareSessionEpoch }) => shareSessionEpoch === ShareSessionEpoch.CLOSE) ||
    history.slice(deletion).some(({ step }) => step.kind === 'close')
  const isEmpty = !structsIn(kafkaParents.at(-1)).some((range) => 'deliveryCount' in range)
  return deletion >= 0 && (isEmpty ? hasEnded || structsIn(sent).some(releases) : isAboutTrimmed(one, sent, hasEnded))
}

/** True if the request has the same epoch as the member's last accepted heartbeat. */
function repeatsEpoch({ history, request: { groupId, memberEpoch, memberId } }: Difference): boolean {
  const last = callsOf(history, 'ShareGroupHeartbeat').findLast(
    ({ request, response }) => request['groupId'] === groupId && response['memberId'] === memberId
  )
  return last?.request['memberEpoch'] === memberEpoch
}

function existingTopicIds(history: Difference['history']): unknown[] {
  const idByName = new Map<unknown, unknown>()
  for (const { api, response } of callsOf(history, 'CreateTopics', 'DeleteTopics')) {
    for (const { name, topicId } of structsIn(response).filter(isSuccess)) {
      if (api === 'CreateTopics') idByName.set(name, topicId)
      else idByName.delete(name)
    }
  }
  return [...idByName.values()]
}

/** True if the request has one of the mistakes for which Kafka fails with an internal error. */
function causesInternalError({ api, history, request, weirParents }: Difference): boolean {
  const sent = structsIn(request)
  if (api === 'AlterShareGroupOffsets') return sent.some(({ partitionIndex }) => Number(partitionIndex) < 0)
  const existing = existingTopicIds(history)
  return (
    sent.some((one) => 'topicId' in one && !existing.includes(one['topicId'])) ||
    structsIn(weirParents.at(-1))
      .flatMap(({ acknowledgeErrorCode, errorCode }) => [acknowledgeErrorCode, errorCode])
      .some((code) => code === ErrorCode.INVALID_RECORD_STATE || code === ErrorCode.UNKNOWN_TOPIC_ID)
  )
}

/** True if Weir's response lacks only the error of a partition that cannot be read. */
function omitsFetchError({ kafka, kafkaParents, path, weir }: Difference): boolean {
  if (path === 'responses.partitions.errorCode') return weir === 0 && isUnreadable(kafkaParents[0]!)
  const partitions = structsIn(kafka).filter((item) => 'errorCode' in item)
  return (
    weir === undefined &&
    partitions.length > 0 &&
    partitions.every((item) => isUnreadable(item) && item['acknowledgeErrorCode'] === 0)
  )
}

/** True if Weir has delivered as much as the request allows. */
function reachesLimit({ request: { maxBytes, maxRecords }, weirParents }: Difference): boolean {
  const count = structsIn(weirParents.at(-1))
    .filter((range) => 'deliveryCount' in range)
    .reduce((sum, { firstOffset, lastOffset }) => sum + Number(lastOffset) - Number(firstOffset) + 1, 0)
  // Every batch is larger than one byte.
  return count >= Number(maxRecords) || Number(maxBytes) <= Math.min(count, 1)
}

/**
 * True if Weir reports a position that is ahead of Kafka's, but not beyond the offsets that have been written. The lag
 * may differ only if Kafka reports no position.
 */
function isAhead({ history, kafka, kafkaParents: [partition], path, weir }: Difference): boolean {
  // A transaction marker takes one offset, and the generators write no more than four records in a batch.
  const written = 4 * callsOf(history, 'Produce', 'EndTxn').length
  return (
    (path.endsWith('.startOffset') || (path.endsWith('.lag') && partition!['startOffset'] === -1)) &&
    callsOf(history, 'ShareFetch').length > 0 &&
    Number(kafka) < Number(weir) &&
    Number(weir) <= written
  )
}

/** True if the broker has delivered a record often enough for one of the two to deliver it in smaller portions. */
function isNearLimit({ history, kafkaParents, weirParents }: Difference): boolean {
  const setting = structsIn(callsOf(history, 'IncrementalAlterConfigs')).find(
    ({ name }) => name === 'share.delivery.count.limit'
  )
  const limit = Number(setting?.['value'] ?? 5)
  const counts = (response: unknown) => structsIn(response).map(({ deliveryCount }) => Number(deliveryCount ?? 0))
  const kafka = counts(kafkaParents.at(-1))
  const weir = counts(weirParents.at(-1))
  const threshold = Math.min(limit, Math.max(2, Math.ceil(limit / 2)) + 1)
  return [...kafka, ...weir].some((count) => count >= threshold) && weir.every((count) => count <= limit)
}

/** True if the conversation may have given the group a position in the topic that differs. */
function mayHavePosition({ history, kafkaParents: [topic], request }: Difference): boolean {
  const last = callsOf(history, 'AlterShareGroupOffsets', 'DeleteShareGroupOffsets', 'DeleteGroups').findLast((call) =>
    call.api === 'DeleteGroups'
      ? structsIn(call.response).some((result) => result['groupId'] === request['groupId'] && isSuccess(result))
      : call.request['groupId'] === request['groupId'] && itemsOf(call.response, topic!['topicId']).some(isSuccess)
  )
  return last?.api === 'AlterShareGroupOffsets'
}

export const SHARE_DIFFERENCES: readonly IntendedDifference[] = [
  {
    here:
      'Retention and compaction of a topic that may have jobs wait for its leader and the group coordinators. Without a ' +
      'controller, or below feature level 3, that is every topic',
    kafka: 'Each replica cleans its log by itself',
    why: 'No replica may delete an unfinished job',
    cost: 'Records expire late during an outage. `queue.hold.enable=false` exempts a topic'
  },
  {
    here: 'A partition that a queue holds rejects Produce with `KAFKA_STORAGE_ERROR` while a replica is low on disk space',
    kafka: 'Retention deletes the unprocessed records of share groups',
    why: 'A hold must not fill the disk',
    cost: 'Producers retry until the queue has caught up. Share groups without workers have no hold by default'
  },
  {
    here: "While a group's coordinator is unavailable, DescribeConfigs omits the defaults that differ for workers",
    kafka: 'Returns every setting',
    why: 'Only the coordinator knows whether a group has workers',
    cost: 'An unset `share.isolation.level` or `share.auto.offset.reset` is missing from that response'
  },
  {
    here:
      'DescribeShareGroupOffsets for all topics lists every partition of the topics that the group subscribes to or ' +
      'has a position in. DeleteShareGroupOffsets returns `UNKNOWN_TOPIC_OR_PARTITION` for a topic that has never ' +
      'been fetched or reset',
    kafka: 'Both requests cover the partitions that have ever been assigned or reset',
    why: 'The delivery state is created by the first fetch',
    cost:
      '`kafka-share-groups` shows other partitions without a start offset, and reports that there is ' +
      'nothing to delete. A reset with `--all-topics` omits a topic that has never been fetched',
    allows: (one) =>
      (listsNoPosition(one) && structsIn(one.request).some(({ topics }) => topics === null)) ||
      (one.api === 'DeleteShareGroupOffsets' &&
        /^responses\.(errorCode|topicId)$/.test(one.path) &&
        hasErrors(one, 'NONE', 'UNKNOWN_TOPIC_OR_PARTITION') &&
        !mayHavePosition(one))
  },
  {
    here:
      'A partition that was added to a topic of a share group gets start offset 0 when it is first fetched. After a ' +
      'reset of only some partitions of a new topic, the others follow `share.auto.offset.reset`',
    kafka: 'In both cases, the partition gets start offset 0 when it is first assigned',
    why: 'Resetting one partition must not deliver the whole backlog of the others',
    cost: 'Reset all partitions of a topic to get the same result with both',
    allows: (one) =>
      one.api === OFFSETS &&
      /\.(startOffset|lag)$/.test(one.path) &&
      one.weir === -1 &&
      isUnread(one, one.kafkaParents[0]!)
  },
  {
    here: "A share group's start offset is its lowest unfinished offset, and its lag is never negative",
    kafka:
      'The reported start offset can be one acknowledgement behind, and is -1 before the first one. The lag is ' +
      'negative after a reset beyond the end of the log, and includes deleted and aborted records ' +
      'until the next acknowledgement',
    why: 'The whole delivery state is stored with each change',
    cost: 'Tools show more recent values',
    allows: (one) =>
      one.api === OFFSETS &&
      (isAhead(one) ||
        omitsDeleted(one) ||
        (one.path.endsWith('.lag') && Number(one.kafka) < 0 && one.weir === 0 && isBeyondLog(one)))
  },
  {
    rank: 'unspecified',
    here: 'AlterShareGroupOffsets rejects an offset below -1 with `INVALID_REQUEST`',
    kafka: 'Stores the offset',
    why: 'No record has such an offset',
    cost: 'A script that sends such an offset gets an error',
    allows: (one) =>
      one.api === 'AlterShareGroupOffsets' &&
      hasErrors(one, 'NONE', 'INVALID_REQUEST') &&
      sentForPartition(one).some(({ startOffset }) => Number(startOffset) < -1),
    changesState: true
  },
  {
    here:
      'A record is delivered on its own only in its last attempt, and a member holds one such record per ' +
      'partition. With `share.delivery.count.limit=2`, that happens ' +
      'only if the first attempt ended without an acknowledgement',
    kafka: 'Also halves the number of records per fetch from half of the limit on. With a limit of 2, it does neither',
    why: 'One attempt on its own is enough to separate a record that crashes its consumer from its neighbors',
    cost: 'A fetch returns a different number of redelivered records',
    allows: (one) =>
      one.api === 'ShareFetch' &&
      isAboutDeliveries(one) &&
      (typeof one.weir !== 'number' || one.weir < BEYOND_LOG) &&
      isNearLimit(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'A ShareFetch skips a released record that has been deleted from the log, and delivers the next ones',
    kafka: 'That fetch delivers nothing from the partition',
    why: 'Deleted records are removed from the state before each read',
    cost: 'None: records arrive one fetch sooner',
    allows: (one) =>
      one.api === 'ShareFetch' && one.kafka === undefined && isAboutDeliveries(one) && stallsAtDeleted(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'A ShareFetch that has reached `MaxRecords` or `MaxBytes`, which may be 0, does not check further partitions',
    kafka: 'Always reports the partitions that do not exist or may not be read',
    why: 'The cost of a fetch does not grow with the number of partitions',
    cost: 'None: the partitions take turns, so a later fetch reports the error',
    allows: (one) => one.api === 'ShareFetch' && reachesLimit(one) && omitsFetchError(one)
  },
  {
    rank: 'unspecified',
    here: 'The partitions of a deleted topic that remain in a share session always get `UNKNOWN_TOPIC_OR_PARTITION`',
    kafka:
      'Checks the name that the topic had, so the result can also be `TOPIC_AUTHORIZATION_FAILED`, ' +
      'or no error or `UNKNOWN_SERVER_ERROR` if the topic has been re-created',
    why: 'A session identifies topics only by id',
    cost: 'None: clients retry until the partition is no longer assigned',
    allows: (one) =>
      one.api === 'ShareFetch' &&
      callsOf(one.history, 'DeleteTopics').length > 0 &&
      (one.kafka === undefined
        ? structsIn(one.weir).some((item) => 'errorCode' in item) &&
          structsIn(one.weir).every(
            (item) => !('errorCode' in item) || errorAt([item]) === 'UNKNOWN_TOPIC_OR_PARTITION'
          )
        : one.path === 'responses.partitions.errorCode' &&
          ['NONE', 'TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_SERVER_ERROR'].includes(errorAt(one.kafkaParents)!) &&
          errorAt(one.weirParents) === 'UNKNOWN_TOPIC_OR_PARTITION')
  },
  {
    rank: 'unspecified',
    here: 'A request that acknowledges an offset twice always gets `INVALID_RECORD_STATE`',
    kafka: 'The request succeeds if the offset is below the start offset',
    why: 'Overlapping ranges are rejected before the state is read',
    cost: 'None: clients send each offset once',
    allows: (one) => isErrorPair(one, 'NONE', 'INVALID_RECORD_STATE') && acknowledgesTwice(one)
  },
  {
    rank: 'unspecified',
    here: 'An acknowledgement beyond the last delivered offset gets `INVALID_RECORD_STATE` if all records are finished',
    kafka: 'Returns `INVALID_REQUEST` while it still caches finished or deleted records',
    why: 'Finished records are forgotten at once',
    cost: 'None: the acknowledgement fails with both',
    allows: (one) =>
      isErrorPair(one, 'INVALID_REQUEST', 'INVALID_RECORD_STATE') &&
      (sentForPartition(one).some(endsBeyondLog) || endsBeyondFinished(one))
  },
  {
    rank: 'unspecified',
    here: 'An acknowledgement that extends into the undelivered part of a batch gets `INVALID_REQUEST`',
    kafka: 'Returns `INVALID_RECORD_STATE`, because it caches the whole batch',
    why: 'The delivery state tracks offsets, not batches',
    cost: 'None: clients acknowledge only acquired offsets, and the request fails on both Weir and Kafka',
    allows: (one) => isErrorPair(one, 'INVALID_RECORD_STATE', 'INVALID_REQUEST') && endsInUnacquiredPart(one)
  },
  {
    rank: 'unspecified',
    here: 'An acknowledgement of a deleted record that the member does not hold is ignored',
    kafka: 'Fails with `INVALID_RECORD_STATE` or `INVALID_REQUEST` unless a fetch has run into the deleted offsets',
    why: 'Acknowledgements are checked against the current log start offset',
    cost:
      "The request's other acknowledgements succeed, so fewer records are redelivered. A late rejection or renewal " +
      'of a deleted record has no effect with either broker, but Weir reports no error',
    allows: (one) =>
      (isErrorPair(one, 'INVALID_RECORD_STATE', 'NONE') || isErrorPair(one, 'INVALID_REQUEST', 'NONE')) &&
      lacksOnlyDeleted(one, validBatchesOf(one)),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'Acknowledging a deleted record together with an offset that was never delivered gets `INVALID_REQUEST`',
    kafka: 'May return `INVALID_RECORD_STATE` if the member does not hold the deleted record',
    why: 'The deleted record is ignored',
    cost: 'None: clients acknowledge only acquired offsets, and the request fails on both Weir and Kafka',
    allows: (one) =>
      isErrorPair(one, 'INVALID_RECORD_STATE', 'INVALID_REQUEST') &&
      validBatchesOf(one).some(endsBeyondLog) &&
      lacksOnlyDeleted(one, validBatchesOf(one).slice(0, -1))
  },
  {
    rank: 'unspecified',
    here: "A deleted record that is still locked counts toward a share group's start offset and lag",
    kafka: 'Stops counting it at the first acknowledgement after a fetch has run into the deleted offsets',
    why: 'The record is still being processed, and may need a dead letter',
    cost: 'Tools show a lower start offset and a higher lag until the lock ends and any dead letter is written',
    allows: (one) => one.api === OFFSETS && /\.(startOffset|lag)$/.test(one.path) && countsLockedDeleted(one)
  },
  {
    rank: 'unspecified',
    here: 'With `share.renew.acknowledge.enable=false`, renewing a deleted record also gets `INVALID_RECORD_STATE`',
    kafka: 'Ignores the renewal once a fetch has run into the deleted offsets',
    why: 'The setting is checked before the delivery state',
    cost:
      "As with any other renewal in such a group, the request's other acknowledgements for the partition fail too, " +
      'and those records are redelivered',
    allows: (one) => isErrorPair(one, 'NONE', 'INVALID_RECORD_STATE') && renewsDeletedWhileDisabled(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'With `read_committed`, an acknowledgement of an aborted record before all unfinished records is ignored',
    kafka: 'Returns `INVALID_RECORD_STATE` until another acknowledgement has advanced the start offset',
    why: 'The start offset advances as soon as a fetch skips the record',
    cost: 'None: clients acknowledge only acquired offsets',
    allows: (one) => isErrorPair(one, 'INVALID_RECORD_STATE', 'NONE') && acknowledgesAborted(one),
    changesState: true
  },
  {
    here: 'AlterShareGroupOffsets omits the id of a topic that the caller is not authorized to describe',
    kafka: 'Returns the id together with `TOPIC_AUTHORIZATION_FAILED`',
    why: 'The response does not reveal that the topic exists',
    cost: 'None',
    allows: ({ api, kafkaParents: [topic], path, weir }) =>
      api === 'AlterShareGroupOffsets' &&
      path === 'responses.topicId' &&
      weir === NO_UUID &&
      structsIn(topic!['partitions']).every((partition) => errorAt([partition]) === 'TOPIC_AUTHORIZATION_FAILED')
  },
  {
    rank: 'unspecified',
    here: "A ShareGroupHeartbeat with the member's previous epoch gets the assignment again",
    kafka: 'Sends the assignment once',
    why: 'The member has missed a response, which may have contained the assignment',
    cost: 'None: clients ignore an assignment that has not changed',
    allows: ({ api, history, kafka, kafkaParents: [response], path, request, weir }) =>
      api === 'ShareGroupHeartbeat' &&
      path === 'assignment' &&
      kafka === null &&
      request['memberEpoch'] !== response!['memberEpoch'] &&
      toJson(weir) ===
        toJson(
          callsOf(history, api).findLast(
            (call) => call.response['memberId'] === request['memberId'] && call.response['assignment'] !== null
          )?.response['assignment']
        )
  },
  {
    rank: 'unspecified',
    here: 'A member of a share group may repeat the epoch of its last heartbeat, however many responses it has missed',
    kafka: 'Returns `FENCED_MEMBER_EPOCH` once the member has missed two responses that each changed its epoch',
    why: 'Members share partitions, so an outdated assignment does no harm',
    cost: 'None: the member gets its current epoch and assignment without rejoining',
    allows: (one) =>
      one.api === 'ShareGroupHeartbeat' && hasErrors(one, 'FENCED_MEMBER_EPOCH', 'NONE') && repeatsEpoch(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here:
      'A ShareFetch or ShareAcknowledge for an unknown topic id gets `UNKNOWN_TOPIC_ID`, an acknowledgement beyond the ' +
      'end of a finished partition gets `INVALID_RECORD_STATE`, and a reset of a negative partition gets ' +
      '`UNKNOWN_TOPIC_OR_PARTITION`',
    kafka: 'The whole request fails with `UNKNOWN_SERVER_ERROR`',
    why: 'These are internal errors in Kafka',
    cost: 'None',
    allows: (one) =>
      /^(ShareFetch|ShareAcknowledge|AlterShareGroupOffsets)$/.test(one.api) &&
      one.path === 'errorCode' &&
      hasErrors(one, 'UNKNOWN_SERVER_ERROR', 'NONE') &&
      causesInternalError(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'DescribeShareGroupOffsets reports no position for a partition that does not exist, or for an empty group id',
    kafka:
      'The group gets `UNKNOWN_SERVER_ERROR`. For a partition beyond the last one, there is no response ' +
      'for at least 20 s',
    why: 'These are internal errors in Kafka',
    cost: 'None',
    allows: (one) =>
      one.api === OFFSETS &&
      hasErrors(one, 'UNKNOWN_SERVER_ERROR', 'NONE') &&
      structsIn(one.request).some(
        ({ groupId, partitions }) => groupId === '' || (Array.isArray(partitions) && partitions.includes(-1))
      )
  },
  {
    here: 'A share session belongs to its principal, has at most 10,000 partitions, and ignores `MinBytes`',
    kafka: 'Any user who may read the group can use a session. A fetch waits for `MinBytes`',
    why: "A user must not be able to acknowledge another user's records. Locks would be running during the wait",
    cost:
      'With a high `fetch.min.bytes`, responses are smaller and more frequent. A member that is assigned more than ' +
      '10,000 partitions on one broker receives nothing from that broker'
  },
  {
    here: '`share.partition.max.record.locks` limits the number of unfinished records',
    kafka: 'Limits the span from the oldest unfinished offset to the newest delivered one',
    why: 'One slow record must not stall its partition',
    cost: 'None'
  },
  {
    here:
      'A record is finished only after its [dead letter](queues.md#dead-letters) has been written. Whoever sets the ' +
      'dead-letter topic needs permission to write to it',
    kafka:
      'The record is dropped if the write fails. The topic needs a name prefix and ' +
      '`errors.deadletterqueue.group.enable=true`',
    why: 'Dead letters must not be lost',
    cost: 'While the topic cannot be written, dead records count toward `share.partition.max.record.locks`'
  },
  {
    rank: 'unspecified',
    here: 'In ShareFetch and ShareAcknowledge responses, `CurrentLeader` is -1 unless it names a new leader',
    kafka: 'The id and the epoch are 0',
    why: 'After an error, older releases of franz-go take any other id for the new leader',
    cost: 'None',
    allows: ({ api, kafka, path, weir }) =>
      api.startsWith('Share') && path.includes('.currentLeader.') && kafka === 0 && weir === -1
  },
  {
    here:
      'A dead letter has the headers of the original record, and four more `__dlq.errors` headers. Its ' +
      'key and value are copied by default',
    kafka: 'The original headers are dropped. `errors.deadletterqueue.copy.record.enable` is false by default',
    why: 'A dead letter must be usable after the original record has been deleted',
    cost: 'Dead letters are larger',
    allows: ({ api, kafka, weir }) =>
      api === 'Fetch' &&
      kafka === undefined &&
      isStruct(weir) &&
      /^__dlq\.errors\.(topic\.id|worker|timestamp|content)$/.test(weir['key'] as string)
  }
]
