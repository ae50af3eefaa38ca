// Separates the differences of one response into intended and unlisted ones.

import type { Difference } from './compare.ts'
import { INTENDED_DIFFERENCES } from './intended-differences.ts'

/** An intended difference that changes the state also excuses the other fields of its item, but no other item. */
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

/** An item is the innermost struct with an error code. The partitions of a fetch share its limit and its session. */
function isInItemOf({ api, kafkaParents }: Difference, other: Difference): boolean {
  const item = kafkaParents.find((parent) => 'errorCode' in parent)
  return api === 'Fetch' || item === undefined || other.kafkaParents.includes(item)
}
