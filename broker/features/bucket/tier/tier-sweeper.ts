// Deletes the tier objects that no retained restore point needs: expired segments, replaced manifest nodes, uploads that
// were never committed, and the tiers of purged topics.

import { originalKey } from '../../../../src/lib/archive/duplicates.ts'
import { parseTierKey, tierPrefix } from '../../../../src/lib/archive/keys.ts'
import { isReachable } from '../../../../src/lib/archive/manifest.ts'
import { isPurged } from '../../../../src/lib/metadata/deleted-topics.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { tierHeadOf, type TierHead } from '../../../../src/lib/metadata/remote.ts'
import { brokersWithBucket } from '../archive-keeper.ts'
import type { WritableArchive } from '../archives.ts'
import { deleteExpired, deletePurged } from '../garbage.ts'
import { forEachTier } from './for-each-tier.ts'
import type { LedTier, LedTierDependencies } from './led-tier.ts'
import { OrphanSearch } from './orphan-search.ts'
import type { PointImage } from './point-heads.ts'

/** A partition is listed at about one page per round on average, however large it is. */
const KEYS_PER_ROUND = 1_000
const PAUSE_ROUNDS_MAX = 1_440

interface LastSweep {
  readonly round: number
  readonly floorSequence: number
  readonly keys: number
  /** An unchanged floor is swept again after this pause, which grows. That finds late uploads of deposed leaders. */
  readonly idleRounds: number
}

export class TierSweeper {
  readonly #deps: LedTierDependencies
  readonly #lastSweeps = new WeakMap<LedTier, LastSweep>()
  readonly #orphans: OrphanSearch
  #round = 0

  constructor(deps: LedTierDependencies) {
    this.#deps = deps
    this.#orphans = new OrphanSearch(deps)
  }

  async findOrphans(): Promise<void> {
    const { archives, brokerId } = this.#deps
    if (archives.writable !== undefined && brokersWithBucket(this.#deps.image())[0] === brokerId)
      await this.#orphans.run(archives.writable)
  }

  async sweep(tiers: readonly LedTier[]): Promise<void> {
    const { archives, brokerId, points, timers } = this.#deps
    const archive = archives.writable
    const image = this.#deps.image()
    const entries = brokersWithBucket(image)[0] === brokerId ? [...image.remote.purgedTiers] : []
    // A metadata restore brings a purged topic back if the inventory of a broker that missed the purge lists it.
    const purged = entries.filter(([topicId]) => isPurged(image, topicId))
    if (archive === undefined || tiers.length + purged.length === 0) return
    const floor = await points.floor(image)
    if (floor === undefined) return
    this.#round++
    for (const [topicId, offset] of purged) if (offset <= floor.offset) await this.#sweepPurged(archive, image, topicId)
    await forEachTier(timers, tiers, (tier) => this.#sweepIfDue(archive, floor, tier))
  }

  async #sweepIfDue(archive: WritableArchive, point: PointImage, tier: LedTier): Promise<void> {
    const floor = tierHeadOf(point, tier.partition.topicId, tier.partition.index)
    if (floor.sequence === 0) return
    const last = this.#lastSweeps.get(tier)
    const idleRounds = last?.floorSequence === floor.sequence ? last.idleRounds : 1
    const pause = Math.min(idleRounds * Math.max((last?.keys ?? 0) / KEYS_PER_ROUND, 1), PAUSE_ROUNDS_MAX)
    if (last !== undefined && this.#round - last.round < pause) return
    const keys = await this.#sweepPartition(archive, floor, tier)
    this.#lastSweeps.set(tier, { round: this.#round, floorSequence: floor.sequence, keys, idleRounds: idleRounds * 2 })
  }

  /** Resolves with the number of objects that remain. */
  async #sweepPartition(archive: WritableArchive, floor: TierHead, tier: LedTier): Promise<number> {
    const { bucket, id } = archive
    let remaining = 0
    for await (const keys of bucket.list(tierPrefix(id, tier.partition.topicId, tier.partition.index))) {
      if (!tier.isLeader) break
      const garbage: string[] = []
      for (const key of keys) {
        const object = parseTierKey(originalKey(key))
        if (object === undefined) continue
        tier.highestSequence = Math.max(tier.highestSequence, object.sequence)
        // A later head reaches an object of this sequence only if the floor does.
        if (object.sequence > floor.sequence) continue
        if (floor.root === undefined || !(await isReachable(this.#deps.loadNode, floor.root, object))) garbage.push(key)
      }
      await deleteExpired(archive, floor.sequence, garbage)
      remaining += keys.length - garbage.length
    }
    return remaining
  }

  /** `OrphanSearch` finds the uploads that arrive later. */
  async #sweepPurged(archive: WritableArchive, image: MetadataImage, topicId: string): Promise<void> {
    const { bucket, id } = archive
    for await (const keys of bucket.list(tierPrefix(id, topicId))) await deletePurged(archive, image, topicId, keys)
    await this.#deps.commits.removePurged(id, topicId)
  }
}
