// The host column of a table of brokers.

import { hostOf } from '../../lib/base/address.ts'
import type { BrokerDescription } from '../../client/types.ts'

/** Returns a function that lists the column's cell of a row, or no cell if the column would only repeat the addresses. */
export function hostColumn(brokers: readonly BrokerDescription[]): (cell?: string) => string[] {
  const isShown = brokers.some(({ address, host }) => host !== undefined && host !== hostOf(address))
  return (cell = '') => (isShown ? [cell] : [])
}
