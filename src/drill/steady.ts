// Waits in a drill: until the partitions go on after a fault, or until something else is so.

import { sleep } from '../base/async.ts'
import { weirError } from '../base/error-code.ts'
import type { Clock, Timers } from '../ports.ts'

export const STEADY_MS = 600
/** How long a cluster may take to recover in a trial; then the drill fails. */
export const RECOVERY_MAX_MS = 30_000
const POLL_MS = 10

/** Resolves once every partition has gone on without a pause for STEADY_MS. `lastMs` says when it last did. */
export async function untilSteady(
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  partitions: readonly number[],
  lastMs: (partition: number) => number,
  faultMs: number
): Promise<void> {
  // The stall may begin a moment after the fault, so wait for a steady period after it.
  let steadySinceMs = clock.monotonicMs()
  for (;;) {
    await sleep(timers, POLL_MS)
    const nowMs = clock.monotonicMs()
    const silentMs = Math.max(...partitions.map((partition) => nowMs - lastMs(partition)))
    if (silentMs > STEADY_MS / 4) steadySinceMs = nowMs
    if (nowMs - steadySinceMs >= STEADY_MS && nowMs - faultMs >= 2 * STEADY_MS) return
    if (nowMs - faultMs > RECOVERY_MAX_MS) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `the cluster did not serve again within ${RECOVERY_MAX_MS} ms`,
        'see the log files of its nodes'
      )
    }
  }
}

/** Rejects with WeirError when it is not so after RECOVERY_MAX_MS. */
export async function until(
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  what: string,
  holds: () => Promise<boolean> | boolean
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + RECOVERY_MAX_MS
  while (!(await holds())) {
    if (clock.monotonicMs() > deadlineMs) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `after ${RECOVERY_MAX_MS} ms it is not so that ${what}`,
        'see the log files of the nodes'
      )
    }
    await sleep(timers, POLL_MS)
  }
}
