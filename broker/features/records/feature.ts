// Creates the gRPC `Records` service.

import { QuotaWaits } from '../../../src/lib/access/quota-waits.ts'
import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { TaskQueue } from '../../../src/lib/base/task-queue.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { stream, unary, type Handler, type Ports } from '../../../src/lib/ports.ts'
import { methods, withIndexedRecords } from '../../../src/lib/rpc/protos.ts'
import { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import { coordinatorPartition } from '../../coordinator/coordinator-location.ts'
import { serveForwardedAppends } from './publish/leader-append.ts'
import { Publisher } from './publish/publisher.ts'
import { Subscriptions } from './subscribe/subscriptions.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import type { Coordinators } from '../../wiring/coordinators.ts'
import type { ClusterMembership } from '../../wiring/membership.ts'
import type { Security } from '../../wiring/security.ts'

export interface RecordsService {
  readonly forClients: readonly Handler[]
  readonly forBrokers: readonly Handler[]
  /** See `Subscriptions.handOver`. */
  handOver(drained: Promise<unknown>, timeoutMs: number): Promise<void>
  close(): Promise<void>
}

interface RecordsBackends {
  readonly membership: ClusterMembership
  readonly security: Security
  readonly replicas: ReplicaManager
  readonly coordinators: Coordinators
  readonly memory: MemoryBudget
}

export function createRecordsService(
  config: BrokerConfig,
  { clock, disk, logger, metrics, network, onInternalError, random, timers }: Ports,
  { coordinators, membership, memory, replicas, security: { access, quotas } }: RecordsBackends
): RecordsService {
  const { adminCalls, brokerCalls, brokerId, image, metadata, readiness } = membership
  const shared = {
    brokerId,
    clock,
    timers,
    random,
    onInternalError,
    access,
    quotas,
    memory,
    image,
    barrier: new MetadataBarrier({ calls: adminCalls, clock, timers, image }),
    readiness: () => readiness.current
  }
  const publishing = {
    ...shared,
    metrics,
    replicas,
    brokerCalls,
    quotaWaits: new QuotaWaits(shared),
    producerIds: coordinators.producerIds,
    addOrVerifyPartition: coordinators.addOrVerifyPartition,
    producerIdExpirationMs: () => config['producer.id.expiration.ms']
  }
  const publisher = new Publisher(publishing)
  const subscriptions = new Subscriptions({
    ...shared,
    logger,
    network,
    decodings: new TaskQueue(timers),
    recompress: replicas.recompress,
    openFilesMax: disk.openFilesMax(),
    streamsMax: config['grpc.max.concurrent.streams'],
    coordinatorOf: (group) => coordinatorPartition(image(), OFFSETS_TOPIC, group)?.leader ?? -1,
    dialsWithTls: config['tls.mode'] === 'used' || config['tls.mode'] === 'required'
  })
  metadata.subscribe((_delta, previous, next) => Promise.resolve(subscriptions.metadataChanged(previous, next)))
  return {
    forClients: [
      unary(withIndexedRecords(methods.records.publish), (request, caller) => publisher.publish(request, caller)),
      stream(methods.records.subscribe, (incoming, caller) => subscriptions.serve(incoming, caller))
    ],
    forBrokers: [
      stream(methods.replica.appendPublished, (incoming, caller) => serveForwardedAppends(publishing, incoming, caller))
    ],
    handOver: (drained, timeoutMs) => subscriptions.handOver(drained, timeoutMs),
    close: async () => {
      await Promise.all([publisher.close(), subscriptions.close()])
    }
  }
}
