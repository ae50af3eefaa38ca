// Creates a broker's group and transaction coordinators, and attaches them to the partitions that the broker leads.

import type { Access } from '../../src/lib/access/authorizer.ts'
import type { MemoryBudget } from '../../src/lib/base/memory/memory-budget.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { DEAD_JOBS_NAMES, OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { fetchLogStarts } from '../cluster/high-watermarks.ts'
import { InternalTopics } from '../cluster/internal-topic-creator.ts'
import { MetadataBarrier } from '../cluster/metadata-barrier.ts'
import { createUndeleteBarrier } from '../group/offsets/undelete-barrier.ts'
import { ProducerIdManager } from '../cluster/producer-id-manager.ts'
import type { MissingTopic } from '../cluster/topic-creation.ts'
import { coordinatorPartition } from '../coordinator/coordinator-location.ts'
import type { CoordinatorRuntime } from '../coordinator/runtime.ts'
import type { Shard } from '../coordinator/shard.ts'
import { GroupCoordinator, type GroupAdmission } from '../group/group-coordinator.ts'
import type { ReplicaManager } from '../replica/replica-manager.ts'
import type { AddOrVerifyPartition } from '../replica/produce/transaction-admission.ts'
import { toOffsetCommitFault, createPartitionVerifier } from '../transaction/partition-verification.ts'
import type { QueueHolds } from '../features/queue/hold/queue-holds.ts'
import type { QueueMarks } from '../features/queue/hold/queue-marks.ts'
import type { ShareManager } from '../features/queue/share-manager.ts'
import { TransactionCoordinator } from '../transaction/transaction-coordinator.ts'
import { createEpochFetcher, createCoordinatorLog } from './coordinator-partition.ts'
import { createGroupRuntime, offsetsTopic } from './create-group-coordinator.ts'
import { createQueueHolds } from '../features/queue/hold/create-queue-holds.ts'
import { createSchemaRegistry, schemasTopic, type SchemaRegistryParts } from '../features/schema/feature.ts'
import { createShares, deadJobsTopic } from '../features/queue/create-shares.ts'
import { createTransactionRuntime, transactionsTopic } from './create-transaction-coordinator.ts'
import type { ClusterMembership } from './membership.ts'
import { openPendingMarks } from '../features/queue/hold/pending-marks.ts'

/** The methods of a coordinator runtime that do not depend on its record type. */
type AnyCoordinatorRuntime = Pick<
  CoordinatorRuntime<unknown, Shard<unknown>>,
  'lead' | 'endTransaction' | 'metadataChanged' | 'countUnavailable' | 'close'
>

/** One kind of coordinator, and the internal topic that stores its state. */
interface HostedCoordinator {
  readonly topic: MissingTopic
  readonly runtime: AnyCoordinatorRuntime
}

export interface Coordinators {
  /** The runtimes of all coordinators, in shutdown order. */
  readonly runtimes: readonly AnyCoordinatorRuntime[]
  readonly groups: GroupCoordinator
  readonly shares: ShareManager
  readonly queueHolds: QueueHolds
  readonly queueMarks: QueueMarks
  readonly schemas: SchemaRegistryParts
  readonly transactions: TransactionCoordinator
  readonly addOrVerifyPartition: AddOrVerifyPartition
  readonly producerIds: ProducerIdManager
  readonly internalTopics: InternalTopics
}

export async function createCoordinators(
  config: BrokerConfig,
  ports: Ports,
  membership: ClusterMembership,
  replicas: ReplicaManager,
  access: Access,
  memory: MemoryBudget
): Promise<Coordinators> {
  const pendingMarks = await openPendingMarks(ports, config['data.dir'])
  const { clock, logger, onInternalError, timers } = ports
  const { adminCalls, brokerCalls, brokerEpoch, brokerId, image, link } = membership
  const producerIds = new ProducerIdManager({ access, brokerId, clock, timers, link, brokerEpoch })
  membership.metadata.subscribe((_delta, previous, next) => {
    // The old cluster has issued the same ids, and its producers may still be running.
    if (previous.restore === undefined && next.restore !== undefined) producerIds.discardBlock()
    return Promise.resolve()
  })
  const groupShards = createGroupRuntime(config, ports, image, access, memory.tables)
  const transactionShards = createTransactionRuntime(config, ports, {
    brokerCalls,
    calls: adminCalls,
    brokerId,
    link,
    image,
    producerIds,
    tables: memory.tables
  })
  const barrier = new MetadataBarrier({ calls: adminCalls, clock, timers, image })
  const schemas = createSchemaRegistry(config, ports, membership, replicas, {
    access,
    catchUp: () => barrier.catchUp(NODE),
    createTopic: (): Promise<void> => internalTopics.ensure(SCHEMAS_TOPIC)
  })
  const hosted: readonly HostedCoordinator[] = [
    { topic: offsetsTopic(config), runtime: groupShards },
    { topic: transactionsTopic(config), runtime: transactionShards },
    { topic: schemasTopic(config), runtime: schemas.runtime }
  ]
  attachCoordinators(hosted, ports, membership, replicas)
  const addOrVerifyPartition = createPartitionVerifier({ brokerCalls, clock, timers, image })
  const admission = createGroupAdmission(membership, replicas, addOrVerifyPartition)
  const groups = new GroupCoordinator(groupShards, access, admission, timers, {
    fetchLogStarts: (all) => fetchLogStarts(brokerCalls, all),
    awaitUndeletes: createUndeleteBarrier(() => barrier.catchUp(NODE), image)
  })
  const internalTopics = new InternalTopics(
    { brokerId, clock, timers, logger, onInternalError, calls: adminCalls, image },
    [...hosted.map(({ topic }) => topic), ...DEAD_JOBS_NAMES.map((name) => deadJobsTopic(name, config))]
  )
  const shares = createShares(config, ports, membership, {
    access,
    groups,
    internalTopics,
    pendingMarks,
    replicas,
    tables: memory.tables
  })
  memory.caches.addBorrowing('queueBatchCache', shares.batchCache)
  memory.caches.addBorrowing('deadLetterCache', shares.letters.cache)
  return {
    runtimes: hosted.map(({ runtime }) => runtime),
    groups,
    shares,
    schemas,
    ...createQueueHolds(config, ports, membership, { groups, replicas, shares }),
    transactions: new TransactionCoordinator(transactionShards, access, image),
    addOrVerifyPartition,
    producerIds,
    internalTopics
  }
}

/**
 * Subscribes the coordinators to three kinds of events: metadata changes, leadership changes in their internal topics,
 * and transaction markers in those topics.
 */
function attachCoordinators(
  hosted: readonly HostedCoordinator[],
  { timers }: Ports,
  { adminCalls, brokerCalls, image, metadata }: ClusterMembership,
  replicas: ReplicaManager
): void {
  const leadership = { timers, fetchLeaderEpoch: createEpochFetcher(brokerCalls, adminCalls) }
  replicas.onBecomeLeader = (partition) => {
    for (const { runtime, topic } of hosted) {
      if (coordinatorTopic(image(), topic.name)?.id !== partition.topicId) continue
      runtime.lead(createCoordinatorLog(partition, leadership))
      partition.watchers.add({
        markerAppended: (producerId, isCommitted) => {
          runtime.endTransaction(partition.index, producerId, isCommitted)
        }
      })
    }
  }
  metadata.subscribe((delta, previous, next) => {
    for (const { runtime } of hosted) runtime.metadataChanged(delta, previous, next)
    return Promise.resolve()
  })
}

/**
 * A transactional offset commit writes to the group's offsets partition. It is therefore verified in the same way as
 * any other transactional write to that partition.
 */
function createGroupAdmission(
  { image }: ClusterMembership,
  replicas: ReplicaManager,
  addOrVerifyPartition: AddOrVerifyPartition
): (groupId: string) => GroupAdmission | undefined {
  return (groupId) => {
    const location = coordinatorPartition(image(), OFFSETS_TOPIC, groupId)
    const topicId = image().topicIdByName.get(OFFSETS_TOPIC)
    const admission = location && replicas.partition(topicId!, location.partition)?.admission
    if (admission === undefined) return undefined
    return {
      mustWait: (producer) => admission.mustWait(producer),
      run: (producer, verify, admit) => admission.run(producer, verify, admit),
      ask: (transaction, producer) => addOrVerifyPartition(transaction, producer, location!).then(toOffsetCommitFault)
    }
  }
}
