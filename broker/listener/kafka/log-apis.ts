// Handlers for DescribeLogDirs and DescribeProducers, which describe the replicas on this broker.

import { actionOf } from '../../../src/lib/access/operations.ts'
import { describeLogDirs } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeProducers } from '../../../src/lib/kafka/messages/record-messages.ts'
import { topicNameFault } from '../../../src/lib/metadata/topic-name.ts'
import { describeLogDir, type LogDirDependencies } from '../../replica/status/log-dir.ts'
import { authorizeAndFindReplica, type LookupDependencies } from '../../replica/lookup.ts'
import { byTopic, errorFields } from './admin-requests.ts'
import type { ApiHandler } from './dispatch.ts'
import { partitionsByTopic } from './distinct.ts'
import { pacedHandler } from './paced-handler.ts'

export function logHandlers(deps: LookupDependencies & LogDirDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(describeLogDirs, async ({ topics }, { client }, mapPaced) => {
      const requested =
        topics === null ? undefined : await partitionsByTopic(topics, (one) => [one.topic, one.partitions], mapPaced)
      const { path, totalBytes, usableBytes, replicas } = await describeLogDir(deps, client.principal)
      const shown = replicas.filter(
        ({ topic, partition }) => requested === undefined || requested.get(topic)?.has(partition) === true
      )
      return {
        errorCode: 0,
        results: [
          {
            errorCode: 0,
            logDir: path,
            totalBytes,
            usableBytes,
            topics: byTopic(shown, ({ partition, sizeBytes, offsetLag }) => ({
              partitionIndex: partition,
              partitionSize: sizeBytes,
              offsetLag,
              isFutureKey: false
            })).map(([name, partitions]) => ({ name, partitions }))
          }
        ]
      }
    }),
    pacedHandler(describeProducers, async ({ topics }, { client }, mapPaced) => {
      const requested = await partitionsByTopic(topics, (one) => [one.name, one.partitionIndexes], mapPaced)
      return {
        topics: await mapPaced(requested, async ([name, indexes]) => ({
          name,
          partitions: await mapPaced(indexes, (partitionIndex) => {
            const found = authorizeAndFindReplica(deps, client.principal, actionOf('Data/DescribeProducers'), {
              topic: name,
              partition: partitionIndex
            })
            // If the name is invalid, report an invalid topic rather than an unknown topic. The Java client would retry
            // an unknown topic indefinitely.
            const error = found.ok ? undefined : (topicNameFault(name) ?? found.fault)
            if (!found.ok) return { partitionIndex, ...errorFields(error), activeProducers: [] }
            return { partitionIndex, errorCode: 0, activeProducers: found.value.log.producers.active }
          })
        }))
      }
    })
  ]
}
