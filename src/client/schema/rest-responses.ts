// Validates the JSON of an external registry's responses, and converts it to the SDK's types.

import { isError } from '../../lib/base/realms.ts'
import { CONFIG_PARTS, SCHEMA_PARTS } from '../../lib/schema/contract.ts'
import { InvalidSchemaError } from '../../lib/schema/errors.ts'
import { COMPATIBILITY_LEVELS } from '../../lib/schema/types.ts'
import { isEmpty } from '../arguments/argument-rules.ts'
import { registryError } from './registry-error.ts'
import type {
  CompatibilityResult,
  RegisteredSchema,
  RegistryConfig,
  RegistryMode,
  SchemaType,
  SchemaVersion,
  SubjectVersion
} from './registry-types.ts'

type Fields = Readonly<Record<string, unknown>>

const BAD_GATEWAY = 502
const GUID_LENGTH = 36
/** A parsed `{}` occupies about 20 times its size, so the size limit of a response does not protect the heap. */
const CONTAINERS_MAX = 500_000
const UNSUPPORTED_FIELDS = ['alias', 'validateFields']

/** Returns undefined if the body is not JSON. */
export function parseResponse(body: string): unknown {
  for (let at = 0, containers = 0, isInString = false; at < body.length; at++) {
    const character = body[at]
    if (character === '\\') at++
    else if (character === '"') isInString = !isInString
    else if (!isInString && (character === '{' || character === '[') && ++containers > CONTAINERS_MAX) {
      throw unexpected(`at most ${CONTAINERS_MAX} objects and arrays`)
    }
  }
  try {
    return JSON.parse(body)
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    return undefined
  }
}

export function readFields(json: unknown): Fields {
  if (typeof json === 'object' && json !== null && !Array.isArray(json)) return json as Fields
  throw unexpected('a JSON object')
}

export function readList<Item>(json: unknown, readItem: (item: unknown) => Item): Item[] {
  if (Array.isArray(json)) return json.map(readItem)
  throw unexpected('a JSON array')
}

export function readString(json: unknown): string {
  if (typeof json === 'string') return json
  throw unexpected('a string')
}

export function readInteger(json: unknown): number {
  if (typeof json === 'number' && json === (json | 0)) return json
  throw unexpected('a 32-bit integer')
}

/** A registry with plug-ins may have other types than ours, which must not make its listings fail. */
export function readSchema(json: unknown): Omit<RegisteredSchema, 'id'> {
  const fields = readFields(json)
  return {
    type: readString(fields['schemaType'] ?? 'AVRO') as SchemaType,
    schema: readString(fields['schema']),
    references: readList(fields['references'] ?? [], (item) => ({
      name: readString(readFields(item)['name']),
      ...readSubjectVersion(item)
    })),
    ...(typeof fields['guid'] === 'string' &&
      fields['guid'].length === GUID_LENGTH && { guid: fields['guid'].toLowerCase() }),
    ...readParts(fields, SCHEMA_PARTS)
  }
}

export function readSubjectVersion(json: unknown): SubjectVersion {
  const { subject, version } = readFields(json)
  return { subject: readString(subject), version: readInteger(version) }
}

export function readVersion(json: unknown): SchemaVersion {
  const { deleted, id } = readFields(json)
  return { ...readSubjectVersion(json), id: readInteger(id), ...readSchema(json), ...(deleted === true && { deleted }) }
}

export function readCompatibility(json: unknown): CompatibilityResult {
  const { is_compatible: isCompatible, messages } = readFields(json)
  if (typeof isCompatible !== 'boolean') throw unexpected('the field is_compatible')
  return { isCompatible, messages: readList(messages ?? [], readString) }
}

export function readConfig(json: unknown): RegistryConfig {
  const fields = readFields(json)
  const { compatibilityGroup, compatibilityPolicy, normalize, validateNewSchemas } = fields
  const level = fields['compatibilityLevel'] ?? fields['compatibility'] ?? undefined
  const compatibility = COMPATIBILITY_LEVELS.find((known) => known === level)
  if (compatibility !== level) throw unexpected('a compatibility level')
  return {
    ...(compatibility && { compatibility }),
    ...((compatibilityPolicy === 'STRICT' || compatibilityPolicy === 'LENIENT') && { compatibilityPolicy }),
    ...(typeof normalize === 'boolean' && { normalize }),
    ...(typeof validateNewSchemas === 'boolean' && { validateNewSchemas }),
    ...(typeof compatibilityGroup === 'string' && compatibilityGroup !== '' && { compatibilityGroup }),
    ...readParts(fields, CONFIG_PARTS)
  }
}

export function readMode(json: unknown): RegistryMode {
  return readString(readFields(json)['mode']) as RegistryMode
}

/** A part of a contract in an unknown form is listed as unsupported, so that it does not make a whole listing fail. */
function readParts(fields: Fields, readers: Readonly<Record<string, (json: unknown, path: string) => object>>): object {
  const unsupported = UNSUPPORTED_FIELDS.filter((name) => !isEmpty(fields[name]))
  const parts: Record<string, object> = {}
  for (const [name, read] of Object.entries(readers)) {
    const given = fields[name]
    if (!given) continue
    try {
      const part = (parts[name] = read(given, name))
      if (Object.entries(given).some(([key, value]) => !(key in part) && !isEmpty(value))) unsupported.push(name)
    } catch (error) {
      if (!(error instanceof InvalidSchemaError)) throw error
      if (!isEmpty(given)) unsupported.push(name)
    }
  }
  return unsupported.length === 0 ? parts : { ...parts, unsupported }
}

function unexpected(expected: string): Error {
  return registryError(
    BAD_GATEWAY,
    `invalid response from the schema registry: expected ${expected}`,
    "check that the URL is the root of a registry with Confluent's REST API"
  )
}
