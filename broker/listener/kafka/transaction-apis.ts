// Handlers for the transactional producer APIs: AddPartitionsToTxn, AddOffsetsToTxn, EndTxn and TxnOffsetCommit.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { actionOf } from '../../../src/lib/access/operations.ts'
import { err, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  endTxn,
  txnOffsetCommit
} from '../../../src/lib/kafka/messages/transaction-messages.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type { InternalTopics } from '../../cluster/internal-topic-creator.ts'
import { coordinatorPartition } from '../../coordinator/coordinator-location.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { commitErrors, partitionError } from './commit-errors.ts'
import { handler, type ApiHandler } from './dispatch.ts'
import { groupByTopic, mapPartitions } from './paced-lists.ts'
import { pacedHandler } from './paced-handler.ts'
import { reducePartitions } from './reduced-partitions.ts'

export interface TransactionApiDependencies {
  readonly access: Access
  readonly groups: GroupCoordinator
  readonly internalTopics: InternalTopics
  readonly transactions: TransactionCoordinator
  readonly image: () => MetadataImage
}

/**
 * The first version of EndTxn and TxnOffsetCommit with KIP-890 behavior: EndTxn bumps the producer epoch, and
 * TxnOffsetCommit adds the offsets partition to the transaction.
 */
const TRANSACTION_V2_FROM = 5

export function transactionHandlers(deps: TransactionApiDependencies): readonly ApiHandler[] {
  return [
    addPartitionsToTxnHandler(deps),
    addOffsetsToTxnHandler(deps),
    endTxnHandler(deps),
    txnOffsetCommitHandler(deps)
  ]
}

function addPartitionsToTxnHandler(deps: TransactionApiDependencies): ApiHandler {
  return pacedHandler(addPartitionsToTxn, async (request, { client: { principal } }, mapPaced) => {
    const named = await mapPartitions(
      request.v3AndBelowTopics,
      ({ partitions }) => partitions,
      (partition, { name }) => ({ topic: name, partition }),
      mapPaced
    )
    const reduced = await reducePartitions(named, (one) => partitionError(deps, principal, one, 'produce'), mapPaced)
    const faults = await deps.transactions.addPartitions(
      request.v3AndBelowTransactionalId,
      {
        producerId: request.v3AndBelowProducerId,
        producerEpoch: request.v3AndBelowProducerEpoch
      },
      reduced.partitions,
      principal
    )
    const results = await groupByTopic(
      named,
      ({ partition }, index) => ({
        partitionIndex: partition,
        partitionErrorCode: faults[reduced.indexOf(index)]?.code ?? 0
      }),
      mapPaced
    )
    return {
      resultsByTopicV3AndBelow: await mapPaced(results, ([name, resultsByPartition]) => ({
        name,
        resultsByPartition
      }))
    }
  })
}

function addOffsetsToTxnHandler(deps: TransactionApiDependencies): ApiHandler {
  return handler(addOffsetsToTxn, async ({ groupId, transactionalId, ...producer }, { client: { principal } }) => {
    await deps.internalTopics.ensure(OFFSETS_TOPIC)
    const partition = coordinatorPartition(deps.image(), OFFSETS_TOPIC, groupId)
    const error =
      deps.access.authorize(principal, actionOf('AddOffsetsToTxn'), transactionalId) ??
      deps.access.authorize(principal, 'joinGroup', groupId) ??
      (partition === undefined
        ? OFFSETS_TOPIC_UNAVAILABLE
        : await deps.transactions.addOffsets(transactionalId, producer, partition, principal))
    return { errorCode: error?.code ?? 0 }
  })
}

function endTxnHandler(deps: TransactionApiDependencies): ApiHandler {
  return handler(endTxn, async ({ committed, transactionalId, ...producer }, { client, version }) => {
    const ended = await deps.transactions.end(
      transactionalId,
      {
        ...producer,
        isCommitted: committed,
        bumpsEpoch: version >= TRANSACTION_V2_FROM,
        fencesIfAborted: true
      },
      client.principal
    )
    return ended.ok ? { errorCode: 0, ...ended.value } : { errorCode: ended.fault.code }
  })
}

function txnOffsetCommitHandler(deps: TransactionApiDependencies): ApiHandler {
  return pacedHandler(txnOffsetCommit, async (request, { client, version }, mapPaced) => {
    const { producerEpoch, producerId, topics, transactionalId } = request
    const { clientId, principal } = client
    const offsets = await mapPartitions(
      topics,
      ({ partitions }) => partitions,
      (one, { name }) => ({
        topic: name,
        partition: one.partitionIndex,
        offset: one.committedOffset,
        leaderEpoch: one.committedLeaderEpoch,
        metadata: one.committedMetadata ?? ''
      }),
      mapPaced
    )
    const reduced = await reducePartitions(offsets, (one) => partitionError(deps, principal, one), mapPaced)
    const commit = { ...request, clientId, retentionTimeMs: -1, isTxnOffsetCommit: true, offsets: reduced.partitions }
    const denied =
      deps.access.authorize(principal, actionOf('TxnOffsetCommit'), transactionalId) ??
      deps.access.authorize(principal, 'commitOffsets', request.groupId)
    // A request without any valid partition must not start a transaction.
    const ownErrors = commit.offsets.map((offset) => partitionError(deps, principal, offset))
    const transaction = { transactionalId, verifyOnly: version < TRANSACTION_V2_FROM, producerId, producerEpoch }
    const codes =
      denied !== undefined
        ? []
        : !ownErrors.includes(undefined)
          ? commit.offsets.map(
              ({ topic }, index) =>
                // If access is denied, `authorize` records that in the audit log. `partitionError` does not.
                deps.access.authorize(principal, 'fetch', topic)?.code ?? ownErrors[index]
            )
          : commitErrors(
              deps,
              principal,
              commit.offsets,
              request.groupId === ''
                ? err('INVALID_GROUP_ID', 'the group id is empty')
                : await deps.groups.commit(commit, principal, transaction)
            )
    let next = 0
    const codeOfNext = () => denied?.code ?? codes[reduced.indexOf(next++)]!
    return {
      topics: await mapPaced(topics, ({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: codeOfNext() }))
      }))
    }
  })
}

const OFFSETS_TOPIC_UNAVAILABLE: Fault = fault(
  'COORDINATOR_NOT_AVAILABLE',
  'the offsets topic is not available yet',
  'retry'
)
