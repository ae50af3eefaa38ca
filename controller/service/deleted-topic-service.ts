// The Admin RPCs that list, undelete and purge deleted topics.

import { actionOf } from '../../src/lib/access/operations.ts'
import { sleep } from '../../src/lib/base/async.ts'
import { throwIf } from '../../src/lib/base/error-code.ts'
import { inDeletionOrder, NEVER_EXPIRES_MS } from '../../src/lib/metadata/deleted-topics.ts'
import type { Handler, Timers } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { lostPartitions } from '../state/commands.ts'
import {
  checkTopicChange,
  MUTATIONS,
  placementOptions,
  waitForBrokers,
  type TopicServiceDependencies
} from './topic-service.ts'

/** An undelete waits this long for the elections, so that the topic is usually readable when the call returns. */
const ELECTION_WAIT_MS = 2_000
const ELECTION_CHECK_MS = 50

export function deletedTopicService(deps: TopicServiceDependencies, timers: Timers): readonly Handler[] {
  const { access, controller, forwarder, quotas } = deps
  const leaderlessIn = (topicId: string) =>
    controller.image.topics.get(topicId)?.partitions.flatMap(({ leader }, index) => (leader < 0 ? [index] : [])) ?? []
  return [
    forwarder.active(methods.admin.listDeletedTopics, async (_request, { principal }) => ({
      topics: inDeletionOrder(await controller.read())
        .toReversed()
        .filter(({ topic }) => access.isAuthorized(principal, 'describeTopic', topic.name))
        .map((deleted) => ({
          name: deleted.topic.name,
          topicId: deleted.topic.id,
          partitions: deleted.topic.partitions.length,
          deletedAtMs: deleted.deletedMs,
          expiresAtMs: deleted.expiresMs === NEVER_EXPIRES_MS ? -1 : deleted.expiresMs,
          lostPartitions: lostPartitions(deleted)
        }))
    })),
    forwarder.idempotent(
      methods.admin.undeleteTopic,
      async ({ force, name, requestId, topicId }, { principal }, origin) => {
        throwIf(
          access.authorize(principal, actionOf('Admin/UndeleteTopic'), name) ??
            checkTopicChange(deps, { principal, requestId }, 'createTopic', name)
        )
        const mayAlterAcls = access.isAuthorized(principal, 'alterCluster')
        const command = {
          kind: 'undeleteTopic',
          name,
          topicId,
          force,
          mayAlterAcls,
          ...placementOptions(deps)
        } as const
        const topic = await controller.submit(command, requestId, origin)
        quotas.record({ principal }, MUTATIONS, topic.partitions)
        for (let ms = 0; ms < ELECTION_WAIT_MS && leaderlessIn(topic.topicId).length > 0; ms += ELECTION_CHECK_MS) {
          await sleep(timers, ELECTION_CHECK_MS)
        }
        await waitForBrokers(deps)
        return { ...topic, offlinePartitions: leaderlessIn(topic.topicId) }
      }
    ),
    forwarder.idempotent(
      methods.admin.purgeDeletedTopic,
      async ({ name, requestId, topicId }, { principal }, origin) => {
        throwIf(access.authorize(principal, actionOf('Admin/PurgeDeletedTopic'), name))
        await controller.submit({ kind: 'purgeDeletedTopic', name, topicId }, requestId, origin)
        await waitForBrokers(deps)
        return {}
      }
    )
  ]
}
