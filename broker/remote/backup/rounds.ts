// Runs the rounds of one archive: cut, upload, commit, and publish.

import { newBackupKey, newMarkerKey } from '../../../src/archive/backup/keys.ts'
import {
  backedUpMetadata,
  encodeMetadata,
  listPoints,
  readRound,
  ROUND_FORMAT,
  type Round
} from '../../../src/archive/backup/point.ts'
import { encodeObject } from '../../../src/archive/envelope.ts'
import { putObject } from '../../../src/archive/object-ref.ts'
import type { Damage } from '../../../src/archive/walk.ts'
import { currentBackup, type RoundRef } from '../../../src/metadata/backup.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { isRestoring } from '../../../src/metadata/restore.ts'
import type { BackupProblem } from '../../../src/rpc/messages.ts'
import type { WritableArchive } from '../archives.ts'
import { Attempt } from './attempt.ts'
import { unlessLost, type BackupDependencies } from './dependencies.ts'
import { PROBLEMS_MAX } from './problems.ts'
import { leadersOf } from './selection.ts'

export const RESTORING: BackupProblem = { code: 'restoring', topic: '', message: 'the cluster is being restored' }

export class Rounds {
  /** The newest point that is known to have a marker. */
  published: RoundRef | undefined
  /** Set if the latest round has lost an object. The next round then uploads everything. */
  isDamaged = false
  /** What the next round repairs. The round empties it, unless it has been replaced meanwhile. */
  repairs: { readonly sparsePacks: readonly string[]; readonly damage: readonly Damage[] } = { sparsePacks: [], damage: [] }
  readonly #deps: BackupDependencies
  /** The last round that this broker committed. */
  #last: { readonly key: string; readonly round: Round; readonly image: MetadataImage } | undefined

  constructor(deps: BackupDependencies) {
    this.#deps = deps
  }

  /**
   * Resolves without problems if a published point has everything that was committed before the call. Rejects with
   * WeirError or ObjectStoreError.
   */
  async run(archive: WritableArchive): Promise<readonly BackupProblem[]> {
    const { clock, currentImage, pause, random } = this.#deps
    const before = await currentImage()
    const state = currentBackup(before)
    if (state?.newest !== undefined) await this.#ensurePublished(archive, state.newest)
    const { leaders, problems: leaderless } = leadersOf(before)
    if (isRestoring(before)) return [RESTORING]
    if (leaderless.length > 0) return leaderless
    const target = { archiveId: archive.id, sequence: (state?.latest.sequence ?? 0) + 1 }
    const previousKey = this.isDamaged ? '' : (state?.latest.key ?? '')
    const attempt = new Attempt(this.#deps, leaders, before.offset)
    try {
      const timeMs = Math.floor(clock.wallMs())
      const image = await attempt.cut()
      const endTimeMs = Math.floor(clock.wallMs()) + 1
      if (isRestoring(image)) return [RESTORING]
      const damage = this.repairs.damage.map((one) => ({ ...one, topic: '' }))
      const uploads = await attempt.upload(image, { ...target, ...this.repairs, previousKey, damage })
      const problems = uploads.flatMap((upload) => upload.problems).slice(0, PROBLEMS_MAX)
      if (problems.length > 0 && uploads.every(({ uploadedBytes }) => uploadedBytes === 0)) return problems
      const indexes = uploads.map((one) => ({ key: one.indexKey, bytes: one.indexBytes, crc: one.indexCrc }))
      const same =
        this.#last?.key === previousKey && isSameMetadata(this.#last.image, image) ? this.#last.round : undefined
      const isIdle =
        same?.indexes.length === indexes.length && indexes.every(({ key }, at) => key === same.indexes[at]!.key)
      if (isIdle && previousKey === this.published?.key) return problems
      const metadata =
        same?.metadata ??
        (await putObject(archive.bucket, newBackupKey(target, random, 'metadata'), await encodeMetadata(image, pause)))
      const { clusterId, offset: metadataOffset } = image
      const round = { ...target, timeMs, endTimeMs, clusterId, metadataOffset, metadata, indexes }
      const key = await this.#commit(archive, round, problems.length === 0 ? 'point' : 'progress')
      this.#last = { key, round, image }
      if (previousKey === '') this.isDamaged = false
      if (problems.length === 0) await this.#publish(archive, key, round)
      return problems
    } finally {
      attempt.end()
    }
  }

  /** Returns the metadata of a round without reading it, if this broker has just committed the round. */
  imageOf({ key }: RoundRef): MetadataImage | undefined {
    return this.#last?.key === key ? this.#last.image : undefined
  }

  async #commit({ bucket }: WritableArchive, round: Round, role: string): Promise<string> {
    const { archives, commit, random } = this.#deps
    const { archiveId, sequence, timeMs } = round
    const key = newBackupKey(round, random, 'round')
    await bucket.put(key, encodeObject(ROUND_FORMAT, round))
    await archives.verify(archiveId)
    await commit({ archiveId, role, sequence, key, timeMs })
    return key
  }

  /** A coordinator may have failed between committing a point and publishing it. */
  async #ensurePublished(archive: WritableArchive, newest: RoundRef): Promise<void> {
    if (this.published?.key === newest.key) return
    const { bucket, id } = archive
    if ((await listPoints(bucket, id)).some(({ sequence }) => sequence === newest.sequence)) {
      this.published = newest
      return
    }
    const round = await unlessLost(this.#deps, id, () => readRound(bucket, newest.key))
    if (round !== undefined) await this.#publish(archive, newest.key, round)
  }

  async #publish({ bucket }: WritableArchive, key: string, round: Round): Promise<void> {
    await bucket.put(newMarkerKey(round, this.#deps.random), encodeObject(ROUND_FORMAT, round))
    this.published = { key, sequence: round.sequence, timeMs: round.timeMs }
    this.#deps.metrics.count('weir_backup_points_total')
  }
}

/** The parts of an image keep their identity until they change. */
function isSameMetadata(...images: [MetadataImage, MetadataImage]): boolean {
  const [one, other] = images.map(backedUpMetadata)
  return (Object.keys({ ...one, ...other }) as (keyof MetadataImage)[]).every((part) => one![part] === other![part])
}
