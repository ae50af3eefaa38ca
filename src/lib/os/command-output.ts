// Runs a system command to obtain information that Node.js does not provide.

import { execFile, spawnSync } from 'node:child_process'

const TIMEOUT_MS = 5_000

/** The locale and time zone are fixed, so that the output can be parsed. */
function options() {
  return {
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
    windowsHide: true,
    env: { ...process.env, LC_ALL: 'C', TZ: 'UTC' }
  } as const
}

/** Returns the command's trimmed output, or '' if the command is missing, fails or times out. */
export function commandOutput(command: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile(command, args, options(), (error, stdout) => {
      resolve(error === null ? stdout.trim() : '')
    })
  })
}

/** The synchronous version of `commandOutput`. It blocks the event loop, so use it only during startup. */
export function commandOutputSync(command: string, args: readonly string[]): string {
  const { status, stdout } = spawnSync(command, args, options())
  return status === 0 ? stdout.trim() : ''
}
