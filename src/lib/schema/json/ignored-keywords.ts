// Collects the keywords that constrain nothing, although their author may expect them to.

import { getOrCreate } from '../../base/maps.ts'
import { quote } from '../errors.ts'
import type { JsonMap } from '../json-text.ts'
import { getField } from '../value.ts'
import { META_SCHEMA } from './documents.ts'
import { FIRST_DRAFT } from './keywords.ts'

const STRUCTURE = /^(\$(id|anchor|dynamicAnchor|recursiveAnchor|defs)|id|definitions)$/
const ANNOTATION = /^(\$comment|title|description|default|examples|deprecated|readOnly|writeOnly)$/
const VENDOR_PREFIX = /^(x-|connect\.|confluent:)/
const UNCHECKED = /^(format|content(Encoding|MediaType|Schema)|\$vocabulary)$/
/** Each of these keywords only modifies another. */
const MODIFIED: Readonly<Record<string, string>> = {
  additionalItems: 'items',
  minContains: 'contains',
  maxContains: 'contains'
}

export class IgnoredKeywords {
  readonly #found = new Map<string, { keyword: string; reason: string; path: string; count: number }>()

  add(schema: JsonMap, applied: ReadonlySet<string>, draft: number, path: string): void {
    for (const keyword of schema.keys()) {
      if (applied.has(keyword) && schema.has(getField(MODIFIED, keyword) ?? keyword)) continue
      const reason = reasonFor(keyword, schema, draft)
      if (reason !== undefined)
        getOrCreate(this.#found, keyword + reason, () => ({ keyword, reason, path, count: 0 })).count++
    }
  }

  describe(): string[] {
    return [...this.#found.values()].map(
      ({ count, keyword, path, reason }) =>
        `${quote(keyword)} at ${quote(path)}${count > 1 ? ` and ${count - 1} more` : ''} is ignored: ${reason}`
    )
  }
}

function reasonFor(keyword: string, schema: JsonMap, draft: number): string | undefined {
  if ([STRUCTURE, ANNOTATION, VENDOR_PREFIX].some((pattern) => pattern.test(keyword))) return undefined
  if (keyword === '$schema') {
    const url = schema.get(keyword)
    return typeof url === 'string' && META_SCHEMA.test(url) ? undefined : `it is unknown, so draft ${draft} applies`
  }
  if (UNCHECKED.test(keyword)) return 'Weir checks it neither in values nor for compatibility'
  const first = getField(FIRST_DRAFT, keyword) ?? 0
  if (first > draft) return `it needs draft ${first}, but draft ${draft} applies; set "$schema"`
  if (draft <= 7 && schema.has('$ref')) return `draft ${draft} applies no keyword next to "$ref"`
  return `draft ${draft} gives it no meaning there`
}
