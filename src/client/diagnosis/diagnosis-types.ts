// The public types of `admin.explain` and `admin.doctor`.

import type { HealthNoticeCode, HealthProblemCode, HealthWarningCode } from '../admin/health-types.ts'
import type { CleanupHold } from '../admin/hold-types.ts'

export interface DiagnosisAdmin {
  /**
   * Explains the state of a topic, partition, group, queue, mirror or broker: why it takes no writes, lags or keeps old
   * data. It works without a quorum, and lists the checks for which the caller lacks a permission in `skipped`. A
   * subject that does not exist is a finding. Rejects if no broker responds.
   */
  explain(subject: ExplainSubject | { readonly mirror: string }, options?: ExplainOptions): Promise<Diagnosis>
  /**
   * Checks the cluster from where this client runs: every advertised address, TLS, the login, clocks, versions, health
   * and risky settings. To diagnose a connection that fails, call it after `connect` with `lazy: true`.
   */
  doctor(): Promise<DoctorReport>
}

/** What to explain: a topic or one of its partitions, a consumer group, a queue, or a broker. */
export type ExplainSubject =
  | { readonly topic: string; readonly partition?: number | undefined }
  | { readonly group: string }
  | { readonly queue: string }
  | { readonly broker: number }

export interface ExplainOptions {
  /**
   * How long to watch the commits of a group that lags, to tell a stuck consumer from a slow one. It should exceed two
   * commit intervals of the consumers. The call returns earlier once the result is clear. Default: 12000. Up to 300000.
   */
  readonly watchMs?: number
}

/**
 * `error` means that something does not work now, and `warning` that something is degraded or at risk. `info` explains
 * normal behavior, such as why a segment has not been deleted yet.
 */
export type Severity = 'error' | 'warning' | 'info'

/** One conclusion. Names in its texts come from users, so display the texts as plain text. */
export interface Finding {
  readonly code: FindingCode
  readonly severity: Severity
  /** One or more sentences with the cause and the numbers. The wording may change, so match on `code` instead. */
  readonly message: string
  /** What to do about it. Commands and settings are in backticks. Absent if nothing needs to be done. */
  readonly nextStep?: string
  /** The topic that the finding is about, if any. */
  readonly topic?: string
  /** All partitions of `topic` that have this cause. `message` describes the first one. */
  readonly partitions?: readonly number[]
  /** The broker that is the cause, if any. */
  readonly broker?: number
  /** For `records-held`, who keeps how many bytes in all of `partitions`. */
  readonly hold?: Pick<CleanupHold, 'kind' | 'group' | 'sizeBytes'>
}

/** A check that could not be made, for example because the caller lacks a permission. */
export interface SkippedCheck {
  readonly check: string
  readonly reason: string
}

export interface Diagnosis {
  /** What was examined, such as `partition orders:3`, `group billing`, `broker 2` or `cluster`. */
  readonly subject: string
  /** True if no finding is an error or a warning. */
  readonly healthy: boolean
  /** The current state in one or two sentences. */
  readonly summary: string
  /** The findings, with the most severe first. */
  readonly findings: readonly Finding[]
  readonly skipped: readonly SkippedCheck[]
}

/** A check of `admin.doctor` that found no problem. */
export interface PassedCheck {
  readonly check: 'address' | 'tls' | 'login' | 'clock' | 'versions' | 'health' | 'settings'
  readonly message: string
}

export interface DoctorReport extends Diagnosis {
  readonly passed: readonly PassedCheck[]
}

/** Identifies the cause of a finding. Future releases may add codes. */
export type FindingCode =
  | PartitionFindingCode
  | StorageFindingCode
  | GroupFindingCode
  | QueueFindingCode
  | ClusterFindingCode
  | ConnectionFindingCode
  | SettingFindingCode
  // Programs may rely on the unions above being complete, so new codes go here.
  | HealthNoticeCode
  | 'queue-paused'
  | 'rate-limited'
  | 'workers-stalled'
  | 'keys-blocked'
  | 'keys-blocked-by-dead-jobs'
  | 'waiting-limit-reached'
  | 'jobs-unreadable'
  | 'console-exposed'
  | 'listener-missing'
  | 'connection-limit'
  | 'topic-mirrored'
  | 'mirror-behind'
  | 'mirror-blocked'
  | 'mirror-difference'
  | 'mirror-paused'
  | 'mirror-retrying'
  | 'bucket-unusable'
  | 'bucket-versioned'
  | 'backup-behind'
  | 'backup-damaged'
  | 'not-backed-up'
  | 'tiered'
  | 'records-held'
  | 'hold-rejects-writes'

export type PartitionFindingCode =
  | 'not-found'
  | 'not-authorized'
  | 'no-leader'
  | 'leader-unreachable'
  | 'leader-not-ready'
  | 'under-min-isr'
  | 'replica-down'
  | 'replica-fenced'
  | 'replica-draining'
  | 'replica-failed'
  | 'replica-disk-full'
  | 'replica-disconnected'
  | 'replica-throttled'
  | 'replica-behind'
  | 'move-stalled'
  | 'follower-holds-high-watermark'
  | 'disk-holds-high-watermark'
  | 'open-transaction'
  | 'untracked-transaction'
  | 'last-leader-change'

export type StorageFindingCode =
  | 'cleanup-paused'
  | 'retention-unlimited'
  | 'retention-not-reached'
  | 'retention-check-pending'
  | 'retention-uncommitted'
  | 'retention-future-timestamp'
  | 'retention-whole-segments'
  | 'compaction-failed'
  | 'compaction-pending'
  | 'compaction-active-segment'
  | 'compaction-blocked'
  | 'compaction-min-lag'
  | 'compaction-dirty-ratio'

export type GroupFindingCode =
  | 'coordinator-unavailable'
  | 'lag-unknown'
  | 'no-members'
  | 'partition-unassigned'
  | 'topic-unassigned'
  | 'offset-out-of-range'
  | 'consumer-stuck'
  | 'no-committed-offset'
  | 'consumer-blocked-by-transaction'
  | 'consumer-slow'
  | 'consumer-catching-up'
  | 'idle-members'
  | 'rebalance-stuck'
  | 'members-timing-out'
  | 'frequent-rebalances'
  | 'last-rebalance'

export type QueueFindingCode =
  | 'no-workers'
  | 'all-records-waiting'
  | 'unfinished-limit-reached'
  | 'no-dead-letter-topic'
  | 'dead-letter-topic-missing'
  | 'dead-letters-blocked'
  | 'dead-letters'
  | 'records-expiring'

export type ClusterFindingCode =
  | HealthProblemCode
  | HealthWarningCode
  | 'broker-down'
  | 'broker-fenced'
  | 'broker-starting'
  | 'broker-draining'
  | 'last-broker-change'

export type ConnectionFindingCode =
  | 'client-config-invalid'
  | 'bootstrap-unreachable'
  | 'wrong-protocol'
  | 'advertised-unreachable'
  | 'advertised-wrong-node'
  | 'tls-required'
  | 'tls-not-enabled'
  | 'certificate-untrusted'
  | 'certificate-name-mismatch'
  | 'certificate-expired'
  | 'certificate-not-yet-valid'
  | 'certificate-expiring'
  | 'client-certificate-required'
  | 'client-certificate-rejected'
  | 'login-failed'
  | 'node-not-serving'
  | 'different-clusters'
  | 'clock-skew'
  | 'mixed-versions'

export type SettingFindingCode =
  | 'unclean-election-enabled'
  | 'single-replica'
  | 'min-isr-equals-replicas'
  | 'unflushed-single-copy'
  | 'no-disk-reserve'
  | 'allow-everyone'
  | 'single-controller'
