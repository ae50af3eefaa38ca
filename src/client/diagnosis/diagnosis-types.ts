// The public types of `admin.explain` and `admin.doctor`.

import type { HealthProblemCode, HealthWarningCode } from '../admin/health-types.ts'
import type { CleanupHold } from '../admin/hold-types.ts'
import type { Catalog } from '../findings/catalog.ts'
import type { CodeOf, Severity } from '../findings/entry.ts'

export type { Severity } from '../findings/entry.ts'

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
export type FindingCode = keyof Catalog

// Programs may rely on these unions being complete, so a new code of `explain` or `doctor` belongs to none of them.
export type PartitionFindingCode = CodeOf<Catalog, 'partition'> | 'under-min-isr'
export type StorageFindingCode = CodeOf<Catalog, 'storage'> | 'cleanup-paused'
export type GroupFindingCode = CodeOf<Catalog, 'group'>
export type QueueFindingCode = CodeOf<Catalog, 'queue'>
export type ClusterFindingCode = HealthProblemCode | HealthWarningCode | CodeOf<Catalog, 'cluster'>
export type ConnectionFindingCode = CodeOf<Catalog, 'connection'>
export type SettingFindingCode = CodeOf<Catalog, 'setting'>
