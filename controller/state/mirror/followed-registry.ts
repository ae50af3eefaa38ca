// The rules for starting and ceasing to follow a source's schema registry.

import { err, errFrom, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../src/lib/base/features.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MirrorChanges } from '../../../src/lib/metadata/mirror-changes.ts'
import { checkMirrorRegistry } from '../../../src/lib/metadata/mirror-checks.ts'
import { mirrorRecord } from '../../../src/lib/metadata/mirror-records.ts'
import {
  isFollowing,
  SOURCE_REGISTRY,
  type MirrorDefinition,
  type MirrorRegistry
} from '../../../src/lib/metadata/mirror.ts'
import type { MetadataRecord } from '../../../src/lib/metadata/records.ts'
import {
  findWritableTopic,
  PROMOTION_SKIPS_MAX,
  schemaMirrorOf,
  skipSchemaIds
} from '../../../src/lib/metadata/schema-registry.ts'
import { accept } from '../command-result.ts'
import type { MirrorContext, MirrorResult } from './mirror-request.ts'

export function checkCanFollow(image: MetadataImage, name: string, registry: MirrorRegistry): Fault | undefined {
  const follower = schemaMirrorOf(image)?.name ?? name
  if (follower === name) {
    const isBuiltIn = registry.url === SOURCE_REGISTRY.url
    return (
      checkMirrorRegistry(registry) ??
      (isBuiltIn
        ? checkFeatureLevel(image, FEATURE_LEVELS.tunnel, "following the source's built-in schema registry")
        : undefined)
    )
  }
  return fault(
    'POLICY_VIOLATION',
    `mirror ${follower} already follows a schema registry, and ids can have only one source`
  )
}

type Following = Pick<MirrorDefinition, 'awaitsSchemas' | 'checksRegistry' | 'followsByDefault' | 'registry'>

export const NOT_FOLLOWING: Following = {
  awaitsSchemas: false,
  checksRegistry: false,
  followsByDefault: false,
  registry: undefined
}

/** Clients may have written since the command compared the registries, unless this one was already a replica of it. */
export function namedFollowing(
  image: MetadataImage,
  registry: MirrorRegistry | undefined,
  old: Following = {}
): Following {
  const continues = isFollowing(old) && old.registry!.url === registry?.url
  return {
    ...NOT_FOLLOWING,
    registry,
    checksRegistry: registry !== undefined && !continues && supports(image, 'tunnel')
  }
}

/** Following by default never makes a creation fail, even if another mirror has just started to follow. */
export function initialFollowing(image: MetadataImage, { awaitsSchemas, registry }: Following): Following {
  if (awaitsSchemas !== true) return namedFollowing(image, registry)
  return schemaMirrorOf(image) === undefined && supports(image, 'tunnel') ? { registry, awaitsSchemas } : {}
}

/** Each step can be repeated. */
export function followSchemas(
  { image, mirror }: MirrorContext,
  { sourceVersion, step }: MirrorChanges['followSchemas']
): MirrorResult {
  const changed = err('NOT_COORDINATOR', `mirror ${mirror.name} has changed`, 'retry')
  if (step === 'confirm') {
    if (sourceVersion !== mirror.sourceVersion || mirror.registry === undefined) return changed
    return accept([], [...startFollowing(image), mirrorRecord({ ...mirror, checksRegistry: false })])
  }
  if (mirror.awaitsSchemas !== true)
    return step === 'follow' && mirror.followsByDefault === true ? accept([], []) : changed
  if (step === 'lock') {
    const invalid = checkCanFollow(image, mirror.name, SOURCE_REGISTRY)
    return invalid === undefined
      ? accept([], [mirrorRecord({ ...mirror, registry: SOURCE_REGISTRY })])
      : errFrom(invalid)
  }
  if (step === 'unlock') {
    // A mirror that was created with the lock has not skipped any ids yet.
    const skips = (image.schemaIdSkips ?? 0) === 0 ? [skipSchemaIds(image)] : []
    return accept([], [...skips, mirrorRecord({ ...mirror, registry: undefined })])
  }
  if (step !== 'follow' || mirror.registry === undefined) return changed
  return accept(
    [],
    [...startFollowing(image), mirrorRecord({ ...mirror, awaitsSchemas: false, followsByDefault: true })]
  )
}

export function startFollowing({ schemaPredecessor = '' }: MetadataImage): MetadataRecord[] {
  return schemaPredecessor === '' ? [] : [{ kind: 'schemaPredecessor', clusterId: '' }]
}

/**
 * Lets the source of a promoted standby follow this registry later, although it has schemas that are missing here.
 * A standby that has never followed counts only in a disaster, which may have struck before the first schema arrived.
 */
export function succeedSource({ image, mirror }: MirrorContext, isForced: boolean): MetadataRecord[] {
  const wasWaiting = mirror.awaitsSchemas === true || mirror.checksRegistry === true
  const wasReady = isForced && wasWaiting && findWritableTopic(image) === undefined
  const isStandby = isFollowing(mirror) || wasReady
  return isStandby && supports(image, 'tunnel')
    ? [{ kind: 'schemaPredecessor', clusterId: mirror.sourceClusterId }]
    : []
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
