// Searches a directory that a running node may be changing.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Lists the files below `dir` that contain `text`. */
export function filesWith(dir: string, text: string): string[] {
  return readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const path = join(dir, entry.name)
    try {
      if (entry.isDirectory()) return filesWith(path, text)
      return entry.isFile() && readFileSync(path).includes(text) ? [path] : []
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw error
    }
  })
}
