// Expires restore points, deletes the objects that no retained round reaches, and finds the packs with unused bytes.
//
// A round only reaches its own objects and those of the round or the point before it. So an object whose sequence is not
// above the floor's, and that the floor does not reach, is never needed again, however outdated the sweeper's floor is.

import { backupPrefix, sequenceOfBackupKey } from '../../../../src/lib/archive/backup/keys.ts'
import { listPoints } from '../../../../src/lib/archive/backup/point.ts'
import { originalKey, otherKey } from '../../../../src/lib/archive/duplicates.ts'
import { walkRound, type Walk } from '../../../../src/lib/archive/walk.ts'
import { assert } from '../../../../src/lib/base/assert.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { currentBackup, upkeepOf, type BackupState, type RoundRef } from '../../../../src/lib/metadata/backup.ts'
import { pinnedSequence } from '../../../../src/lib/metadata/restore.ts'
import type { WritableArchive } from '../archives.ts'
import { deleteExpired } from '../garbage.ts'
import type { BackupDependencies } from './dependencies.ts'

/** A sweep lists the whole backup. At this rate, the requests per hour do not depend on the retention. */
export const SWEEPS_PER_RETENTION = 8
const SPARSE_PACKS_PER_ROUND = 1_000

interface Usage {
  /** The sizes of the used ranges by position, keyed by object. Two entries of a partition can share a range. */
  readonly ranges: ReadonlyMap<string, ReadonlyMap<number, number>>
  readonly isComplete: boolean
}

export function sweepPeriodMs({ config }: Pick<BackupDependencies, 'config'>): number {
  return Math.max(config['remote.backup.retention.ms'] / SWEEPS_PER_RETENTION, config['remote.upload.interval.ms'])
}

export class BackupSweeper {
  readonly #deps: BackupDependencies
  readonly #walk: Walk
  #sweptMs = -Infinity
  /** The packs that had unused bytes in the last sweep. Most of them are unused altogether by the next one. */
  #partlyUsed = new Set<string>()
  #sparsePacks: string[] = []

  constructor(deps: BackupDependencies, walk: Walk) {
    this.#deps = deps
    this.#walk = walk
  }

  /** Returns the packs that the next round should stop using. */
  takeSparsePacks(): string[] {
    return this.#sparsePacks.splice(0, SPARSE_PACKS_PER_ROUND)
  }

  /** Sweeps if that is due. Rejects with WeirError or ObjectStoreError. */
  async run(archive: WritableArchive): Promise<void> {
    const { archives, clock, config, currentImage } = this.#deps
    const startMs = clock.monotonicMs()
    // Calls are about an interval apart, so without the margin every sweep could be one interval late.
    if (startMs - this.#sweptMs < sweepPeriodMs(this.#deps) - config['remote.upload.interval.ms'] / 2) return
    const state = currentBackup(await currentImage())
    if (state?.archiveId !== archive.id || state.floor === undefined) return
    await archives.verify(archive.id)
    await this.#sweep(archive, state, await this.#expire(archive, state.floor, state.newest!))
    this.#sweptMs = startMs
  }

  /** Resolves with the new floor, which is the state of the cluster one retention period ago. */
  async #expire(archive: WritableArchive, old: RoundRef, newest: RoundRef): Promise<RoundRef> {
    const { clock, commit, config, currentImage } = this.#deps
    const listed = await listPoints(archive.bucket, archive.id)
    if (!listed.some(({ sequence }) => sequence >= newest.sequence)) this.#deps.suspects.report(newest.key)
    const image = await currentImage()
    const sequenceMax = Math.min(newest.sequence, pinnedSequence(image))
    const { nextFloorSequence } = upkeepOf(currentBackup(image))
    const horizonMs = (clock.agreedMs() ?? 0) - config['remote.backup.retention.ms']
    const retained = listed.filter(({ sequence }) => sequence >= old.sequence && sequence <= sequenceMax)
    const firstYoung = retained.findIndex(({ sequence, timeMs }) => timeMs > horizonMs && sequence > nextFloorSequence)
    const found = retained.at(firstYoung < 0 ? -1 : Math.max(firstYoung - 1, 0)) ?? old
    const { key, sequence, timeMs } = found.sequence > old.sequence ? found : old
    assert(sequence === old.sequence || sequence <= sequenceMax, 'the newest point and a point in use must not expire')
    const expired = listed.flatMap((point) => (point.sequence < sequence ? [point.key, otherKey(point.key)!] : []))
    const floor = { archiveId: archive.id, key, sequence, timeMs }
    // Announce the new floor first. If a concurrent topic restore needs an expired point, the controller rejects either
    // that restore or this commit.
    if (sequence > old.sequence && supports(image, 'backupUpkeep')) await commit({ ...floor, role: 'next-floor' })
    // The markers go first, so that every listed point can be restored.
    await deleteExpired(archive, sequence - 1, expired)
    if (sequence > old.sequence) await commit({ ...floor, role: 'floor' })
    return { key, sequence, timeMs }
  }

  async #sweep(archive: WritableArchive, { latest, newest }: BackupState, floor: RoundRef): Promise<void> {
    const current = await this.#usageOf(latest)
    const oldest = floor.sequence === latest.sequence ? current : await this.#usageOf(floor)
    const isGarbage = (key: string) =>
      (sequenceOfBackupKey(key) ?? Infinity) <= floor.sequence && !oldest.ranges.has(key) && key !== newest!.key
    const unseen = new Set(current.ranges.keys())
    const partlyUsed = new Set<string>()
    for await (const sizes of archive.bucket.listSizes(backupPrefix(archive.id))) {
      for (const [key, bytes] of sizes) {
        if (!unseen.delete(key) || !key.endsWith('.pack') || !current.isComplete) continue
        if ([...current.ranges.get(key)!.values()].reduce((sum, used) => sum + used) < bytes) partlyUsed.add(key)
      }
      // A damaged index or page hides objects that later points need.
      if (oldest.isComplete)
        await deleteExpired(
          archive,
          floor.sequence,
          [...sizes.keys()].filter((key) => isGarbage(originalKey(key)))
        )
    }
    for (const key of unseen) this.#deps.suspects.report(key)
    this.#sparsePacks = [...partlyUsed].filter((key) => this.#partlyUsed.has(key)).sort()
    this.#partlyUsed = partlyUsed
  }

  async #usageOf(round: RoundRef): Promise<Usage> {
    const ranges = new Map<string, Map<number, number>>()
    let isComplete = true
    for await (const { bytes, damage, key, position } of walkRound(this.#walk, round.key)) {
      getOrCreate(ranges, key, () => new Map()).set(position, bytes)
      if (damage !== undefined) isComplete = false
    }
    return { ranges, isComplete }
  }
}
