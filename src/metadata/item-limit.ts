// Limits the number of items in an admin request.

import { weirError } from '../base/error-code.ts'

const ITEMS_MAX = 1_000

/** Throws INVALID_REQUEST if there are more than ITEMS_MAX items. */
export function checkItemCount(items: readonly unknown[]): void {
  if (items.length <= ITEMS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request has ${items.length} items, the limit is ${ITEMS_MAX}`,
    'split it into smaller requests'
  )
}
