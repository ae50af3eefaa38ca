// A test that forgets `close` succeeds, and its process never ends. One line on stderr then says who keeps it alive.

import { writeError } from '../os/error-output.ts'

/** Long enough for most tests that only wait. The line is harmless where a quiet cluster is meant to run on. */
const IDLE_MS = 10_000

/**
 * Writes the line once no client has used the cluster for 10 s. `takeUse` says whether one has since the last call.
 * Call it in `startCluster` itself, whose caller is named. Returns a function that ends the watch.
 */
export function remindToClose(takeUse: () => boolean, idleMs = IDLE_MS): () => void {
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
