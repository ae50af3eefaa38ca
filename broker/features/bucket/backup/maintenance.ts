// Runs the coordinator's work beside the rounds: verification, sweeps and content scans, and describes their results.

import type { Damage } from '../../../../src/lib/archive/walk.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { currentBackup, upkeepOf } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { BackupFindings, BackupProblem } from '../../../../src/lib/rpc/messages.ts'
import type { WritableArchive } from '../archives.ts'
import { DAMAGE_MAX, withTopicName } from '../point-check.ts'
import { ContentScan } from './content-scan.ts'
import { openArchive, type BackupDependencies } from './dependencies.ts'
import { identityRepair } from './identity-repair.ts'
import { problemOf, PROBLEMS_MAX, TOLERATED_MS } from './problems.ts'
import type { Rounds } from './rounds.ts'
import { BackupSweeper } from './sweeper.ts'
import { BackupVerifier } from './verifier.ts'

const REPAIRS_PER_ROUND = 1_000
const NEEDS_SCAN = 'the backup had more corrupt objects than could be recorded, and its content is being verified again'
const SEE_STATUS = 'see `weir cluster backup status`'

/** What the failure of each step means. */
const STEPS = {
  identity: 'the identity of the archive cannot be read',
  verify: 'the backup cannot be verified',
  sweep: 'expired backup objects cannot be deleted',
  scanAll: 'the content of the backup cannot be verified',
  scanNew: 'the content of new backup objects cannot be verified'
}
type Step = keyof typeof STEPS

export class BackupMaintenance {
  readonly verifier: BackupVerifier
  readonly #deps: BackupDependencies
  readonly #archiveId: string
  readonly #rounds: Rounds
  readonly #boundary: ErrorBoundary
  readonly #sweeper: BackupSweeper
  readonly #scan: ContentScan
  readonly #repairIdentity: () => Promise<void>
  /** False if this coordinator has written the whole backup itself. */
  readonly #hasInherited: boolean
  readonly #running = new Set<Step>()
  readonly #failures = new Map<Step, { readonly count: number; readonly message: string }>()
  /** A finding goes to one round. The next pass creates a new one if the damage remains. */
  readonly #handedOver = new WeakSet<Damage>()
  readonly #startMs: number
  #repairCursor = 0
  /** A failed pass waits for the next round, and a round that ends during a pass needs another one. */
  #hasPassFailed = false
  #isPassOwed = false

  constructor(deps: BackupDependencies, archiveId: string, rounds: Rounds) {
    this.#deps = deps
    this.#archiveId = archiveId
    this.#rounds = rounds
    this.#startMs = deps.clock.monotonicMs()
    this.#boundary = new ErrorBoundary(deps, { task: 'backup maintenance' })
    this.verifier = new BackupVerifier(deps, rounds)
    this.#sweeper = new BackupSweeper(deps, this.verifier.walk('structure'))
    this.#scan = new ContentScan(deps, this.verifier, (step, error) => {
      if (error === undefined) this.#failures.delete(step)
      else this.#fail(step, error)
    })
    this.#repairIdentity = identityRepair(deps, archiveId)
    this.#hasInherited = currentBackup(deps.image()) !== undefined || deps.image().remote.heads.size > 0
  }

  get isUnverified(): boolean {
    return this.#hasInherited && this.verifier.existenceVerifiedMs === undefined
  }

  get findings(): BackupFindings {
    const { verifier } = this
    const damage = [...verifier.damage('current'), ...verifier.damage('older')]
    return {
      problems: this.#problems,
      damage: damage.slice(0, DAMAGE_MAX).map((one) => withTopicName(this.#deps.image(), one)),
      damageIncomplete: damage.length > DAMAGE_MAX || verifier.mayLackFindings,
      existenceVerifiedMs: verifier.existenceVerifiedMs,
      contentVerifiedMs: verifier.contentVerifiedMs,
      healthProblems: this.#healthProblems,
      healthWarnings: this.#healthWarnings
    }
  }

  /** Why the newest point may not be restorable. */
  get #problems(): BackupProblem[] {
    const image = this.#deps.image()
    const damage = this.verifier.damage('current').slice(0, PROBLEMS_MAX)
    const reasons = this.#failuresOf('verify')
    if (reasons.length === 0 && this.isUnverified) reasons.push('the objects of the backup have not been verified yet')
    if (reasons.length === 0 && this.verifier.hasSuspects && (this.#hasPassFailed || this.verifier.isOverBudget))
      reasons.push('objects that a broker could not read have not been verified yet')
    if (this.verifier.needsScan) reasons.push(NEEDS_SCAN)
    if (this.verifier.hasSkippedPoints && this.verifier.damage('older').length === 0)
      reasons.push('older restore points that may be damaged have not been verified yet')
    return [
      ...damage.map((one) => damageProblem(image, one)),
      ...reasons.map((message) => ({ code: 'unverified', topic: '', message }))
    ]
  }

  get #healthProblems(): string[] {
    const inherited = this.isUnverified ? upkeepOf(currentBackup(this.#deps.image())).damagedKeys : []
    if (this.verifier.damage('current').length + inherited.length === 0) return []
    return [`the newest restore point or a remote tier has missing or corrupt objects; ${SEE_STATUS}`]
  }

  get #healthWarnings(): string[] {
    const older = this.verifier.damage('older').slice(0, 1)
    const isOverdue = this.isUnverified && this.#deps.clock.monotonicMs() - this.#startMs >= TOLERATED_MS
    return [
      ...(isOverdue ? ['the backup has not been verified yet'] : []),
      ...(this.verifier.needsScan ? [NEEDS_SCAN] : []),
      ...older.map(() => `an older restore point or a deleted topic has missing or corrupt objects; ${SEE_STATUS}`),
      ...this.#failuresOf('sweep', 'verify', 'scanAll', 'scanNew').slice(0, 1)
    ]
  }

  beforeRound(): void {
    const left = this.#rounds.repairs
    const fresh = this.verifier.damage('current').filter((one) => !this.#handedOver.has(one))
    // Each round takes the next slice of the list, so that unrepairable damage at its start cannot starve the rest.
    const next = this.#repairCursor + REPAIRS_PER_ROUND
    this.#repairCursor = next < fresh.length ? next : 0
    const damage = fresh.slice(this.#repairCursor, this.#repairCursor + REPAIRS_PER_ROUND)
    for (const one of damage) this.#handedOver.add(one)
    this.#rounds.repairs = {
      damage: damage.length > 0 ? damage : left.damage,
      sparsePacks: left.sparsePacks.length > 0 ? left.sparsePacks : this.#sweeper.takeSparsePacks()
    }
    if (this.isUnverified) this.#start('verify', () => this.#verify())
  }

  /** Also follows a failed round, because the bucket may be full. */
  afterRound(): void {
    this.#start('identity', () => this.#attempt('identity', this.#repairIdentity))
    const archive = this.#deps.archives.writable
    if (archive?.id !== this.#archiveId) return
    this.#isPassOwed = true
    this.#sweepAndVerify(archive)
    for (const step of ['scanAll', 'scanNew'] as const)
      this.#start(step, () => this.#attempt(step, () => this.#scan[step]()))
  }

  /** Starts a pass between two rounds if one is needed. */
  checkSuspects(): void {
    const archive = this.#deps.archives.writable
    if (archive?.id !== this.#archiveId || this.#hasPassFailed) return
    if (this.#isPassOwed) this.#sweepAndVerify(archive)
    else if (this.verifier.hasSuspects) this.#start('verify', () => this.#verify())
  }

  #sweepAndVerify(archive: WritableArchive): void {
    this.#start('verify', async () => {
      await this.#attempt('sweep', () => this.#sweeper.run(archive))
      this.#isPassOwed = false
      await this.#verify()
    })
  }

  #verify(): Promise<void> {
    this.#hasPassFailed = false
    return this.#attempt('verify', async () => this.verifier.run(await openArchive(this.#deps, this.#archiveId)))
  }

  #start(step: Step, task: () => Promise<void>): void {
    if (this.#running.has(step)) return
    this.#running.add(step)
    this.#boundary.spawn(task().finally(() => this.#running.delete(step)))
  }

  /** `task` resolves with false if it has not done enough to disprove an earlier failure. */
  async #attempt(step: Step, task: () => Promise<unknown>): Promise<void> {
    try {
      if ((await task()) !== false) this.#failures.delete(step)
    } catch (error) {
      this.#fail(step, error)
    }
  }

  #fail(step: Step, error: unknown): void {
    const { code, message } = problemOf(error)
    if (code === 'bucket') this.#failures.set(step, { count: (this.#failures.get(step)?.count ?? 0) + 1, message })
    if (step !== 'verify') return
    this.verifier.invalidate()
    this.#hasPassFailed = true
  }

  /** A single failure is not reported, because the step is repeated after the next round. */
  #failuresOf(...steps: Step[]): string[] {
    return steps.flatMap((step) => {
      const failure = this.#failures.get(step)
      return failure !== undefined && failure.count > 1 ? `${STEPS[step]}: ${failure.message}` : []
    })
  }
}

function damageProblem(image: MetadataImage, damage: Damage): BackupProblem {
  const { code, fromOffset, key, partition, toOffset, topicId } = damage
  const topic = image.topics.get(topicId)?.name ?? ''
  const cost =
    topic === '' ? 'the backup needs it' : `offsets ${fromOffset} to ${toOffset - 1} of ${topic}-${partition} need it`
  return { code: 'damaged', topic, message: `object ${key} is ${code}, and ${cost}` }
}
