// Asks a cluster for its health after the faults, and checks all of its verdicts.

import type { DataLosses } from './checkers/data-losses.ts'
import { findFalseVerdict, type Evidence } from './checkers/verdicts.ts'
import type { SimCluster } from './cluster.ts'

/** A verdict may lag behind the truth until reports have arrived and running operations have finished. */
const TRUE_WITHIN_MS = 15_000

/** See `Evidence` for `incomplete` and `jobs`. */
export async function expectTrueVerdicts(
  cluster: SimCluster,
  losses: DataLosses,
  incomplete: ReadonlySet<string> = new Set(),
  jobs?: Evidence['jobs']
): Promise<void> {
  const { world } = cluster
  const weir = await cluster.connect({ name: `${cluster.prefix}operator` })
  let problem: string | undefined
  const areTrue = async () => {
    const settled = { health: await weir.admin.describeHealth(), incomplete }
    problem = findFalseVerdict({ image: cluster.image!, brokers: cluster.brokers, losses, jobs, settled })
    return problem === undefined
  }
  if (!(await world.until(areTrue, TRUE_WITHIN_MS + cluster.electionDelayMs, 1_000))) world.fail('verdicts', problem!)
  await weir.close()
}
