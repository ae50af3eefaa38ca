// Reads files of compatibility cases, in the format of the `diff-*-examples.json` files of Confluent's Schema Registry.

import { readFileSync } from 'node:fs'
import { parse } from 'yaml'

import type { ResolvedReference, SchemaSource } from '../../../src/lib/schema/types.ts'

export interface CompatibilityCase {
  readonly description: string
  readonly original: SchemaSource
  readonly update: SchemaSource
  /** The expected verdict under the level BACKWARD. */
  readonly isCompatible: boolean
}

export function readCases(path: string): CompatibilityCase[] {
  // Some files have trailing commas, which YAML allows.
  const entries = parse(readFileSync(path, 'utf8'), { uniqueKeys: false }) as unknown
  if (!Array.isArray(entries) || entries.length === 0) throw new Error(`${path}: expected an array of cases`)
  return entries.map((entry: Record<string, unknown>, index) => {
    const isCompatible = entry['compatible']
    if (typeof isCompatible !== 'boolean') throw new Error(`${path}: case ${index + 1} has no boolean "compatible"`)
    const original = sourceOf(entry, 'original')
    const update = sourceOf(entry, 'update')
    return { description: String(entry['description']), original, update, isCompatible }
  })
}

function sourceOf(entry: Record<string, unknown>, side: string): SchemaSource {
  const schema = entry[`${side}_schema`]
  const dependencies = (entry[`${side}_dependencies`] ?? []) as { name: string; dependency: string }[]
  const references = dependencies.map(({ name, dependency }): ResolvedReference => ({ name, schema: dependency }))
  if (typeof schema === 'string') return { schemaType: 'PROTOBUF', schema, references }
  return { schemaType: 'JSON', schema: JSON.stringify(schema), references }
}
