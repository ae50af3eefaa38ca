// Creates the manager of a broker's share partitions, and connects it to the group coordinators.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { DAY_MS, MIB } from '../../../src/lib/config/key.ts'
import type { TableBudget } from '../../../src/lib/base/memory/table-budget.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { internalPolicy } from '../../../src/lib/metadata/coordinator-topic.ts'
import type { Ports } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { InternalTopics } from '../../cluster/internal-topic-creator.ts'
import type { MissingTopic } from '../../cluster/topic-creation.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import { syncShareStates } from './share-state-sync.ts'
import { JobTopicMarker, type PendingMarks } from './hold/job-topic-marker.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import { createJobLossRecorder } from './job-loss-recorder.ts'
import { announceJobs } from './hold/queue-marks.ts'
import { createPermitClient } from './permit-client.ts'
import { LetterTopics } from './dead/letter-topics.ts'
import { ShareManager } from './share-manager.ts'
import { createStateClient } from './state-client.ts'
import { hasOpenLossOf } from './state-losses.ts'
import type { ClusterMembership } from '../../wiring/membership.ts'
import { createShareSettings } from '../../wiring/share-settings.ts'

const MARK_TIMEOUT_MS = 2_000

export function createShares(
  config: BrokerConfig,
  { clock, logger, metrics, onInternalError, random, timers }: Ports,
  { brokerCalls, brokerEpoch, brokerId, image, link, metadata }: ClusterMembership,
  {
    access,
    groups,
    internalTopics,
    pendingMarks,
    replicas,
    tables
  }: {
    readonly access: Access
    readonly groups: GroupCoordinator
    readonly internalTopics: InternalTopics
    readonly pendingMarks: PendingMarks
    readonly replicas: ReplicaManager
    readonly tables: TableBudget
  }
): ShareManager {
  replicas.jobTopics = new JobTopicMarker({
    image,
    timers,
    onInternalError,
    pending: pendingMarks,
    announce: (topicId) => announceJobs({ brokerCalls, image }, topicId),
    send: (topicId) => {
      const request = { brokerId, brokerEpoch: brokerEpoch(), topicId }
      return link.call(methods.brokerLink.markJobTopic, request, MARK_TIMEOUT_MS, { isIdempotent: true })
    }
  })
  const shares = new ShareManager({
    clock,
    timers,
    random,
    logger,
    metrics,
    onInternalError,
    access,
    replicas,
    image,
    tables,
    recompress: replicas.recompress,
    recordJobLoss: createJobLossRecorder({ brokerEpoch, brokerId, link }),
    parkedMemory: { usedBytes: 0, maxBytes: () => config['group.share.waiting.max.bytes'] },
    letters: new LetterTopics({
      access,
      brokerCalls,
      image,
      recompress: replicas.recompress,
      requestBytesMax: config['max.request.bytes'],
      createInternalTopic: (name) => internalTopics.ensure(name)
    }),
    settingsOf: createShareSettings(config, image),
    requestPermits: createPermitClient({ brokerId, brokerCalls, groups, image }),
    sendUpdate: createStateClient({
      brokerId,
      brokerCalls,
      image,
      syncLocally: (request) => syncShareStates(groups, request, (id) => hasOpenLossOf({ image, replicas }, id))
    })
  })
  metadata.subscribe(() => Promise.resolve(shares.metadataChanged()))
  return shares
}

/** The topic is created when it gets its first letter. An administrator can then change its retention. */
export function deadJobsTopic(name: string, config: BrokerConfig): MissingTopic {
  // With a size limit, the dead jobs of one queue would push out those of the others.
  const limits = { 'retention.ms': 30 * DAY_MS, 'retention.bytes': -1, 'segment.bytes': 128 * MIB }
  return {
    name,
    partitions: 4,
    replicationFactor: config['offsets.topic.replication.factor'],
    configs: [internalPolicy(name), ...Object.entries(limits).map(([key, value]) => ({ key, value: String(value) }))]
  }
}
