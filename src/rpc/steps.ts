// Long computations as generators that yield wherever the event loop may take a turn.

import { nextTurn } from '../base/async.ts'
import type { Steps } from '../ports.ts'
import { TIMERS } from './time.ts'

export function finishAtOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

/** Runs the first step in this turn, and each further step in a turn of its own. */
export async function finishInTurns<T>(steps: Steps<T>): Promise<T> {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
    await nextTurn(TIMERS)
  }
}
