// Gives two nodes each other's IP address while DNS lags behind. A connection that is opened in that time leads to the
// wrong node until it is closed, also after DNS has caught up. Kafka listeners keep their addresses, because the Kafka
// protocol does not let a client find out which broker it has reached.

import type { FaultPhase } from '../fault-actions.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const SWAPS = 2
const LAG_MS = [300, 1_000, 3_000]

/** Runs beside the random faults. */
export async function swapAddresses(swarm: Swarm, phase: FaultPhase): Promise<void> {
  const { cluster, plan, world } = swarm
  for (let round = 0; round < SWAPS; round++) {
    const step = `swap ${round}`
    const random = plan.script.randomFor(step)
    await world.sleep(random.below(Math.ceil(plan.faultsMs / SWAPS)))
    if (phase.hasEnded || !plan.script.take(step)) continue
    const candidates = pick(random, [cluster.brokers, cluster.brokers, cluster.controllers, cluster.nodes])
    const first = pick(random, candidates)
    const others = candidates.filter((node) => node !== first)
    if (others.length === 0) continue
    const second = pick(random, others)
    const lagMs = pick(random, LAG_MS)
    world.note('nemesis', step, `${first.name} and ${second.name} swap addresses, and DNS lags by ${lagMs} ms`)
    phase.undoAfter(lagMs, cluster.network.swapAddresses(first.config.listen, second.config.listen))
    swarm.used('swapped addresses')
  }
}
