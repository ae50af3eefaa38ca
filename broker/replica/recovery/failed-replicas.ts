// Recovers replicas whose log has failed. Each failure is reported to the controller immediately, so that leadership
// moves to another broker. The log is then reopened with exponential backoff. Other replicas are not affected.

import { sleep } from '../../../src/lib/base/async.ts'
import { errorName, WeirError } from '../../../src/lib/base/error-code.ts'
import { backoffMs } from '../../../src/lib/base/retry.ts'
import { NetworkError, type Clock, type DiskError, type Logger, type Timers } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { ControllerLink } from '../../cluster/controller-link.ts'

const REQUEST_TIMEOUT_MS = 1_000
const REPORT_RETRY_MS = 50
/** The maximum number of replicas per report. */
const REPORT_MAX = 1_000
const RETRY_BACKOFF = { firstMs: 500, maxMs: 8_000 }
/** The backoff is reset once a reopened replica has been online for this long. */
const STABLE_MS = 60_000

export interface ReplicaName {
  readonly topicId: string
  readonly topic: string
  readonly partition: number
}

export interface FailedReplica extends ReplicaName {
  /** True if the replica's files were deleted, so that it will restart with an empty log. */
  readonly lost?: boolean
}

export interface FailedReplicasDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  /** Returns this broker's epoch, or -1 if it is not registered. */
  brokerEpoch(): number
  /** Returns true if this broker's metadata assigns the replica to it, and the replica has no working log. */
  isOffline(replica: ReplicaName): boolean
  /**
   * Reopens the log and returns the replica to service, with a leader epoch of at least `leaderEpoch`. Resolves with
   * the error if the log cannot be opened, in which case the call is retried.
   */
  reopen(replica: ReplicaName, leaderEpoch: number): Promise<DiskError | undefined>
}

interface ReplicaFailure {
  readonly replica: FailedReplica
  /** If the reopened log fails again while the replica is being reopened, the new failures are collected here. */
  readonly laterFailures: FailedReplica[]
  /** The number of recent attempts to reopen the replica, which determines the backoff. */
  attempts: number
  /** The monotonic time at which the replica came back online, or undefined if it is still offline. */
  reopenedMs: number | undefined
}

export class FailedReplicas {
  readonly #deps: FailedReplicasDependencies
  readonly #failed = new Map<string, ReplicaFailure>()
  readonly #toReport = new Set<ReplicaFailure>()
  #reporting = false
  #closed = false

  constructor(deps: FailedReplicasDependencies) {
    this.#deps = deps
  }

  /** The number of replicas that are still offline. */
  get count(): number {
    let count = 0
    for (const { reopenedMs } of this.#failed.values()) if (reopenedMs === undefined) count++
    return count
  }

  /** Records a failure. If the replica is currently being reopened, the failure is handled after that attempt. */
  add(replica: FailedReplica): void {
    if (this.#closed) return
    const key = keyOf(replica)
    const known = this.#failed.get(key)
    if (known !== undefined && known.reopenedMs === undefined) {
      known.laterFailures.push(replica)
      return
    }
    const isOld = known?.reopenedMs === undefined || this.#deps.clock.monotonicMs() - known.reopenedMs > STABLE_MS
    const failed: ReplicaFailure = {
      replica,
      laterFailures: [],
      reopenedMs: undefined,
      attempts: isOld ? 0 : known.attempts + 1
    }
    this.#failed.set(key, failed)
    this.#toReport.add(failed)
    if (this.#reporting) return
    this.#reporting = true
    this.#deps.timers.soon(() => {
      void this.#report()
    })
  }

  close(): void {
    this.#closed = true
    this.#toReport.clear()
  }

  async #report(): Promise<void> {
    while (this.#toReport.size > 0) {
      const batch = [...this.#toReport].slice(0, REPORT_MAX)
      const leaderEpochs = await this.#request(batch)
      if (leaderEpochs === undefined) {
        await sleep(this.#deps.timers, REPORT_RETRY_MS)
        continue
      }
      for (const [index, failed] of batch.entries()) {
        this.#toReport.delete(failed)
        const leaderEpoch = leaderEpochs[index] ?? -1
        // An epoch of -1 means that the replica is no longer assigned to this broker.
        if (leaderEpoch < 0) void this.#awaitRemoval(failed)
        else void this.#reopen(failed, leaderEpoch)
      }
    }
    this.#reporting = false
  }

  /**
   * Reports the failure again unless a metadata change removes the replica. If another move assigns it to this broker
   * again, the broker may apply both changes at once and keep the failed log.
   */
  async #awaitRemoval({ replica }: ReplicaFailure): Promise<void> {
    this.#failed.delete(keyOf(replica))
    await sleep(this.#deps.timers, RETRY_BACKOFF.firstMs)
    if (this.#deps.isOffline(replica)) this.add(replica)
  }

  /** Resolves with the new leader epoch of each replica, or with undefined if the report must be retried. */
  async #request(batch: readonly ReplicaFailure[]): Promise<readonly number[] | undefined> {
    try {
      const response = await this.#deps.link.call(
        methods.brokerLink.failReplicas,
        {
          brokerId: this.#deps.brokerId,
          brokerEpoch: this.#deps.brokerEpoch(),
          replicas: batch.map(({ replica: { topicId, partition, lost = false } }) => ({ topicId, partition, lost }))
        },
        REQUEST_TIMEOUT_MS
      )
      const code = response.status?.code ?? 0
      if (code === 0) return response.leaderEpochs
      this.#deps.logger.warn('failed to report offline replicas to the controller, retrying', { code: errorName(code) })
    } catch (error) {
      if (!(error instanceof NetworkError) && !(error instanceof WeirError)) throw error
    }
    return undefined
  }

  /**
   * Reopens the log, retrying with backoff. The replica may have lost records that it acknowledged, so this runs only
   * after the controller has confirmed that it knows about the failure.
   */
  async #reopen(failed: ReplicaFailure, leaderEpoch: number): Promise<void> {
    const { topic, partition } = failed.replica
    let loggedCode = ''
    for (;;) {
      await sleep(this.#deps.timers, backoffMs(RETRY_BACKOFF, failed.attempts))
      if (this.#closed) return
      // Discard duplicate reports of the original failure.
      failed.laterFailures.length = 0
      const error = await this.#deps.reopen(failed.replica, leaderEpoch)
      if (error === undefined) break
      if (error.code !== loggedCode) {
        this.#deps.logger.error('failed to reopen partition log, retrying', {
          topic,
          partition,
          code: error.code,
          path: error.path,
          reason: error.message
        })
      }
      loggedCode = error.code
      failed.attempts++
    }
    failed.reopenedMs = this.#deps.clock.monotonicMs()
    const [laterFailure] = failed.laterFailures
    if (laterFailure !== undefined) return this.add(laterFailure)
    this.#deps.logger.info('failed replica is back online', { topic, partition })
    this.#forgetStable()
  }

  #forgetStable(): void {
    const sinceMs = this.#deps.clock.monotonicMs() - STABLE_MS
    for (const [key, { reopenedMs }] of this.#failed) {
      if (reopenedMs !== undefined && reopenedMs < sinceMs) this.#failed.delete(key)
    }
  }
}

function keyOf({ topicId, partition }: ReplicaName): string {
  return `${topicId}-${partition}`
}
