// Paces the background tasks that query a mirror's source.

import { BackgroundTask } from '../../../../src/lib/base/background-task.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Clock } from '../../../../src/lib/ports.ts'

/** The pause after a slow round is this many times its duration, which limits the load on a large source. */
const PAUSE_FACTOR = 5
const PAUSE_MS_MAX = 15_000

export function createPacedTask<T>(
  clock: Clock,
  boundary: ErrorBoundary,
  pauseMs: number,
  round: () => Promise<T>
): BackgroundTask<T> {
  let startMs = clock.monotonicMs()
  const nextPauseMs = () => Math.min(pauseMs + PAUSE_FACTOR * (clock.monotonicMs() - startMs), PAUSE_MS_MAX)
  return new BackgroundTask(boundary, nextPauseMs, () => {
    startMs = clock.monotonicMs()
    return round()
  })
}
