// Separates the differences of one response into intended and unlisted ones.

import type { Difference } from './compare.ts'
import { INTENDED_DIFFERENCES } from './intended-differences.ts'

/**
 * Classifies the differences. An intended difference that changes broker state also allows other differences in the
 * same response item, but not in other items.
 */
export function classify(differences: readonly Difference[]) {
  const entries = differences.map((one) => INTENDED_DIFFERENCES.find(({ allows }) => allows?.(one) === true))
  const causes = differences.filter((_, index) => entries[index]?.changesState)
  return {
    listed: entries.filter((entry) => entry !== undefined),
    unlisted: differences.filter(
      (one, index) => entries[index] === undefined && !causes.some((cause) => isInItemOf(cause, one))
    )
  }
}

/**
 * True if `other` is in the same response item as the first difference. An item is the innermost struct with an error
 * code. A Fetch response is a single item, because its partitions share a size limit and a session.
 */
function isInItemOf({ api, kafkaParents }: Difference, other: Difference): boolean {
  const item = kafkaParents.find((parent) => 'errorCode' in parent)
  return api === 'Fetch' || item === undefined || other.kafkaParents.includes(item)
}
