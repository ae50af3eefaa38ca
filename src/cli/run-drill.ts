// Runs `weir drill`: starts a temporary cluster, runs a fault injection script under load, and prints the verdict.

import { tmpdir } from 'node:os'

import { nearest } from '../lib/base/spelling.ts'
import { chooseVolume } from '../drill/disk-full.ts'
import { runDrill, type DrillOptions, type DrillReport } from '../drill/drill-runner.ts'
import { ORDERED_LOCK_MS } from '../drill/ordered-jobs.ts'
import type { QueueVerdict } from '../drill/queue-drill.ts'
import { DRILLS, type DrillScript } from '../drill/scripts.ts'
import { formatSpread } from '../drill/statistics.ts'
import { WRONG_CLOCK_BROKER_CONFIG } from '../drill/wrong-clock.ts'
import { nodeDisk } from '../lib/os/node-disk.ts'
import { systemClock, systemTimers } from '../lib/os/system.ts'
import { BrokerProxies } from './local/broker-proxies.ts'
import { CLOCK_PRELOAD, setClockError } from './drill-clock/node-clocks.ts'
import { startDrillMember, startTwoQueueWorker } from './drill-member/start.ts'
import { withDrillCluster } from './drill-cluster.ts'
import type { LocalCluster } from './local/local-cluster.ts'
import type { BucketOptions } from './parse-bucket.ts'
import { UsageError } from './parse.ts'
import { diskFaultText, runDiskFaultDrill } from './run-disk-fault-drill.ts'
import { mirrorDrillText, runMirrorDrill } from './run-mirror-drill.ts'
import { publishDrillText, runPublishDrill } from './run-publish-drill.ts'
import { damageDrillText, restoreDrillText, runDamageDrill, runRestoreDrill } from './run-restore-drill.ts'
import { olderRelease, runSeparateTrials, upgradableNodes, UPGRADE_CONTROLLER_CONFIG } from './run-upgrade-drill.ts'
import { startProgress } from './output/progress-bar.ts'
import { EXIT, type ExitCode, type CommandRun } from './command-run.ts'
import { keyValueTable, table } from './output/table.ts'

const MIB = 1024 * 1024
/** Volumes that the disk-full drill can fill without root privileges. /dev/shm is preferred as it is rarely used. */
const VOLUME_CANDIDATES = [
  { dir: '/dev/shm', marginBytes: 64 * MIB },
  { dir: tmpdir(), marginBytes: 256 * MIB }
]

export interface DrillCommandOptions extends BucketOptions {
  readonly trials: number
  /** False if `trials` is the default. */
  readonly hasTrials: boolean
  readonly seed: number
  readonly rate: number
  /** The package directory of the older release. */
  readonly from?: string
  readonly damage?: boolean
}

export async function drill(run: CommandRun, name: string, options: DrillCommandOptions): Promise<ExitCode> {
  if (name === 'list') {
    const drills = DRILLS.map(({ name: drillName, about, limitMs }) => ({ name: drillName, about, limitMs }))
    await run.print({ drills }, () =>
      table(
        ['drill', 'description', 'p99 limit (ms)'],
        drills.map(({ name: drillName, about, limitMs }) => [drillName, about, String(limitMs)])
      )
    )
    return EXIT.success
  }
  const script = scriptOf(name)
  if (options.from !== undefined && script.upgrades !== true) {
    throw new UsageError(`--from does not apply to ${script.name}`, 'use it only with the rolling-upgrade drill')
  }
  if (options.damage === true) {
    if (script.restores !== true || options.hasTrials)
      throw new UsageError('--damage applies only to the restore drill, without --trials', 'omit --damage')
    return conclude(run, await runDamageDrill(run, script, options), damageDrillText)
  }
  if (script.restores === true) return conclude(run, await runRestoreDrill(run, script, options), restoreDrillText)
  if ((options.bucket ?? options.endpoint) !== undefined)
    throw new UsageError(`--bucket and --endpoint do not apply to ${script.name}`, 'use them with the restore drill')
  if (script.mirrors === true) return conclude(run, await runMirrorDrill(run, script, options), mirrorDrillText)
  if (script.usesProxy === true) return conclude(run, await runPublishDrill(run, script, options), publishDrillText)
  if (script.changesFiles !== true) return conclude(run, await runScript(run, script, options), reportText)
  const trials = options.hasTrials ? options.trials : undefined
  return conclude(run, await runDiskFaultDrill(run, script, { seed: options.seed, trials }), diskFaultText)
}

async function conclude<Report extends Pick<DrillReport, 'verdict' | 'reason'>>(
  run: CommandRun,
  report: Report,
  textOf: (report: Report) => string
): Promise<ExitCode> {
  await run.print(report, () => textOf(report))
  if (report.verdict === 'red') run.note(`drill failed: ${report.reason}`)
  return report.verdict === 'green' ? EXIT.success : EXIT.checkFailed
}

function scriptOf(name: string): DrillScript {
  const script = DRILLS.find((one) => one.name === name)
  if (script !== undefined) return script
  const near = nearest(
    DRILLS.map((one) => one.name),
    name
  )
  throw new UsageError(
    `unknown drill ${name}`,
    near === undefined ? 'list drills with `weir drill list`' : `did you mean ${near}?`
  )
}

function runScript(run: CommandRun, script: DrillScript, options: DrillCommandOptions): Promise<DrillReport> {
  if (script.upgrades !== true) return runOnTemporaryCluster(run, script, options)
  const from = olderRelease(options.from)
  return runSeparateTrials(options, (seed, trial) => {
    run.note(`cluster ${trial} of ${options.trials}, seed ${seed}`)
    return runOnTemporaryCluster(run, script, { ...options, from, seed, trials: 1 })
  })
}

async function runOnTemporaryCluster(
  run: CommandRun,
  script: DrillScript,
  options: DrillCommandOptions
): Promise<DrillReport> {
  const volume = script.fillsDisk === true ? await chooseVolume(nodeDisk(), VOLUME_CANDIDATES) : undefined
  const proxies = script.isolatesLeader === true ? await BrokerProxies.listen(3) : undefined
  const clusterOptions = {
    controllers: script.replacesControllers === true ? 1 : 3,
    brokers: 3 + (script.spareBrokers ?? 0),
    ...(options.from !== undefined && { release: options.from, controllerConfig: UPGRADE_CONTROLLER_CONFIG }),
    ...(script.usesQueue && {
      controllerConfig: { 'group.share.min.record.lock.duration.ms': String(ORDERED_LOCK_MS) }
    }),
    ...(script.shiftsClocks && { preload: CLOCK_PRELOAD, brokerConfig: WRONG_CLOCK_BROKER_CONFIG }),
    ...(proxies && { advertised: proxies.addresses }),
    ...(volume === undefined
      ? {}
      : {
          temporaryRoot: volume.dir,
          brokerConfig: { 'log.min.free.bytes': String(volume.limitBytes) }
        })
  }
  return withDrillCluster(run, clusterOptions, async (cluster, interrupted) => {
    proxies?.forwardTo(cluster.brokers)
    const progress = await startProgress({
      total: options.trials,
      what: script.name,
      show: (done) => `${done} trials`,
      terminal: run.io.isErrTerminal,
      nowMs: run.io.nowMs,
      write: run.io.note
    })
    const onTrial = (trial: number, unavailableMs: number) => {
      progress.update(trial, `${script.flipsBits ? 'repaired after' : 'unavailable'} ${Math.round(unavailableMs)} ms`)
    }
    try {
      run.note(`ready in ${Math.round(cluster.readyMs)} ms; running ${options.trials} trials: ${script.about}`)
      const trials = runTrials(run, {
        script,
        ...options,
        cluster,
        onTrial,
        ...(script.replacesControllers && { replaceable: cluster }),
        disk: nodeDisk(),
        ...(options.from !== undefined && { upgradable: upgradableNodes(cluster, options.from) }),
        ...(script.shiftsClocks && { setClockError }),
        ...(proxies && { network: proxies }),
        startMember: (topic, group, report) => startDrillMember(cluster.bootstrap, topic, group, report),
        startWorker: (topic, group, report) => startTwoQueueWorker(cluster.bootstrap, topic, group, report),
        ...(volume === undefined ? {} : { volume })
      })
      return await Promise.race([trials, interrupted])
    } finally {
      progress.stop()
      proxies?.close()
    }
  })
}

async function runTrials(
  run: CommandRun,
  drillOptions: Omit<DrillOptions, 'weir' | 'clock' | 'timers'> & { readonly cluster: LocalCluster }
): Promise<DrillReport> {
  const weir = await run.io.connect({ bootstrap: drillOptions.cluster.bootstrap, timeoutMs: 30_000 })
  try {
    return await runDrill({ ...drillOptions, weir, clock: systemClock(), timers: systemTimers() })
  } finally {
    await weir.close()
  }
}

function measurementName({ replacement, rot }: DrillReport): string {
  if (replacement !== undefined) return 'metadata outage during a change without a kill'
  return rot === undefined ? 'unavailable' : 'time from restart to repair'
}

function queueRows({ ordered, rollingRestart, ...queue }: QueueVerdict): readonly (readonly [string, string])[] {
  return [
    ['never processed', String(queue.unprocessed)],
    ['processed again', String(queue.processedAgain)],
    ['accepted twice', String(queue.acceptedTwice)],
    ['crashed workers', String(queue.crashed)],
    ['ordered jobs', String(ordered.jobs)],
    ['ordered jobs never processed', String(ordered.unprocessed)],
    ['out of key order', String(ordered.outOfOrder)],
    ['overlapping within a key', String(ordered.overlapping)],
    ['delayed jobs', String(ordered.delayed)],
    ['started early', String(ordered.early)],
    ['long jobs in a rolling restart', String(rollingRestart.jobs)],
    ['long jobs started again', String(rollingRestart.startedAgain)],
    ['long jobs unfinished', String(rollingRestart.unfinished)],
    ['redelivery after a worker was killed', formatSpread(queue.workerKillMs)],
    ['stall after a leader was killed', formatSpread(queue.leaderKillMs)],
    ['stall after the coordinator was killed', formatSpread(queue.coordinatorKillMs)]
  ]
}

function reportText(report: DrillReport): string {
  const { unavailableMs, metadataCommitMs, restartMs } = report
  return keyValueTable([
    ['drill', report.drill],
    ['trials', String(report.trials)],
    ['seed', String(report.seed)],
    ['acknowledged', String(report.acked)],
    ['acknowledged but lost', String(report.ackedLost)],
    ['duplicated', String(report.duplicated)],
    ['reordered', String(report.reordered)],
    ['corrupt', String(report.corrupt)],
    ['failed sends', String(report.failed)],
    ...(report.group === undefined
      ? []
      : [
          ['never consumed', String(report.group.unread)] as const,
          ['redelivered', String(report.group.readAgain)] as const,
          ['crashed members', String(report.group.crashed)] as const,
          ['committed offset regressions', String(report.group.wentBack)] as const
        ]),
    ...(report.queue === undefined ? [] : queueRows(report.queue)),
    ...(report.copy === undefined
      ? []
      : [
          ['lost when copied to a second topic', String(report.copy.ackedLost)] as const,
          ['duplicated when copied to a second topic', String(report.copy.duplicated)] as const,
          ['reordered when copied to a second topic', String(report.copy.reordered)] as const
        ]),
    ...(report.replacement === undefined
      ? []
      : [
          ['controllers added or removed', String(report.replacement.changes)] as const,
          ['controllers killed during a change', String(report.replacement.kills)] as const,
          ['changes with a wrong result', String(report.replacement.wrongVoters)] as const,
          ['metadata changes lost', String(report.replacement.metadataLost)] as const
        ]),
    ...(report.upgrade === undefined
      ? []
      : [
          ['restarts with the other release', String(report.upgrade.switches)] as const,
          ['nodes killed', String(report.upgrade.kills)] as const,
          ['upgrades finalized', String(report.upgrade.finalized)] as const,
          ['finalizations allowed too early', String(report.upgrade.finalizedEarly)] as const
        ]),
    ...(report.scale === undefined
      ? []
      : [
          ['moves in progress at the kills', String(report.scale.movesInterrupted)] as const,
          ['uneven results', String(report.scale.uneven)] as const
        ]),
    ...(report.rot === undefined
      ? []
      : [
          ['bits flipped', String(report.rot.flipped)] as const,
          ['found and repaired', String(report.rot.repaired)] as const,
          ['trials where a consumer saw corruption', String(report.rot.served)] as const,
          ['consumer error with all replicas corrupt', report.rot.withoutGoodCopy] as const
        ]),
    ...(report.isolation === undefined ? [] : [['unstable partitions', String(report.isolation.unstable)] as const]),
    ...(report.clocks === undefined
      ? []
      : [
          ['committed offsets lost', String(report.clocks.offsetsLost)] as const,
          ['clocks misreported by health', String(report.clocks.misreported)] as const
        ]),
    [measurementName(report), formatSpread(unavailableMs)],
    ...(metadataCommitMs === undefined
      ? []
      : [['time from fault to metadata commit', formatSpread(metadataCommitMs)] as const]),
    ...(restartMs === undefined ? [] : [['time from restart to ready', formatSpread(restartMs)] as const]),
    ['verdict', report.verdict]
  ])
}
