// Takes a snapshot of a directory tree, so that a test can assert that the tree has not changed.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the content of each file as Latin-1 text, keyed by relative path. Directories map to `(directory)`. */
export function contentsOf(dir: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => {
      const path = join(dir, name)
      return [name, statSync(path).isDirectory() ? '(directory)' : readFileSync(path, 'latin1')]
    })
  )
}
