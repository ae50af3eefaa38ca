// Runs the `mirror` drill on two temporary clusters, and formats its report.

import {
  MIRROR_VIOLATIONS,
  runMirrorTrials,
  type MirrorDrillOptions,
  type MirrorDrillReport
} from '../drill/mirror/mirror-drill.ts'
import type { DrillScript } from '../drill/scripts.ts'
import { formatSpread } from '../drill/statistics.ts'
import { systemClock, systemTimers } from '../lib/os/system.ts'
import type { CommandRun } from './command-run.ts'
import { withDrillCluster } from './drill-cluster.ts'
import type { LocalCluster } from './local/local-cluster.ts'
import { startProgress } from './output/progress-bar.ts'
import { keyValueTable } from './output/table.ts'

const CLUSTER = { controllers: 1, brokers: 3 }

export function runMirrorDrill(
  run: CommandRun,
  script: DrillScript,
  options: Pick<MirrorDrillOptions, 'rate' | 'seed' | 'trials'>
): Promise<MirrorDrillReport> {
  const runOn = async (source: LocalCluster, standby: LocalCluster, interruptions: readonly Promise<never>[]) => {
    run.note(
      `ready in ${Math.round(source.readyMs + standby.readyMs)} ms; running ${options.trials} trials: ${script.about}`
    )
    const disconnect = new AbortController()
    const connect = async (cluster: LocalCluster) => ({
      cluster,
      weir: await run.io.connect({ bootstrap: cluster.bootstrap, timeoutMs: 30_000, signal: disconnect.signal })
    })
    const progress = await startProgress({
      total: options.trials,
      what: script.name,
      show: (done) => `${done} trials`,
      terminal: run.io.isErrTerminal,
      nowMs: run.io.nowMs,
      write: run.io.note
    })
    try {
      const trials = runMirrorTrials({
        ...options,
        script,
        source: await connect(source),
        standby: await connect(standby),
        clock: systemClock(),
        timers: systemTimers(),
        onTrial: (trial, unavailableMs) => progress.update(trial, `unavailable ${Math.round(unavailableMs)} ms`)
      })
      return await Promise.race([trials, ...interruptions])
    } finally {
      progress.stop()
      // `weir.close` would wait for the open transaction, which a failed trial never finishes.
      disconnect.abort()
    }
  }
  return withDrillCluster(run, CLUSTER, (source, first) =>
    withDrillCluster(run, CLUSTER, (standby, second) => runOn(source, standby, [first, second]))
  )
}

export function mirrorDrillText(report: MirrorDrillReport): string {
  return keyValueTable([
    ['drill', report.drill],
    ['trials', String(report.trials)],
    ['seed', String(report.seed)],
    ['copied', String(report.copied)],
    ['in transit when the source was killed', String(report.notCopied)],
    ...MIRROR_VIOLATIONS.map(([key, text]) => [text, String(report[key])] as const),
    ['time until the standby accepts writes', formatSpread(report.unavailableMs)],
    ['verdict', report.verdict]
  ])
}
