// The public types of the SDK for a schema registry: the cluster's own (`Weir.schemas`) or an external one.

import type { RuleSet, SchemaContract, SchemaMetadata } from '../../lib/schema/contract-types.ts'
import type { CompatibilityLevel, RegistryMode, SchemaReference, SchemaType } from '../../lib/schema/types.ts'

export type * from '../../lib/schema/contract-types.ts'
export type { CompatibilityLevel, RegistryMode, SchemaReference, SchemaType } from '../../lib/schema/types.ts'

/** A schema to register, look up or check. */
export interface SchemaDefinition extends SchemaContract {
  /** Default: `'AVRO'`. */
  readonly type?: SchemaType | undefined
  /** The schema's text. A Protobuf schema may also be a FileDescriptorProto in base64. */
  readonly schema: string
  readonly references?: readonly SchemaReference[] | undefined
}

interface Unsupported {
  /** The names of an external registry's fields that are set, but that Weir ignores, such as `alias`. */
  readonly unsupported?: readonly string[]
}

export interface RegisteredSchema extends Unsupported, SchemaContract {
  readonly id: number
  /** Identifies the schema in record headers. Older registries have none. */
  readonly guid?: string
  readonly type: SchemaType
  readonly schema: string
  readonly references: readonly SchemaReference[]
}

export interface SubjectVersion {
  readonly subject: string
  readonly version: number
}

export interface SchemaVersion extends RegisteredSchema, SubjectVersion {
  /** Present if the version is soft-deleted. Not every external registry reports this. */
  readonly deleted?: true
}

export type VersionSelector = number | 'latest'

export interface CompatibilityResult {
  readonly isCompatible: boolean
  /** The reasons why the schema is incompatible. */
  readonly messages: readonly string[]
}

export interface RegistryConfig extends Unsupported {
  readonly compatibility?: CompatibilityLevel | undefined
  /** If true, schemas are normalized even if the request does not ask for it. */
  readonly normalize?: boolean | undefined
  /** With `'LENIENT'`, optional properties may be added to and removed from any object of a JSON schema. */
  readonly compatibilityPolicy?: 'STRICT' | 'LENIENT' | undefined
  /** If false, a new version may have the defects that an imported one may have, such as an invalid Avro name. */
  readonly validateNewSchemas?: boolean | undefined
  /** A metadata property. Only versions with the same value must be compatible. */
  readonly compatibilityGroup?: string | undefined
  /** A new version's own metadata and rules are merged over the defaults, and the overrides over the result. */
  readonly defaultMetadata?: SchemaMetadata | undefined
  readonly overrideMetadata?: SchemaMetadata | undefined
  readonly defaultRuleSet?: RuleSet | undefined
  readonly overrideRuleSet?: RuleSet | undefined
}

interface Deleted {
  /** If true, soft-deleted versions are included. Default: false. */
  readonly deleted?: boolean | undefined
}

interface Normalize {
  /** If true, the schema is normalized first. Default: the subject's configuration. */
  readonly normalize?: boolean | undefined
}

interface Format {
  /**
   * With `'serialized'`, a Protobuf schema is returned as a FileDescriptorProto in base64. With `'resolved'`, an Avro
   * schema is returned with the referenced types expanded.
   */
  readonly format?: 'serialized' | 'resolved' | undefined
}

interface Scope {
  /** Default: the whole registry. */
  readonly subject?: string | undefined
}

interface Inherited extends Scope {
  /** If true, a subject without a value of its own returns the registry's, instead of rejecting. Default: false. */
  readonly defaultToGlobal?: boolean | undefined
}

interface Permanent {
  /** If true, removes what has been soft-deleted before. Its records may become unreadable. Default: false. */
  readonly permanent?: boolean | undefined
}

export interface SchemaListOptions extends Deleted {
  /** The number of results to skip. Default: 0. */
  readonly offset?: number | undefined
  /** The maximum number of results. Default: all. */
  readonly limit?: number | undefined
}

export interface SubjectListOptions extends SchemaListOptions {
  readonly subjectPrefix?: string | undefined
}

export interface RegisterOptions extends Normalize {
  /** The id to assign. Requires the mode IMPORT. */
  readonly id?: number | undefined
  /** With `id`, Weir's registry keeps this GUID instead of deriving one. */
  readonly guid?: string | undefined
  /** With `id`, Weir's registry stores the text as it is if it cannot parse it. */
  readonly verbatim?: boolean | undefined
  /** The version to assign. Requires the mode IMPORT. */
  readonly version?: number | undefined
}

/**
 * A schema registry. If it rejects a request or cannot be reached, a method rejects with a `SchemaRegistryError`.
 * Nothing is cached.
 */
export interface SchemaRegistry {
  /** The first URL of an external registry, without credentials. Undefined for the cluster's own registry. */
  readonly url: string | undefined
  /**
   * Adds a version to the subject, unless the subject already has this schema. The result's version is 0 if an external
   * registry reveals only the id.
   */
  register(subject: string, schema: SchemaDefinition, options?: RegisterOptions): Promise<SchemaVersion>
  /** Finds the version of the subject that has this schema. */
  lookup(subject: string, schema: SchemaDefinition, options?: Normalize & Deleted & Format): Promise<SchemaVersion>
  /** Checks the schema against one version, or by default against all that the subject's compatibility level covers. */
  checkCompatibility(
    subject: string,
    schema: SchemaDefinition,
    options?: Normalize & { readonly version?: VersionSelector | undefined }
  ): Promise<CompatibilityResult>
  getSchema(id: number, options?: Scope & Format): Promise<RegisteredSchema>
  getSchemaByGuid?(guid: string, options?: Format): Promise<Omit<RegisteredSchema, 'id'>>
  /** Returns a version of the subject, by default the latest. */
  getVersion(subject: string, version?: VersionSelector, options?: Deleted & Format): Promise<SchemaVersion>
  listSubjects(
    options?: SubjectListOptions & { readonly deletedOnly?: boolean | undefined }
  ): Promise<readonly string[]>
  listVersions(
    subject: string,
    options?: SchemaListOptions & { readonly deletedOnly?: boolean | undefined }
  ): Promise<readonly number[]>
  /** Lists versions with their text, ordered by subject and version. */
  listSchemas(
    options?: SubjectListOptions & { readonly latestOnly?: boolean | undefined }
  ): Promise<readonly SchemaVersion[]>
  /** Like `listSchemas`, but holds only one page in memory. */
  scanSchemas(
    options?: SubjectListOptions & { readonly latestOnly?: boolean | undefined }
  ): AsyncIterable<SchemaVersion>
  /** Lists the versions that have this id. */
  listUsages(id: number, options?: Deleted): Promise<readonly SubjectVersion[]>
  /** Lists the ids of the schemas that reference this version. */
  listReferrers(subject: string, version: VersionSelector): Promise<readonly number[]>
  /** Resolves with the deleted versions. */
  deleteSubject(subject: string, options?: Permanent): Promise<readonly number[]>
  /** Resolves with the deleted version. */
  deleteVersion(subject: string, version: VersionSelector, options?: Permanent): Promise<number>
  getConfig(options?: Inherited): Promise<RegistryConfig>
  /** Changes the given values, and keeps the others. Null removes a value. */
  setConfig(
    config: { readonly [Field in keyof RegistryConfig]: RegistryConfig[Field] | null },
    options?: Scope
  ): Promise<void>
  /** Resolves with the previous configuration. */
  deleteConfig(options?: Scope): Promise<RegistryConfig>
  getMode(options?: Inherited): Promise<RegistryMode>
  /** The mode IMPORT requires an empty subject or registry, or `force`. */
  setMode(mode: RegistryMode, options?: Scope & { readonly force?: boolean | undefined }): Promise<void>
  /** Resolves with the previous mode. */
  deleteMode(options?: Scope): Promise<RegistryMode>
}

/** Options for `externalRegistry`. */
export interface ExternalRegistryOptions {
  /**
   * The URLs of the registry's servers, as a list or separated by commas. If one fails, the next is tried. A URL may
   * have a path, and `user:password@`.
   */
  readonly url: string | readonly string[]
  /** The user name for Basic authentication. */
  readonly user?: string | undefined
  readonly password?: string | undefined
  /** A bearer token, or a function that is called for each request. Cannot be combined with `user`. */
  readonly token?: string | (() => string | Promise<string>) | undefined
  /** Each value is PEM text or the path of a PEM file. By default, `key` is read from `cert`. */
  readonly tls?:
    | { readonly ca?: string | undefined; readonly cert?: string | undefined; readonly key?: string | undefined }
    | undefined
  /** The timeout of one operation including all retries, in milliseconds. Default: 30000. */
  readonly timeoutMs?: number | undefined
  /** The maximum size of one response. Default: 32 MiB. */
  readonly maxResponseBytes?: number | undefined
  /** Aborting this signal closes the client. */
  readonly signal?: AbortSignal | undefined
}

/** A client of Confluent's REST API. Its idle connections do not keep the process alive. */
export interface ExternalRegistry extends SchemaRegistry {
  readonly url: string
  /** Closes the connections. Pending and later calls reject. */
  close(): void
}
