// Stores the user's named contexts, each with the addresses and credentials of a cluster, in a file that only its owner
// can read.

import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

import { weirError } from '../base/error-code.ts'
import { redactJsonError } from '../base/secrets.ts'
import { decodeTextFile } from '../base/text-file.ts'
import type { ClientFile } from './client-file.ts'
import { writeOutputFile } from './output-file.ts'

export interface Contexts {
  /** The name of the current context, or undefined if none is selected. */
  readonly current: string | undefined
  readonly contexts: Readonly<Record<string, ClientFile>>
}

export function contextsFile(): string {
  return join(process.env['XDG_CONFIG_HOME'] ?? join(homeDirectory(), '.config'), 'weir', 'contexts.json')
}

/** A user without HOME and without an entry in /etc/passwd gets the root directory, as container runtimes do. */
function homeDirectory(): string {
  try {
    return homedir()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SYSTEM_ERROR') throw error
    return '/'
  }
}

/** Reads the contexts file, which may be missing. Throws WeirError INVALID_CONFIG if it is unreadable or malformed. */
export function readContexts(file = contextsFile()): Contexts {
  try {
    const { contexts, current } = JSON.parse(decodeTextFile(readFileSync(file))) as Partial<Contexts>
    if (typeof contexts === 'object' && !Array.isArray(contexts)) return { current: current ?? undefined, contexts }
    throw new SyntaxError('missing "contexts" object')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { current: undefined, contexts: {} }
    throw weirError(
      'INVALID_CONFIG',
      `cannot read ${file}: ${redactJsonError(error as Error)}`,
      'fix or delete the file'
    )
  }
}

/** Replaces the contexts file atomically. */
export function writeContexts(contexts: Contexts, file = contextsFile()): void {
  const text = `${JSON.stringify(contexts, undefined, 2)}\n`
  writeOutputFile(file, text, { isSecret: true, createsDirectory: true, ifExists: 'replace' })
}

/** Returns the connection settings of the current context, or undefined if none is selected. */
export function currentContext(): ClientFile | undefined {
  const { contexts, current } = readContexts()
  return current !== undefined && Object.hasOwn(contexts, current) ? contexts[current] : undefined
}
