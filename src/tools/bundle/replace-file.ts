// Writes a build output file atomically.

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'

/** Replaces a file by renaming, so that a node that starts during the build reads either the old or the new content. */
export function replaceFile(path: string, text: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return
  writeFileSync(`${path}.${process.pid}`, text)
  renameSync(`${path}.${process.pid}`, path)
}
