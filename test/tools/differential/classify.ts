// Splits the differences between Kafka's and Weir's response into intended and unintended differences.

import { NO_UUID } from '../../../src/lib/kafka/schema.ts'
import type { Difference } from './compare.ts'
import { hasErrors } from './difference-patterns.ts'
import { INTENDED_DIFFERENCES } from './intended-differences.ts'

/**
 * Splits the differences into `listed` (intended) and `unlisted` (unintended). An intended difference may change the
 * broker's state. In that case, other differences in the same part of the response, such as the same partition, are
 * ignored.
 */
export function classify(differences: readonly Difference[]) {
  const entries = differences.map((one) => INTENDED_DIFFERENCES.find(({ allows }) => allows?.(one) === true))
  const causes = differences.filter((_, index) => entries[index]?.changesState)
  return {
    listed: entries.filter((entry) => entry !== undefined),
    unlisted: differences.filter(
      (one, index) =>
        entries[index] === undefined && !causes.some((cause) => isInItemOf(cause, one) || isRenumberedBy(cause, one))
    )
  }
}

/**
 * True if two differences are in the same response item, which is the innermost struct with an error code. A Fetch
 * response counts as a single item, because its partitions share a size limit and a session.
 */
function isInItemOf({ api, kafkaParents }: Difference, other: Difference): boolean {
  const item = kafkaParents.find((parent) => 'errorCode' in parent)
  return api === 'Fetch' || item === undefined || other.kafkaParents.includes(item)
}

/**
 * True if only one broker created the topic of `cause`, and `other` is the id of a topic that both created. Symbols are
 * numbered in order of appearance, so the extra topic shifts the symbols of the topics after it.
 */
function isRenumberedBy(cause: Difference, other: Difference): boolean {
  return (
    cause.api === 'CreateTopics' &&
    cause.path === 'topics.errorCode' &&
    (cause.kafka === 0 || cause.weir === 0) &&
    other.path === 'topics.topicId' &&
    hasErrors(other, 'NONE', 'NONE') &&
    other.kafka !== NO_UUID &&
    other.weir !== NO_UUID
  )
}
