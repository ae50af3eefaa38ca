// Decides whether Weir performed worse than Kafka, in a way that tolerates a single unlucky run.

import type { RunCounts } from './script-run.ts'

export const COUNTS = ['lost', 'duplicates', 'rebalances', 'restarts'] as const
export type CountName = (typeof COUNTS)[number]

/**
 * The maximum number of runs per broker. The script is repeated while Weir appears worse. If both brokers behave the
 * same, the probability that all 5 Weir runs are worse than all 5 Kafka runs is at most 1 in 252.
 */
export const MAX_RUNS = 5

/**
 * Returns the names of the counts on which Weir did worse than Kafka. In general, a count is worse if Weir's best run
 * exceeds Kafka's worst run. There are two stricter rules. Any lost record fails, so that a client that hangs with both
 * brokers does not pass. With transactions, any duplicate fails unless a Kafka run also had duplicates.
 */
export function worseCounts(
  weir: readonly RunCounts[],
  kafka: readonly RunCounts[],
  isTransactional: boolean
): CountName[] {
  return COUNTS.filter((count) => {
    const ours = weir.map((run) => run[count])
    const kafkasWorst = count === 'lost' ? 0 : Math.max(...kafka.map((run) => run[count]))
    const isGuarantee = count === 'lost' || (count === 'duplicates' && isTransactional)
    return (isGuarantee && kafkasWorst === 0 ? Math.max(...ours) : Math.min(...ours)) > kafkasWorst
  })
}
