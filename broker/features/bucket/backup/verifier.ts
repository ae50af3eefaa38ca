// Decides when the backup is verified, and keeps the findings. Every finding comes from a pass over fresh metadata.
//
// A pass never overlaps a sweep, so its objects cannot expire. It therefore does not wait for the request budget, and
// the next pass waits instead.

import { archiveIdOf } from '../../../../src/lib/archive/keys.ts'
import type { Damage, Walk } from '../../../../src/lib/archive/walk.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { currentBackup, DAMAGED_KEYS_MAX, upkeepOf, type BackupState } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { isRestoring } from '../../../../src/lib/metadata/restore.ts'
import type { WritableArchive } from '../archives.ts'
import { duplicateRepair } from '../duplicate-repair.ts'
import type { BackupDependencies } from './dependencies.ts'
import { unusedArchives } from './earlier-archives.ts'
import { RequestBudget } from './request-budget.ts'
import type { Rounds } from './rounds.ts'
import { sweepPeriodMs, SWEEPS_PER_RETENTION } from './sweeper.ts'
import { BACKUP_SCOPE, scopeOf, VerificationPass, type Age, type ScopeFindings } from './verification-pass.ts'

const INTERVALS_MIN = 60

/** Returns the upload intervals between full passes. A pass lists all kept rounds, so they grow in proportion. */
export function intervalsPerPass(state: BackupState | undefined): number {
  const kept = state?.floor === undefined ? 0 : state.latest.sequence - state.floor.sequence
  return Math.max(INTERVALS_MIN, kept / SWEEPS_PER_RETENTION)
}

export class BackupVerifier {
  /** The wall clock times at which the last complete checks began. */
  existenceVerifiedMs: number | undefined
  contentVerifiedMs: number | undefined
  unusedArchives: ReadonlySet<string> = new Set()
  /** True if the last pass has left out older points that may be damaged. */
  hasSkippedPoints = false
  /** The scopes that have damage or need an earlier archive. */
  readonly findings = new Map<string, ScopeFindings>()
  readonly #deps: BackupDependencies
  readonly #rounds: Rounds
  /** Separate budgets keep a large backup from delaying repairs, and lasting damage from delaying the full pass. */
  readonly #budgets: Readonly<Record<'full' | 'recheck', RequestBudget>>
  #foundMs = -Infinity
  /** The newest point of the last pass that found damage in it. */
  #damagedPoint: string[] = []
  #last: { readonly startMs: number; readonly situation: string } | undefined
  /** The time of a content scan whose suspects are not confirmed yet. */
  #scannedMs: number | undefined
  /** The wall clock time at which corrupt objects were forgotten because of a limit. */
  #forgottenMs = -Infinity
  #isClosed = false

  constructor(deps: BackupDependencies, rounds: Rounds) {
    this.#deps = deps
    this.#rounds = rounds
    this.#budgets = { full: new RequestBudget(deps, 1 / 4), recheck: new RequestBudget(deps, 1 / 4) }
    if (upkeepOf(currentBackup(deps.image())).omittedSequence > 0) this.#forgottenMs = Math.floor(deps.clock.wallMs())
  }

  /** True until a whole content scan has searched for the corrupt objects that were forgotten. */
  get needsScan(): boolean {
    return (this.contentVerifiedMs ?? -Infinity) < this.#forgottenMs
  }

  get mayLackFindings(): boolean {
    const state = currentBackup(this.#deps.image())
    return (
      this.needsScan || this.hasSkippedPoints || upkeepOf(state).olderOmittedSequence > (state?.floor?.sequence ?? 0)
    )
  }

  damage(age: Age): Damage[] {
    return [...this.findings.values()].flatMap(({ damage }) => damage[age])
  }

  /** The monotonic time at which the latest damage was found, or -Infinity if only older points have any. */
  get damagedMs(): number {
    return [...this.findings.values()].some(({ damage }) => damage.current.length > 0) ? this.#foundMs : -Infinity
  }

  get hasSuspects(): boolean {
    return this.#suspects.length > 0
  }

  get isOverBudget(): boolean {
    return this.#budgets.recheck.waitMs > 0
  }

  get #suspects(): string[] {
    return [...this.#deps.suspects.keys, ...upkeepOf(currentBackup(this.#deps.image())).suspectKeys]
  }

  contentScanned(timeMs: number): void {
    this.#scannedMs = timeMs
    if (!this.hasSuspects) this.contentVerifiedMs = timeMs
  }

  /** Makes a full pass due. */
  invalidate(): void {
    this.#last = undefined
  }

  /** Returns a walk that ends when this broker stops coordinating. */
  walk(depth: Walk['depth'], budget?: RequestBudget): Walk {
    const { archives, downloads, pause } = this.#deps
    const pace = () => {
      this.checkOpen()
      budget?.spend(1)
      return Promise.resolve()
    }
    return { depth, downloads, pause, pace, bucketOf: (id) => archives.bucketOf(id) }
  }

  checkOpen(): void {
    if (this.#isClosed) throw weirError('NOT_COORDINATOR', 'the backup coordinator has changed')
  }

  close(): void {
    this.#isClosed = true
  }

  /** Runs a pass if one is due, and resolves with true after a full one. Rejects with WeirError or ObjectStoreError. */
  async run(archive: WritableArchive): Promise<boolean> {
    const { archives, clock, config, image } = this.#deps
    const state = currentBackup(image())
    const periodMs = Math.min(sweepPeriodMs(this.#deps), intervalsPerPass(state) * config['remote.upload.interval.ms'])
    const isDue =
      this.#last?.situation !== this.#situation(image()) || clock.monotonicMs() - this.#last.startMs >= periodMs
    if (isDue && this.#budgets.full.waitMs === 0) {
      await this.#pass(archive, undefined)
      return true
    }
    const scopes = new Set([...this.#suspects, ...upkeepOf(state).damagedKeys].map(scopeOf))
    for (const [scope, { archiveIds, damage }] of this.findings) {
      const lacksArchive = [...archiveIds.current].some((id) => archives.isReadable(id) === false)
      if (damage.current.length > 0 || lacksArchive) scopes.add(scope)
    }
    // The last pass has walked only intact points, and has left others out.
    const hasLeads = upkeepOf(state).olderKeys.some((key) => scopeOf(key) === BACKUP_SCOPE)
    if ((hasLeads || this.hasSkippedPoints) && this.damage('older').length === 0) scopes.add(BACKUP_SCOPE)
    if (scopes.size > 0 && !this.isOverBudget) await this.#pass(archive, scopes)
    return false
  }

  /** A change of the result can add objects that no pass has checked. */
  #situation(image: MetadataImage): string {
    const readable = [...image.remote.archives.keys()].filter((id) => this.#deps.archives.isReadable(id) !== false)
    return [currentBackup(image)?.floor === undefined, isRestoring(image), ...readable].join()
  }

  /** Checks the backup's objects, and the tiers of `scopes` or all tiers. */
  async #pass(archive: WritableArchive, scopes: ReadonlySet<string> | undefined): Promise<void> {
    const { archives, clock, currentImage } = this.#deps
    const startMs = clock.monotonicMs()
    const timeMs = Math.floor(clock.wallMs())
    const scannedMs = this.#scannedMs
    const unconfirmed = this.#suspects
    const known = [...this.damage('current'), ...this.damage('older')]
    const image = await currentImage()
    const { damagedKeys, olderKeys } = upkeepOf(currentBackup(image))
    const corrupt = known.flatMap(({ code, key }) => (code === 'corrupt' ? key : []))
    const suspects = new Set([...unconfirmed, ...damagedKeys, ...olderKeys, ...corrupt])
    const points = [...this.findings.values()].flatMap(({ olderPoints }) => [...olderPoints])
    const leads = [...suspects, ...known.map(({ key }) => key), ...points, ...this.#damagedPoint]
    const duplicates = duplicateRepair(this.#deps, archive)
    const walk = { ...this.walk('existence', this.#budgets[scopes ? 'recheck' : 'full']), duplicates, suspects }
    await walk.pace()
    await archives.verify(archive.id)
    const situation = this.#situation(image)
    const pass = new VerificationPass(archives, walk, image)
    const { published } = this.#rounds
    await this.#save(archive, image, BACKUP_SCOPE, await pass.checkBackup(archive, leads))
    if (
      pass.lacksMarker &&
      this.#rounds.published === published &&
      published?.key === currentBackup(image)?.newest?.key
    )
      this.#rounds.published = undefined
    for (const scope of this.findings.keys())
      if (scope !== BACKUP_SCOPE && !pass.tiers.has(scope)) this.findings.delete(scope)
    for (const scope of pass.tiers.keys())
      if (scopes?.has(scope) ?? true) await this.#save(archive, image, scope, await pass.checkTier(scope))
    const newest = currentBackup(image)?.newest
    this.#damagedPoint = newest && this.damage('current').length > 0 ? [newest.key] : []
    this.hasSkippedPoints = pass.skippedLeads.length > 0
    if (pass.omitsCorruption) this.#forgottenMs = Math.floor(clock.wallMs())
    await this.#storeDamage(image, scopes, pass.skippedLeads)
    // The pass's own reads have made suspects of its findings.
    await this.#dismiss([...pass.damagedKeys, ...unconfirmed])
    if (pass.isTruncated) return this.invalidate()
    this.contentVerifiedMs = this.hasSuspects ? scannedMs : this.#scannedMs
    if (scopes !== undefined) return
    this.#last = { startMs, situation }
    this.existenceVerifiedMs = timeMs
    this.unusedArchives = unusedArchives(image, pass.floorImage, [...this.findings.values()])
  }

  async #dismiss(keys: readonly string[]): Promise<void> {
    const { commit, currentImage, image, suspects } = this.#deps
    for (const key of keys) suspects.keys.delete(key)
    const state = currentBackup(image())
    const stored = upkeepOf(state).suspectKeys.filter((key) => keys.includes(key))
    if (state === undefined || stored.length === 0) return
    await commit({ ...state.latest, archiveId: state.archiveId, role: 'checked' }, stored)
    await currentImage()
  }

  /** Lets the next coordinator read the damaged objects in its first pass. */
  async #storeDamage(
    image: MetadataImage,
    scopes: ReadonlySet<string> | undefined,
    skippedLeads: readonly string[]
  ): Promise<void> {
    const { archives, commit } = this.#deps
    const state = currentBackup(image)
    if (state === undefined || !supports(image, 'backupUpkeep')) return
    const save = (role: string, keys: readonly string[], sequence = state.latest.sequence) =>
      commit({ ...state.latest, archiveId: state.archiveId, role, sequence }, keys)
    const { olderOmittedSequence, omittedSequence } = upkeepOf(state)
    const store = async (role: string, age: Age, stored: readonly string[], points: readonly string[]) => {
      const unchecked = stored.filter((key) => {
        if (scopeOf(key) !== BACKUP_SCOPE && scopes?.has(scopeOf(key)) === false) return true
        const ids = this.findings.get(scopeOf(key))?.archiveIds[age] ?? []
        return [...ids].some((id) => archives.isReadable(id) === false)
      })
      const keysOf = (code: Damage['code']) => this.damage(age).flatMap((one) => (one.code === code ? one.key : []))
      const all = new Set([
        ...points.slice(0, DAMAGED_KEYS_MAX / 2),
        ...unchecked,
        ...keysOf('corrupt'),
        ...keysOf('missing')
      ])
      const keys = [...all].slice(0, DAMAGED_KEYS_MAX).sort()
      this.checkOpen()
      // The next coordinator finds the missing objects of the newest point by itself.
      const needed = [...points, ...unchecked, ...keysOf('corrupt'), ...(age === 'older' ? keysOf('missing') : [])]
      const isCut = needed.some((key) => !keys.includes(key))
      const omits = isCut || this.needsScan
      if (age === 'older' && isCut && olderOmittedSequence < state.latest.sequence) await save('older-omitted', [])
      if (age === 'current' && omits && omittedSequence === 0) await save('omitted', [])
      if (keys.join() !== stored.join()) await save(role, keys)
      if (age === 'current' && !omits && omittedSequence > 0) await save('omitted', [], 0)
    }
    const points = new Set([...this.findings.values()].flatMap(({ olderPoints }) => [...olderPoints]))
    // Store the older damage first, so that a failover between the two writes cannot lose a key that moves from the
    // current list to the older one.
    await store('older-damage', 'older', upkeepOf(state).olderKeys, [...this.#damagedPoint, ...points, ...skippedLeads])
    await store('damage', 'current', upkeepOf(state).damagedKeys, [])
  }

  async #save(archive: WritableArchive, image: MetadataImage, scope: string, found: ScopeFindings): Promise<void> {
    const damage = [...found.damage.current, ...found.damage.older]
    if (damage.length > 0) await this.#confirm(archive, image, damage)
    const needsEarlier = [...found.archiveIds.current, ...found.archiveIds.older].some((id) => id !== archive.id)
    const known = new Set(this.findings.get(scope)?.damage.current.map(({ key }) => key))
    const fresh = found.damage.current.find(({ key }) => !known.has(key))
    if (fresh !== undefined) {
      this.#deps.logger.warn('found a damaged object in the bucket', { ...fresh })
      this.#foundMs = this.#deps.clock.monotonicMs()
    }
    if (damage.length > 0 || needsEarlier || !found.hasAllArchives) this.findings.set(scope, found)
    else this.findings.delete(scope)
  }

  /** Objects are also missing if their bucket is not mounted, or if another coordinator has expired their round. */
  async #confirm(archive: WritableArchive, image: MetadataImage, damage: readonly Damage[]): Promise<void> {
    const { archives, currentImage } = this.#deps
    for (const id of new Set(damage.map(({ key }) => archiveIdOf(key)))) {
      await (id === archive.id ? archives.verify(id) : archives.probe(id))
      if (archives.isReadable(id) === false) throw weirError('KAFKA_STORAGE_ERROR', `archive ${id} cannot be read`)
    }
    if (currentBackup(await currentImage())?.floor?.key !== currentBackup(image)?.floor?.key)
      throw weirError('NOT_COORDINATOR', 'the oldest restore point has changed')
  }
}
