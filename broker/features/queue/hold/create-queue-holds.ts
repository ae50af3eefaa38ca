// Creates the components that keep unfinished jobs in their logs.

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import type { BrokerConfig } from '../../../../src/lib/config/keys.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { NetworkError, type Ports } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import type { LogManager } from '../../../log/log-manager.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { QueueHolds } from './queue-holds.ts'
import { QueueMarks } from './queue-marks.ts'
import { createJobLossRecorder } from '../job-loss-recorder.ts'
import { recordStoredLosses } from '../admin/unrecorded-losses.ts'
import type { ShareManager } from '../share-manager.ts'
import { HoldLimiter } from '../space/hold-limiter.ts'
import type { ClusterMembership } from '../../../wiring/membership.ts'
import { createShareSettings } from '../../../wiring/share-settings.ts'

const CONFIRM_TIMEOUT_MS = 2_000

export function createQueueHolds(
  config: BrokerConfig,
  ports: Ports,
  { brokerCalls, brokerEpoch, brokerId, image, lifecycle, link, metadata }: ClusterMembership,
  parts: { readonly groups: GroupCoordinator; readonly replicas: ReplicaManager; readonly shares: ShareManager }
): { readonly queueHolds: QueueHolds; readonly queueMarks: QueueMarks } {
  const recordJobLoss = createJobLossRecorder({ brokerEpoch, brokerId, link })
  const deps = { ...ports, ...parts, brokerCalls, image, recordJobLoss, settingsOf: createShareSettings(config, image) }
  const queueMarks = new QueueMarks({
    ...deps,
    brokerId,
    confirmMarks: (partitions) => {
      const request = { brokerId, brokerEpoch: brokerEpoch(), partitions }
      return link.call(methods.brokerLink.confirmJobMarks, request, CONFIRM_TIMEOUT_MS, { isIdempotent: true }).then(
        () => true,
        (error: unknown) => {
          if (error instanceof WeirError || error instanceof NetworkError) return false
          throw error
        }
      )
    }
  })
  parts.groups.beforeShareDiscard = (topics) => recordStoredLosses(deps, topics)
  parts.groups.onShareReset = (topics) => queueMarks.onReset(topics)
  metadata.subscribe((_delta, previous, next) => {
    if (
      previous.featureLevel !== next.featureLevel ||
      previous.configs.groups !== next.configs.groups ||
      topicByName(previous, OFFSETS_TOPIC) !== topicByName(next, OFFSETS_TOPIC)
    )
      queueMarks.checkSoon()
    return Promise.resolve()
  })
  return {
    queueMarks,
    queueHolds: new QueueHolds({
      ...deps,
      isMetadataCurrent: () => lifecycle.isConnected,
      abandonedAfterMs: () => config['offsets.retention.minutes'] * 60_000
    })
  }
}

/** Applies the holds of queues to the logs, and limits them when a disk runs low. */
export function attachQueueHolds(
  ports: Ports,
  { peers }: ClusterMembership,
  {
    logs,
    queueHolds,
    replicas
  }: { readonly logs: LogManager; readonly queueHolds: QueueHolds; readonly replicas: ReplicaManager }
): void {
  const limiter = new HoldLimiter({
    ...ports,
    replicas,
    lowBrokers: () => peers.lowBrokers(),
    releaseAbandoned: (partition) => queueHolds.releaseAbandoned(partition),
    applyRetention: () => logs.applyRetentionEarly()
  })
  logs.addHoldSource(queueHolds)
  logs.onSpaceMeasured = () => limiter.check()
}
