// Sends the pending losses of one share partition to the controller, and then removes them from the delivery state.

import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Timer } from '../../../src/lib/ports.ts'
import type { PendingLoss } from '../../group/share/stored-losses.ts'

export interface LossReporterDependencies {
  readonly boundary: ErrorBoundary
  /** Undefined while the share partition is loading, and once it is closed. */
  states(): { losses: readonly PendingLoss[] } | undefined
  /** False for a share group that behaves as in Kafka, where retention applies to unprocessed records too. */
  recordsLosses(): boolean
  record(loss: PendingLoss): Promise<boolean>
  onChanged(): void
}

/** The pause between attempts. It also merges the losses of a long sweep into few metadata records. */
const PAUSE_MS = 1_000

export class LossReporter {
  readonly #deps: LossReporterDependencies
  #isRunning = false
  #pause: Timer | undefined

  constructor(deps: LossReporterDependencies) {
    this.#deps = deps
  }

  get isIdle(): boolean {
    return !this.#isRunning
  }

  /** Call this after the record states have changed. */
  wake(): void {
    const states = this.#deps.states()
    if (states === undefined || states.losses.length === 0 || this.#isRunning) return
    if (this.#deps.recordsLosses()) this.#deps.boundary.spawn(this.#report(states.losses))
    else states.losses = []
  }

  close(): void {
    if (this.#pause !== undefined) this.#deps.boundary.cancel(this.#pause)
  }

  async #report(losses: readonly PendingLoss[]): Promise<void> {
    this.#isRunning = true
    for (const loss of losses) {
      const isRecorded = await this.#deps.record(loss)
      const states = this.#deps.states()
      if (states === undefined) return
      if (!isRecorded) break
      // A loss that has grown in the meantime is another object, and stays.
      states.losses = states.losses.filter((other) => other !== loss)
      this.#deps.onChanged()
    }
    this.#pause = this.#deps.boundary.after(PAUSE_MS, () => {
      this.#pause = undefined
      this.#isRunning = false
      this.wake()
    })
  }
}
