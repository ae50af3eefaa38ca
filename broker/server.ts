// Composition root of a broker: constructs the parts, connects them, fixes the order of start and stop.

import { sleep } from '../src/base/async.ts'
import { NODE } from '../src/base/principal.ts'
import { changedByFiles } from '../src/config/admin-keys.ts'
import type { BrokerConfig, NodeAddress } from '../src/config/keys.ts'
import { ErrorBoundary } from '../src/error-boundary.ts'
import { DataDirectory } from '../src/observe/data-directory.ts'
import { writeListeners } from '../src/base/listeners.ts'
import { kafkaListeners, type SecurityProtocol } from '../src/config/kafka-listeners.ts'
import { forKnownCallers } from '../src/authentication/grpc-authentication.ts'
import type { VisitorFault } from '../src/authentication/http-authorization.ts'
import { partitionOf } from '../src/metadata/image.ts'
import type { Handler, Listener, Ports, Protection } from '../src/ports.ts'
import type { PingRequest, ReplicaRequest } from '../src/rpc/messages.ts'
import { forNodesOnly } from '../src/rpc/node-callers.ts'
import { methods } from '../src/rpc/protos.ts'
import { advertisedAddresses, type BrokerAddresses, type FindLocalHost } from './wiring/advertised-addresses.ts'
import { adminCalls, type AdminCalls } from './cluster/admin-calls.ts'
import { BrokerCalls } from './cluster/broker-calls.ts'
import { ControllerLink } from './cluster/controller-link.ts'
import { BrokerLifecycle, type BrokerState } from './cluster/broker-lifecycle.ts'
import { BrokerReadiness, type Readiness } from './cluster/broker-readiness.ts'
import { InternalTopics } from './cluster/internal-topic-creator.ts'
import { LogEndReports } from './cluster/log-end-reports.ts'
import { MetadataLoader } from './cluster/metadata-loader.ts'
import { PeerMonitor } from './cluster/peer-monitor.ts'
import { ProducerIdManager } from './cluster/producer-id-manager.ts'
import { adminService } from './listener/grpc/admin-service.ts'
import { groupService } from './listener/grpc/group-service.ts'
import { dataService } from './listener/grpc/data-service.ts'
import { logService } from './listener/grpc/log-service.ts'
import { nodeService, type NodeServiceDependencies } from './listener/grpc/node-service.ts'
import { replicaService } from './listener/grpc/replica-service.ts'
import { transactionLinks } from './listener/grpc/transaction-links.ts'
import { transactionService } from './listener/grpc/transaction-service.ts'
import { recompressHere } from './wiring/compression-thread.ts'
import { kafkaListener } from './listener/kafka/handlers.ts'
import { ownershipCheck } from './log/directory/identity.ts'
import { connectionsWithin } from './log/directory/file-budget.ts'
import { LogManager } from './log/log-manager.ts'
import { SegmentCleaner, type SegmentCleaning } from './log/compaction/segment-cleaner.ts'
import type { RecompressBatch } from './replica/batch-recompression.ts'
import { FailedReplicas } from './replica/failed-replicas.ts'
import { coordinatorsOf, type Coordinators } from './wiring/coordinators.ts'
import { offsetsTopic } from './wiring/create-group-coordinator.ts'
import { GroupLagMetrics } from './wiring/group-lag.ts'
import { IsrUpdates } from './replica/isr-updates.ts'
import { Repairs } from './replica/repairs.ts'
import { ReplicaManager } from './replica/replica-manager.ts'
import { securityOf, type Security } from './wiring/security.ts'
import { transactionsTopic } from './wiring/create-transaction-coordinator.ts'

const CLOSE_GRACE_MS = 500
const PROTECTION: Readonly<Record<SecurityProtocol, Protection>> = {
  PLAINTEXT: 'plain',
  SASL_PLAINTEXT: 'plain',
  SSL: 'certified',
  SASL_SSL: 'encrypted'
}
/** How long a broker without its directory waits for the controller to fence it. */
const LOST_DIRECTORY_GRACE_MS = 2_000
const COPY_TIMEOUT_MS = 3_000
const POLL_MS = 10

export interface BrokerStatus {
  /** This registration; -1 before the first. */
  readonly brokerEpoch: number
  /** Last metadata offset acted on. */
  readonly metadataOffset: number
  readonly leads: number
  readonly replicas: number
}

export interface RunningBroker {
  readonly id: number
  /** host:port of the gRPC listener. */
  readonly address: string
  state(): BrokerState
  readiness(): Readiness
  status(): BrokerStatus
  readonly visitorFault: VisitorFault
  /**
   * Drains (leaderships move, at most `drain.timeout.ms`), answers what is parked, flushes, writes the clean-stop mark.
   */
  close(): Promise<void>
}

export interface BrokerOptions {
  /** Where controllers are; `config.controllers` unless a test learns the ports later. */
  readonly controllers?: () => readonly NodeAddress[]
  /** host:port of /metrics and /health, for others to see; empty = none. */
  readonly httpAddress?: string
  /** Finds the host to advertise for a wildcard listener; by default there is none but loopback. */
  readonly findLocalHost?: FindLocalHost
  /** Does the work of compaction on files; by default on the event loop of the broker. */
  readonly cleaning?: SegmentCleaning
  /** Compresses batches for topics with a compression.type of their own; by default on the event loop as well. */
  readonly recompress?: RecompressBatch
  /** Shown the inside before anything happens in it: for checkers, which only look. */
  readonly observe?: (inside: { readonly replicas: ReplicaManager; readonly metadata: MetadataLoader }) => void
}

/** Rejects when the data directory belongs to another node, is in use, or the address cannot be bound. */
export async function startBroker(
  config: BrokerConfig,
  ports: Ports,
  options: BrokerOptions = {}
): Promise<RunningBroker> {
  const brokerId = config['node.id']
  const logger = ports.logger.with({ broker: brokerId })
  const logs = await LogManager.open({
    dir: config['data.dir'],
    nodeId: brokerId,
    clusterId: config['cluster.id'],
    disk: ports.disk,
    clock: ports.clock,
    timers: ports.timers,
    random: ports.random,
    logger,
    metrics: ports.metrics,
    flushConcurrency: config['log.flush.concurrency'],
    tailCacheBytes: config['log.tail.cache.bytes'],
    checkpointIntervalMs: config['log.checkpoint.interval.ms'],
    retentionCheckIntervalMs: config['log.retention.check.interval.ms'],
    minFreeBytes: config['log.min.free.bytes'],
    scrub: { bytesPerSecond: config['log.scrub.bytes.per.second'], intervalMs: config['log.scrub.interval.ms'] },
    cleaner: {
      cleaning: options.cleaning ?? new SegmentCleaner(ports),
      intervalMs: config['log.cleaner.backoff.ms'],
      mapBytesMax: config['log.cleaner.dedupe.buffer.size'],
      ioBytesPerSecond: config['log.cleaner.io.max.bytes.per.second']
    }
  })
  const lostFile = await ownershipCheck(ports.disk, config['data.dir'])
  const parts = connect(config, { ...ports, logger }, logs, options)
  options.observe?.(parts)
  const listener = await listen(config, { ...ports, logger }, parts, logs, options)
  parts.onState = (state) => {
    parts.readiness.check()
    if (state === 'active') parts.kafka.serve()
  }
  parts.readiness.start((ready) => {
    listener.setServing(ready)
  })
  parts.replicas.start()
  parts.lifecycle.start()
  parts.peers.start()
  parts.internalTopics.start()
  parts.groupLag.start()
  const directory = new DataDirectory({
    dir: config['data.dir'],
    disk: ports.disk,
    timers: ports.timers,
    logger,
    metrics: ports.metrics,
    lostFile,
    onLost: (path) => {
      void leaveLostDirectory(path, parts, { ...ports, logger })
    }
  })
  void directory.start()
  let closing: Promise<void> | undefined
  return {
    id: brokerId,
    address: listener.address,
    state: () => parts.lifecycle.state,
    readiness: () => parts.readiness.current,
    status: () => {
      const partitions = parts.replicas.partitions()
      return {
        brokerEpoch: parts.lifecycle.brokerEpoch,
        metadataOffset: parts.metadata.publishedOffset,
        leads: partitions.filter(({ role }) => role === 'leader').length,
        replicas: partitions.length
      }
    },
    visitorFault: parts.visitorFault,
    close: () => {
      directory.close()
      closing ??= stop(config, parts, listener, logs)
      return closing
    }
  }
}

type Parts = ReturnType<typeof connect>

/** Both doors; whoever comes before this broker is active waits, or is told. */
async function listen(
  config: BrokerConfig,
  ports: Ports,
  parts: Parts,
  logs: LogManager,
  options: BrokerOptions
): Promise<Listener> {
  let listener: Listener | undefined
  try {
    listener = await ports.network.listen(config.listen, parts.handlers)
    const kafka = new Map<string, string>()
    for (const { address, advertised, name, protocol } of kafkaListeners(config)) {
      const isOwn = config['kafka.security'] !== ''
      const bound = await parts.kafka.listen(address, {
        name,
        needsLogin: protocol.startsWith('SASL'),
        ...(isOwn ? { protection: PROTECTION[protocol] } : {})
      })
      kafka.set(name, advertised === 'auto' ? bound : advertised)
    }
    const grpc = config.advertised === 'auto' ? listener.address : config.advertised
    parts.setAddresses(
      await advertisedAddresses(
        { grpc, kafka, http: options.httpAddress ?? '' },
        {
          controllers: config.controllers.map(({ address }) => address),
          logger: ports.logger,
          findLocalHost: options.findLocalHost ?? (() => Promise.resolve(undefined))
        }
      )
    )
  } catch (error) {
    await listener?.close(0)
    await logs.close(undefined)
    throw error
  }
  listener.setServing(false)
  return listener
}

function connect(config: BrokerConfig, ports: Ports, logs: LogManager, options: BrokerOptions) {
  const { clock, timers, random, network, logger, onInternalError } = ports
  const brokerId = config['node.id']
  let addresses = { address: config.listen, httpAddress: '', kafkaAddress: '' }
  const metadata = new MetadataLoader(logger, clock)
  const controllers = options.controllers ?? (() => config.controllers)
  const link = new ControllerLink({ clock, timers, network, logger, controllers })
  const incarnationId = random.id()
  const lifecycle: BrokerLifecycle = new BrokerLifecycle({
    clock,
    timers,
    logger,
    link,
    metadata,
    heartbeatMs: config['broker.heartbeat.interval.ms'],
    stored: logs.stored,
    registration: () => ({
      clusterId: config['cluster.id'],
      brokerId,
      incarnationId,
      ...addresses,
      rack: config.rack,
      previousBrokerEpoch: logs.previousBrokerEpoch,
      directoryId: logs.directoryId
    }),
    storage: () => ({
      full: logs.isFull,
      replicasMax: config['max.replicas'],
      failedReplicas: failedReplicas.count,
      damaged: repairs.ranges
    }),
    disconnectedPeers: () => peers.disconnected,
    onState: (state) => {
      parts.onState(state)
    },
    onRefused: (reason) => {
      ports.die(`the controller refuses this broker: ${reason}`)
    }
  })
  const brokerEpoch = () => lifecycle.brokerEpoch
  const image = () => metadata.image
  const isrUpdates = new IsrUpdates({
    brokerId,
    timers,
    logger,
    link,
    brokerEpoch,
    brokerEpochOf: (id) => image().brokers.get(id)?.epoch ?? -1
  })
  const onUnreachable = (id: number) => {
    lifecycle.reportUnreachable(id)
  }
  const failedReplicas = new FailedReplicas({
    brokerId,
    clock,
    timers,
    logger,
    link,
    brokerEpoch,
    restore: (replica, leaderEpoch) => replicas.restore(replica, leaderEpoch)
  })
  const replicas: ReplicaManager = new ReplicaManager({
    brokerId,
    ports,
    config,
    logs,
    image,
    brokerEpoch,
    onUnreachable,
    recompress: options.recompress ?? recompressHere,
    proposeIsr: (partition, isr) => {
      isrUpdates.propose(partition, isr)
    },
    lastControllerResponseMs: () => lifecycle.lastResponseMs,
    onReplicaFailed: (replica) => {
      failedReplicas.add(replica)
    },
    isDisconnected: (id) => peers.disconnected.has(id),
    sendHeartbeatIfOverdue: () => {
      lifecycle.sendHeartbeatIfOverdue()
    },
    onLead: (partition) => {
      coordinators.onLead(partition)
    }
  })
  const { peers, readiness } = monitorsOf(config, ports, { brokerId, metadata, replicas }, lifecycle)
  const brokerCalls = new BrokerCalls({ network, image, brokerId, brokerEpoch })
  const repairs = repairsOf(ports, logs, { brokerCalls, brokerId, metadata })
  const security = securityOf(config, ports, metadata)
  const producerIds = new ProducerIdManager({ access: security.access, brokerId, clock, timers, link, brokerEpoch })
  const calls = adminCalls(link, { brokerId, brokerEpoch })
  const coordinators: Coordinators = coordinatorsOf(config, ports, {
    access: security.access,
    brokerCalls,
    calls,
    image,
    producerIds,
    partition: (topicId, index) => replicas.partition(topicId, index)
  })
  const { groups, groupShards } = coordinators
  metadata.subscribe((delta, previous, next) => replicas.apply(delta, previous, next))
  metadata.subscribe((delta, previous, next) => Promise.resolve(groupShards.metadataChanged(delta, previous, next)))
  const internalTopics = new InternalTopics({ brokerId, clock, timers, logger, onInternalError, calls, image }, [
    offsetsTopic(config),
    transactionsTopic(config)
  ])
  const parts = {
    visitorFault: security.visitorFault,
    repairs,
    peers,
    readiness,
    logEndReports: new LogEndReports({ brokerId, timers, logger, link, metadata, replicas, brokerEpoch }),
    groupLag: new GroupLagMetrics({ clock, timers, metrics: ports.metrics, onInternalError, groups, brokerCalls }),
    metadata,
    link,
    brokerCalls,
    lifecycle,
    isrUpdates,
    failedReplicas,
    replicas,
    ...coordinators,
    internalTopics,
    kafka: kafkaListener({
      ...security,
      ...coordinators,
      config: withinFiles(config, ports),
      ports,
      replicas,
      producerIds,
      internalTopics,
      calls,
      image
    }),
    onState: (_state: BrokerState): void => {
      /* replaced once the listener stands */
    },
    setAddresses: ({ grpc, http, kafka }: BrokerAddresses) => {
      addresses = { address: grpc, httpAddress: http, kafkaAddress: writeListeners(kafka) }
    },
    handlers: grpcHandlers(config, ports, {
      ...security,
      ...coordinators,
      brokerId,
      replicas,
      metadata,
      producerIds,
      calls,
      internalTopics,
      brokerCalls,
      onUnreachable,
      peers,
      readiness,
      controllers
    })
  }
  return parts
}

function monitorsOf(
  config: BrokerConfig,
  ports: Ports,
  { brokerId, metadata, replicas }: Pick<GrpcParts, 'brokerId' | 'metadata' | 'replicas'>,
  lifecycle: BrokerLifecycle
): Pick<GrpcParts, 'peers' | 'readiness'> {
  const readiness: BrokerReadiness = new BrokerReadiness({
    ...ports,
    timers: new ErrorBoundary(ports, { task: 'readiness check' }),
    lifecycle,
    heartbeatMs: config['broker.heartbeat.interval.ms'],
    arePeersWithoutController: () => peers.areAllWithoutController
  })
  const peers = new PeerMonitor({
    ...ports,
    timers: new ErrorBoundary(ports, { task: 'peer monitor' }),
    brokerId,
    image: () => metadata.image,
    isWithoutController: () => readiness.isWithoutController,
    onChange: () => {
      lifecycle.reportDisconnectedPeers()
      void replicas.checkIsrs()
    }
  })
  metadata.subscribe(() => Promise.resolve(peers.forgetFormerRegistrations()))
  return { peers, readiness }
}

function repairsOf(
  ports: Ports,
  logs: LogManager,
  { brokerCalls, brokerId, metadata }: Pick<GrpcParts, 'brokerCalls' | 'brokerId' | 'metadata'>
): Repairs {
  const repairs = new Repairs({
    ...ports,
    peersOf: (topicId, index) =>
      partitionOf(metadata.image, topicId, index)?.replicas.filter((id) => id !== brokerId) ?? [],
    readCopy: (id, request) =>
      brokerCalls.call(id, methods.replica.readCopy, request, { principal: NODE, timeoutMs: COPY_TIMEOUT_MS })
  })
  logs.onDamage = (hosted) => {
    repairs.add(hosted)
  }
  return repairs
}

interface GrpcParts extends Security, Coordinators, Pick<NodeServiceDependencies, 'controllers' | 'readiness'> {
  readonly brokerId: number
  readonly replicas: ReplicaManager
  readonly metadata: MetadataLoader
  readonly producerIds: ProducerIdManager
  readonly calls: AdminCalls
  readonly internalTopics: InternalTopics
  readonly brokerCalls: BrokerCalls
  readonly peers: PeerMonitor
  readonly onUnreachable: (brokerId: number) => void
}

function grpcHandlers(config: BrokerConfig, ports: Ports, parts: GrpcParts): readonly Handler[] {
  const { clock, disk, metrics, onInternalError, random, timers } = ports
  const {
    access,
    brokerCalls,
    brokerId,
    calls,
    groups,
    internalTopics,
    addOrVerifyPartition,
    metadata,
    onUnreachable,
    producerIds,
    quotas,
    replicas,
    transactions
  } = parts
  const image = () => metadata.image
  const forUsers = [
    ...dataService({
      access,
      quotas,
      replicas,
      clock,
      timers,
      metrics,
      onInternalError,
      image,
      addOrVerifyPartition,
      controllerId: () => metadata.controllerId,
      fetchBytesMax: config['fetch.max.bytes'],
      fetchWaitMsMax: config['fetch.max.wait.ms'],
      produceBytesMax: config['max.inflight.produce.bytes']
    }),
    ...logService({
      access,
      replicas,
      timers,
      image,
      disk,
      dir: config['data.dir'],
      staticConfig: changedByFiles(config)
    }),
    ...groupService({
      access,
      brokerId,
      clock,
      timers,
      random,
      onInternalError,
      groups,
      internalTopics,
      brokerCalls,
      image
    }),
    ...adminService(calls),
    ...nodeService(parts),
    ...transactionService({
      access,
      brokerId,
      clock,
      timers,
      random,
      brokerCalls,
      internalTopics,
      image,
      producerIds,
      replicas,
      transactions
    })
  ]
  const forNodes = replicaService({
    brokerId,
    timers,
    onInternalError,
    windowBytes: config['replica.fetch.window.bytes'],
    partition: (topicId, index) => replicas.partition(topicId, index),
    onFollowerLost: onUnreachable
  })
  return [
    ...forKnownCallers(ports, parts.logins, forUsers),
    ...forNodesOnly('broker', (ping: PingRequest) => ping.brokerId, [parts.peers.handler]),
    ...forNodesOnly('broker', ({ open }: Partial<ReplicaRequest>) => open?.replicaId, [
      ...forNodes,
      ...transactionLinks({ access, clock, image, replicas, timers, transactions })
    ])
  ]
}

/** Kafka clients must not take the files that logs need. */
function withinFiles(config: BrokerConfig, { disk, logger }: Ports): BrokerConfig {
  const filesMax = disk.openFilesMax()
  const wanted = config['max.connections']
  const connections = connectionsWithin(filesMax, wanted)
  if (connections === wanted) return config
  logger.warn('the limit of open files (ulimit -n) allows fewer Kafka clients than max.connections', {
    openFilesMax: filesMax,
    maxConnections: wanted,
    connections
  })
  return { ...config, 'max.connections': connections }
}

/**
 * Nothing that is appended from now on would ever be read again: takes no more, asks for other leaders, and ends. The
 * controller must know it as fenced before it starts again with another directory.
 */
async function leaveLostDirectory(path: string, parts: Parts, { clock, timers, logger, die }: Ports): Promise<void> {
  logger.error('data.dir is lost: this broker ends once others lead', { path })
  void parts.replicas.close()
  parts.lifecycle.fence()
  const deadlineMs = clock.monotonicMs() + LOST_DIRECTORY_GRACE_MS
  while (parts.lifecycle.state === 'active' && clock.monotonicMs() < deadlineMs) await sleep(timers, POLL_MS)
  die(
    `${path} was removed or replaced while this broker ran. Started again with an empty data.dir it gets its ` +
      'replicas from the other brokers'
  )
}

async function stop(config: BrokerConfig, parts: Parts, listener: Listener, logs: LogManager): Promise<void> {
  parts.readiness.close()
  listener.setServing(false)
  await parts.lifecycle.drain(config['drain.timeout.ms'])
  const brokerEpoch = parts.lifecycle.brokerEpoch
  parts.isrUpdates.close()
  parts.failedReplicas.close()
  parts.repairs.close()
  parts.groupLag.close()
  parts.logEndReports.close()
  parts.groupShards.close()
  parts.transactionShards.close()
  parts.internalTopics.close()
  await parts.replicas.close()
  parts.lifecycle.close()
  parts.peers.close()
  await Promise.all([listener.close(CLOSE_GRACE_MS), parts.kafka.close(CLOSE_GRACE_MS)])
  parts.link.close()
  parts.brokerCalls.close()
  await parts.metadata.idle()
  await logs.close(brokerEpoch)
}
