// Creates the manager of a broker's share partitions, and connects it to the group coordinators.

import { DAY_MS, MIB } from '../../../src/lib/config/key.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { internalPolicy } from '../../../src/lib/metadata/coordinator-topic.ts'
import type { MissingTopic } from '../../cluster/topic-creation.ts'
import { syncShareStates } from './share-state-sync.ts'
import type { JobTopicMarker } from './hold/job-topic-marker.ts'
import { createJobLossRecorder } from './job-loss-recorder.ts'
import { createPermitClient } from './permit-client.ts'
import { LetterTopics } from './dead/letter-topics.ts'
import { ShareManager } from './share-manager.ts'
import { createStateClient } from './state-client.ts'
import { hasOpenLossOf } from './state-losses.ts'
import type { BrokerCore } from '../../core.ts'

export function createShares(core: BrokerCore, jobTopics: JobTopicMarker): ShareManager {
  const { config, groups, memory } = core
  const { recompress } = core.replicas
  const shares = new ShareManager({
    ...core,
    jobTopics,
    recompress,
    tables: memory.tables,
    recordJobLoss: createJobLossRecorder(core),
    parkedMemory: { usedBytes: 0, maxBytes: () => config['group.share.waiting.max.bytes'] },
    letters: new LetterTopics({
      ...core,
      recompress,
      requestBytesMax: config['max.request.bytes'],
      createInternalTopic: (name) => core.internalTopics.ensure(name)
    }),
    settingsOf: core.shareSettingsOf,
    requestPermits: createPermitClient(core),
    sendUpdate: createStateClient({
      ...core,
      syncLocally: (request) => syncShareStates(groups, request, (id) => hasOpenLossOf(core, id))
    })
  })
  memory.caches.addBorrowing('queueBatchCache', shares.batchCache)
  memory.caches.addBorrowing('deadLetterCache', shares.letters.cache)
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
