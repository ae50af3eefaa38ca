// Injects random faults into the simulated object store.

import type { Random } from '../../../../../src/lib/ports.ts'
import type { SimCluster } from '../../cluster.ts'
import { STORE_FAULTS, STORE_OPERATIONS, type StoreRequest } from '../../sim-object-store.ts'
import { pick } from '../swarm-plan.ts'

/** The longest time after which a request still takes effect. */
export const STORE_DELAY_MS_MAX = 5_000

/** The fault affects all or some requests, of one or all brokers and operations. Resolves when it has healed. */
export async function runStoreFault({ brokers, network, world }: SimCluster, random: Random): Promise<void> {
  const kind = pick(random, STORE_FAULTS)
  const hosts = pick(random, [brokers, [pick(random, brokers)]]).map(({ name }) => name)
  const operations = pick<readonly string[]>(random, [STORE_OPERATIONS, [pick(random, STORE_OPERATIONS)]])
  const oneIn = pick(random, [1, 1, 3])
  const ms = random.below(pick(random, [1_000, 5_000]))
  const affects = ({ host, operation }: StoreRequest) =>
    hosts.includes(host) && operations.includes(operation) && random.below(oneIn) === 0
  world.note('nemesis', 'bucket', `${kind} for 1 in ${oneIn} of ${operations.join()} by ${hosts.join()} for ${ms} ms`)
  const delayMs = random.below(pick(random, [400, STORE_DELAY_MS_MAX]))
  await world.sleep(ms).finally(network.objectStore.inject({ kind, affects, delayMs }))
}
