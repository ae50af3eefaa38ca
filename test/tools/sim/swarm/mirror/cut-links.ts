// The network fault between the two clusters of a mirror.

import type { Random } from '../../../../../src/lib/ports.ts'
import type { SimCluster } from '../../cluster.ts'
import { pick } from '../swarm-plan.ts'

/** Cuts the links between one or all brokers of each cluster. Resolves when they have healed. */
export async function cutLinks(cluster: SimCluster, other: SimCluster, random: Random): Promise<void> {
  const { world } = cluster
  const [some, others] = [cluster, other].map(({ brokers }) =>
    pick(random, [brokers, [pick(random, brokers)]]).map(({ name }) => name)
  ) as [string[], string[]]
  const way = pick(random, ['both', 'in', 'out'] as const)
  const ms = random.below(pick(random, [500, 5_000]))
  world.note('nemesis', 'cut', `${some.join()} | ${others.join()} ${way} for ${ms} ms`)
  await world.sleep(ms).finally(cluster.split(some, others, way))
}
