// Measures failover time with `weir drill`: how long operations stall after a node is killed, paused or isolated.

import { EXIT } from '../../../src/cli/command-run.ts'
import type { DrillReport } from '../../../src/drill/drill-runner.ts'
import type { Spread } from '../../../src/drill/statistics.ts'
import { builtPath } from '../../support/paths.ts'
import { run, tailOf } from '../../system/interop/external-program.ts'
import type { Harness } from './harness.ts'
import type { Measurement } from './measurement.ts'

/** Only stops a hanging drill. */
const TRIAL_MS_MAX = 300_000

/** Returns a benchmark that measures the drill's own stall. `aims` are upper bounds in milliseconds. */
export function stallRow(name: string, aims?: Omit<Spread, 'max'>): (harness: Harness) => Promise<Measurement[]> {
  return async (harness) => {
    const report = await drill(harness, name)
    return percentiles(report, 'unavailable', report.unavailableMs, aims)
  }
}

export async function killControllerRow(harness: Harness): Promise<Measurement[]> {
  const report = await drill(harness, 'kill-controller')
  return [
    ...percentiles(report, 'next metadata commit', report.metadataCommitMs, { p50: 350, p99: 900 }),
    { figure: 'longest gap between acknowledgments', value: report.unavailableMs.max, unit: 'ms', aim: { most: 50 } }
  ]
}

export async function queueDrillRow(harness: Harness): Promise<Measurement[]> {
  const report = await drill(harness, 'queue')
  return [
    ...percentiles(report, 'worker killed', report.queue?.workerKillMs),
    ...percentiles(report, 'leader killed', report.queue?.leaderKillMs),
    ...percentiles(report, 'coordinator killed', report.queue?.coordinatorKillMs)
  ]
}

/** The times of a failed drill are reported too, together with the reason. */
function percentiles(report: DrillReport, what: string, times?: Spread, aims?: Omit<Spread, 'max'>): Measurement[] {
  const { acked, ackedLost, drill: name, reason, trials } = report
  return (['p50', 'p99'] as const).map((percentile) => ({
    figure: `${what}, ${percentile} of ${trials}`,
    key: `${what} ${percentile}`,
    value: times?.[percentile],
    unit: 'ms',
    rounds: trials,
    ...(aims && { aim: { most: aims[percentile] } }),
    note: reason === undefined ? `${acked} acknowledged, ${ackedLost} lost` : `FAILED: ${reason}`,
    ...(reason !== undefined && { remark: `The drill \`${name}\` failed: ${reason}.` })
  }))
}

async function drill({ options: { trials } }: Harness, name: string): Promise<DrillReport> {
  const args = [builtPath('src/cli/main.ts'), 'drill', name, '--trials', String(trials), '--format', 'json']
  const ended = await run(process.execPath, args, { timeoutMs: trials * TRIAL_MS_MAX })
  if (ended.code !== EXIT.success && ended.code !== EXIT.checkFailed) throw new Error(tailOf(ended))
  return JSON.parse(ended.out) as DrillReport
}
