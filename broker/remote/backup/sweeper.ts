// Expires restore points, deletes the objects that no retained round reaches, and notices objects that are lost.
//
// A round only reaches its own objects and those of the round before it. So an object whose sequence is not above the
// floor's, and that the floor does not reach, is never needed again, however outdated the sweeper's floor is.

import { walkExtents } from '../../../src/archive/backup/extent.ts'
import { backupPrefix, sequenceOfBackupKey } from '../../../src/archive/backup/keys.ts'
import { chainsOf, INDEX_FORMAT } from '../../../src/archive/backup/partition-index.ts'
import { listPoints, readRound } from '../../../src/archive/backup/point.ts'
import { readSliced } from '../../../src/archive/backup/slices.ts'
import { assert } from '../../../src/base/assert.ts'
import { getOrCreate } from '../../../src/base/maps.ts'
import { currentBackup, type BackupState, type RoundRef } from '../../../src/metadata/backup.ts'
import type { WritableArchive } from '../archives.ts'
import { deleteExpired } from '../garbage.ts'
import { smallStart } from './chains.ts'
import { unlessLost, type BackupDependencies } from './dependencies.ts'
import type { Rounds } from './rounds.ts'

/** A sweep lists the whole backup, so it runs only this often in each retention period. */
const SWEEPS_PER_RETENTION = 8
/** While the floor does not move, sweeps are this many times less frequent. */
const IDLE_FACTOR = 8
const SPARSE_PACKS_MAX = 1_000
/** A pack is sparse if at least this many bytes, and three quarters of it, are unused. */
const UNUSED_BYTES_MIN = 256 * 1024

/** The objects that a round reaches, keyed by object key. The sizes are 0 except for packs. */
type Reach = Map<string, { readonly bytes: number; usedBytes: number; isMovable: boolean }>

export class BackupSweeper {
  readonly #deps: BackupDependencies
  readonly #rounds: Rounds
  #swept = { floor: -1, atMs: -Infinity }
  /** The time of the point after the floor, as far as it is known. */
  #successorMs = -Infinity

  constructor(deps: BackupDependencies, rounds: Rounds) {
    this.#deps = deps
    this.#rounds = rounds
  }

  /** Does whatever is due. Rejects with WeirError or ObjectStoreError. */
  async run(archive: WritableArchive): Promise<void> {
    const { clock, config, currentImage } = this.#deps
    const state = currentBackup(await currentImage())
    if (state?.archiveId !== archive.id || state.floor === undefined) return
    const retentionMs = config['remote.backup.retention.ms']
    const horizonMs = clock.wallMs() - retentionMs
    const periodMs = Math.max(retentionMs / SWEEPS_PER_RETENTION, config['remote.upload.interval.ms'])
    const isDue = ({ sequence }: RoundRef) =>
      clock.monotonicMs() - this.#swept.atMs >= periodMs * (sequence === this.#swept.floor ? IDLE_FACTOR : 1)
    const mayExpire = state.floor.sequence < state.newest!.sequence && this.#successorMs <= horizonMs
    if (!mayExpire && !isDue(state.floor)) return
    await this.#deps.archives.verify(archive.id)
    const floor = await this.#expire(archive, state, horizonMs)
    if (!isDue(floor)) return
    await this.#sweep(archive, state, floor)
    this.#swept = { floor: floor.sequence, atMs: clock.monotonicMs() }
  }

  /** Resolves with the new floor, which is the state of the cluster at `horizonMs`. */
  async #expire(archive: WritableArchive, state: BackupState, horizonMs: number): Promise<RoundRef> {
    const { bucket, id } = archive
    const [old, newest] = [state.floor!, state.newest!]
    const listed = await listPoints(bucket, id)
    if (!listed.some(({ sequence }) => sequence >= newest.sequence) && this.#rounds.published?.key === newest.key)
      this.#rounds.published = undefined
    const retained = listed.filter(({ sequence }) => sequence >= old.sequence && sequence <= newest.sequence)
    const firstYoung = retained.findIndex(({ timeMs }) => timeMs > horizonMs)
    const found = retained.at(firstYoung < 0 ? -1 : Math.max(firstYoung - 1, 0)) ?? old
    const { key, sequence, timeMs } = found.sequence > old.sequence ? found : old
    assert(sequence === old.sequence || sequence <= newest.sequence, 'the newest restore point must not expire')
    const expired = listed.filter((point) => point.sequence < sequence).map((point) => point.key)
    // The markers go first, so that every listed point can be restored.
    await deleteExpired(archive, sequence - 1, expired)
    if (sequence > old.sequence) await this.#deps.commit({ archiveId: id, role: 'floor', key, sequence, timeMs })
    this.#successorMs = retained.find((point) => point.sequence > sequence)?.timeMs ?? -Infinity
    return { key, sequence, timeMs }
  }

  async #sweep(archive: WritableArchive, state: BackupState, floor: RoundRef): Promise<void> {
    const { bucket, id } = archive
    const current = await unlessLost(this.#deps, id, () => this.#reach(archive, state.latest))
    if (current === undefined) return this.#reportDamage(state.latest)
    const reached = floor.sequence === state.latest.sequence ? current : await this.#reach(archive, floor)
    const unseen = new Set(current.keys())
    const isGarbage = (key: string) =>
      (sequenceOfBackupKey(key) ?? Infinity) <= floor.sequence && !reached.has(key) && key !== state.newest!.key
    for await (const keys of bucket.list(backupPrefix(id))) {
      for (const key of keys) unseen.delete(key)
      await deleteExpired(archive, floor.sequence, keys.filter(isGarbage))
    }
    for (const key of unseen) {
      const exists = await unlessLost(this.#deps, id, () => bucket.get(key, () => true, { position: 0, length: 1 }))
      if (exists === undefined) return this.#reportDamage(state.latest)
    }
    const sparsePacks = [...current]
      .filter(
        ([, { bytes, isMovable, usedBytes }]) =>
          isMovable && bytes - usedBytes >= Math.max(UNUSED_BYTES_MIN, 3 * usedBytes)
      )
      .slice(0, SPARSE_PACKS_MAX)
      .map(([key]) => key)
    this.#rounds.repairs = { sparsePacks, damage: [] }
  }

  async #reportDamage(round: RoundRef): Promise<void> {
    // Another coordinator may have expired the round in the meantime.
    const floor = currentBackup(await this.#deps.currentImage())?.floor
    if (floor !== undefined && floor.sequence <= round.sequence) this.#rounds.isDamaged = true
  }

  async #reach({ bucket }: WritableArchive, ref: RoundRef): Promise<Reach> {
    const { indexes, metadata } = await readRound(bucket, ref.key)
    const reach: Reach = new Map()
    const add = (key: string, bytes: number) =>
      getOrCreate(reach, key, () => ({ bytes, usedBytes: 0, isMovable: true }))
    for (const { key } of [ref, metadata, ...indexes]) add(key, 0)
    for (const index of indexes) {
      for await (const slice of readSliced(bucket, INDEX_FORMAT, index, this.#deps.pause)) {
        for (const { baseOffset, extents } of slice.flatMap(chainsOf)) {
          const tail = new Set(extents.slice(smallStart(extents)))
          for await (const extent of walkExtents(bucket, extents, baseOffset)) {
            const pack = add(extent.pack.key, extent.pack.bytes)
            pack.usedBytes += extent.bytes
            pack.isMovable &&= tail.has(extent)
          }
        }
      }
    }
    return reach
  }
}
