// Handlers for Produce and InitProducerId.

import { yieldToEventLoop, noop } from '../../../src/lib/base/async.ts'
import { ErrorCode, fault, valueOf, weirError, WeirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { free } from '../../../src/lib/base/free.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { initProducerId, produce as produceApi } from '../../../src/lib/kafka/messages/record-messages.ts'
import type { Received } from '../../../src/lib/kafka/schema.ts'
import type { Timers } from '../../../src/lib/ports.ts'
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  batchBytes,
  codecOf,
  isTransactional,
  magic
} from '../../../src/lib/records/batch.ts'
import { checkSingleBatch } from '../../../src/lib/records/validate.ts'
import type { ProducerIdManager } from '../../cluster/producer-id-manager.ts'
import { authorizeAndFindLeader } from '../../replica/lookup.ts'
import {
  isVerificationFault,
  MISSING_TRANSACTIONAL_ID,
  produce,
  type ProduceDependencies,
  type ProduceOutcome,
  type ProducePartition
} from '../../replica/produce/produce.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { adminTimeoutMs, messageOf } from './admin-requests.ts'
import { CloseConnection, handler, NO_RESPONSE, type ApiHandler, type ConnectionContext } from './dispatch.ts'
import { leaderEndpoints, newLeaderOf } from './endpoints.ts'
import { mapPartitions } from './paced-lists.ts'
import { pacer } from './paced-handler.ts'
import { MS_PER_PERCENT } from './request-meter.ts'

type KafkaProduceRequest = Received<typeof produceApi.request>

const TIMEOUT_MS_MAX = 300_000
/**
 * The timeout for allocating a producer id. It is short because the connection serves no other request in the meantime,
 * and clients retry anyway.
 */
const PRODUCER_ID_TIMEOUT_MS = 2_000
const ZSTD = 4
/** The first Produce version in which the leader adds the partition to the transaction (KIP-890). */
const IMPLICIT_ADD_PARTITIONS_FROM = 12
/** The first Produce version that allows zstd compression (KIP-110). */
const ZSTD_FROM = 7
/** The first Produce version that identifies topics by id (KIP-516). */
const IDS_FROM = 13
/** The last Produce version of KafkaJS, which builds a batch again for each retry. Nothing else identifies it. */
const REBUILDS_UNTIL = 7
/** The work in one event loop iteration. One unit of work is an append to a log that already has records. */
const WORK_PER_TURN = 1_000
/** The first append to a log creates its index files. */
const FIRST_APPEND_WORK = 10
/** A request above `UNPACED_BYTES_MAX` is appended in chunks of about this size. */
const BYTES_PER_TURN = 1024 * 1024
const UNPACED_BYTES_MAX = 8 * 1024 * 1024
const NO_BYTES = new Uint8Array(0)
/** The errors for which Kafka does not report the log start offset. */
const WITHOUT_LOG_START: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.INVALID_REQUIRED_ACKS
])

export function produceHandler(deps: ProduceDependencies): ApiHandler {
  return handler(produceApi, async (request, { version, client, frame, isLarge, timers }) => {
    checkTransactionalId(deps, client.principal, request)
    const all = !isLarge
      ? partitionsOf(deps, request, version)
      : await mapPartitions(
          request.topicData,
          ({ partitionData }) => partitionData,
          (one, topic) => toPartition(deps, topic, one, version),
          pacer(timers)
        )
    const verifyOnly = version < IMPLICIT_ADD_PARTITIONS_FROM
    const timeoutMs = Math.min(adminTimeoutMs(request.timeoutMs), TIMEOUT_MS_MAX)
    const append = (partitions: readonly ProducePartition[]) =>
      new Promise<ProduceOutcome[]>((resolve) => {
        produce(
          deps,
          {
            principal: client.principal,
            clientId: client.clientId,
            isKafka: true,
            origin: version <= REBUILDS_UNTIL ? 'rebuildingClient' : 'client',
            acks: request.acks,
            timeoutMs,
            partitions,
            transaction:
              request.transactionalId === null
                ? undefined
                : { transactionalId: request.transactionalId, verifyOnly, startsAtZero: !verifyOnly }
          },
          resolve
        )
      })
    const appendChunk = (partitions: readonly ProducePartition[]) => {
      const startedMs = deps.clock.monotonicMs()
      const appended = append(partitions)
      // Only the timers of a large request charge later iterations to the quota.
      if (!isLarge)
        deps.quotas.record(client, 'request_percentage', (deps.clock.monotonicMs() - startedMs) / MS_PER_PERCENT)
      return appended
    }
    const isPaced = isLarge || frame.length > UNPACED_BYTES_MAX || exceedsOneTurn(deps, all)
    if (isPaced) client.suspendPipelining()
    client.countBatches(all.length)
    let outcomes: ProduceOutcome[]
    try {
      outcomes = await (isPaced ? appendInChunks(deps, timers, all, appendChunk) : append(all))
    } finally {
      client.countBatches(-all.length)
    }
    const failed = outcomes.find((outcome) => outcome.fault !== undefined)
    // Do not free the frame after an error. A batch that timed out may still be waiting for recompression or for the
    // transaction coordinator.
    if (failed === undefined) free(frame)
    if (request.acks !== 0) {
      const respond = (outcome: ProduceOutcome, index: number) => partitionResponse(deps, client, all[index]!, outcome)
      const responses = !isLarge
        ? outcomes.map(respond)
        : await pacer(timers)(outcomes.keys(), (index) => respond(outcomes[index]!, index))
      let next = 0
      return {
        responses: request.topicData.map(({ name, topicId, partitionData }) => ({
          name,
          topicId,
          partitionResponses: responses.slice(next, (next += partitionData.length))
        })),
        nodeEndpoints: failed && leaderEndpoints(outcomes, deps.image(), client)
      }
    }
    // With acks=0 there is no response: closing the connection is the only way to report an error.
    return failed === undefined
      ? NO_RESPONSE
      : new CloseConnection(`produce request with acks=0 failed: ${failed.fault!.message}`)
  })
}

function exceedsOneTurn(deps: ProduceDependencies, partitions: readonly ProducePartition[]): boolean {
  if (partitions.length * FIRST_APPEND_WORK <= WORK_PER_TURN) return false
  return partitions.reduce((work, one) => work + appendWork(deps, one), 0) > WORK_PER_TURN
}

function appendWork(deps: ProduceDependencies, { partition, topic }: ProducePartition): number {
  const log = deps.replicas.partition(deps.image().topicIdByName.get(topic) ?? '', partition)?.log
  return log !== undefined && log.logEndOffset === log.logStartOffset ? FIRST_APPEND_WORK : 1
}

/**
 * Appends each partition's batch in request order, processing one chunk of partitions per event loop iteration. All
 * chunks await replication concurrently.
 */
async function appendInChunks(
  deps: ProduceDependencies,
  timers: Timers,
  partitions: readonly ProducePartition[],
  append: (part: readonly ProducePartition[]) => Promise<ProduceOutcome[]>
): Promise<ProduceOutcome[]> {
  const parts: Promise<ProduceOutcome[]>[] = []
  for (let at = 0; at < partitions.length;) {
    const from = at
    for (let bytes = 0, work = 0; at < partitions.length && bytes < BYTES_PER_TURN && work < WORK_PER_TURN; at++) {
      work += appendWork(deps, partitions[at]!)
      const { batch } = partitions[at]!
      if (batch instanceof Uint8Array) bytes += batch.length
    }
    await yieldToEventLoop(timers)
    const part = append(partitions.slice(from, at))
    // Avoid an unhandled rejection. `Promise.all` below rethrows the error.
    part.catch(noop)
    parts.push(part)
  }
  return (await Promise.all(parts)).flat()
}

function partitionsOf(
  deps: ProduceDependencies,
  { topicData }: KafkaProduceRequest,
  version: number
): ProducePartition[] {
  const partitions: ProducePartition[] = []
  for (const topic of topicData) {
    for (const one of topic.partitionData) partitions.push(toPartition(deps, topic, one, version))
  }
  return partitions
}

function toPartition(
  deps: ProduceDependencies,
  requested: KafkaProduceRequest['topicData'][number],
  { index, records }: KafkaProduceRequest['topicData'][number]['partitionData'][number],
  version: number
): ProducePartition {
  const bytes = records ?? NO_BYTES
  const batch = envelopeFault(bytes, version) ?? bytes
  const topicId = version >= IDS_FROM ? requested.topicId : undefined
  const topic = topicId === undefined ? requested.name : (deps.image().topics.get(topicId)?.name ?? topicId)
  return { topic, topicId, partition: index, leaderEpoch: -1, batch, rejectedBytes: bytes.length }
}

/** True if `records` starts with a complete batch in message format v2. Otherwise its attributes are meaningless. */
function startsWithBatch(records: Uint8Array): boolean {
  if (records.length < BATCH_HEADER_BYTES || magic(records) !== BATCH_MAGIC) return false
  const size = batchBytes(records)
  return size >= BATCH_HEADER_BYTES && size <= records.length
}

/** Performs the batch checks that Kafka runs before it accesses the log or validates `acks`. */
function envelopeFault(records: Uint8Array, version: number): Fault | undefined {
  if (records.length < BATCH_HEADER_BYTES) {
    return fault(
      'INVALID_RECORD',
      `record batch of ${records.length} bytes is shorter than the ${BATCH_HEADER_BYTES}-byte batch header`
    )
  }
  if (version < ZSTD_FROM && startsWithBatch(records) && codecOf(records) === ZSTD) {
    return fault('UNSUPPORTED_COMPRESSION_TYPE', `zstd requires Produce v${ZSTD_FROM} or later, got v${version}`)
  }
  return checkSingleBatch(records)
}

/**
 * Throws if the request has a transactional batch without an authorized transactional id. As in Kafka, this fails the
 * whole request.
 */
function checkTransactionalId(
  { access }: ProduceDependencies,
  principal: Principal,
  { topicData, transactionalId }: KafkaProduceRequest
): void {
  const hasTransaction = topicData.some(({ partitionData }) =>
    partitionData.some(({ records }) => records !== null && startsWithBatch(records) && isTransactional(records))
  )
  if (!hasTransaction) return
  const denied =
    transactionalId === null
      ? MISSING_TRANSACTIONAL_ID
      : access.authorize(principal, 'addPartitionsToTransaction', transactionalId)
  if (denied !== undefined) throw new WeirError(denied)
}

function partitionResponse(
  deps: ProduceDependencies,
  client: ConnectionContext,
  requested: ProducePartition,
  outcome: ProduceOutcome
) {
  const { batch, partition: index } = requested
  const { fault: failed, baseOffset, logAppendTimeMs, logStartOffset } = outcome
  if (failed === undefined) return { index, errorCode: 0, baseOffset, logAppendTimeMs, logStartOffset }
  const hasStart = failed !== batch && !isVerificationFault(failed) && !WITHOUT_LOG_START.has(failed.code)
  return {
    index,
    logStartOffset: hasStart ? logStartOffsetOf(deps, client.principal, requested) : -1,
    ...errorResult(failed, newLeaderOf(failed, deps.image(), client))
  }
}

/**
 * Returns the log start offset. After UNKNOWN_PRODUCER_ID, a Java producer retries until a response includes this
 * offset.
 */
function logStartOffsetOf(deps: ProduceDependencies, principal: Principal, requested: ProducePartition): number {
  const found = authorizeAndFindLeader(deps, principal, 'produce', requested)
  return found.ok ? found.value.log.logStartOffset : -1
}

function errorResult(failed: Fault, leader: Fault['leader']) {
  return {
    errorCode: failed.code,
    baseOffset: -1,
    errorMessage: messageOf(failed),
    recordErrors: (failed.records ?? []).map(({ index, message }) => ({
      batchIndex: index,
      batchIndexErrorMessage: message
    })),
    ...(leader === undefined ? {} : { currentLeader: { leaderId: leader.id, leaderEpoch: leader.leaderEpoch } })
  }
}

export function initProducerIdHandler(
  producerIds: ProducerIdManager,
  transactions: TransactionCoordinator
): ApiHandler {
  return handler(initProducerId, async (request, { client }) => {
    const { producerEpoch, producerId: previousId, transactionalId, transactionTimeoutMs } = request
    // Allocate the id before validating, so that an authorization error takes precedence over INVALID_REQUEST.
    const producerId = transactionalId === null ? await producerIds.next(client.principal, PRODUCER_ID_TIMEOUT_MS) : -1
    if ((previousId === -1) !== (producerEpoch === -1)) {
      throw weirError(
        'INVALID_REQUEST',
        `producer id (${previousId}) and epoch (${producerEpoch}) must both be set or both be -1`
      )
    }
    if (transactionalId !== null) {
      const previous = previousId === -1 ? undefined : { producerId: previousId, producerEpoch }
      const producer = valueOf(
        await transactions.initialize(transactionalId, transactionTimeoutMs, previous, client.principal)
      )
      return { errorCode: 0, ...producer }
    }
    return { errorCode: 0, producerId, producerEpoch: 0 }
  })
}
