// Lets another broker run the rounds and the maintenance while the coordinator cannot use the bucket. The controller
// accepts only a round that continues the latest one, so a late delegate cannot fork the backup.

import { ErrorCode, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { currentArchive } from '../../../../src/lib/metadata/remote.ts'
import { ObjectStoreError, type Timer } from '../../../../src/lib/ports.ts'
import type {
  BackupFindings,
  BackupProblem,
  RunBackupRoundRequest,
  RunBackupRoundResponse
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { openArchive, uploadTimeoutMs, type BackupDependencies } from './dependencies.ts'
import { BackupMaintenance } from './maintenance.ts'
import { problemOf } from './problems.ts'
import { Rounds } from './rounds.ts'

/** The coordinator's side. */
export class Delegation {
  /** Set if another broker has run the last round. */
  findings: BackupFindings | undefined
  readonly #deps: BackupDependencies
  readonly #rounds: Rounds
  /** Advances when a delegate fails too. */
  #turn = 0

  constructor(deps: BackupDependencies, rounds: Rounds) {
    this.#deps = deps
    this.#rounds = rounds
  }

  /** Like `Rounds.run`. Only a round that may be partial is delegated, because this broker's upload will fail. */
  async run(archiveId: string, mayBePartial: boolean): Promise<readonly BackupProblem[]> {
    const { archives, brokerId, image } = this.#deps
    this.findings = undefined
    try {
      return await this.#rounds.run(await openArchive(this.#deps, archiveId), mayBePartial)
    } catch (error) {
      const lacksBucket = error instanceof ObjectStoreError || archives.url === ''
      if (!lacksBucket || !mayBePartial || !supports(image(), 'partialPoints')) throw error
      const others = [...image().brokers.values()].filter(({ fenced, id }) => !fenced && id !== brokerId)
      if (others.length === 0) throw error
      return [problemOf(error), ...(await this.#delegate(others[this.#turn % others.length]!.id, archiveId))]
    }
  }

  async #delegate(id: number, archiveId: string): Promise<readonly BackupProblem[]> {
    const caller = { principal: NODE, timeoutMs: uploadTimeoutMs(this.#deps) }
    try {
      const call = this.#deps.brokerCalls.call(id, methods.replica.runBackupRound, { archiveId }, caller)
      const { findings, key, problems, sequence, timeMs } = await call
      this.findings = findings ?? undefined
      if (key !== '') this.#rounds.published = { key, sequence, timeMs }
      return problems
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      // After a timeout, the next call waits for the same round. Another delegate would cancel it.
      if (error.code !== ErrorCode.REQUEST_TIMED_OUT) this.#turn++
      return []
    }
  }
}

/** The other broker's side. */
export class Delegate {
  readonly #deps: BackupDependencies
  #last: { readonly archiveId: string; readonly rounds: Rounds; readonly maintenance: BackupMaintenance } | undefined
  #idleTimer: Timer | undefined
  #isClosed = false
  #running: Promise<RunBackupRoundResponse> | undefined

  constructor(deps: BackupDependencies) {
    this.#deps = deps
  }

  run({ archiveId }: RunBackupRoundRequest): Promise<RunBackupRoundResponse> {
    return (this.#running ??= this.#run(archiveId).finally(() => (this.#running = undefined)))
  }

  close(): void {
    this.#isClosed = true
    this.#stop()
  }

  #stop(): void {
    if (this.#idleTimer !== undefined) this.#deps.timers.cancel(this.#idleTimer)
    this.#last?.maintenance.verifier.close()
    this.#last = undefined
  }

  async #run(archiveId: string): Promise<RunBackupRoundResponse> {
    const { brokerId, config, timers } = this.#deps
    if (this.#isClosed) throw weirError('NETWORK_EXCEPTION', `broker ${brokerId} is shutting down`)
    if (currentArchive(this.#deps.image())?.id !== archiveId)
      throw weirError('INVALID_UPDATE_VERSION', 'the archive is no longer current')
    if (this.#last?.archiveId !== archiveId) {
      this.#stop()
      const rounds = new Rounds(this.#deps)
      this.#last = { archiveId, rounds, maintenance: new BackupMaintenance(this.#deps, archiveId, rounds) }
    }
    const { maintenance, rounds } = this.#last
    if (this.#idleTimer !== undefined) timers.cancel(this.#idleTimer)
    try {
      const archive = await openArchive(this.#deps, archiveId)
      maintenance.beforeRound()
      const problems = await rounds.run(archive, true)
      if (!this.#isClosed) maintenance.afterRound()
      return { problems, findings: maintenance.findings, key: '', sequence: 0, timeMs: 0, ...rounds.published }
    } catch (error) {
      throw error instanceof ObjectStoreError ? weirError('KAFKA_STORAGE_ERROR', error.message) : error
    } finally {
      // The coordinator does not announce its recovery, and a content scan can run for days.
      const idleMs = config['remote.upload.interval.ms'] + uploadTimeoutMs(this.#deps)
      if (!this.#isClosed) this.#idleTimer = timers.after(idleMs, () => this.#stop())
    }
  }
}
