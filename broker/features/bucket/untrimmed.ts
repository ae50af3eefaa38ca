// Reports trimmed records that cannot be erased from the bucket.

import type { Ports } from '../../../src/lib/ports.ts'
import type { OnUntrimmed } from '../../../src/lib/records/filter-batch.ts'

export function warnOfUntrimmed(
  logger: Ports['logger'],
  { partition, topicId }: { readonly topicId: string; readonly partition: number }
): OnUntrimmed {
  const message =
    'trimmed records stay in the bucket, because their batch cannot be decoded; trim to its end to erase them'
  return (batch) => logger.warn(message, { topicId, partition, ...batch })
}
