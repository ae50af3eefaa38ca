// The public types of the SDK for cluster health.

import type { CodeOf } from '../findings/entry.ts'
import type { HealthCatalog } from '../findings/health-catalog.ts'
import type { ClusterDescription, QuorumDescription } from './cluster-types.ts'
import type { HeldTopic } from './hold-types.ts'

/** The result of querying one node directly. */
export interface NodeProbe {
  readonly kind: 'broker' | 'controller'
  readonly id: number
  readonly address: string
  /** The reason why the node is unreachable from this client, or the error that the node returned. */
  readonly error?: string
  /**
   * The node's status. Absent if the node is unreachable, returns an error, runs an earlier release or rejects the
   * caller.
   */
  readonly node?: NodeStatus
}

/** The status that a node reports about itself. */
export interface NodeStatus {
  /**
   * For a broker, one of the states in `BrokerDescription`. For a controller, `active` or `standby`. Either kind of
   * node reports `disconnected` while it has no contact with an active controller.
   */
  readonly state: string
  /** The result of the node's readiness probe. */
  readonly ready: boolean
  /** The ids of the brokers that this broker cannot exchange pings with. */
  readonly disconnectedBrokers: readonly number[]
  /**
   * The number of stalled partitions of which this broker is an in-sync replica. A partition is stalled if it has new
   * records but its high watermark has not advanced for 3 s, or for 0.5 s if the stall directly follows an outage.
   */
  readonly stalledPartitions: number
  /** True if the broker has been applying a single metadata change for at least 3 s. */
  readonly metadataStalled: boolean
  /**
   * The number of group and transaction coordinators on this broker that have failed or have been loading for at least
   * 3 s.
   */
  readonly unavailableCoordinators: number
  /** Absent for a controller, and for a broker of release 0.2. */
  readonly usage?: BrokerUsage | undefined
  /** The number of `-stray` directories in a broker's `data.dir`, if it has any. */
  readonly strayReplicas?: number | undefined
  /** Present if the broker has a bucket or reads from one. */
  readonly bucket?: BucketStatus | undefined
  /** Up to 10 topics in which holds keep records on this broker, if any, with the most urgent first. */
  readonly heldTopics?: readonly HeldTopic[] | undefined
  /** The tables of a broker that are at 80% of their limit or more, if any. */
  readonly fullTables?: readonly FullTable[] | undefined
}

/** A table that clients can make grow, and that is at or near its limit. */
export interface FullTable {
  /** The name, such as `producers`, `groups` or `transactionalIds`. Future releases may add names. */
  readonly table: string
  readonly entries: number
  /** The fraction of the limit that is in use. It can exceed 1. */
  readonly ratio: number
  /** The limit in words, such as `max.groups=100000`. */
  readonly limit: string
  /** What fills the table, or '' if that is unknown. */
  readonly cause: string
}

export interface BucketStatus {
  /** The broker's `remote.storage.url`. */
  readonly url: string
  /** Why the broker cannot use the bucket, or cannot finish its uploads. */
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
  /** True while the cluster is being restored. */
  readonly restoring: boolean
}

/** A broker's disk usage and client traffic. To compute a rate, compare two results with the same `startTimeMs`. */
export interface BrokerUsage {
  /** The time at which the broker started, in milliseconds since the Unix epoch. */
  readonly startTimeMs: number
  /** The time since then, on a monotonic clock. */
  readonly uptimeMs: number
  /** The bytes that producers have written since then. The value never decreases. */
  readonly producedBytes: number
  /** The bytes that consumers have read since then. The value never decreases. */
  readonly fetchedBytes: number
  /** The total size of the log segments of all replicas. */
  readonly logBytes: number
  /** The capacity of the volume that holds `data.dir`, or -1 if unknown. */
  readonly totalBytes: number
  /** The free space on that volume, or -1 if unknown. */
  readonly usableBytes: number
}

/** The data collected from a cluster, from which `assessHealth` derives a `HealthReport`. */
export interface ClusterObservation {
  /** The cluster state according to the active controller. Absent if no active controller responded. */
  readonly metadata?: {
    readonly cluster: ClusterDescription
    /** The quorum state. The caller must fetch it after fetching `cluster`. */
    readonly quorum: QuorumDescription
    /** Present while `__consumer_offsets` has fewer replicas than `offsets.topic.replication.factor`. */
    readonly offsetsReplicas?: { readonly now: number; readonly wanted: number }
  }
  /** The results of querying each known broker. If `metadata` is absent, the controllers are included as well. */
  readonly probes: readonly NodeProbe[]
}

/** Identifies a health problem. Future releases may add codes. */
export type HealthProblemCode = CodeOf<HealthCatalog, 'problem'>

export type HealthWarningCode = CodeOf<HealthCatalog, 'warning'>

/** Identifies a warning in `HealthReport.notices`. Future releases may add codes. */
export type HealthNoticeCode = CodeOf<HealthCatalog, 'notice'>

export interface HealthFinding<Code> {
  readonly code: Code
  /** A human-readable description. The wording may change between releases, so match on `code` instead. */
  readonly message: string
}

export interface HealthReport {
  /** True if `problems` is empty. Warnings do not make a cluster unhealthy. */
  readonly healthy: boolean
  readonly problems: readonly HealthFinding<HealthProblemCode>[]
  readonly warnings: readonly HealthFinding<HealthWarningCode>[]
  /** Further warnings, if any. They are separate because programs may rely on `HealthWarningCode` being complete. */
  readonly notices?: readonly HealthFinding<HealthNoticeCode>[]
  readonly observation: ClusterObservation
}
