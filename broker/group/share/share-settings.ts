// The effective settings of one share group. The comments give the name of each group setting.

export interface RateLimit {
  /** share.rate.limit.max */
  readonly max: number
  /** share.rate.limit.duration.ms */
  readonly durationMs: number
}

export interface ShareGroupSettings {
  /** share.record.lock.duration.ms */
  readonly lockDurationMs: number
  /** share.delivery.count.limit */
  readonly deliveryCountLimit: number
  /** share.partition.max.record.locks */
  readonly maxRecordLocks: number
  /** share.session.timeout.ms */
  readonly sessionTimeoutMs: number
  /** share.heartbeat.interval.ms, capped at a third of the session timeout. */
  readonly heartbeatIntervalMs: number
  /** share.auto.offset.reset */
  readonly autoOffsetReset: 'earliest' | 'latest' | { readonly durationMs: number }
  /** share.isolation.level */
  readonly isolation: 'committed' | 'uncommitted'
  /** share.renew.acknowledge.enable */
  readonly canRenew: boolean
  /** share.retry.backoff.ms, with -1 replaced by the default. */
  readonly retryBackoffMs: number
  /** share.retry.backoff.max.ms */
  readonly retryBackoffMaxMs: number
  /** errors.deadletterqueue.topic.name, or an empty string if the group has no dead-letter topic. */
  readonly deadLetterTopic: string
  /** errors.deadletterqueue.copy.record.enable */
  readonly copiesDeadLetters: boolean
  /** True if dead records are kept even without a dead-letter topic. */
  readonly keepsDeadJobs: boolean
  /** share.delay.enable */
  readonly isDelayEnabled: boolean
  /** share.hold.enable */
  readonly isHoldEnabled: boolean
  /** share.ordering */
  readonly ordering: 'none' | 'key'
  /** share.ordering.block.on.dead. It is false without ordering. */
  readonly blocksKeyOnDead: boolean
  /** share.partition.max.waiting.records */
  readonly maxWaitingRecords: number
  /** share.paused */
  readonly isPaused: boolean
  /** Undefined if the group has no rate limit. */
  readonly rateLimit: RateLimit | undefined
}

/** Adds the settings that only the group coordinator needs. */
export interface ShareMembershipSettings extends ShareGroupSettings {
  /** share.assignment.interval.ms */
  readonly assignmentIntervalMs: number
  /** The broker setting group.share.max.size. */
  readonly membersMax: number
}
