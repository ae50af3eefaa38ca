// One check of the existence of everything that the latest round, the newest point, the tiers and the floor need.

import { partitionKey } from '../../../src/archive/backup/partition-index.ts'
import { listPoints, readRound } from '../../../src/archive/backup/point.ts'
import { archiveIdOf, parseTierKey } from '../../../src/archive/keys.ts'
import { ObjectChecks } from '../../../src/archive/object-checks.ts'
import {
  tiersOf,
  walkRound,
  walkTier,
  wholeObject,
  type Damage,
  type Needed,
  type TierRange,
  type Walk
} from '../../../src/archive/walk.ts'
import { getOrCreate } from '../../../src/base/maps.ts'
import { currentBackup, type RoundRef } from '../../../src/metadata/backup.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { changedHeads, currentArchive, NO_REMOTE } from '../../../src/metadata/remote.ts'
import type { Archives, WritableArchive } from '../archives.ts'

/** The limit for each age in one pass. Further damage is found once this has been repaired. */
export const FINDINGS_MAX = 10_000
/** A scope is checked as a whole. This one has the backup's objects, and each tier has the scope of its partition. */
export const BACKUP_SCOPE = ''

/** `older` means that only the floor or a deleted topic needs the object. */
type Age = 'current' | 'older'

export interface ScopeFindings {
  readonly topicId: string
  readonly damage: Readonly<Record<Age, Damage[]>>
  readonly archiveIds: Readonly<Record<Age, Set<string>>>
  /** False if an object that refers to tier objects could not be read. */
  hasAllArchives: boolean
}

export function scopeOf(key: string): string {
  const tier = parseTierKey(key)
  return tier === undefined ? BACKUP_SCOPE : partitionKey(tier)
}

function noFindings(topicId: string): ScopeFindings {
  const archiveIds = { current: new Set<string>(), older: new Set<string>() }
  return { topicId, damage: { current: [], older: [] }, archiveIds, hasAllArchives: true }
}

/** The methods reject with WeirError or ObjectStoreError. */
export class VerificationPass {
  /** Keyed by scope. It is complete after `checkBackup`. */
  readonly tiers = new Map<string, (TierRange & { readonly age: Age })[]>()
  floorImage: MetadataImage | undefined
  lacksMarker = false
  readonly #archives: Archives
  readonly #walk: Walk
  readonly #image: MetadataImage
  readonly #counts = { current: 0, older: 0 }

  constructor(archives: Archives, walk: Walk, image: MetadataImage) {
    this.#archives = archives
    this.#walk = walk
    this.#image = image
    for (const { head, topicId } of changedHeads(NO_REMOTE, image.remote)) {
      const { endOffset: to, root, startOffset: from } = head
      if (root !== undefined) this.#addTier({ root, from, to }, image.topics.has(topicId) ? 'current' : 'older')
    }
  }

  get isTruncated(): boolean {
    return this.#counts.current > FINDINGS_MAX
  }

  async checkBackup(archive: WritableArchive): Promise<ScopeFindings> {
    const found = noFindings('')
    const { floor, latest, newest } = currentBackup(this.#image) ?? {}
    const walk = { ...this.#walk, listings: new Map() }
    const rounds = new Map([latest, newest, floor].flatMap((one) => (one ? [[one.key, one.sequence] as const] : [])))
    for (const [key, sequence] of rounds) {
      const age = sequence < (newest?.sequence ?? 0) ? 'older' : 'current'
      const contents = await this.#collect(walkRound(walk, key), found, age)
      for (const tier of tiersOf(contents)) this.#addTier(tier, age)
      if (key === floor?.key) this.floorImage = contents.image
    }
    if (newest !== undefined) await this.#collect(this.#marker(archive, newest), found, 'current')
    return found
  }

  async checkTier(scope: string): Promise<ScopeFindings> {
    const tiers = this.tiers.get(scope)!
    const found = noFindings(parseTierKey(tiers[0]!.root.key)?.topicId ?? '')
    const listings = new Map<string, ReadonlyMap<string, number>>()
    // The versions of a manifest share most of their objects.
    const checked = new Set<string>()
    for (const { age, from, root, to } of tiers) {
      const skips = (key: string) => {
        if (checked.has(key)) return true
        if ((parseTierKey(key)?.startOffset ?? -1) >= from) checked.add(key)
        found.archiveIds[age].add(archiveIdOf(key))
        // A fault of the current archive must fail the pass, or its tiers would count as intact.
        const isEarlier = archiveIdOf(key) !== currentArchive(this.#image)?.id
        const isUnreadable = isEarlier && this.#archives.isReadable(archiveIdOf(key)) === false
        if (isUnreadable && key.endsWith('.node')) found.hasAllArchives = false
        return isUnreadable
      }
      await this.#collect(walkTier({ ...this.#walk, listings, skips }, root, from, to), found, age)
    }
    return found
  }

  #addTier(tier: TierRange, age: Age): void {
    getOrCreate(this.tiers, scopeOf(tier.root.key), () => []).push({ ...tier, age })
  }

  async *#marker({ bucket, id }: WritableArchive, newest: RoundRef): AsyncGenerator<Needed> {
    await this.#walk.pace()
    const key = (await listPoints(bucket, id)).findLast(({ sequence }) => sequence === newest.sequence)?.key
    const checks = new ObjectChecks(this.#walk)
    if (key === undefined) this.lacksMarker = true
    else yield* checks.read(wholeObject({ key, bytes: 0 }), () => readRound(checks, key))
  }

  async #collect<T>(objects: AsyncGenerator<Needed, T>, found: ScopeFindings, age: Age): Promise<T> {
    const idOf = (one: Damage) => `${one.key} ${partitionKey(one)} ${one.toOffset}`
    const known = new Set([...found.damage.current, ...found.damage.older].map(idOf))
    for (;;) {
      const next = await objects.next()
      if (next.done) return next.value
      const { damage } = next.value
      if (damage === undefined || known.has(idOf(damage))) continue
      if (damage.topicId === '' || damage.key.endsWith('.node')) found.hasAllArchives = false
      if (++this.#counts[age] <= FINDINGS_MAX) found.damage[age].push(damage)
    }
  }
}
