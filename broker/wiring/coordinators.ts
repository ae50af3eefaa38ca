// Creates a broker's group and transaction coordinators, and attaches every coordinator to the partitions that the
// broker leads.

import type { Access } from '../../src/lib/access/authorizer.ts'
import type { MemoryBudget } from '../../src/lib/base/memory/memory-budget.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { OFFSETS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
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
import { TransactionCoordinator } from '../transaction/transaction-coordinator.ts'
import { createEpochFetcher, createCoordinatorLog } from './coordinator-partition.ts'
import { createGroupRuntime, offsetsTopic } from './create-group-coordinator.ts'
import { createTransactionRuntime, transactionsTopic } from './create-transaction-coordinator.ts'
import type { ClusterMembership } from './membership.ts'
import { createShareSettings } from './share-settings.ts'

/** The methods of a coordinator runtime that do not depend on its record type. */
type AnyCoordinatorRuntime = Pick<
  CoordinatorRuntime<unknown, Shard<unknown>>,
  'lead' | 'endTransaction' | 'metadataChanged' | 'countUnavailable' | 'close'
>

export interface InternalTopic {
  readonly topic: MissingTopic
  /** The coordinator whose state the topic stores, if any. */
  readonly runtime?: AnyCoordinatorRuntime
}

export interface Coordinators {
  /** The runtimes of all coordinators, including those of features. */
  readonly runtimes: readonly AnyCoordinatorRuntime[]
  readonly groups: GroupCoordinator
  readonly shareSettingsOf: ReturnType<typeof createShareSettings>
  readonly transactions: TransactionCoordinator
  readonly addOrVerifyPartition: AddOrVerifyPartition
  readonly producerIds: ProducerIdManager
  readonly internalTopics: InternalTopics
  /** Must be called before the first metadata is applied. */
  addInternalTopic(topic: InternalTopic): void
  /** Closes the group and transaction coordinators. */
  close(): void
}

export function createCoordinators(
  config: BrokerConfig,
  ports: Ports,
  membership: ClusterMembership,
  replicas: ReplicaManager,
  access: Access,
  memory: MemoryBudget
): Coordinators {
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
  const addOrVerifyPartition = createPartitionVerifier({ brokerCalls, clock, timers, image })
  const admission = createGroupAdmission(membership, replicas, addOrVerifyPartition)
  const groups = new GroupCoordinator(groupShards, access, admission, timers, {
    fetchLogStarts: (all) => fetchLogStarts(brokerCalls, all),
    awaitUndeletes: createUndeleteBarrier(() => barrier.catchUp(NODE), image)
  })
  const internalTopics = new InternalTopics({
    brokerId,
    clock,
    timers,
    logger,
    onInternalError,
    calls: adminCalls,
    image
  })
  const { host, runtimes } = createCoordinatorHost(ports, membership, replicas)
  const addInternalTopic = ({ runtime, topic }: InternalTopic) => {
    internalTopics.add(topic)
    if (runtime !== undefined) host(topic.name, runtime)
  }
  addInternalTopic({ topic: offsetsTopic(config), runtime: groupShards })
  addInternalTopic({ topic: transactionsTopic(config), runtime: transactionShards })
  return {
    runtimes,
    groups,
    shareSettingsOf: createShareSettings(config, image),
    transactions: new TransactionCoordinator(transactionShards, access, image),
    addOrVerifyPartition,
    producerIds,
    internalTopics,
    addInternalTopic,
    close: () => {
      groupShards.close()
      transactionShards.close()
    }
  }
}

/**
 * `host` subscribes a coordinator to three kinds of events: metadata changes, leadership changes in its internal topic,
 * and transaction markers in that topic.
 */
function createCoordinatorHost(
  { timers }: Ports,
  { adminCalls, brokerCalls, image, metadata }: ClusterMembership,
  replicas: ReplicaManager
) {
  const runtimes: AnyCoordinatorRuntime[] = []
  const byTopic = new Map<string, AnyCoordinatorRuntime>()
  const leadership = { timers, fetchLeaderEpoch: createEpochFetcher(brokerCalls, adminCalls) }
  replicas.onBecomeLeader = (partition) => {
    const runtime = byTopic.get(partition.topic)
    if (runtime === undefined || coordinatorTopic(image(), partition.topic)?.id !== partition.topicId) return
    runtime.lead(createCoordinatorLog(partition, leadership))
    partition.watchers.add({
      markerAppended: (producerId, isCommitted) => {
        runtime.endTransaction(partition.index, producerId, isCommitted)
      }
    })
  }
  const host = (topic: string, runtime: AnyCoordinatorRuntime) => {
    runtimes.push(runtime)
    byTopic.set(topic, runtime)
    metadata.subscribe((...change) => Promise.resolve(runtime.metadataChanged(...change)))
  }
  return { host, runtimes }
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
