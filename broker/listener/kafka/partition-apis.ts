// ElectLeaders, DeleteRecords and OffsetForLeaderEpoch.

import { weirError } from '../../../src/base/error-code.ts'
import { deleteRecords, offsetForLeaderEpoch } from '../../../src/kafka/messages/record-messages.ts'
import { electLeaders } from '../../../src/kafka/messages/topic-messages.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { findLeader } from '../../replica/lookup.ts'
import { deleteRecordsBefore, type DeleteRecordsNeeds } from '../../replica/delete-records.ts'
import { adminCaller, byTopic, errorFields, resultOf, type AdminNeeds } from './admin-requests.ts'
import { handler, type Handler } from './dispatch.ts'
import { faultResponse } from './error-responses.ts'
import { pacedHandler } from './pacer.ts'

const PREFERRED = 0
const UNCLEAN = 1

export function partitionHandlers(needs: AdminNeeds & DeleteRecordsNeeds): readonly Handler[] {
  return [
    handler(electLeaders, async (request, { client }) => {
      const { electionType, topicPartitions, timeoutMs } = request
      if (electionType !== PREFERRED && electionType !== UNCLEAN) {
        throw weirError('INVALID_REQUEST', `election type ${electionType}: there are preferred (0) and unclean (1)`)
      }
      const unclean = electionType === UNCLEAN
      const partitions = topicPartitions === null ? electable(needs.image(), unclean)
        : topicPartitions.flatMap(({ topic, partitions: all }) => all.map((partition) => ({ topic, partition })))
      const elected = await resultOf(needs.calls.electLeaders(
        { partitions, unclean, requestId: needs.random.id() }, adminCaller(client, timeoutMs)))
      if (!elected.ok) return faultResponse(electLeaders, request, elected.fault)
      return {
        errorCode: 0,
        replicaElectionResults: byTopic(elected.value.partitions, ({ partition, status }) => (
          { partitionId: partition, ...errorFields(status) }))
          .map(([topic, partitionResult]) => ({ topic, partitionResult }))
      }
    }),
    pacedHandler(deleteRecords, async ({ topics, timeoutMs }, { client }, mapPaced) => ({
      topics: await mapPaced(topics, async ({ name, partitions }) => ({
        name,
        partitions: await mapPaced(partitions, async ({ partitionIndex, offset }) => {
          const wanted = { topic: name, partition: partitionIndex, leaderEpoch: -1, beforeOffset: offset }
          const deleted = await deleteRecordsBefore(needs, wanted, adminCaller(client, timeoutMs))
          return deleted.ok ? { partitionIndex, lowWatermark: deleted.value.logStartOffset, errorCode: 0 }
            : { partitionIndex, lowWatermark: -1, errorCode: deleted.fault.code }
        })
      }))
    })),
    pacedHandler(offsetForLeaderEpoch, async ({ topics }, { client }, mapPaced) => ({
      topics: await mapPaced(topics, async ({ topic, partitions }) => ({
        topic,
        partitions: await mapPaced(partitions, ({ partition, currentLeaderEpoch, leaderEpoch }) => {
          const found = findLeader(
            needs, client.principal, 'findOffsets', { topic, partition, leaderEpoch: currentLeaderEpoch })
          if (!found.ok) return { partition, errorCode: found.fault.code }
          const end = found.value.log.endOffsetFor(leaderEpoch)
          return end === undefined ? { partition, errorCode: 0 }
            : { partition, errorCode: 0, leaderEpoch: end.epoch, endOffset: end.endOffset }
        })
      }))
    }))
  ]
}

/** The partitions whose leader an election would change. */
function electable(image: MetadataImage, unclean: boolean) {
  const found: { topic: string; partition: number }[] = []
  for (const { name, partitions } of image.topics.values()) {
    for (const [partition, { leader, replicas }] of partitions.entries()) {
      if (unclean ? leader < 0 : leader !== replicas[0]) found.push({ topic: name, partition })
    }
  }
  return found
}
