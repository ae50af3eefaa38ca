// Schedules the rounds of one archive while this broker is the backup coordinator, and keeps their status.

import { backoffMs } from '../../../../src/lib/base/retry.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../../../../src/lib/error-boundary.ts'
import { currentBackup, type RoundRef } from '../../../../src/lib/metadata/backup.ts'
import type { Timer } from '../../../../src/lib/ports.ts'
import type { BackupFindings, BackupProblem } from '../../../../src/lib/rpc/messages.ts'
import { Delegation } from './delegation.ts'
import type { BackupDependencies } from './dependencies.ts'
import { GATHER_MS, NOT_COORDINATING, PointRequests } from './last-point.ts'
import { BackupMaintenance } from './maintenance.ts'
import { CATCHING_UP, problemOf, STALE, TOLERATED_MS } from './problems.ts'
import { RESTORING, Rounds } from './rounds.ts'

/** The delay of the first round, which lets a failover finish. */
const START_MS = 1_000
const RETRY_BACKOFF = { firstMs: 250, maxMs: 15_000 }

export class BackupCoordinator {
  readonly archiveId: string
  readonly rounds: Rounds
  /** It is idle while another broker runs the rounds. */
  maintenance: BackupMaintenance
  /** Why the latest attempt has not produced a restore point. */
  problems: readonly BackupProblem[] = []
  readonly #deps: BackupDependencies
  readonly #boundary: ErrorBoundary
  readonly #inherited: RoundRef | undefined
  readonly #delegation: Delegation
  readonly #requests = new PointRequests()
  #delegatedFindings: BackupFindings | undefined
  #timer: Timer
  #isRunning = false
  #isClosed = false
  #failures = 0
  /** Monotonic times: of this object's creation, the first of the current failures, and the last complete round. */
  readonly #startMs: number
  #failingSinceMs = Infinity
  #completeMs: number | undefined

  constructor(deps: BackupDependencies, archiveId: string) {
    this.#deps = deps
    this.archiveId = archiveId
    this.rounds = new Rounds(deps, () => this.#isClosed || this.#requests.isWaiting)
    this.maintenance = new BackupMaintenance(deps, archiveId, this.rounds)
    this.#boundary = new ErrorBoundary(deps, { task: 'backup' })
    this.#delegation = new Delegation(deps, this.rounds)
    this.#inherited = currentBackup(deps.image())?.newest
    this.#startMs = deps.clock.monotonicMs()
    this.#timer = this.#schedule(() => this.#startMs + Math.min(START_MS, this.#intervalMs))
  }

  get newest(): RoundRef | undefined {
    return this.rounds.published ?? this.#inherited
  }

  /** The time since the backup last had everything. Without a point, it is how long this broker has been trying. */
  get ageMs(): number {
    const { clock } = this.#deps
    // Partial points do not reset the age.
    const newest = this.#completeMs === undefined ? this.#inherited : undefined
    const ageMs = newest ? clock.wallMs() - newest.timeMs : clock.monotonicMs() - (this.#completeMs ?? this.#startMs)
    return Math.max(Math.ceil(ageMs), 0)
  }

  /** False while `ageMs` depends on the wall clock of an earlier coordinator. */
  get isAgeMeasured(): boolean {
    return this.#completeMs !== undefined
  }

  get findings(): BackupFindings {
    return this.#delegatedFindings ?? this.maintenance.findings
  }

  /** Sentences for the health report. They name no topics. */
  get healthProblems(): string[] {
    const problem = this.problems.find(isFailure)
    // A failure may pass by itself, but a missing setting does not.
    const isLasting =
      this.#deps.archives.url === '' || this.#deps.clock.monotonicMs() - this.#failingSinceMs >= TOLERATED_MS
    if (problem === undefined || !isLasting) return [...this.findings.healthProblems]
    const reason =
      problem.topic === '' ? problem.message : 'a partition is unavailable; see `weir cluster backup status`'
    return [`the backup is failing: ${reason}`, ...this.findings.healthProblems]
  }

  get healthWarnings(): string[] {
    const behind = this.problems.find(({ code }) => code === CATCHING_UP)
    return [
      ...(behind ? [`the backup is catching up: ${behind.message}`] : []),
      ...this.rounds.mirrors.warnings,
      ...this.findings.healthWarnings
    ]
  }

  /** Runs a round now. Resolves without problems if a point has everything that was committed before the call. */
  takePoint(): Promise<readonly BackupProblem[]> {
    if (!this.#isRunning && !this.#requests.isWaiting) this.#hurry()
    return this.#requests.add()
  }

  checkSuspects(): void {
    if (this.#delegatedFindings === undefined) this.maintenance.checkSuspects()
  }

  #hurry(): void {
    const dueMs = this.#deps.clock.monotonicMs() + GATHER_MS
    this.#boundary.cancel(this.#timer)
    this.#timer = this.#schedule(() => dueMs)
  }

  close(): void {
    this.#requests.respond([NOT_COORDINATING])
    this.#isClosed = true
    this.#boundary.cancel(this.#timer)
    this.maintenance.verifier.close()
  }

  get #intervalMs(): number {
    return this.#deps.config['remote.upload.interval.ms']
  }

  /** `dueMs` is evaluated repeatedly, because the interval can change. */
  #schedule(dueMs: () => number): Timer {
    const remainingMs = () => Math.max(Math.ceil(dueMs() - this.#deps.clock.monotonicMs()), 0)
    return this.#boundary.after(Math.min(remainingMs(), START_MS), () => {
      this.checkSuspects()
      if (remainingMs() > 0) this.#timer = this.#schedule(dueMs)
      else this.#boundary.spawn(this.#run())
    })
  }

  async #run(): Promise<void> {
    if (this.#delegatedFindings === undefined) this.maintenance.beforeRound()
    const startMs = this.#deps.clock.monotonicMs()
    let problems: readonly BackupProblem[] = [{ code: 'round', topic: '', message: INTERNAL_ERROR.message }]
    this.#isRunning = true
    this.#requests.startRound()
    try {
      // Partial points begin only after an interval of failures, so that a brief failover does not cause one.
      const mayBePartial = startMs - this.#failingSinceMs >= this.#intervalMs || this.#requests.isLastAttempt
      problems = await this.#delegation.run(this.archiveId, mayBePartial)
    } catch (error) {
      problems = [problemOf(error)]
    } finally {
      this.#isRunning = false
      if (!this.#isClosed) this.#finish(startMs, problems)
    }
  }

  #finish(startMs: number, problems: readonly BackupProblem[]): void {
    const { clock, logger, metrics } = this.#deps
    const failure = problems.find(isFailure)
    const endMs = clock.monotonicMs()
    this.problems = problems
    this.#failures = failure ? this.#failures + 1 : 0
    this.#failingSinceMs = failure ? Math.min(this.#failingSinceMs, startMs) : Infinity
    if (problems.length === 0) this.#completeMs = startMs
    if (failure) metrics.count('weir_backup_failures_total')
    if (failure && this.#failures >= 4 && Number.isInteger(Math.log2(this.#failures)))
      logger.warn('failed to take a restore point, retrying', { attempts: this.#failures, reason: failure.message })
    const retryMs = backoffMs(RETRY_BACKOFF, this.#failures)
    const hasPoint = problems.length === 0 || problems.some(({ code }) => code === STALE)
    this.#timer = this.#schedule(() =>
      hasPoint ? startMs + this.#pauseAfter(startMs) : endMs + Math.min(retryMs, this.#intervalMs)
    )
    this.#requests.finishRound(problems)
    if (this.#requests.isWaiting) this.#hurry()
    this.#maintain()
  }

  /** A repair can take several rounds. After new damage they follow at once, and then at doubling distances. */
  #pauseAfter(startMs: number): number {
    return Math.min(Math.max(startMs - this.maintenance.verifier.damagedMs, START_MS), this.#intervalMs)
  }

  #maintain(): void {
    const { findings } = this.#delegation
    if (findings === undefined) this.maintenance.afterRound()
    else if (this.#delegatedFindings === undefined) {
      // This broker's findings will be outdated when it runs the rounds again.
      this.maintenance.verifier.close()
      this.maintenance = new BackupMaintenance(this.#deps, this.archiveId, this.rounds)
    }
    this.#delegatedFindings = findings
  }
}

function isFailure({ code }: BackupProblem): boolean {
  return code !== CATCHING_UP && code !== RESTORING.code
}
