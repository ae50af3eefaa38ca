// Detects steps of the wall clock, by comparing it with the monotonic clock.

import type { Instant } from './parked-page.ts'

const STEP_MS_MIN = 2_000

export class ClockSteps {
  readonly #firstMs: number
  #lastMs: number

  constructor({ monotonicMs, wallMs }: Instant) {
    this.#firstMs = wallMs - monotonicMs
    this.#lastMs = this.#firstMs
  }

  /** Returns the step since the last call, if any. A correction undoes earlier steps, at least in part. */
  check({ monotonicMs, wallMs }: Instant): { readonly stepMs: number; readonly isCorrection: boolean } | undefined {
    const before = this.#lastMs
    const after = wallMs - monotonicMs
    this.#lastMs = after
    if (Math.abs(after - before) < STEP_MS_MIN) return undefined
    const isCorrection = Math.abs(after - this.#firstMs) < Math.abs(before - this.#firstMs)
    return { stepMs: Math.round(after - before), isCorrection }
  }
}
