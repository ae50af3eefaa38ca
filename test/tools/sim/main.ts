// The entry point of the cluster simulator. The environment variable SEED sets the first seed, and RUNS sets the number
// of seeds to run. `main.js shrink` minimizes a failing run. README.md describes the other variables.

import { mkdirSync, writeFileSync } from 'node:fs'

import { featuresOf } from '../mutants/mutant.ts'
import { MUTANTS } from '../mutants/mutants.ts'
import { plant } from '../mutants/plant.ts'
import { caseText, type SimCase } from './sim-case.ts'
import { runSeedBatch } from './seed-batch.ts'
import { runSeed } from './run-seed.ts'
import { parseSteps } from './script.ts'
import { shrinkCase } from './shrink-case.ts'

const DIR = '.cache/sim'
/** The maximum number of diagram rows to print. The full diagram is written to a file. */
const LINES_MAX = 150

function numberOf(name: string): number | undefined {
  const text = process.env[name]
  return text === undefined || text === '' ? undefined : Number(text)
}

function treeOf({ mutant, simulator }: SimCase): string {
  if (mutant === undefined) return '.'
  const found = MUTANTS.find(({ id, tool }) => id === mutant && tool === simulator)
  if (found === undefined) throw new Error(`unknown mutant ${mutant} for the ${simulator} simulator`)
  return plant(found)
}

async function one(what: SimCase, tree: string): Promise<boolean> {
  const { simulator, seed, ms, steps, features } = what
  const { failure, hash, summary, trace } = await runSeed({
    simulator,
    tree,
    seed,
    length: ms,
    only: steps,
    features,
    traced: true
  })
  mkdirSync(DIR, { recursive: true })
  const file = `${DIR}/${simulator === 'swarm' ? 'swarm' : 'seed'}-${seed}.txt`
  writeFileSync(file, trace)
  const lines = trace.trimEnd().split('\n')
  if (lines.length > LINES_MAX) console.log(`… ${lines.length - LINES_MAX} earlier lines are in ${file}`)
  console.log([lines[0], ...lines.slice(1).slice(-LINES_MAX)].join('\n'))
  console.log(`\nseed ${seed}: ${failure === undefined ? 'ok' : 'FAILED'}, ${summary}`)
  if (failure !== undefined) console.log(failure.message)
  console.log(`trace hash ${hash}; the diagram is in ${file}`)
  if (failure !== undefined && steps === undefined)
    console.log(`to minimize the failure, run: make sim-shrink ${caseText(what)}`)
  return failure === undefined
}

const given = process.env['STEPS'] ?? ''
const planted = MUTANTS.find(({ id }) => id === numberOf('MUTANT'))
const what: SimCase = {
  simulator: process.env['SWARM'] === '1' ? 'swarm' : 'cluster',
  seed: numberOf('SEED') ?? 1,
  ms: numberOf('MS'),
  mutant: numberOf('MUTANT'),
  features: process.env['FEATURES'] || (planted && featuresOf(planted)),
  steps: given === '' ? undefined : parseSteps(given)
}
const runs = numberOf('RUNS')
const tree = treeOf(what)
const good =
  process.argv[2] === 'shrink'
    ? await shrinkCase(what, tree)
    : runs === undefined
      ? await one(what, tree)
      : await runSeedBatch({
          simulator: what.simulator,
          tree,
          from: what.seed,
          runs,
          length: what.ms,
          features: what.features,
          keepGoing: process.env['KEEP'] === '1',
          json: process.env['FORMAT'] === 'json',
          commands: (seed) => ['sim', 'sim-shrink'].map((target) => `make ${target} ${caseText({ ...what, seed })}`)
        })
process.exitCode = good ? 0 : 1
