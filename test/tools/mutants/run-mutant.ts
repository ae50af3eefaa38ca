// Runs seeds against one mutant on all cores, until a seed fails or all seeds have passed.

import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

import { runBatch } from '../../support/batch-run.ts'
import { WorkerPool } from '../../support/worker-pool.ts'
import type { SeedFailure } from '../sim/run-seed.ts'
import { featuresOf, type Mutant } from './mutant.ts'

/** The wall-clock timeout for running one seed. If a seed times out, the mutant counts as detected. */
const SEED_LIMIT_MS = 600_000

/** The worker script of each tool, relative to dist/test/tools. It maps a `MutantTask` to a `MutantOutcome`. */
const WORKERS: Readonly<Record<Mutant['tool'], string>> = {
  cluster: 'sim/worker/main.js',
  swarm: 'sim/worker/main.js',
  raft: 'sim/worker/main.js',
  differential: 'differential/worker/main.js',
  fuzz: 'fuzz/worker/main.js'
}

/** One seed for a worker to run. The worker is started from the build in `tree`, so it imports the mutated code. */
export interface MutantTask {
  readonly simulator: Mutant['tool']
  readonly tree: string
  readonly seed: number
  readonly features: string | undefined
}
export interface MutantOutcome {
  readonly failure: SeedFailure | undefined
}

export interface MutantResult {
  readonly mutant: Mutant
  /** The first seed that detected the mutant, or undefined if no seed did. */
  readonly killedAfter: number | undefined
  readonly seeds: number
  readonly checker: string
  readonly message: string
  readonly seconds: number
}

/** Runs seeds 1 to `seeds` against the build in `tree`. Skips seeds that also fail without the mutant. */
export async function runMutant(mutant: Mutant, tree: string, seeds: number): Promise<MutantResult> {
  let seconds = 0
  for (let first = 1; ;) {
    const result = await runSeeds(mutant, tree, first, seeds)
    seconds += result.seconds
    const seed = result.killedAfter
    if (seed === undefined || (await runSeeds(mutant, '.', seed, seed)).killedAfter === undefined) {
      return { ...result, seconds }
    }
    process.stderr.write(`skipping ${mutant.tool} seed ${seed}: it also fails without mutant ${mutant.id}\n`)
    first = seed + 1
  }
}

async function runSeeds(mutant: Mutant, tree: string, first: number, seeds: number): Promise<MutantResult> {
  const worker = pathToFileURL(resolve(tree, 'dist/test/tools', WORKERS[mutant.tool]))
  const pool = new WorkerPool<MutantTask, MutantOutcome>(worker, SEED_LIMIT_MS)
  const simulator = mutant.tool
  const features = featuresOf(mutant)
  let next = first
  let killer: { readonly seed: number; readonly failure: SeedFailure } | undefined
  try {
    const { seconds } = await runBatch(pool, {
      what: `mutant ${mutant.id}`,
      total: seeds - first + 1,
      next: () => (killer !== undefined || next > seeds ? undefined : { simulator, tree, features, seed: next++ }),
      onOutcome: ({ seed }, answer) => {
        const failure = 'lost' in answer ? { checker: answer.lost, message: answer.why } : answer.result.failure
        // Seeds finish out of order, so keep the lowest failing seed.
        if (failure !== undefined && seed < (killer?.seed ?? Infinity)) killer = { seed, failure }
      }
    })
    return {
      mutant,
      killedAfter: killer?.seed,
      seeds: killer?.seed ?? seeds,
      checker: killer?.failure.checker ?? '',
      message: killer?.failure.message ?? '',
      seconds
    }
  } finally {
    pool.close()
  }
}
