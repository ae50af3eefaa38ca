// Writes a file of the build atomically.

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'

/** A node that starts meanwhile reads the old text or the new one. */
export function replaceFile(path: string, text: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return
  writeFileSync(`${path}.${process.pid}`, text)
  renameSync(`${path}.${process.pid}`, path)
}
