// Gives the brokers of one seed in four room for only a few aborted transactions, so that they reject new transactions.

import { ENTRY_BYTES_MAX } from '../../../../broker/log/producer/aborted-list.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

/** Returns a function that lifts the limit, which must happen before the clients are expected to catch up. */
export function limitAbortedTransactions({ cluster, plan, world }: Swarm): () => void {
  const random = plan.script.randomFor('aborted limit')
  if (random.below(4) === 0) {
    const entries = pick(random, [1, 3, 8])
    world.note('swarm', 'aborted limit', `${entries} entries`)
    cluster.tableLimitBytes.abortedTransactions = entries * ENTRY_BYTES_MAX
  }
  return () => delete cluster.tableLimitBytes.abortedTransactions
}
