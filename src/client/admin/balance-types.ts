// The public types of the SDK for balancing a cluster and changing replication factors.

import type { TopicPartition } from '../../lib/base/topic-partition.ts'

/** The part of the cluster's load that one broker has. */
export interface BrokerShare {
  readonly replicas: number
  /** The number of partitions whose preferred leader is this broker. */
  readonly leaders: number
  /** The total size of the replicas. */
  readonly sizeBytes: number
  /** The produce and fetch traffic of the partitions whose preferred leader is this broker. */
  readonly leaderBytesPerSecond: number
}

export interface PlannedBroker {
  readonly id: number
  readonly rack: string
  /** The value of `broker.host.id`, or else the host in the broker's advertised address. */
  readonly host: string
  /** The broker's share once the moves that were already running or queued have finished. */
  readonly before: BrokerShare
  readonly after: BrokerShare
}

export interface PlannedMove extends TopicPartition {
  /** The replicas before the move, preferred leader first. */
  readonly before: readonly number[]
  /** The replicas after the move. A move that only changes their order copies no data. */
  readonly after: readonly number[]
  readonly sizeBytes: number
}

/** A set of partition moves, and their effect on each broker. */
export interface MovePlan {
  readonly brokers: readonly PlannedBroker[]
  /** The first 10,000 moves. */
  readonly moves: readonly PlannedMove[]
  readonly moveCount: number
  /** The total size of the replicas that the moves create. */
  readonly copyBytes: number
  /** The estimated duration at the brokers' throttles. If it is -1, `warnings` says why the moves may not finish. */
  readonly durationMs: number
  /** The number of partitions that were already being moved. The plan leaves them alone. */
  readonly pendingMoves: number
  /** The number of other partitions that are left out of balancing, because they are unhealthy or of unknown size. */
  readonly skippedPartitions: number
  /** Describes the most important imbalance that the plan fixes. Empty if it makes only small improvements. */
  readonly imbalance: string
  readonly warnings: readonly string[]
}

export interface BalanceAdmin {
  /**
   * Plans the moves that balance the cluster, without changing anything. Rejects with INVALID_REPLICA_ASSIGNMENT if a
   * broker that has replicas is fenced.
   */
  planBalance(): Promise<MovePlan>
  /** Makes a plan as `planBalance` does, and resolves with it once its moves are queued. See `listMoves`. */
  executeBalance(): Promise<MovePlan>
  /**
   * Queues the moves that give every partition of a topic `replicationFactor` replicas, and resolves with their plan.
   * Rejects with INVALID_REPLICATION_FACTOR if there are too few active brokers, or if the factor would fall below the
   * topic's `min.insync.replicas`.
   */
  alterReplicationFactor(
    topic: string,
    replicationFactor: number,
    options?: { readonly validateOnly?: boolean }
  ): Promise<MovePlan>
}
