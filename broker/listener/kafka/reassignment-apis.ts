// Handlers for AlterPartitionReassignments, ListPartitionReassignments and UnregisterBroker. As in Kafka, a reassignment
// starts immediately. Queued moves are listed as in progress, so that Kafka's tools wait for them and can cancel them.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { listAllMoves } from '../../../src/lib/base/move-pages.ts'
import {
  alterPartitionReassignments,
  listPartitionReassignments,
  unregisterBroker
} from '../../../src/lib/kafka/messages/topic-messages.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import { originalReplicas } from '../../../src/lib/metadata/reassignment.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import { adminCaller, byTopic, errorFields, type AdminDependencies } from './admin-requests.ts'
import { handler, type ApiHandler } from './dispatch.ts'
import { partitionsByTopic } from './distinct.ts'
import { faultResponse } from './error-responses.ts'
import { pacedHandler } from './paced-handler.ts'
import { groupByTopic, mapPartitions } from './paced-lists.ts'

/** A broker id that never exists, used to make the controller reject an assignment. */
const INVALID_BROKER_ID = -1
/** UnregisterBroker has no timeout field. */
const UNREGISTER_TIMEOUT_MS = 30_000

export function reassignmentHandlers(
  { calls, random, image }: AdminDependencies,
  barrier: MetadataBarrier
): readonly ApiHandler[] {
  return [
    pacedHandler(alterPartitionReassignments, async (request, { client }, mapPaced) => {
      const { topics, timeoutMs, allowReplicationFactorChange } = request
      // In the Kafka protocol, a null replica list cancels a reassignment. Weir's controller uses an empty list for
      // that purpose. Kafka treats an empty list as invalid, so replace an empty list with an invalid broker id.
      const moves = await mapPartitions(
        topics,
        ({ partitions }) => partitions,
        ({ partitionIndex, replicas }, { name: topic }) => ({
          topic,
          partition: partitionIndex,
          replicas: replicas?.length === 0 ? [INVALID_BROKER_ID] : [...(replicas ?? [])]
        }),
        mapPaced
      )
      if (!allowReplicationFactorChange) await barrier.catchUp(client.principal)
      const errors = allowReplicationFactorChange
        ? []
        : await mapPaced(moves, (move) => checkReplicationFactor(image(), move))
      // Call the controller even if no move remains, because it authorizes the request.
      const allowed = moves.filter((_, at) => errors[at] === undefined)
      const started = await resultOf(
        calls.movePartitions({ partitions: allowed, requestId: random.id() }, adminCaller(client, timeoutMs))
      )
      if (!started.ok) return faultResponse(alterPartitionReassignments, request, started.fault)
      let next = 0
      const responses = await groupByTopic(
        moves,
        ({ partition }, at) => ({
          partitionIndex: partition,
          ...errorFields(errors[at] ?? started.value.partitions[next++]!.status)
        }),
        mapPaced
      )
      return {
        errorCode: 0,
        errorMessage: null,
        allowReplicationFactorChange,
        responses: await mapPaced(responses, ([name, partitions]) => ({ name, partitions }))
      }
    }),
    handler(unregisterBroker, async (request, { client }) => {
      const result = await resultOf(
        calls.unregisterBroker(
          { id: request.brokerId, requestId: random.id() },
          adminCaller(client, UNREGISTER_TIMEOUT_MS)
        )
      )
      return result.ok ? { errorCode: 0, errorMessage: null } : faultResponse(unregisterBroker, request, result.fault)
    }),
    pacedHandler(listPartitionReassignments, async (request, { client }, mapPaced) => {
      const { topics, timeoutMs } = request
      const requested = await partitionsByTopic(topics ?? [], (one) => [one.name, one.partitionIndexes], mapPaced)
      // Omit unknown topics. They have no reassignments, and the controller would reject them.
      const names = [...requested.keys()].filter((name) => image().topicIdByName.has(name))
      const caller = adminCaller(client, timeoutMs)
      const listed = await resultOf(listAllMoves((page) => calls.listMoves(page, caller), names))
      if (!listed.ok) return faultResponse(listPartitionReassignments, request, listed.fault)
      const isRequested = (topic: string, partition: number) =>
        topics === null || requested.get(topic)?.has(partition) === true
      const moves = byTopic(
        listed.value.filter(({ topic, partition }) => isRequested(topic, partition)),
        ({ partition, replicas, adding, removing }) => ({
          partitionIndex: partition,
          replicas,
          addingReplicas: adding,
          removingReplicas: removing
        })
      )
      return { errorCode: 0, errorMessage: null, topics: moves.map(([name, partitions]) => ({ name, partitions })) }
    })
  ]
}

/** Returns an error if a move changes the replication factor (KIP-860). Invalid moves are left to the controller. */
function checkReplicationFactor(
  image: MetadataImage,
  {
    topic,
    partition,
    replicas
  }: { readonly topic: string; readonly partition: number; readonly replicas: readonly number[] }
): Fault | undefined {
  const current = topicByName(image, topic)?.partitions[partition]
  const isValid = new Set(replicas).size === replicas.length && replicas.every((id) => image.brokers.has(id))
  if (current === undefined || replicas.length === 0 || !isValid) return undefined
  const factor = originalReplicas(current).length
  if (replicas.length === factor) return undefined
  return fault(
    'INVALID_REPLICATION_FACTOR',
    `the request does not allow changing the replication factor of ${topic}-${partition} from ${factor} to ${replicas.length}`
  )
}
