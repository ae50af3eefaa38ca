// Feature levels, which let two releases run in one cluster.
//
// The cluster has one finalized level, `MetadataImage.featureLevel`. A node must not write a metadata record, a file or
// a message that belongs to a higher level, so every release that supports the finalized level can join the cluster and
// open its data directories. The level only rises, and only once every node supports the new level.

import { fault, type Fault } from '../base/error-code.ts'
import { RELEASE_VERSION, UNREPORTED_RELEASE, type NodeRelease } from '../base/release.ts'

/** The oldest release that supports each level, starting at level 1. To add a level, append its release. */
const FIRST_RELEASES: readonly string[] = ['0.2', '0.3', '0.4', '0.5', '0.6']

/** The level of a cluster that has no feature level record, and of a node that does not report its level. */
export const OLDEST_FEATURE_LEVEL = UNREPORTED_RELEASE.featureLevel
/** The highest level that this release supports. It also supports every lower level. */
export const NEWEST_FEATURE_LEVEL = FIRST_RELEASES.length

/** The release that this node reports. */
export const OWN_RELEASE: NodeRelease = { version: RELEASE_VERSION, featureLevel: NEWEST_FEATURE_LEVEL }

/** Returns the oldest release that supports `level`, or undefined if this release does not know the level. */
export function firstReleaseOf(level: number): string | undefined {
  return FIRST_RELEASES[level - OLDEST_FEATURE_LEVEL]
}

/**
 * Returns an error if the cluster's finalized level is below `level`. `feature` is the subject of the error message,
 * such as "adding a controller".
 */
export function checkFeatureLevel(
  image: { readonly featureLevel: number },
  level: number,
  feature: string
): Fault | undefined {
  if (image.featureLevel >= level) return undefined
  return fault(
    'INVALID_REQUEST',
    `${feature} needs feature level ${level}, but the cluster is at level ${image.featureLevel}`,
    `upgrade every node to release ${firstReleaseOf(level)} or later, then run \`weir cluster upgrade finalize\``
  )
}
