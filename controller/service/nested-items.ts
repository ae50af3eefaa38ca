// Limits the size of nested lists in an Admin request, because the controller processes a request synchronously.

import { weirError } from '../../src/lib/base/error-code.ts'

/**
 * The maximum number of nested items in one request. It is large enough to specify every setting for 1,000 topics, plus
 * an assignment for each partition that one request may create.
 */
const NESTED_ITEMS_MAX = 65_000

/** Throws INVALID_REQUEST if there are too many nested items. Broker ids are cheap to check and are not counted. */
export function checkNestedItems(request: object): void {
  const items = Object.values(request).find((value) => Array.isArray(value)) as readonly unknown[] | undefined
  // Skip an oversized top-level list. Either its items cannot contain nested lists, or the request handler will reject
  // it.
  if (items === undefined || items.length > NESTED_ITEMS_MAX) return
  let count = 0
  for (const item of items) {
    if (typeof item !== 'object') return
    for (const value of Object.values(item!)) {
      if (Array.isArray(value) && typeof value[0] !== 'number') count += value.length
    }
  }
  if (count <= NESTED_ITEMS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request has ${count} settings, assignments or credentials, but the limit is ${NESTED_ITEMS_MAX}`,
    'split it into smaller requests'
  )
}
