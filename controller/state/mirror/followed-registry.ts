// The rules for starting and ceasing to follow a source's schema registry.

import { fault, type Fault } from '../../../src/base/error-code.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { checkMirrorRegistry } from '../../../src/metadata/mirror-checks.ts'
import type { MirrorRegistry } from '../../../src/metadata/mirror.ts'
import type { MetadataRecord } from '../../../src/metadata/records.ts'
import { PROMOTION_SKIPS_MAX, schemaMirrorOf, skipSchemaIds } from '../../../src/metadata/schema-registry.ts'
import type { MirrorContext } from './mirror-request.ts'

export function checkCanFollow(image: MetadataImage, name: string, registry: MirrorRegistry): Fault | undefined {
  const follower = schemaMirrorOf(image)?.name ?? name
  if (follower === name) return checkMirrorRegistry(registry)
  return fault(
    'POLICY_VIOLATION',
    `mirror ${follower} already follows a schema registry, and ids can have only one source`
  )
}

/** Even after an orderly promotion, nothing keeps the source's registry from issuing more ids. */
export function stopFollowing({ image, mirror }: MirrorContext): MetadataRecord[] {
  return mirror.registry === undefined ? [] : [skipSchemaIds(image)]
}

/** Copied records carry the ids of the source's registry, so this one must not start at 1 too. */
export function skipAtCreation(image: MetadataImage): MetadataRecord[] {
  return (image.schemaIdSkips ?? 0) === 0 && schemaMirrorOf(image) === undefined ? [skipSchemaIds(image)] : []
}

/** After an import, both registries would continue from the same id. A mirror skips once, at its first promotion. */
export function skipAtPromotion({ image, mirror }: MirrorContext): MetadataRecord[] {
  const skips = image.schemaIdSkips ?? 0
  const isDue = skips === 0 || (mirror.promotedNames.size === 0 && skips < PROMOTION_SKIPS_MAX)
  return isDue && schemaMirrorOf(image) === undefined ? [skipSchemaIds(image)] : []
}
