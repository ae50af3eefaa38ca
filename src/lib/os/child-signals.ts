// Signals a child process, and interprets its exit status, in the same way on every platform.

import type { ChildProcess } from 'node:child_process'

import { weirError } from '../base/error-code.ts'
import { CONTROL_C_EXIT, STOP_REQUEST } from './parent-pipe.ts'
import { EXIT, TERMINATION_SIGNALS } from './process.ts'

/** An exit code, or the signal that killed the process. */
export type ExitStatus = number | NodeJS.Signals

/**
 * Sends a signal to a child whose stdin is a parent pipe. Windows has no signals, and Node.js kills the child whichever
 * one is sent. There, SIGTERM is sent through the pipe, and a child cannot be suspended.
 */
export function signalChild(child: ChildProcess, signal: NodeJS.Signals): void {
  if (process.platform !== 'win32' || signal === 'SIGKILL') child.kill(signal)
  else if (signal === 'SIGTERM') child.stdin?.write(STOP_REQUEST)
  else if (signal !== 'SIGCONT') {
    throw weirError(
      'INVALID_REQUEST',
      `Windows cannot send ${signal} to a process`,
      'run this command on Linux or macOS'
    )
  }
}

/** Converts the arguments of a child's `exit` or `close` event. */
export function exitStatusOf(code: number | null, signal: NodeJS.Signals | null): ExitStatus {
  return code === CONTROL_C_EXIT ? 'SIGINT' : (code ?? signal ?? EXIT.failed)
}

/** True if a node stopped as it was asked to. It dies from a termination signal that arrives before it listens. */
export function isRequestedExit(status: ExitStatus): boolean {
  return status === EXIT.ok || TERMINATION_SIGNALS.some((signal) => signal === status)
}
