// The last step of each of a group's recent redrives that this coordinator has answered. It keeps a delayed attempt from
// taking effect, and shows whether a step is attempted for the first time. It is not stored, so after a failover, every
// step may be a repetition.

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { OUTDATED, REDRIVES_MAX } from '../dead/redrive-steps.ts'
import type { StepResult } from './redrive-step.ts'

interface AnsweredStep {
  readonly sequence: number
  readonly result: StepResult
  /** True once a later step has begun. */
  isFollowed: boolean
}

export class AnsweredSteps {
  readonly #steps = new Map<number, AnsweredStep>()

  /** Runs `step` unless it has been answered. Rejects with a WeirError if a later step has been answered. */
  async once(
    redriveId: number,
    sequence: number,
    step: (mayBeRepeated: boolean) => Promise<StepResult>
  ): Promise<StepResult> {
    const last = this.#steps.get(redriveId)
    if (last?.sequence === sequence) return last.result
    if (last !== undefined && last.sequence > sequence) throw new WeirError(OUTDATED)
    const isFirstAttempt = last?.sequence === sequence - 1 && !last.isFollowed && !last.result.isInDoubt
    if (last !== undefined) last.isFollowed = true
    const result = await step(!isFirstAttempt)
    this.#steps.delete(redriveId)
    this.#steps.set(redriveId, { sequence, result, isFollowed: false })
    if (this.#steps.size > REDRIVES_MAX) this.#steps.delete(this.#steps.keys().next().value!)
    return result
  }
}
