// The system's clock and timers. This module uses them instead of the ports because gRPC counts its deadlines by them.

import type { Timers } from '../ports.ts'

/** Longest delay that Node's timers support, ms. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/** The deadline as gRPC expects it: milliseconds since the Unix epoch. */
export function deadlineIn(timeoutMs: number): number {
  return Date.now() + Math.min(timeoutMs, TIMEOUT_MS_MAX)
}

/** Milliseconds until `deadline`, 0 when it has passed; Infinity stays. */
export function timeLeft(deadline: Date | number): number {
  return Math.max(Number(deadline) - Date.now(), 0)
}

/** Calls `fire` once after `delayMs`, unless the function returned was called before. Keeps the process alive. */
export function after(delayMs: number, fire: () => void): () => void {
  const timer = setTimeout(fire, Math.min(Math.max(delayMs, 0), TIMEOUT_MS_MAX))
  return () => {
    clearTimeout(timer)
  }
}

/** Calls `fire` every `periodMs` until the function returned is called. */
export function every(periodMs: number, fire: () => void): () => void {
  const timer = setInterval(fire, periodMs)
  return () => {
    clearInterval(timer)
  }
}

/** Calls `run` after the I/O events that are ready now. */
export function soon(run: () => void): void {
  setImmediate(run)
}

/** `after` and `soon` in the form of the port. */
export const TIMERS: Timers = {
  after: (delayMs, fire) => ({ id: after(delayMs, fire) }),
  cancel: ({ id }) => {
    ;(id as () => void)()
  },
  soon
}
