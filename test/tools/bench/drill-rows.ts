// Measures failover time, which is the time without acknowledgments after a node is killed or paused.

import { connect } from '../../../src/client/index.ts'
import { runDrill, type DrillReport } from '../../../src/drill/drill-runner.ts'
import { DRILLS } from '../../../src/drill/scripts.ts'
import { nodeDisk } from '../../../src/lib/os/node-disk.ts'
import { systemClock, systemTimers } from '../../../src/lib/os/system.ts'
import type { Measurement } from './measurement.ts'
import type { Harness } from './harness.ts'

const RATE = 1_000
const SEED = 1
const TIMEOUT_MS = 30_000

interface Expected {
  readonly p50: number
  readonly p99: number
}

export async function killLeaderRow(harness: Harness): Promise<Measurement[]> {
  return gapLines(await drill(harness, 'kill-leader'), { p50: 300, p99: 800 })
}

export async function killFollowerRow(harness: Harness): Promise<Measurement[]> {
  return gapLines(await drill(harness, 'kill-follower'), { p50: 300, p99: 800 })
}

export async function pauseLeaderRow(harness: Harness): Promise<Measurement[]> {
  return gapLines(await drill(harness, 'pause-leader'), { p50: 1_000, p99: 1_800 })
}

export async function killControllerRow(harness: Harness): Promise<Measurement[]> {
  const report = await drill(harness, 'kill-controller')
  return [
    {
      figure: 'kill-controller: time to the next metadata commit, p50',
      value: report.metadataCommitMs?.p50,
      unit: 'ms',
      aim: { most: 350 }
    },
    { figure: '  p99', value: report.metadataCommitMs?.p99, unit: 'ms', aim: { most: 900 } },
    {
      figure: '  longest gap between acknowledgments',
      value: report.unavailableMs.max,
      unit: 'ms',
      aim: { most: 50 },
      note: formatCorrectness(report)
    }
  ]
}

function gapLines(report: DrillReport, { p50, p99 }: Expected): Measurement[] {
  const { unavailableMs } = report
  return [
    {
      figure: `${report.drill}: unavailable, p50`,
      value: unavailableMs.p50,
      unit: 'ms',
      aim: { most: p50 }
    },
    {
      figure: `  p99 of ${report.trials}`,
      value: unavailableMs.p99,
      unit: 'ms',
      aim: { most: p99 },
      note: formatCorrectness(report)
    }
  ]
}

/** Formats the record counts of a failover drill. "LOST" is in capitals, because data loss matters more than timing. */
function formatCorrectness({ acked, ackedLost, duplicated, reordered, corrupt, failed }: DrillReport): string {
  const wrong = [
    [ackedLost, 'LOST'],
    [duplicated, 'duplicated'],
    [reordered, 'reordered'],
    [corrupt, 'corrupt'],
    [failed, 'failed']
  ] as const
  const found = wrong.filter(([count]) => count > 0).map(([count, what]) => `${count} ${what}`)
  return `${acked} acknowledged, ${found.length === 0 ? 'none lost' : found.join(', ')}`
}

/** Runs a failover drill on a new cluster. */
async function drill(harness: Harness, name: string): Promise<DrillReport> {
  const script = DRILLS.find((one) => one.name === name)
  if (script === undefined) throw new Error(`unknown drill ${name}`)
  const cluster = await harness.newCluster()
  try {
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: TIMEOUT_MS })
    try {
      return await runDrill({
        script,
        trials: harness.options.trials,
        seed: SEED,
        rate: RATE,
        cluster,
        weir,
        clock: systemClock(),
        timers: systemTimers(),
        disk: nodeDisk(),
        onTrial: (trial, unavailableMs) => {
          harness.options.report(`${name} ${trial}: unavailable ${Math.round(unavailableMs)} ms`)
        }
      })
    } finally {
      await weir.close()
    }
  } finally {
    cluster.killAll()
    await cluster.close()
  }
}
