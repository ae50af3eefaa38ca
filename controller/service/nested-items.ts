// Limits the lists within the items of an administrative request, which the controller decides in one turn.

import { weirError } from '../../src/base/error-code.ts'

/** More than every setting of 1,000 topics, plus an assignment for each partition that one request may create. */
const NESTED_ITEMS_MAX = 65_000

/** Throws INVALID_REQUEST when there are too many. Lists of broker ids do not count: they cost little to check. */
export function checkNestedItems(request: object): void {
  const items = Object.values(request).find((value) => Array.isArray(value)) as readonly unknown[] | undefined
  // A longer list is rejected, or has no nested lists.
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
    `${count} settings, assignments or credentials in one request: at most ${NESTED_ITEMS_MAX}`,
    'split it'
  )
}
