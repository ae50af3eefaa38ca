// The public types of the SDK for cluster health.

import type { ClusterDescription, QuorumDescription } from './cluster-types.ts'

/** The result of asking one node directly. */
export interface NodeProbe {
  readonly kind: 'broker' | 'controller'
  readonly id: number
  readonly address: string
  /** Why this client cannot reach the node at that address, or the error with which the node failed. */
  readonly error?: string
  /** Missing when the node is unreachable, fails, runs an earlier release, or rejects the caller. */
  readonly node?: NodeStatus
}

/** What a node reports about itself. */
export interface NodeStatus {
  /** As in BrokerDescription, or standby for a controller; disconnected while it has no active controller. */
  readonly state: string
  readonly ready: boolean
  readonly disconnectedBrokers: readonly number[]
  /** Partitions led by it that have uncommitted records and have committed none for 3 s. */
  readonly stalledPartitions: number
  /** It has been applying one metadata change for 3 s. */
  readonly metadataStalled: boolean
  /** Its group and transaction coordinators that have failed, or have been loading for 3 s. */
  readonly unavailableCoordinators: number
}

export interface ClusterObservation {
  /** The view of the active controller; missing when none responded. */
  readonly metadata?: {
    readonly cluster: ClusterDescription
    /** Must not be older than `cluster`. */
    readonly quorum: QuorumDescription
    /** Present while `__consumer_offsets` has fewer replicas than `offsets.topic.replication.factor`. */
    readonly offsetsReplicas?: { readonly now: number; readonly wanted: number }
  }
  /** Every known broker, and every controller when there is no `metadata`. */
  readonly probes: readonly NodeProbe[]
}

/** Later releases may add codes. */
export type HealthProblemCode =
  | 'no-quorum'
  | 'controller-down'
  | 'controller-behind'
  | 'no-brokers'
  | 'broker-inactive'
  | 'broker-unreachable'
  | 'brokers-disconnected'
  | 'metadata-stalled'
  | 'disk-full'
  | 'replicas-failed'
  | 'records-corrupt'
  | 'leaderless'
  | 'under-min-isr'
  | 'under-replicated'
  | 'partitions-stalled'
  | 'internal-topic-unavailable'
  | 'coordinators-unavailable'

export type HealthWarningCode = 'controller-disk-low' | 'open-access' | 'few-offsets-replicas'

export interface HealthFinding<Code> {
  readonly code: Code
  /** For people; its wording may change. */
  readonly message: string
}

export interface HealthReport {
  /** True when there are no problems. Warnings do not count. */
  readonly healthy: boolean
  readonly problems: readonly HealthFinding<HealthProblemCode>[]
  readonly warnings: readonly HealthFinding<HealthWarningCode>[]
  readonly observation: ClusterObservation
}
