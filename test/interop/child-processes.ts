// Starts the programs that the interop suite needs. None outlives the test run, however that ends.

import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'

const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of running) killChild(child)
})
// By default Node ends at this signal without `exit`.
process.once('SIGTERM', () => {
  process.exit(143)
})

export function startChild(
  command: string,
  args: readonly string[],
  {
    env = {},
    stdio = ['pipe', 'pipe', 'pipe']
  }: {
    readonly env?: Readonly<Record<string, string>>
    readonly stdio?: SpawnOptions['stdio']
  } = {}
): ChildProcess {
  // In a process group of its own, so that `killChild` reaches the processes that it starts, too.
  const child = spawn(command, args, { detached: true, stdio, env: { ...process.env, ...env } })
  running.add(child)
  return child.once('close', () => {
    running.delete(child)
  })
}

export function isRunning(child: ChildProcess): boolean {
  return child.pid !== undefined && child.exitCode === null && child.signalCode === null
}

/** Ends it at once, with all that it started. */
export function killChild(child: ChildProcess): void {
  if (isRunning(child)) process.kill(-child.pid!, 'SIGKILL')
}
