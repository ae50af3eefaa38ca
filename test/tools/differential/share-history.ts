// Derives from a conversation which records of a share partition have been acquired, acknowledged or deleted.

import { AcknowledgeTypeCode, ShareSessionEpoch } from '../../../src/lib/kafka/share-protocol.ts'
import type { Difference } from './compare.ts'
import { callsOf, structsIn } from './difference-patterns.ts'
import { isStruct, type Struct } from './script.ts'

/** An offset that no conversation writes. */
export const BEYOND_LOG = 1_000
const DEFAULT_LOCK_MS = 30_000

export const isSuccess = ({ errorCode }: Struct) => errorCode === 0
const isAcknowledged = ({ errorCode, acknowledgeErrorCode = errorCode }: Struct) => acknowledgeErrorCode === 0

/** Returns the structs that a message has for one topic. */
export function itemsOf(message: Struct, topicId: unknown): Struct[] {
  return structsIn(structsIn(message).filter((one) => one['topicId'] === topicId))
}

/** Returns the result of the last successful DeleteRecords request for a partition. */
export function lastTrimOf(
  history: Difference['history'],
  topicId: unknown,
  partitionIndex: unknown
): Struct | undefined {
  const topics = structsIn(callsOf(history, 'CreateTopics', 'DeleteRecords').map(({ response }) => response))
  const created = topics.findIndex((topic) => topic['topicId'] === topicId)
  if (created < 0) return undefined
  // The name refers to this topic only from its creation until it is re-created.
  const later = topics.slice(created + 1).filter(({ name }) => name === topics[created]!['name'])
  const recreated = later.findIndex((topic) => 'topicId' in topic && isSuccess(topic))
  const trims = structsIn(recreated < 0 ? later : later.slice(0, recreated))
  return trims.findLast((one) => isSuccess(one) && one['partitionIndex'] === partitionIndex)
}

/** Returns the structs that the request has for the partition that differs. */
export function sentForPartition({ kafkaParents, request }: Difference): Struct[] {
  const [partition, topic] = kafkaParents
  const topicKey = topic !== undefined && 'topicName' in topic ? 'topicName' : 'topicId'
  const topics = structsIn(request).filter((one) => topicKey in one && one[topicKey] === topic?.[topicKey])
  return structsIn(structsIn(topics).filter((one) => one['partitionIndex'] === partition!['partitionIndex']))
}

export function acknowledgesTwice(one: Difference): boolean {
  return sentForPartition(one).some((partition) => {
    const [first, second] = structsIn(partition['acknowledgementBatches'])
    return second !== undefined && first!['lastOffset'] === second['firstOffset']
  })
}

/** Returns the structs that a message has for the partition that differs. */
function partitionItemsOf({ kafkaParents: [partition, topic] }: Difference, message: Struct): Struct[] {
  return structsIn(
    itemsOf(message, topic?.['topicId']).filter((one) => one['partitionIndex'] === partition!['partitionIndex'])
  )
}

const contains = ({ firstOffset, lastOffset }: Struct, offset: number) =>
  Number(firstOffset) <= offset && offset <= Number(lastOffset)

/** True if an acknowledgement ends in the part of a fetched batch that no member has acquired. */
export function endsInUnacquiredPart(one: Difference): boolean {
  const fetched = callsOf(one.history, 'ShareFetch').flatMap(({ response }) => partitionItemsOf(one, response))
  return sentForPartition(one).some(
    ({ lastOffset: end }) =>
      !fetched.some(({ lastOffset }) => Number(end) <= Number(lastOffset)) &&
      fetched.some(({ baseOffset, lastOffsetDelta }) => Number(end) <= Number(baseOffset) + Number(lastOffsetDelta))
  )
}

/**
 * Returns the member that last acquired `offset`, unless it has since acknowledged it, closed its session or
 * disconnected.
 */
function holderOf(one: Difference, offset: number): unknown {
  let holder: unknown
  let connection: string | undefined
  for (const { outcome: response, step } of one.history) {
    if (step.kind === 'close' && step.connection === connection) holder = undefined
    if (!('api' in step) || !/^Share(Fetch|Acknowledge)$/.test(step.api)) continue
    if (!isStruct(response) || !isSuccess(response)) continue
    const { request } = step
    const results = partitionItemsOf(one, response)
    const isSettled =
      results.some(isAcknowledged) &&
      request['isRenewAck'] !== true &&
      partitionItemsOf(one, request).some((range) => contains(range, offset))
    if (request['memberId'] === holder && (isSettled || request['shareSessionEpoch'] === ShareSessionEpoch.CLOSE))
      holder = undefined
    if (results.some((range) => contains(range, offset))) {
      holder = request['memberId']
      connection = step.connection
    }
  }
  return holder
}

/** Returns the request's acknowledgement batches, or none if they are malformed or include a renewal. */
export function validBatchesOf(one: Difference): Struct[] {
  const batches = sentForPartition(one).filter((batch) => 'acknowledgeTypes' in batch)
  const isValid = batches.every(({ acknowledgeTypes, firstOffset, lastOffset }, index) => {
    const types = acknowledgeTypes as number[]
    const size = Number(lastOffset) - Number(firstOffset) + 1
    return (
      size > 0 &&
      (types.length === 1 || types.length === size) &&
      types.every((type) => type >= 0 && type < AcknowledgeTypeCode.RENEW) &&
      (index === 0 || Number(firstOffset) > Number(batches[index - 1]!['lastOffset']))
    )
  })
  return isValid ? batches : []
}

export const endsBeyondLog = ({ lastOffset }: Struct) => Number(lastOffset) >= BEYOND_LOG

/** Returns the log start offset of the partition that differs. */
function logStartOf({ history, kafkaParents: [partition, topic] }: Difference): number {
  return Number(lastTrimOf(history, topic?.['topicId'], partition!['partitionIndex'])?.['lowWatermark'] ?? 0)
}

const offsetsBefore = (end: number) => Array.from({ length: end }, (_, offset) => offset)

/** Returns the offsets in `batches` that the member does not hold, or none if a batch ends beyond the log. */
function unheldOffsets(one: Difference, batches: readonly Struct[]): number[] {
  return offsetsBefore(batches.some(endsBeyondLog) ? 0 : BEYOND_LOG).filter(
    (offset) => batches.some((range) => contains(range, offset)) && holderOf(one, offset) !== one.request['memberId']
  )
}

/** True if `batches` include records that the member does not hold, all of which have been deleted. */
export function lacksOnlyDeleted(one: Difference, batches: readonly Struct[]): boolean {
  return (unheldOffsets(one, batches).at(-1) ?? Infinity) < logStartOf(one)
}

/** Returns the value that the conversation last gave to a group setting. */
function settingOf({ history }: Difference, name: string): unknown {
  return structsIn(callsOf(history, 'IncrementalAlterConfigs')).findLast((one) => one['name'] === name)?.['value']
}

/** True if the conversation has slept long enough for a lock to expire. */
function mayHaveExpired(one: Difference): boolean {
  const sleptMs = one.history.reduce((sum, { step }) => sum + (step.kind === 'sleep' ? step.ms : 0), 0)
  return sleptMs >= Number(settingOf(one, 'share.record.lock.duration.ms') ?? DEFAULT_LOCK_MS)
}

/** True if a member has successfully acknowledged `offset` with a type that ends its delivery. */
function isFinished(one: Difference, offset: number): boolean {
  return callsOf(one.history, 'ShareFetch', 'ShareAcknowledge')
    .filter(({ response }) => partitionItemsOf(one, response).some(isAcknowledged))
    .flatMap(({ request }) => partitionItemsOf(one, request).filter((range) => contains(range, offset)))
    .some(({ acknowledgeTypes, firstOffset }) => {
      const types = acknowledgeTypes as number[]
      const type = types[offset - Number(firstOffset)] ?? types[0]
      return type !== AcknowledgeTypeCode.RELEASE && type !== AcknowledgeTypeCode.RENEW
    })
}

/** True if an acknowledgement ends after the last delivered offset, and every delivered record is finished or deleted. */
export function endsBeyondFinished(one: Difference): boolean {
  const fetched = callsOf(one.history, 'ShareFetch').flatMap(({ response }) => partitionItemsOf(one, response))
  const delivered = offsetsBefore(BEYOND_LOG).filter((offset) => fetched.some((range) => contains(range, offset)))
  return (
    validBatchesOf(one).some(({ lastOffset }) => Number(lastOffset) > (delivered.at(-1) ?? Infinity)) &&
    delivered.every(
      (offset) => isFinished(one, offset) || (offset < logStartOf(one) && holderOf(one, offset) === undefined)
    )
  )
}

/**
 * True if the member acknowledges a record that a fetch skipped after an abort, and all records that it does not hold
 * precede the unfinished ones.
 */
export function acknowledgesAborted(one: Difference): boolean {
  const unheld = unheldOffsets(one, validBatchesOf(one))
  const acquired = callsOf(one.history, 'ShareFetch').flatMap(({ response }) => partitionItemsOf(one, response))
  const isSkipped = (offset: number) =>
    !acquired.some((range) => contains(range, offset)) &&
    acquired.some(({ firstOffset }) => Number(firstOffset) > offset)
  return (
    settingOf(one, 'share.isolation.level') === 'read_committed' &&
    callsOf(one.history, 'EndTxn').some(
      ({ request, response }) => request['committed'] === false && isSuccess(response)
    ) &&
    unheld.some(isSkipped) &&
    offsetsBefore(unheld.at(-1)! + 1)
      .slice(logStartOf(one))
      .every((offset) => isSkipped(offset) || isFinished(one, offset))
  )
}

/** True if renewals are disabled, and the request renews only deleted records of the partition. */
export function renewsDeletedWhileDisabled(one: Difference): boolean {
  const renewals = sentForPartition(one).filter(
    ({ acknowledgeTypes: types }) => Array.isArray(types) && types.includes(AcknowledgeTypeCode.RENEW)
  )
  return (
    settingOf(one, 'share.renew.acknowledge.enable') === 'false' &&
    renewals.length > 0 &&
    renewals.every(({ lastOffset }) => Number(lastOffset) < logStartOf(one))
  )
}

/** True if the start offset or the lag differs exactly by the deleted records that are still locked. */
export function countsLockedDeleted(one: Difference): boolean {
  const locked = offsetsBefore(logStartOf(one)).filter((offset) => holderOf(one, offset) !== undefined)
  return (
    !mayHaveExpired(one) &&
    Number(one.kafkaParents[0]!['startOffset']) >= logStartOf(one) &&
    (one.path.endsWith('.lag') ? one.weir === Number(one.kafka) + locked.length : one.weir === locked[0])
  )
}
