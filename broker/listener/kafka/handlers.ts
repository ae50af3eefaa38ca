// Creates the Kafka listener with its limits, its fetch session cache and a handler for each supported API.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import type { Quotas } from '../../../src/lib/access/quotas.ts'
import type { BROKER_KEYS, BrokerConfig } from '../../../src/lib/config/keys.ts'
import type { LiveConfig } from '../../../src/lib/config/live-config.ts'
import type { Authenticator } from '../../../src/lib/authentication/authenticator.ts'
import { mechanismsOf } from '../../../src/lib/authentication/sasl.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { RequestMetrics } from '../../../src/lib/observe/request-metrics.ts'
import type { Handler, Ports } from '../../../src/lib/ports.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import type { InternalTopics } from '../../cluster/internal-topic-creator.ts'
import { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import type { ProducerIdManager } from '../../cluster/producer-id-manager.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import type { AddOrVerifyPartition } from '../../replica/produce/transaction-admission.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { aclHandlers } from './acl-apis.ts'
import { AutoCreation } from './auto-creation.ts'
import { clusterHandlers } from './cluster-apis.ts'
import { consumerGroupHandlers } from './consumer-group-apis.ts'
import { alterConfigHandlers } from './alter-config-apis.ts'
import { BrokerLoggers } from './broker-loggers.ts'
import { describeConfigHandlers } from './describe-config-apis.ts'
import { credentialHandlers } from './credential-apis.ts'
import { Dispatch, type ApiHandler } from './dispatch.ts'
import { clusterFeatures, updateFeaturesHandler } from './feature-apis.ts'
import { FetchSessions } from './fetch-sessions.ts'
import { fetchHandler } from './fetch-api.ts'
import { groupHandlers } from './group-apis.ts'
import { logHandlers } from './log-apis.ts'
import { reassignmentHandlers } from './reassignment-apis.ts'
import { listOffsetsHandler } from './list-offsets-api.ts'
import { partitionHandlers } from './partition-apis.ts'
import { initProducerIdHandler, produceHandler } from './produce-apis.ts'
import { quorumHandler } from './quorum-api.ts'
import { quotaHandlers } from './quota-apis.ts'
import { requestLimits } from './request-limits.ts'
import { KafkaListener } from './connections.ts'
import { checkAuthentication, saslHandlers } from './sasl-apis.ts'
import { shareGroupHandlers } from './share-group-apis.ts'
import { shareOffsetHandlers } from './share-offset-apis.ts'
import { splitCalls } from '../../cluster/split-calls.ts'
import { topicHandlers } from './topic-apis.ts'
import { transactionAdminHandlers, type TransactionAdminDependencies } from './transaction-admin-apis.ts'
import { transactionHandlers } from './transaction-apis.ts'
import { tunnelHandler } from './tunnel-api.ts'
import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { kafkaRequestBytes } from '../../../src/lib/config/kafka-broker-keys.ts'

export interface HandlerDependencies {
  readonly access: Access
  readonly quotas: Quotas
  readonly config: BrokerConfig
  readonly live: LiveConfig<typeof BROKER_KEYS>
  /** Returns the effective value of max.connections. */
  readonly connectionsMax: () => number
  readonly onConnections: (count: number) => void
  readonly memory: MemoryBudget
  readonly ports: Ports
  readonly replicas: ReplicaManager
  readonly producerIds: ProducerIdManager
  readonly groups: GroupCoordinator
  readonly featureHandlers: readonly ApiHandler[]
  readonly transactions: TransactionCoordinator
  readonly addOrVerifyPartition: AddOrVerifyPartition
  readonly internalTopics: InternalTopics
  readonly calls: AdminCalls
  readonly brokerCalls: BrokerCalls
  readonly compilePattern: TransactionAdminDependencies['compilePattern']
  readonly image: () => MetadataImage
  /** Returns the gRPC handlers that the tunnel serves, without their authentication. */
  readonly clientHandlers: () => readonly Handler[]
  /** Undefined if no SASL mechanism is enabled. */
  readonly authenticator: Authenticator | undefined
}

export function kafkaListener(deps: HandlerDependencies): KafkaListener {
  const {
    access,
    config,
    ports,
    quotas,
    replicas,
    producerIds,
    groups,
    internalTopics,
    calls,
    image,
    addOrVerifyPartition,
    authenticator,
    transactions
  } = deps
  const { tcp, clock, timers, random, logger, metrics, onInternalError } = ports
  const lookup = { access, replicas, image }
  const data = { ...lookup, quotas, clock, timers, logger, metrics, onInternalError, addOrVerifyPartition }
  const admin = { access, calls: splitCalls({ calls, image, random }), random, image }
  const configs = { ...admin, live: deps.live, loggers: new BrokerLoggers(deps.live, logger) }
  const barrier = new MetadataBarrier({ calls, clock, timers, image })
  const autoCreation = createAutoCreation(deps)
  return new KafkaListener({
    tcp,
    clock,
    timers,
    logger,
    metrics,
    onInternalError,
    quotas,
    limits: connectionLimits(deps),
    memory: deps.memory,
    onConnections: deps.onConnections,
    isRevoked: (session) => authenticator?.isRevoked(session) === true,
    dispatch: new Dispatch(
      [
        ...saslHandlers(
          authenticator === undefined
            ? undefined
            : { authenticator, random, mechanisms: mechanismsOf(config['sasl.enabled.mechanisms']) }
        ),
        produceHandler(data),
        fetchHandler({
          ...data,
          random,
          brokerId: config['node.id'],
          sessions: createFetchSessions(deps),
          get fetchBytesMax() {
            return config['fetch.max.bytes']
          },
          get redirectsToFollowers() {
            return config['follower.fetch.enable']
          },
          get fetchWaitMsMax() {
            return config['fetch.max.wait.ms']
          }
        }),
        listOffsetsHandler({ ...data, brokerId: config['node.id'] }),
        initProducerIdHandler(producerIds, transactions),
        ...transactionHandlers({ ...data, groups, internalTopics, transactions }),
        ...transactionAdminHandlers({ ...data, transactions, compilePattern: deps.compilePattern }),
        ...clusterHandlers({ brokerId: config['node.id'], autoCreation, access, image }),
        ...groupHandlers({ access, groups, internalTopics, image }),
        ...consumerGroupHandlers({ access, groups, image }),
        ...shareGroupHandlers({ access, groups, image }),
        ...shareOffsetHandlers({ access, groups, image, brokerCalls: deps.brokerCalls }),
        ...topicHandlers(admin),
        ...aclHandlers(admin),
        ...quotaHandlers(admin),
        ...credentialHandlers(admin),
        ...describeConfigHandlers({ ...configs, brokerCalls: deps.brokerCalls }, barrier),
        ...alterConfigHandlers(configs),
        ...partitionHandlers({ ...data, ...admin }),
        ...logHandlers({ ...lookup, disk: ports.disk, dir: config['data.dir'] }),
        ...reassignmentHandlers(admin, barrier),
        updateFeaturesHandler(admin),
        quorumHandler({ ...admin, clock }),
        tunnelHandler(deps.clientHandlers),
        ...deps.featureHandlers
      ],
      {
        onInternalError,
        clock,
        timers,
        quotas,
        requests: new RequestMetrics(metrics, 'kafka'),
        features: () => clusterFeatures(image()),
        checkAuthentication: (api, client) => checkAuthentication(authenticator, api, client),
        checkLimits: requestLimits(() => config['group.max.size'])
      }
    )
  })
}

function connectionLimits({ config, connectionsMax }: HandlerDependencies): KafkaListener['deps']['limits'] {
  return {
    requestBytes: kafkaRequestBytes(config['max.request.bytes']),
    receiveBufferBytes: config['socket.receive.buffer.bytes'],
    get saslBytes() {
      return config['sasl.server.max.receive.size']
    },
    get connections() {
      return connectionsMax()
    },
    get connectionsPerAddress() {
      return config['max.connections.per.ip']
    },
    get idleMs() {
      return config['connections.max.idle.ms']
    }
  }
}

function createAutoCreation({ access, calls, config, image, ports }: HandlerDependencies): AutoCreation {
  const { clock, timers, logger } = ports
  return new AutoCreation({
    get enabled() {
      return config['auto.create.topics.enable']
    },
    clock,
    timers,
    logger,
    calls,
    image,
    access
  })
}

function createFetchSessions({ memory, ports }: HandlerDependencies): FetchSessions {
  const sessions = new FetchSessions(ports.clock, ports.random, memory.shareOf('fetchSessions'))
  memory.caches.addReserved('fetchSessionCache', sessions)
  return sessions
}
