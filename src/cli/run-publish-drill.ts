// Runs the `publish` drill on a temporary cluster behind load balancers, and formats its report.

import { runPublishTrials, type PublishDrillOptions } from '../drill/publish/publish-drill.ts'
import { PUBLISH_VIOLATIONS, type PublishDrillReport } from '../drill/publish/publish-report.ts'
import type { DrillScript } from '../drill/scripts.ts'
import { formatSpread } from '../drill/statistics.ts'
import { systemClock, systemTimers } from '../lib/os/system.ts'
import type { CommandRun } from './command-run.ts'
import { withDrillCluster } from './drill-cluster.ts'
import { checkNginxIsInstalled } from './drill-proxy/nginx.ts'
import { withProxyClients } from './drill-proxy/proxy-clients.ts'
import { startProgress } from './output/progress-bar.ts'
import { keyValueTable } from './output/table.ts'

export function runPublishDrill(
  run: CommandRun,
  script: DrillScript,
  options: Pick<PublishDrillOptions, 'rate' | 'seed' | 'trials'>
): Promise<PublishDrillReport> {
  checkNginxIsInstalled()
  return withDrillCluster(run, { controllers: 1, brokers: 3 }, (cluster, interrupted) =>
    withProxyClients(cluster, async (clients) => {
      run.note(`ready in ${Math.round(cluster.readyMs)} ms; running ${options.trials} trials: ${script.about}`)
      const weir = await run.io.connect({ bootstrap: cluster.bootstrap, timeoutMs: 30_000 })
      const progress = await startProgress({
        total: options.trials,
        what: script.name,
        show: (done) => `${done} trials`,
        terminal: run.io.isErrTerminal,
        nowMs: run.io.nowMs,
        write: run.io.note
      })
      try {
        const trials = runPublishTrials({
          ...options,
          script,
          cluster,
          weir,
          ...clients,
          clock: systemClock(),
          timers: systemTimers(),
          onTrial: (trial, unavailableMs) => progress.update(trial, `unavailable ${Math.round(unavailableMs)} ms`)
        })
        return await Promise.race([trials, interrupted])
      } finally {
        progress.stop()
        await weir.close()
      }
    })
  )
}

export function publishDrillText(report: PublishDrillReport): string {
  const incomplete = Object.entries(report.incompleteCalls).map(([status, count]) => `${count} ${status}`)
  return keyValueTable([
    ['drill', report.drill],
    ['trials', String(report.trials)],
    ['seed', String(report.seed)],
    ['proxies', report.proxies.join(', ')],
    ['round trip of the delayed link', `${report.roundTripMs} ms`],
    ['brokers killed', String(report.kills)],
    ['planned restarts', String(report.plannedRestarts)],
    ['rebalances', String(report.rebalances)],
    ['acknowledged', String(report.acked)],
    ...PUBLISH_VIOLATIONS.map(([key, text]) => [text, String(report[key])] as const),
    ['redelivered to the group', String(report.redeliveredToGroup)],
    ['streams reopened', String(report.reopenedStreams)],
    ['calls', String(report.calls)],
    ['calls that the retry policy repeated', String(report.retriedCalls)],
    ['calls that it did not complete', incomplete.join(', ') || '0'],
    ['unavailable', formatSpread(report.unavailableMs)],
    ['time until the subscribers caught up', formatSpread(report.catchUpMs)],
    ['time until a new member had its partitions', formatSpread(report.joinMs)],
    ...report.notCovered.map((what) => ['not covered', what] as const),
    ['verdict', report.verdict]
  ])
}
