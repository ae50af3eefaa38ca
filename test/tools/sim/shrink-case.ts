// Implements `make sim-shrink`. Reduces a failing seed to a minimal set of steps, using all cores, and prints the
// command that replays them.

import { WorkerPool, type TaskOutcome } from '../../support/worker-pool.ts'
import { caseText, type SimCase } from './sim-case.ts'
import type { SeedFailure, SeedOutcome, SeedTask } from './run-seed.ts'
import { shrink } from './shrink.ts'

/** The time after which shrinking stops with its best result. Swarm failures involve more clients and take longer. */
const LIMIT_MS = { cluster: 50_000, swarm: 300_000 }
const RUN_LIMIT_MS = 120_000
/** How many words from a violation message are used to identify the invariant. */
const WORDS = 8

/**
 * Shrinks a failing simulation, using the compiled code in the directory `tree`. Resolves with false if the simulation
 * does not fail or does not finish.
 */
export async function shrinkCase(what: SimCase, tree: string): Promise<boolean> {
  const shrinker = new Shrinker(what, tree)
  try {
    return await shrinker.run()
  } finally {
    shrinker.close()
  }
}

class Shrinker {
  readonly #given: SimCase
  readonly #tree: string
  readonly #pool = new WorkerPool<SeedTask, SeedOutcome>(new URL('./worker/main.js', import.meta.url), RUN_LIMIT_MS)
  readonly #endMs: number
  #invariant = ''
  #runs = 0

  constructor(given: SimCase, tree: string) {
    this.#given = given
    this.#tree = tree
    this.#endMs = performance.now() + LIMIT_MS[given.simulator]
  }

  close(): void {
    this.#pool.close()
  }

  async run(): Promise<boolean> {
    const response = await this.#try(this.#given)
    if ('lost' in response) {
      console.log(`seed ${this.#given.seed} cannot be shrunk, because its run did not finish: ${response.why}`)
      return false
    }
    const first = response.result
    if (first.failure === undefined) {
      console.log(`seed ${this.#given.seed} does not fail: there is nothing to shrink`)
      return false
    }
    this.#invariant = invariantOf(first.failure)
    console.log(`${first.failure.message.split('\n', 1)[0]}\nafter ${first.steps.length} steps`)
    const short = await this.#shorten(first)
    const steps = await shrink(short.steps, {
      width: this.#pool.size,
      isTimeUp: () => performance.now() > this.#endMs,
      fails: async (only) => (await this.#failsAlike({ ...this.#given, ms: short.ms, steps: only }))?.steps,
      onBetter: (better) => {
        process.stderr.write(`${this.#runs} runs: ${better.length} steps\n`)
      }
    })
    console.log(
      `reduced to ${steps.length} steps in ${this.#runs} runs. To replay them, run:\n` +
        `make sim ${caseText({ ...this.#given, ms: short.ms, steps })}`
    )
    return true
  }

  /** Tries to reproduce the failure with a shorter fault phase. Shorter runs are faster and have fewer steps. */
  async #shorten(first: SeedOutcome): Promise<{ readonly ms: number | undefined; readonly steps: readonly string[] }> {
    let best = { ms: this.#given.ms, steps: first.steps }
    for (let wholeMs = first.virtualMs; ;) {
      const lengths = [0.25, 0.5, 0.75].map((part) => Math.round(part * wholeMs))
      const outcomes = await Promise.all(lengths.map((ms) => this.#failsAlike({ ...this.#given, ms })))
      const at = outcomes.findIndex((outcome) => outcome !== undefined && outcome.steps.length < best.steps.length)
      if (at < 0) return best
      wholeMs = lengths[at]!
      best = { ms: wholeMs, steps: outcomes[at]!.steps }
    }
  }

  async #failsAlike(what: SimCase): Promise<SeedOutcome | undefined> {
    const response = await this.#try(what)
    const outcome = 'lost' in response ? undefined : response.result
    return outcome?.failure !== undefined && invariantOf(outcome.failure) === this.#invariant ? outcome : undefined
  }

  #try({ features, ms, seed, simulator, steps }: SimCase): Promise<TaskOutcome<SeedOutcome>> {
    this.#runs++
    return this.#pool.do({ simulator, tree: this.#tree, seed, length: ms, only: steps, features })
  }
}

/**
 * Returns a key that identifies the violated invariant. The key consists of the checker's name and the first words of
 * the failure message. Node names and numbers are left out.
 */
export function invariantOf({ checker, message }: SeedFailure): string {
  const words = message
    .split('\n', 1)[0]!
    .split(/[\s:,()]+/)
    .filter((word) => /^[a-zA-Z.-]{3,}$/.test(word))
  return [checker, ...words.slice(0, WORDS)].join(' ')
}
