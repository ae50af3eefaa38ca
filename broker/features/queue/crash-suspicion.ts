// Decides what a crash costs the records that a consumer held.
//
// A leader cannot tell which of them caused it. In a worker queue, a record therefore dies of a crash only if it was
// isolated, and the attempts that it lost among other records do not count against its ordinary failures.

import { fail, type Run } from './record-runs.ts'

/** Records are isolated after this many crashes, however many attempts they have left. */
const SUSPICION_MAX = 4
/** A reclaimed lock ends the isolation, so a long job may never crash alone. This bounds the crashes that are excused. */
const EXCUSED_MAX = 2 * SUSPICION_MAX
const ABANDONED = 'the worker crashed, disconnected or let the lock expire'

export function needsIsolation(run: Run<unknown>, deliveryCountLimit: number, isolatesReleased = false): boolean {
  const isLastAttempt = run.failures > 0 && run.failures >= deliveryCountLimit - 1
  return run.wasAbandoned ? isLastAttempt || run.suspicion >= SUSPICION_MAX : isLastAttempt && isolatesReleased
}

/** Counts a delivery that has ended without an acknowledgement. */
export function failAbandoned(run: Run<unknown>, deliveryCountLimit: number, isWorkerQueue: boolean): void {
  const mayBeInnocent = isWorkerQueue && run.suspicion < EXCUSED_MAX && !needsIsolation(run, deliveryCountLimit)
  fail(run, mayBeInnocent ? Infinity : deliveryCountLimit, isWorkerQueue ? ABANDONED : '')
  if (mayBeInnocent) run.suspicion++
  run.wasAbandoned = true
}
