// Gives scenarios and observers the queue components of a simulated broker.

import type { Queues } from '../../../../../broker/features/queue/feature.ts'
import type { BrokerInternals } from '../../sim-node.ts'

export function queuesOf({ features }: Pick<BrokerInternals, 'features'>): Queues {
  return features.find((feature) => 'shares' in feature) as Queues
}
