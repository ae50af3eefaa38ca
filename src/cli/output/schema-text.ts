// Formats schemas for `weir schema`.

import type { RegisteredSchema, SchemaReference } from '../../client/schema/registry-types.ts'
import { InvalidSchemaError } from '../../lib/schema/errors.ts'
import { printJson, readSchemaJson, type JsonNode } from '../../lib/schema/json-text.ts'

/** Returns text that registers as the same schema. JSON is indented without changing numbers or the order of keys. */
export function schemaText({ schema, type }: RegisteredSchema): string {
  try {
    if (type !== 'PROTOBUF') return `${indentJson(readSchemaJson(schema), '\n')}\n`
  } catch (error) {
    // An external registry may have a schema that exceeds the limits of the JSON reader.
    if (!(error instanceof InvalidSchemaError)) throw error
  }
  return `${schema.replaceAll('\r\n', '\n').trimEnd()}\n`
}

/** Uses the syntax of --reference. */
export function referencesText(references: readonly SchemaReference[]): string {
  return references.map(({ name, subject, version }) => `${name}=${subject}:${version}`).join(' ')
}

function indentJson(node: JsonNode, newline: string): string {
  const inner = `${newline}  `
  if (Array.isArray(node) && node.length > 0)
    return `[${node.map((item) => inner + indentJson(item, inner)).join(',')}${newline}]`
  if (!(node instanceof Map) || node.size === 0) return printJson(node)
  const members = [...node].map(([key, item]) => `${inner}${JSON.stringify(key)}: ${indentJson(item, inner)}`)
  return `{${members.join(',')}${newline}}`
}
