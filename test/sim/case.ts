// Identifies one run of the cluster simulator, and writes it as variables for `make`.

import { stepsText } from './script.ts'

export interface Case {
  readonly simulator: 'cluster' | 'swarm'
  readonly seed: number
  /** Approximate virtual time, ms. Undefined: the default. */
  readonly ms: number | undefined
  /** Number of the planted mutant. */
  readonly mutant: number | undefined
  /** The only steps to run. Undefined: all. */
  readonly steps: readonly string[] | undefined
}

export function caseText({ simulator, seed, ms, mutant, steps }: Case): string {
  return [
    ...(simulator === 'swarm' ? ['SWARM=1'] : []),
    `SEED=${seed}`,
    ...(ms === undefined ? [] : [`MS=${ms}`]),
    ...(mutant === undefined ? [] : [`MUTANT=${mutant}`]),
    ...(steps === undefined ? [] : [`STEPS='${stepsText(steps)}'`])
  ].join(' ')
}
