// Enforces `jobTimeoutMs`. JavaScript cannot stop a handler, so the worker aborts its signal and later stops waiting.

import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import type { Lifetime } from '../lifetime.ts'
import { jobName } from './failure-printer.ts'
import type { RunningJob } from './running-job.ts'

/** How long a handler may take to stop after its signal has been aborted. */
const GRACE_MS = 1_000

export interface JobTimeout {
  readonly lifetime: Lifetime
  readonly timeoutMs: number
  readonly warn: (error: WeirError) => void
}

/** Calls `run`, and resolves when it has finished or the worker has given up on it. */
export function runWithTimeout(
  { lifetime, timeoutMs, warn }: JobTimeout,
  job: RunningJob,
  run: () => Promise<void>
): Promise<void> {
  return new Promise((resolve) => {
    const onIgnored = () => {
      // Settling an ordered job would let the next job of its key run beside the handler.
      if (!job.isOrdered) {
        job.finish()
        resolve()
      }
      const effect = job.isOrdered ? 'it blocks its key and its slot until it finishes' : 'its result will be ignored'
      const message = `the handler of ${jobName(job.job)} is still running after jobTimeoutMs=${timeoutMs}; ${effect}`
      warn(weirError('REQUEST_TIMED_OUT', message, 'pass job.signal to slow calls'))
    }
    let cancel = lifetime.after(timeoutMs, () => {
      cancel = lifetime.after(GRACE_MS, onIgnored)
      job.timeOut(weirError('REQUEST_TIMED_OUT', `the job outlasted jobTimeoutMs=${timeoutMs}`))
    })
    void run().then(() => {
      cancel()
      resolve()
    })
  })
}
