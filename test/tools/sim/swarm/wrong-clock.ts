// Sets the clock of one machine wrong by seconds or years, at boot or later, and sometimes corrects it.

import type { Random } from '../../../../src/lib/ports.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const ERRORS_MS = [3_000, 30_000, 86_400_000, 365 * 86_400_000, 20 * 365 * 86_400_000]

/** Call it before the nodes start. The last error stays until the end of the run. */
export function setClockWrong(swarm: Swarm): void {
  const { cluster, plan, world } = swarm
  const first = plan.script.randomFor('wrong-clock boot')
  const { machineId } = pick(first, cluster.nodes).clock
  const setError = (random: Random, step: string) => {
    const errorMs = random.below(4) === 0 ? 0 : pick(random, ERRORS_MS) * pick(random, [-1, 1])
    const nodes = [...cluster.machines.values()].filter(({ clock }) => clock.machineId === machineId)
    for (const { clock } of nodes) clock.errorMs = errorMs
    world.note('nemesis', step, `${nodes.map(({ name }) => name).join(' ')} ${errorMs} ms`)
    if (errorMs !== 0) swarm.used('wrong clock')
    return Promise.resolve()
  }
  if (plan.script.take('wrong-clock boot')) void setError(first, 'wrong-clock boot')
  swarm.start('wrong-clock', () => swarm.repeat('wrong-clock', 6_000, setError))
}
