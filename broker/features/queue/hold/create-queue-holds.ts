// Creates the components that keep unfinished jobs in their logs.

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { NetworkError, unary } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { BrokerCore, Feature } from '../../../core.ts'
import { recordStoredLosses } from '../admin/unrecorded-losses.ts'
import { createJobLossRecorder } from '../job-loss-recorder.ts'
import type { ShareManager } from '../share-manager.ts'
import { HoldLimiter } from '../space/hold-limiter.ts'
import { JobTopicMarker } from './job-topic-marker.ts'
import { openPendingMarks } from './pending-marks.ts'
import { QueueHolds } from './queue-holds.ts'
import { listQueues } from './queue-listing.ts'
import { announceJobs, QueueMarks } from './queue-marks.ts'

const CONTROLLER_TIMEOUT_MS = 2_000

export interface HoldParts
  extends Required<Pick<Feature, 'forBrokers' | 'holds' | 'metadataChanged' | 'shareGroupHooks' | 'spaceMeasured'>> {
  readonly marks: QueueMarks
}

/** Rejects with DiskError. */
export async function openJobTopicMarker(core: BrokerCore): Promise<JobTopicMarker> {
  const { brokerEpoch, brokerId, config, link } = core
  return new JobTopicMarker({
    ...core,
    pending: await openPendingMarks(core, config['data.dir']),
    announce: (topicId) => announceJobs(core, topicId),
    send: (topicId) => {
      const request = { brokerId, brokerEpoch: brokerEpoch(), topicId }
      return link.call(methods.brokerLink.markJobTopic, request, CONTROLLER_TIMEOUT_MS, { isIdempotent: true })
    }
  })
}

export function createQueueHolds(core: BrokerCore, jobTopics: JobTopicMarker, shares: ShareManager): HoldParts {
  const deps = {
    ...core,
    jobTopics,
    shares,
    recordJobLoss: createJobLossRecorder(core),
    settingsOf: core.shareSettingsOf
  }
  const marks = new QueueMarks({ ...deps, confirmMarks: (partitions) => confirmMarks(core, partitions) })
  const holds = new QueueHolds({
    ...deps,
    isMetadataCurrent: () => core.lifecycle.isConnected,
    abandonedAfterMs: () => core.config['offsets.retention.minutes'] * 60_000
  })
  const limiter = new HoldLimiter({
    ...core,
    lowBrokers: () => core.peers.lowBrokers(),
    releaseAbandoned: (partition) => holds.releaseAbandoned(partition),
    applyRetention: () => core.logs.applyRetentionEarly()
  })
  return {
    marks,
    holds,
    forBrokers: [
      unary(methods.replica.listDelayingQueues, (request) => listQueues(deps, request)),
      unary(methods.replica.announceJobs, (request) => {
        holds.onAnnounced(request)
        return Promise.resolve({})
      })
    ],
    shareGroupHooks: {
      beforeDiscard: (topics) => recordStoredLosses(deps, topics),
      afterReset: (topics) => marks.onReset(topics)
    },
    metadataChanged: (_change, previous, next) => {
      if (
        previous.featureLevel !== next.featureLevel ||
        previous.configs.groups !== next.configs.groups ||
        topicByName(previous, OFFSETS_TOPIC) !== topicByName(next, OFFSETS_TOPIC)
      )
        marks.checkSoon()
    },
    spaceMeasured: () => limiter.check()
  }
}

function confirmMarks({ brokerEpoch, brokerId, link }: BrokerCore, partitions: readonly number[]): Promise<boolean> {
  const request = { brokerId, brokerEpoch: brokerEpoch(), partitions }
  return link.call(methods.brokerLink.confirmJobMarks, request, CONTROLLER_TIMEOUT_MS, { isIdempotent: true }).then(
    () => true,
    (error: unknown) => {
      if (error instanceof WeirError || error instanceof NetworkError) return false
      throw error
    }
  )
}
