// Everything below a directory, to show that nothing in it has changed.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The bytes of each file as Latin-1 text, by relative path. A directory has the text `(directory)`. */
export function contentsOf(dir: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => {
      const path = join(dir, name)
      return [name, statSync(path).isDirectory() ? '(directory)' : readFileSync(path, 'latin1')]
    })
  )
}
