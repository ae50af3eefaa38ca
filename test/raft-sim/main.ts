// The command line of the bare Raft simulator: RUNS seeds from FROM on, on all cores, or SEED alone, with its trace
// when it fails. STEPS says how long each history is.

import { runSeedBatch } from '../sim/seed-batch.ts'
import { runSeed } from '../sim/run-seed.ts'

const { FORMAT: format, FROM: from, KEEP: keep, RUNS: runs, SEED: one, STEPS: steps } = process.env
const world = { simulator: 'raft', tree: '.', length: steps === undefined ? undefined : Number(steps) } as const

async function single(seed: number): Promise<boolean> {
  const { failure, summary, trace } = await runSeed({ ...world, seed, traced: true })
  if (failure === undefined) console.log(`seed ${seed}: ok, ${summary}`)
  else console.log(`${trace}\nseed ${seed} FAILED: ${failure.message}`)
  return failure === undefined
}

const good =
  one !== undefined
    ? await single(Number(one))
    : await runSeedBatch({
        ...world,
        from: Number(from ?? 1),
        runs: Number(runs ?? 10_000),
        keepGoing: keep === '1',
        json: format === 'json',
        commands: (seed) => [`make sim-raft SEED=${seed}${steps === undefined ? '' : ` STEPS=${steps}`}`]
      })
process.exitCode = good ? 0 : 1
