// The records of `__weir~schemas`. Each one holds the whole state of its key, so compaction loses nothing.

import type { CompatibilityLevel, RegistryMode, SchemaReference, SchemaType } from '../../../src/lib/schema/types.ts'
import type { SchemaBody } from './schema-body.ts'

/** The subject under which the configuration and the mode of the whole registry are stored. */
export const GLOBAL = ''

export interface RegistryConfig {
  readonly compatibility?: CompatibilityLevel
  readonly normalize?: boolean
  readonly compatibilityPolicy?: 'STRICT' | 'LENIENT'
  readonly validateNewSchemas?: boolean | undefined
  readonly compatibilityGroup?: string | undefined
  /** This and the following fields are canonical JSON. */
  readonly defaultMetadata?: string | undefined
  readonly overrideMetadata?: string | undefined
  readonly defaultRuleSet?: string | undefined
  readonly overrideRuleSet?: string | undefined
}

/** What an id stands for. This record is never removed, so the id cannot be given to another schema. */
export interface SchemaRecord {
  readonly kind: 'schema'
  readonly id: number
  readonly type: SchemaType
  readonly references: readonly SchemaReference[]
  readonly body: SchemaBody
  /** The metadata and the rules. See `contractContent`. */
  readonly contract?: SchemaBody | undefined
  /** Absent if the schema has only its derived GUID. See `guidsOf`. */
  readonly guids?: readonly string[] | undefined
}

export interface VersionRecord {
  readonly kind: 'version'
  readonly subject: string
  readonly version: number
  readonly id: number
  readonly deleted: boolean
  readonly registeredMs: number
}

/** The possible losses of ids that the assigned ids already account for. See `assignId`. */
export interface GapsRecord {
  readonly kind: 'gaps'
  readonly skips: number
  readonly lossEpoch: number
}

/** The response to a deletion, for a retry of the request. Receipts overwrite each other in a ring of slots. */
export interface ReceiptRecord {
  readonly kind: 'receipt'
  readonly slot: number
  /** A digest of the request and its caller. */
  readonly request: string
  /** JSON. */
  readonly response: string
}

export type RegistryRecord =
  | SchemaRecord
  | VersionRecord
  | GapsRecord
  | ReceiptRecord
  | { readonly kind: 'removeVersion'; readonly subject: string; readonly version: number }
  | { readonly kind: 'config'; readonly subject: string; readonly config: RegistryConfig | undefined }
  | { readonly kind: 'mode'; readonly subject: string; readonly mode: RegistryMode | undefined }
  /** Stands for bytes that this release cannot decode. It is never written. */
  | { readonly kind: 'unreadable' }
