// The admin calls that delete, undelete and purge topics.

import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { call, mutate, singleResult, throwIfFailed } from './admin-caller.ts'
import type { DeletedTopicAdmin, DeleteTopicOptions } from './deleted-topic-types.ts'

export function deletedTopicAdmin(cluster: ClusterClient): DeletedTopicAdmin {
  return {
    async deleteTopic(name: string, options?: DeleteTopicOptions) {
      const purge = options?.purge === true
      const response = await mutate(cluster, methods.admin.deleteTopics, { names: [name], ...(purge && { purge }) })
      throwIfFailed(singleResult(response.topics).status)
    },

    async listDeletedTopics() {
      const { topics } = await call(cluster, methods.admin.listDeletedTopics, {})
      return topics.map(({ name, topicId, partitions, deletedAtMs, expiresAtMs, lostPartitions }) => ({
        name,
        topicId,
        partitions,
        deletedAtMs,
        expiresAtMs: expiresAtMs < 0 ? undefined : expiresAtMs,
        lostPartitions
      }))
    },

    async undeleteTopic(name, options = {}) {
      const request = { name, topicId: options.topicId ?? '', force: options.force ?? false }
      const { offlinePartitions, partitions, topicId } = await mutate(cluster, methods.admin.undeleteTopic, request)
      return { name, topicId, partitions, offlinePartitions }
    },

    async purgeDeletedTopic(name, { topicId = '' } = {}) {
      await mutate(cluster, methods.admin.purgeDeletedTopic, { name, topicId })
    }
  }
}
