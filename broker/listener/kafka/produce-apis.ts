// Produce and InitProducerId.

import { fault, valueOf, weirError, type Fault } from '../../../src/base/error-code.ts'
import { free } from '../../../src/base/free.ts'
import type { Principal } from '../../../src/base/principal.ts'
import { initProducerId, produce as produceApi } from '../../../src/kafka/messages/record-messages.ts'
import type { Received } from '../../../src/kafka/schema.ts'
import { BATCH_HEADER_BYTES, codecOf } from '../../../src/records/batch.ts'
import type { ProducerIdManager } from '../../cluster/producer-id-manager.ts'
import { findLeader } from '../../replica/lookup.ts'
import { produce, type ProduceNeeds, type ProduceOutcome, type ProducePartition } from '../../replica/produce.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { adminTimeoutMs, messageOf } from './admin-requests.ts'
import { CloseConnection, handler, NO_RESPONSE, type Handler } from './dispatch.ts'
import { leaderEndpoints } from './endpoints.ts'

type ProduceRequest = Received<typeof produceApi.request>

const TIMEOUT_MS_MAX = 300_000
/** Short, since no other request of the connection is served meanwhile. Clients retry. */
const PRODUCER_ID_TIMEOUT_MS = 2_000
const ZSTD = 4
/** First version in which the leader adds the partition to the transaction (KIP-890). */
const JOINING_FROM = 12
/** First version of Produce that may carry zstd: consumers of that age cannot read it. */
const ZSTD_FROM = 7
const NO_BYTES = new Uint8Array(0)

export function produceHandler(needs: ProduceNeeds): Handler {
  return handler(produceApi, async (request, { version, client, frame }) => {
    const partitions = partitionsOf(request, version)
    const timeoutMs = Math.min(adminTimeoutMs(request.timeoutMs), TIMEOUT_MS_MAX)
    const outcomes = await new Promise<ProduceOutcome[]>((resolve) => {
      produce(needs, {
        principal: client.principal, clientId: client.clientId, acks: request.acks, timeoutMs, partitions,
        transaction: request.transactionalId === null ? undefined
          : { transactionalId: request.transactionalId, joins: version >= JOINING_FROM }
      }, resolve)
    })
    const failed = outcomes.find((outcome) => outcome.fault !== undefined)
    // After a timeout a batch may still wait for its compression or its transaction.
    if (failed === undefined) free(frame)
    if (request.acks !== 0) {
      return {
        responses: responsesOf(needs, client.principal, request, outcomes),
        nodeEndpoints: leaderEndpoints(outcomes, needs.image(), client) }
    }
    // With acks=0 there is no response: closing the connection is the only way to report an error.
    return failed === undefined ? NO_RESPONSE : new CloseConnection(`produce with acks=0: ${failed.fault!.message}`)
  })
}

function partitionsOf({ topicData }: ProduceRequest, version: number): ProducePartition[] {
  const partitions: ProducePartition[] = []
  for (const { name, partitionData } of topicData) {
    for (const { index, records } of partitionData) {
      const batch = tooNew(records, version) ?? records ?? NO_BYTES
      partitions.push({ topic: name, partition: index, leaderEpoch: -1, batch })
    }
  }
  return partitions
}

function tooNew(records: Uint8Array | null, version: number): Fault | undefined {
  if (version >= ZSTD_FROM || records === null || records.length < BATCH_HEADER_BYTES) return undefined
  if (codecOf(records) !== ZSTD) return undefined
  return fault('UNSUPPORTED_COMPRESSION_TYPE', `zstd in Produce v${version}: it is taken from v${ZSTD_FROM} on`)
}

function responsesOf(
  needs: ProduceNeeds, who: Principal, { topicData }: ProduceRequest, outcomes: readonly ProduceOutcome[]) {
  let next = 0
  return topicData.map(({ name, partitionData }) => ({
    name,
    partitionResponses: partitionData.map(({ index }) => {
      const { fault: failed, baseOffset, logAppendTimeMs, logStartOffset } = outcomes[next++]!
      return failed === undefined ? { index, errorCode: 0, baseOffset, logAppendTimeMs, logStartOffset }
        : { index, logStartOffset: startOf(needs, who, name, index), ...refusal(failed) }
    })
  }))
}

/** After an unknown producer id, a Java producer retries until a response has the log start offset. */
function startOf(needs: ProduceNeeds, who: Principal, topic: string, partition: number): number {
  const found = findLeader(needs, who, 'produce', { topic, partition, leaderEpoch: -1 })
  return found.ok ? found.value.log.logStartOffset : -1
}

function refusal(failed: Fault) {
  const { leader } = failed
  return {
    errorCode: failed.code, baseOffset: -1, errorMessage: messageOf(failed),
    recordErrors: (failed.records ?? []).map(({ index, message }) => ({
      batchIndex: index, batchIndexErrorMessage: message })),
    ...(leader === undefined ? {} : { currentLeader: { leaderId: leader.id, leaderEpoch: leader.leaderEpoch } })
  }
}

export function initProducerIdHandler(producerIds: ProducerIdManager, transactions: TransactionCoordinator): Handler {
  return handler(initProducerId, async (request, { client }) => {
    const { producerEpoch, producerId: before, transactionalId, transactionTimeoutMs } = request
    if ((before === -1) !== (producerEpoch === -1)) {
      throw weirError('INVALID_REQUEST', `producer id ${before} with epoch ${producerEpoch}: give both, or neither`)
    }
    if (transactionalId !== null) {
      const former = before === -1 ? undefined : { producerId: before, producerEpoch }
      const producer = valueOf(await transactions.initialize(
        transactionalId, transactionTimeoutMs, former, client.principal))
      return { errorCode: 0, ...producer }
    }
    const producerId = await producerIds.next(client.principal, PRODUCER_ID_TIMEOUT_MS)
    return { errorCode: 0, producerId, producerEpoch: 0 }
  })
}
