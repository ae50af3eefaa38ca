// The `onInternalError` port of a real node: logs each contained error with its stack, and counts it.

import type { Ports } from '../ports.ts'

/** With this environment variable set to 1, a contained error is thrown again, uncaught. Test suites set it. */
export const FAIL_FAST_VARIABLE = 'WEIR_FAIL_FAST'

/** A client that repeats a failing request must not fill the disk with stacks. */
const LINES_PER_SECOND_MAX = 10

export function internalErrorReporter(
  { clock, logger, metrics }: Pick<Ports, 'clock' | 'logger' | 'metrics'>,
  env: Readonly<Record<string, string | undefined>>
): Ports['onInternalError'] {
  let windowEndMs = -Infinity
  let lines = 0
  let suppressed = 0
  return (error, place) => {
    metrics.count('weir_internal_errors_total')
    if (env[FAIL_FAST_VARIABLE] === '1')
      queueMicrotask(() => {
        throw error
      })
    const nowMs = clock.monotonicMs()
    if (nowMs >= windowEndMs) {
      windowEndMs = nowMs + 1_000
      lines = 0
    }
    if (lines++ >= LINES_PER_SECOND_MAX) {
      suppressed++
      return
    }
    const stack = error instanceof Error ? (error.stack ?? error.message) : String(error)
    logger.error('internal error', { ...place, error: stack, ...(suppressed > 0 ? { suppressed } : {}) })
    suppressed = 0
  }
}
