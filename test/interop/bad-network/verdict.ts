// Decides whether Weir did worse than Kafka, in a way that one unlucky run cannot decide.

import type { Outcome } from './script-run.ts'

export const COUNTS = ['lost', 'duplicates', 'rebalances', 'restarts'] as const
export type Count = (typeof COUNTS)[number]

/**
 * The script is repeated while Weir looks worse, up to this many runs with each broker. If both brokers behave alike,
 * all 5 runs of Weir are worse than all 5 of Kafka with a probability of at most 1 in 252.
 */
export const MAX_RUNS = 5

/**
 * The counts in which Weir is worse. A lost record always is: a client that is stuck with both brokers compares
 * nothing. A duplicate despite transactions is worse if any run of Weir has one and no run of Kafka. Any other count is
 * worse if Weir's best run exceeds Kafka's worst.
 */
export function worseCounts(weir: readonly Outcome[], kafka: readonly Outcome[], isTransactional: boolean): Count[] {
  return COUNTS.filter((count) => {
    const ours = weir.map((run) => run[count])
    const kafkasWorst = count === 'lost' ? 0 : Math.max(...kafka.map((run) => run[count]))
    const isGuarantee = count === 'lost' || (count === 'duplicates' && isTransactional)
    return (isGuarantee && kafkasWorst === 0 ? Math.max(...ours) : Math.min(...ours)) > kafkasWorst
  })
}
