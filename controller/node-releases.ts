// The releases that nodes report to the controllers, and the feature level that follows from them.

import type { NodeRelease } from '../src/lib/base/release.ts'
import { NEWEST_FEATURE_LEVEL, OLDEST_FEATURE_LEVEL } from '../src/lib/metadata/feature-level.ts'

const VERSION_LENGTH_MAX = 64

/** Returns the release that a message reports. Release 0.2 sends neither field. */
export function reportedRelease({
  version = '',
  featureLevel = 0
}: {
  readonly version?: string | undefined
  readonly featureLevel?: number | undefined
}): NodeRelease {
  return { version: version.slice(0, VERSION_LENGTH_MAX), featureLevel: Math.max(featureLevel, OLDEST_FEATURE_LEVEL) }
}

/** Returns the fields that describe a node's release in an Admin or Node response. */
export function releaseFields(release: NodeRelease | undefined): { version?: string; maxFeatureLevel?: number } {
  return release === undefined ? {} : { version: release.version, maxFeatureLevel: release.featureLevel }
}

/**
 * Returns the feature level of a new cluster: the newest that all voters support, but at most `limit` unless that is 0.
 *
 * All voters take part in the first start, so their releases are known, unless this controller has restarted since. An
 * unknown release counts as the oldest, because a level can be raised later but never lowered.
 */
export function initialFeatureLevel(limit: number, voters: readonly (NodeRelease | undefined)[]): number {
  const levels = voters.map((release) => release?.featureLevel ?? OLDEST_FEATURE_LEVEL)
  return Math.min(limit === 0 ? NEWEST_FEATURE_LEVEL : limit, NEWEST_FEATURE_LEVEL, ...levels)
}
