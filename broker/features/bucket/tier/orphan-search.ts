// Finds the objects of the current archive that no metadata leads to: uploads that ended after the last sweep of their
// purged topic, and the objects of interrupted probes.

import { probePrefix, tierPrefix, tiersPrefix } from '../../../../src/lib/archive/keys.ts'
import { isOrphanedTier } from '../../../../src/lib/metadata/deleted-topics.ts'
import type { WritableArchive } from '../archives.ts'
import { sweepPeriodMs } from '../backup/sweeper.ts'
import { deleteProbes } from '../garbage.ts'
import type { LedTierDependencies } from './led-tier.ts'

/** A probe has four requests. */
const PROBE_TIMEOUTS = 4

export class OrphanSearch {
  readonly #deps: LedTierDependencies
  #searchedMs = -Infinity
  /** The monotonic time at which each probe object was first listed. */
  #probes = new Map<string, number>()

  constructor(deps: LedTierDependencies) {
    this.#deps = deps
  }

  /** Searches if that is due. Rejects with WeirError or ObjectStoreError. */
  async run(archive: WritableArchive): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs - this.#searchedMs < sweepPeriodMs(this.#deps)) return
    await this.#reportTiers(archive)
    await this.#deleteProbes(archive)
    this.#searchedMs = nowMs
  }

  /** This broker's metadata may lack a new topic, so the controller decides, and commits another purge. */
  async #reportTiers(archive: WritableArchive): Promise<void> {
    const prefix = tiersPrefix(archive.id)
    for await (const keys of archive.bucket.list(prefix, { isShallow: true })) {
      for (const topicId of keys.map((key) => key.slice(prefix.length, -1))) {
        if (isOrphanedTier(this.#deps.image(), topicId) && (await hasObjects(archive, topicId)))
          await this.#deps.commits.reportOrphaned(archive.id, topicId)
      }
    }
  }

  async #deleteProbes(archive: WritableArchive): Promise<void> {
    const { clock, config } = this.#deps
    const probes = new Map<string, number>()
    for await (const keys of archive.bucket.list(probePrefix(archive.id)))
      for (const key of keys) probes.set(key, this.#probes.get(key) ?? clock.monotonicMs())
    this.#probes = probes
    const beforeMs = clock.monotonicMs() - PROBE_TIMEOUTS * config['remote.storage.timeout.ms']
    const abandoned = [...probes].flatMap(([key, listedMs]) => (listedMs < beforeMs ? key : []))
    await deleteProbes(archive, abandoned)
  }
}

/** A shallow listing also has empty directories. */
async function hasObjects({ bucket, id }: WritableArchive, topicId: string): Promise<boolean> {
  for await (const keys of bucket.list(tierPrefix(id, topicId))) if (keys.length > 0) return true
  return false
}
