// Finds what is valid and compatible in Avro, but probably not what the schema's author intends.

import { describeValue } from '../convert.ts'
import { type AvroType, rootPath } from './avro-type.ts'
import { pathStep } from './compatibility.ts'
import { logicalTypeOf } from './logical-types.ts'
import { findNameWarnings } from './names.ts'
import { shortenPath } from './path.ts'
import { isChoice, type Pair, resolve } from './resolution.ts'

export function listWarnings(root: AvroType): string[] {
  const found = [...pathsOf(resolve(root, root))].flatMap(([{ reader: type }, path]) => [
    ...('name' in type ? findNameWarnings(type) : []),
    ...findIgnored(type, path)
  ])
  return [...new Set(found)]
}

/** Resolution ignores logical types, and most libraries apply the reader's to the writer's number. */
export function listChangeWarnings(newer: AvroType, older: AvroType): string[] {
  const backward = findChanges(resolve(newer, older), 'writer', 'reader')
  return [...new Set([...backward, ...findChanges(resolve(older, newer), 'reader', 'writer')])]
}

function findChanges(root: Pair, older: 'reader' | 'writer', newer: 'reader' | 'writer'): string[] {
  return [...pathsOf(root)].flatMap(([pair, path]) => {
    if (pair.conflicts.length > 0 || pair.parts.length > 0) return []
    const from = meaningOf(pair[older])
    const to = meaningOf(pair[newer])
    return from === to
      ? []
      : `${path}: the logical type changed from ${from} to ${to}, so other libraries may misread its values`
  })
}

function meaningOf(type: AvroType): string {
  // A UUID in a string is the same text without its logical type.
  if (type.kind === 'union' || type.kind === 'string' || !logicalTypeOf(type)) return 'none'
  const name = type.properties.get('logicalType') as string
  return name === 'decimal' ? `decimal with scale ${Number(type.properties.get('scale') ?? 0)}` : name
}

function findIgnored(type: AvroType, path: string): string[] {
  if (type.kind === 'union') return []
  const found: string[] = []
  for (const field of type.kind === 'record' ? type.fields.values() : []) {
    if (field.properties.has('logicalType'))
      found.push(`${path}.${field.name}: "logicalType" is ignored on a field; move it inside "type"`)
    if (field.default !== undefined && !field.encodedDefault)
      found.push(`${path}.${field.name}: the default is ignored: it does not fit the type`)
  }
  if (type.properties.has('default')) found.push(`${path}: "default" is ignored on a type; move it to the field`)
  if (type.properties.has('logicalType') && !logicalTypeOf(type)) {
    const name = describeValue(type.properties.get('logicalType'))
    found.push(
      `${path}: the logical type ${name} is ignored: it is unknown for ${type.kind}, or has invalid attributes`
    )
  }
  return found
}

/** Returns each pair through which values are read, with its shortest path. */
function pathsOf(root: Pair): ReadonlyMap<Pair, string> {
  const paths = new Map([[root, rootPath(root.reader)]])
  for (const [pair, path] of paths) {
    for (const [index, part] of (isChoice(pair) ? pair.parts.slice(0, 1) : pair.parts).entries()) {
      if (!paths.has(part)) paths.set(part, shortenPath(path + pathStep(pair, index)))
    }
  }
  return paths
}
