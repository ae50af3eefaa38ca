// The JSON types of /console/api/schemas.

import type { RegistryConfig, RegistryMode, SchemaVersion } from '../../../client/schema/registry-types.ts'
import type { Page } from './responses.ts'

export type { CompatibilityLevel, SchemaType } from '../../../client/schema/registry-types.ts'

/** `GET /schemas/registry` */
export interface RegistryStatus {
  /** True if the broker that serves this console has `schema.registry.listen`. */
  readonly isEnabled: boolean
  /** Present if an external registry decodes the records. Its ids are unrelated to those of the built-in registry. */
  readonly externalUrl?: string | undefined
}

/** An item of `GET /schemas`, which lists the latest version of each subject that matches `topic`, `id` and `deleted`. */
export interface VersionRow extends Pick<SchemaVersion, 'subject' | 'version' | 'id' | 'type'> {
  readonly deleted: boolean
  readonly registeredMs: number
}

/** `GET /schemas/versions?subject=`, newest first and including soft-deleted versions. */
export interface VersionList extends Page<VersionRow> {
  /** The versions on all pages. */
  readonly numbers: readonly number[]
  /** Soft-deleted only if all versions are. */
  readonly latest: VersionRow
}

/** `GET /schemas/version?subject=&version=` */
export interface VersionDetail extends SchemaVersion {
  /** The ids of the first few schemas that reference this version. */
  readonly referrers: readonly number[]
  readonly referrerCount: number
}

/** `GET /schemas/settings?subject=`, with the values that are in effect. */
export interface SubjectSettings extends RegistryConfig {
  readonly mode: RegistryMode
}
