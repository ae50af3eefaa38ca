// Runs one seed of the cluster, swarm or Raft simulator, against either this build or a mutated copy.

import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

import type { runRaftSeed } from '../raft-sim/raft-world.ts'
import type { SimReport, simulate, SimulateOptions } from './simulate.ts'
import type { FeatureUse } from './swarm/features.ts'

/** Importing this type from the swarm would keep the plain simulator from compiling without the broker's features. */
type SimulateSwarm = (seed: number, options: SimulateOptions & { readonly features?: string }) => Promise<SimReport>

export interface SeedTask {
  readonly simulator: 'cluster' | 'swarm' | 'raft'
  /** The root directory of the build: `.`, or the mutated copy. */
  readonly tree: string
  readonly seed: number
  /**
   * The run length in virtual milliseconds (cluster simulator) or steps (Raft simulator). Undefined for the default.
   */
  readonly length?: number | undefined
  /** The script steps to run in the cluster simulator, or undefined to run all steps. */
  readonly only?: readonly string[] | undefined
  /** The swarm features to force on or off; see `parseFeatures`. */
  readonly features?: string | undefined
  /** Whether to return a trace. */
  readonly traced?: boolean
}

export interface SeedFailure {
  readonly checker: string
  readonly message: string
}

/** The result of simulating one seed. It is serializable, so that a worker process can return it. */
export interface SeedOutcome {
  /** A fingerprint of the run, for detecting nondeterminism. */
  readonly hash: string
  readonly virtualMs: number
  /** The number of acknowledged records. Like `faults`, it is always 0 for the Raft simulator. */
  readonly acknowledged: number
  readonly faults: number
  /** The number of times that each rare state was reached. */
  readonly coverage: Readonly<Record<string, number>>
  readonly featureUse?: FeatureUse | undefined
  /** A one-line summary of the run. */
  readonly summary: string
  readonly failure: SeedFailure | undefined
  /** The script steps that were executed. Empty unless the run failed. */
  readonly steps: readonly string[]
  readonly trace: string
}

export function runSeed(task: SeedTask): Promise<SeedOutcome> {
  return task.simulator === 'raft' ? runRaft(task) : runCluster(task)
}

async function load<T>({ tree }: SeedTask, file: string): Promise<T> {
  return (await import(pathToFileURL(resolve(tree, 'dist/test/tools', file)).href)) as T
}

async function runCluster(task: SeedTask): Promise<SeedOutcome> {
  const run =
    task.simulator === 'swarm'
      ? (await load<{ readonly simulateSwarm: SimulateSwarm }>(task, 'sim/swarm/simulate-swarm.js')).simulateSwarm
      : (await load<{ readonly simulate: typeof simulate }>(task, 'sim/simulate.js')).simulate
  const report = await run(task.seed, {
    ...(task.length === undefined ? {} : { totalMs: task.length }),
    ...(task.only === undefined ? {} : { only: task.only }),
    ...(task.features === undefined ? {} : { features: task.features }),
    keepTrace: task.traced === true ? 100_000 : 1
  })
  const { acknowledged, faults, hash, diagram, coverage, steps, violation, virtualMs } = report
  const stack = violation?.cause instanceof Error ? `\n${violation.cause.stack ?? ''}` : ''
  return {
    hash,
    virtualMs,
    acknowledged,
    faults,
    coverage,
    featureUse: report.featureUse,
    summary: summaryOf(report),
    trace: task.traced === true ? diagram : '',
    ...(violation === undefined
      ? { failure: undefined, steps: [] }
      : { failure: { checker: violation.checker, message: `${violation.message}${stack}` }, steps })
  }
}

function summaryOf({ acknowledged, errors, events, faults, reads, sent, virtualMs }: SimReport): string {
  const rejections = Object.entries(errors)
    .map(([name, count]) => `, ${name}×${count}`)
    .join('')
  return (
    `${(virtualMs / 1000).toFixed(1)} virtual s, ${events} events, ${faults} faults, ` +
    `${acknowledged} of ${sent} acknowledged, ${reads} reads${rejections}`
  )
}

async function runRaft(task: SeedTask): Promise<SeedOutcome> {
  const module = await load<{ readonly runRaftSeed: typeof runRaftSeed }>(task, 'raft-sim/raft-world.js')
  const { failure, coverage, trace } = await module.runRaftSeed(task.seed, task.length)
  const counts = Object.fromEntries(coverage)
  return {
    hash: JSON.stringify(counts),
    virtualMs: 0,
    acknowledged: 0,
    faults: 0,
    coverage: counts,
    steps: [],
    trace: [...trace, failure?.stack ?? ''].join('\n'),
    summary: Object.entries(counts)
      .map(([state, times]) => `${state} ${times}`)
      .join(', '),
    failure: failure === undefined ? undefined : { checker: 'raft', message: failure.message }
  }
}
