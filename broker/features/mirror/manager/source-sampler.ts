// Reads the high watermarks of all of a mirror's topics at the source, repeatedly. The methods reject with WeirError.

import { valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource, SourceTopic } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import { hasLostOriginal, type MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { SamplingPorts } from './several-brokers.ts'
import { readCatalog } from './source-catalog.ts'
import { readOffsets } from './source-offsets.ts'
import { expectedNames, selectTopics } from './topic-selection.ts'

interface SampledMirror {
  readonly image: MetadataImage
  readonly mirror: MirrorImage
  readonly copies: readonly TopicImage[]
}

export class SourceSampler {
  readonly #ports: SamplingPorts
  readonly #source: KafkaSource
  readonly #sampled: SampledMirror
  /** The number of partitions of each copy that has an original, keyed by name. */
  readonly #counts: ReadonlyMap<string, number>
  #originals: readonly SourceTopic[] | undefined

  constructor(ports: SamplingPorts, source: KafkaSource, sampled: SampledMirror) {
    this.#ports = ports
    this.#source = source
    this.#sampled = sampled
    const copies = sampled.copies.filter((copy) => !hasLostOriginal(copy))
    this.#counts = new Map(copies.map(({ name, partitions }) => [name, partitions.length]))
  }

  /** Resolves with one offset for each partition of the copies, in their order. POLICY_VIOLATION is permanent. */
  async sample(): Promise<readonly number[]> {
    this.#originals ??= await this.#readOriginals()
    const ends = await readOffsets(this.#source, this.#originals, 'end')
    for (const [name, offsets] of ends) {
      const uncopied = valueOf(offsets).slice(this.#counts.get(name) ?? 0)
      if (uncopied.some((end) => end > 0))
        throw weirError('LEADER_NOT_AVAILABLE', 'a partition of the source has no copy yet')
    }
    return this.#sampled.copies.flatMap(({ name, partitions }) =>
      this.#counts.has(name) ? valueOf(ends.get(name)!).slice(0, partitions.length) : partitions.map(() => -1)
    )
  }

  /** Rejects if the samples may have missed records, because a leader was replaced or a partition was added. */
  async confirm(): Promise<void> {
    if (layoutOf(await this.#readOriginals()) !== layoutOf(this.#originals ?? []))
      throw weirError('LEADER_NOT_AVAILABLE', "the source's partitions or leaders have changed")
  }

  close(): void {
    this.#source.close()
  }

  /** Includes the topics that are about to get a copy, because a transaction may already have written to them. */
  async #readOriginals(): Promise<SourceTopic[]> {
    const { image, mirror } = this.#sampled
    const catalog = await readCatalog(this.#ports, this.#source, expectedNames(image, mirror), { withMirrored: true })
    return selectTopics(image, mirror, catalog).flatMap(({ copy, name, obstacle, original }) => {
      if (copy === undefined ? obstacle?.needsAction === true : !this.#counts.has(name)) return []
      // A mirror writes a transaction's records and markers in any order, so its samples prove nothing.
      if (original?.isMirrored === true) throw weirError('POLICY_VIOLATION', 'its source is itself a mirror')
      if (original && obstacle === undefined && original.partitions.length >= (this.#counts.get(name) ?? 0))
        return original
      throw weirError('LEADER_NOT_AVAILABLE', 'one of its topics is not being copied')
    })
  }
}

function layoutOf(topics: readonly SourceTopic[]): string {
  return JSON.stringify(
    topics.map(({ name, partitions }) => [name, partitions.map((one) => [one.leaderId, one.leaderEpoch])])
  )
}
