// Creates the queues: the share partitions that this broker leads, their holds, and their gRPC and Kafka services.

import { valueOf } from '../../../src/lib/base/error-code.ts'
import { DEAD_JOBS_NAMES } from '../../../src/lib/metadata/topic-name.ts'
import { unary } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { BrokerCore, Feature } from '../../core.ts'
import { jobLinks } from './admin/job-links.ts'
import { queueAdminService } from './admin/queue-admin-service.ts'
import { queueExport } from './admin/queue-export.ts'
import { shareLinks } from './admin/share-links.ts'
import { createShares, deadJobsTopic } from './create-shares.ts'
import { createQueueHolds, openJobTopicMarker } from './hold/create-queue-holds.ts'
import type { JobTopicMarker } from './hold/job-topic-marker.ts'
import type { QueueMarks } from './hold/queue-marks.ts'
import { shareFetchHandlers } from './kafka/share-fetch-apis.ts'
import { QueueMetrics } from './queue-metrics.ts'
import type { ShareManager } from './share-manager.ts'
import { syncShareStates } from './share-state-sync.ts'
import { hasOpenLossOf } from './state-losses.ts'
import { workService } from './work/work-service.ts'

export interface Queues extends Feature {
  readonly shares: ShareManager
  readonly jobTopics: JobTopicMarker
  readonly marks: QueueMarks
}

/** Rejects with DiskError. */
export async function createQueues(core: BrokerCore): Promise<Queues> {
  const { config, groups } = core
  const jobTopics = await openJobTopicMarker(core)
  const shares = createShares(core, jobTopics)
  const holdParts = createQueueHolds(core, jobTopics, shares)
  const deps = { ...core, shares, settingsOf: core.shareSettingsOf }
  const metrics = new QueueMetrics(deps)
  const work = workService({
    ...deps,
    calls: core.adminCalls,
    recompress: core.replicas.recompress,
    isReady: () => core.readiness.current.ready
  })
  return {
    ...holdParts,
    shares,
    jobTopics,
    forClients: [...queueAdminService(deps), ...queueExport({ ...deps, letters: shares.letters }), work.forClients],
    forBrokers: [
      ...holdParts.forBrokers,
      ...work.forBrokers,
      ...shareLinks(deps),
      ...jobLinks({ ...deps, recompress: core.replicas.recompress }),
      unary(methods.replica.syncShareStates, async (request) =>
        valueOf(await syncShareStates(groups, request, (id) => hasOpenLossOf(core, id)))
      ),
      unary(methods.replica.requestPermits, async (request) =>
        valueOf(await groups.requestPermits(request.group, request))
      )
    ],
    kafkaHandlers: shareFetchHandlers({ ...deps, tables: core.memory.tables }),
    internalTopics: DEAD_JOBS_NAMES.map((name) => ({ topic: deadJobsTopic(name, config) })),
    produceStage: jobTopics.produceStage,
    metadataChanged: (...change) => {
      jobTopics.markOverdue()
      shares.metadataChanged()
      holdParts.metadataChanged(...change)
      work.metadataChanged()
    },
    measure: () => metrics.measure(),
    close: () => {
      holdParts.marks.close()
      jobTopics.close()
      shares.close()
    }
  }
}
