// Creates a broker's gRPC and Kafka listeners, and binds them to their addresses.

import { authenticateClients } from '../../src/lib/authentication/delegated-calls.ts'
import { kafkaListeners, type SecurityProtocol } from '../../src/lib/config/kafka-listeners.ts'
import type { MemoryBudget } from '../../src/lib/base/memory/memory-budget.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../src/lib/config/keys.ts'
import { findMissingAddOns } from '../../src/lib/os/native-package.ts'
import { unary, type Handler, type Listener, type Ports, type TlsMode } from '../../src/lib/ports.ts'
import type { PingRequest, ReplicaRequest } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { forNodesOnly } from '../../src/lib/rpc/node-callers.ts'
import { nodeIdentity } from '../../src/lib/rpc/recipient.ts'
import type { Feature } from '../core.ts'
import { adminService } from '../listener/grpc/admin-service.ts'
import { CallLinkService } from '../listener/grpc/call-link-service.ts'
import { dataService } from '../listener/grpc/data-service.ts'
import { groupService } from '../listener/grpc/group-service.ts'
import { logService } from '../listener/grpc/log-service.ts'
import { nodeService } from '../listener/grpc/node-service.ts'
import { replicaService } from '../listener/grpc/replica-service.ts'
import { transactionLinks } from '../listener/grpc/transaction-links.ts'
import { transactionService } from '../listener/grpc/transaction-service.ts'
import type { KafkaListener } from '../listener/kafka/connections.ts'
import { kafkaListener } from '../listener/kafka/handlers.ts'
import { capConnections, maxOpenSegmentFiles } from '../log/directory/file-budget.ts'
import { serveMissedMarkers } from '../replica/recovery/lost-outcomes.ts'
import type { ReplicaManager } from '../replica/replica-manager.ts'
import type { HoldMonitor } from '../replica/status/hold-monitor.ts'
import type { UsageMeter } from '../replica/status/usage-meter.ts'
import type { LossDependencies } from '../replica/recovery/accept-loss.ts'
import { allowCompaction } from '../replica/replication/follower-holds.ts'
import { advertisedAddresses, type BrokerAddresses, type FindLocalHost } from './advertised-addresses.ts'
import { soleField } from './attach-features.ts'
import type { Coordinators } from './coordinators.ts'
import { measureRequests } from './grpc-request-metrics.ts'
import type { ClusterMembership } from './membership.ts'
import type { Security } from './security.ts'
import type { LogManager } from '../log/log-manager.ts'
import { compileTopicPattern } from './topic-pattern.ts'
import { TUNNELED_METHODS } from './tunneled-methods.ts'

const TLS_MODES: Readonly<Record<SecurityProtocol, TlsMode>> = {
  PLAINTEXT: 'plain',
  SASL_PLAINTEXT: 'plain',
  SSL: 'mtls',
  SASL_SSL: 'tls'
}

const BUDGET_BYTES_PER_CONNECTION = 32 * 1024
/** The broker warns if the open file limit lowers the default of `max.connections` below this. */
const FEW_CONNECTIONS = 1_000

/** The components that handle the requests of both listeners. */
export interface RequestBackends {
  readonly membership: ClusterMembership
  readonly security: Security
  readonly replicas: ReplicaManager
  readonly losses: LossDependencies
  readonly coordinators: Coordinators
  readonly features: readonly Feature[]
  readonly holds: HoldMonitor
  readonly usage: UsageMeter
  readonly logs: LogManager
  readonly memory: MemoryBudget
}

export interface BrokerListeners {
  readonly grpc: Listener
  readonly kafka: KafkaListener
  readonly advertised: BrokerAddresses
}

/**
 * Binds all listeners. At first, the gRPC health service reports NOT_SERVING, and the Kafka listener accepts
 * connections without reading from them. Rejects if an address cannot be bound or advertised.
 */
export async function openListeners(
  config: BrokerConfig,
  ports: Ports,
  backends: RequestBackends,
  { findLocalHost, httpAddress }: { readonly findLocalHost: FindLocalHost; readonly httpAddress: string }
): Promise<BrokerListeners> {
  const kafka = createKafkaListener(config, ports, backends, () =>
    clientHandlers.filter(({ method }) => TUNNELED_METHODS.some(({ path }) => path === method.path))
  )
  const { authenticator } = backends.security
  const clientHandlers: readonly Handler[] = [
    ...createClientHandlers(config, ports, backends, kafka),
    ...backends.features.flatMap(({ forClients = [] }) => forClients)
  ]
  const nodeHandlers = [
    ...createInterBrokerHandlers(config, ports, backends),
    ...forNodesOnly(
      'broker',
      () => undefined,
      backends.features.flatMap(({ forBrokers = [] }) => forBrokers)
    )
  ]
  const links = new CallLinkService(ports, nodeHandlers)
  const grpc = await ports.network.listen(
    config.listen,
    [
      ...authenticateClients(ports, authenticator, config['tls.mode'], measureRequests(ports, clientHandlers)),
      ...nodeHandlers,
      ...links.handlers
    ],
    backends.memory,
    () => nodeIdentity('broker', config, backends.membership.image())
  )
  try {
    const advertised = await advertisedAddresses(
      {
        grpc: config.advertised === 'auto' ? grpc.address : config.advertised,
        kafka: await bindKafkaListener(config, kafka),
        http: httpAddress
      },
      {
        controllers: backends.membership.controllers().map(({ address }) => address),
        logger: ports.logger,
        findLocalHost
      }
    )
    grpc.setServing(false)
    const close = (graceMs: number) => {
      links.close()
      return grpc.close(graceMs)
    }
    return { grpc: { ...grpc, close }, kafka, advertised }
  } catch (error) {
    await grpc.close(0)
    throw error
  }
}

/** Resolves with the addresses to advertise, keyed by listener name. They may still contain wildcards. */
async function bindKafkaListener(config: BrokerConfig, kafka: KafkaListener): Promise<ReadonlyMap<string, string>> {
  const addresses = new Map<string, string>()
  const overridesTlsMode = config['kafka.security'] !== ''
  for (const { address, advertised, name, protocol } of kafkaListeners(config)) {
    const bound = await kafka.listen(address, {
      name,
      requiresSasl: protocol.startsWith('SASL'),
      ...(overridesTlsMode ? { tlsMode: TLS_MODES[protocol] } : {})
    })
    addresses.set(name, advertised === 'auto' ? bound : advertised)
  }
  return addresses
}

function createKafkaListener(
  config: BrokerConfig,
  ports: Ports,
  backends: RequestBackends,
  clientHandlers: () => readonly Handler[]
): KafkaListener {
  const { coordinators, membership, replicas, security } = backends
  const openFilesMax = ports.disk.openFilesMax()
  return kafkaListener({
    config,
    live: membership.live,
    connectionsMax: limitConnections(membership.live, ports, openFilesMax, backends.memory),
    onConnections: (count) => {
      backends.logs.limitOpenFiles(maxOpenSegmentFiles(openFilesMax, count))
      // Only Kafka clients use zero-copy reads, so a broker without them is spared the bookkeeping.
      backends.logs.setZeroCopy(config['fetch.zero.copy'])
    },
    memory: backends.memory,
    compilePattern: compileTopicPattern,
    clientHandlers,
    ports,
    access: security.access,
    quotas: security.quotas,
    authenticator: security.authenticator,
    image: membership.image,
    calls: membership.adminCalls,
    brokerCalls: membership.brokerCalls,
    replicas,
    groups: coordinators.groups,
    featureHandlers: backends.features.flatMap(({ kafkaHandlers = [] }) => kafkaHandlers),
    transactions: coordinators.transactions,
    addOrVerifyPartition: coordinators.addOrVerifyPartition,
    producerIds: coordinators.producerIds,
    internalTopics: coordinators.internalTopics
  })
}

/**
 * Returns a function that returns `max.connections`, lowered if necessary so that Kafka clients cannot use up the file
 * descriptors that logs need.
 */
function limitConnections(
  live: ClusterMembership['live'],
  { logger }: Ports,
  openFilesMax: number,
  memory: MemoryBudget
): () => number {
  const { default: defaultMax } = BROKER_KEYS['max.connections']
  const isDefault = () => live.values['max.connections'] === defaultMax
  const derived = Math.min(defaultMax, Math.floor(memory.bytes / BUDGET_BYTES_PER_CONNECTION))
  const limit = () => capConnections(openFilesMax, isDefault() ? derived : live.values['max.connections'])
  const warnIfLowered = () => {
    const maxConnections = live.values['max.connections']
    const connections = limit()
    if (connections >= (isDefault() ? FEW_CONNECTIONS : maxConnections)) return
    logger.warn('lowering max.connections to fit the open file limit (ulimit -n)', {
      openFilesMax,
      maxConnections,
      connections
    })
  }
  warnIfLowered()
  live.onChange(['max.connections'], warnIfLowered)
  return limit
}

function createClientHandlers(
  config: BrokerConfig,
  ports: Ports,
  backends: RequestBackends,
  kafka: KafkaListener
): readonly Handler[] {
  const { clock, disk, metrics, onInternalError, random, timers } = ports
  const { losses, replicas } = backends
  const dir = config['data.dir']
  const staticConfig = backends.membership.live.file
  const { access, quotas } = backends.security
  const { adminCalls, brokerCalls, brokerId, controllers, image, metadata, peers, readiness } = backends.membership
  const { groups, internalTopics, addOrVerifyPartition, producerIds, runtimes, transactions } = backends.coordinators
  return [
    ...dataService({
      access,
      brokerId,
      quotas,
      replicas,
      clock,
      timers,
      metrics,
      onInternalError,
      image,
      addOrVerifyPartition,
      controllerId: () => metadata.controllerId,
      get fetchBytesMax() {
        return config['fetch.max.bytes']
      },
      get fetchWaitMsMax() {
        return config['fetch.max.wait.ms']
      },
      get produceBytesMax() {
        return config['max.inflight.produce.bytes']
      }
    }),
    ...logService({ access, config, losses, replicas, peers, clock, timers, image, disk, dir, staticConfig }),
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
    ...adminService(adminCalls, random),
    ...nodeService({
      access,
      brokerId,
      metadata,
      peers,
      readiness,
      replicas,
      coordinators: runtimes,
      controllers,
      findMissingAddOns,
      countStrays: () => backends.logs.strays.count(timers),
      kafka,
      bucketStatus: soleField(backends.features, 'remoteStorage')?.status,
      holds: backends.holds,
      tables: backends.memory.tables,
      usage: backends.usage
    }),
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
}

function createInterBrokerHandlers(config: BrokerConfig, ports: Ports, backends: RequestBackends): readonly Handler[] {
  const { clock, onInternalError, timers } = ports
  const { replicas } = backends
  const { access } = backends.security
  const { brokerId, image, lifecycle, peers } = backends.membership
  const { transactions } = backends.coordinators
  const replication = replicaService({
    brokerId,
    timers,
    onInternalError,
    get windowBytes() {
      return config['replica.fetch.window.bytes']
    },
    throttle: replicas.leaderThrottle,
    partition: (topicId, index) => replicas.partition(topicId, index),
    onFollowerLost: (id) => {
      lifecycle.reportUnreachable(id)
    }
  })
  return [
    ...forNodesOnly('broker', (ping: PingRequest) => ping.brokerId, [peers.handler]),
    ...forNodesOnly('controller', () => undefined, [peers.votersHandler]),
    ...forNodesOnly('broker', ({ open }: Partial<ReplicaRequest>) => open?.replicaId, [
      ...replication,
      unary(methods.replica.readMissedMarkers, ({ partition, topicId }) =>
        serveMissedMarkers(backends.logs.retained, replicas.partition(topicId, partition))
      ),
      unary(methods.replica.allowCompaction, (request) =>
        Promise.resolve(allowCompaction(replicas.partition(request.topicId, request.partition), request))
      ),
      ...transactionLinks({ access, clock, image, replicas, timers, transactions })
    ])
  ]
}
