// Reads the tier heads of restore points. All methods reject with ObjectStoreError.

import { listPoints, readMetadata, readRound } from '../../../../src/lib/archive/backup/point.ts'
import { readIdentity } from '../../../../src/lib/archive/identity.ts'
import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { currentBackup } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { finalHead, tierHeadOf, type RemoteImage, type TierHead } from '../../../../src/lib/metadata/remote.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { findRolledBack, type Archives } from '../archives.ts'

export type PointImage = Pick<MetadataImage, 'offset' | 'remote'>

export class PointHeads {
  readonly #archives: Archives
  readonly #timers: Timers
  #floor: { readonly key: string; readonly image: PointImage } | undefined
  readonly #rolledBack = new WeakMap<RemoteImage['archives'], Promise<PointImage[]>>()

  constructor(archives: Archives, timers: Timers) {
    this.#archives = archives
    this.#timers = timers
  }

  /** Resolves with the oldest retained point of the current archive, if it has one. */
  async floor(image: MetadataImage): Promise<PointImage | undefined> {
    const key = currentBackup(image)?.floor?.key
    if (key === undefined) return undefined
    if (this.#floor?.key !== key) this.#floor = { key, image: await this.#read(key) }
    return this.#floor.image
  }

  /** Resolves with the head in the newest point of each rolled-back archive. No sweeper has touched its objects. */
  async rolledBackHeads({ remote }: MetadataImage, topicId: string, partition: number): Promise<TierHead[]> {
    let points = this.#rolledBack.get(remote.archives)
    if (points === undefined) {
      this.#rolledBack.set(remote.archives, (points = this.#readRolledBack(remote)))
      points.catch(() => this.#rolledBack.delete(remote.archives))
    }
    return (await points).map((point) => finalHead(tierHeadOf(point, topicId, partition)))
  }

  async #readRolledBack({ archives }: RemoteImage): Promise<PointImage[]> {
    const images: PointImage[] = []
    // A missing mount would otherwise pass for an archive without points.
    const found = await findRolledBack([...archives.values()], (id) => readIdentity(this.#archives.bucketOf(id), id))
    for (const id of found) {
      const bucket = this.#archives.bucketOf(id)
      const newest = (await listPoints(bucket, id)).at(-1)
      if (newest !== undefined) images.push(await this.#read(newest.key))
    }
    return images
  }

  async #read(key: string): Promise<PointImage> {
    const round = await readRound(this.#archives, key)
    const { offset, remote } = await readMetadata(this.#archives, round, () => yieldToEventLoop(this.#timers))
    return { offset, remote }
  }
}
