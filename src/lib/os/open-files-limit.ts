// Determines how many files this process may have open.

import * as fs from 'node:fs'

import { commandOutputSync } from './command-output.ts'
import { tryRead } from './disk-error.ts'

/** The size of the C runtime's descriptor table, which Node.js uses for files on Windows. */
const WINDOWS_LIMIT = 8_192
/** OPEN_MAX on macOS. Used if neither ulimit nor sysctl reports a limit. */
const MACOS_DEFAULT_LIMIT = 10_240

let limitFromTools: number | undefined

/** Returns the soft limit, which Node.js raises to the hard limit at startup, or Infinity if it is unknown. */
export function openFilesMax(): number {
  if (process.platform === 'win32') return WINDOWS_LIMIT
  return limitFromProc() ?? (limitFromTools ??= queryLimit())
}

function limitFromProc(): number | undefined {
  return tryRead(() =>
    parseLimit(/^Max open files +(\d+)/m.exec(fs.readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? '')
  )
}

function queryLimit(): number {
  // The shell inherits the limit of this process.
  const soft = parseLimit(commandOutputSync('sh', ['-c', 'ulimit -n']))
  if (process.platform !== 'darwin') return soft
  // The kernel enforces its own limit, even when ulimit reports a higher one.
  const limit = Math.min(soft, parseLimit(commandOutputSync('sysctl', ['-n', 'kern.maxfilesperproc'])))
  return limit === Infinity ? MACOS_DEFAULT_LIMIT : limit
}

function parseLimit(text: string): number {
  return /^\d+$/.test(text) ? Number(text) : Infinity
}
