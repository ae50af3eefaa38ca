// Starts a consumer group member or a queue worker for a drill as a child process.

import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

import type { DrillMember, MemberReport } from '../../drill/group-readers.ts'
import type { QueueReport } from '../../drill/queue-drill.ts'
import type { WorkerReport } from '../../drill/queue-workers.ts'
import { awaitExit } from '../../lib/os/child-policy.ts'
import { systemTimers } from '../../lib/os/system.ts'

const ENTRY = fileURLToPath(new URL('./main.js', import.meta.url))
/** The time allowed for a stopping member to leave the consumer group. After this time, its process is killed. */
const LEAVE_TIMEOUT_MS = 10_000

export function startDrillMember(
  bootstrap: readonly string[],
  topic: string,
  group: string,
  report: (what: MemberReport) => void
): DrillMember {
  return startProcess(['consumer', bootstrap.join(','), topic, group], report)
}

export function startDrillWorker(
  bootstrap: readonly string[],
  topic: string,
  group: string,
  report: (what: WorkerReport) => void
): DrillMember {
  return startProcess(['worker', bootstrap.join(','), topic, group], report)
}

/** Starts a worker whose process also serves the drill's ordered queue. */
export function startTwoQueueWorker(
  bootstrap: readonly string[],
  topic: string,
  group: string,
  report: (what: QueueReport) => void
): DrillMember {
  return startProcess(['two-queues', bootstrap.join(','), topic, group], report)
}

/** `report` must accept the reports of the role in `args`. */
function startProcess(args: readonly string[], report: (what: MemberReport & QueueReport) => void): DrillMember {
  const child = spawn(process.execPath, [ENTRY, ...args], {
    // The child is detached, so that Ctrl-C reaches only the parent. When the parent exits, the child's stdin closes,
    // which stops the child.
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true
  })
  let isExitExpected = false
  const exited = new Promise<void>((resolve) => {
    const onExit = () => {
      if (!isExitExpected) report({ kind: 'crashed' })
      isExitExpected = true
      resolve()
    }
    child.once('close', onExit)
    child.once('error', onExit)
  })
  child.stdin.on('error', () => {
    /* Ignore EPIPE from a process that has already exited. */
  })
  createInterface({ input: child.stdout }).on('line', (line) => {
    // The last line from a killed process may be truncated.
    if (line.endsWith('}')) report(JSON.parse(line) as MemberReport & QueueReport)
  })
  return {
    kill: () => {
      isExitExpected = true
      child.kill('SIGKILL')
    },
    stop: async () => {
      isExitExpected = true
      child.stdin.end()
      await awaitExit(systemTimers(), exited, LEAVE_TIMEOUT_MS, () => child.kill('SIGKILL'))
    }
  }
}
