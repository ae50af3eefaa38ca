// Handlers for ElectLeaders, DeleteRecords and OffsetForLeaderEpoch.

import { ok, weirError, type Result } from '../../../src/lib/base/error-code.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import { deleteRecords, offsetForLeaderEpoch } from '../../../src/lib/kafka/messages/record-messages.ts'
import { electLeaders } from '../../../src/lib/kafka/messages/topic-messages.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { resultOf, type AdminCaller } from '../../cluster/admin-calls.ts'
import { authorizeAndFindLeader } from '../../replica/lookup.ts'
import { deleteRecordsBefore, type DeleteRecordsDependencies } from '../../replica/delete-records.ts'
import { adminCaller, errorFields, type AdminDependencies } from './admin-requests.ts'
import type { ApiHandler } from './dispatch.ts'
import { partitionsByTopic } from './distinct.ts'
import { faultResponse } from './error-responses.ts'
import { groupByTopic, mapPartitions } from './paced-lists.ts'
import { pacedHandler } from './paced-handler.ts'

const PREFERRED = 0
const UNCLEAN = 1
/** The number of elections per call to the controller, which processes each call in one event loop iteration. */
const ELECTIONS_PER_CALL = 1_000

export function partitionHandlers(deps: AdminDependencies & DeleteRecordsDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(electLeaders, async (request, { client }, mapPaced) => {
      const { electionType, topicPartitions, timeoutMs } = request
      if (electionType !== PREFERRED && electionType !== UNCLEAN) {
        throw weirError(
          'INVALID_REQUEST',
          `invalid election type ${electionType}: expected 0 (preferred) or 1 (unclean)`
        )
      }
      const unclean = electionType === UNCLEAN
      const partitions =
        topicPartitions === null
          ? electable(deps.image(), unclean)
          : await mapPartitions(
              [...(await partitionsByTopic(topicPartitions, (one) => [one.topic, one.partitions], mapPaced))],
              ([, indexes]) => [...indexes],
              (partition, [topic]) => ({ topic, partition }),
              mapPaced
            )
      const elected = await elect(deps, partitions, unclean, adminCaller(client, timeoutMs))
      if (!elected.ok) return faultResponse(electLeaders, request, elected.fault)
      const results = await groupByTopic(
        elected.value,
        ({ partition, status }) => ({ partitionId: partition, ...errorFields(status) }),
        mapPaced
      )
      return {
        errorCode: 0,
        replicaElectionResults: await mapPaced(results, ([topic, partitionResult]) => ({ topic, partitionResult }))
      }
    }),
    pacedHandler(deleteRecords, async ({ topics, timeoutMs }, { client }, mapPaced) => ({
      topics: await mapPaced(topics, async ({ name, partitions }) => ({
        name,
        partitions: await mapPaced(partitions, async ({ partitionIndex, offset }) => {
          const request = { topic: name, partition: partitionIndex, leaderEpoch: -1, beforeOffset: offset }
          const deleted = await deleteRecordsBefore(deps, request, adminCaller(client, timeoutMs))
          return deleted.ok
            ? { partitionIndex, lowWatermark: deleted.value.logStartOffset, errorCode: 0 }
            : { partitionIndex, lowWatermark: -1, errorCode: deleted.fault.code }
        })
      }))
    })),
    pacedHandler(offsetForLeaderEpoch, async ({ topics }, { client }, mapPaced) => ({
      topics: await mapPaced(topics, async ({ topic, partitions }) => ({
        topic,
        partitions: await mapPaced(partitions, ({ partition, currentLeaderEpoch, leaderEpoch }) => {
          const reader = deps.access.isAuthorized(client.principal, 'findAllEpochOffsets') ? NODE : client.principal
          const found = authorizeAndFindLeader(deps, reader, 'findOffsets', {
            topic,
            partition,
            leaderEpoch: currentLeaderEpoch
          })
          if (!found.ok) return { partition, errorCode: found.fault.code }
          const end = found.value.log.epochs.endOffsetFor(leaderEpoch)
          return end === undefined
            ? { partition, errorCode: 0 }
            : { partition, errorCode: 0, leaderEpoch: end.epoch, endOffset: end.endOffset }
        })
      }))
    }))
  ]
}

interface ElectionResult extends TopicPartition {
  readonly status: Parameters<typeof errorFields>[0]
}

/**
 * Runs the elections in batches. If a batch other than the first fails, the earlier results are kept and all remaining
 * partitions get the error.
 */
async function elect(
  { calls, random }: AdminDependencies,
  partitions: readonly TopicPartition[],
  unclean: boolean,
  caller: AdminCaller
): Promise<Result<ElectionResult[]>> {
  const elections: ElectionResult[] = []
  for (let at = 0; at === 0 || at < partitions.length; at += ELECTIONS_PER_CALL) {
    const elected = await resultOf(
      calls.electLeaders(
        { partitions: partitions.slice(at, at + ELECTIONS_PER_CALL), unclean, requestId: random.id() },
        caller
      )
    )
    if (!elected.ok) {
      return at === 0
        ? elected
        : ok(
            elections.concat(
              partitions.slice(at).map(({ partition, topic }) => ({ topic, partition, status: elected.fault }))
            )
          )
    }
    elections.push(...elected.value.partitions)
  }
  return ok(elections)
}

/**
 * Returns the partitions that need an election: those without a leader if `unclean`, and otherwise those that are not
 * led by their preferred replica.
 */
function electable(image: MetadataImage, unclean: boolean) {
  const found: { topic: string; partition: number }[] = []
  for (const { name, partitions } of image.topics.values()) {
    for (const [partition, { leader, replicas }] of partitions.entries()) {
      // Naming the partition would make a standby its leader.
      if (!unclean && image.brokers.get(replicas[0]!)?.intent === 'standby') continue
      if (unclean ? leader < 0 : leader !== replicas[0]) found.push({ topic: name, partition })
    }
  }
  return found
}
