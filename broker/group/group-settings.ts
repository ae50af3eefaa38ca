// The broker settings of the group coordinator. The comments give the Kafka name of each setting.

import type { ShareMembershipSettings } from './share/share-settings.ts'

/** The directions in which a group with members may migrate between the classic and the consumer protocol. */
export type MigrationPolicy = 'bidirectional' | 'disabled' | 'downgrade' | 'upgrade'

export interface GroupOverrides {
  /** consumer.session.timeout.ms */
  readonly consumerSessionTimeoutMs?: number | undefined
  /** consumer.heartbeat.interval.ms */
  readonly consumerHeartbeatIntervalMs?: number | undefined
}

export interface GroupCoordinatorSettings {
  /** group.min.session.timeout.ms and group.max.session.timeout.ms */
  readonly sessionTimeoutMinMs: number
  readonly sessionTimeoutMaxMs: number
  /** group.initial.rebalance.delay.ms */
  readonly initialRebalanceDelayMs: number
  /** group.max.size */
  readonly membersMax: number
  /**
   * How long a member may take to reconnect after losing its connection, for each client protocol. Two values are
   * special:
   * - 0: Connections are not tracked at all.
   * - -1: Connections are tracked only so that a new member can replace a disconnected static member with the same
   *   instance id. No member is removed for losing its connection.
   */
  readonly connectionLossGraceMs: { readonly kafka: number; readonly grpc: number }
  /** offsets.retention.minutes, in ms */
  readonly offsetsRetentionMs: number
  /** offsets.retention.check.interval.ms */
  readonly offsetsCheckIntervalMs: number
  /** offset.metadata.max.bytes */
  readonly metadataBytesMax: number
  /** group.consumer.session.timeout.ms */
  readonly consumerSessionTimeoutMs: number
  /** group.consumer.heartbeat.interval.ms */
  readonly consumerHeartbeatIntervalMs: number
  /** group.consumer.migration.policy */
  readonly migrationPolicy: MigrationPolicy
  /** Returns the settings that are set for one group. They take precedence over the broker's. */
  overridesOf(groupId: string): GroupOverrides
  shareSettingsOf(groupId: string): ShareMembershipSettings
}

/** Returns the session timeout of the members of a group that use the consumer protocol. */
export function consumerSessionTimeoutOf(settings: GroupCoordinatorSettings, groupId: string): number {
  return settings.overridesOf(groupId).consumerSessionTimeoutMs ?? settings.consumerSessionTimeoutMs
}
