// The contract between a broker's core and its features: what the core offers, and what a feature may add to it.

import type { MemoryBudget } from '../src/lib/base/memory/memory-budget.ts'
import type { BrokerConfig } from '../src/lib/config/keys.ts'
import type { Handler } from '../src/lib/ports.ts'
import type { BucketStatus } from '../src/lib/rpc/messages.ts'
import type { NodePorts } from '../src/lib/time/cluster-clock.ts'
import type { MetadataSubscriber } from './cluster/metadata-loader.ts'
import type { ShareGroupHooks } from './group/group-coordinator.ts'
import type { ApiHandler } from './listener/kafka/dispatch.ts'
import type { HoldSource } from './log/hosted-log.ts'
import type { LogManager } from './log/log-manager.ts'
import type { SearchBatches } from './log/segment/timestamp-search.ts'
import type { CheckRemote, OpenRemoteRecords } from './log/tier/remote-records.ts'
import type { LeaderPreparation } from './replica/leader-preparations.ts'
import type { ProduceStage } from './replica/produce/produce-stage.ts'
import type { ReplicaManager } from './replica/replica-manager.ts'
import type { Coordinators, InternalTopic } from './wiring/coordinators.ts'
import type { ClusterMembership } from './wiring/membership.ts'
import type { Security } from './wiring/security.ts'

/** A feature's components declare narrow dependency types, which this object satisfies structurally. */
export interface BrokerCore
  extends NodePorts,
    Pick<ClusterMembership, 'brokerId' | 'brokerEpoch' | 'image' | 'lifecycle' | 'peers' | 'readiness'>,
    Pick<ClusterMembership, 'adminCalls' | 'brokerCalls' | 'link'>,
    Pick<Security, 'access' | 'quotas'>,
    Pick<Coordinators, 'groups' | 'shareSettingsOf' | 'internalTopics'>,
    Pick<Coordinators, 'transactions' | 'producerIds' | 'addOrVerifyPartition'> {
  /** The values follow the metadata, so read a dynamic setting whenever it is needed. */
  readonly config: BrokerConfig
  readonly logs: LogManager
  readonly replicas: ReplicaManager
  readonly memory: MemoryBudget
  /** Searches very large batches by timestamp, off the event loop. */
  readonly search: SearchBatches | undefined
  /** Returns the last metadata offset that the core and all features have applied. */
  readonly publishedOffset: () => number
}

/**
 * The core calls features in the order of their list, and closes them in reverse. Add a field only for a feature that
 * exists.
 */
export interface Feature {
  /** The gRPC handlers for clients. The core authenticates the caller, and the handler authorizes it. */
  readonly forClients?: readonly Handler[]
  /** The gRPC handlers that only other brokers may call. */
  readonly forBrokers?: readonly Handler[]
  readonly kafkaHandlers?: readonly ApiHandler[]
  /** The topics that `BrokerCore.internalTopics` creates on demand. The core runs and closes their coordinators. */
  readonly internalTopics?: readonly InternalTopic[]
  /** Keeps records from retention and compaction. */
  readonly holds?: HoldSource
  /** At most one feature may have this. */
  readonly produceStage?: ProduceStage
  /** At most one feature may have this. */
  readonly shareGroupHooks?: ShareGroupHooks
  /** At most one feature may have this. */
  readonly remoteStorage?: RemoteStorage
  /** Called after the core has applied a change. The next change waits, so it must not block. An error is logged. */
  readonly metadataChanged?: (...change: Parameters<MetadataSubscriber>) => void
  /** Called about once per second, after the free disk space has been measured. */
  readonly spaceMeasured?: () => void
  /** Called every ten seconds, for gauges that are too slow to compute in `metrics.onScrape`. */
  readonly measure?: () => Promise<void>
  /** Called at shutdown, while the broker still leads its partitions. It must have a timeout. */
  readonly beforeDrain?: () => Promise<void>
  /** Called while leadership moves to other brokers. It must resolve within `timeoutMs`. */
  readonly duringDrain?: (drained: Promise<unknown>, timeoutMs: number) => Promise<void>
  /** Called after the drain, while the core still runs. */
  readonly close?: () => Promise<void> | void
}

/** Serves the records that a log no longer has on its disk. */
export interface RemoteStorage {
  readonly open: OpenRemoteRecords
  readonly check: CheckRemote
  /** These run before and after the core's own preparations of an elected leader. */
  readonly firstPreparation: LeaderPreparation
  readonly lastPreparation: LeaderPreparation
  /** Returns undefined if neither the broker nor the cluster has a bucket. */
  readonly status: () => BucketStatus | undefined
}
