// Limits how many items an administrative request may have.

import { weirError } from '../base/error-code.ts'

const ITEMS_MAX = 1_000

/** Throws INVALID_REQUEST when there are too many. */
export function bounded(items: readonly unknown[]): void {
  if (items.length <= ITEMS_MAX) return
  throw weirError('INVALID_REQUEST', `${items.length} items in one request, at most ${ITEMS_MAX} are taken`, 'split it')
}
