// Creates the components that back up the cluster. They are idle until the metadata has an archive.

import type { Damage } from '../../../../src/lib/archive/walk.ts'
import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import type { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { openKafkaSource } from '../../../../src/lib/kafka-client/source-client.ts'
import { currentArchive } from '../../../../src/lib/metadata/remote.ts'
import { unary, type Ports } from '../../../../src/lib/ports.ts'
import type { VerifyBackupRequest } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { RoutedCaller } from '../../../cluster/coordinator-routing.ts'
import { currentImage } from '../../../cluster/metadata-barrier.ts'
import { SourceSampler } from '../../mirror/exports.ts'
import type { Archives } from '../archives.ts'
import { BackupCoordinator } from './coordinator.ts'
import { Delegate } from './delegation.ts'
import { NOT_COORDINATING, takeLastPoint } from './last-point.ts'
import { inspectLogs } from './log-changes.ts'
import { BackupParticipant, type ParticipantDependencies } from './participant.ts'
import { atBackupCoordinator, atVerifyingBroker } from './routing.ts'
import { backupCoordinatorOf } from './selection.ts'
import { BackupStatus } from './status.ts'
import { SuspectQueue } from './suspects.ts'
import { VerifyJobs } from './verify-jobs.ts'
import { TransferSlots } from '../tier/transfer-slots.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { redactLetters, redactNamedLetters, redactQueueState } from '../../queue/exports.ts'
import type { Coordinators } from '../../../wiring/coordinators.ts'
import type { ClusterMembership } from '../../../wiring/membership.ts'
import type { Tiering } from '../tier/create-tiering.ts'

const COMMIT_TIMEOUT_MS = 10_000

interface BackupBackends {
  readonly archives: Archives
  readonly coordinators: Coordinators
  readonly memory: MemoryBudget
  readonly replicas: ReplicaManager
  readonly tiering: Tiering
}

export function createBackup(ports: Ports, membership: ClusterMembership, backends: BackupBackends) {
  const common = dependenciesOf(ports, membership, backends)
  const suspects = new SuspectQueue(common)
  const deps = { ...common, suspects }
  deps.archives.onDamage = (key) => suspects.report(key)
  let coordinator: BackupCoordinator | undefined
  let isClosed = false
  const delegate = new Delegate(deps)
  const participant = new BackupParticipant(deps)
  const status = new BackupStatus(deps, () => coordinator)
  const jobs = new VerifyJobs(deps)
  membership.metadata.subscribe((_delta, _previous, next) => {
    const archive = currentArchive(next)
    const archiveId = archive && !isClosed && backupCoordinatorOf(next) === deps.brokerId ? archive.id : undefined
    if (archiveId !== coordinator?.archiveId) {
      coordinator?.close()
      coordinator = archiveId === undefined ? undefined : new BackupCoordinator(deps, archiveId)
    }
    return Promise.resolve()
  })
  ports.metrics.onScrape((samples) => {
    if (coordinator === undefined) return
    samples.add('weir_backup_age_ms', coordinator.ageMs)
    samples.add('weir_backup_interval_ms', deps.config['remote.upload.interval.ms'])
  })
  return {
    takeLastPoint: () => takeLastPoint(deps),
    forBrokers: [
      unary(methods.replica.inspectBackup, (request) => inspectLogs(deps, deps.partitions(), request)),
      unary(methods.replica.runBackupRound, (request) => delegate.run(request)),
      unary(methods.replica.takePoint, async () => ({
        problems: coordinator === undefined || isClosed ? [NOT_COORDINATING] : await coordinator.takePoint()
      })),
      unary(methods.replica.cutBackup, (request) => participant.step(request)),
      unary(methods.replica.uploadBackup, (request) => {
        backends.tiering.repair(request.damage as readonly Damage[])
        return participant.upload(request)
      })
    ],
    describe: (caller: RoutedCaller) => {
      const local = () => status.describe()
      if (currentArchive(deps.image()) === undefined) return local()
      return atBackupCoordinator(deps, caller, { method: methods.backups.describeBackup, request: {}, local })
    },
    verify: (request: VerifyBackupRequest, caller: RoutedCaller) =>
      atVerifyingBroker(deps, caller, request, () => jobs.poll(request)),
    problems: () => coordinator?.healthProblems ?? [],
    warnings: () => coordinator?.healthWarnings ?? [],
    close: () => {
      isClosed = true
      coordinator?.close()
      delegate.close()
      participant.close()
      jobs.close()
      suspects.close()
    }
  }
}

function dependenciesOf(
  { clock, logger, metrics, onInternalError, random, tcp, timers }: Ports,
  { adminCalls, brokerCalls, brokerEpoch, brokerId, image, link, live, metadata }: ClusterMembership,
  { archives, coordinators, memory, replicas }: BackupBackends
): Omit<ParticipantDependencies, 'suspects'> {
  return {
    clock,
    timers,
    random,
    logger,
    metrics,
    onInternalError,
    brokerId,
    archives,
    brokerCalls,
    image,
    config: live.values,
    currentImage: () => currentImage({ calls: adminCalls, clock, timers, image }),
    commit: (round, keys = []) => {
      const request = { ...round, keys, brokerId, brokerEpoch: brokerEpoch() }
      return link.call(methods.brokerLink.commitBackup, request, COMMIT_TIMEOUT_MS, { isIdempotent: true })
    },
    sampleSource: (atCut, mirror, copies) => {
      const ports = { clock, random, tcp, timers }
      return new SourceSampler(ports, openKafkaSource(ports, mirror), { image: atCut, mirror, copies })
    },
    pause: () => yieldToEventLoop(timers),
    publishedOffset: () => metadata.publishedOffset,
    partitions: () => replicas.partitions(),
    packMemoryBytes: memory.remoteTransferBytes / 4,
    downloads: new TransferSlots(memory.remoteTransferBytes / 4),
    redactLetters: (batch, isKept) => redactLetters(replicas.recompress, batch, isKept),
    redactNamedLetters: (batch, isKept) => redactNamedLetters(replicas.recompress, batch, isKept),
    redactQueueState,
    transactions: coordinators.transactions
  }
}
