// Runs a batch of tasks on a worker pool, and prints the progress and the estimated remaining time to stderr.

import { startProgress } from '../../src/cli/output/progress-bar.ts'
import type { TaskOutcome, WorkerPool } from './worker-pool.ts'

export interface BatchRun<Task, Result> {
  readonly what: string
  /** The expected number of tasks, used for the progress display. `next` may run out earlier. */
  readonly total: number
  /** Returns undefined when there are no more tasks. */
  readonly next: () => Task | undefined
  readonly onOutcome: (task: Task, outcome: TaskOutcome<Result>) => void
}

export interface BatchCost {
  readonly seconds: number
  /** The number of tasks completed per minute of CPU time. */
  readonly perCoreMinute: number
}

export async function runBatch<Task, Result>(
  pool: WorkerPool<Task, Result>,
  { what, total, next, onOutcome }: BatchRun<Task, Result>
): Promise<BatchCost> {
  const startedMs = performance.now()
  const progress = await startProgress({
    total,
    what,
    show: String,
    terminal: process.stderr.isTTY,
    nowMs: () => performance.now(),
    write: (text) => {
      process.stderr.write(text)
    }
  })
  let done = 0
  let cpuMs = 0
  await pool.all(next, (task, outcome) => {
    done++
    if ('cpuMs' in outcome) cpuMs += outcome.cpuMs
    onOutcome(task, outcome)
    progress.update(done, `about ${formatDuration(((performance.now() - startedMs) / done) * (total - done))} left`)
  })
  progress.stop()
  return { seconds: (performance.now() - startedMs) / 1000, perCoreMinute: (done * 60_000) / Math.max(1, cpuMs) }
}

function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  return seconds < 100 ? `${seconds} s` : `${Math.round(seconds / 60)} min`
}
