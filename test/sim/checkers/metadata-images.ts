// Checks the metadata of each node: there is one image for each offset, whatever its source, and offsets never
// decrease.

import { imageHash, type MetadataImage } from '../../../src/metadata/image.ts'
import type { ControllerNode, ObservedCluster } from './observed-cluster.ts'

/** Hashing an image is slow, so only one offset in this many is hashed, and every one at the end. */
const HASH_ONE_IN = 10

interface Seen {
  readonly startCount: number
  readonly image: MetadataImage
}

export class MetadataImages {
  readonly #cluster: ObservedCluster
  /** By offset. */
  readonly #hashes = new Map<number, string>()
  /** By node. */
  readonly #seen = new Map<string, Seen>()

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  /** `always`: hashes the image whatever its offset. */
  check({ name, startCount }: Pick<ControllerNode, 'name' | 'startCount'>, image: MetadataImage, always = false): void {
    const seen = this.#seen.get(name)
    if (!always && (seen?.image === image || image.offset < 0)) return
    if (seen?.startCount === startCount && image.offset < seen.image.offset) {
      this.#fail(`the metadata of ${name} fell from offset ${seen.image.offset} to ${image.offset}`)
    }
    this.#seen.set(name, { startCount, image })
    if (!always && image.offset % HASH_ONE_IN !== 0) return
    const hash = imageHash(image)
    const known = this.#hashes.get(image.offset) ?? hash
    this.#hashes.set(image.offset, known)
    if (known !== hash) this.#fail(`${name} has another image at offset ${image.offset} than others had`)
  }

  #fail(what: string): void {
    this.#cluster.world.fail('images', what)
  }
}
