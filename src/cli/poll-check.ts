// Implements the --wait option of the commands that check the cluster.

import { WeirError } from '../lib/base/error-code.ts'
import { EXIT, toCommandFailure, type CommandRun } from './command-run.ts'

const POLL_MS = 500

/**
 * Repeats `check` until its result has no problems or `waitMs` elapses, and resolves with the last result. Rejects if
 * the last attempt fails.
 */
export async function pollCheck<Report>(
  run: CommandRun,
  waitMs: number,
  check: () => Promise<Report>,
  problemsOf: (report: Report) => readonly { readonly code: string; readonly message: string }[]
): Promise<Report> {
  const deadlineMs = run.io.nowMs() + waitMs
  let shownCodes = ''
  for (;;) {
    try {
      const report = await check()
      const problems = problemsOf(report)
      if (problems.length === 0 || run.io.nowMs() >= deadlineMs) return report
      const codes = problems.map(({ code }) => code).join()
      if (codes !== shownCodes) run.note(`waiting: ${problems[0]!.message}`)
      shownCodes = codes
    } catch (error) {
      const isTransient = error instanceof WeirError && toCommandFailure(error).exitCode === EXIT.unreachable
      if (!isTransient || run.io.nowMs() >= deadlineMs) throw error
    }
    await run.io.sleep(Math.min(POLL_MS, Math.max(deadlineMs - run.io.nowMs(), 0)))
  }
}
