// The public types of the SDK for stopping, draining and decommissioning brokers and hosts.

import type { StopCheck } from '../../lib/base/stop-check.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'

export interface CanStopOptions {
  /** If true, checks the controller with the given id instead of the broker. */
  readonly controller?: boolean
  /** If true and the result is safe, other nodes are unsafe until this one stops, for at most 60 s. */
  readonly reserve?: boolean
  /** If true, permanent reasons are only warnings. */
  readonly allowDowntime?: boolean
  /** If true, a node that is not part of the cluster is safe to stop. Otherwise the call rejects. */
  readonly allowUnknown?: boolean
}

export interface DrainOptions {
  /**
   * If true, the call rejects with POLICY_VIOLATION and changes nothing if a partition has no other replica, or would be
   * below min.insync.replicas.
   */
  readonly onlyIfSafe?: boolean
  /** If true, a restart does not resume the broker. Ignored below feature level 3. */
  readonly persistent?: boolean
}

/** The progress of decommissioning a broker. */
export interface Decommission {
  /** The number of partitions that still have a replica on the broker. */
  readonly remaining: number
  /** True if the broker has been unregistered from the cluster. */
  readonly forgotten: boolean
  /**
   * The number of leaderless partitions that still have a replica on the broker. They cannot be reassigned until a
   * broker that has their records is back online.
   */
  readonly leaderless: number
  /** Up to 20 of the leaderless partitions. `isr` lists the brokers that have every acknowledged record. */
  readonly firstLeaderless: readonly (TopicPartition & { readonly isr: readonly number[] })[]
}

export interface DecommissionOptions {
  /** Other brokers to start decommissioning. Nothing changes unless all replicas can be placed. */
  readonly togetherWith?: readonly number[]
  /**
   * If true, the call rejects with POLICY_VIOLATION if the broker has been resumed. Set it in repeated calls. Ignored
   * below feature level 3.
   */
  readonly onlyIfStarted?: boolean
}

/**
 * Each method applies to all brokers whose `BrokerDescription.host` is `host`, in one step. It rejects with
 * BROKER_ID_NOT_REGISTERED if there is none, and with UNSUPPORTED_VERSION if it reaches a node of release 0.3 or earlier.
 */
export interface HostAdmin {
  /** Checks whether the brokers can stop together with the controllers that share their advertised name or host id. */
  canStopHost(host: string, options?: Pick<CanStopOptions, 'allowDowntime' | 'reserve'>): Promise<StopCheck>
  /** Moves partition leadership to other hosts. Call it repeatedly until `remaining` is 0. */
  drainHost(host: string, options?: DrainOptions): Promise<{ readonly moved: number; readonly remaining: number }>
  /** Ends a drain or a decommissioning. Moves that are already planned continue. */
  resumeHost(host: string): Promise<void>
  /** Like `decommissionBroker`. The brokers are unregistered once all of them are empty and stopped. */
  decommissionHost(host: string, options?: Pick<DecommissionOptions, 'onlyIfStarted'>): Promise<Decommission>
}
