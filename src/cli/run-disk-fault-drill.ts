// Runs the `disk-fault` drill on a temporary cluster, and formats its report.

import { cpSync, lstatSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { groupBy } from '../client/diagnosis/findings.ts'
import {
  DISK_FAULT_BROKER_CONFIG,
  DISK_FAULT_CONTROLLER_CONFIG,
  DiskFaultDrill,
  type DiskFaultReport
} from '../drill/disk-fault/disk-fault-drill.ts'
import type { MatrixCell } from '../drill/disk-fault/fault-matrix.ts'
import { FAULTS } from '../drill/disk-fault/file-faults.ts'
import type { DrillScript } from '../drill/scripts.ts'
import { formatSpread } from '../drill/statistics.ts'
import { systemClock, systemTimers } from '../lib/os/system.ts'
import type { CommandRun } from './command-run.ts'
import { withDrillCluster } from './drill-cluster.ts'
import type { LocalCluster } from './local/local-cluster.ts'
import { changeDisk, readDisk, readFile } from './local/node-files.ts'
import { startProgress } from './output/progress-bar.ts'
import { keyValueTable, table } from './output/table.ts'

const CLUSTER = {
  controllers: 1,
  brokers: 3,
  brokerConfig: DISK_FAULT_BROKER_CONFIG,
  controllerConfig: DISK_FAULT_CONTROLLER_CONFIG
}
/** Bounds a run without `--trials`. The whole matrix needs far fewer trials. */
const TRIALS_MAX = 500

/** If `trials` is undefined, the drill covers the whole matrix. */
export function runDiskFaultDrill(
  run: CommandRun,
  { about, limitMs, name }: DrillScript,
  { seed, trials }: { readonly seed: number; readonly trials: number | undefined }
): Promise<DiskFaultReport> {
  return withDrillCluster(run, CLUSTER, async (cluster, interrupted) => {
    const extent = trials === undefined ? 'the whole matrix' : `up to ${trials} trials`
    run.note(`ready in ${Math.round(cluster.readyMs)} ms; running ${extent}: ${about}`)
    const disconnect = new AbortController()
    const weir = await run.io.connect({ bootstrap: cluster.bootstrap, timeoutMs: 30_000, signal: disconnect.signal })
    const progress = await startProgress({
      total: trials,
      what: name,
      show: (done) => `${done} trials`,
      terminal: run.io.isErrTerminal,
      nowMs: run.io.nowMs,
      write: run.io.note
    })
    const drill = new DiskFaultDrill({
      cluster,
      weir,
      seed,
      limitMs,
      trials: trials ?? TRIALS_MAX,
      clock: systemClock(),
      timers: systemTimers(),
      readDisk: ({ id }) => readDisk(cluster.brokers[id - 1]!),
      readFile: ({ id }, path) => readFile(cluster.brokers[id - 1]!, path),
      changeDisk: ({ id }, change) => {
        changeDisk(cluster.brokers[id - 1]!, change)
      },
      onTrial: (trial, cells) => {
        progress.update(trial, `${coverage(cells)} cells`)
      }
    })
    try {
      const report = await Promise.race([drill.run(), interrupted])
      if (report.verdict === 'red') run.note(`the data and logs of the nodes are in ${await preserveFiles(cluster)}`)
      return report
    } finally {
      progress.stop()
      // `weir.close` would wait for open transactions, which a failed trial never finishes.
      disconnect.abort()
    }
  })
}

async function preserveFiles(cluster: LocalCluster): Promise<string> {
  cluster.killAll()
  await Promise.all([...cluster.controllers, ...cluster.brokers].map(({ exited }) => exited))
  const dir = mkdtempSync(join(tmpdir(), 'weir-disk-fault-'))
  cpSync(cluster.data, dir, { recursive: true, filter: (path) => !lstatSync(path).isSocket() })
  return dir
}

function coverage(cells: readonly MatrixCell[]): string {
  return `${cells.filter(({ trial }) => trial !== undefined).length}/${cells.length}`
}

function matrixTable(cells: readonly MatrixCell[]): string {
  return table(
    ['file', ...FAULTS],
    groupBy(cells, ({ file }) => file).map((row) => [
      row[0]!.file,
      ...FAULTS.map((fault) => coverage(row.filter((cell) => cell.fault === fault)))
    ])
  )
}

function unappliedTable({ cells, complete }: DiskFaultReport): readonly string[] {
  const unapplied = cells.filter(({ reason, trial }) => trial === undefined && (complete || reason !== undefined))
  const rows = groupBy(unapplied, ({ file, reason }) => `${file} ${reason}`).map((group) => [
    group[0]!.file,
    [...new Set(group.map(({ fault }) => fault))].join(', '),
    group.length,
    group[0]!.reason ?? 'the file existed at too few stops'
  ])
  return rows.length === 0 ? [] : [table(['not applied to', 'faults', 'cells', 'reason'], rows)]
}

function lastTrialTable({ history, verdict }: DiskFaultReport): readonly string[] {
  const last = history.at(-1)
  if (verdict === 'green' || last === undefined) return []
  return [
    keyValueTable([
      ['last stop', last.stop],
      ['lagging broker', String(last.laggingBroker ?? 'none')],
      ['restart order', last.restartOrder.join(', ')],
      ...last.faults.map((fault) => ['fault', fault] as const)
    ])
  ]
}

export function diskFaultText(report: DiskFaultReport): string {
  const summary = keyValueTable([
    ['drill', report.drill],
    ['trials', String(report.trials)],
    ['seed', String(report.seed)],
    ['faulty broker', String(report.faultyBroker)],
    ['cells covered', `${coverage(report.cells)} (${report.complete ? 'complete run' : 'partial run'})`],
    ['acknowledged', String(report.acked)],
    ['acknowledged but lost', String(report.ackedLost)],
    ['aborted', String(report.aborted)],
    ['aborted but visible', String(report.abortedVisible)],
    ['corrupt', String(report.corrupt)],
    ['group offsets lost', String(report.groupOffsetsLost)],
    ['time from restart to healed', formatSpread(report.healedMs)],
    ['verdict', report.verdict]
  ])
  return [matrixTable(report.cells), ...unappliedTable(report), ...lastTrialTable(report), summary].join('\n')
}
