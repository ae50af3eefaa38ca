// The broker's settings for consumer groups, with Kafka's names.

/** To what the first member of the other protocol may change a group. */
export type MigrationPolicy = 'bidirectional' | 'disabled' | 'downgrade' | 'upgrade'

export interface GroupCoordinatorSettings {
  /** group.min.session.timeout.ms and group.max.session.timeout.ms */
  readonly sessionTimeoutMinMs: number
  readonly sessionTimeoutMaxMs: number
  /** group.initial.rebalance.delay.ms */
  readonly initialRebalanceDelayMs: number
  /** group.max.size */
  readonly membersMax: number
  /**
   * How long a member may take to reconnect, by the protocol of its client. With 0 lost connections are ignored. With
   * -1 they remove no member, but a static member without a connection can be replaced by its next incarnation.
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
}
