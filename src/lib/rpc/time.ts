// The system clock and timers. src/lib/rpc uses them instead of the ports, because gRPC deadlines are based on real time.

import { systemTimers } from '../os/system.ts'
import type { Timers } from '../ports.ts'

/** The maximum delay that Node.js timers support. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/** Returns a deadline in the form that gRPC expects, which is milliseconds since the Unix epoch. */
export function deadlineIn(timeoutMs: number): number {
  return Date.now() + Math.min(timeoutMs, TIMEOUT_MS_MAX)
}

/** Returns the milliseconds until `deadline`: 0 if it has passed, or Infinity if it is infinite. */
export function timeLeft(deadline: Date | number): number {
  return Math.max(Number(deadline) - Date.now(), 0)
}

/** Calls `fire` once after `delayMs`. Returns a function that cancels the timer. The timer keeps the process alive. */
export function after(delayMs: number, fire: () => void): () => void {
  const timer = setTimeout(fire, Math.min(Math.max(delayMs, 0), TIMEOUT_MS_MAX))
  return () => {
    clearTimeout(timer)
  }
}

/** Like `after`, but the timer does not keep the process alive. */
export function afterInBackground(delayMs: number, fire: () => void): () => void {
  const timer = setTimeout(fire, delayMs).unref()
  return () => {
    clearTimeout(timer)
  }
}

/** The system timers, with the function `after` of this module. */
export const TIMERS: Timers = {
  ...systemTimers(),
  after: (delayMs, fire) => ({ id: after(delayMs, fire) }),
  cancel: ({ id }) => {
    ;(id as () => void)()
  }
}
