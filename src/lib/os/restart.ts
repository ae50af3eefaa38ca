// Replaces this process with a new Node.js, to apply flags that V8 accepts only on the command line.

import { fstatSync, readdirSync } from 'node:fs'

import { tryRead } from './disk-error.ts'
import { lazyLibc } from './libc.ts'

const STANDARD_STREAMS = [0, 1, 2]
const F_SETFD = 2

/** Node.js has `process.execve` since 22.15. */
const libc = lazyLibc({
  execv: 'int execv(const char *path, const char **argv)',
  fcntl: 'int fcntl(int fd, int command, ...)'
})

/**
 * Runs this program again from its start with `flags`. The pid, the environment and the standard streams stay the same,
 * so a supervisor sees no difference. Call it before any output.
 *
 * Returns if the flags are already set or the process cannot be replaced: on Windows, in another runtime, or in an
 * older Node.js without the package koffi.
 */
export function restartWithFlags(flags: readonly string[]): void {
  const { argv, execArgv, execPath, platform, versions } = process
  if (flags.every((flag) => execArgv.includes(flag))) return
  if (platform === 'win32' || 'bun' in versions || 'deno' in versions || needsOtherDescriptors()) return
  const args = [execPath, ...flags, ...execArgv, ...argv.slice(1)]
  const { execve } = process as { execve?: (file: string, args: readonly string[], env: object) => never }
  if (execve !== undefined) execve(execPath, args, process.env)
  const calls = libc()
  if (calls === undefined) return
  for (const fd of STANDARD_STREAMS) calls.fcntl(fd, F_SETFD, 'int', 0)
  calls.execv(execPath, [...args, null])
}

/** Node.js marks inherited descriptors as close-on-exec, such as an IPC channel or the file of `--config /dev/fd/3`. */
function needsOtherDescriptors(): boolean {
  const words = [...process.argv, ...Object.values(process.env)]
  const isNamed = words.some((word) => /\/(dev|proc\/self)\/fd\/\d/.test(word ?? ''))
  return process.send !== undefined || isNamed || hasOpenFile()
}

/** Closing an inherited file or directory would release a supervisor's lock on it, such as that of `flock --no-fork`. */
function hasOpenFile(): boolean {
  return (tryRead(() => readdirSync('/dev/fd')) ?? []).map(Number).some((fd) => {
    const stats = STANDARD_STREAMS.includes(fd) ? undefined : tryRead(() => fstatSync(fd))
    return stats !== undefined && (stats.isFile() || stats.isDirectory())
  })
}
