// Reads a schema from a file or stdin, and determines its type from the file's extension or content.

import { extname } from 'node:path'

import { InvalidSchemaError } from '../../lib/schema/errors.ts'
import { readSchemaJson, type JsonNode } from '../../lib/schema/json-text.ts'
import { MAX_SCHEMA_LENGTH } from '../../lib/schema/limits.ts'
import type { SchemaType } from '../../lib/schema/types.ts'
import { UsageError } from '../parse.ts'
import { readTextFile } from './text-file.ts'

/** `.json` is missing, because it is common for Avro schemas too. */
const TYPE_BY_EXTENSION = new Map<string, SchemaType>([
  ['.avsc', 'AVRO'],
  ['.proto', 'PROTOBUF']
])
const AVRO_TYPES = new Set<unknown>(['record', 'enum', 'fixed', 'map', 'int', 'long', 'float', 'double', 'bytes'])
const JSON_TYPES = new Set<unknown>(['object', 'integer', 'number'])
const JSON_KEYWORDS = ['$schema', '$id', '$ref', '$defs', 'definitions', 'properties', 'oneOf', 'anyOf', 'allOf']
const PROTOBUF_STATEMENT = /\b(?:(?:syntax|edition)\s*=|message\s+\w+\s*\{)/

export interface SchemaFile {
  readonly type: SchemaType
  readonly schema: string
}

/** The file `-` is stdin. */
export async function readSchemaFile(
  file: string,
  givenType: SchemaType | undefined,
  stdin: AsyncIterable<Uint8Array>
): Promise<SchemaFile> {
  const name = file === '-' ? 'stdin' : file
  const extension = extname(file).toLowerCase()
  if (extension === '.avdl')
    throw new UsageError(`${file} is Avro IDL`, 'convert it to .avsc files with `avro-tools idl2schemata`')
  const text = await readTextFile(name, MAX_SCHEMA_LENGTH, file === '-' ? stdin : undefined)
  const schema = text.replaceAll(/\r\n?/g, '\n')
  if (schema.trim() === '') throw new UsageError(`${name} is empty`)
  if (isRegistryDocument(schema)) {
    throw new UsageError(
      `${name} is a registry request or response, not a schema`,
      'extract the schema with `jq -r .schema`'
    )
  }
  const type = givenType ?? TYPE_BY_EXTENSION.get(extension) ?? detectType(name, schema)
  if (type !== undefined) return { type, schema }
  throw new UsageError(`cannot determine the schema type of ${name}`, 'add --type avro, --type json or --type protobuf')
}

/** With `--type json`, such a document would be a valid schema that accepts every value. */
function isRegistryDocument(text: string): boolean {
  try {
    const json = readSchemaJson(text)
    if (!(json instanceof Map) || typeof json.get('schema') !== 'string') return false
    return typeOfJson(json) === undefined && (json.has('id') || !json.has('type'))
  } catch (error) {
    if (!(error instanceof InvalidSchemaError)) throw error
    return false
  }
}

function detectType(name: string, schema: string): SchemaType | undefined {
  try {
    return typeOfJson(readSchemaJson(schema, { allowComments: true }))
  } catch (error) {
    if (!(error instanceof InvalidSchemaError)) throw error
    if (/^\s*[[{]/.test(schema)) throw new UsageError(`${name}: ${error.message}`)
    return PROTOBUF_STATEMENT.test(schema) ? 'PROTOBUF' : undefined
  }
}

/** Returns undefined for a schema that is valid in both formats, such as `{"type":"string"}`. */
function typeOfJson(json: JsonNode | undefined): SchemaType | undefined {
  if (typeof json === 'string' || Array.isArray(json)) return 'AVRO'
  if (!(json instanceof Map)) return undefined
  const type = json.get('type')
  if (AVRO_TYPES.has(type) || json.has('logicalType')) return 'AVRO'
  if (JSON_TYPES.has(type) || JSON_KEYWORDS.some((keyword) => json.has(keyword))) return 'JSON'
  const items = json.get('items')
  return type === 'array' && !Array.isArray(items) ? typeOfJson(items) : undefined
}
