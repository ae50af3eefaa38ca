// Checks that all nodes have the same metadata image at the same offset, and that a node's offset never decreases.

import { imageHash, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { ControllerNode, ObservedCluster } from './observed-cluster.ts'

/** Hashing an image is slow, so only every n-th offset is hashed, plus the final images. */
const HASH_ONE_IN = 10

interface LastImage {
  readonly startCount: number
  readonly image: MetadataImage
}

export class MetadataImages {
  readonly #cluster: ObservedCluster
  /** The image hashes, keyed by metadata offset. */
  readonly #hashes = new Map<number, string>()
  /** The last image of each node, keyed by node name. */
  readonly #seen = new Map<string, LastImage>()

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  /** Checks the current image of a node. If `always` is true, the image is hashed regardless of its offset. */
  check({ name, startCount }: Pick<ControllerNode, 'name' | 'startCount'>, image: MetadataImage, always = false): void {
    const seen = this.#seen.get(name)
    if (!always && (seen?.image === image || image.offset < 0)) return
    if (seen?.startCount === startCount && image.offset < seen.image.offset) {
      this.#fail(`the metadata offset of ${name} decreased from ${seen.image.offset} to ${image.offset}`)
    }
    this.#seen.set(name, { startCount, image })
    if (!always && image.offset % HASH_ONE_IN !== 0) return
    const hash = imageHash(image)
    const known = this.#hashes.get(image.offset) ?? hash
    this.#hashes.set(image.offset, known)
    if (known !== hash) this.#fail(`the metadata image of ${name} at offset ${image.offset} differs from other nodes`)
  }

  #fail(what: string): void {
    this.#cluster.world.fail('images', what)
  }
}
