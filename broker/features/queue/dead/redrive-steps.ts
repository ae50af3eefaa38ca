// Remembers the last steps of the redrives in a share partition. If a response times out, the next attempt gets the same
// result, instead of sending back further jobs and leaving the first ones uncounted.

import type { Redriven } from '../share-types.ts'
import { MORE_TO_READ } from './due-times.ts'

/** Other redrives can run between two attempts. */
const STEPS_MAX = 4

type StepOutcome = Redriven & { readonly expired: number }

export class RedriveSteps {
  readonly #outcomes = new Map<number, StepOutcome>()

  /** Runs `redrive`, unless step `stepId` has already handled some jobs. Earlier releases send no id. */
  once(stepId: number | undefined, redrive: () => StepOutcome): StepOutcome {
    if (stepId === undefined) return redrive()
    const known = this.#outcomes.get(stepId)
    // The attempt may have a higher limit, so it must not conclude that no job is left.
    if (known !== undefined) return { ...known, fault: MORE_TO_READ }
    const outcome = redrive()
    if (outcome.offsets.length + outcome.deleted.length + outcome.expired > 0) this.#outcomes.set(stepId, outcome)
    if (this.#outcomes.size > STEPS_MAX) this.#outcomes.delete(this.#outcomes.keys().next().value!)
    return outcome
  }
}
