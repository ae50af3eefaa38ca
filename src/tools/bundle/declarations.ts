// Copies the type declarations of entry points, with those that they import.

import { cpSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { repoPath } from '../paths.ts'

/** The entries are paths in `dist`, without an extension. */
export function copyDeclarations(entries: readonly string[], to: string): void {
  const modules = new Set(entries)
  // Iterating over a Set also visits the names added during the loop.
  for (const module of modules) {
    const file = repoPath('dist', `${module}.d.ts`)
    cpSync(file, join(to, `${module}.d.ts`))
    for (const [, path] of readFileSync(file, 'utf8').matchAll(/["'](\.{1,2}\/[^"'\n]+)\.[jt]s["']/g)) {
      modules.add(join(dirname(module), path!))
    }
  }
}
