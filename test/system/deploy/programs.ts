// Runs the external programs that the tests of deploy/ need, and skips a test if one is missing.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'

import { skip } from '../interop/external-program.ts'

const TIMEOUT_MS = 120_000

export function pathOf(program: string): string | undefined {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((dir) => join(dir, program))
    .find((path) => existsSync(path))
}

export function requirePrograms(context: Mocha.Context, ...programs: readonly string[]): void {
  const missing = programs.filter((program) => pathOf(program) === undefined)
  if (missing.length > 0) skip(context, `not on the PATH: ${missing.join(', ')}`)
}

/** Resolves with the program's stdout. Rejects, with all of its output, unless the exit code is 0. */
export async function run(
  program: string,
  args: readonly string[],
  input = '',
  timeoutMs = TIMEOUT_MS
): Promise<string> {
  const running = promisify(execFile)(program, args, { timeout: timeoutMs, killSignal: 'SIGKILL' })
  running.child.stdin!.on('error', () => {
    /* The exit code reports a program that does not read its input. */
  })
  running.child.stdin!.end(input)
  try {
    return (await running).stdout
  } catch (error) {
    const { stdout, stderr, code, signal } = error as Record<string, string>
    throw new Error(`${program} ${args.slice(-8).join(' ')} failed (${code ?? signal}):\n${stdout}${stderr}`, {
      cause: error
    })
  }
}
