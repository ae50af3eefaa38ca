// Polling helpers that let a drill wait until partitions recover from a fault, or until any other condition is true.

import { sleep } from '../lib/base/async.ts'
import { weirError } from '../lib/base/error-code.ts'
import type { Clock, Timers } from '../lib/ports.ts'

export const STEADY_MS = 600
/** The maximum time that the cluster may take to recover from an injected fault. */
export const RECOVERY_MAX_MS = 30_000
const POLL_MS = 10

/**
 * Resolves once every partition has made continuous progress for STEADY_MS. `lastMs` returns the time at which a
 * partition last made progress.
 */
export async function untilSteady(
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  partitions: readonly number[],
  lastMs: (partition: number) => number,
  faultMs: number
): Promise<void> {
  // A partition may keep making progress for a moment after the fault and then stall, so require a period of steady
  // progress.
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
        `timed out after ${RECOVERY_MAX_MS} ms waiting for steady progress in every partition`,
        'check the node logs'
      )
    }
  }
}

/** Polls until the condition is true. Rejects with WeirError after RECOVERY_MAX_MS. */
export async function until(
  time: { readonly clock: Clock; readonly timers: Timers },
  what: string,
  condition: () => Promise<boolean> | boolean
): Promise<void> {
  if (await untilOrTimeout(time, condition)) return
  throw weirError(
    'REQUEST_TIMED_OUT',
    `timed out after ${RECOVERY_MAX_MS} ms waiting for ${what}`,
    'check the node logs'
  )
}

/** Polls until the condition is true. Resolves with false after RECOVERY_MAX_MS. */
export async function untilOrTimeout(
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  condition: () => Promise<boolean> | boolean
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + RECOVERY_MAX_MS
  while (!(await condition())) {
    if (clock.monotonicMs() > deadlineMs) return false
    await sleep(timers, POLL_MS)
  }
  return true
}
