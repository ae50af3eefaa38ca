// The public types of the SDK that describe the replicas of a partition.

import type { WeirError } from '../../lib/base/error-code.ts'

/** A partition with the offsets of all its replicas. An offset is -1 if it is unknown. */
export interface PartitionReplicas {
  readonly partition: number
  /** The broker id of the leader, or -1 if the partition has no leader. */
  readonly leader: number
  readonly leaderEpoch: number
  /**
   * The broker that reported the following four offsets. This is the leader if it responded, otherwise the replica
   * with the highest high watermark, or -1 if no replica responded.
   */
  readonly reportedBy: number
  readonly logStartOffset: number
  /** The offset up to which consumers with `read_committed` can read. */
  readonly lastStableOffset: number
  readonly highWatermark: number
  readonly logEndOffset: number
  /** True if the leader reports fewer in-sync replicas than `min.insync.replicas`. */
  readonly underMinIsr: boolean
  /** The replicas in assignment order, with the preferred leader first. */
  readonly replicas: readonly ReplicaDescription[]
}

/** One replica of a partition. Brokers are queried in parallel, so a follower can appear ahead of its leader. */
export interface ReplicaDescription {
  readonly broker: number
  /**
   * `leader` or `follower` for a working replica, `offline` while its log is being opened, `failed` after a disk error,
   * and `unknown` if its broker did not respond.
   */
  readonly state: 'leader' | 'follower' | 'offline' | 'failed' | 'unknown'
  /** True if the replica is in the ISR. */
  readonly inSync: boolean
  /** Set if the replica has left the ISR, but nothing has been committed without it. */
  readonly eligible?: true
  /** True if the controller has fenced the broker, which it does when the broker is down. */
  readonly fenced: boolean
  readonly logStartOffset: number
  readonly highWatermark: number
  /** If the broker did not respond, this is the last offset that it acknowledged to the leader, or -1. */
  readonly logEndOffset: number
  /**
   * The time since the replica last had all of the leader's records, in milliseconds. It is 0 if the replica has them
   * now, and -1 if the leader did not respond or the replica has not caught up in this leader epoch.
   */
  readonly sinceCaughtUpMs: number
  /** True if a replication throttle is holding back records for this replica. */
  readonly throttled: boolean
  /** Set if the broker did not respond, or if it runs release 0.2 (UNSUPPORTED_VERSION). */
  readonly error: WeirError | undefined
}
