// Keeps the jobs of topics that are not backed up out of the backup of one partition of a filtered topic.

import { concat } from '../../../src/base/bytes.ts'
import { isDeadJobsTopic } from '../../../src/metadata/coordinator-topic.ts'
import { isBackupDisabled, isFiltered } from '../../../src/metadata/filtered-topics.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../src/metadata/topic-name.ts'
import { batchBytes } from '../../../src/records/batch.ts'
import { batchesIn } from '../../../src/records/record.ts'
import { releaseBuffer } from '../../log/buffer-pool.ts'
import { isExcluded } from '../excluded-topics.ts'

/** Returns a batch without the content of the topics that are not kept. Fails with WeirError. */
type Redact = (batch: Uint8Array, isKept: (topicId: string) => boolean) => Uint8Array | Promise<Uint8Array>
/** Whether a chain has the content of each topic, keyed by topic id. */
export type JobSources = ReadonlyMap<string, boolean>

/** Whether the content of a topic is backed up. Undefined means that it is, and that this cannot change. */
type SourceRule = (topicId: string) => boolean | undefined

export interface Redactions {
  readonly redactLetters: Redact
  readonly redactNamedLetters: Redact
  readonly redactQueueState: Redact
}

/** `images` are from before and after the cut, so that a point never has a topic without its letters. */
export function createJobFilter(
  redactions: Redactions,
  images: readonly MetadataImage[],
  { topic: name, topicId }: { readonly topic: string; readonly topicId: string },
  previous: JobSources | undefined
): JobFilter | undefined {
  if (!images.some((image) => isFiltered(image, image.topics.get(topicId) ?? { name }))) return undefined
  if (name === OFFSETS_TOPIC)
    return new JobFilter(redactions.redactQueueState, (id) => isBackedUp(images, id), previous)
  return images.some((image) => isDeadJobsTopic(image, name))
    ? new JobFilter(redactions.redactLetters, (id) => isBackedUp(images, id), previous)
    : new JobFilter(redactions.redactNamedLetters, (id) => keepsNamedLetters(images, id), previous)
}

function isBackedUp(images: readonly MetadataImage[], topicId: string): boolean {
  return images.some((image) => {
    const topic = image.topics.get(topicId)
    return topic !== undefined && !isExcluded(image, topic)
  })
}

/** A named topic belongs to its users, so deleting a topic that was backed up does not remove its letters. */
function keepsNamedLetters(images: readonly MetadataImage[], topicId: string): boolean | undefined {
  const known = images.flatMap((image) => isBackupDisabled(image, topicId) ?? [])
  return known.length === 0 ? undefined : known.includes(false)
}

export class JobFilter {
  readonly sources: Map<string, boolean>
  /** True if the chain may have been filtered differently. */
  readonly hasChanged: boolean
  readonly #redact: Redact
  readonly #rule: SourceRule

  constructor(redact: Redact, rule: SourceRule, previous: JobSources | undefined) {
    this.#redact = redact
    this.#rule = rule
    this.hasChanged = previous === undefined || [...previous].some(([id, wasKept]) => wasKept !== rule(id))
    this.sources = new Map(this.hasChanged ? [] : previous)
  }

  /** Returns a copy without the content of other topics, and releases the buffer of `bytes`. */
  async apply(bytes: Uint8Array): Promise<Uint8Array> {
    const batches: Uint8Array[] = []
    for (const at of batchesIn(bytes))
      batches.push(await this.#redact(bytes.subarray(at, at + batchBytes(bytes, at)), this.#isKept))
    const filtered = concat(batches)
    releaseBuffer(bytes)
    return filtered
  }

  /** Unknown ids are not remembered, because a client can write any number of them to a named topic. */
  readonly #isKept = (topicId: string): boolean => {
    const isKept = this.sources.get(topicId) ?? this.#rule(topicId)
    if (isKept !== undefined) this.sources.set(topicId, isKept)
    return isKept ?? true
  }
}
