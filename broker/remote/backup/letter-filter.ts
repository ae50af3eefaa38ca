// Keeps the dead jobs of topics that are not backed up out of the backup of one partition of the internal topic.

import { concat } from '../../../src/base/bytes.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { batchBytes } from '../../../src/records/batch.ts'
import { emptiedBatch } from '../../../src/records/filter-batch.ts'
import { batchesIn } from '../../../src/records/record.ts'
import { releaseBuffer } from '../../log/buffer-pool.ts'
import { isExcluded } from './selection.ts'

/** Resolves with the id of the topic whose jobs a batch contains, if any. Rejects with WeirError. */
export type LetterSourceOf = (batch: Uint8Array) => Promise<string | undefined>
/** Whether a chain has the letters of each topic, keyed by topic id. */
export type LetterSources = ReadonlyMap<string, boolean>

export class LetterFilter {
  readonly sources: Map<string, boolean>
  /** True if the chain may have been filtered differently. */
  readonly hasChanged: boolean
  readonly #sourceOf: LetterSourceOf
  readonly #images: readonly MetadataImage[]

  /** `images` are from before and after the cut, so that a point never has a topic without its letters. */
  constructor(sourceOf: LetterSourceOf, images: readonly MetadataImage[], previous: LetterSources | undefined) {
    this.#sourceOf = sourceOf
    this.#images = images
    this.hasChanged = previous === undefined || [...previous].some(([id, wasKept]) => wasKept !== this.#isKept(id))
    this.sources = new Map(this.hasChanged ? [] : previous)
  }

  /** Returns a copy in which the batches of other topics are empty, and releases the buffer of `bytes`. */
  async apply(bytes: Uint8Array): Promise<Uint8Array> {
    const batches: Uint8Array[] = []
    for (const at of batchesIn(bytes)) {
      const batch = bytes.subarray(at, at + batchBytes(bytes, at))
      const topicId = await this.#sourceOf(batch)
      const isKept = topicId === undefined || this.#isKept(topicId)
      if (topicId !== undefined) this.sources.set(topicId, isKept)
      batches.push(isKept ? batch : emptiedBatch(batch, 0))
    }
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
