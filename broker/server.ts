// The composition root of a broker. It creates the core with the builders in ./wiring, attaches the features of
// ./features.ts, and defines the order in which they start and shut down.

import type { Access } from '../src/lib/access/authorizer.ts'
import type { Authenticator } from '../src/lib/authentication/authenticator.ts'
import type { HttpAuthorizer } from '../src/lib/authentication/http-authorization.ts'
import { sleep } from '../src/lib/base/async.ts'
import { writeListeners } from '../src/lib/base/listeners.ts'
import type { MemoryBudget } from '../src/lib/base/memory/memory-budget.ts'
import { NODE } from '../src/lib/base/principal.ts'
import type { OwnStopCheck } from '../src/lib/base/stop-check.ts'
import { BROKER_KEYS, type BrokerConfig, type NodeAddress } from '../src/lib/config/keys.ts'
import { LiveConfig } from '../src/lib/config/live-config.ts'
import { DataDirectoryMonitor } from '../src/lib/observe/data-directory.ts'
import type { Ports } from '../src/lib/ports.ts'
import { withClusterClock, type ClusterClock, type NodePorts } from '../src/lib/time/cluster-clock.ts'
import type { BrokerLifecycleHooks, BrokerState } from './cluster/broker-lifecycle.ts'
import type { Readiness } from './cluster/broker-readiness.ts'
import { DirectoryEpochs } from './cluster/directory-epochs.ts'
import type { LoadReporter } from './cluster/load-reporter.ts'
import { LogEndReports } from './cluster/log-end-reports.ts'
import type { MetadataLoader } from './cluster/metadata-loader.ts'
import type { BrokerCore, Feature } from './core.ts'
import { createFeatures } from './features.ts'
import { SegmentCleaner, type SegmentCleaning } from './log/compaction/segment-cleaner.ts'
import { DiskWatchdog } from './log/directory/disk-watchdog.ts'
import type { LogManager } from './log/log-manager.ts'
import type { SearchBatches } from './log/segment/timestamp-search.ts'
import type { RecompressBatch } from './replica/produce/batch-recompression.ts'
import type { ReplicaManager } from './replica/replica-manager.ts'
import { HoldMonitor } from './replica/status/hold-monitor.ts'
import { UsageMeter } from './replica/status/usage-meter.ts'
import type { ValidateBatch } from './replica/produce/validation-queue.ts'
import type { FindLocalHost } from './wiring/advertised-addresses.ts'
import { attachFeatures, featureShutdownOrder } from './wiring/attach-features.ts'
import { closeInOrder, type Closeable, type Startable } from './wiring/components.ts'
import { createCoordinators, type Coordinators } from './wiring/coordinators.ts'
import { createFilePublication } from './wiring/file-publication.ts'
import { GroupLagMetrics } from './wiring/group-lag.ts'
import { openListeners, type BrokerListeners } from './wiring/listeners.ts'
import { followFeatureLevel } from './wiring/feature-level.ts'
import { createLoadReporter } from './wiring/create-load-reporter.ts'
import { openLogs } from './wiring/logs.ts'
import { createMembership, type ClusterMembership } from './wiring/membership.ts'
import { VotersFile } from './wiring/voters-file.ts'
import { createReplication, type Replication } from './wiring/replication.ts'
import { sampleBrokerMetrics } from './wiring/sampled-metrics.ts'
import { createSecurity, type Security } from './wiring/security.ts'
import { createMemoryBudget, type MemoryOptions } from './wiring/memory.ts'

const CLOSE_GRACE_MS = 500
/** How long a broker that has lost its data directory waits for the controller to fence it. */
const LOST_DIRECTORY_GRACE_MS = 2_000
const POLL_MS = 10

export interface BrokerStatus {
  /** The epoch of the current registration, or -1 if the broker is not registered. */
  readonly brokerEpoch: number
  /** The last metadata offset that the broker has applied. */
  readonly metadataOffset: number
  /** The number of partitions that the broker leads. */
  readonly leads: number
  readonly replicas: number
}

export interface RunningBroker {
  readonly id: number
  /** The host:port of the gRPC listener. */
  readonly address: string
  /** The host:port under which clients and other nodes reach the gRPC listener. */
  readonly advertised: string
  state(): BrokerState
  readiness(): Readiness
  status(): BrokerStatus
  readonly canStop: OwnStopCheck
  readonly authorizeHttpRequest: HttpAuthorizer
  /** Undefined if the broker accepts no passwords or tokens. */
  readonly authenticator: Authenticator | undefined
  readonly access: Access
  /**
   * Shuts down gracefully: waits up to `drain.timeout.ms` for leadership to move to other brokers, closes the features,
   * responds to parked requests, flushes the logs and writes the clean shutdown marker.
   */
  close(): Promise<void>
}

export interface BrokerOptions extends MemoryOptions {
  /** Returns the controller addresses, for tests that learn the ports after startup. Default: `config.controllers`. */
  readonly controllers?: () => readonly NodeAddress[]
  /** The host:port to advertise for /metrics and /health. Empty if there is no HTTP endpoint. */
  readonly httpAddress?: string
  /** Finds the host to advertise for a wildcard listener. If omitted, only the loopback address can be advertised. */
  readonly findLocalHost?: FindLocalHost
  /** Reads and rewrites segments for log compaction. By default, this runs on the broker's event loop. */
  readonly cleaning?: SegmentCleaning
  /** Recompresses batches for topics that set `compression.type`. By default, this runs on the broker's event loop. */
  readonly recompress?: RecompressBatch
  /** Validates very large batches. By default, this runs on the broker's event loop. */
  readonly validate?: ValidateBatch
  /** Searches very large batches by timestamp. By default, this runs on the event loop. */
  readonly search?: SearchBatches | undefined
  /** The number of brokers that share this host's memory, volume and rate limits. Default: 1. */
  readonly processes?: number | undefined
  /** Called before the broker exits because the controller has permanently rejected it. */
  readonly onRejected?: () => void
  /** Called with the broker's internals before it starts. The simulator's read-only invariant checkers use this. */
  readonly observe?: (internals: {
    readonly clock: ClusterClock
    readonly logs: LogManager
    readonly replicas: ReplicaManager
    readonly metadata: MetadataLoader
    readonly memory: MemoryBudget
    readonly groups: Coordinators['groups']
    readonly features: readonly Feature[]
  }) => void
}

interface BrokerComponents {
  readonly watchdog: DiskWatchdog
  readonly logs: LogManager
  readonly membership: ClusterMembership
  readonly directoryEpochs: DirectoryEpochs
  readonly security: Security
  readonly replication: Replication
  readonly coordinators: Coordinators
  readonly features: readonly Feature[]
  readonly logEndReports: LogEndReports
  readonly loadReporter: LoadReporter
  readonly groupLag: GroupLagMetrics
  readonly listeners: BrokerListeners
  readonly directory: DataDirectoryMonitor
}

/** Rejects if the data directory is in use or belongs to another node, or if an address cannot be bound. */
export async function startBroker(
  loaded: BrokerConfig,
  nodePorts: Ports,
  options: BrokerOptions = {}
): Promise<RunningBroker> {
  const ports = withClusterClock({ ...nodePorts, logger: nodePorts.logger.with({ broker: loaded['node.id'] }) })
  const live = new LiveConfig(BROKER_KEYS, loaded, ports.logger, options.processes)
  const config = live.values
  const components = await createComponents(live, ports, options)
  const hooks = createLifecycleHooks(config, ports, components, options)
  for (const component of startupOrder(hooks, components)) component.start()
  const { adminCalls, brokerId, lifecycle, metadata, readiness } = components.membership
  let closing: Promise<void> | undefined
  return {
    id: brokerId,
    address: components.listeners.grpc.address,
    advertised: components.listeners.advertised.grpc,
    state: () => lifecycle.state,
    readiness: () => readiness.current,
    status: () => {
      const partitions = components.replication.replicas.partitions()
      return {
        brokerEpoch: lifecycle.brokerEpoch,
        metadataOffset: metadata.publishedOffset,
        leads: partitions.filter(({ role }) => role === 'leader').length,
        replicas: partitions.length
      }
    },
    canStop: (allowDowntime, timeoutMs) =>
      adminCalls.checkStop(
        { id: brokerId, controller: false, allowDowntime, allowUnknown: true },
        { principal: NODE, timeoutMs }
      ),
    authorizeHttpRequest: components.security.authorizeHttpRequest,
    authenticator: components.security.authenticator,
    access: components.security.access,
    close: () => (closing ??= shutDown(config, components))
  }
}

/** The builders subscribe to metadata changes, so their order here is the order in which each change is applied. */
async function createComponents(
  live: LiveConfig<typeof BROKER_KEYS>,
  ports: NodePorts,
  options: BrokerOptions
): Promise<BrokerComponents> {
  const config = live.values
  const { clock, disk, logger, metrics, onInternalError, timers } = ports
  const watchdog = new DiskWatchdog({ ...ports, dir: config['data.dir'], timeoutMs: () => config['log.io.timeout.ms'] })
  const memory = createMemoryBudget(live, ports, options)
  const logs = await openLogs(
    live,
    { ...ports, disk: watchdog.disk },
    { cleaning: options.cleaning ?? new SegmentCleaner(ports), search: options.search },
    memory
  )
  const votersFile = await VotersFile.open(ports, config['data.dir'], logs)
  const membership = createMembership(live, ports, options.controllers ?? (() => config.controllers), votersFile)
  const { brokerCalls, brokerEpoch, brokerId, lifecycle, link, metadata } = membership
  followFeatureLevel(metadata, logs, metrics)
  const directoryEpochs = new DirectoryEpochs({ brokerId, timers, metadata, lifecycle, logs })
  const security = createSecurity(config, ports, metadata)
  const replication = createReplication(config, ports, membership, logs, options)
  const { replicas } = replication
  const coordinators = createCoordinators(config, ports, membership, replicas, security.access, memory)
  const logEndReports = new LogEndReports({ brokerId, timers, logger, link, metadata, replicas, brokerEpoch })
  const loadReporter = createLoadReporter(config, ports, membership, logs, replicas)
  const { groups } = coordinators
  const core: BrokerCore = {
    ...ports,
    ...membership,
    ...security,
    ...coordinators,
    config,
    logs,
    replicas,
    memory,
    search: options.search,
    publishedOffset: () => metadata.publishedOffset
  }
  const features = await createFeatures(core)
  attachFeatures(features, core, metadata, coordinators)
  const holds = new HoldMonitor({ access: security.access, clock, logs, metrics, replicas, timers })
  const others = [...features.flatMap(({ measure }) => measure ?? []), () => holds.measure()]
  const groupLag = new GroupLagMetrics({ clock, timers, metrics, onInternalError, groups, brokerCalls, others })
  sampleBrokerMetrics(config, ports, replicas, coordinators)
  const directory = new DataDirectoryMonitor({
    dir: config['data.dir'],
    disk,
    timers,
    logger,
    metrics,
    lostFile: () => logs.findLostFile(),
    onLost: (path) => void exitAfterDirectoryLoss(path, ports, membership, replicas)
  })
  options.observe?.({ clock, logs, replicas, metadata, memory, groups, features })
  try {
    const listeners = await openListeners(
      config,
      ports,
      {
        membership,
        security,
        replicas,
        losses: replication.losses,
        coordinators,
        features,
        logs,
        memory,
        holds,
        usage: new UsageMeter(clock, logs)
      },
      {
        httpAddress: options.httpAddress ?? '',
        findLocalHost: options.findLocalHost ?? (() => Promise.resolve(undefined))
      }
    )
    return {
      watchdog,
      logs,
      membership,
      directoryEpochs,
      security,
      replication,
      coordinators,
      features,
      logEndReports,
      loadReporter,
      groupLag,
      listeners,
      directory
    }
  } catch (error) {
    await logs.close(undefined)
    throw error
  }
}

function startupOrder(hooks: BrokerLifecycleHooks, components: BrokerComponents): readonly Startable[] {
  const { coordinators, directory, groupLag, listeners, membership, replication } = components
  const { lifecycle, peers, readiness } = membership
  const onReadinessChange = (ready: boolean) => {
    listeners.grpc.setServing(ready)
  }
  const onPeersChange = () => {
    lifecycle.reportNow()
    void replication.replicas.checkIsrs()
  }
  const findLaggingFollowers = (lagMs: number) => replication.replicas.findLaggingFollowers(lagMs)
  return [
    { start: () => readiness.start(onReadinessChange) },
    replication.replicas,
    { start: () => lifecycle.start(hooks) },
    { start: () => components.watchdog.start({ isProbeWanted: () => lifecycle.suspectDisks.length > 0 }) },
    {
      start: () =>
        peers.start({ onChange: onPeersChange, findLaggingFollowers, heldBytesMax: () => components.logs.heldBytesMax })
    },
    coordinators.internalTopics,
    groupLag,
    { start: () => void directory.start() }
  ]
}

/**
 * Returns the components that keep running during shutdown until leadership has moved to other brokers. They are closed
 * in this order, before the logs.
 */
function shutdownOrder(components: BrokerComponents): readonly Closeable[] {
  const { coordinators, groupLag, listeners, logEndReports, membership, replication } = components
  return [
    ...featureShutdownOrder(components.features),
    replication.isrUpdates,
    replication.failedReplicas,
    replication.repairs,
    replication.producerRepairs,
    groupLag,
    logEndReports,
    components.loadReporter,
    coordinators,
    coordinators.internalTopics,
    replication.replicas,
    components.directoryEpochs,
    membership.lifecycle,
    membership.peers,
    { close: () => Promise.all([listeners.grpc.close(CLOSE_GRACE_MS), listeners.kafka.close(CLOSE_GRACE_MS)]) },
    membership.link,
    membership.votersFile,
    membership.brokerCalls,
    components.watchdog,
    { close: () => membership.metadata.idle() }
  ]
}

async function shutDown(config: BrokerConfig, components: BrokerComponents): Promise<void> {
  const { directory, features, listeners, logs, membership } = components
  directory.close()
  membership.readiness.close()
  listeners.grpc.setServing(false)
  for (const { beforeDrain } of features) if (beforeDrain !== undefined) await beforeDrain()
  const timeoutMs = config['drain.timeout.ms']
  const drained = membership.lifecycle.drain(timeoutMs)
  await Promise.all([drained, ...features.flatMap(({ duringDrain }) => duringDrain?.(drained, timeoutMs) ?? [])])
  const { brokerEpoch } = membership.lifecycle
  await closeInOrder(shutdownOrder(components))
  await logs.close(brokerEpoch)
}

function createLifecycleHooks(
  config: BrokerConfig,
  ports: NodePorts,
  components: BrokerComponents,
  options: BrokerOptions
): BrokerLifecycleHooks {
  const { directoryEpochs, listeners, logs, membership, replication } = components
  const { advertised } = listeners
  const kafkaAddress = writeListeners(advertised.kafka)
  return {
    stored: logs.stored,
    clock: ports.clock,
    registration: () => ({
      clusterId: config['cluster.id'],
      brokerId: membership.brokerId,
      incarnationId: membership.incarnationId,
      address: advertised.grpc,
      httpAddress: advertised.http,
      kafkaAddress,
      rack: config.rack,
      ...(config['broker.host.id'] !== '' && { hostId: config['broker.host.id'] }),
      previousBrokerEpoch: logs.previousBrokerEpoch,
      ...(logs.directoryEpoch !== undefined && { directoryEpoch: logs.directoryEpoch }),
      directoryId: logs.directoryId
    }),
    storage: () => ({
      full: logs.isFull,
      diskState: components.watchdog.state,
      replicasMax: config['max.replicas'],
      failedReplicas: replication.failedReplicas.count,
      damaged: replication.repairs.ranges,
      ...replication.moveReports.take(),
      ...(directoryEpochs.unrecorded !== undefined && { directoryEpoch: directoryEpochs.unrecorded }),
      ...(!logs.hasSpaceForMoves && { lacksSpaceForMoves: true })
    }),
    unpublishedFile: createFilePublication(membership, ports.logger),
    disconnectedPeers: () => membership.peers.disconnected,
    suspectedPeers: () => membership.peers.suspected,
    onState: (state) => {
      membership.readiness.check()
      if (state !== 'active') return
      components.watchdog.beginServing()
      listeners.kafka.serve()
    },
    onLoadWanted: () => components.loadReporter.report(),
    onDirectoryEpochWanted: () => void directoryEpochs.advance(),
    onRejected: (reason) => {
      options.onRejected?.()
      ports.die(`the controller rejected this broker: ${reason}`)
    }
  }
}

/**
 * Handles the loss of the data directory. The broker stops accepting records, which would be lost. It then asks the
 * controller to fence it, and exits. The broker must be fenced before it restarts with a different directory.
 */
async function exitAfterDirectoryLoss(
  path: string,
  { clock, die, logger, timers }: Ports,
  { lifecycle }: ClusterMembership,
  replicas: ReplicaManager
): Promise<void> {
  logger.error('data.dir is missing; shutting down after leadership has moved', { path })
  void replicas.close()
  lifecycle.fence()
  const deadlineMs = clock.monotonicMs() + LOST_DIRECTORY_GRACE_MS
  while (lifecycle.state === 'active' && clock.monotonicMs() < deadlineMs) await sleep(timers, POLL_MS)
  die(
    `${path} was removed or replaced while the broker was running. Restart the broker, which then restores any ` +
      'missing replicas from the other brokers'
  )
}
