// The JSON types of the routes that describe the cluster and its brokers.

import type { BrokerUsage, HealthFinding, ReplicaSize } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export interface ControllerView {
  readonly id: number
  readonly address: string
  /** `leader`, `follower`, `candidate`, `learner` or `down`. Without a quorum, a running controller is `waiting`. */
  readonly role: string
  /** The number of committed metadata entries that the controller lacks. Absent without a quorum. */
  readonly entriesBehind?: number
}

/** The optional fields are absent without a quorum, and `usage` is absent if the broker did not respond. */
export interface BrokerView {
  readonly id: number
  readonly address: string
  /** `active`, `starting`, `draining`, `fenced`, `disconnected` or `unreachable`. */
  readonly state: string
  readonly standby?: boolean | undefined
  readonly disconnectedBrokers: readonly number[]
  readonly usage?: BrokerUsage | undefined
  readonly rack?: string
  readonly host?: string | undefined
  readonly version?: string | undefined
  readonly kafkaAddress?: string
  readonly httpAddress?: string
  readonly leads?: number
  readonly replicas?: number
  readonly failedReplicas?: number
  readonly full?: boolean
}

/** `GET /overview`. `cluster` is absent without a quorum. */
export interface Overview {
  readonly problems: readonly HealthFinding<string>[]
  readonly warnings: readonly HealthFinding<string>[]
  readonly cluster?: {
    readonly id: string
    readonly term: number
    readonly commitIndex: number
    readonly topics: number
    readonly partitions: number
    readonly leaderless: number
    readonly underReplicated: number
  }
  readonly controllers: readonly ControllerView[]
  readonly brokers: readonly BrokerView[]
}

/** `GET /consoles` lists the brokers that have an HTTP endpoint. It is empty if the user may not describe them. */
export type Consoles = readonly { readonly id: number; readonly httpAddress: string }[]

export interface BrokerReplica extends Pick<ReplicaSize, 'topic' | 'partition' | 'sizeBytes' | 'offsetLag'> {
  /** `unknown` if the user may not describe the topic. */
  readonly role: 'leader' | 'follower' | 'out-of-sync' | 'unknown'
}

/** `GET /brokers/:id/replicas`. */
export interface BrokerReplicas extends Page<BrokerReplica> {
  readonly path: string
}
