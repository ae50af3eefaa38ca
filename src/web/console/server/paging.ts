// Filters, sorts and pages a list according to `?q=&sort=&offset=&limit=`.

import { integer, oneOf, optional, text } from '../../http/server/fields.ts'
import type { Page } from '../api/responses.ts'
import type { ConsoleContext } from './context.ts'
import { queryOf } from './parameters.ts'

const LIMIT_DEFAULT = 50
const LIMIT_MAX = 1_000
/** Sorts `orders-2` before `orders-10`. */
const COLLATOR = new Intl.Collator('en', { numeric: true })
/** `scanPage` counts this many items from the start of its page. */
const COUNTED_AHEAD = 2_000
const Q = optional(text(), '')
const RANGE = { offset: optional(integer(), 0), limit: optional(integer(1, LIMIT_MAX), LIMIT_DEFAULT) }

type SortKey = string | number | boolean | null | undefined

export interface Listing<T> {
  /** Returns the text in which `q` is searched, ignoring case. If omitted, `q` has no effect. */
  readonly text?: (item: T) => string
  /**
   * The values of `sort`, which a leading `-` makes descending. The first is the default and breaks ties. Items whose
   * key is null or undefined come last. If omitted, the items keep their order.
   */
  readonly sorts?: Readonly<Record<string, (item: T) => SortKey>>
}

export function pageOf<T>(c: ConsoleContext, items: readonly T[], listing: Listing<T> = {}): Page<T> {
  const { sorts = {}, text: textOf } = listing
  const names = Object.keys(sorts)
  const { limit, offset, q, sort } = queryOf(c, {
    q: Q,
    sort: optional(oneOf('', ...names, ...names.map((name) => `-${name}`)), ''),
    ...RANGE
  })
  const wanted = q.trim().toLowerCase()
  const matching = items.filter((item) => wanted === '' || (textOf?.(item).toLowerCase().includes(wanted) ?? true))
  const [defaultKey] = Object.values(sorts)
  if (defaultKey !== undefined) {
    const key = sorts[sort.replace(/^-/, '')] ?? defaultKey
    const direction = sort.startsWith('-') ? -1 : 1
    matching.sort((a, b) => compare(key(a), key(b), direction) || compare(defaultKey(a), defaultKey(b), 1))
  }
  return { items: matching.slice(offset, offset + limit), total: matching.length }
}

/** Like `pageOf`, for a sorted list that is too long to load. An item whose text is undefined is omitted. */
export async function scanPage<T>(
  c: ConsoleContext,
  source: AsyncIterable<T>,
  textOf: (item: T) => string | undefined
): Promise<Page<T>> {
  const { limit, offset, q } = queryOf(c, { q: Q, ...RANGE })
  const { signal } = c.var
  const wanted = q.trim().toLowerCase()
  const items: T[] = []
  let total = 0
  for await (const item of source) {
    signal.throwIfAborted()
    if (textOf(item)?.toLowerCase().includes(wanted) !== true) continue
    if (total === offset + COUNTED_AHEAD) return { items, total, hasMore: true }
    if (total++ >= offset && items.length < limit) items.push(item)
  }
  return { items, total }
}

function compare(a: SortKey, b: SortKey, direction: number): number {
  const isFirstMissing = a === undefined || a === null
  const isSecondMissing = b === undefined || b === null
  if (isFirstMissing || isSecondMissing) return Number(isFirstMissing) - Number(isSecondMissing)
  return direction * (typeof a === 'string' && typeof b === 'string' ? COLLATOR.compare(a, b) : Number(a) - Number(b))
}
