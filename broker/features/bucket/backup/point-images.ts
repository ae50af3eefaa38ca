// Reads the metadata of restore points, and keeps the last result.

import { readMetadata, readRound } from '../../../../src/lib/archive/backup/point.ts'
import type { RoundRef } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { BackupDependencies } from './dependencies.ts'

export class PointImages {
  readonly #deps: BackupDependencies
  #last: { readonly key: string; readonly image: Promise<MetadataImage> } | undefined

  constructor(deps: BackupDependencies) {
    this.#deps = deps
  }

  /** Rejects with ObjectStoreError. */
  read({ key }: RoundRef): Promise<MetadataImage> {
    if (this.#last?.key === key) return this.#last.image
    const { archives, pause } = this.#deps
    const image = readRound(archives, key).then((round) => readMetadata(archives, round, pause))
    this.#last = { key, image }
    image.catch(() => (this.#last = undefined))
    return image
  }
}
