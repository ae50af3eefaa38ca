// Converts the JSON bodies of Confluent's API into the SDK's arguments. Unknown fields are ignored.

import { registryError } from '../../../client/schema/registry-error.ts'
import type { RegisterOptions, SchemaDefinition, SchemaRegistry } from '../../../client/schema/registry-types.ts'
import { ApiError } from '../../http/server/api-error.ts'
import {
  asObject,
  boolean,
  integer,
  listOf,
  oneOf,
  optional,
  text,
  type Field,
  type Fields,
  type ValuesOf
} from '../../http/server/fields.ts'
import { MAX_REFERENCES, MAX_SCHEMA_LENGTH } from '../../../lib/schema/limits.ts'
import { COMPATIBILITY_LEVELS, REGISTRY_MODES, SCHEMA_TYPES, type RegistryMode } from '../../../lib/schema/types.ts'
import { INT32_MAX, unqualified } from './parameters.ts'
import type { RouteRequest } from './route.ts'

/** The registry itself enforces the real limits. */
const TEXT = text(MAX_SCHEMA_LENGTH)
const NUMBER = integer(-1, INT32_MAX)

const SCHEMA = {
  schema: optional(TEXT),
  schemaType: keyword(SCHEMA_TYPES),
  references: optional(listOf(openObject({ name: TEXT, subject: TEXT, version: NUMBER }), MAX_REFERENCES), []),
  id: optional(NUMBER, -1),
  version: optional(NUMBER, 0),
  ruleSet: contractPart,
  metadata: contractPart,
  schemaTagsToAdd: unsupported,
  schemaTagsToRemove: unsupported
}

const CONFIG = {
  compatibility: keyword(COMPATIBILITY_LEVELS),
  // GET uses this name, so users send it back.
  compatibilityLevel: keyword(COMPATIBILITY_LEVELS),
  compatibilityPolicy: keyword(['STRICT', 'LENIENT']),
  normalize: optional(boolean),
  alias: unsupported,
  aliasForDeks: unsupported,
  compatibilityGroup: optional(TEXT),
  validateNewSchemas: optional(boolean),
  validateFields: unsupported,
  defaultMetadata: contractPart,
  overrideMetadata: contractPart,
  defaultRuleSet: contractPart,
  overrideRuleSet: contractPart
}

export function schemaOf(request: RouteRequest): { readonly schema: SchemaDefinition } & RegisterOptions {
  const { id, metadata, references, ruleSet, schema, schemaType: type, version } = bodyOf(request, SCHEMA, 42201)
  const hasContract = !isBlank(metadata) || !isBlank(ruleSet)
  if ((schema ?? metadata ?? ruleSet) === undefined)
    throw registryError(42201, 'schema is missing', 'send {"schema":"<the schema as a string>"}')
  return {
    schema: {
      type,
      schema: schema ?? '',
      metadata,
      ruleSet,
      references: references.map((one) => ({ ...one, subject: unqualified(one.subject) }))
    },
    id: id < 0 ? undefined : id,
    version: version === 0 || (version < 0 && !hasContract) ? undefined : version
  }
}

/** Null clears a field. */
export function configOf(request: RouteRequest): Parameters<SchemaRegistry['setConfig']>[0] {
  const values = bodyOf(request, CONFIG, 42203)
  const body = request.body() as Readonly<Record<string, unknown>>
  const field = <Name extends keyof typeof CONFIG>(name: Name) => (body[name] === null ? null : values[name])
  return {
    compatibility: values.compatibility ?? values.compatibilityLevel ?? field('compatibility'),
    compatibilityPolicy: field('compatibilityPolicy'),
    normalize: field('normalize'),
    validateNewSchemas: field('validateNewSchemas'),
    defaultMetadata: field('defaultMetadata'),
    overrideMetadata: field('overrideMetadata'),
    defaultRuleSet: field('defaultRuleSet'),
    overrideRuleSet: field('overrideRuleSet'),
    compatibilityGroup: values.compatibilityGroup === '' ? null : field('compatibilityGroup')
  }
}

export function modeOf(request: RouteRequest): RegistryMode {
  const { mode } = bodyOf(request, { mode: keyword(REGISTRY_MODES) }, 42204)
  if (mode !== undefined) return mode
  throw registryError(42204, `mode is missing: expected one of ${REGISTRY_MODES.join(', ')}`)
}

/** Throws `errorCode` if a field is invalid, and 400 if the body is not a JSON object. */
function bodyOf<F extends Fields>(request: RouteRequest, fields: F, errorCode: number): ValuesOf<F> {
  const body = asObject(request.body(), 'the request body')
  try {
    // As in a query, numbers and booleans may be strings.
    return openObject(fields)(body, '', true)
  } catch (error) {
    throw error instanceof ApiError ? registryError(errorCode, error.message, error.hint) : error
  }
}

function openObject<F extends Fields>(fields: F): Field<ValuesOf<F>> {
  return (value, name, isQuery) => {
    const given = asObject(value, name) as Readonly<Record<string, unknown>>
    const prefix = name === '' ? '' : `${name}.`
    return Object.fromEntries(
      Object.entries(fields).map(([key, field]) => [key, field(given[key] ?? undefined, prefix + key, isQuery)])
    ) as ValuesOf<F>
  }
}

/** An optional, case-insensitive choice. */
function keyword<const T extends string>(values: readonly T[]): Field<T | undefined> {
  const field = optional(oneOf(...values))
  return (value, name) => field(typeof value === 'string' ? value.toUpperCase() || undefined : value, name, false)
}

/** The SDK validates the content. Release 0.4 accepted empty members of any type, such as `[]` for a map. */
function contractPart(value: unknown, name: string): object | undefined {
  if (!isBlank(value)) return asObject(value, name)
  return !value || Array.isArray(value) ? undefined : {}
}

/** Ignoring such a field would do harm. For example, without its tag, a producer would not encrypt a field. */
function unsupported(value: unknown, name: string): void {
  if (isBlank(value)) return
  throw new ApiError(
    422,
    'UNSUPPORTED',
    `${name} is not supported: this registry would neither store nor apply it`,
    'remove the field, or keep this subject in a registry that supports it'
  )
}

function isBlank(value: unknown): boolean {
  return isEmpty(value) || (typeof value === 'object' && Object.values(value!).every(isEmpty))
}

function isEmpty(value: unknown): boolean {
  return !value || (typeof value === 'object' && Object.keys(value).length === 0)
}
