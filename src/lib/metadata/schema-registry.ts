// What the cluster's metadata says about the schema registry. The schemas themselves are in an internal topic.

import { isInternalTopic } from './coordinator-topic.ts'
import type { MetadataImage } from './image.ts'
import { isMirrored, type MirrorDefinition } from './mirror.ts'
import type { MetadataRecord } from './records.ts'

/** The minimum number of ids that the registry leaves unused for each increment of `MetadataImage.schemaIdSkips`. */
export const SCHEMA_ID_GAP = 1_000_000

/** About 200 skips can exhaust the ids, so promotions leave the rest to restores and followed registries. */
export const PROMOTION_SKIPS_MAX = 100

/** Returns the record that makes the registry skip the ids that its predecessor may have issued unseen. */
export function skipSchemaIds({ schemaIdSkips = 0 }: MetadataImage): MetadataRecord {
  return { kind: 'schemaIdSkips', count: schemaIdSkips + 1 }
}

/** Returns a topic that applications can write to here. Its producers may depend on this cluster's registry. */
export function findWritableTopic(image: MetadataImage): string | undefined {
  return [...image.topics.values()].find((topic) => !isMirrored(topic) && !isInternalTopic(image, topic.name))?.name
}

/** Returns the mirror that follows another registry. While there is one, even a paused one, only it changes schemas. */
export function schemaMirrorOf({ mirrors }: Pick<MetadataImage, 'mirrors'>): MirrorDefinition | undefined {
  return [...mirrors.values()].find(({ registry }) => registry !== undefined)
}
