// Sets the clocks of a drill's nodes wrong, through a file that preload.ts reads in each of them.

import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const CLOCK_PRELOAD = new URL('./preload.js', import.meta.url)

export function clockErrorFile(nodeDir: string): string {
  return join(nodeDir, 'clock-error-ms')
}

export function setClockError({ dir }: { readonly dir: string }, errorMs: number): void {
  const file = clockErrorFile(dir)
  writeFileSync(`${file}.tmp`, String(errorMs))
  renameSync(`${file}.tmp`, file)
}
