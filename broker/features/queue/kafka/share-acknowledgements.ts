// Validates and applies the acknowledgements in a ShareFetch or ShareAcknowledge request.

import { err, ErrorCode, ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import type { shareAcknowledge } from '../../../../src/lib/kafka/messages/share-fetch-messages.ts'
import type { Received } from '../../../../src/lib/kafka/schema.ts'
import { authorizeAndFindLeader, type LookupDependencies } from '../../../replica/lookup.ts'
import type { Acknowledgement, AcknowledgeType, PartitionId, ShareConsumer } from '../share-types.ts'
import { partitionKey } from './share-sessions.ts'

type Topics = Received<typeof shareAcknowledge.request>['topics']
type Batch = Topics[number]['partitions'][number]['acknowledgementBatches'][number]

export interface RequestedPartition extends PartitionId {
  readonly batches: Batch[]
}

/** Indexed by `AcknowledgeTypeCode`. */
const TYPES: readonly AcknowledgeType[] = ['gap', 'accept', 'release', 'reject', 'renew']
const NOT_LEADER: ReadonlySet<number> = new Set([ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.LEADER_NOT_AVAILABLE])

/** Lists the partitions of a request. A partition that is listed twice gets the acknowledgements of both entries. */
export function requestedPartitions(topics: Topics): RequestedPartition[] {
  const requested = new Map<string, RequestedPartition>()
  for (const { partitions, topicId } of topics) {
    for (const { acknowledgementBatches, partitionIndex: partition } of partitions) {
      const key = partitionKey({ topicId, partition })
      const entry = getOrCreate(requested, key, () => ({ topicId, partition, batches: [] }))
      for (const batch of acknowledgementBatches) entry.batches.push(batch)
    }
  }
  return [...requested.values()]
}

export interface AcknowledgeContext {
  readonly consumer: ShareConsumer
  readonly principal: Principal
  readonly isRenewAck: boolean
}

/**
 * Applies one partition's acknowledgements synchronously, and resolves when they are durable. If several things are
 * wrong, the error is the one that Kafka reports.
 */
export function acknowledge(
  deps: LookupDependencies,
  { consumer, isRenewAck, principal }: AcknowledgeContext,
  { batches, partition, topicId }: RequestedPartition
): Promise<Fault | undefined> | Fault | undefined {
  const acks = parseBatches(batches, isRenewAck)
  if (acks.ok && acks.value.length > 0) return consumer.acknowledge(principal, { topicId, partition }, acks.value)
  const topic = deps.image().topics.get(topicId)?.name
  if (!acks.ok && acks.fault.code === ErrorCode.INVALID_REQUEST && topic !== undefined) return acks.fault
  const found = authorizeAndFindLeader(deps, principal, 'fetch', {
    topic: topic ?? '',
    topicId,
    partition,
    leaderEpoch: -1
  })
  if (acks.ok) return found.ok || NOT_LEADER.has(found.fault.code) ? undefined : found.fault
  return found.ok ? acks.fault : found.fault
}

/** Converts Kafka's batches, which have one type or one type per offset, to ranges of one type. */
function parseBatches(batches: readonly Batch[], isRenewAck: boolean): Result<Acknowledgement[]> {
  const acks: { first: number; last: number; type: AcknowledgeType }[] = []
  let repeated: number | undefined
  for (const batch of batches) {
    const { acknowledgeTypes: codes, firstOffset, lastOffset } = batch
    const previousLast = acks.at(-1)?.last
    const problem = findProblem(batch, previousLast ?? -1, isRenewAck)
    if (problem !== undefined) {
      return err('INVALID_REQUEST', `invalid acknowledgement of offsets ${firstOffset} to ${lastOffset}: ${problem}`)
    }
    if (firstOffset === previousLast) repeated = firstOffset
    for (const [index, code] of codes.entries()) {
      const first = firstOffset + index
      const type = TYPES[code]!
      const previous = acks.at(-1)
      const last = codes.length === 1 ? lastOffset : first
      if (previous?.type === type && previous.last === first - 1) previous.last = last
      else acks.push({ first, last, type })
    }
  }
  // Kafka's validation lets batches share one offset, whose second acknowledgement then fails.
  return repeated === undefined ? ok(acks) : err('INVALID_RECORD_STATE', `offset ${repeated} is acknowledged twice`)
}

function findProblem(batch: Batch, previousLast: number, isRenewAck: boolean): string | undefined {
  const { acknowledgeTypes: codes, firstOffset, lastOffset } = batch
  const offsets = lastOffset - firstOffset + 1
  if (offsets < 1) return 'the first offset is greater than the last'
  if (firstOffset < previousLast) return 'the batches must be in ascending order and must not overlap'
  if (codes.length !== 1 && codes.length !== offsets) return `expected 1 or ${offsets} types, got ${codes.length}`
  const unknown = codes.find((code) => TYPES[code] === undefined)
  if (unknown !== undefined) return `unknown type ${unknown}`
  const renews = codes.some((code) => TYPES[code] === 'renew')
  return renews && !isRenewAck ? 'the type RENEW needs version 2 and IsRenewAck' : undefined
}
