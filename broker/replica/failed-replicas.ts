// Replicas of this broker whose log failed: each is reported to the controller at once, so that others lead, and opened
// again after a pause, which grows while it keeps failing. The rest of the broker goes on.

import { sleep } from '../../src/base/async.ts'
import { errorName, WeirError } from '../../src/base/error-code.ts'
import { NetworkError, type Clock, type DiskError, type Logger, type Timers } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from '../cluster/controller-link.ts'

const REQUEST_TIMEOUT_MS = 1_000
const REPORT_AGAIN_MS = 50
/** Most replicas in one report. */
const REPORT_MAX = 1_000
const FIRST_PAUSE_MS = 500
const PAUSE_MS_MAX = 8_000
/** After serving for this long, a replica that fails again starts with the first pause, ms. */
const HEALED_MS = 60_000

export interface ReplicaName {
  readonly topicId: string
  readonly topic: string
  readonly partition: number
}

export interface FailedReplica extends ReplicaName {
  /** Its files were deleted: it comes back empty. */
  readonly lost?: boolean
}

export interface FailedReplicasDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  /** This broker's registration, -1 before the first. */
  brokerEpoch(): number
  /**
   * Opens the log again; the replica serves in `leaderEpoch` or later. Resolves with why the log cannot be opened, if
   * it cannot: the next try follows.
   */
  restore(replica: ReplicaName, leaderEpoch: number): Promise<DiskError | undefined>
}

interface Failed {
  readonly replica: FailedReplica
  /** What failed while the replica was being restored: its log could be opened, and then not be used. */
  readonly again: FailedReplica[]
  pauseMs: number
  /** Moment (monotonic ms) at which it served again; undefined while it does not. */
  restoredMs: number | undefined
}

export class FailedReplicas {
  readonly #deps: FailedReplicasDependencies
  readonly #failed = new Map<string, Failed>()
  readonly #toReport = new Set<Failed>()
  #reporting = false
  #closed = false

  constructor(deps: FailedReplicasDependencies) {
    this.#deps = deps
  }

  /** Number of replicas that do not serve yet. */
  get count(): number {
    let count = 0
    for (const { restoredMs } of this.#failed.values()) if (restoredMs === undefined) count++
    return count
  }

  /** While the replica is being restored it counts as one more failure afterwards. */
  add(replica: FailedReplica): void {
    if (this.#closed) return
    const key = keyOf(replica)
    const known = this.#failed.get(key)
    if (known !== undefined && known.restoredMs === undefined) {
      known.again.push(replica)
      return
    }
    const isOld = known?.restoredMs === undefined || this.#deps.clock.monotonicMs() - known.restoredMs > HEALED_MS
    const failed: Failed = {
      replica,
      again: [],
      restoredMs: undefined,
      pauseMs: isOld ? FIRST_PAUSE_MS : Math.min(known.pauseMs * 2, PAUSE_MS_MAX)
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
        await sleep(this.#deps.timers, REPORT_AGAIN_MS)
        continue
      }
      for (const [index, failed] of batch.entries()) {
        this.#toReport.delete(failed)
        const leaderEpoch = leaderEpochs[index] ?? -1
        // -1: the replica is no longer assigned to this broker, which newer metadata will say.
        if (leaderEpoch < 0) this.#failed.delete(keyOf(failed.replica))
        else void this.#restore(failed, leaderEpoch)
      }
    }
    this.#reporting = false
  }

  /** Undefined when the report must be sent again. */
  async #request(batch: readonly Failed[]): Promise<readonly number[] | undefined> {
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
      this.#deps.logger.warn('failed replicas could not be reported', { code: errorName(code) })
    } catch (error) {
      if (!(error instanceof NetworkError) && !(error instanceof WeirError)) throw error
    }
    return undefined
  }

  /** The log stays closed until the controller has taken the replica out: it may have lost what it acknowledged. */
  async #restore(failed: Failed, leaderEpoch: number): Promise<void> {
    const { topic, partition } = failed.replica
    let told = ''
    for (;;) {
      await sleep(this.#deps.timers, failed.pauseMs)
      if (this.#closed) return
      // One failure may be told several times.
      failed.again.length = 0
      const error = await this.#deps.restore(failed.replica, leaderEpoch)
      if (error === undefined) break
      if (error.code !== told) {
        this.#deps.logger.error('a failed partition log cannot be opened: tries on', {
          topic,
          partition,
          code: error.code,
          path: error.path,
          reason: error.message
        })
      }
      told = error.code
      failed.pauseMs = Math.min(failed.pauseMs * 2, PAUSE_MS_MAX)
    }
    failed.restoredMs = this.#deps.clock.monotonicMs()
    const [again] = failed.again
    if (again !== undefined) return this.add(again)
    this.#deps.logger.info('a failed replica serves again', { topic, partition })
    this.#forgetHealed()
  }

  #forgetHealed(): void {
    const sinceMs = this.#deps.clock.monotonicMs() - HEALED_MS
    for (const [key, { restoredMs }] of this.#failed) {
      if (restoredMs !== undefined && restoredMs < sinceMs) this.#failed.delete(key)
    }
  }
}

function keyOf({ topicId, partition }: ReplicaName): string {
  return `${topicId}-${partition}`
}
