// The production implementation of the `onInternalError` port. Logs each error with its stack trace and counts it.

import { isError } from '../base/realms.ts'
import type { Ports } from '../ports.ts'

/** If this environment variable is 1, internal errors are rethrown as uncaught exceptions. The test suites set it. */
export const FAIL_FAST_VARIABLE = 'WEIR_FAIL_FAST'

/** Limits logging, so that a client that repeats a failing request cannot fill the disk with stack traces. */
const LINES_PER_SECOND_MAX = 10

export function internalErrorReporter(
  { clock, logger, metrics }: Pick<Ports, 'clock' | 'logger' | 'metrics'>,
  env: Readonly<Record<string, string | undefined>>
): Ports['onInternalError'] {
  let windowEndMs = -Infinity
  let lines = 0
  let suppressed = 0
  return (error, context) => {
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
    const stack = isError(error) ? (error.stack ?? error.message) : String(error)
    logger.error('internal error', { ...context, error: stack, ...(suppressed > 0 ? { suppressed } : {}) })
    suppressed = 0
  }
}
