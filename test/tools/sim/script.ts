// Tracks the parts of a simulation run that can be omitted individually: faults, clients and client operations. These
// parts are called steps. Each step has a name and its own random stream, so omitting a step changes neither the time
// nor the kind of the other steps.

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import type { Random } from '../../../src/lib/ports.ts'

export class Script {
  readonly #random: Random
  readonly #only: ReadonlySet<string> | undefined
  readonly #note: ((client: string, what: string) => void) | undefined
  /** The names of the executed steps in order, such as `client pa`, `pa 0` and `fault 0`. */
  readonly taken: string[] = []

  /** If `only` is given, all other steps are skipped. `note` receives a description of each client action. */
  constructor(seed: number, only?: readonly string[], note?: (client: string, what: string) => void) {
    this.#note = note
    this.#random = seededRandom(seed).fork('script')
    this.#only = only === undefined ? undefined : new Set(only)
  }

  /** Returns a random stream that depends only on the seed and the step name. */
  randomFor(step: string): Random {
    return this.#random.fork(step)
  }

  /**
   * Returns true if the step should run, and in that case adds it to `taken`. `step` is a two-word name, such as `fault
   * 3`.
   */
  take(step: string): boolean {
    if (this.#only?.has(step) === false) return false
    this.taken.push(step)
    return true
  }

  /** Adds a client's action or its result to the trace. */
  trace(step: string, what: string): void {
    if (this.#note === undefined) return
    const [client, which] = step.split(' ') as [string, string]
    this.#note(client, `${which} ${what}`)
  }
}

export type Steps = Pick<Script, keyof Script>

/** Returns a view of `script` that adds `prefix` to every step, so that the same code can run with other random streams. */
export function prefixSteps(script: Steps, prefix: string): Steps {
  return {
    taken: script.taken,
    randomFor: (step) => script.randomFor(prefix + step),
    take: (step) => script.take(prefix + step),
    trace: (step, what) => script.trace(prefix + step, what)
  }
}

/** Formats steps for the command line, grouped by their first word: `client pa pb, pa 0 20, fault 3`. */
export function stepsText(steps: readonly string[]): string {
  const kinds = new Map<string, string[]>()
  for (const step of steps) {
    const [kind, which] = step.split(' ') as [string, string]
    kinds.set(kind, [...(kinds.get(kind) ?? []), which])
  }
  return [...kinds].map(([kind, all]) => [kind, ...all].join(' ')).join(', ')
}

/** Parses the output of `stepsText`. The returned steps are grouped by the first word of their names. */
export function parseSteps(text: string): readonly string[] {
  return text.split(',').flatMap((group) => {
    const [kind, ...all] = group.trim().split(/\s+/)
    return all.map((which) => `${kind} ${which}`)
  })
}
