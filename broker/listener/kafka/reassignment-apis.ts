// Handlers for AlterPartitionReassignments, ListPartitionReassignments and UnregisterBroker. As in Kafka, a reassignment
// starts immediately. Queued moves are listed as in progress, so that Kafka's tools wait for them and can cancel them.

import { listAllMoves } from '../../../src/base/move-pages.ts'
import {
  alterPartitionReassignments,
  listPartitionReassignments,
  unregisterBroker
} from '../../../src/kafka/messages/topic-messages.ts'
import { adminCaller, byTopic, errorFields, resultOf, type AdminDependencies } from './admin-requests.ts'
import { handler, type ApiHandler } from './dispatch.ts'
import { partitionsByTopic } from './distinct.ts'
import { faultResponse } from './error-responses.ts'
import { pacedHandler } from './paced-handler.ts'

/** A broker id that never exists, used to make the controller reject an assignment. */
const INVALID_BROKER_ID = -1
/** UnregisterBroker has no timeout field. */
const UNREGISTER_TIMEOUT_MS = 30_000

export function reassignmentHandlers({ calls, random, image }: AdminDependencies): readonly ApiHandler[] {
  return [
    handler(alterPartitionReassignments, async (request, { client }) => {
      const { topics, timeoutMs } = request
      // In the Kafka protocol, a null replica list cancels a reassignment. Weir's controller uses an empty list for
      // that purpose. Kafka treats an empty list as invalid, so replace an empty list with an invalid broker id.
      const moves = topics.flatMap(({ name: topic, partitions }) =>
        partitions.map(({ partitionIndex, replicas }) => ({
          topic,
          partition: partitionIndex,
          replicas: replicas?.length === 0 ? [INVALID_BROKER_ID] : [...(replicas ?? [])]
        }))
      )
      const started = await resultOf(
        calls.movePartitions({ partitions: moves, requestId: random.id() }, adminCaller(client, timeoutMs))
      )
      if (!started.ok) return faultResponse(alterPartitionReassignments, request, started.fault)
      const responses = byTopic(started.value.partitions, ({ partition, status }) => ({
        partitionIndex: partition,
        ...errorFields(status)
      }))
      return {
        errorCode: 0,
        errorMessage: null,
        responses: responses.map(([name, partitions]) => ({ name, partitions }))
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
