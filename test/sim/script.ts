// The steps of one seed: faults, clients, and what each client does. Each step has a name and random numbers of its
// own, so leaving some out changes neither the time nor the kind of the others.

import { seededRandom } from '../../src/base/seeded-random.ts'
import type { Random } from '../../src/ports.ts'

export class Script {
  readonly #random: Random
  readonly #only: ReadonlySet<string> | undefined
  readonly #note: ((client: string, what: string) => void) | undefined
  /** Names of the steps taken, in order: `client pa`, `pa 0`, `fault 0`. */
  readonly taken: string[] = []

  /** `only`: the only steps to take; undefined: all. `note` is called with what clients do. */
  constructor(seed: number, only?: readonly string[], note?: (client: string, what: string) => void) {
    this.#note = note
    this.#random = seededRandom(seed).fork('script')
    this.#only = only === undefined ? undefined : new Set(only)
  }

  /** Random numbers that depend only on the seed and the name of the step. */
  randomFor(step: string): Random {
    return this.#random.fork(step)
  }

  /** Whether the step is to be run. Its name has two words. */
  take(step: string): boolean {
    if (this.#only?.has(step) === false) return false
    this.taken.push(step)
    return true
  }

  /** Reports what a client does in a step, or its result. */
  tell(step: string, what: string): void {
    if (this.#note === undefined) return
    const [client, which] = step.split(' ') as [string, string]
    this.#note(client, `${which} ${what}`)
  }
}

/** Steps for a command line, grouped by their first word: `client pa pb, pa 0 20, fault 3`. */
export function stepsText(steps: readonly string[]): string {
  const kinds = new Map<string, string[]>()
  for (const step of steps) {
    const [kind, which] = step.split(' ') as [string, string]
    kinds.set(kind, [...(kinds.get(kind) ?? []), which])
  }
  return [...kinds].map(([kind, all]) => [kind, ...all].join(' ')).join(', ')
}

/** Parses the output of `stepsText`. The steps are in the order of their groups. */
export function parseSteps(text: string): readonly string[] {
  return text.split(',').flatMap((group) => {
    const [kind, ...all] = group.trim().split(/\s+/)
    return all.map((which) => `${kind} ${which}`)
  })
}
