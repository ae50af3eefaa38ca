// Decides when a child process that has exited may restart, and when one that does not exit is killed.

import { backoffMs, type Backoff } from '../base/retry.ts'
import type { Timers } from '../ports.ts'

const NODE_BACKOFF = { firstMs: 250, maxMs: 10_000 }

/** The delay doubles while the child keeps exiting within `maxMs` of its restart. */
export class RestartBackoff {
  readonly #backoff: Backoff
  #attempt = 0
  #restartMs = -Infinity

  constructor(backoff: Backoff = NODE_BACKOFF) {
    this.#backoff = backoff
  }

  /** Records an exit at `nowMs`, and returns the delay before the restart. */
  next(nowMs: number): number {
    const isCrashLoop = nowMs - this.#restartMs < this.#backoff.maxMs
    this.#attempt = isCrashLoop ? this.#attempt + 1 : 0
    const delayMs = backoffMs(this.#backoff, this.#attempt)
    this.#restartMs = nowMs + delayMs
    return delayMs
  }

  canStart(nowMs: number): boolean {
    return nowMs >= this.#restartMs
  }
}

/** Waits for a child that was asked to stop. Calls `kill` after `timeoutMs`, and continues to wait. */
export async function awaitExit(
  timers: Timers,
  exited: Promise<unknown>,
  timeoutMs: number,
  kill: () => void
): Promise<void> {
  const timer = timers.after(timeoutMs, kill)
  try {
    await exited
  } finally {
    timers.cancel(timer)
  }
}
