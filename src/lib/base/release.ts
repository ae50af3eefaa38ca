// The version of this release. It is a constant because bundled code cannot read package.json.

/** Must equal the version in package.json, which test/unit/controller/feature-levels.test.ts checks. */
export const RELEASE_VERSION = '0.6.0'

/** The release that a node reports to the controllers. */
export interface NodeRelease {
  /** The node's version. Empty for release 0.2 and earlier, which do not report it. */
  readonly version: string
  /** The highest feature level that the node supports. */
  readonly featureLevel: number
}

/** The release of a node that reports none. */
export const UNREPORTED_RELEASE: NodeRelease = { version: '', featureLevel: 1 }

/** Returns a node's version for use in messages. */
export function versionText(version: string): string {
  return version === '' ? '0.2 or earlier' : version
}
