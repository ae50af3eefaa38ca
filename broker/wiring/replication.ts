// Creates the components that host a broker's replicas, maintain their ISRs and recover them from failures.

import { NODE } from '../../src/lib/base/principal.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { partitionOf } from '../../src/lib/metadata/image.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { createMissingRecordsReporter } from '../cluster/missing-records-reporter.ts'
import type { LogManager } from '../log/log-manager.ts'
import { deletedTopicHolds } from '../replica/deleted-topic-holds.ts'
import type { RecompressBatch } from '../replica/produce/batch-recompression.ts'
import { reportDiscardedReplicas } from '../replica/deleted-replicas.ts'
import type { LossDependencies } from '../replica/recovery/accept-loss.ts'
import { FailedReplicas } from '../replica/recovery/failed-replicas.ts'
import { outcomePreparation } from '../replica/recovery/lost-outcomes.ts'
import { FollowerHolds } from '../replica/replication/follower-holds.ts'
import { IsrUpdates } from '../replica/replication/isr-updates.ts'
import { MoveReports } from '../replica/status/move-reports.ts'
import { ProducerRepairs } from '../replica/recovery/producer-repairs.ts'
import { Repairs, type RepairsDependencies } from '../replica/recovery/repairs.ts'
import { ReplicaManager } from '../replica/replica-manager.ts'
import type { ValidateBatch } from '../replica/produce/validation-queue.ts'
import { recompressInline } from './compression-thread.ts'
import type { ClusterMembership } from './membership.ts'

const REPAIR_READ_TIMEOUT_MS = 3_000

export interface Replication {
  readonly replicas: ReplicaManager
  readonly isrUpdates: IsrUpdates
  readonly failedReplicas: FailedReplicas
  readonly repairs: Repairs
  readonly losses: LossDependencies
  readonly producerRepairs: ProducerRepairs
  readonly moveReports: MoveReports
}

export function createReplication(
  config: BrokerConfig,
  ports: Ports,
  membership: ClusterMembership,
  logs: LogManager,
  {
    recompress = recompressInline,
    validate
  }: { readonly recompress?: RecompressBatch; readonly validate?: ValidateBatch }
): Replication {
  logs.addHoldSource(deletedTopicHolds(membership.image))
  const { clock, logger, timers } = ports
  const { brokerEpoch, brokerId, image, lifecycle, link, metadata, peers } = membership
  const isrUpdates = new IsrUpdates({
    brokerId,
    timers,
    logger,
    link,
    brokerEpoch,
    brokerEpochOf: (id) => image().brokers.get(id)?.epoch ?? -1
  })
  // `failedReplicas` and the replica manager depend on each other, because the manager both reports failed replicas and
  // reopens them.
  const failedReplicas = new FailedReplicas({
    brokerId,
    clock,
    timers,
    logger,
    link,
    brokerEpoch,
    isOffline: (replica) => replicas.isOffline(replica),
    reopen: (replica, leaderEpoch) => replicas.reopen(replica, leaderEpoch)
  })
  const replicas: ReplicaManager = new ReplicaManager({
    brokerId,
    ports,
    config,
    logs,
    image,
    brokerEpoch,
    recompress,
    validate,
    reportMissingRecords: createMissingRecordsReporter({ brokerId, timers, link, brokerEpoch, image }),
    lastControllerResponseMs: () => lifecycle.lastResponseMs,
    // The controller may already have removed a suspected follower from an ISR, and the leader must not add it back.
    isDisconnected: (id) => peers.disconnected.has(id) || peers.suspected.has(id),
    hasWorseDisk: (id) => lifecycle.suspectDisks.includes(id) && !lifecycle.suspectDisks.includes(brokerId),
    proposeIsr: (partition, isr) => {
      isrUpdates.propose(partition, isr)
    },
    onReplicaFailed: (replica) => {
      failedReplicas.add(replica)
    },
    onUnreachable: (id) => {
      lifecycle.reportUnreachable(id)
    },
    sendHeartbeatIfOverdue: () => {
      lifecycle.sendHeartbeatIfOverdue()
    }
  })
  const isDisconnected = (id: number) => peers.disconnected.has(id)
  logs.addHoldSource(new FollowerHolds({ brokerId, replicas, brokerCalls: membership.brokerCalls, isDisconnected }))
  membership.live.onChange(['replica.lag.time.max.ms'], () => {
    replicas.scheduleIsrCheck()
  })
  metadata.subscribe((delta, previous, next) => replicas.apply(delta, previous, next))
  reportDiscardedReplicas(logs.retained, membership, ports)
  const moveReports = new MoveReports({
    clock,
    image,
    partition: (topicId, index) => replicas.partition(topicId, index)
  })
  return { replicas, isrUpdates, failedReplicas, moveReports, ...createRepairs(ports, membership, logs, replicas) }
}

function createRepairs(
  { clock, logger, metrics, onInternalError, timers }: Ports,
  { brokerCalls, brokerEpoch, brokerId, image, link }: ClusterMembership,
  logs: LogManager,
  replicas: ReplicaManager
): Pick<Replication, 'losses' | 'producerRepairs' | 'repairs'> {
  const sources: RepairsDependencies = {
    clock,
    timers,
    logger,
    metrics,
    peersOf: (topicId, index) => partitionOf(image(), topicId, index)?.replicas.filter((id) => id !== brokerId) ?? [],
    otherLeaderOf: (topicId, index) => {
      const leader = partitionOf(image(), topicId, index)?.leader ?? -1
      return leader < 0 || leader === brokerId ? undefined : leader
    },
    readReplica: (id, request) =>
      brokerCalls.call(id, methods.replica.readCopy, request, { principal: NODE, timeoutMs: REPAIR_READ_TIMEOUT_MS })
  }
  const repairs = new Repairs(sources)
  const reportMissingRecords = createMissingRecordsReporter({ brokerId, timers, link, brokerEpoch, image })
  const producerRepairs = new ProducerRepairs({
    brokerId,
    clock,
    timers,
    logger,
    onInternalError,
    partitionOf: (topicId, index) => partitionOf(image(), topicId, index),
    minIsrOf: (topicId, index) => replicas.partition(topicId, index)?.minIsr ?? 1,
    readProducers: (id, request) =>
      brokerCalls.call(id, methods.replica.readProducers, request, {
        principal: NODE,
        timeoutMs: REPAIR_READ_TIMEOUT_MS
      })
  })
  replicas.preparations.all.push(
    outcomePreparation({
      brokerId,
      clock,
      timers,
      logger,
      image,
      retained: logs.retained,
      readMissedMarkers: (id, request) =>
        brokerCalls.call(id, methods.replica.readMissedMarkers, request, {
          principal: NODE,
          timeoutMs: REPAIR_READ_TIMEOUT_MS
        })
    })
  )
  logs.onCorruption = (hosted) => {
    repairs.add(hosted)
    producerRepairs.add(hosted)
  }
  return { losses: { ...sources, repairs, reportMissingRecords }, producerRepairs, repairs }
}
