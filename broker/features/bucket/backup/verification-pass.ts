// One check of the existence of everything that the latest round, the newest point, the tiers and the floor need, and
// of the points in between that may be damaged.

import { parseMarkerKey, sequenceOfBackupKey, type ListedPoint } from '../../../../src/lib/archive/backup/keys.ts'
import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import { listPoints, readRound } from '../../../../src/lib/archive/backup/point.ts'
import { archiveIdOf, parseTierKey } from '../../../../src/lib/archive/keys.ts'
import { ObjectChecks } from '../../../../src/lib/archive/object-checks.ts'
import {
  tiersOf,
  walkRound,
  walkTier,
  wholeObject,
  type Damage,
  type Needed,
  type TierRange,
  type Walk
} from '../../../../src/lib/archive/walk.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { currentBackup, type RoundRef } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { changedHeads, currentArchive, NO_REMOTE } from '../../../../src/lib/metadata/remote.ts'
import type { Archives, WritableArchive } from '../archives.ts'
import { isObsolete } from '../backup-segments.ts'
import { isExcluded } from '../excluded-topics.ts'

/** The limit for each age in one pass. Further damage is found once this has been repaired. */
export const FINDINGS_MAX = 10_000
/** A scope is checked as a whole. This one has the backup's objects, and each tier has the scope of its partition. */
export const BACKUP_SCOPE = ''
/** A pass walks this many points between the floor and the newest, the latest first, because they expire last. */
const OLDER_POINTS_MAX = 8

/** `older` means that only an older point or a deleted topic needs the object. */
export type Age = 'current' | 'older'

export interface ScopeFindings {
  readonly topicId: string
  readonly damage: Readonly<Record<Age, Damage[]>>
  readonly archiveIds: Readonly<Record<Age, Set<string>>>
  /** The markers of the points between the floor and the newest through which a tier's damage was found. */
  readonly olderPoints: Set<string>
  /** False if an object that refers to tier objects could not be read. */
  hasAllArchives: boolean
}

export function scopeOf(key: string): string {
  const tier = parseTierKey(key)
  return tier === undefined ? BACKUP_SCOPE : partitionKey(tier)
}

function sequenceOf(key: string): number {
  return sequenceOfBackupKey(key) ?? parseMarkerKey(key)?.sequence ?? -1
}

function noFindings(topicId: string): ScopeFindings {
  const archiveIds = { current: new Set<string>(), older: new Set<string>() }
  return { topicId, damage: { current: [], older: [] }, archiveIds, olderPoints: new Set(), hasAllArchives: true }
}

/** The methods reject with WeirError or ObjectStoreError. */
export class VerificationPass {
  /** Keyed by scope. It is complete after `checkBackup`. */
  readonly tiers = new Map<string, (TierRange & { readonly age: Age; readonly marker: string | undefined })[]>()
  readonly damagedKeys = new Set<string>()
  /** The leads that a later pass must follow. */
  readonly skippedLeads: string[] = []
  floorImage: MetadataImage | undefined
  lacksMarker = false
  /** True if the limit has dropped current damage that only a content scan finds again. */
  omitsCorruption = false
  readonly #archives: Archives
  readonly #walk: Walk
  readonly #image: MetadataImage
  readonly #counts = { current: 0, older: 0 }

  constructor(archives: Archives, walk: Walk, image: MetadataImage) {
    this.#archives = archives
    this.#walk = walk
    this.#image = image
    for (const { head, topicId } of changedHeads(NO_REMOTE, image.remote)) {
      const { endOffset: to, isBackupOnly, root, startOffset: from } = head
      if (root !== undefined && !isObsolete(image, topicId, head))
        this.#addTier({ root, from, to, isBackupOnly }, image.topics.has(topicId) ? 'current' : 'older')
    }
  }

  get isTruncated(): boolean {
    return this.#counts.current > FINDINGS_MAX
  }

  /** `leads` are keys that may be damaged. The first point that has such an object is walked too. */
  async checkBackup(archive: WritableArchive, leads: readonly string[]): Promise<ScopeFindings> {
    const found = noFindings('')
    const { floor, latest, newest } = currentBackup(this.#image) ?? {}
    const walk = { ...this.#walk, listings: new Map() }
    const rounds = new Map([latest, newest, floor].flatMap((one) => (one ? [[one.key, one.sequence] as const] : [])))
    for (const [key, sequence] of rounds) {
      const age = sequence < (newest?.sequence ?? 0) ? 'older' : 'current'
      const contents = await this.#collect(walkRound(walk, key), found, age)
      for (const tier of tiersOf(contents)) this.#addTier(tier, age)
      if (key === floor?.key && contents.image !== undefined) this.#addFloor(contents.image)
    }
    if (newest === undefined) return found
    await walk.pace()
    const listed = await listPoints(archive.bucket, archive.id)
    await this.#collect(this.#marker(listed, newest), found, 'current')
    const between = listed.filter(({ sequence }) => sequence > floor!.sequence && sequence < newest.sequence)
    await this.#checkOlder(
      walk,
      between,
      leads.filter((key) => sequenceOf(key) > floor!.sequence),
      found
    )
    return found
  }

  async #checkOlder(
    walk: Walk,
    points: readonly ListedPoint[],
    leads: readonly string[],
    found: ScopeFindings
  ): Promise<void> {
    const topics = [...this.#image.topics.values()]
    const restoring = new Set(topics.flatMap(({ source }) => (source?.isDone === false ? source.pointSequence : [])))
    const sources = points.flatMap(({ key, sequence }) => (restoring.has(sequence) ? key : []))
    const walked = new Set<string>()
    for (const lead of new Set([...sources, ...leads.toSorted((a, b) => sequenceOf(b) - sequenceOf(a))])) {
      const first = sequenceOf(lead)
      const key = this.damagedKeys.has(lead) ? undefined : points.find(({ sequence }) => sequence >= first)?.key
      if (key === undefined || walked.has(key)) continue
      if (walked.size >= OLDER_POINTS_MAX) this.skippedLeads.push(lead)
      else {
        walked.add(key)
        for (const tier of tiersOf(await this.#collect(walkRound(walk, key), found, 'older')))
          this.#addTier(tier, 'older', key)
      }
    }
  }

  async checkTier(scope: string): Promise<ScopeFindings> {
    const tiers = this.tiers.get(scope)!
    const found = noFindings(parseTierKey(tiers[0]!.root.key)?.topicId ?? '')
    const listings = new Map<string, ReadonlyMap<string, number>>()
    // The versions of a manifest share most of their objects.
    const checked = new Set<string>()
    for (const tier of tiers) {
      const { age, from, marker } = tier
      const skips = (key: string) => {
        if (checked.has(key)) return true
        found.archiveIds[age].add(archiveIdOf(key))
        // A fault of the current archive must fail the pass, or its tiers would count as intact.
        const isEarlier = archiveIdOf(key) !== currentArchive(this.#image)?.id
        // An entry may cover only some parts of an index in an earlier archive.
        if ((parseTierKey(key)?.startOffset ?? -1) >= from && !(isEarlier && key.endsWith('.index'))) checked.add(key)
        const isUnreadable = isEarlier && this.#archives.isReadable(archiveIdOf(key)) === false
        if (isUnreadable && key.endsWith('.node')) found.hasAllArchives = false
        return isUnreadable
      }
      const before = found.damage.older.length
      await this.#collect(walkTier({ ...this.#walk, listings, skips }, tier), found, age)
      if (marker !== undefined && found.damage.older.length > before) found.olderPoints.add(marker)
    }
    return found
  }

  /** Later points can need the tier of a topic that is deleted or excluded in the floor. */
  #addFloor(image: MetadataImage): void {
    this.floorImage = image
    for (const { head, topicId } of changedHeads(NO_REMOTE, image.remote)) {
      const { endOffset: to, root, startOffset: from } = head
      const topic = image.topics.get(topicId)
      if (root !== undefined && (topic === undefined || isExcluded(image, topic)) && !isObsolete(image, topicId, head))
        this.#addTier({ root, from, to }, 'older')
    }
  }

  #addTier(tier: TierRange, age: Age, marker?: string): void {
    getOrCreate(this.tiers, scopeOf(tier.root.key), () => []).push({ ...tier, age, marker })
  }

  async *#marker(listed: readonly ListedPoint[], newest: RoundRef): AsyncGenerator<Needed> {
    const key = listed.findLast(({ sequence }) => sequence === newest.sequence)?.key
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
      this.damagedKeys.add(damage.key)
      if (damage.topicId === '' || damage.key.endsWith('.node')) found.hasAllArchives = false
      if (++this.#counts[age] <= FINDINGS_MAX) found.damage[age].push(damage)
      else this.omitsCorruption ||= age === 'current' && damage.code === 'corrupt'
    }
  }
}
