// Warns on stderr when a test cluster is idle. A test that forgets to call `close` passes, but its process never exits.
// If `close` waits for a stuck client, the runner reports only that a hook timed out.

import { writeError } from '../lib/os/error-output.ts'

/** The idle time before the warning is printed. It is longer than the pauses of most tests. */
const IDLE_MS = 10_000
/** How long `close` waits before its warning. It is shorter than Jest's default timeout for a hook, 5 s. */
const CLOSE_WAIT_MS = 3_000

/**
 * Prints a warning when no client has used the cluster for `idleMs`. Returns a function that cancels the warning.
 * `takeUse` must return true if the cluster was used since `takeUse` was last called.
 *
 * Call this function directly from `startCluster`, so that the warning can name the caller of `startCluster`.
 */
export function warnWhenIdle(takeUse: () => boolean, idleMs = IDLE_MS): () => void {
  const frames = (new Error().stack ?? '').split('\n')
  const caller = frames[frames.findIndex((frame) => frame.includes('startCluster')) + 1]?.trim() ?? ''
  const timer = setInterval(() => {
    if (takeUse()) return
    clearInterval(timer)
    writeError(
      `weir: a test cluster is idle and keeps this process alive until you call cluster.close(); ` +
        `startCluster was called ${caller}\n`
    )
  }, idleMs)
  timer.unref()
  return () => {
    clearInterval(timer)
  }
}

/** Prints a warning if the cluster's clients are slow to close. Returns a function that cancels the warning. */
export function warnWhenCloseWaits(): () => void {
  const timer = setTimeout(() => {
    writeError(
      'weir: cluster.close() is waiting for its clients, usually for a job handler that has not returned ' +
        '(up to closeTimeoutMs), or for a send to a broker that is down (up to deliveryTimeoutMs)\n'
    )
  }, CLOSE_WAIT_MS)
  timer.unref()
  return () => {
    clearTimeout(timer)
  }
}
