// Runs the `rolling-upgrade` drill. Each trial needs a new cluster, because a finalized upgrade cannot be undone.

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'

import { combineReports } from '../drill/combined-report.ts'
import type { DrillReport } from '../drill/drill-runner.ts'
import type { UpgradableNode } from '../drill/rolling-upgrade.ts'
import type { LocalCluster } from './local/local-cluster.ts'
import { entryOf } from './local/local-node.ts'
import { UsageError } from './parse.ts'

const FROM_HINT =
  'pass the directory of an installed package or a built checkout of the older release, such as old/node_modules/weir'

/** Frequent snapshots make each release start from snapshots that the other one has written. */
export const UPGRADE_CONTROLLER_CONFIG = { 'raft.snapshot.entries': '20' }

/** Returns the absolute path of the older release. Throws UsageError if `from` is not such a release. */
export function olderRelease(from: string | undefined): string {
  if (from === undefined) throw new UsageError('the rolling-upgrade drill needs --from', FROM_HINT)
  const root = resolve(from)
  for (const kind of ['controller', 'broker'] as const) {
    const entry = entryOf(kind, root)
    if (!existsSync(entry)) throw new UsageError(`--from ${from}: ${entry} does not exist`, FROM_HINT)
    if (entry === entryOf(kind)) throw new UsageError(`--from ${from} is this release`, FROM_HINT)
  }
  return root
}

export function upgradableNodes({ brokers, controllers }: LocalCluster, older: string): readonly UpgradableNode[] {
  return [...controllers, ...brokers].map((node) => ({
    kind: node.kind,
    id: node.id,
    restart: async (signal, release) => {
      node.kill(signal)
      await node.exited
      node.release = release === 'older' ? older : undefined
      await node.start()
      await node.ready()
    }
  }))
}

/** Runs `runTrial` for consecutive seeds, so that `--seed` with `--trials 1` repeats the choices of any one trial. */
export async function runSeparateTrials(
  { seed, trials }: { readonly seed: number; readonly trials: number },
  runTrial: (seed: number, trial: number) => Promise<DrillReport>
): Promise<DrillReport> {
  const reports: DrillReport[] = []
  for (let index = 0; index < trials; index++) reports.push(await runTrial((seed + index) % 2 ** 32, index + 1))
  return combineReports(reports)
}
