// Warns on stderr when a test cluster is idle. A test that forgets to call `close` passes, but its process never exits.

import { writeError } from '../os/error-output.ts'

/** Longer than the pauses of most tests. The warning is harmless if an idle cluster is meant to keep running. */
const IDLE_MS = 10_000

/**
 * Prints the warning once no client has used the cluster for `idleMs`. `takeUse` returns whether the cluster was used
 * since its previous call. Call this function directly from `startCluster`, because the warning names that function's
 * caller. Returns a function that cancels the warning.
 */
export function warnWhenIdle(takeUse: () => boolean, idleMs = IDLE_MS): () => void {
  const frames = (new Error().stack ?? '').split('\n')
  const caller = frames[frames.findIndex((frame) => frame.includes('startCluster')) + 1]?.trim() ?? ''
  const timer = setInterval(() => {
    if (takeUse()) return
    clearInterval(timer)
    writeError(
      `weir: a test cluster is idle and keeps this process alive until its close() is called; ` +
        `startCluster was called ${caller}\n`
    )
  }, idleMs)
  timer.unref()
  return () => {
    clearInterval(timer)
  }
}
