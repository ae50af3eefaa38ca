// Starts the processes of group members for a drill.

import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

import type { DrillMember, MemberReport } from '../../drill/group-readers.ts'

const ENTRY = fileURLToPath(new URL('./main.js', import.meta.url))
/** How long a member may take to leave, ms. Then it is killed. */
const LEAVE_MS_MAX = 10_000

export function startDrillMember(
  bootstrap: readonly string[],
  topic: string,
  group: string,
  report: (what: MemberReport) => void
): DrillMember {
  const child = spawn(process.execPath, [ENTRY, bootstrap.join(','), topic, group], {
    // Ctrl-C on the terminal reaches only the parent, whose end closes standard input.
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true
  })
  let isEndExpected = false
  const exited = new Promise<void>((resolve) => {
    const end = () => {
      if (!isEndExpected) report({ kind: 'crashed' })
      isEndExpected = true
      resolve()
    }
    child.once('close', end)
    child.once('error', end)
  })
  child.stdin.on('error', () => {
    /* a pipe to a dead process */
  })
  createInterface({ input: child.stdout }).on('line', (line) => {
    // The last line of a killed process may be cut.
    if (line.endsWith('}')) report(JSON.parse(line) as MemberReport)
  })
  return {
    kill: () => {
      isEndExpected = true
      child.kill('SIGKILL')
    },
    stop: async () => {
      isEndExpected = true
      const late = setTimeout(() => {
        child.kill('SIGKILL')
      }, LEAVE_MS_MAX)
      child.stdin.end()
      await exited
      clearTimeout(late)
    }
  }
}
