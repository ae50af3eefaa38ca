// Keeps the jobs of topics that are not backed up out of the backup of one partition of an internal topic.

import { concat } from '../../../src/base/bytes.ts'
import { getOrCreate } from '../../../src/base/maps.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { batchBytes } from '../../../src/records/batch.ts'
import { batchesIn } from '../../../src/records/record.ts'
import { releaseBuffer } from '../../log/buffer-pool.ts'
import { isExcluded } from './selection.ts'

/** Returns a batch without the content of the topics that are not kept. Fails with WeirError. */
export type Redact = (batch: Uint8Array, isKept: (topicId: string) => boolean) => Uint8Array | Promise<Uint8Array>
/** Whether a chain has the content of each topic, keyed by topic id. */
export type JobSources = ReadonlyMap<string, boolean>

export class JobFilter {
  readonly sources: Map<string, boolean>
  /** True if the chain may have been filtered differently. */
  readonly hasChanged: boolean
  readonly #redact: Redact
  readonly #images: readonly MetadataImage[]

  /** `images` are from before and after the cut, so that a point never has a topic without its letters. */
  constructor(redact: Redact, images: readonly MetadataImage[], previous: JobSources | undefined) {
    this.#redact = redact
    this.#images = images
    this.hasChanged = previous === undefined || [...previous].some(([id, wasKept]) => wasKept !== this.#isKept(id))
    this.sources = new Map(this.hasChanged ? [] : previous)
  }

  /** Returns a copy without the content of other topics, and releases the buffer of `bytes`. */
  async apply(bytes: Uint8Array): Promise<Uint8Array> {
    const batches: Uint8Array[] = []
    const isKept = (topicId: string) => getOrCreate(this.sources, topicId, () => this.#isKept(topicId))
    for (const at of batchesIn(bytes))
      batches.push(await this.#redact(bytes.subarray(at, at + batchBytes(bytes, at)), isKept))
    const filtered = concat(batches)
    releaseBuffer(bytes)
    return filtered
  }

  #isKept(topicId: string): boolean {
    return this.#images.some((image) => {
      const topic = image.topics.get(topicId)
      return topic !== undefined && !isExcluded(image, topic)
    })
  }
}
